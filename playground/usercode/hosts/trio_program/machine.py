"""A program as a machine: packets, timers and requests in, effects out.

A running program cannot be pickled, and keyframes and forks pickle the world. So a copy of this machine holds only the
events of its life, and runs the program through them again when it gets its next turn.
"""

import gc
import os
import weakref
from collections import Counter
from collections.abc import Mapping, Sequence
from multiprocessing.util import Finalize
from typing import Any, NamedTuple

from algorithms.lives import Life, Uptime, next_life
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Failed,
    Ok,
    Received,
    Save,
    Saved,
    SetTimer,
    Started,
    TimerFired,
    Unknown,
    WallClock,
)
from nodes.random_streams import RandomStream
from playground.usercode.hosts.program import FUNCTIONS, ClientView, Datagram, Flush, Interface, ProgramView, Segment
from playground.usercode.hosts.trio_program.program import Program

SLEEP = "sleep"
RETRANSMIT = "retransmit"
LONGEST_SLEEP = 1 << 52
"""Microseconds; longer than any run, and short enough to be encoded."""


class Launch(NamedTuple):
    """What a node runs at each boot; without `arguments`, nothing. Only clients have `timeout` (us) for requests."""

    node: str
    arguments: tuple[str, ...]
    timeout: int
    hosts: Mapping[str, str] = {}
    seed: str = ""


class ProgramMachine(WallClock):
    """The machine of one life."""

    def __init__(self, launch: Launch) -> None:
        self._launch = launch
        self._events: list[tuple[Event, int, int]] = []
        self._computer: Computer | None = None
        self._copied_view = ProgramView()

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_computer": None, "_copied_view": self.view()}

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        """Take one turn."""
        self._events.append((event, now, self.wall_offset))
        if self._computer is None:
            started, booted_at, _ = self._events[0]
            assert isinstance(started, Started), "A life begins with its start."
            self._computer = Computer(self._launch, started.saved, booted_at)
            for earlier in self._events[:-1]:
                self._computer.handle(*earlier)
        return self._computer.handle(*self._events[-1])

    @property
    def interface(self) -> Interface:
        """The node's network."""
        assert self._computer is not None, "It has had a turn."
        return self._computer.interface

    def view(self) -> ProgramView:
        """The state of the program and its sockets."""
        return self._computer.view() if self._computer is not None else self._copied_view


class Computer:
    """What cannot be copied of a life: the program and its network."""

    def __init__(self, launch: Launch, saved: Saved, now: int) -> None:
        self._launch = launch
        self._life = next_life(saved, now)
        rng = RandomStream(launch.seed, "program", launch.node, self._life)
        self.interface = Interface(launch.node, launch.hosts, rng)
        self._uptime = Uptime()
        self._now = 0
        self._timers: dict[str, int] = {}
        self._asked: list[int] = []
        self._outcomes: Counter[type] = Counter()
        self._program: Program | None = None
        if launch.arguments:
            self._program = Program(list(launch.arguments), self.interface, saved, rng.below(1 << 52), launch.timeout)
            REAPER.watch(self, self._program)

    def handle(self, event: Event, now: int, wall_offset: int) -> list[Effect]:
        """Take one turn at the local time `now` (us)."""
        self._now = max(self._now, self._uptime.read(now))
        effects = self._take(event)
        transport = self.interface.transport
        if self._program is not None:
            effects += self._run(self._program, now + wall_offset)
        effects += transport.output(self._now)
        self._outcomes.update(type(effect.result) for effect in effects if type(effect) is Answer)
        return [*effects, *self._set(RETRANSMIT, transport.retry_at)]

    def _take(self, event: Event) -> list[Effect]:
        match event:
            case Started():
                return [Save("life", Life(self._life))]
            case Received(source, Segment() | Datagram() as packet):
                self.interface.transport.receive(source, packet, self._now)
            case TimerFired(name):
                self._now = max(self._now, self._timers.pop(name))  # A clock that drifts may round down.
                self.interface.transport.check_timeouts(self._now)
            case Asked(request_id, Flush() as flush):
                return [Answer(request_id, flush)]
            case Asked(request_id, command):
                if self._program is None or self._program.process.has_ended:
                    return [Answer(request_id, Failed(f"no program is running on {self._launch.node}"))]
                self._asked.append(request_id)
                self._program.ask(request_id, command)
        return []

    def _run(self, program: Program, wall: int) -> list[Effect]:
        process = program.process
        effects = list[Effect]()
        process.now = self._now
        while True:
            if process.can_continue:
                effects += program.resume(wall)
            effects += self.interface.transport.output(self._now)  # This makes room for a task that is sending.
            if not process.can_continue:
                break
        answered = [effect.request_id for effect in effects if type(effect) is Answer]
        self._asked = [each for each in self._asked if each not in answered]
        while process.has_ended and self._asked:
            effects.append(Answer(self._asked.pop(0), Unknown("the program has ended")))
        return [*effects, *self._set(SLEEP, None if process.has_ended else process.due)]

    def _set(self, timer: str, due: int | None) -> list[Effect]:
        if self._timers.get(timer) == due:
            return []
        if due is None:
            del self._timers[timer]
            return [CancelTimer(timer)]
        self._timers[timer] = due
        wait = min(max(0, due - self._now), LONGEST_SLEEP)
        return [SetTimer(timer, wait, wait)]

    def view(self) -> ProgramView:
        transport = self.interface.transport
        program = self._program
        ports = (*(f"tcp/{port}" for port in transport.backlogs), *(f"udp/{port}" for port in transport.mailboxes))
        if program is None:
            return ProgramView("idle", len(transport.connections), ports)
        role = "failed" if program.failure else "ended" if program.process.has_ended else "running"
        facts = role, len(transport.connections), ports, os.path.basename(self._launch.arguments[0]), program.failure
        if not self._launch.timeout:
            return ProgramView(*facts)
        commands = tuple(name for kind, name in FUNCTIONS.items() if program.has(kind))
        ended = self._outcomes
        return ClientView(*facts, "", "", commands, ended[Ok], len(self._asked), ended[Failed], ended[Unknown])


class Reaper:
    """Kills the programs whose lives are over.

    A world drops a machine without a word, and is itself dropped in the same way. A finalizer will not do, because the
    garbage collector may call it in the middle of another program's turn. A program that is never resumed does nothing,
    so it can wait until the next one starts.
    """

    FEW = 24
    """Each program holds a thread and three files. Above this number it pays to look for worlds that were dropped."""

    def __init__(self) -> None:
        self._owners: dict[Program, weakref.ref[Computer]] = {}
        self._many = self.FEW
        self._pid = 0

    def watch(self, owner: Computer, program: Program) -> None:
        """Kill `program` some time after its owner is gone."""
        if self._pid != os.getpid():
            # After a fork, their threads have stayed in the parent.
            self._pid = os.getpid()
            self._owners = {}
            # Unlike `atexit`, this also works at the end of a sweep's worker.
            Finalize(None, lambda: self._kill(list(self._owners)), exitpriority=0)
        if is_crowded := len(self._owners) > self._many:
            gc.collect()
        self._kill([each for each, owned_by in self._owners.items() if owned_by() is None])
        if is_crowded:
            self._many = self.FEW + 2 * len(self._owners)
        self._owners[program] = weakref.ref(owner)

    def _kill(self, programs: list[Program]) -> None:
        for each in programs:
            del self._owners[each]
            each.kill()


REAPER = Reaper()
