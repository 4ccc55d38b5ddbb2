"""Saving a run from the screen: a chaos script in the working folder, and the recording in the user's own.

Both may need a replay. It goes on in a thread, so the run continues and no key is lost.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from algorithms.machine import counted
from playground.debug.travel.branches import Caption
from playground.io.browser import IN_BROWSER, download, hint
from playground.io.errors import BadInput
from playground.io.escaping import as_argument
from playground.io.folders import state_folder
from playground.io.job import Job
from playground.io.output_file import Output
from playground.runs.scenarios.chaos_script import SCRIPT_SUFFIX, is_script
from playground.session.own_code import is_hosted, programs_of
from playground.session.recording import Recording
from playground.session.saved_files import keep_new, keep_recording
from tui.control.controls import Controls
from tui.live.runs import keep_branches

MARKDOWN_SUFFIXES = (".md", ".markdown")


class SavedScript(NamedTuple):
    """A file with steps, and the notes that it contains. A TOML scenario cannot be played as a walkthrough."""

    path: str
    captions: tuple[Caption, ...]
    is_walkthrough: bool

    def next_steps(self) -> Iterator[str]:
        """Yield a line for each command that uses the file."""
        file = as_argument(self.path)
        yield f"To run what you saved: playground run {file}"
        if self.is_walkthrough:
            yield f"To play it as a walkthrough: playground learn {file}"
            yield f"To send it as a link: playground share {file}"


class Saving:
    """Each method returns what to tell the user. The jobs write their files themselves, since the screen may close."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._scripts: list[Job[SavedScript | None]] = []
        """The jobs that write scripts. Each gives None if it wrote no file."""

    def captions(self) -> tuple[Caption, ...]:
        """Return the notes of the current branch, up to the moment that is shown."""
        run = self._controls.run
        commands = len(run.session.interventions)
        return tuple(note for note in run.branches.current.captions if note.at <= run.now and note.commands <= commands)

    def save(self) -> str:
        """Write the script and the recording, under names that are free. Raises BadInput."""
        run = self._controls.run.session.recording()
        jobs = self._controls.jobs
        path = keep_recording(run)
        if is_hosted(run.spec) or programs_of(run.spec):  # A user's code cannot run in two threads at once.
            doing = f"saved: {path}; adding its digests and events"
            return jobs.work_out(doing, partial(_with_origin, run), lambda _: saved(path, f"saved: {path}"))
        seen = self._controls.view.viewpoint.tiles
        words = self._write(partial(_keep_script, run, seen, self.captions(), Path()), hint(str(path), ""))
        downloaded = jobs.meanwhile("", Job(partial(_with_origin, run)), lambda _: saved(path, ""))
        return words or downloaded

    def save_as(self, output: Output) -> str:
        """Write a script or a TOML scenario. Raises BadInput."""
        from playground.debug.travel.as_script import as_file

        if Path(output.path).suffix.lower() in MARKDOWN_SUFFIXES:
            script = as_argument(str(Path(output.path).with_suffix(SCRIPT_SUFFIX)))
            raise BadInput(f'save writes a chaos script, not Markdown; "save {script}" gives a walkthrough')
        run = self._controls.run.session.recording()
        seen = self._controls.view.viewpoint.tiles
        captions = self.captions()

        def write() -> SavedScript:
            text = as_file(run, output.path, seen, captions)
            output.write(text.encode())
            if is_script(text, output.path):
                return SavedScript(output.path, captions, is_walkthrough=True)
            return SavedScript(output.path, captions=(), is_walkthrough=False)

        return self._write(write)

    def _write(self, work: Callable[[], SavedScript | None], recording: str = "") -> str:
        """`recording` is the path of the one that was saved with the script, if the user can open it."""

        notes = {note for branch in self._controls.run.branches.all for note in branch.captions}

        def tell(script: SavedScript | None) -> str:
            if script is None:
                return recording and f"saved: {recording}"
            file = as_argument(script.path)
            words = f"saved: playground run {file}"
            if script.captions:
                words = f"saved with {counted(len(script.captions), 'note')}; to play it: playground learn {file}"
            elif script.is_walkthrough:
                words += ', or "learn" for a walkthrough'
            if omitted := notes.difference(script.captions):
                reason = "on another branch or later" if script.is_walkthrough else "TOML has no captions"
                words += f"; omitted {counted(len(omitted), 'note')} ({reason})"
            if recording:
                words += f" (its recording: {recording})"
            words = saved(script.path, words)
            if IN_BROWSER and script.captions:
                words += " The button Share copies a link to its walkthrough."
            return words

        self._scripts.append(Job(work))
        return self._controls.jobs.meanwhile("saving ...", self._scripts[-1], tell)

    def on_quitting(self) -> str:
        """Keep the run if the user has done anything in it, and wait for the scripts that are still being written."""
        lines = []
        try:
            if not IN_BROWSER and (path := keep_branches(self._controls.run)):
                lines.append(f"To continue this run: playground open {as_argument(str(path))}")
            scripts = list(dict.fromkeys(filter(None, (job.result() for job in self._scripts))))
            for script in scripts:
                lines += script.next_steps()
            if not IN_BROWSER and (unsaved := self._keep_notes(scripts)):
                lines.append(f"To play this run with its notes: playground learn {as_argument(unsaved.path)}")
        except BadInput as reason:
            lines.append(f"Not saved: {reason}")
        return "\n".join(lines)

    def _keep_notes(self, scripts: Sequence[SavedScript]) -> SavedScript | None:
        """Write the current branch as a script if none of `scripts` has its notes, which a recording would lose."""
        run = self._controls.run
        branch = run.branches.current
        saved_captions = {caption for script in scripts for caption in script.captions}
        if saved_captions.issuperset(branch.captions):
            return None
        seen = self._controls.view.viewpoint.tiles
        return _keep_script(branch.recording(run.session.seed), seen, tuple(branch.captions), state_folder() / "saved")


def _keep_script(
    run: Recording, seen: tuple[str, ...], captions: tuple[Caption, ...], folder: Path
) -> SavedScript | None:
    from playground.debug.travel.as_script import as_script

    script = as_script(run, seen, captions)
    if not script:
        return None
    return SavedScript(str(keep_new(folder, "session", SCRIPT_SUFFIX, script.encode())), captions, is_walkthrough=True)


def _with_origin(run: Recording) -> None:
    """Add the digests, the verdict and the events to the saved recording."""
    from playground.debug.stored.saving import origin_of

    keep_recording(run, origin_of(run))


def saved(path: Path | str, words: str) -> str:
    """A text file has been written. A terminal shows `words`, and a page downloads the file."""
    return download(Path(path).name, Path(path).read_text(encoding="utf-8")) if IN_BROWSER else words
