"""The measured part of a run's record: its faults, and the requests, outages and totals of each service."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record
from playground.checks import CheckResult
from playground.cluster import Intervention
from playground.config import imitated_products
from playground.model import Spec
from playground.record.end_state import EndState
from playground.record.experience import Experience
from playground.record.fault_spans import FaultSpan
from playground.record.figures import ServiceFigures
from playground.record.service_record import ServiceRecord, reporting_of

if TYPE_CHECKING:
    from playground.record.incidents.record import Incidents

MANY_TYPED = 50
"""So many requests of steps or programs are as good as a workload."""


class Overview(Record, frozen=True, dict=True, gc=True):
    """The services by name, up to the final healing at `until` (us)."""

    spec: Spec
    until: int
    faults: tuple[FaultSpan, ...]
    experiences: dict[str, Experience]
    figures: dict[str, ServiceFigures]
    unloaded: dict[str, str] = field(default_factory=dict)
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
    commands: tuple[Intervention, ...] = ()
    """The recorded commands, to which the `place` of a fault refers."""
    since: int = 0
    """The start of the time that the `figures` cover. An incident in progress by then keeps its whole length."""

    @cached_property
    def products(self) -> dict[str, str]:
        """In `production`: the real system that each service imitates, such as "etcd"."""
        return imitated_products(self.spec)

    @cached_property
    def incidents(self) -> dict[str, Incidents]:
        """The record of each service's outages and degradations. It is built on first use, which a sweep avoids."""
        from playground.record.incidents.building import incidents_of
        from playground.record.incidents.fault_index import FaultIndex

        found = {}
        for name, experience in self.experiences.items():
            faults = FaultIndex(self.faults, name, experience.log.context)
            groups = reporting_of(self.spec, name).groups(experience, faults)
            found[name] = incidents_of(name, experience, faults)._replace(groups=groups).since(self.since)
        return found

    def service(self, name: str, checks: Sequence[CheckResult] = ()) -> ServiceRecord:
        """Return one service's part. `checks` are those of the whole run."""
        figures = replace(self.figures[name], title=self.title_of(name))
        own = [check for check in checks if check.service == name]
        experience = self.experiences[name]
        end = self.end_states[name]
        return ServiceRecord(name, self.spec, figures, experience, self.incidents[name], end, own, self.since)

    def has_requests(self, service: str) -> bool:
        """Return whether clients sent requests to a service, under the faults if there were any."""
        return bool(self.figures[service].requests) and service not in self.idle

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
        is_first = outage is not None and bool(requests) and outage.since == requests[0].began
        return is_first and all(requests[0].began < fault.since for fault in self.faults)
