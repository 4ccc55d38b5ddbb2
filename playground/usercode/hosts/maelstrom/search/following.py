"""Takes the steps of an earlier failure again, with code that may have been edited since.

A message is matched by its sender, its receiver and its type, because its content and its number change with most
edits. A step whose message does not exist yet is put off until it does: a fix such as a lock only changes the order.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import count
from typing import NamedTuple

from algorithms.machine import Record
from algorithms.units import MS, SECOND
from playground.usercode.hosts.maelstrom.search.clients import Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken, Stuck
from playground.usercode.hosts.maelstrom.search.plan import Setting
from playground.usercode.hosts.maelstrom.search.shrinking import chosen, take
from playground.usercode.hosts.maelstrom.search.steps import ASK, DELIVER, FIRE, STALL, STEP, WAIT, Packet, Step
from playground.usercode.hosts.maelstrom.server import HANDSHAKE

MOST_ADDED = 30
"""The most timeouts, and the most new messages, that are added for one saved step."""


class Sent(Record, frozen=True, array_like=True, tag=False):
    """A message: the `rank`-th with these ends and this type that the step `cause` has sent, counted from 0."""

    source: str
    target: str
    type_name: str
    cause: int
    rank: int


class SavedStep(Record, frozen=True, array_like=True, tag=False):
    """What a file keeps of a `Step`."""

    id: int
    kind: str
    node: str
    at: int
    sent: Sent | None
    timer: str
    request: Request | None
    amount: int
    is_idle: bool

    @property
    def in_words(self) -> str:
        if self.sent is not None:
            return f'"{self.sent.type_name}" from {self.sent.source} to {self.node}'
        return {FIRE: "timeout", ASK: "request"}.get(self.kind, self.kind) + (self.node and f" at {self.node}")


class Schedule(Record, frozen=True):
    """The steps that have broken `check`. Files keep it, so a new field needs a default."""

    check: str
    exception: str
    setting: Setting
    steps: tuple[SavedStep, ...]
    types: tuple[str, ...]
    """Of all messages in that run, also the lost ones."""
    worked: tuple[str, ...]
    """The kinds of request that a cluster which recovers must serve."""
    is_stuck: bool
    ignores_crashes: bool
    follows_setup: bool = False
    """Whether the steps begin when all servers are set up. If not, they include steps of the prelude."""

    def __post_init__(self) -> None:
        if any(step.node not in self.setting.nodes for step in self.steps if step.kind not in (DELIVER, WAIT)):
            raise ValueError("a step names an unknown server")


def schedule_of(cluster: Cluster, broken: Broken, worked: Iterable[str]) -> Schedule:
    def saved(step: Step) -> SavedStep:
        sent = None
        if (packet := step.packet) is not None:
            name = packet.source, packet.target, packet.message.type_name
            siblings = [other for other in _alike(cluster, *name) if other.cause == packet.cause]
            sent = Sent(*name, packet.cause, siblings.index(packet))
        details = step.timer, step.request, step.amount, step.is_idle
        return SavedStep(step.id, step.kind, step.node, step.at, sent, *details)

    return Schedule(
        check=broken.check,
        exception=broken.finding.exception,
        setting=cluster.setting,
        steps=tuple(map(saved, chosen(cluster.steps))),
        types=tuple(sorted({packet.message.type_name for packet in cluster.links.packets()})),
        worked=tuple(sorted(worked)),
        is_stuck=isinstance(broken, Stuck),
        ignores_crashes=cluster.plan.ignores_crashes,
        follows_setup=True,
    )


def _alike(cluster: Cluster, source: str, target: str, type_name: str) -> list[Packet]:
    return [packet for packet in cluster.links.get((source, target), ()) if packet.message.type_name == type_name]


class Timing(NamedTuple):
    """How to make up for an edit that has only changed when things happen."""

    grace: int = 0
    """After a step, its server may finish a sleep of this length (us). Unless 0, missing messages are waited for."""
    stretch: float = 1
    """The factor for the time between steps, in case a timeout has another length now."""


TIMINGS = (
    Timing(),
    *(Timing(grace) for grace in (MS, 30 * MS, 300 * MS, 3 * SECOND)),
    *(Timing(MS, stretch) for stretch in (0.3, 3, 10)),
)


class Follower:
    """Drives one run along a schedule."""

    def __init__(self, cluster: Cluster, schedule: Schedule, timing: Timing) -> None:
        self._cluster = cluster
        self._schedule = schedule
        self._timing = timing
        self._matched: dict[Sent, Packet] = {}
        self._taken_at: dict[int, int] = {}
        self._new_ids = count(max((step.id for step in schedule.steps), default=0) + 1)
        allows = cluster.plan.tolerance
        self._keeps_times = cluster.plan.settings.mode != "class" and allows.pauses and allows.delays
        """As in `shrinking.repeat`."""

    def follow(self) -> str:
        """Returns a clause on the first step that was never possible; empty if all were. Raises as steps do."""
        cluster = self._cluster
        put_off = list[SavedStep]()
        for step in self._steps_after_setup():
            if self._keeps_times and step.kind not in (STALL, WAIT):
                cluster.now = max(cluster.now, round(step.at * self._timing.stretch) - STEP)
            if self._take(step) or (self._timing.grace and self._wait_for(step)):
                put_off = [earlier for earlier in put_off if not self._take(earlier)]
            elif not step.is_idle:
                put_off.append(step)
        cluster.next_id = next(self._new_ids)
        return f"the {put_off[0].in_words} is missing from the run" if put_off else ""

    def _steps_after_setup(self) -> Iterator[SavedStep]:
        """The saved steps, without those that the prelude has already taken."""
        prelude = () if self._schedule.follows_setup else self._cluster.prelude
        taken = Counter((step.node, step.packet.source if step.packet else step.timer) for step in prelude)
        for step in self._schedule.steps:
            name = step.node, step.sent.source if step.sent else step.timer
            if taken[name]:
                taken[name] -= 1
            else:
                yield step

    def _take(self, saved: SavedStep) -> bool:
        cluster = self._cluster
        packet = self._packet_for(saved.sent) if saved.sent else None
        cluster.next_id = saved.id
        began = cluster.now
        before = len(cluster.steps)
        if packet is not None:
            cluster.deliver(packet)
        else:
            step = Step(saved.id, saved.kind, saved.node, saved.at, None, saved.timer, saved.request, saved.amount)
            is_timed = self._keeps_times and saved.kind == FIRE
            take(cluster, step, 0 if is_timed else round(saved.amount * self._timing.stretch))
        if not any(taken.id == saved.id for taken in cluster.steps[before:]):
            return False
        self._taken_at[saved.id] = began
        if saved.sent and packet:
            self._matched[saved.sent] = packet
        if self._timing.grace:
            self._let_finish(saved, began)
        self._deliver_new_types()
        return True

    def _packet_for(self, sent: Sent) -> Packet | None:
        """The one from the same step, or else the first since that step that has not arrived."""
        if sent in self._matched:
            return self._matched[sent]
        alike = _alike(self._cluster, sent.source, sent.target, sent.type_name)
        same = [packet for packet in alike if packet.cause == sent.cause][sent.rank :]
        later = [packet for packet in alike if packet.sent_at >= self._taken_at.get(sent.cause, 0)]
        return next((packet for packet in (*same, *later) if not packet.deliveries), None)

    def _deliver_new_types(self) -> None:
        """The schedule cannot mean to lose messages that the earlier code did not have."""
        cluster = self._cluster
        left = MOST_ADDED
        while cluster.fresh and left:
            packet = cluster.fresh.popleft()
            if packet.message.type_name not in self._schedule.types:
                cluster.next_id = next(self._new_ids)
                left = left - 1
                cluster.deliver(packet)

    def _let_finish(self, step: SavedStep, began: int) -> None:
        """Wake the server from a short sleep, and go on waking a program whose timeout has not come yet."""
        cluster = self._cluster
        host = self._cluster.hosts.get(step.node)
        end = cluster.now + self._timing.grace
        for _ in range(MOST_ADDED):
            timers = host.timers.values() if host else ()
            sleeps = any(timer.set_at > began and timer.earliest <= end for timer in timers)
            is_early = step.kind == FIRE and not step.is_idle and cluster.steps[-1].is_idle
            if not ((sleeps or is_early) and self._time_out(step.node)):
                return

    def _wait_for(self, step: SavedStep) -> bool:
        """Let the sender's timers run out until it sends the message. A missing timer may only have a new name."""
        if step.sent is None:
            return step.kind == FIRE and self._time_out(step.node)
        return any(self._time_out(step.sent.source) and self._take(step) for _ in range(MOST_ADDED))

    def _time_out(self, node: str) -> bool:
        cluster = self._cluster
        timers = cluster.hosts[node].timers if node in cluster.hosts else {}
        name = min(sorted(timers.keys() - {HANDSHAKE}), key=timers.__getitem__, default="")
        cluster.next_id = next(self._new_ids)
        return bool(name) and cluster.fire(node, name, cluster.lateness(node, 0.5))
