"""What a system provides so that real clients can reach it over its real protocol."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from algorithms.machine import Machine
from nodes.node import Factory


class Adapter(NamedTuple):
    """How real clients reach a system. The module that `System.adapter` names has one as `ADAPTER`."""

    protocol: str
    """As people call it: `Redis`."""
    port: int
    """The protocol's usual port. The first server gets it, and the others those after it."""
    gateway: Callable[[str, tuple[str, ...], Any], Factory]
    """(client node, nodes, client settings): makes the gateway at each boot of its node."""
    example: str
    """A shell command that tries it, with `{host}` and `{port}` of one server or the `{addresses}` of all."""
    timed: tuple[str, ...] = ()
    """The system's checks that can fail because a timeout has run out, which a slow host may cause."""
    settings: Mapping[str, Any] = {}
    """Settings of the servers that suit real clients better than the defaults. A scenario has its own."""
    is_serving: Callable[[Machine], bool] = lambda server: True
    """Whether the port of a server is open. One that has been shut down may still have a machine."""
