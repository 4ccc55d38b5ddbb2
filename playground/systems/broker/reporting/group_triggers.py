"""Finds the action behind each thing that happened to a consumer group. Times are microseconds of true time."""

from collections.abc import Sequence

from playground.health import LONG, Change, CommitStall, FatalError, GroupHistory, LaneState, MemberEvent, Pause, Unread
from playground.record import FaultIndex, Trigger


class GroupTriggers:
    """The triggers of one group's member events, pauses, lags and commit stalls. None means that no action explains it.

    A rebalance can follow its cause by a whole session timeout, so the last action before it is only a last resort.
    """

    def __init__(self, history: GroupHistory, index: FaultIndex, slow_threshold: int) -> None:
        self._history = history
        self._index = index
        self._margin = LONG * slow_threshold
        """A record or a request may have waited this long already when a fault strikes."""
        self.of_events: dict[MemberEvent, Trigger | None] = {}
        self._removals: dict[str, MemberEvent] = {}
        """By member: its latest removal among the events so far."""
        for event in history.member_events:
            self.of_events[event] = self._of_event(event)
            if event.change is not Change.JOINED:
                self._removals[event.member] = event

    def _of_event(self, event: MemberEvent) -> Trigger | None:
        index = self._index
        if event.change is Change.JOINED:
            start = index.last_start_of(event.member, event.at)
            removal = self._removals.get(event.member)
            is_rejoin = removal is not None and (start is None or start.at <= removal.at)
            return self.of_events[removal] if removal and is_rejoin else start
        if event.change is Change.LEFT:
            return index.last_stop_of(event.member, event.at)
        if event.change is Change.EVICTED:
            return index.slowing(event.member, event.at)

        silence = range(event.at - event.session_timeout - self._margin, event.at)
        return self._keeping_from_coordinator(event.member, silence) or index.preceding(silence.start + self._margin)

    def _keeping_from_coordinator(self, member: str, time: range) -> Trigger | None:
        """Return the fault that stopped a member in this time, or else one that made its coordinator unreachable."""
        if stop := self._index.stopping(member, time):
            return stop
        coordinators = [self._history.coordinator_before(time.stop), self._history.coordinator_before(time.start)]
        # A member keeps sending to a former coordinator until its request times out.
        takeovers = [takeover for takeover in self._history.takeovers if takeover.at <= time.stop]
        if takeovers and not self._has_recovered(member, range(takeovers[-1].at, time.start)):
            coordinators.append(takeovers[-1].old)
        for coordinator in dict.fromkeys(coordinators):
            if fault := self._index.separating(member, coordinator, time) or self._index.stopping(coordinator, time):
                return fault
        return None

    def _has_recovered(self, member: str, time: range) -> bool:
        """Return whether the member has found its coordinator in this time.

        It has if a stall of its commits has ended, or if it is still a member after a whole session timeout.
        """
        events = [event for event in self._history.member_events if event.member == member and event.at < time.stop]
        if events and events[-1].change is Change.JOINED and len(time) > events[-1].session_timeout:
            return True
        return any(stall.member == member and stall.until in time for stall in self._history.commit_stalls)

    def of_pause(self, pause: Pause, events: Sequence[MemberEvent], rebalance: range) -> Trigger | None:
        """Return the trigger of a pause, given the time and the events of the `rebalance` that it is part of."""
        index = self._index
        stop = index.last_stop_of(pause.member, pause.since)
        is_stopping = stop is not None and pause.since - stop.at <= self._margin
        if pause.state is LaneState.ABSENT or is_stopping:
            return stop

        for event in events:
            # A member stops reading before its coordinator learns that it is leaving.
            is_own_exit = event.member == pause.member and event.change in (Change.LEFT, Change.EVICTED)
            trigger = self.of_events[event]
            if is_own_exit and pause.since <= event.at <= pause.until and (not trigger or trigger.at <= pause.since):
                return trigger
        if earlier := [event for event in events if event.at <= pause.since]:
            return self.of_events[earlier[-1]]

        has_new_lane = any(lane[0].since in rebalance for lane in self._history.lanes.values())
        if has_new_lane and (change := index.last_topic_change(pause.since)):
            return change
        just_before = range(pause.since - self._margin, pause.since)
        return self._keeping_from_coordinator(pause.member, just_before) or index.preceding(pause.since)

    def of_wait(self, wait: Unread, pauses: Sequence[tuple[Pause, Trigger | None]]) -> Trigger | None:
        """Return the trigger of a lag. `pauses` are those of the group, each with its own trigger."""
        onset = wait.since + self._margin
        for pause, trigger in pauses:
            if pause.since <= onset <= pause.until:
                return trigger
        if wait.why is not None and (faults := self._index.behind(wait.why, wait.why_at)):
            return self._index.trigger_of(faults[-1], wait.since, self._margin)
        return self._index.slowing("", onset) or self._index.preceding(onset)

    def of_fatal_error(self, fatal: FatalError) -> Trigger | None:
        """Return the action that started a member which never got to join, or else the last action before its error."""
        start = self._index.last_start_of(fatal.member, fatal.since)
        joins = (it for it in self._history.member_events if it.member == fatal.member and it.change is Change.JOINED)
        if start is not None and not any(start.at <= join.at <= fatal.since for join in joins):
            return start
        return self._index.preceding(fatal.since)

    def of_stall(self, stall: CommitStall) -> Trigger | None:
        """Return the trigger of a member's stalled commits."""
        onset = range(stall.since, stall.since + self._margin)
        return self._keeping_from_coordinator(stall.member, onset) or self._index.preceding(onset.stop)
