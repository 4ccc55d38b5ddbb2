"""Follows the user's writes through the servers' replicated logs, and reports each stage as a result.

Only writes that commands send are followed, and only in systems whose display has a `LogAccess`. The tracer is part of
the screen's log, so it goes back in time with the run. It costs nothing while no write is open.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field

from algorithms.machine import Answer, Asked, Started
from nodes.observation import Turn
from nodes.world import World
from playground.health import Line, LineKind, Timeline
from tui.capture.sent_requests import reach_of
from tui.drawing.paper import clip
from tui.frame.traced_write import TracedWrite
from tui.systems import write_sentences
from tui.systems.display import LogAccess, LogReading
from tui.systems.registry import display_of

MOST_WRITES = 3
"""The number of a service's latest writes that are followed. A tile has no room to label more."""
MOST_RESULTS = 200
LONGEST_LABEL = 24
"""The most columns of a write's label. With more, a caption would not fit into its rows."""

_REPEATED_BY_WRITE = (LineKind.ENTRIES_REPLACED, LineKind.CAUGHT_UP)
"""The results of a service that an open write's own results report too, for all servers in one sentence."""


@dataclass(slots=True)
class _Trace:
    """A write, and what the tracer needs in order to find it."""

    write: TracedWrite
    sent_at: int
    was_partitioned: bool
    """Whether the client was on one side of a partition when it sent the write."""
    earlier: set[tuple[int, int]] = field(default_factory=set)
    """The position and term of each entry with the same key and value that existed before this write."""
    final_until: dict[str, int] = field(default_factory=dict)
    """By server: the position up to which its log is committed, and has been searched."""


class WriteTracer:
    """Observes the turns of all services. `kinds` has the system of each."""

    def __init__(self, kinds: dict[str, str], clients: tuple[str, ...]) -> None:
        self._kinds = kinds
        self._clients = clients
        self._traces: dict[str, deque[_Trace]] = {}
        self.open_services: set[str] = set()
        """The services that have a write which has not ended."""
        self.results: deque[Line] = deque(maxlen=MOST_RESULTS)
        """The stages that the writes have reached, oldest first."""

    def writes(self, service: str) -> list[TracedWrite]:
        """Return the service's latest writes, oldest first."""
        return [trace.write for trace in self._traces.get(service, ())]

    def repeats(self, line: Line) -> bool:
        """Return whether the results of a write that was open at the time make this result of its service redundant."""
        if line.kind not in _REPEATED_BY_WRITE:
            return False
        for trace in self._traces.get(line.service, ()):
            ended_at = trace.write.ended_at
            is_open = trace.sent_at <= line.at and (ended_at is None or line.at <= ended_at)
            if is_open and trace.write.was_overwritten:
                return True
        return False

    def observe(self, turn: Turn, world: World) -> None:
        """Record a turn that starts a request, or any turn of the `open_services`."""
        access = display_of(self._kinds[turn.service]).log
        if access is None:
            return
        if type(turn.event) is Asked and turn.node in self._clients:
            self._start(turn, turn.event, world, access)

        open_traces = [trace for trace in self._traces.get(turn.service, ()) if trace.write.ended_at is None]
        for trace in open_traces:
            write = trace.write
            if turn.node == write.client:
                self._observe_client(write, turn, access)
            elif turn.node not in self._clients:
                self._observe_server(trace, turn, world, access)
            client = world.node(write.client)
            is_client_waiting = write.outcome is None and client.up and client.booted_at <= trace.sent_at
            if not (is_client_waiting or write.uncommitted_holders):
                write.ended_at = turn.at

        if any(trace.write.ended_at is None for trace in open_traces):
            self.open_services.add(turn.service)
        else:
            self.open_services.discard(turn.service)

    def _start(self, turn: Turn, asked: Asked, world: World, access: LogAccess) -> None:
        """Follow the request if it is a write."""
        label = clip(access.label(asked.command), LONGEST_LABEL)
        if not label:
            return
        write = TracedWrite(asked.request_id, asked.command, turn.node, label, changed_at=turn.at)
        trace = _Trace(write, turn.at, reach_of(world, turn.node, self._clients).is_partitioned)
        for name in world.names:
            reading = access.read(world.machine(name, turn.service), asked.command, 0)
            if reading is not None:
                trace.earlier.update(reading.terms.items())
                trace.final_until[name] = reading.committed
        self._traces.setdefault(turn.service, deque(maxlen=MOST_WRITES)).append(trace)

    def _observe_client(self, write: TracedWrite, turn: Turn, access: LogAccess) -> None:
        for effect in turn.effects:
            if type(effect) is Answer and effect.request_id == write.request_id:
                write.outcome = effect.result
                self._report(write, turn, write_sentences.answered(write, access))

    def _observe_server(self, trace: _Trace, turn: Turn, world: World, access: LogAccess) -> None:
        """Compare the server's log after its turn with what is known of it."""
        write = trace.write
        server = turn.node
        final_until = trace.final_until.get(server, 0)
        reading = access.read(world.machine(server, turn.service), write.request, final_until)
        if reading is None:
            return
        trace.final_until[server] = max(final_until, reading.committed)

        for position, holders in write.holders.items():
            if server in holders and position > final_until and position not in reading.terms:
                holders.remove(server)
                # An entry can also vanish into a snapshot, or in a crash before it has reached the disk.
                if position > reading.compacted and type(turn.event) is not Started:
                    self._record_overwrite(trace, position, turn, world, access)

        is_first_append = not write.terms
        _record_entries(trace, turn, reading)
        if is_first_append and write.terms and not write.committed and write.outcome is None:
            self._report(write, turn, write_sentences.appended(write, server, access))

    def _record_overwrite(self, trace: _Trace, position: int, turn: Turn, world: World, access: LogAccess) -> None:
        """Record that a server has discarded the write. Report it once no other server is about to do the same."""
        write = trace.write
        write.overwritten.setdefault(position, []).append(turn.node)
        write.changed_at = turn.at

        timeline = Timeline.of(world, turn.service)
        leader = timeline.leader
        if leader and any(timeline.servers.talk(leader, name) for name in write.holders[position]):
            return
        has_healed = trace.was_partitioned and not reach_of(world, write.client, self._clients).is_partitioned
        self._report(write, turn, write_sentences.overwritten(write, position, leader, has_healed, access))

    def _report(self, write: TracedWrite, turn: Turn, text: str) -> None:
        write.changed_at = turn.at
        self.results.append(Line(turn.at, turn.service, text, (turn.node,), is_outcome=True, kind=LineKind.USER_WRITE))


def _record_entries(trace: _Trace, turn: Turn, reading: LogReading) -> None:
    """Record the entries with the write that a server has after its turn."""
    write = trace.write
    for position, term in reading.terms.items():
        if (position, term) in trace.earlier:
            continue
        write.terms.setdefault(position, term)
        holders = write.holders.setdefault(position, [])
        if turn.node not in holders:
            holders.append(turn.node)
        if turn.node in write.overwritten.get(position, ()):  # A later leader has brought the entry back.
            write.overwritten[position].remove(turn.node)
        if position <= reading.committed and position not in write.committed:
            write.committed.append(position)
