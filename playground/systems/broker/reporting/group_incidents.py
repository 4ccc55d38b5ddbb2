"""Builds the record of each consumer group from its history. Times are microseconds of true time.

Member events, rebalances and pauses that follow one another without a break form an *episode*. Those of an episode
that have the same trigger are one interruption, so a join during another member's outage is reported by itself.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from algorithms.units import MS, SECOND
from playground.health import (
    BEFORE_START,
    LONG_UNREAD,
    NEVER_READ,
    READ_TWICE,
    REPLAYED,
    CommitStall,
    DeliveryAnomaly,
    GroupHistory,
    LaneState,
    MemberEvent,
    Pause,
    Unread,
)
from playground.record import (
    Experience,
    FaultIndex,
    GroupIncident,
    GroupIncidentKind,
    GroupRecord,
    Trigger,
    has_open_pause,
    joined,
)
from playground.systems.broker.reporting.group_triggers import GroupTriggers

EPISODE_BREAK = 300 * MS
"""Members act on a new assignment within this time of the end of its rebalance."""
FIRST_POLL = 2 * SECOND
"""A member receives its first records within this time of taking over a partition."""
_KINDS = {
    READ_TWICE: GroupIncidentKind.DUPLICATES,
    NEVER_READ: GroupIncidentKind.SKIPPED,
    BEFORE_START: GroupIncidentKind.LATE_START,
    REPLAYED: GroupIncidentKind.REPLAY,
}


def group_records(experience: Experience, index: FaultIndex) -> list[GroupRecord]:
    """Build the record of each group that has simulated consumers."""
    histories = [history for history in experience.groups if history.group in experience.figures.groups]
    lags = experience.times_behind() if histories else []
    return [_GroupBuilder(history, experience, index).build(lags) for history in histories]


def _first_of_each_step(triggers: Sequence[Trigger | None], margin: int) -> dict[Trigger | None, Trigger | None]:
    """Map each trigger to the first of those that came together with it, as the removals of two consumers can."""
    firsts: dict[Trigger | None, Trigger | None] = {None: None}
    first = None
    for trigger in sorted(filter(None, triggers), key=lambda trigger: (trigger.at, trigger.fault.place)):
        if first is None or trigger.at - first.at >= margin or trigger.is_end != first.is_end:
            first = trigger
        firsts[trigger] = first
    return firsts


class _GroupBuilder:
    """The inputs from which the record of one group is built."""

    def __init__(self, history: GroupHistory, experience: Experience, index: FaultIndex) -> None:
        self._history = history
        self._experience = experience
        self._index = index
        self._now = experience.log.until
        self._triggers = GroupTriggers(history, index, experience.slow_threshold)

    def build(self, lags: Sequence[Unread]) -> GroupRecord:
        """Build the record. `lags` are those of all groups."""
        group = self._history.group
        incidents = list(self._interruptions())
        pauses = [(pause, incident.trigger) for incident in incidents for pause in incident.pauses]
        pauses = sorted((pair for pair in pauses if pair[0].length), key=lambda pair: pair[0].since)

        waits = [(GroupIncidentKind.LAG, lag) for lag in lags if lag.group == group]
        if held_back := self._experience.figures.groups[group].held_back:
            waits.append((GroupIncidentKind.HELD_BACK, held_back))
        for kind, wait in waits:
            trigger = self._triggers.of_wait(wait, pauses if kind is GroupIncidentKind.LAG else ())
            incidents.append(GroupIncident(group, kind, wait.since, wait.until, wait.is_open, trigger, wait=wait))

        incidents += [*self._anomalies(incidents), *self._stalled_commits(), *self._stopped_members()]
        incidents.sort(key=lambda incident: incident.since)
        long_waits = [wait for wait in self._experience.unread if wait.group == group and wait.length >= LONG_UNREAD]
        return GroupRecord(self._history, incidents, long_waits, self._now)

    # ------------------------------------------------------------ interruptions

    def _interruptions(self) -> Iterator[GroupIncident]:
        history = self._history
        if history.formed_at is None:
            return
        events = [event for event in history.member_events if event.at >= history.formed_at]
        pauses = []
        for pause in history.pauses(self._now):
            if pause.until > history.formed_at or not pause.successor:
                pauses.append(pause._replace(since=max(pause.since, history.formed_at)))

        times = [range(event.at, event.at + 1) for event in events]
        times += [range(pause.since, pause.until + 1) for pause in pauses]
        for since, until in history.rebalances:
            times.append(range(since, 1 + (self._now if until is None else until)))
        for episode in joined(times, pause=EPISODE_BREAK):
            own_events = [event for event in events if event.at in episode]
            own_pauses = [pause for pause in pauses if pause.since in episode]
            yield from self._of_episode(episode, own_events, own_pauses)

    def _of_episode(
        self, episode: range, events: Sequence[MemberEvent], pauses: Sequence[Pause]
    ) -> Iterator[GroupIncident]:
        of_events = [self._triggers.of_events[event] for event in events]
        of_pauses = [self._triggers.of_pause(pause, events, episode) for pause in pauses]
        firsts = _first_of_each_step([*of_events, *of_pauses], self._experience.slow_threshold)
        events_of: dict[Trigger | None, list[MemberEvent]] = {}
        for event, trigger in zip(events, of_events, strict=True):
            events_of.setdefault(firsts[trigger], []).append(event)
        pauses_of: dict[Trigger | None, list[Pause]] = {}
        for pause, trigger in zip(pauses, of_pauses, strict=True):
            pauses_of.setdefault(firsts[trigger], []).append(pause)

        for trigger in events_of | pauses_of:
            own_events = events_of.get(trigger, [])
            own_pauses = pauses_of.get(trigger, [])
            instants = [event.at for event in own_events]
            instants += [at for pause in own_pauses for at in (pause.since, pause.until)]
            since = min(instants)
            lanes = self._history.lanes.values()
            yield GroupIncident(
                group=self._history.group,
                kind=GroupIncidentKind.INTERRUPTION,
                since=since,
                until=max(instants),
                lasts=has_open_pause(own_pauses),
                trigger=trigger,
                pauses=own_pauses,
                member_events=own_events,
                partition_count=sum(lane[0].since < episode.stop + EPISODE_BREAK for lane in lanes),
                members=self._awaited(own_pauses),
            )

    def _awaited(self, pauses: Sequence[Pause]) -> list[str]:
        """Return the members for which a rebalance was waiting during most of the longest of these pauses.

        The partitions of an absent member wait for its session to expire, whether or not a rebalance does too.
        """
        released = (pause for pause in pauses if pause.state is not LaneState.ABSENT)
        longest = max(released, key=lambda pause: pause.length, default=None)
        if longest is None or longest.length < LONG_UNREAD:
            return []
        waited: Counter[str] = Counter()
        for wait in self._history.rebalance_waits:
            waited[wait.member] += len(range(max(wait.since, longest.since), min(wait.until, longest.until)))
        most = max(waited.values(), default=0)
        if 2 * most < longest.length:
            return []
        return sorted(member for member, time in waited.items() if most - time < EPISODE_BREAK)

    def _stopped_members(self) -> Iterator[GroupIncident]:
        for fatal in self._history.fatal_errors:
            yield GroupIncident(
                group=self._history.group,
                kind=GroupIncidentKind.STOPPED_MEMBER,
                since=fatal.since,
                until=self._now if fatal.until is None else fatal.until,
                lasts=fatal.until is None,
                trigger=self._triggers.of_fatal_error(fatal),
                members=(fatal.member,),
                cause=fatal.error,
                fatal_error=fatal,
            )

    # ------------------------------------------------------------ skipped and repeated records

    def _anomalies(self, incidents: Sequence[GroupIncident]) -> list[GroupIncident]:
        """Add up the anomalies that have the same kind, trigger and cause. `incidents` may have led to them."""
        formed_at = self._history.formed_at
        alike: dict[tuple[str, Trigger | None, str], list[DeliveryAnomaly]] = {}
        for anomaly in self._history.anomalies:
            is_at_start = formed_at is None or anomaly.at <= formed_at
            if anomaly.kind != BEFORE_START or not is_at_start:
                alike.setdefault((anomaly.kind, self._behind(anomaly, incidents), anomaly.cause), []).append(anomaly)

        found = []
        for (kind, trigger, cause), own in alike.items():
            incident = GroupIncident(self._history.group, _KINDS[kind], own[0].at, own[-1].at, False, trigger)
            found.append(incident._replace(records=sum(anomaly.records for anomaly in own), cause=cause))
        return found

    def _behind(self, anomaly: DeliveryAnomaly, incidents: Sequence[GroupIncident]) -> Trigger | None:
        """Return the trigger of the partition's last pause, or else that of another incident at the time."""
        near = [incident for incident in incidents if incident.since <= anomaly.at <= incident.until + FIRST_POLL]
        of_partition = [it for it in near if any(pause.partition == anomaly.partition for pause in it.pauses)]
        if candidates := of_partition or near:
            return max(candidates, key=lambda incident: incident.since).trigger
        return self._index.preceding(anomaly.at)

    # ------------------------------------------------------------ commits

    def _stalled_commits(self) -> Iterator[GroupIncident]:
        """Join the overlapping stalls of the members."""
        stalls: list[CommitStall] = sorted(self._history.commit_stalls, key=lambda stall: stall.since)
        for time in joined(range(stall.since, stall.until) for stall in stalls):
            own = [stall for stall in stalls if stall.since in time]
            yield GroupIncident(
                group=self._history.group,
                kind=GroupIncidentKind.STALLED_COMMITS,
                since=time.start,
                until=time.stop,
                lasts=any(stall.is_open for stall in own),
                trigger=self._triggers.of_stall(own[0]),
                members=sorted({stall.member for stall in own}),
                longest_stall=max(stall.until - stall.since for stall in own),
            )
