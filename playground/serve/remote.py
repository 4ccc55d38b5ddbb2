"""Lets other threads act on a served run. Only the thread that serves touches the world, between two of its steps."""

import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from functools import cache
from typing import Any

from algorithms.machine import Failed, Ok, Record, Unknown
from playground.cluster import Session, one_by_one, until_accepted
from playground.language import IT
from playground.model import Group, is_several
from playground.record import RunRecord
from playground.report import as_json
from playground.runner import Run
from playground.scripts.conditions import TextQuestion
from playground.serve.server import Server, real_now
from playground.system_api import Done

Submitted = tuple[Callable[[], Any], Future[Any]]

LOOK = 5_000
"""Real time between two looks at the conditions that somebody waits for (us)."""


class HasEnded(Exception):
    """The run no longer serves."""


class NotYet(Exception):
    """Raised by a submitted function that wants to be called again later."""


class Remote:
    """Any thread may call `submit` and `as_json`. The other methods are for the functions that are submitted."""

    def __init__(self, run: Run, server: Server) -> None:
        self.run = run
        self.server = server
        self.session = run.session
        self.mistakes: list[str] = []
        """Why commands of a script could not be carried out. Each fails the run."""
        self.began = time.perf_counter()
        self.was_called = False
        self.is_finishing = False
        """Whether somebody has asked for the end of the run."""
        self.report: Future[bytes] = Future()
        """The final report as JSON."""
        self._lock = threading.Lock()
        self._new: list[Submitted] = []
        self._due: deque[Submitted] = deque()
        self._waiting: list[Submitted] = []
        self._looked_at = 0
        self._is_closed = False
        self._names: dict[str, Group] = {}
        server.chores.append(self._attend)

    def submit[T](self, function: Callable[[], T]) -> Future[T]:
        """Have `function` called while the world stands still. The future may be cancelled, and may get HasEnded."""
        future: Future[T] = Future()
        self.was_called = True
        with self._lock:
            if self._is_closed:
                future.set_exception(HasEnded("the run has ended"))
            else:
                self._new.append((function, future))
        return future

    def close(self) -> None:
        """End what still waits."""
        with self._lock:
            self._is_closed = True
            left = [*self._due, *self._waiting, *self._new]
            self._due = deque()
            self._waiting = []
            self._new = []
        for _, future in left:
            if future.set_running_or_notify_cancel():
                future.set_exception(HasEnded("the run has ended"))

    def as_json(self, result: RunRecord) -> bytes:
        """The report, with the real time so far and the number of connections."""
        return as_json(result, time.perf_counter() - self.began, {"connections": self.server.ports.accepted})

    def _attend(self) -> None:
        if not self._new and not (self._waiting and real_now() >= self._looked_at + LOOK):
            return
        with self._lock:
            self._due = deque(self._waiting + self._new)
            self._waiting = []
            self._new = []
        self._looked_at = real_now()
        while self._due:  # If the world fails during a call, `close` must still find it and those after it.
            self._call(*self._due[0])
            self._due.popleft()

    def _call[T](self, function: Callable[[], T], future: Future[T]) -> None:
        if future.cancelled():
            return
        commands = len(self.session.interventions)
        try:
            result = function()
        except NotYet:
            self._waiting.append((function, future))
        except Exception as error:
            if future.set_running_or_notify_cancel():
                future.set_exception(error)
        else:
            if len(self.session.interventions) > commands:
                self.server.ports.exchange()  # When `kill n1` returns, the port refuses.
            if future.set_running_or_notify_cancel():
                future.set_result(result)

    # ------------------------------------------------------------ the command language

    def do(self, command: str, where: str) -> Done:
        """Carry out a command, in which `it` means the nodes of the one before. Raises BadInput."""
        done = next(self._carry_out(command, where, may_wait=False))
        assert isinstance(done, Done), "Without waits, there is only the result."
        return done

    def when_accepted(self, command: str, where: str) -> Callable[[], Done]:
        """What to submit to `do` a command. As in a script, a change of Cassandra's members waits for the last one."""
        progress = self._carry_out(command, where, may_wait=True)
        resume_at = 0

        def resume() -> Done:
            nonlocal resume_at
            if self.session.world.now >= resume_at:
                step = next(progress)
                if isinstance(step, Done):
                    return step
                resume_at = step
            raise NotYet

        return resume

    def _carry_out(self, command: str, where: str, *, may_wait: bool) -> Iterator[int | Done]:
        """Yield the instants that a membership change should wait for, and finally the result."""
        parsed = self.session.among_nodes(command, self._names)
        singles = one_by_one(self.session, parsed) if parsed and is_several(parsed) else (command,)
        for single in singles:
            if parsed and may_wait:
                yield from until_accepted(lambda: self.session, parsed if isinstance(single, str) else single)
            done = self.session.do(single, where, self._names)
        if done.nodes:
            self._names[IT] = done.nodes
        yield done

    def outcome(self, done: Done) -> tuple[str, Any]:
        """How a client's request has ended: `ok` with its value, or `failed` or `unknown` with the reason."""
        outcome = self.session.outcome(done.request_id) if done.request_id is not None else Ok()
        if outcome is None:
            raise NotYet
        return _ending(self.session, done, outcome)

    def ask(self, question: str) -> tuple[Any, str]:
        """The answer to a question or a condition, as a plain value and as text. Raises BadInput."""
        return TextQuestion(question, self.session, self._names).answer()

    def until(self, text: str, within: float) -> Callable[[], tuple[Any, str]]:
        """What to submit to wait for a condition. It returns like `ask`, and raises TimeoutError after `within` s."""
        end = real_now() + within * 1_000_000
        question = cache(lambda: TextQuestion(text, self.session, self._names))  # Only the serving thread may read it.

        def look() -> tuple[Any, str]:
            if question().holds():
                return question().answer()
            if real_now() < end:
                raise NotYet
            raise question().timeout(within)

        return look


def _ending(session: Session, done: Done, outcome: Record) -> tuple[str, Any]:
    if isinstance(outcome, Failed):
        return "failed", outcome.reason
    if isinstance(outcome, Unknown):
        return "unknown", outcome.reason
    if isinstance(outcome, Ok):
        return "ok", outcome.value
    return "ok", session.system(done.text.partition(": ")[0]).requests.answer(outcome)
