"""Turns a branch of the dashboard into a script with its notes and checks, for a file or a link."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster import Recording, Session
from playground.config import is_hosted, programs_of
from playground.debugger.sharing import (
    PlacedStep,
    Preface,
    UpcomingCaption,
    depends_on_whole_run,
    history_of,
    in_order,
    placed_steps,
)
from playground.debugger.time_travel import Branch, Caption
from playground.io import BadInput
from playground.model import Spec
from playground.scripts.files import Scenario, is_script
from playground.scripts.steps import Script
from tui.live.live import LiveRun


class _Source(NamedTuple):
    """A scenario, with the cluster of one of its branches and the commands that the user has added to that."""

    scenario: Scenario
    spec: Spec
    typed: dict[int, str]
    is_unfinished: bool = False
    """Whether the branch has not yet reached some of its captions or checks."""
    upcoming: tuple[UpcomingCaption, ...] = ()

    def play(self, played: Recording) -> Script:
        """Run the scenario to its end, with the user's commands in `played`, and at least for as long as that."""
        scenario = self.scenario
        session = Session(self.spec, played.seed)
        script = Script(session, scenario.lines, scenario.where, scenario.fault_schedule(played.seed))
        for index in sorted(self.typed):
            command = played.interventions[index]
            script.play_to(command.at, session.run_until)
            session.run_until(command.at)
            with suppress(BadInput):
                session.repeat(command, "save")
        script.play()
        session.run_until(max(session.world.now, played.until))
        return script


class Draft(NamedTuple):
    """A copy of everything that a saved script needs, so that a job can write it while the run continues."""

    recording: Recording
    tiles: tuple[str, ...]
    captions: tuple[Caption, ...]
    preface: Preface
    source: _Source | None = None
    """Set if the draft must be `completed` with the captions or checks of a script."""
    steps: tuple[PlacedStep, ...] = ()
    """The script's steps that only read the cluster, once the draft is `completed`."""

    @classmethod
    def of_branch(cls, run: LiveRun, branch: Branch, tiles: tuple[str, ...]) -> Draft:
        """Copy a branch as far as it has been played."""
        preface = run.branches.preface
        draft = cls(recording_of(run, branch), tiles, tuple(branch.captions), preface)
        scenario = preface.scenario
        if scenario is None or runs_user_code(draft.recording):
            return draft
        if not (branch.upcoming or depends_on_whole_run(scenario)):
            return draft
        return draft._replace(source=_Source(scenario, branch.spec, dict(branch.typed)))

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
        return draft._replace(recording=run.session.recording())

    @property
    def has_notes(self) -> bool:
        """Whether the completed draft will have captions."""
        return bool(self.captions or (self.source and self.source.upcoming))

    def completed(self) -> Draft:
        """Simulate the script, to add its checks and the captions that are still to come. Call this in a job."""
        source = self.source
        if source is None or not (source.is_unfinished or depends_on_whole_run(source.scenario)):
            return self
        script = source.play(self.recording)
        draft = self._with_rest(source, script) if source.is_unfinished else self._before_settling(source, script)
        steps = placed_steps(source.scenario, script, draft.recording, draft.captions)
        return draft._replace(source=None, steps=tuple(steps))

    def _before_settling(self, source: _Source, script: Script) -> Draft:
        """Remove the settle phase that a finished run was opened with, since the checks must not see its effect."""
        count = len(script.session.interventions)
        settling = self.recording.interventions[count:]
        if source.typed or not settling or any(note.commands > count for note in self.captions):
            return self
        return self._replace(recording=self.recording.first(count).up_to(settling[0].at))

    def _with_rest(self, source: _Source, script: Script) -> Draft:
        """Extend the draft to the end of the `script`, which has been played from its `source`."""
        played = self.recording.interventions
        session = script.session
        # If the user's command chose a node at random, the script's later choices differ, and so does the run.
        if history_of(session.interventions[: len(played)]) != history_of(played):
            return self
        branch = Branch("", source.spec, script=script, typed=source.typed)
        branch.captions += self.captions
        branch.upcoming += source.upcoming
        branch.extend_to(session)
        return self._replace(recording=session.recording(), captions=tuple(branch.captions))

    def text(self, path: str = "") -> str | None:
        """Format the file at `path`. Without a path, format a script, or return None if none describes the cluster."""
        from playground.debugger.sharing import as_file, script_of_run

        scenario = self.preface.scenario
        inserts = in_order(scenario, self.captions, self.steps) if scenario and self.steps else self.captions
        if path:
            text: str | None = as_file(self.recording, path, self.tiles, inserts, scenario)
        else:
            text = script_of_run(self.recording, self.tiles, inserts, scenario)
        if text and is_script(text, path):
            return self.preface.added_to(text, self.tiles)
        return text


def recording_of(run: LiveRun, branch: Branch) -> Recording:
    """Return a branch of the run up to its end, whichever moment is shown."""
    if branch is run.branches.current and not run.is_past:
        return run.session.recording()
    return replace(branch.recording(run.session.seed), plant=run.session.plant)


def runs_user_code(recording: Recording) -> bool:
    """Return whether a replay would run the user's code, which cannot run in two threads at once."""
    return is_hosted(recording.spec) or bool(programs_of(recording.spec))
