"""What a system's parts may use of the `Session` in which it runs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol

from algorithms.machine import Record
from nodes.world import World
from playground.health import ServiceState, Timeline
from playground.model import Command, Group, Spec
from playground.system_api.inspection import Ledger


class Done(Record, frozen=True):
    """A command that was carried out: its resolved text, and the id of the client request if it is one."""

    text: str
    request_id: int | None = None
    nodes: Group = ()
    """The nodes that the command was about, which the next one may call `it`."""
    client: str | None = None
    """The client that was asked to send the request; None if the command is not a request."""


class Running(Protocol):
    """A run in progress. `Session` describes each member."""

    spec: Spec
    seed: int | str
    given: str
    world: World
    timelines: dict[str, Timeline]
    ledgers: dict[str, Ledger]
    kept: dict[str, Any]

    def do(self, command: str | Command, where: str = ..., names: Mapping[str, Group] | None = ...) -> Done:
        """Carry out a command now. Raises BadInput."""

    def outcome(self, request_id: int) -> Record | None:
        """The outcome of a request, or None while it is in progress. It can be taken only once."""

    def state(self, service: str) -> ServiceState:
        """What the service looks like now."""
