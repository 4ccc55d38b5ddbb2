"""The values in the record of a consumer group's incidents. Times are microseconds of true time."""

from collections import Counter
from collections.abc import Iterable, Sequence
from enum import StrEnum
from typing import NamedTuple

from playground.health import FatalError, GroupHistory, MemberEvent, Pause, Unread
from playground.record.fault_spans import Trigger
from playground.record.incidents.ranking import COMMIT_DISCOUNT, Impact

GROUP = "group"
"""The label of the metrics of one consumer group."""


class GroupIncidentKind(StrEnum):
    """What a consumer group could not do, or got wrong."""

    INTERRUPTION = "interruption"
    """Its members changed, or some partitions had no reader."""
    LAG = "lag"
    HELD_BACK = "records not visible"
    STALLED_COMMITS = "stalled commits"
    STOPPED_MEMBER = "stopped member"
    """A member stopped consuming after a fatal error, such as a rejection by its coordinator."""
    DUPLICATES = "duplicates"
    SKIPPED = "skipped records"
    LATE_START = "records before its start"
    REPLAY = "replayed records"


class GroupIncident(NamedTuple):
    """One incident of a consumer group. Each `kind` uses only some of the fields after `trigger`."""

    group: str
    kind: GroupIncidentKind
    since: int
    until: int
    lasts: bool
    """Whether it had not ended when the record was made."""
    trigger: Trigger | None
    pauses: Sequence[Pause] = ()
    member_events: Sequence[MemberEvent] = ()
    partition_count: int = 0
    """The number of partitions that the group was reading."""
    wait: Unread | None = None
    """For a lag, or records that were not visible: its causes."""
    members: Sequence[str] = ()
    """The members whose commits were stalled, the one that stopped, or those that an interruption has waited for."""
    records: int = 0
    cause: str = ""
    """Why the `records` were skipped or repeated, as a clause, or the name of the `fatal_error`."""
    fatal_error: FatalError | None = None
    longest_stall: int = 0
    """The longest stall of one member's commits. The stalls of several overlap, so together they can take longer."""

    @property
    def length(self) -> int:
        return self.longest_stall or self.until - self.since

    @property
    def reassigned(self) -> dict[str, str]:
        """The new member of each partition that has a different one afterwards."""
        first_members: dict[str, str] = {}
        last_members: dict[str, str] = {}
        for pause in self.pauses:
            first_members[pause.partition] = first_members.get(pause.partition) or pause.member
            last_members[pause.partition] = pause.successor
        return {name: member for name, member in last_members.items() if member not in ("", first_members[name])}

    @property
    def impact(self) -> Impact:
        """Its share of the run's impact."""
        match self.kind:
            case GroupIncidentKind.INTERRUPTION:
                return Impact(lag=unread_times(self.pauses).total() // max(1, self.partition_count))
            case GroupIncidentKind.LAG | GroupIncidentKind.HELD_BACK:
                return Impact(lag=self.length)
            case GroupIncidentKind.STALLED_COMMITS:
                return Impact(lag=self.length // COMMIT_DISCOUNT)
            case GroupIncidentKind.DUPLICATES:
                return Impact(duplicates=self.records)
            case GroupIncidentKind.SKIPPED:
                return Impact(lost_writes=self.records)
            case GroupIncidentKind.STOPPED_MEMBER:
                return Impact(stopped_members=1)
            case GroupIncidentKind.LATE_START | GroupIncidentKind.REPLAY:
                return Impact()


def has_open_pause(pauses: Iterable[Pause]) -> bool:
    """Return whether some partition is still waiting for a consumer to read it."""
    return not all(pause.successor for pause in pauses)


def unread_times(pauses: Iterable[Pause]) -> Counter[str]:
    """Add up the pauses of each partition. One that went straight to another member has none."""
    times: Counter[str] = Counter()
    for pause in pauses:
        if pause.length:
            times[pause.partition] += pause.length
    return times


class GroupRecord(NamedTuple):
    """One consumer group up to the instant `until`. The cluster's start has no interruptions."""

    history: GroupHistory
    incidents: Sequence[GroupIncident]
    """In the order of their starts."""
    waits: Sequence[Unread]
    """The times in which a record of some partition stayed unread for long."""
    until: int

    @property
    def name(self) -> str:
        return self.history.group

    @property
    def pauses(self) -> list[Pause]:
        """The pauses of all interruptions."""
        return [pause for incident in self.incidents for pause in incident.pauses]

    @property
    def longest_unread(self) -> int:
        """The most time that any one partition had no reader."""
        return max(unread_times(self.pauses).values(), default=0)

    @property
    def rebalancing_since(self) -> int | None:
        """The start of the rebalance that is still in progress; None if there is none, or the group is forming."""
        rebalances = self.history.rebalances
        if self.history.formed_at is None or not rebalances or rebalances[-1].until is not None:
            return None
        return rebalances[-1].since

    def of_kind(self, kind: GroupIncidentKind) -> list[GroupIncident]:
        """Return the incidents of one kind."""
        return [incident for incident in self.incidents if incident.kind is kind]

    def count_records(self, kind: GroupIncidentKind) -> int:
        """Count the records in the incidents of one kind."""
        return sum(incident.records for incident in self.of_kind(kind))
