"""Saves runs from the screen: on request, and whenever a run leaves the screen.

A run leaves when another one replaces it, and on every exit. Each of its branches is then saved as a recording if the
user has given a command, and each note that is in no file yet is saved in a script.

A recording's recipe, script and notes are written first, and then the record that the dashboard has observed. Only a
run that has crashed, or whose end has never been shown, needs a replay for that. Replays and scripts run in jobs, so
that no key is lost. The program finishes all these writes before it exits.

A script is first written as it was recorded. If its steps may need to accept a rejection or a loss, a *trial* then runs
them and corrects the file. That takes as long as the run, so the exit does not wait for it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cluster import Origin, Recording, SavedNote, keep_new, keep_recording
from playground.config import runs_user_code
from playground.debugger.time_travel import Branch, Caption
from playground.io import (
    IN_BROWSER,
    BadInput,
    Cancelled,
    Job,
    Output,
    as_argument,
    download,
    hint,
    state_folder,
    this_release,
)
from playground.live_report import ObservedRun
from playground.scripts.files import SCRIPT_SUFFIX, Expectations
from tui.control.controls import Controls
from tui.control.notes import format_note
from tui.live.drafts import Draft, recording_of
from tui.live.trials import Trial, end_trials, start_trial
from tui.views.dashboard import DashboardView

MARKDOWN_SUFFIXES = (".md", ".markdown")


class _Saved(NamedTuple):
    """The outcome of a write: a `message` for the status line, and the `next_steps` to print on exit."""

    message: str = ""
    next_steps: tuple[str, ...] = ()
    trial: Trial | None = None


@dataclass(eq=False)
class _Write:
    """A file to be written. A job may try that first, and the exit tries again unless the job has succeeded."""

    work: Callable[[], _Saved]
    on_failure: Callable[[], list[str]] = list
    """Returns the lines to print after the error, if the last attempt fails."""
    is_quick: bool = False
    """Whether it simulates nothing. Then it reads a run that must not advance meanwhile."""
    saved: _Saved | None = None
    job: Job[_Saved] | None = None

    def attempt(self) -> _Saved:
        """Write the file, unless that has been done. Raises BadInput."""
        if self.saved is None:
            self.saved = self.work()
        return self.saved

    @property
    def needs_time(self) -> bool:
        """Whether finishing it may keep the user waiting."""
        return self.saved is None and not self.is_quick and not (self.job and self.job.has_ended())

    def start(self) -> Job[_Saved]:
        """Start an attempt in a job, unless one has been started."""
        if self.job is None:
            self.job = Job(self.attempt)
        return self.job

    def finish(self) -> _Saved:
        """Wait for the job, and make the last attempt. Raises BadInput."""
        if self.job is not None:
            if IN_BROWSER:
                return _Saved()  # A page cannot wait, and its jobs continue after the app has exited.
            with suppress(Exception, Cancelled):
                self.job.result()
        return self.attempt()


@dataclass
class _Writes:
    """The writes since the program started. Each screen passes them on to the next."""

    scripts: list[_Write] = field(default_factory=list)
    results: dict[Path, _Write] = field(default_factory=dict)
    """By the path of their recording."""

    def all(self) -> list[_Write]:
        """Return the scripts first, because their notes cannot be computed again."""
        return [*self.scripts, *self.results.values()]


class Saving:
    """The controller that writes a screen's files. Its methods return the message for the user."""

    max_trial_wait = 0.3
    """Real seconds for which the exit waits for all trials."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._writes = _Writes()
        self._has_crashed = False
        """Whether an exception has ended the program. It may have left the observers in the middle of a turn."""

    def take_over(self, earlier: Saving) -> None:
        """Become responsible for the writes of the screen that this one replaces."""
        self._writes = earlier._writes

    def draft(self) -> Draft:
        """Return what a script that is saved or shared now would contain."""
        return Draft.of_screen(self._controls.run, self._tiles())

    def _tiles(self) -> tuple[str, ...]:
        """Return the tiles on the screen. A script's own choice stays complete, even if the screen is too small."""
        view = self._controls.view
        chosen = self._controls.run.branches.preface.tiles
        if chosen and isinstance(view, DashboardView) and view.tile_choice.wanted == chosen:
            return chosen
        return view.viewpoint.tiles

    def expectations(self) -> Expectations | None:
        """Return what the run's source accepts, which a recording's verdict must honour; None without a source."""
        from playground.runner import expectations_for_replay

        branches = self._controls.run.branches
        if scenario := branches.scenario or branches.preface.scenario:
            return expectations_for_replay(scenario)
        return Expectations(may_fail=branches.preface.accepted) if branches.preface.accepted else None

    def source_of(self, branch: Branch) -> Origin:
        """Return an origin with only the script and the notes of a branch."""
        script = self._controls.run.branches.preface.saved
        if script is not None:
            script = replace(script, left_at=branch.steps_until)
        return Origin(this_release(), notes=tuple(SavedNote(*note) for note in branch.captions), script=script)

    def record(self, recording: Recording, branch: Branch | None = None, among: int = 1) -> Path:
        """Save the recipe, script and notes of a branch (default: the current one). Return the path. Raises BadInput.

        This also registers the write of the rest of the record. `among` is the number of branches that are being saved.
        """
        from playground.debugger.saved_runs import is_observed, with_script

        run = self._controls.run
        branch = branch or run.branches.current
        origin = with_script(Origin(this_release()), self.source_of(branch), recording)
        path = keep_recording(recording, origin)

        candidates = filter(None, (None if self._has_crashed else run.observed, branch.observed))
        observed = next((candidate for candidate in candidates if is_observed(recording, candidate)), None)
        work = partial(_add_results, path, recording, origin, self.expectations(), observed, among)
        self._writes.results.setdefault(path, _Write(work, is_quick=observed is not None))
        return path

    # ------------------------------------------------------------ on request

    def save(self) -> str:
        """Write the script and the recording, under names that are free. Raises BadInput."""
        draft = self.draft()
        recording = self._controls.run.session.recording()
        jobs = self._controls.jobs
        if runs_user_code(recording.spec):
            path = self.record(recording)
            if self._writes.results[path].is_quick:
                return self._writes.results[path].attempt().message
            doing = f"adding digests and events to the saved file {path}"
            return jobs.work_out(doing, self._writes.results[path].attempt, lambda done: done.message)

        try:
            path = self.record(recording)
        except BadInput as reason:  # The script goes to another directory, which may be writable.
            return self._write_script(draft, None, suffix=f"; no recording: {reason}", instead=str(reason))
        message = self._write_script(draft, None, hint(f" (its recording: {path})", ""), hint(f"saved: {path}", ""))
        write = self._writes.results[path]
        if write.is_quick:
            downloaded = hint("", write.attempt().message)
        else:
            downloaded = jobs.meanwhile("", write.start(), lambda done: hint("", done.message))
        return message or downloaded

    def save_as(self, output: Output) -> str:
        """Write a script or a TOML scenario. Raises BadInput."""
        if Path(output.path).suffix.lower() in MARKDOWN_SUFFIXES:
            script = as_argument(str(Path(output.path).with_suffix(SCRIPT_SUFFIX)))
            raise BadInput(f'save writes a chaos script, not Markdown; "save {script}" gives a walkthrough')
        return self._write_script(self.draft(), output)

    def _write_script(self, draft: Draft, output: Output | None, suffix: str = "", instead: str = "") -> str:
        """Start writing the draft to `output`, or else to a new script in the working directory. Raises BadInput.

        The message ends with `suffix`. It is `instead` if no script can describe the cluster and there is no `output`.
        """
        branches = self._controls.run.branches
        all_notes = _count_notes(branches.all)

        def work() -> _Saved:
            complete = draft.completed()
            name = output.path if output else ""
            file = complete.as_file(name, with_trial=IN_BROWSER)
            if file is None:
                return _Saved(instead)
            text, is_walkthrough, omitted = file
            if output is None:
                path = str(keep_new(Path(), "session", SCRIPT_SUFFIX, text.encode()))
            else:
                path = output.path
                output.write(text.encode())

            captions = complete.captions if is_walkthrough else ()
            _mark_as_saved(captions, branches.unsaved_notes)
            message = _describe_script(path, is_walkthrough, len(captions), all_notes - len(captions), omitted)
            message = saved(path, message + suffix)
            if IN_BROWSER and captions:
                message += " The button Share copies a link to its walkthrough."
            next_steps = (*_next_steps(path, is_walkthrough), *_reminder(path, omitted))
            return _Saved(message, next_steps, start_trial(complete, name, path, text))

        # The exit must not repeat a failed request, since the user may have chosen another name by then.
        job = Job(work)
        self._writes.scripts.append(_Write(job.result, job=job))
        return self._controls.jobs.meanwhile("saving ...", job, self._follow_trial)

    def _follow_trial(self, done: _Saved) -> str:
        """Return the message about a written script. A correction is reported when its trial ends."""
        if done.trial is not None:  # A trial that ends before this message is shown needs none of its own.
            self._controls.jobs.meanwhile("", done.trial.job, str)
        return done.message

    # ------------------------------------------------------------ when the run leaves the screen

    def on_replacing(self, with_recordings: bool) -> str:
        """Start saving a run that another one replaces, and return where it is; "" if there is nothing to save."""
        self._update_branch()
        heading = self._controls.heading
        note_writes = self._register_notes(f'the earlier run "{heading}"' if heading else "an earlier run")
        for write in note_writes:
            write.start()

        try:
            paths = self._record_branches() if with_recordings else []
        except BadInput as reason:
            return f"The previous run was not saved: {reason}"
        if not runs_user_code(self._controls.run.session.spec):
            for path in paths:
                self._writes.results[path].start()

        if note_writes:
            return f"The previous run and its notes are in {hint(str(_directory()), 'your downloads.')}"
        if paths:
            return f"The previous run is in {hint(str(paths[0]), f'your download {paths[0].name}.')}"
        return ""

    def on_quitting(
        self, with_recordings: bool = True, announce: Callable[[], object] = str, has_crashed: bool = False
    ) -> str:
        """Save the run, finish all writes, and return where the files are. Calls `announce` before a wait."""
        self._has_crashed = has_crashed
        self._update_branch()
        self._register_notes("this run")
        lines = []
        try:
            if with_recordings and not IN_BROWSER and (paths := self._record_branches()):
                lines.append(f"To continue this run: playground open {as_argument(str(paths[0]))}")
                lines += (f"To continue another branch: playground open {as_argument(str(path))}" for path in paths[1:])
        except BadInput as reason:
            lines.append(f"Not saved: {reason}")

        writes = self._writes.all()
        if any(write.needs_time for write in writes):
            announce()
        lines += _finish(writes)
        trials = [write.saved.trial for write in writes if write.saved and write.saved.trial]
        lines += end_trials(trials, self.max_trial_wait)
        return "\n".join(dict.fromkeys(lines))

    def _update_branch(self) -> None:
        """Extend the current branch to the present. The world runs only to finish an instant, as a replay would."""
        run = self._controls.run
        observed = None if self._has_crashed else run.observed
        if observed is not None and not runs_user_code(run.session.spec):  # A user's program may hang.
            try:
                run.session.run_until(run.now)
            except Exception:  # The replay meets the same bug, and records it.
                self._has_crashed = True
                observed = None
        if not run.is_past:
            run.branches.current.extend_to(run.session)
            run.branches.current.observed = observed

    def _record_branches(self) -> list[Path]:
        """Record every branch if the user has given a command. The current branch's path is first. Raises BadInput."""
        run = self._controls.run
        branches = run.branches
        # A page drops the address of the recording that it replaces, whereas a terminal's user still has the file.
        is_from_link = IN_BROWSER and branches.scenario is None and bool(branches.current.interventions)
        if not is_from_link and not any(branch.typed for branch in branches.all):
            return []
        in_order = dict.fromkeys((branches.current, *branches.all))
        paths = (self.record(recording_of(run, branch), branch, among=len(in_order)) for branch in in_order)
        return list(dict.fromkeys(paths))

    def _register_notes(self, subject: str) -> list[_Write]:
        """Register the writes of as many branches as it takes to save every note. `subject` describes the run."""
        run = self._controls.run
        unsaved = run.branches.unsaved_notes
        remaining = dict(unsaved)
        writes = []
        # A new branch inherits notes, so the later branches make the scripts of earlier ones unnecessary.
        for branch in (run.branches.current, *reversed(list(remaining.values()))):
            if remaining.keys().isdisjoint(branch.captions):
                continue
            _mark_as_saved(tuple(branch.captions), remaining)
            name = subject if branch is run.branches.current else f"branch {branch.name} of {subject}"
            draft = Draft.of_branch(run, branch, self._tiles())
            writes.append(_Write(partial(_keep_notes, draft, name, unsaved), partial(_list_notes, draft, unsaved)))
        self._writes.scripts += writes
        return writes


def _finish(writes: list[_Write]) -> Iterator[str]:
    """Finish the writes, and yield the lines to print. A failure affects only its own write, and Ctrl+C all others."""
    is_interrupted = False
    for write in writes:
        try:
            if not is_interrupted:
                write.finish()
        except KeyboardInterrupt:
            is_interrupted = True
            yield "Saving was interrupted, so a script or the results of a recording may be missing."
        except BadInput as reason:
            yield f"Not saved: {reason}"
        except Exception as error:  # The bug that has ended the program may affect the replay too.
            yield f"Not saved, because of a bug in the playground: {type(error).__name__}: {error}"
        yield from write.saved.next_steps if write.saved else write.on_failure()


def _directory() -> Path:
    return state_folder() / "saved"


def _keep_notes(draft: Draft, name: str, unsaved: dict[Caption, Branch]) -> _Saved:
    """Write a branch as a script, unless an earlier write has saved all its notes by now. Raises BadInput."""
    if not any(note in unsaved for note in draft.captions):
        return _Saved()
    draft = draft.completed()
    file = draft.as_file(with_trial=IN_BROWSER)
    assert file is not None, "A note is accepted only if a script can describe the cluster."
    path = keep_new(_directory(), "session", SCRIPT_SUFFIX, file.text.encode())
    _mark_as_saved(draft.captions, unsaved)
    how_to_play = f"To play {name} with its notes: playground learn {as_argument(str(path))}"
    next_steps = (how_to_play, *_reminder(str(path), file.omitted))
    return _Saved(saved(path, ""), next_steps, start_trial(draft, "", str(path), file.text))


def _list_notes(draft: Draft, unsaved: dict[Caption, Branch]) -> list[str]:
    """Return the text of the notes that could not be saved, so that the user can still copy it."""
    return [f"Unsaved note at {format_note(note)}" for note in draft.captions if note in unsaved]


def _count_notes(branches: list[Branch]) -> int:
    """Count the notes and the upcoming captions. A note that several branches share counts once."""
    notes: Counter[Caption] = Counter()
    for branch in branches:
        notes |= Counter(branch.captions)
    return notes.total() + sum(len(branch.upcoming) for branch in branches)


def _mark_as_saved(notes: tuple[Caption, ...], unsaved: dict[Caption, Branch]) -> None:
    for note in notes:
        unsaved.pop(note, None)


def _reminder(path: str, omitted_lines: str) -> Iterator[str]:
    """Yield a line for the exit if something was omitted, since the status line may have been too short to show it."""
    if omitted_lines:
        yield f"Omitted from {as_argument(path)}: {omitted_lines}"


def _describe_script(path: str, is_walkthrough: bool, notes: int, omitted_notes: int, omitted_lines: str) -> str:
    """Format the message about a saved file with steps. A TOML scenario cannot be played as a walkthrough."""
    file = as_argument(path)
    message = f"saved: playground run {file}"
    if notes:
        message = f"saved with {counted(notes, 'note')}; to play it: playground learn {file}"
    elif is_walkthrough:
        message += ', or "learn" for a walkthrough'

    if omitted_notes:
        reason = "on another branch or later" if is_walkthrough else "TOML has no captions"
        message += f"; omitted {counted(omitted_notes, 'note')} ({reason})"
    if omitted_lines:
        message += f"; omitted {omitted_lines}"
    return message


def _next_steps(path: str, is_walkthrough: bool) -> Iterator[str]:
    """Yield a line for each command that uses a saved file."""
    file = as_argument(path)
    yield f"To run what you saved: playground run {file}"
    if is_walkthrough:
        yield f"To play it as a walkthrough: playground learn {file}"
        yield f"To send it as a link: playground share {file}"


def _add_results(
    path: Path,
    recording: Recording,
    source: Origin,
    expect: Expectations | None,
    observed: ObservedRun | None,
    branches: int,
) -> _Saved:
    from playground.debugger.saved_runs import add_observed_record, is_observed, keep_with_record

    if observed is not None and is_observed(recording, observed):  # The run may have advanced since a failed attempt.
        add_observed_record(path, recording, source, observed, expect, branches)
    else:
        path = keep_with_record(recording, source=source, expect=expect)
    return _Saved(saved(path, f"saved: {path}"))


def saved(path: Path | str, words: str) -> str:
    """A text file has been written. A terminal shows `words`, and a page downloads the file."""
    return download(Path(path).name, Path(path).read_text(encoding="utf-8")) if IN_BROWSER else words
