"""How a system adds faults of its own to the random faults of nodes and links."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol, TypeVar

from playground.session.language.steps import StepActions

T = TypeVar("T")


class FaultDraws(Protocol):
    """The nodes of a run, and the random choices that its seed makes for the fault schedule."""

    servers: tuple[str, ...]
    clients: tuple[str, ...]
    honest: tuple[str, ...]
    """The servers that may lose power, because their disks never lie about a sync."""

    def between(self, least: int, most: int) -> int:
        """Both ends are possible."""

    def any(self, among: Sequence[T]) -> T:
        """Each is equally likely."""

    def target(self, among: Sequence[str]) -> str:
        """The node that a fault should hit. A profile may prefer some nodes."""

    def shuffled(self, names: tuple[str, ...]) -> tuple[str, ...]:
        """The same names in a random order."""

    def sometimes(self, probability: float) -> bool:
        """True with this probability."""


class ServiceFaults(Protocol):
    """The faults of one service, in addition to those of nodes and links."""

    @property
    def kinds(self) -> tuple[str, ...]:
        """The names of its faults in scenarios, which must be unique among all systems."""

    def begin(self, weather: FaultDraws) -> None:
        """Make the random choices that hold for the whole fault schedule."""

    def deeds(self, kind: str, lasts: int, weather: FaultDraws) -> StepActions:
        """Generate a fault of this kind that ends after `lasts` us."""
