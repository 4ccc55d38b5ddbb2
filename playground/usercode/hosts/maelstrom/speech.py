"""What a user's messages say: their type and fields. Whether one is routine is guessed from the usual words."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from algorithms.maelstrom.protocol import ADDRESSING, Message, Numbered
from playground.system_api import Saying, Sayings, spelled_out


def is_heartbeat(type_name: str, body: Mapping[str, Any]) -> bool:
    """Whether a message looks like a heartbeat, or like the reply to one."""
    name = type_name.lower()
    return "heartbeat" in name or name in ("ping", "ping_ok", "pong") or body.get("entries") == []


@lru_cache(maxsize=256)
def _is_routine(message: Message) -> bool:
    return is_heartbeat(message.type_name, message.body)


def _phrase(message: Message) -> str:
    """Without their ids, equal replies have equal phrases."""
    return spelled_out(message, {name: value for name, value in message.body.items() if name not in ADDRESSING})


def _fields(message: Message) -> dict[str, object]:
    ends = {name: node for name, node in (("src", message.src), ("dest", message.dest)) if node}
    return {name: value for name, value in message.body.items() if name != "type"} | ends


SAYINGS: Sayings = dict.fromkeys(
    (Message, Numbered),
    Saying(_phrase, answers=lambda it: it.body.get("in_reply_to") is not None, routine=_is_routine, fields=_fields),
)
