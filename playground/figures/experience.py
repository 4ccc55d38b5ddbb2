"""Keeps every request of a run that has an end, for its pictures, and adds what only its checkers know."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from nodes.observation import Observation
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.figures.meter import ServiceMeter
from playground.figures.record import Outage, ServiceFigures
from playground.figures.requests import Request
from playground.session.plugin.checking import Checker, Checking
from playground.status.backlog import NEVER_READ, READ_TWICE, Misread, Unread


class Experience(NamedTuple):
    """What the clients of one service have got up to some instant. A request that takes `patience` (us) is slow."""

    figures: ServiceFigures
    requests: Sequence[Request]
    """In the order of their beginnings."""
    outages: Sequence[Outage]
    client_outages: dict[str, list[Outage]]
    """All outages of each client that was `cut_off`."""
    unread: Sequence[Unread]
    patience: int
    has_read: bool

    def served_within(self, deadline: int) -> float | None:
        """The share of the requests that were served within this time (us), in percent."""
        decided = [met for request in self.requests if (met := request.meets(deadline)) is not None]
        return 100 * sum(decided) / len(decided) if decided else None


class Measurement:
    """The meter of one service, with a list of its requests. Give `observe` what the meter needs."""

    def __init__(self, meter: ServiceMeter) -> None:
        self.meter = meter
        self._requests: list[Request] = []
        self._held: Experience | None = None

    def observe(self, seen: Observation) -> None:
        if ended := self.meter.observe(seen):
            self._requests += filter(self.meter.counts, ended)

    def hold(self, now: int) -> None:
        """Let the `experience` end here. Otherwise the requests after the final healing would flatter the service."""
        self._held = self._until(now)

    def experience(self, now: int) -> Experience:
        return self._held or self._until(now)

    def _until(self, now: int) -> Experience:
        meter = self.meter
        figures = self.meter.figures(now)
        ended = (request for request in self._requests if request.began >= meter.since)
        return Experience(
            figures=figures,
            requests=sorted((*ended, *meter.overdue(now)), key=lambda request: request.began),
            outages=meter.outages.all(now),
            client_outages={client: meter.client_outages[client].all(now) for client in figures.cut_off},
            unread=meter.backlog.waits(now) if meter.backlog else (),
            patience=meter.patience,
            has_read=meter.has_read,
        )

    def with_harm(
        self, experience: Experience, checking: Checking, checkers: Sequence[Checker], checks: Sequence[CheckResult]
    ) -> ServiceFigures:
        """The figures with all lost writes and stale reads so far. A zero needs requests, or reads, to count."""
        lost = checking.lost_writes(checkers, checks)
        stale = self._count_stale(checkers, checks)
        was_asked = experience.figures.longest_wait is not None
        return replace(
            experience.figures,
            lost_writes=lost if lost or was_asked else None,
            stale_reads=stale if stale or experience.has_read else None,
        )

    def _count_stale(self, checkers: Sequence[Checker], checks: Sequence[CheckResult]) -> int | None:
        """A checker with the attribute `stale_reads` knows better than the meter."""
        for checker in checkers:
            if hasattr(checker, "stale_reads"):
                return int(checker.stale_reads)
        if not self.meter.has_written:
            return None
        # The requests reveal only those on keys with plain writes, so finding none proves nothing by itself.
        is_in_doubt = any(check.name == LINEARIZABLE and not check.holds for check in checks)
        if is_in_doubt and not self.meter.stale_reads:
            return None
        return self.meter.stale_reads


def with_misread(figures: ServiceFigures, misread: Sequence[Misread]) -> ServiceFigures:
    """The figures with the records that have not reached a group exactly once."""
    return replace(
        figures,
        never_read=sum(each.count for each in misread if each.kind == NEVER_READ),
        read_twice=sum(each.count for each in misread if each.kind == READ_TWICE),
        misread=tuple(misread),
    )
