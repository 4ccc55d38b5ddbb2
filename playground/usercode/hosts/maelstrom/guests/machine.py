"""Lets a machine (`algorithms/machine.py`) speak Maelstrom's protocol, so that it is run and checked like any guest.

Its records travel as JSON bodies whose type is the name of their class. The requests of `lin-kv` reach it as `Asked`
with a command of `algorithms/kv.py`; all other bodies are `Received` as a `Message`.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Sequence
from enum import Enum
from types import ModuleType
from typing import Any

import msgspec

from algorithms import kv
from algorithms.machine import (
    Answer,
    Append,
    Asked,
    CancelTimer,
    Cell,
    Erase,
    Event,
    Failed,
    Journal,
    Note,
    Ok,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Torn,
    Trim,
)
from algorithms.maelstrom.protocol import DISK, OPERATOR, TIMER, Body, ErrorCode, Message, encode, error

COMMANDS = {"read": (kv.Get, ()), "write": (kv.Put, ("value",)), "cas": (kv.CompareAndSet, ("from", "to"))}
"""By the type of a request: its command, and the fields that follow the key."""


class MachineNode:
    """`modules` are the machine's file and the files beside it, as this life has executed them.

    The machine's constructor gets as many of these as it needs: its name, the names of all servers, the body of `init`.
    """

    def __init__(self, kind: Any, modules: Sequence[ModuleType] = ()) -> None:
        self._kind = kind
        self._modules = {module.__name__: module for module in modules}
        self._machine: Any = None
        self._requests: dict[int, tuple[str, Body]] = {}
        self._count = 0
        self.view: object = None

    def __call__(self, source: str, body: Body, now: int) -> list[str]:
        """As `Node.__call__`."""
        messages = (
            [(source, {"type": f"{body['type']}_ok", "in_reply_to": body["msg_id"]})] if source == OPERATOR else []
        )
        event = self._event(source, body)
        for effect in self._machine.handle(event, now) or ():
            if isinstance(effect, Note):
                print(effect.text)
            elif not isinstance(effect, Answer):
                messages.append(_message(effect))
            elif effect.request_id in self._requests:
                client, request = self._requests.pop(effect.request_id)
                messages.append((client, {**_reply(request["type"], effect.result), "in_reply_to": request["msg_id"]}))
        self.view = self._machine.view() if hasattr(self._machine, "view") else self._machine
        return [encode({"dest": target, "body": content}) for target, content in messages]

    def _event(self, source: str, body: Body) -> Event:
        if self._machine is None:
            return self._boot(body)
        if source == TIMER:
            return TimerFired(body["name"])
        if body.get("type") in COMMANDS and "key" in body:
            command, fields = COMMANDS[body["type"]]
            self._count += 1
            self._requests[self._count] = source, body
            return Asked(self._count, command(str(body["key"]), *(body[name] for name in fields)))
        return Received(source, self._restored(body) if "module" in body else Message.of(body))

    def _boot(self, init: Body) -> Started:
        offered = (init["node_id"], tuple(init["node_ids"]), init)
        signature = inspect.getfullargspec(self._kind.__init__)
        self._machine = self._kind(*offered[: len(signature.args) - 1 - len(signature.defaults or ())])
        cells = (Cell(name, self._restored(value)) for name, value in init.get("saved", {}).items())
        journals = (
            Journal(name, journal["first"], tuple(self._restored(each) or Torn() for each in journal["values"]))
            for name, journal in init.get("journals", {}).items()
        )
        return Started(Saved(tuple(cells), tuple(journals)))

    def _restored(self, value: Any) -> Any:
        """The inverse of `_plain`, with the classes of this life."""
        if isinstance(value, list):
            return tuple(map(self._restored, value))
        if not isinstance(value, dict):
            return value
        if value["type"] == "bytes":
            return bytes.fromhex(value["hex"])
        kind = getattr(self._modules.get(value["module"]) or sys.modules[value["module"]], value["type"])
        return kind(**{name: self._restored(each) for name, each in value["fields"].items()})


def _plain(value: object) -> Any:
    """A record as JSON that names the class of everything in it, since a field may be declared as any `Record`."""
    match value:
        case Record() | Enum():
            fields = msgspec.structs.asdict(value) if isinstance(value, Record) else {"value": value.value}
            inside = {name: _plain(each) for name, each in fields.items()}
            return {"type": type(value).__name__, "fields": inside, "module": type(value).__module__}
        case tuple():
            return [_plain(each) for each in value]
        case bytes():
            return {"type": "bytes", "hex": value.hex()}
        case None | str() | int() | float():
            return value
        case _:
            raise TypeError(f"a machine sends and saves records and tuples, not a {type(value).__name__}")


def _message(effect: object) -> tuple[str, Body]:
    match effect:
        case Send(target, message):
            return target, message.body if isinstance(message, Message) else _plain(message)
        case SetTimer(name, shortest, longest):
            return TIMER, {"type": "set", "name": name, "ms": shortest / 1_000, "max_ms": longest / 1_000}
        case CancelTimer(name):
            return TIMER, {"type": "cancel", "name": name}
        case Save(name, value, sync):
            return DISK, {"type": "save", "name": name, "value": _plain(value), "sync": sync}
        case Append(name, index, records, sync):
            return DISK, {"type": "append", "name": name, "index": index, "values": _plain(records), "sync": sync}
        case Trim(name, first, sync):
            return DISK, {"type": "trim", "name": name, "index": first, "sync": sync}
        case Erase(name, sync):
            return DISK, {"type": "erase", "name": name, "sync": sync}
        case _:
            raise TypeError(f"handle returned {effect!r}, which is not an effect of a server")


def _reply(request: str, result: Record) -> Body:
    match result:
        case Ok(False) if request == "cas":
            return error(ErrorCode.PRECONDITION_FAILED, "the key has another value")
        case Ok(value):
            return {"type": f"{request}_ok", "value": value}
        case Failed(reason):
            return error(ErrorCode.TEMPORARILY_UNAVAILABLE, reason)
        case _:
            return error(ErrorCode.CRASH, str(result))
