"""How a bug of the playground ends a run, with or without the screen.

Wherever the exception was raised (in a machine, a check, a ledger, the history or a pane), the run up to that moment is
saved as a recording, and the person gets one sentence and the command that repeats the run. A search that expects
exceptions, as from a planted bug, catches the `Crash` and treats it as a failed check; nothing is saved then.
"""

import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path

from nodes.world import MachineFailed
from playground.checks import CheckResult, Finding
from playground.cluster.origin import Origin, SavedCheck
from playground.cluster.recording import Recording
from playground.cluster.saved_files import keep_recording
from playground.io import BadInput, RunFailed, as_argument, this_release
from playground.model import Spec

PACKAGES = Path(__file__).parents[2]

EXCEPTION = "exception"
"""The name of the check that fails if a machine or a checker raises, as when an assert in a server fails."""


class Crash(RunFailed):
    """The `error` that has ended a run, and the `recording` up to that moment."""

    def __init__(self, error: Exception, recording: Recording) -> None:
        Exception.__init__(self, sentence(error, recording))
        self.error = error
        self.recording = recording

    @cached_property
    def again(self) -> str:  # type: ignore[override]
        """How to repeat the run. The recording is saved when this is first read."""
        failed = SavedCheck(EXCEPTION, "fail", False, "pass", str(self), self.recording.until)
        return how_to_see(self.recording, Origin(this_release(), "fail", (failed,)))

    def as_check(self) -> CheckResult:
        """A failed check, whose `rule` tells this crash from one at another place."""
        cause = self.error.__cause__ or self.error
        place = traceback.extract_tb(cause.__traceback__)[-1]
        rule = f"{type(cause).__name__} in {place.name}, line {place.lineno}"
        return CheckResult(EXCEPTION, "fail", str(self), (Finding(str(self), self.recording.until),), rule=rule)


class CrashHandler:
    """Holds `recording`, which the code that runs a cluster sets. It is called when the run fails."""

    def __init__(self, spec: Spec, seed: int | str) -> None:
        self.recording: Callable[[], Recording] = lambda: Recording(spec, seed, (), 0)


@contextmanager
def crash_handler(spec: Spec, seed: int | str) -> Iterator[CrashHandler]:
    """Turn every exception except `BadInput` into `Crash`. Code that has a `Run` uses its `guard` instead."""
    handler = CrashHandler(spec, seed)
    try:
        yield handler
    except BadInput, RunFailed:
        raise
    except Exception as error:
        raise Crash(error, handler.recording()) from error


def how_to_see(recording: Recording, origin: Origin | None = None) -> str:
    """Save the recording unless a file already has it, and return the command that replays it."""
    try:
        return f"To replay the run: playground replay {as_argument(str(keep_recording(recording, origin)))}"
    except BadInput as reason:
        return f"The run could not be saved: {reason}"


def sentence(error: Exception, recording: Recording) -> str:
    """One sentence that says what failed, where and when."""
    if isinstance(error, MachineFailed):
        return str(error).partition("\n")[0]
    what = f"{type(error).__name__}: {error}".partition("\n")[0]
    return f"{what}{_place(error)}, at {recording.until / 1e6:.6f} s (seed {recording.seed})"


def _place(error: Exception) -> str:
    """The innermost frame of the exception that is in the playground's own code."""
    frames = traceback.extract_tb(error.__traceback__)
    own = [frame for frame in frames if _is_own(frame.filename)]
    return f" in {(PACKAGES / own[-1].filename).relative_to(PACKAGES)}, line {own[-1].lineno}" if own else ""


def _is_own(file: str) -> bool:
    """The frames of a compiled module have a path relative to `PACKAGES`."""
    packages = ("algorithms", "nodes", "playground", "tui")
    return any((PACKAGES / file).is_relative_to(PACKAGES / name) for name in packages)
