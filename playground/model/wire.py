"""Faults between a real client and its server, as commands: `broker: fail-next Produce NOT_LEADER_OR_FOLLOWER 3`.

A gateway carries them out, so they are recorded and replayed like the bytes of its clients. As with the commands of
sockets, their verbs follow the name of a service and reserve no words. `client NAME` and `topic NAME` at the end of a
command spare the requests of other clients, and those for other topics.
"""

import re
from typing import Annotated

import msgspec

from algorithms.machine import Record
from playground.model.forms import Form
from playground.model.values import PluginRequest

ANY = "any"
"""Stands for every kind of request."""

Count = Annotated[int, msgspec.Meta(ge=1)]


class FailNext(Record, frozen=True):
    """The next requests of a kind are not carried out, and are answered with an error of their protocol."""

    request: str
    error: str
    count: Count = 1
    client: str = ""
    topic: str = ""


class ResetNext(Record, frozen=True):
    """The next requests of a kind are not carried out, and their connections are reset."""

    request: str
    count: Count = 1
    client: str = ""
    topic: str = ""


class CutNext(Record, frozen=True):
    """The next requests of a kind are carried out, and their connections end in the middle of the reply."""

    request: str
    count: Count = 1
    client: str = ""
    topic: str = ""


class DelayNext(Record, frozen=True):
    """The next requests of a kind are carried out, and their replies are late by `time`, such as `2s`."""

    request: str
    time: str
    count: Count = 1
    client: str = ""
    topic: str = ""


class ResetConnections(Record, frozen=True):
    """The connections of the client with this name are reset, or those of all clients."""

    client: str = ""


class HealWire(Record, frozen=True):
    """The faults that still wait for a request are dropped."""


RequestFault = FailNext | ResetNext | CutNext | DelayNext

WIRE_COMMANDS: dict[str, type[Record]] = {
    "fail-next": FailNext,
    "reset-next": ResetNext,
    "cut-next": CutNext,
    "delay-next": DelayNext,
    "reset-connections": ResetConnections,
    "heal-wire": HealWire,
}
_LINE = re.compile(rf"\w+: ({'|'.join(WIRE_COMMANDS)}) ")

ONLY = " [client ID] [topic NAME]"

FORMS = tuple(
    Form(example.split()[1], f"SERVICE: {example.split()[1]}{arguments}", f"real clients: {effect}", example)
    for arguments, effect, example in (
        (
            " REQUEST ERROR [COUNT]" + ONLY,
            "fail the next requests of this type with the given error, without executing them",
            "broker: fail-next Produce NOT_ENOUGH_REPLICAS 3",
        ),
        (
            " REQUEST [COUNT]" + ONLY,
            "reset the connection on the next matching request, without executing it",
            "raft: reset-next SET",
        ),
        (
            " REQUEST [COUNT]" + ONLY,
            "execute the next matching request, then close its connection halfway through the reply",
            "broker: cut-next Produce",
        ),
        (
            " REQUEST TIME [COUNT]" + ONLY,
            "execute the next matching request, but delay its reply",
            "keeper: delay-next getData 2s",
        ),
        (" [CLIENT_ID]", "reset the connections of one client or of all clients", "broker: reset-connections"),
        ("", "cancel the faults that are still waiting for a matching request", "broker: heal-wire"),
    )
)
"""For help, completion and the reference."""


def usage(verb: str) -> str:
    """How the command is written, for one whose arguments do not fit."""
    form = next(form for form in FORMS if form.verb == verb)
    counted = "; COUNT must be at least 1" if "COUNT" in form.form else ""
    return f'write "{form.form}", as in "{form.example}"{counted}'


def wire_arguments(kind: type[Record], arguments: tuple[object, ...]) -> dict[str, object]:
    """The fields of a command, from its arguments. Raises ValueError if they are too many."""
    names = [field for field in ("client", "topic") if issubclass(kind, RequestFault)]
    places = [field for field in kind.__struct_fields__ if field not in names]
    named = {}
    while len(arguments) > 2 and arguments[-2] in names and arguments[-2] not in named:
        named[str(arguments[-2])] = str(arguments[-1])
        arguments = arguments[:-2]
    return dict(zip(places[: len(arguments)], arguments, strict=True)) | named


def is_wire_request(request: Record) -> bool:
    """Whether the request is one of `WIRE_COMMANDS`."""
    return isinstance(request, PluginRequest) and request.verb in WIRE_COMMANDS


def is_wire_line(text: str) -> bool:
    """Whether a recorded command is one of `WIRE_COMMANDS`."""
    return _LINE.match(text) is not None


def target_of_fault(fault: RequestFault) -> str:
    """The requests that the fault waits for, as a command names them."""
    only = (f"{word} {name}" for word, name in (("client", fault.client), ("topic", fault.topic)) if name)
    return " ".join((fault.request, *only))


def verb_of_fault(fault: RequestFault) -> str:
    """The verb that makes such a fault."""
    return next(verb for verb, kind in WIRE_COMMANDS.items() if kind is type(fault))
