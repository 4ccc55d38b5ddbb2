"""What one fault has done to one service, and whether a design may pass with that."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.debug.travel.differences import RunFigures
from playground.figures.record import ServiceFigures
from playground.figures.wording import what_stopped
from playground.io.escaping import visible
from playground.runs.scenarios.single_fault import ISOLATE, PAUSE, SingleFault, fault_duration
from playground.search.sweeps.batch import SeedResult
from playground.session.plugin.registry import system_of
from playground.session.production import parts_of
from playground.session.spec import ServiceSpec, Spec
from playground.status.stoppage import Lack, Stoppage, Work

Results = Mapping[SingleFault, Sequence[SeedResult]]
"""The runs of each fault, one for each seed."""

LASTING = 0.25
"""A wait that is open at the end is no passing one if it has taken this share of the fault's time."""


class Effect(NamedTuple):
    """One service in one run. The fault has lasted for `duration` (us)."""

    fault: SingleFault
    service: str
    run: RunFigures
    duration: int
    sort: tuple[bool, bool] = (False, False)
    """Whether the fault hits several servers, and whether it hits only such as clients do not use."""

    @property
    def figures(self) -> ServiceFigures:
        return self.run.services[self.service]

    @property
    def stoppages(self) -> list[Stoppage]:
        """What stays down for as long as the fault lasts."""
        return [each for each in self.figures.stayed_down if each.lack is not Lack.NOTHING]

    @property
    def stopped(self) -> tuple[Work, ...]:
        return tuple(work for work in Work if any(each.work is work for each in self.stoppages))

    @property
    def lost(self) -> int:
        return self.figures.lost_writes or 0

    @property
    def is_harmful(self) -> bool:
        return bool(self.lost or self.stoppages)

    @property
    def outage(self) -> int:
        return self.figures.longest_outage or 0

    @property
    def strands_clients(self) -> bool:
        """Whether some clients are still unserved, although the servers could serve them."""
        outages = filter(None, (self.figures.outage, *self.figures.cut_off.values()))
        return not self.stoppages and any(each.is_open and self._is_long(each.length) for each in outages)

    @property
    def strands_consumers(self) -> bool:
        unread = self.figures.unread
        return not self.stoppages and unread is not None and unread.is_open and self._is_long(unread.length)

    @property
    def is_undecided(self) -> bool:
        """Whether it has not recovered, although the servers lack nothing. Clients may stay with a silent server."""
        is_silent = self.fault.kind in (PAUSE, ISOLATE)
        is_waiting = bool(self.figures.stayed_down) or (self.strands_clients and not is_silent)
        return is_waiting and not self.is_harmful

    @property
    def has_recovered(self) -> bool:
        return not self.is_harmful and not self.is_undecided

    @property
    def gravity(self) -> tuple[object, ...]:
        """A key by which the worst effect is the greatest."""
        works = [work in self.stopped for work in Work]
        extent = sum(len(each.shards) / each.shard_count if each.shards else 1 for each in self.stoppages)
        if self.is_harmful:
            return (True, self.lost, works, extent)
        is_stranded = self.strands_clients or self.strands_consumers
        return (False, self.is_undecided, is_stranded, self.outage, self.figures.stale_reads or 0, self.figures.failed)

    def complaints(self) -> Iterator[str]:
        """Why the design does not pass, if it does not."""
        if self.lost:
            yield f"{self.service}: {counted(self.lost, 'acknowledged write')} lost"
        for each in self.stoppages:
            yield f"{self.service}: {what_stopped(each, self.figures.shard_noun)} stay down: {visible(each.cause)}"
        if self.is_undecided:
            yield f"{self.service}: not recovered yet, although no server is lacking"

    def _is_long(self, wait: int) -> bool:
        return wait >= LASTING * self.duration


def effects_of(results: Results, spec: Spec) -> list[Effect]:
    """The effects on the services that imitate a real system."""
    duration = fault_duration(spec)
    return [
        Effect(fault, service.name, result.details.run, duration, _sort_of(fault, service, spec))
        for service, _ in parts_of(spec)
        for fault, own in results.items()
        for result in own
        if service.name in result.details.run.services
    ]


def _sort_of(fault: SingleFault, service: ServiceSpec, spec: Spec) -> tuple[bool, bool]:
    hit = set(fault.servers(spec))
    contacts = system_of(service.kind).machines.contacts(spec.members(service.name), service.settings)
    return len(hit) > 1, bool(contacts) and hit.isdisjoint(contacts)


def with_harm_checked(result: SeedResult, fault: SingleFault, spec: Spec) -> SeedResult:
    """The result with a verdict that counts lasting harm. A single run only reports that."""
    effects = effects_of({fault: [result]}, spec)
    if not (found := [complaint for effect in effects for complaint in effect.complaints()]):
        return result
    run = result.details.run
    has_failed = run.outcome == "fail" or any(effect.is_harmful for effect in effects)
    run = run._replace(outcome="fail" if has_failed else "undecided", complaints=(*run.complaints, *found))
    details = result.details._replace(run=run)
    return result._replace(verdict="fail", complaint="\n  ".join(run.complaints), details=details)
