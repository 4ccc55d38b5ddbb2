"""The sentences of "what happened" as streams of records, for programs and tests."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Literal, Self, get_args
from weakref import WeakKeyDictionary

import trio
from trio.lowlevel import ParkingLot

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import Harm
from playground.cluster import Session
from playground.health import Health, Line, LineKind
from playground.io import BadInput
from playground.meters import LiveRecorder
from playground.narration import Monitor
from playground.scripts.conditions import Inquiry
from playground.system_api import NoWatcher
from playground.typed_clients import microseconds

EventKind = Literal[
    "fault",
    "repair",
    "node-added",
    "elected",
    "partition-leader",
    "declared-dead",
    "rebalancing",
    "rebalanced",
    "session-expired",
    "data-lost",
    "other",
    "missed",
]

KINDS: dict[LineKind, EventKind] = {
    LineKind.MACHINE_ADDED: "node-added",
    LineKind.ELECTED: "elected",
    LineKind.PARTITION_LEADER: "partition-leader",
    LineKind.DECLARED_DEAD: "declared-dead",
    LineKind.REBALANCING: "rebalancing",
    LineKind.REBALANCED: "rebalanced",
    LineKind.SESSION_EXPIRED: "session-expired",
    LineKind.DATA_LOST: "data-lost",
}
OF_ALL_SERVICES = ("fault", "repair", "node-added")
"""These kinds have no service, so a stream of any service gets them if it names them."""

MOST_UNREAD = 1_000


@dataclass(frozen=True)
class ClusterEvent:
    """An entry of the event log. `text` describes the event, and `time` is in seconds. `nodes` are the nodes involved,
    and `node` is the first of them. For the kind `missed`, `missed` is the number of events that the stream dropped.
    """

    time: float
    service: str
    node: str
    kind: EventKind
    text: str
    nodes: tuple[str, ...] = ()
    missed: int = 0
    """For the kind `missed`: how many events were dropped."""

    def __str__(self) -> str:
        source = f"{self.service}: " if self.service else ""
        return f"{self.time:.3f} s  {source}{self.text}"


class EventStream:
    """A stream of events, as returned by `cluster.events`. An `async for` loop over it ends when the cluster's block
    ends.
    """

    def __init__(self, services: Collection[str], kinds: Collection[str]) -> None:
        self._services = services
        self._kinds = kinds
        self._unread: deque[ClusterEvent] = deque()
        self._gap: ClusterEvent | None = None
        """Stands for the oldest events, which have had to make room."""
        self._readers = ParkingLot()
        self._has_ended = False

    async def receive(self, within: float = 60.0) -> ClusterEvent:
        """Wait for the next event. Raises TimeoutError after `within` seconds."""
        with trio.move_on_after(microseconds(within, "within") / SECOND):
            await self._until_ready()
        if self._unread:
            return self._take()
        if self._has_ended:
            raise trio.EndOfChannel("the cluster's block has ended, and all its events have been read")
        which = f" of the kind {' or '.join(self._kinds)}" if self._kinds else ""
        source = " or ".join(self._services) or "the cluster"
        raise TimeoutError(
            f"{source} had no event{which} within {within:g} s; a stream has none from before `events` was called"
        )

    def drain(self) -> list[ClusterEvent]:
        """Take all events that have arrived, without waiting."""
        found = []
        while self._unread:
            found.append(self._take())
        return found

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> ClusterEvent:
        await self._until_ready()
        if not self._unread:
            raise StopAsyncIteration
        return self._take()

    async def _until_ready(self) -> None:
        """An event is taken only after this, so a reader that is cancelled loses none."""
        await trio.lowlevel.checkpoint()
        while not self._unread and not self._has_ended:
            await self._readers.park()

    def _take(self) -> ClusterEvent:
        event = self._gap or self._unread.popleft()
        self._gap = None
        return event

    def _wants(self, event: ClusterEvent) -> bool:
        if self._kinds and event.kind not in self._kinds:
            return False
        is_asked_for = bool(self._kinds) and event.kind in OF_ALL_SERVICES
        return not self._services or event.service in self._services or is_asked_for

    def _add(self, event: ClusterEvent) -> None:
        self._unread.append(event)
        if len(self._unread) > MOST_UNREAD:
            dropped = self._unread.popleft()
            count = 1 + (self._gap.missed if self._gap else 0)
            text = f"This stream has missed {counted(count, 'event')}: it keeps only {MOST_UNREAD:,} that are unread."
            self._gap = ClusterEvent(dropped.time, service="", node="", kind="missed", text=text, missed=count)


class _Unwatched(NoWatcher):
    """In place of a watcher that would have missed the earlier writes. It finds no harm, and lets nobody look."""

    def __init__(self) -> None:
        self.harm = Harm(counts_reads=True)


class EventSource:
    """Narrates a session from now on, for all its streams. `wake` resumes the readers of one.

    Narrating slows a run down, so a cluster makes its source only for the first stream.
    """

    def __init__(self, session: Session, wake: Callable[[ParkingLot], None]) -> None:
        self._session = session
        self._wake = wake
        # A dictionary keeps the order. It is weak, so that a stream which nobody can read any more is freed.
        self._streams: WeakKeyDictionary[EventStream, None] = WeakKeyDictionary()
        self._sees_losses = session.world.now == 0
        services = session.spec.services
        watchers = [] if self._sees_losses else [_Unwatched() for _ in services]
        monitor = Monitor(LiveRecorder(session, watchers, only_requests=True), listener=self._publish)
        for service in monitor.services.values():
            service.narrator.awaits_holders = True
            service.look()  # A narrator begins by telling how things stand, which is no news.

    def stream(self, service: str | Sequence[str], kind: str | Sequence[str]) -> EventStream:
        """A new stream of these services and kinds; none means all. Raises BadInput."""
        services = [Inquiry(self._session).service(name) for name in _names(service)]
        kinds = _names(kind)
        known = get_args(EventKind)
        for event_kind in kinds:
            if event_kind not in known:
                raise BadInput(f'unknown event kind "{event_kind}"; valid kinds: {", ".join(known)}')
        if "data-lost" in kinds and not self._sees_losses:
            raise BadInput('"data-lost" needs to see every write; call `events` first, before any time has passed')
        stream = EventStream(services, kinds)
        self._streams[stream] = None
        return stream

    def close(self) -> None:
        """End all streams. What they hold can still be read."""
        for stream in self._streams:
            stream._has_ended = True
            if stream._readers:
                stream._readers.unpark_all()
        self._streams.clear()

    def _publish(self, line: Line) -> None:
        event = _event_of(line)
        for stream in self._streams:
            if stream._wants(event):
                stream._add(event)
                if stream._readers:
                    self._wake(stream._readers)


def _names(given: str | Sequence[str] | None) -> list[str]:
    if not given:
        return []
    return [given] if isinstance(given, str) else list(given)


def _event_of(line: Line) -> ClusterEvent:
    subjects = line.subjects or line.nodes
    return ClusterEvent(
        time=line.at / SECOND,
        service=line.service,
        node=subjects[0] if subjects else "",
        kind=_kind_of(line),
        text=line.text,
        nodes=tuple(dict.fromkeys(subjects)),
    )


def _kind_of(line: Line) -> EventKind:
    if line.faults:
        return "repair" if line.health is Health.OK else "fault"
    has_crashed = not line.service and line.health is Health.DOWN
    return "fault" if has_crashed else KINDS.get(line.kind, "other")
