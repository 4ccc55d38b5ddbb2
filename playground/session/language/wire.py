"""Faults between a real client and its server, as commands: `broker: fail-next Produce NOT_LEADER_OR_FOLLOWER 3`.

A gateway carries them out, so they are recorded and replayed like the bytes of its clients. As with the commands of
sockets, their verbs follow the name of a service and reserve no words.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from algorithms.machine import Record
from playground.session.language.values import PluginRequest

ANY = "any"
"""Stands for every kind of request."""

Count = Annotated[int, msgspec.Meta(ge=1)]


class FailNext(Record, frozen=True):
    """The next requests of a kind are not carried out, and are answered with an error of their protocol."""

    request: str
    error: str
    count: Count = 1


class ResetNext(Record, frozen=True):
    """The next requests of a kind are not carried out, and their connections are reset."""

    request: str
    count: Count = 1


class CutNext(Record, frozen=True):
    """The next requests of a kind are carried out, and their connections end in the middle of the reply."""

    request: str
    count: Count = 1


class DelayNext(Record, frozen=True):
    """The next requests of a kind are carried out, and their replies are late by `time`, such as `2s`."""

    request: str
    time: str
    count: Count = 1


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


def is_wire_request(request: Record) -> bool:
    """Whether the request is one of `WIRE_COMMANDS`."""
    return isinstance(request, PluginRequest) and request.verb in WIRE_COMMANDS


def verb_of_fault(fault: RequestFault) -> str:
    """The verb that makes such a fault."""
    return next(verb for verb, kind in WIRE_COMMANDS.items() if kind is type(fault))
