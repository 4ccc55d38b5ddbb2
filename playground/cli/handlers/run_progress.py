"""Shows on standard error how far a long run has come: as a bar on a terminal, and as a rare line in a log."""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from rich.console import Console

from algorithms.units import SECOND
from nodes.observation import Observation, Turn, Watch
from playground.config import HEAD_START
from playground.io import tell
from playground.scripts.files import Scenario
from playground.scripts.steps import length_of

Move = Callable[[int], None]

QUICK = 0.2
"""Real seconds. A shorter run gets no progress bar, which would only flicker and is slow to import."""
BETWEEN_LINES = 20.0
"""Seconds of processor time, so that a short run stays silent on a busy machine too."""


class RunProgress:
    """The progress of one run, from the boot of its nodes on. Close it before the report is printed."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._shown = ExitStack()
        self._move: Move | None = None
        self._bar_is_due = time.perf_counter() + QUICK
        self._line_is_due = time.process_time() + BETWEEN_LINES

    @property
    def observers(self) -> tuple[Watch, ...]:
        """They follow a long head start, which is over before anybody can drive the run."""
        spec = self._scenario.spec
        return (Watch(self._observe, nodes=spec.nodes[:1]),) if spec.head_start > HEAD_START else ()

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn and seen.at < 0:
            self.move(seen.at)

    def move(self, now: int) -> None:
        """The run has reached this virtual time (us)."""
        if self._move is not None:
            self._move(now)
        elif time.perf_counter() > self._bar_is_due:
            console = Console(stderr=True)
            self._move = self._shown.enter_context(_bar(console, self._scenario)) if console.is_terminal else self._log

    def _log(self, now: int) -> None:
        if time.process_time() >= self._line_is_due:
            self._line_is_due = time.process_time() + BETWEEN_LINES
            tell(f"{self._scenario.name} is still running: {_in_words(now)}")

    def close(self) -> None:
        self._shown.close()


@contextmanager
def _bar(console: Console, scenario: Scenario) -> Iterator[Move]:
    """It shows the share that is done, if the steps say how long they take."""
    from rich.progress import BarColumn, Progress, TaskProgressColumn, TextColumn, TimeElapsedColumn

    length = length_of(line.step for line in scenario.lines)
    if length is not None and scenario.chaos:
        length = max(length, scenario.chaos.start + scenario.chaos.duration)
    head_start = scenario.spec.head_start
    virtual = TextColumn("{task.fields[virtual]}")
    name = TextColumn("{task.description}", markup=False)
    columns = (name, BarColumn(), TaskProgressColumn(), virtual, TimeElapsedColumn())
    with Progress(*columns, console=console, transient=True) as progress:
        task = progress.add_task(scenario.name, total=head_start + length if length else None, virtual="")
        yield lambda now: progress.update(task, completed=head_start + now, virtual=_in_words(now))


def _in_words(now: int) -> str:
    if now < 0:
        return f"{-now / SECOND:.1f} s of the head start left"
    return f"{now / SECOND:.1f} s of simulated time"
