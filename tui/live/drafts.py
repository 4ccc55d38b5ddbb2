"""Turns a branch of the dashboard into a script with its notes, for a file or a link."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster.recording import Intervention, Recording
from playground.cluster.session import Session
from playground.config.own_code import is_hosted, programs_of
from playground.debugger.sharing.script_notes import Preface, UpcomingCaption
from playground.debugger.time_travel.branches import Branch, Caption
from playground.io.errors import BadInput
from playground.scripts.files.chaos_script import is_script
from playground.scripts.files.scenario import Scenario
from playground.scripts.steps.script import Script
from tui.live.live import LiveRun


class _RestOfScript(NamedTuple):
    """A scenario with its captions that are still to come, and the commands that the user has added to its run."""

    scenario: Scenario
    upcoming: tuple[UpcomingCaption, ...]
    typed: dict[int, str]


class Draft(NamedTuple):
    """A copy of everything that a saved script needs, so that a job can write it while the run continues."""

    recording: Recording
    tiles: tuple[str, ...]
    captions: tuple[Caption, ...]
    preface: Preface
    rest: _RestOfScript | None = None

    @classmethod
    def of_branch(cls, run: LiveRun, branch: Branch, tiles: tuple[str, ...]) -> Draft:
        """Copy a branch as far as it has been played."""
        return cls(recording_of(run, branch), tiles, tuple(branch.captions), run.branches.preface)

    @classmethod
    def of_screen(cls, run: LiveRun, tiles: tuple[str, ...]) -> Draft:
        """Copy the current branch up to the moment shown or, if that would omit a note, up to its end."""
        run.update_branch()
        branch = run.branches.current
        scenario = run.branches.scenario
        draft = cls.of_branch(run, branch, tiles)
        if branch.upcoming and scenario is not None and not runs_user_code(draft.recording):
            return draft._replace(rest=_RestOfScript(scenario, tuple(branch.upcoming), dict(branch.typed)))

        commands = len(run.session.interventions)
        if any(note.at > run.now or note.commands > commands for note in branch.captions):
            return draft
        return draft._replace(recording=run.session.recording())

    def completed(self) -> Draft:
        """Simulate the rest of the scenario, if some of its captions are still to come. Call this in a job."""
        if self.rest is None:
            return self
        scenario, upcoming, typed = self.rest
        played = self.recording
        session = Session(scenario.spec, played.seed)
        script = Script(session, scenario.lines, scenario.where, scenario.fault_schedule(played.seed))
        for index in sorted(typed):
            command = played.interventions[index]
            script.play_to(command.at, session.run_until)
            session.run_until(command.at)
            with suppress(BadInput):
                session.repeat(command, "save")
        script.play()
        session.run_until(max(session.world.now, played.until))

        # If the user's command chose a node at random, the script's later choices differ, and so does the run.
        if _history(session.interventions[: len(played.interventions)]) != _history(played.interventions):
            return self._replace(rest=None)
        branch = Branch("", scenario.spec, script=script, typed=typed, captions=[*self.captions], upcoming=[*upcoming])
        branch.extend_to(session)
        return self._replace(recording=session.recording(), captions=tuple(branch.captions), rest=None)

    def text(self, path: str = "") -> str | None:
        """Format the file at `path`. Without a path, format a script, or return None if none describes the cluster."""
        from playground.debugger.sharing.as_script import as_file, as_script

        if path:
            text: str | None = as_file(self.recording, path, self.tiles, self.captions)
        else:
            text = as_script(self.recording, self.tiles, self.captions)
        if text and is_script(text, path):
            return self.preface.added_to(text, self.tiles)
        return text


def _history(commands: Sequence[Intervention]) -> list[tuple[int, str]]:
    return [(command.at, command.text) for command in commands]


def recording_of(run: LiveRun, branch: Branch) -> Recording:
    """Return a branch of the run up to its end, whichever moment is shown."""
    if branch is run.branches.current and not run.is_past:
        return run.session.recording()
    return replace(branch.recording(run.session.seed), plant=run.session.plant)


def runs_user_code(recording: Recording) -> bool:
    """Return whether a replay would run the user's code, which cannot run in two threads at once."""
    return is_hosted(recording.spec) or bool(programs_of(recording.spec))
