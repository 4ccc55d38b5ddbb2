"""Saving a run from the screen: a chaos script in the working folder, and the recording in the user's own.

Both may need a replay. It goes on in a thread, so the run continues and no key is lost.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path

from playground.io.browser import IN_BROWSER, download, hint
from playground.io.errors import BadInput
from playground.io.escaping import as_argument
from playground.io.job import Job
from playground.io.output_file import Output
from playground.runs.scenarios.chaos_script import SCRIPT_SUFFIX
from playground.session.own_code import is_hosted, programs_of
from playground.session.recording import Recording
from playground.session.saved_files import keep_new, keep_recording
from tui.control.controls import Controls
from tui.live.runs import keep_branches


class Saving:
    """Each method returns what to tell the user. The jobs write their files themselves, since the screen may close."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._scripts: list[Job[str]] = []
        """The jobs that write scripts. Each gives the path of its file, or an empty text if it wrote none."""

    def save(self) -> str:
        """Write the script and the recording, under names that are free. Raises BadInput."""
        run = self._controls.run.session.recording()
        jobs = self._controls.jobs
        path = keep_recording(run)
        if is_hosted(run.spec) or programs_of(run.spec):  # A user's code cannot run in two threads at once.
            doing = f"saved: {path}; adding its digests and events"
            return jobs.work_out(doing, partial(_with_origin, run), lambda _: saved(path, f"saved: {path}"))
        words = self._write(partial(_keep_script, run, self._controls.view.viewpoint.tiles), hint(str(path), ""))
        downloaded = jobs.meanwhile("", Job(partial(_with_origin, run)), lambda _: saved(path, ""))
        return words or downloaded

    def save_as(self, output: Output) -> str:
        """Write a script or a TOML scenario. Raises BadInput."""
        from playground.debug.travel.as_script import as_file

        run = self._controls.run.session.recording()
        seen = self._controls.view.viewpoint.tiles

        def write() -> str:
            output.write(as_file(run, output.path, seen).encode())
            return output.path

        return self._write(write)

    def _write(self, work: Callable[[], str], recording: str = "") -> str:
        """`recording` is the path of the one that was saved with the script, if the user can open it."""

        def tell(path: str) -> str:
            if not path:
                return recording and f"saved: {recording}"
            also = recording and f" (its recording: {recording})"
            return saved(path, f"saved: playground run {as_argument(path)}{also}")

        self._scripts.append(Job(work))
        return self._controls.jobs.meanwhile("saving ...", self._scripts[-1], tell)

    def on_quitting(self) -> str:
        """Keep the run if the user has done anything in it, and wait for the scripts that are still being written."""
        lines = []
        try:
            if not IN_BROWSER and (path := keep_branches(self._controls.run)):
                lines.append(f"To continue this run: playground open {as_argument(str(path))}")
            for script in dict.fromkeys(filter(None, (job.result() for job in self._scripts))):
                lines.append(f"To run what you saved: playground run {as_argument(script)}")
        except BadInput as reason:
            lines.append(f"Not saved: {reason}")
        return "\n".join(lines)


def _keep_script(run: Recording, seen: tuple[str, ...]) -> str:
    from playground.debug.travel.as_script import as_script

    script = as_script(run, seen)
    return str(keep_new(Path(), "session", SCRIPT_SUFFIX, script.encode())) if script else ""


def _with_origin(run: Recording) -> None:
    """Add the digests, the verdict and the events to the saved recording."""
    from playground.debug.stored.saving import origin_of

    keep_recording(run, origin_of(run))


def saved(path: Path | str, words: str) -> str:
    """A text file has been written. A terminal shows `words`, and a page downloads the file."""
    return download(Path(path).name, Path(path).read_text(encoding="utf-8")) if IN_BROWSER else words
