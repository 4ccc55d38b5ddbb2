"""The services of a run side by side."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from msgspec import field

from algorithms.machine import Record
from playground.record.end_state import EndState
from playground.record.experience import Experience
from playground.record.fault_spans import FaultSpan
from playground.record.figures import ServiceFigures

if TYPE_CHECKING:
    from playground.record.incidents.record import Incidents

MANY_TYPED = 50
"""So many requests of steps or programs are as good as a workload."""


class Overview(Record, frozen=True, dict=True, gc=True):
    """The services by name, up to the final healing at `until` (us)."""

    until: int
    faults: tuple[FaultSpan, ...]
    experiences: dict[str, Experience]
    figures: dict[str, ServiceFigures]
    unloaded: dict[str, str]
    """The services without a workload, each with the `prerequisite` of one."""
    is_script: bool = False
    """Whether advice must be lines of a chaos script, and not of TOML."""
    is_sparse: bool = False
    """Whether its only service has had too few requests to sum them up."""
    load_lines: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """For each idle service without a workload: the lines of a script that give it one."""
    repairs: tuple[FaultSpan, ...] = ()
    """The commands that only end faults, such as `heal`."""
    end_states: dict[str, EndState] = field(default_factory=dict)
    """The state of each service's servers at the instant `until`."""
    products: dict[str, str] = field(default_factory=dict)
    """In `production`: the real system that each service imitates, such as "etcd"."""

    @cached_property
    def incidents(self) -> dict[str, Incidents]:
        """The record of each service's outages and degradations. It is built on first use, which a sweep avoids."""
        from playground.record.incidents.building import incidents_of

        return {name: incidents_of(name, experience, self.faults) for name, experience in self.experiences.items()}

    def label_of(self, service: str) -> str:
        """Return the service's name for the rows and columns of a report."""
        return self.products.get(service, service)

    def title_of(self, service: str) -> str:
        """Return the service's name for sentences, such as "the ring" or "etcd"."""
        return self.products.get(service, self.figures[service].title)

    @property
    def has_load(self) -> bool:
        """Whether there is enough to show in strips and a table."""
        if self.is_sparse:
            return False
        return any(name not in self.unloaded or own.requests >= MANY_TYPED for name, own in self.figures.items())

    @property
    def idle(self) -> list[str]:
        """The services to which no client was sending, under the faults if there were any."""
        return [name for name, figures in self.figures.items() if figures.longest_outage is None]

    def is_down_at_start(self, service: str) -> bool:
        """Whether the longest outage began with the first request, and so is no reaction to a fault."""
        outage = self.figures[service].outage
        requests = self.experiences[service].requests
        is_first = outage is not None and outage.since == requests[0].began
        return is_first and all(requests[0].began < fault.since for fault in self.faults)
