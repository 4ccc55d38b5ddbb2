"""What was seen of a branch, so that its future is known at an earlier moment without playing it again."""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from typing import TYPE_CHECKING

from msgspec import Struct, field

if TYPE_CHECKING:
    from playground.health import Line
    from playground.narration import Monitor
    from playground.record import RequestHistory


class Chronicle(Struct, frozen=True):
    """The branch from time 0 to `until` (us)."""

    until: int = 0
    losses: Mapping[str, Sequence[int]] = field(default_factory=dict)
    """By service: when data turned out to be lost or stale."""
    outcomes: Sequence[Line] = ()
    requests: Mapping[str, RequestHistory] = field(default_factory=dict)
    """By service: what its clients got."""

    @classmethod
    def of(cls, monitor: Monitor, now: int, outcomes: Sequence[Line]) -> Chronicle:
        """Return what the monitor has seen, with these `outcomes`. That does not change when the run goes on."""
        services = monitor.services
        return cls(
            until=now,
            losses={name: tuple(service.losses.marks) for name, service in services.items()},
            outcomes=tuple(outcomes),
            requests={name: service.recorder.measurement.history(now) for name, service in services.items()},
        )

    def instants_of_outcomes(self, services: Container[str]) -> list[int]:
        """In order, and each once."""
        return sorted({line.at for line in self.outcomes if line.service in services})
