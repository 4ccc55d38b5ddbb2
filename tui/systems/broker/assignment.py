"""Which consumer reads each partition, and which one did before the latest pause, from a group's recorded lanes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.broker.commands import Consume, StopConsuming
from playground.health import GroupHistory, LaneState, Pause, Stretch, pauses_in
from playground.io import visible
from playground.systems.broker import BrokerState
from tui.frame.scene import Scene
from tui.systems.actions import latest_action_at
from tui.systems.broker.hand_overs import former_leader
from tui.systems.broker.partitions import Partition, partitions_of
from tui.systems.broker.readers import Group, groups_of


class Reading(NamedTuple):
    """How the group has read one partition since the user's latest action."""

    partition: Partition
    records: int
    """The number of committed records."""
    unread: int
    """The number of those that the group has not read."""
    former_leader: str
    """The broker from which its leader has taken over, while that is news."""
    before: str
    """The consumer that read it last before that action; empty for none."""
    now: str
    """The consumer that reads it now; empty while none does."""
    paused: int | None
    """For how long no consumer has read it (us); None if that has not happened."""

    @property
    def has_moved(self) -> bool:
        """Whether another consumer has taken over."""
        return bool(self.before and self.now) and self.before != self.now


class Assignment(NamedTuple):
    """One topic, and one group that reads it."""

    topic: str
    group: Group
    readings: tuple[Reading, ...]
    absence: str
    """The brokers that are down or cut off, as in `n3 is down`; empty for none."""
    follows_request: bool
    """Whether a client's read or write has followed the latest action."""

    @property
    def is_paused(self) -> bool:
        """Whether some partition has no consumer now."""
        return any(not reading.now for reading in self.readings)

    @property
    def has_paused(self) -> bool:
        """Whether some partition has been without a consumer."""
        return any(reading.paused is not None for reading in self.readings)

    @property
    def idle(self) -> list[str]:
        """The members that read no partition now."""
        busy = {reading.now for reading in self.readings}
        return [reader.name for reader in self.group.readers if reader.name not in busy]


def assignment_of(scene: Scene) -> Assignment | None:
    """Return the assignment, or None unless the brokers have exactly one topic and one group."""
    key = scene.world.turns, scene.world.now, len(scene.session.interventions), scene.down
    return scene.cached("assignment", key, lambda: _take_assignment(scene))


def _take_assignment(scene: Scene) -> Assignment | None:
    state = scene.state
    assert isinstance(state, BrokerState), f"{scene.spec.name} is a broker cluster with the state of another kind."
    partitions = partitions_of(state, with_internal=False, down=scene.down)
    topics = {partition.key.topic for partition in partitions}
    groups = groups_of(scene, state)
    histories = scene.recorder.services[scene.spec.name].groups.histories(None) if scene.recorder else []
    if not len(topics) == len(groups) == len(histories) == 1:
        return None

    (group,) = groups
    (history,) = histories
    now = scene.world.now
    acted_at = latest_action_at(scene.session, also=(Consume, StopConsuming))
    start = now if acted_at is None else _episode_start(history, acted_at, now)
    readings = []
    for partition in partitions:
        first, end = state.ends.get(partition.key, (0, 0))
        if partition.log is not None and not partition.is_led:  # Only a leader's offsets are in `ends`.
            first, end = partition.log.log.start_offset, partition.log.high_watermark
        before, reader, paused = _readers(history.lanes.get(partition.name, ()), start, now)
        unread = group.lags.get(partition.key, 0)
        reading = Reading(partition, end - first, unread, former_leader(scene, partition), before, reader, paused)
        readings.append(reading)

    missing = state.servers.missing(scene.moment.servers)
    absence = state.servers.absence(missing) if missing else ""
    commands = scene.session.interventions
    follows_request = bool(commands) and commands[-1].at != acted_at
    return Assignment(visible(topics.pop()), group, tuple(readings), absence, follows_request)


def _episode_start(history: GroupHistory, acted_at: int, now: int) -> int:
    """Return the time of the latest action, or else the start of the pauses during which it came."""
    pauses = (pause for pause in history.pauses(now) if pause.member)
    open_since = [pause.since for pause in pauses if pause.since < acted_at and _outlasts(pause, acted_at)]
    return min(open_since, default=acted_at)


def _outlasts(pause: Pause, at: int) -> bool:
    return pause.until > at or not pause.successor


def _readers(lane: Sequence[Stretch], start: int, now: int) -> tuple[str, str, int | None]:
    """Return a lane's `Reading.before`, `Reading.now` and `Reading.paused`."""
    earlier = [stretch.member for stretch in lane if stretch.state is LaneState.READ and stretch.since <= start]
    before = earlier[-1] if earlier else ""
    reader = lane[-1].member if lane and lane[-1].state is LaneState.READ else ""
    lengths = [pause.length for pause in pauses_in(lane, "", now) if pause.member and _outlasts(pause, start)]
    return before, reader, sum(lengths) if lengths else None
