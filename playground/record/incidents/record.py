"""The values in the record of a run's incidents. Times are microseconds of true time."""

from collections.abc import Sequence
from enum import StrEnum
from typing import NamedTuple

from playground.health import Unavailability
from playground.record.fault_spans import FaultSpan, Trigger
from playground.record.figures import Period
from playground.record.incidents.group_record import GroupIncident, GroupRecord
from playground.record.incidents.ranking import COMMIT_DISCOUNT, Impact, total_impact
from playground.record.measured.intervals import Interval, joined, times_of
from playground.record.measured.requests import End, Request


class IncidentKind(StrEnum):
    """What kind of service was affected."""

    OUTAGE = "outage"
    """The service, or some of its shards, served no requests, either to any client or to one."""
    BLOCKED_WORK = "blocked work"
    """The servers could not do work for which no request was waiting, such as a consumer group's commits."""
    DEGRADATION = "degradation"
    """Some requests failed or were slow, while others like them were served."""


class Incident(NamedTuple):
    """One outage or degradation of a service."""

    service: str
    kind: IncidentKind
    period: Period
    """Its time, scope and causes. A degradation lasts from its first request to its last, by their send times."""
    faults: tuple[FaultSpan, ...] = ()
    """The faults that its causes depend on, oldest first; empty if no cause names a node or link that has one."""
    trigger: Trigger | None = None
    """The last fault that it needed for most of its time. Without `faults`, it is only the preceding action."""
    requests: tuple[Request, ...] = ()
    """The requests that it failed or delayed, by send time. No request belongs to two incidents."""
    intervals: tuple[Interval, ...] = ()
    """For an outage: when each shard was down, for reads and for writes."""
    by_cause: tuple[Period, ...] = ()
    """The `period`, divided if its shards were down for different reasons."""
    work: Unavailability | None = None
    """For blocked work: what the servers could not do."""
    is_minor: bool = False
    """Whether it is only a few slow requests without a cause, or those at the edge of an outage."""
    is_startup: bool = False
    """Whether it is part of the cluster's start, and follows no fault."""

    @property
    def failed(self) -> list[Request]:
        """The requests that ended with an error or an unknown outcome."""
        return [request for request in self.requests if not request.is_served and request.end is not End.WAITING]

    @property
    def pending(self) -> list[Request]:
        """The requests that had no response when the run ended, or when their client stopped."""
        return [request for request in self.requests if request.end is End.WAITING]

    @property
    def slow(self) -> list[Request]:
        """The requests that succeeded late."""
        return [request for request in self.requests if request.is_served]

    @property
    def onset(self) -> int:
        """When it started, but not before its trigger. Its first request may have been in flight by then."""
        return max(self.period.since, self.trigger.at if self.trigger else 0)

    @property
    def is_outage(self) -> bool:
        return self.kind is IncidentKind.OUTAGE

    @property
    def downtime(self) -> int:
        """The time for which it was down, weighted by the fraction of the shards that were; 0 for a degradation."""
        period = self.period
        if self.work is not None:
            return self.work.length // COMMIT_DISCOUNT if self.work.group else self.work.length
        by_shard: dict[str, list[Interval]] = {}
        for interval in self.intervals:
            by_shard.setdefault(interval.shard, []).append(interval)
        total = sum(len(time) for own in by_shard.values() for time in joined(times_of(own)))
        return total // max(1, period.shard_count)

    @property
    def impact(self) -> Impact:
        """Its share of the run's impact."""
        failed = len(self.failed)
        impact = Impact(errors=failed, delayed=len(self.requests) - failed)
        if self.period.client:
            return impact._replace(client_downtime=self.downtime)
        return impact._replace(downtime=self.downtime)


class StaleRead(NamedTuple):
    """When a stale read ended, and the fault that most likely kept a replica behind."""

    at: int
    trigger: Trigger | None


class Incidents(NamedTuple):
    """Everything that went wrong for the clients of one service."""

    all: Sequence[Incident] = ()
    """In the order of their starts. Together they have every request that failed, is pending or was slow."""
    stale_reads: Sequence[StaleRead] = ()
    groups: Sequence[GroupRecord] = ()
    """The consumer groups. Their incidents concern records and partitions, and have no requests."""
    total_outages: Sequence[Period] = ()
    """The times in which several partial outages together left nothing available. Their impact is that of those."""

    @property
    def of_groups(self) -> list[GroupIncident]:
        """The incidents of all consumer groups."""
        return [incident for group in self.groups for incident in group.incidents]

    @property
    def outages(self) -> list[Incident]:
        """The outages of the service and of single clients."""
        return [incident for incident in self.all if incident.is_outage]

    @property
    def impact(self) -> Impact:
        """The impact of all incidents and stale reads."""
        of_incidents = [incident.impact for incident in self.all]
        of_groups = [incident.impact for incident in self.of_groups]
        return total_impact([*of_incidents, *of_groups, Impact(errors=len(self.stale_reads))])

    def since(self, at: int) -> Incidents:
        """Return the record without what had ended before this instant."""
        if not at:
            return self
        return Incidents(
            all=[incident for incident in self.all if incident.period.until >= at],
            stale_reads=[read for read in self.stale_reads if read.at >= at],
            groups=[record_since(group, at) for group in self.groups],
            total_outages=[period for period in self.total_outages if period.until >= at],
        )


def record_since(record: GroupRecord, since: int) -> GroupRecord:
    """Return a group's record without the incidents and pauses that had ended before the instant `since`."""
    incidents = []
    for incident in record.incidents:
        if incident.until >= since:
            incidents.append(incident._replace(pauses=[pause for pause in incident.pauses if pause.until >= since]))
    return record._replace(incidents=incidents)


def worst_first(incidents: Sequence[Incident]) -> list[Incident]:
    """Sort incidents by their severity. Of equal ones, the earlier comes first."""
    return sorted(incidents, key=lambda incident: incident.impact.severity, reverse=True)
