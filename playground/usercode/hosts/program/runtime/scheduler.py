"""Runs a program's threads one at a time, in step with virtual time.

Every thread is a real one, but only the holder of the baton runs. When it has to wait, the seed chooses the next among
those that can continue. If there is none, that same thread sends the program's calls to the machine and reads the news,
so a program with one thread never switches.
"""

from __future__ import annotations

import _imp
import gc
from _thread import allocate_lock, get_ident, start_joinable_thread, start_new_thread
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import count
from math import ceil
from random import Random
from typing import Any, NoReturn

from playground.io.fresh.line import Line
from playground.usercode.hosts.program.calls import EPOCH, Call, News, Question, Refuse, decode_question, encode
from playground.usercode.hosts.program.failures import ALTERNATIVE

LONGEST_WAIT = 1e9
"""Seconds; a longer timeout is the same as none."""
PREEMPTION = 0.1
"""How likely it is that taking a lock lets another thread run first."""

FREE_STEPS = 1_000
"""Computing takes no virtual time, so a loop that polls would never see time pass. After so many steps without a rest
it has to pause."""
PAID_STEPS = 200
"""From then on, it has to pause after so many steps."""
SHORTEST_PAUSE = 100
"""Microseconds. Each pause in a row is twice as long as the one before, up to `LONGEST_PAUSE`."""
LONGEST_PAUSE = 20_000

# Steps between two runs of the garbage collector. Left alone it would count allocations, which also depend on whether a
# module had to be compiled, and finalizers would close sockets at other moments.
YOUNG_COLLECTION = 500
FULL_COLLECTION = 20_000


def never() -> bool:
    return False


def always() -> bool:
    return True


class Strand:
    """One thread. It can continue when `is_ready()` is true, or at the time `due`."""

    __slots__ = ("baton", "due", "found", "has_ended", "ident", "is_ready", "real_ident")

    def __init__(self, ident: int) -> None:
        self.ident = ident
        self.real_ident = get_ident()
        self.baton = allocate_lock()
        self.baton.acquire()
        self.is_ready: Callable[[], Any] = always
        self.due: int | None = None
        self.found: Any = None
        """What `is_ready` returned when the thread was chosen."""
        self.has_ended = False


class Scheduler:
    """`now` is the time since the node's boot, and `wall` its Unix time (us)."""

    def __init__(self) -> None:
        self.now = 0
        self.wall = EPOCH
        self.shown = 0
        """The latest time that a clock has shown, from which timeouts count. Readings put it just ahead of `now`."""
        self.spun = 0
        """The time that has passed in loops that never wait, which is all the processor time that a program uses."""
        self.is_pausing = False
        """Whether such a loop lets time pass, so that another thread may rest where its code does not wait."""
        self.calls: list[Call] = []
        self.handlers: dict[type, Callable[[Any], None]] = {}
        """By the type of a piece of news. A handler must not wait."""
        self.asides: dict[type, Callable[[Any], Call]] = {}
        """By the type of a piece of news that comes alone, and is answered without a step of the program."""
        self.interrupts: deque[Callable[[], object]] = deque()
        """Signal handlers that the main thread has yet to run."""
        self.before_rest: list[Callable[[], None]] = []
        """Each of these is called once, when all threads wait the next time."""
        self.at_each_rest: Callable[[], object] = never
        self.on_longer_timeout: Callable[[int], object] = bool
        self.on_spin: Callable[[], object] = never
        """Called by a thread for which time has to pass, because it never waits."""
        self.on_idle: Callable[[], object] = never
        """Called when no thread can continue, before time passes."""
        self.on_resume: Callable[[], object] | None = None
        """Called by each thread that starts or continues."""
        self.on_choice: Callable[[Strand], object] | None = None
        """Called with the thread that runs next."""
        self.next_turn: Callable[[int | None], int | None] | None = None
        """Makes of the time of the next timeout a later one, which the machine is told instead."""
        self.spinning_steps = PAID_STEPS
        """The steps between the longest pauses of a program with one thread."""
        self.gains = 0
        """How often a descriptor may have become ready. While this stays the same, a selector need not look again."""
        self.rng = Random(0)
        self.line: Line | None = None
        """None in the warm parent, where no program runs."""
        self._idents = count(1 << 12, 1 << 4)
        self.main = self.current = Strand(next(self._idents))
        self.strands = [self.main]
        self._steps = 0
        self._pause_at = FREE_STEPS
        self._pause = SHORTEST_PAUSE
        self._collect_at = YOUNG_COLLECTION
        self._collections = 0
        self._longest_timeouts = [0] * 64
        """By the number of bits of a timeout (us)."""
        self._told: int | None = None
        """When the machine was asked for the current turn."""
        self._question: Question | None = None
        """The machine's question, while the program catches up with it."""
        self._is_busy = False
        """Whether the scheduler's own work is under way, from which a finalizer may be called."""

    def begin(self, line: Line, seed: str) -> None:
        """Take the machine's first question."""
        self.line = line
        self.rng.seed(f"{seed} threads")
        self.calls.clear()  # What libraries did while they were imported ahead belongs to no program.
        gc.disable()
        self._take(self._receive(line))

    # ------------------------------------------------------------ waiting

    def wait[T](self, is_ready: Callable[[], T], timeout: float | None = None, is_noted: bool = False) -> T:
        """Let the others run until `is_ready()` is true or `timeout` (s) has passed. Returns its last result.

        The timeout `is_noted` if it is what remains of one that was given to `note_timeout`.
        """
        me = self.current
        if me.real_ident != get_ident():
            self.finish(Refuse("waits in a thread that code in C has started, which cannot be simulated", ALTERNATIVE))
        if timeout is None or timeout > LONGEST_WAIT:
            due = None
        else:
            due = self.shown + max(1, ceil(timeout * 1e6 - 1e-3)) if timeout > 0 else self.now
            if not is_noted and timeout > 0:
                self.note_timeout(due - self.shown)
        if self._steps >= self._collect_at:
            self._collect()
        while True:
            me.is_ready = is_ready
            me.due = due
            self._pass_on(me)
            found: T = me.found
            if self.on_resume is not None:
                self.on_resume()
            if self.interrupts and me is self.main:
                while self.interrupts:
                    self.interrupts.popleft()()
                found = is_ready()
            if found or (due is not None and due <= self.now):
                return found

    def note_timeout(self, duration: int) -> None:
        """Pass on a timeout (us) if it is the longest of its magnitude so far."""
        if duration > self._longest_timeouts[bits := duration.bit_length()]:
            self._longest_timeouts[bits] = duration
            self.on_longer_timeout(duration)

    def wait_alone(self, is_ready: Callable[[], object]) -> None:
        """Wait for news from the machine, while no other thread and no signal handler runs."""
        self._is_busy = True
        while not is_ready():
            self._rest(None)
        self._is_busy = False

    @contextmanager
    def alone(self) -> Iterator[None]:
        """Inside the block, taking a lock or reading a clock lets no other thread run."""
        was_busy = self._is_busy
        self._is_busy = True
        try:
            yield
        finally:
            self._is_busy = was_busy

    def poll[T](self, is_ready: Callable[[], T]) -> T:
        """Like `wait` without any time, but faster where nothing else could run."""
        if len(self.strands) > 1 or self._steps >= self._pause_at or self.interrupts:
            return self.wait(is_ready, 0)
        self._steps += 1
        return is_ready()

    def preempt(self) -> None:
        """Perhaps let another thread run, as the operating system could at any time."""
        if len(self.strands) > 1 and not self._is_busy and self.rng.random() < PREEMPTION and not _imp.lock_held():
            self.wait(always)

    @property
    def may_switch(self) -> bool:
        """Whether the calling thread can give the baton away here."""
        return not self._is_busy and self.current.real_ident == get_ident() and not _imp.lock_held()

    def pause(self) -> None:
        """Let some time pass for a thread that does not wait by itself."""
        if self.line is not None and not self._is_busy and not _imp.lock_held():
            self._pause_at = self._steps
            self.wait(always)

    def _pass_on(self, me: Strand | None) -> None:
        """Give the baton to the next thread. Returns when `me` has it again."""
        self._is_busy = True
        self._steps += 1
        if self._steps > self._pause_at:
            self._take_pause()
        strands = self.strands
        while len(strands) == 1 and me is not None and not self.interrupts:  # There is nothing to choose.
            me.found = me.is_ready()
            if me.found or (me.due is not None and me.due <= self.now):
                self._is_busy = False
                return
            self.on_idle()
            self._rest(me.due)
            self._pause_at = self._steps + FREE_STEPS
            self._pause = SHORTEST_PAUSE
        while not (able := self._able()):
            self.on_idle()
            self._rest(self._next_due())
            self._pause_at = self._steps + FREE_STEPS
            self._pause = SHORTEST_PAUSE
        self.current = chosen = able[0] if len(able) == 1 else able[int(self.rng.random() * len(able))]
        if self.on_choice is not None:
            self.on_choice(chosen)
        self._is_busy = False
        if chosen is not me:
            chosen.baton.release()
            if me is not None:
                me.baton.acquire()

    def _able(self) -> list[Strand]:
        able = []
        now = self.now
        for each in self.strands:
            each.found = found = each.is_ready()
            if found or (each.due is not None and each.due <= now) or (self.interrupts and each is self.main):
                able.append(each)
        return able

    def _next_due(self) -> int | None:
        soonest = None
        for each in self.strands:
            if each.due is not None and each.due > self.now and (soonest is None or each.due < soonest):
                soonest = each.due
        return soonest

    def _take_pause(self) -> None:
        if self.line is not None:
            began = self.now
            self.is_pausing = len(self.strands) > 1
            self._rest(min(began + self._pause, self._next_due() or began + self._pause))
            self.is_pausing = False
            self.spun += self.now - began
        if self._pause == LONGEST_PAUSE:
            self.on_spin()
        only_spins = self._pause == LONGEST_PAUSE and len(self.strands) == 1
        steps = self.spinning_steps if only_spins else PAID_STEPS
        self._pause_at = self._steps + steps
        self._pause = min(2 * self._pause, LONGEST_PAUSE)

    def _collect(self) -> None:
        self._collect_at = self._steps + YOUNG_COLLECTION
        self._collections = self._collections + 1
        gc.collect(1 if self._collections % (FULL_COLLECTION // YOUNG_COLLECTION) else 2)

    # ------------------------------------------------------------ the machine

    def _rest(self, due: int | None) -> None:
        if self.line is None:
            self._is_busy = False
            raise RuntimeError("a library that waits while it is imported cannot be imported ahead of a program")
        while self.before_rest:
            self.before_rest.pop()()
        if self._question is None:
            self.at_each_rest()
            self._told = due if self.next_turn is None else self.next_turn(due)
            self.line.send_bytes(encode((self._told, self.calls)))
            self.calls.clear()
            self._question = self._receive(self.line)
        now, wall, _ = question = self._question
        # Timeouts that the machine was not told of run out on time. If the turn itself is late, the clock jumps.
        if due is not None and self._told is not None and due < self._told and due < now:
            self.now = due
            self.wall = wall - (now - due)
            self.shown = max(self.shown, due)
        else:
            self._question = None
            self._take(question)

    def _receive(self, line: Line) -> Question:
        while True:
            question: Question = decode_question(line.receive_bytes())
            if len(news := question[2]) != 1 or (answer := self.asides.get(type(news[0]))) is None:
                return question
            line.send_bytes(encode((self._told, [answer(news[0])])))

    def _take(self, question: Question) -> None:
        self.now, self.wall, news = question
        if self.shown < self.now:
            self.shown = self.now
        for piece in news:
            self.handlers[type(piece)](piece)

    def ask_aside(self, call: Call) -> News:
        """The machine's answer to a call that is no part of the run. No time passes."""
        assert self.line is not None, "A program runs."
        self.line.send_bytes(encode((None, [call])))
        answer: News = decode_question(self.line.receive_bytes())[2][0]
        return answer

    def finish(self, last: Call) -> NoReturn:
        """Send the last call. The machine then ends this process, so no `except` or `finally` of the program runs."""
        self._is_busy = True
        self.calls.append(last)
        while True:
            self._rest(None)

    # ------------------------------------------------------------ threads

    def spawn(self, function: Callable[[], object]) -> Strand:
        """Start a thread, which runs when it is first chosen. `function` must not raise."""
        if self.line is None:
            raise RuntimeError("a library that starts a thread cannot be imported ahead of a program")
        strand = Strand(next(self._idents))
        start_new_thread(self._escort, (strand, [function]))
        self.strands.append(strand)
        return strand

    def _escort(self, strand: Strand, function: list[Callable[[], object]]) -> None:
        """Python drops a thread's local data after its last line, which may run finalizers. The baton must not move on
        before that, so the work is done in a second thread, for whose real end this one waits."""

        def work() -> None:
            strand.real_ident = get_ident()
            if self.on_resume is not None:
                self.on_resume()
            function.pop()()  # What it refers to is dropped in this thread too.

        strand.baton.acquire()
        start_joinable_thread(work).join()
        strand.has_ended = True
        self.strands.remove(strand)
        self._pass_on(None)


SCHEDULER = Scheduler()
