"""The services of a run side by side."""

from __future__ import annotations

from algorithms.machine import Record
from playground.figures.experience import Experience
from playground.figures.record import ServiceFigures
from playground.runs.commands.fault_spans import FaultSpan


class Overview(Record, frozen=True):
    """The services by name, up to the final healing at `until` (us)."""

    until: int
    faults: tuple[FaultSpan, ...]
    experiences: dict[str, Experience]
    figures: dict[str, ServiceFigures]
    unloaded: dict[str, str]
    """The services without a workload, each with the `prerequisite` of one."""
    is_script: bool = False
    """Whether advice must be lines of a chaos script, and not of TOML."""

    @property
    def idle(self) -> list[str]:
        """The services to which no client was sending, under the faults if there were any."""
        return [name for name, figures in self.figures.items() if figures.longest_outage is None]

    def is_down_at_start(self, service: str) -> bool:
        """Whether the longest outage began with the first request, and so is no reaction to a fault."""
        outage, requests = self.figures[service].outage, self.experiences[service].requests
        is_first = outage is not None and outage.since == requests[0].began
        return is_first and all(requests[0].began < fault.since for fault in self.faults)
