"""What a user's messages look like. Their kinds are guessed from the usual words in their types and fields."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from algorithms.maelstrom.protocol import Message
from playground.io import brief
from playground.usercode.hosts.maelstrom import REQUESTS, is_heartbeat
from tui.drawing.glyphs import Kind
from tui.systems.display import Label

REPLY = re.compile(r"(_ok|_res|resp|response|reply|result|ack|acknowledge)$")
VERDICTS = ("granted", "vote_granted", "voteGranted", "success", "ok", "accepted")
"""The fields in which a reply says yes or no."""


def kind_of(type_name: str, body: Mapping[str, Any]) -> Kind:
    name = type_name.lower()
    verdict = next((body[field] for field in VERDICTS if isinstance(body.get(field), bool)), None)
    if name == "error":
        return Kind.REFUSAL
    if name.removesuffix("_ok") in REQUESTS:
        return Kind.ANSWER if name.endswith("_ok") else Kind.CLIENT
    if "vote" in name and verdict is not None:
        return Kind.VOTE if verdict else Kind.NO_VOTE
    if "vote" in name:
        return Kind.VOTE_REQUEST if name != "vote" and not REPLY.search(name) else Kind.OTHER
    if REPLY.search(name):
        return Kind.REFUSAL if verdict is False else Kind.ACK
    if is_heartbeat(name, body):
        return Kind.BEAT
    return Kind.SNAPSHOT if "snapshot" in name else Kind.APPEND if "entries" in body else Kind.OTHER


@lru_cache(maxsize=256)
def _kind(message: Message) -> Kind:
    return kind_of(message.type_name, message.body)


LABEL = Label(_kind, lambda message: brief(f"{message.dest} {message.type_name}".strip(), 24))
