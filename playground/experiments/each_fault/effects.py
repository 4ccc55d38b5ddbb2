"""What one fault has done to one service, and whether a design may pass with that.

Nothing is measured here. It reads the figures and the record of incidents from which the report of that run is made.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import ceil
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import CheckResult, Verdict
from playground.config import parts_of
from playground.experiments.compare import LASTING_HARM, complaints_of
from playground.experiments.each_fault.kept_failing import FINAL_PART, KEPT_FAILING
from playground.experiments.sweeps import SeedResult
from playground.health import LONG_UNREAD, MissingResource, Unavailability, Unread, Work
from playground.io import visible
from playground.model import ServiceSpec, Spec
from playground.record import (
    COMMIT_DISCOUNT,
    SERVICE,
    TOPIC,
    GroupIncidentKind,
    GroupRecord,
    Impact,
    RunRecord,
    ServiceFigures,
    impact_in,
    what_stopped,
)
from playground.scripts.files import SingleFault, fault_duration
from playground.system_api import system_of

Results = Mapping[SingleFault, Sequence[SeedResult]]
"""The runs of each fault, one for each seed."""


class Effect(NamedTuple):
    """One service in one run. The fault has lasted for `duration` (us)."""

    fault: SingleFault
    service: str
    run: RunRecord
    duration: int
    servers: int = 1
    """How many the fault hits."""
    contacts: int = 1
    """How many of those the clients use. A separate controller is not among them."""

    @property
    def figures(self) -> ServiceFigures:
        return self.run.figures[self.service]

    @property
    def unavailabilities(self) -> list[Unavailability]:
        """What stays down for as long as the fault lasts."""
        return [
            unavailability
            for unavailability in self.figures.stayed_down
            if unavailability.lack is not MissingResource.NOTHING
        ]

    @property
    def stopped(self) -> tuple[Work, ...]:
        """Unavailable writes leave open whether reads continue, so the outages must tell that."""
        works = {unavailability.work for unavailability in self.unavailabilities}
        has_reads = self.figures.stale_reads is not None
        explained = (period for period in self.figures.periods if period.lasts and period.phases and not period.client)
        if Work.WRITES in works and has_reads and any(period.only != Work.WRITES for period in explained):
            works.add(Work.READS)
        return tuple(work for work in Work if work in works)

    @property
    def lost(self) -> int:
        return self.figures.lost_writes or 0

    def keeps_failing_in(self, topic: str) -> bool:
        """Return whether requests to a topic fail for as long as the fault lasts."""
        return self.run.metric(KEPT_FAILING, {SERVICE: self.service, TOPIC: topic}) is not None

    @property
    def keeps_failing(self) -> bool:
        """Whether requests fail for as long as the fault lasts, although enough servers are available."""
        return self.failing_percent > 0

    @property
    def failing_percent(self) -> int:
        """The share of the requests during the fault that were not served; 0 unless it `keeps_failing`."""
        unserved = self.run.metric(KEPT_FAILING, {SERVICE: self.service})
        return max(1, ceil(unserved.value)) if unserved and not self.unavailabilities else 0

    @property
    def harms_requests(self) -> bool:
        """Whether writes are lost, or requests are not served for as long as the fault lasts."""
        return bool(self.lost or self.unavailabilities) or self.keeps_failing

    @property
    def is_harmful(self) -> bool:
        return self.harms_requests or self.strands_consumers

    @property
    def outage(self) -> int:
        return self.figures.longest_outage or 0

    @property
    def lasting_lags(self) -> list[Unread]:
        """The lags of consumer groups that span the `FINAL_PART` of the fault, the longest first.

        There are none if something stays down, which is then the harm to report.
        """
        if self.unavailabilities:
            return []
        waits = [wait for record in self.groups for wait in record.waits]
        for group in self.figures.groups.values():
            waits += filter(None, (group.longest, group.behind, group.held_back))
        shortest = max(LONG_UNREAD, self.duration * FINAL_PART)
        lasting = (wait for wait in waits if wait.is_open and wait.length >= shortest)
        return sorted(lasting, key=lambda wait: -wait.length)

    @property
    def lagging_groups(self) -> list[str]:
        """The names of the groups that have `lasting_lags`, the worst first."""
        return list(dict.fromkeys(lag.group for lag in self.lasting_lags))

    @property
    def strands_consumers(self) -> bool:
        """Whether a consumer group lags for as long as the fault lasts, although enough servers are available."""
        return bool(self.lasting_lags)

    @property
    def groups(self) -> list[GroupRecord]:
        """The record of each consumer group."""
        return list(self.run.groups_of(self.service).values())

    @property
    def longest_unread(self) -> int:
        """The most time for which a consumer group was not reading any one partition."""
        return max((record.longest_unread for record in self.groups), default=0)

    @property
    def duplicates(self) -> int:
        """The records that consumer groups received again."""
        return sum(record.count_records(GroupIncidentKind.DUPLICATES) for record in self.groups)

    def longest_group_incident(self, kind: GroupIncidentKind) -> int:
        """Return the length of the consumer groups' longest incident of one kind; 0 without any."""
        return max((incident.length for record in self.groups for incident in record.of_kind(kind)), default=0)

    @property
    def is_undecided(self) -> bool:
        """Whether it has not recovered, although the servers lack nothing and too few requests show any harm."""
        has_open_outage = any(period.lasts and period.is_asked for period in self.figures.periods)
        return (bool(self.figures.stayed_down) or has_open_outage) and not self.is_harmful

    @property
    def has_recovered(self) -> bool:
        return not self.is_harmful and not self.is_undecided

    @property
    def impact(self) -> Impact:
        """The impact on the service. What stays down counts for the whole `duration`, even if the run ended early."""
        if self.harms_requests:
            return Impact(lost_writes=self.lost, downtime=self._lasting_downtime())
        return impact_in(metric for metric in self.run.metrics if metric.labels == {SERVICE: self.service})

    def _lasting_downtime(self) -> int:
        """Weight the `duration` as the record of incidents does: by the share that is down, and less for commits."""
        shards: set[str] = set()
        share = self.failing_percent / 100
        other_work = 0
        for unavailability in self.unavailabilities:
            if unavailability.group:
                other_work += self.duration // COMMIT_DISCOUNT
            elif unavailability.shards:
                shards.update(unavailability.shards)
                share = max(share, len(shards) / unavailability.shard_count)
            else:
                share = 1
        return int(share * self.duration) + other_work

    @property
    def gravity(self) -> tuple[object, ...]:
        """A key by which the worst effect is the greatest: its verdict, and then the severity of its `impact`."""
        return (self.harms_requests, self.is_harmful, self.is_undecided, self.impact.severity, len(self.stopped))

    def complaints(self) -> Iterator[str]:
        """Why the design does not pass, if it does not."""
        if self.lost:
            yield f"{counted(self.lost, 'acknowledged write')} lost"
        for unavailability in self.unavailabilities:
            work = what_stopped(unavailability, self.figures.shard_noun)
            yield f"{work} remain unavailable: {visible(unavailability.cause)}"
        if self.keeps_failing:
            yield f"requests keep failing throughout the fault ({self.failing_percent}% not served)"
        for group in self.lagging_groups:
            yield f'the group "{visible(group)}" keeps lagging until the end of the fault'
        if self.is_undecided:
            yield "not recovered yet, although all required servers are available"


def effects_of(results: Results, spec: Spec) -> list[Effect]:
    """The effects on the services that imitate a real system."""
    duration = fault_duration(spec)
    return [
        Effect(fault, service.name, result.details.record, duration, *_hit_by(fault, service, spec))
        for service, _ in parts_of(spec)
        for fault, own in results.items()
        for result in own
        if service.name in result.details.record.figures
    ]


def _hit_by(fault: SingleFault, service: ServiceSpec, spec: Spec) -> tuple[int, int]:
    """`Effect.servers` and `Effect.contacts`."""
    hit = set(fault.servers(spec))
    contacts = system_of(service.kind).machines.contacts(spec.members(service.name), service.settings)
    return len(hit), len(hit.intersection(contacts or hit))


def with_harm_checked(result: SeedResult, fault: SingleFault, spec: Spec) -> SeedResult:
    """The result with a verdict that counts lasting harm. A single run only reports that."""
    effects = effects_of({fault: [result]}, spec)
    verdict: Verdict = "fail" if any(effect.is_harmful for effect in effects) else "unknown"
    checks = []
    for effect in effects:
        checks += [CheckResult(effect.service, verdict, text, rule=LASTING_HARM) for text in effect.complaints()]
    if not checks:
        return result
    record = result.details.record
    record = replace(record, verdict="fail", checks=(*record.checks, *checks))
    return result.with_record(record)._replace(verdict="fail", complaint="\n  ".join(complaints_of(record)))
