"""Gives a recording that the dashboard opens all that its script had, so that saving it again loses nothing.

The recording holds the script's text, from which everything else is read again.
"""

from msgspec.structs import replace

from playground.cluster import Origin, Recording, SavedScript, require_files
from playground.config import runs_user_code
from playground.debugger.saved_runs.saving import notes_within, only_allowing
from playground.debugger.sharing import Preface, history_of, script_along, upcoming_captions
from playground.debugger.time_travel import Branch, Branches, Caption
from playground.debugger.violations import expectations_of
from playground.io import BadInput, visible
from playground.migrations import stores_scripts
from playground.model import commands_in
from playground.scripts.files import Scenario, script_scenario

_WHERE = "the recording's script"
_PARTS = "title, introduction, tiles, let, expect or show"


def restored_branches(recording: Recording, origin: Origin) -> Branches:
    """Return the branches of a run that has not started, with the notes and the script of the recording's origin."""
    branches = Branches(recording.spec)
    branches.preface = _preface_of(recording, origin)

    branch = branches.current
    for note in notes_within(origin, recording):
        branch.captions.append(Caption(note.at, note.commands, visible(note.text), note.markup))
    if origin.settles_from is not None and origin.settles_from < len(recording.interventions):
        branch.settles_from = origin.settles_from
    if origin.script is not None:
        branch.steps_until = origin.script.left_at

    scenario = branches.preface.scenario
    may_be_unfinished = branch.settles_from is None and branch.steps_until is None
    if scenario is not None and may_be_unfinished and not runs_user_code(recording.spec):
        _resume(branch, scenario, recording)
    return branches


def _preface_of(recording: Recording, origin: Origin) -> Preface:
    accepted = only_allowing(expectations_of(recording, origin), recording).may_fail
    if origin.script is not None:
        try:
            return Preface.of(_scenario_of(origin.script))._replace(saved=origin.script)
        except BadInput as reason:  # The recipe runs without it, and the next recording keeps its text.
            notice = f"Only the commands and notes were loaded: {reason}"
            return Preface(saved=origin.script, accepted=accepted, missing=f"any {_PARTS}", notice=notice)

    may_be_from_script = recording.spec.script_rules or bool(origin.notes)
    if may_be_from_script and not stores_scripts(origin.release):
        notice = f"This older recording has no {_PARTS}."
        return Preface(accepted=accepted, missing=f"any {_PARTS}", notice=notice)
    is_from_scenario = origin.settles_from is not None
    return Preface(accepted=accepted, missing="any expect or show of its scenario" if is_from_scenario else "")


def _scenario_of(saved: SavedScript) -> Scenario:
    """Parse a stored script. Raises BadInput, also without consent to a file that the recipe does not read."""
    scenario = script_scenario(saved.text, _WHERE, _WHERE, saved.settings)
    require_files((command for line in scenario.lines for command in commands_in(line.step)), _WHERE)
    return replace(scenario, expect=replace(scenario.expect, may_fail=saved.may_fail))


def _resume(branch: Branch, scenario: Scenario, recording: Recording) -> None:
    """Let the script continue after the recording's end, if it leads there. Its later captions are still to come."""
    script, added = script_along(scenario, recording)
    if history_of(script.session.interventions) != history_of(recording.interventions):
        return
    played = Branch("", recording.spec, script=script, typed=added, upcoming=upcoming_captions(scenario))
    played.extend_to(script.session)
    branch.script = script
    branch.upcoming = played.upcoming

    # A run that was interrupted, or cut short for sharing, has no notes for the captions that it has passed.
    stored = {(note.text, note.markup) for note in branch.captions}
    for caption in played.captions:
        if (caption.text, caption.markup) not in stored:
            branch.add_caption(caption)
