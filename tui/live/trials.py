"""Runs a saved script once, and corrects its file so that it passes.

A rejection after the last step, a blocked membership change and a write that the final healing loses show only then.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from time import monotonic
from typing import NamedTuple

from playground.io import IN_BROWSER, Job, as_argument, replace
from tui.live.drafts import Draft


class Trial(NamedTuple):
    """The run of the script at `path`. Its job returns the message about a correction, or "" if there was none."""

    path: str
    job: Job[str]


def start_trial(draft: Draft, name: str, path: str, text: str) -> Trial | None:
    """Start the trial of a draft whose file `name` has been written to `path` as `text`; None if it needs none.

    A page cannot correct a download, so it writes its scripts after their trials.
    """
    if IN_BROWSER or not draft.needs_trial:
        return None
    return Trial(path, Job(partial(_correct, draft, name, Path(path).absolute(), text)))


def _correct(draft: Draft, name: str, path: Path, text: str) -> str:
    file = draft.as_file(name)
    if file is None or file.text == text:
        return ""
    with suppress(OSError):
        if path.read_bytes() == text.encode():  # The user may have edited it meanwhile.
            replace(str(path), file.text.encode())
            return f"updated {as_argument(path.name)} after its trial run"
    return f"{as_argument(path.name)} could not be updated after its trial run, so a step may fail"


def end_trials(trials: Sequence[Trial], seconds: float) -> Iterator[str]:
    """Wait up to `seconds` for all trials, cancel the rest, and yield a line for each of those."""
    deadline = monotonic() + seconds
    for path, job in trials:
        if not job.has_ended(within=max(0.0, deadline - monotonic())):
            job.cancel()
            yield f"{as_argument(path)} has had no trial run. If it fails, its report names the line to add or change."
