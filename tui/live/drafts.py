"""Turns a branch of the dashboard into a script with its notes and checks, for a file or a link."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cluster import Recording
from playground.config import runs_user_code
from playground.debugger.sharing import (
    PlacedStep,
    Preface,
    UpcomingCaption,
    checks_in,
    depends_on_whole_run,
    history_of,
    in_order,
    placed_steps,
    script_along,
)
from playground.debugger.time_travel import Branch, Caption
from playground.scripts.files import Scenario, is_script
from playground.scripts.steps import Script
from playground.text import join_with_and
from tui.live.live import LiveRun


class _Source(NamedTuple):
    """The script that a branch comes from."""

    scenario: Scenario
    is_unfinished: bool = False
    """Whether the branch has not yet reached some of its captions or checks."""
    upcoming: tuple[UpcomingCaption, ...] = ()


class DraftFile(NamedTuple):
    """The content of a saved script or scenario."""

    text: str
    is_script: bool
    omitted: str
    """What it is missing of the run's source, apart from notes; empty if nothing."""


class Draft(NamedTuple):
    """A copy of everything that a saved script needs, so that a job can write it while the run continues."""

    recording: Recording
    tiles: tuple[str, ...]
    captions: tuple[Caption, ...]
    preface: Preface
    scenario: Scenario | None
    """The script or TOML scenario that the run comes from."""
    source: _Source | None = None
    """Set if the draft must be `completed` with the captions or checks of a script."""
    steps: tuple[PlacedStep, ...] = ()
    """The script's steps that only read the cluster, once the draft is `completed`."""
    has_all_outcomes: bool = False
    """Whether every request has ended, and the recording states how."""

    @classmethod
    def of_branch(cls, run: LiveRun, branch: Branch, tiles: tuple[str, ...]) -> Draft:
        """Copy a branch as far as it has been played."""
        preface = run.branches.preface
        recording = _before_settling(recording_of(run, branch), branch)
        draft = cls(recording, tiles, tuple(branch.captions), preface, run.branches.scenario or preface.scenario)
        is_shown = branch is run.branches.current and not run.is_past
        draft = draft._replace(has_all_outcomes=is_shown and not run.session.answers.has_pending)
        scenario = preface.scenario
        if scenario is None or runs_user_code(recording.spec):
            return draft
        if not (branch.upcoming or depends_on_whole_run(scenario)):
            return draft
        return draft._replace(source=_Source(scenario))

    @classmethod
    def of_screen(cls, run: LiveRun, tiles: tuple[str, ...]) -> Draft:
        """Copy the current branch up to the moment shown or, if that would omit a note or a check, up to its end."""
        run.update_branch()
        branch = run.branches.current
        draft = cls.of_branch(run, branch, tiles)
        if draft.source is not None:
            is_unfinished = bool(branch.upcoming) or (branch.script is not None and not branch.script.has_ended)
            source = draft.source._replace(is_unfinished=is_unfinished, upcoming=tuple(branch.upcoming))
            return draft._replace(source=source)

        commands = len(run.session.interventions)
        if any(note.at > run.now or note.commands > commands for note in branch.captions):
            return draft
        recording = run.session.recording()
        return draft._replace(recording=recording, has_all_outcomes=not run.session.answers.has_pending)

    @property
    def has_notes(self) -> bool:
        """Whether the completed draft will have captions."""
        return bool(self.captions or (self.source and self.source.upcoming))

    @property
    def needs_trial(self) -> bool:
        """Whether only a run of its steps can tell what they must accept in order to pass."""
        from playground.debugger.sharing import needs_trial  # The first screen does not need the runner.

        has_requests = any(command.is_request for command in self.recording.interventions)
        return needs_trial(self.recording, has_pending_requests=has_requests and not self.has_all_outcomes)

    def completed(self) -> Draft:
        """Simulate the script, to add its checks and the captions that are still to come. Call this in a job."""
        source = self.source
        if source is None or not (source.is_unfinished or depends_on_whole_run(source.scenario)):
            return self
        script, added = script_along(source.scenario, self.recording, stops_after_steps=not source.is_unfinished)
        script.play()
        draft = self._with_rest(source, script, added) if source.is_unfinished else self
        steps = placed_steps(source.scenario, script, draft.recording, draft.captions)
        return draft._replace(source=None, steps=tuple(steps))

    def _with_rest(self, source: _Source, script: Script, added: dict[int, str]) -> Draft:
        """Extend the draft to the end of the `script`, which has been played with the `added` commands."""
        played = self.recording.interventions
        session = script.session
        # If the user's command chose a node at random, the script's later choices differ, and so does the run.
        if history_of(session.interventions[: len(played)]) != history_of(played):
            return self
        branch = Branch("", session.spec, script=script, typed=added)
        branch.captions += self.captions
        branch.upcoming += source.upcoming
        branch.extend_to(session)
        return self._replace(recording=session.recording(), captions=tuple(branch.captions), has_all_outcomes=False)

    def as_file(self, path: str = "", with_trial: bool = True) -> DraftFile | None:
        """Format the file at `path`. Without a path, format a script, or return None if none describes the cluster.

        Without a trial, nothing is simulated.
        """
        from playground.debugger.sharing import as_file, script_of_run
        from playground.teaching.walkthroughs import without_unanswerable_questions

        with_trial = with_trial and self.needs_trial
        scenario = self.preface.scenario
        inserts = in_order(scenario, self.captions, self.steps) if scenario and self.steps else self.captions
        if path:
            text: str | None = as_file(self.recording, path, self.tiles, inserts, self.preface, with_trial)
        else:
            text = script_of_run(self.recording, self.tiles, inserts, self.preface, with_trial)
        if text is None:
            return None
        if not is_script(text, path):
            tiles = ["the tiles"] if self.preface.tiles else []
            return DraftFile(text, is_script=False, omitted=self._omitted((), tiles))

        text, removed = without_unanswerable_questions(text)
        questions = [f"{counted(removed, 'question')} that it cannot answer"] if removed else []
        return DraftFile(text, is_script=True, omitted=self._omitted(self.steps, questions))

    def _omitted(self, kept: tuple[PlacedStep, ...], others: list[str]) -> str:
        """List the `others`, and then what a file with the `kept` steps is missing of the run's source."""
        omitted = list(others)
        scenario = self.scenario
        if scenario is not None:
            kept_lines = [step.line for step in kept]
            if checks := sum(line not in kept_lines for line in checks_in(scenario)):
                omitted.append(f"{counted(checks, 'step')} such as expect or show")
            if any(line.is_followed for line in scenario.lines):
                omitted.append('"follow"')
            if scenario.source and scenario.source.alternatives:
                omitted.append('"compare"')
        if self.preface.missing:
            omitted.append(self.preface.missing)
        return join_with_and(omitted) if omitted else ""


def _before_settling(recording: Recording, branch: Branch) -> Recording:
    """Remove the settle phase that a finished run was opened with, unless the user has added something after it.

    A script ends with its own settle phase, and its checks must not see the effect of an earlier one.
    """
    count = branch.settles_from
    if count is None or branch.typed or any(note.commands > count for note in branch.captions):
        return recording
    return recording.first(count).up_to(branch.interventions[count].at)


def recording_of(run: LiveRun, branch: Branch) -> Recording:
    """Return a branch of the run up to its end, whichever moment is shown."""
    if branch is run.branches.current and not run.is_past:
        return run.session.recording()
    return replace(branch.recording(run.session.seed), plant=run.session.plant)
