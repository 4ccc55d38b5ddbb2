"""What a system says about machines and consumers that come and go (`System.welcome`, `System.consumers`)."""

from __future__ import annotations

from algorithms.machine import Record


class Welcome(Record, frozen=True):
    """How a service takes in a new machine."""

    sentence: str
    """What the machine is to the service, for the person who has added it."""
    commands: tuple[str, ...] = ()
    """The lines of the command language that make the service use it."""
    creates_node: bool = False
    """Whether the commands create the machine, so that they must come before those of other services."""


class Consumer(Record, frozen=True):
    """A client machine that consumes, or that is down and will consume again after a restart."""

    name: str
    service: str
    group: str
    """Empty if it reads without a group."""
    up: bool
