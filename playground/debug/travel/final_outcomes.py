"""Makes the steps of a saved session expect what happens to its commands after the recording has ended.

A recording just stops, but a scenario must resolve every step. A pending request may still be rejected, and a
membership change may be blocked or rolled back. Only running the steps shows which.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from playground.io.errors import BadInput, RunFailed
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import Scenario
from playground.runs.steps.claims import should_say_refused
from playground.runs.steps.script import Script
from playground.session.language import Ask, parse
from playground.session.language.steps import At
from playground.session.own_code import is_hosted, programs_of
from playground.session.recording import Intervention, Recording

LATER_REJECTION = "it did not succeed in the saved scenario"


def with_final_outcomes(run: Recording, read: Callable[[Recording], Scenario]) -> Recording:
    """Return the recording with commands whose steps pass. `read` gives the scenario that a recording is saved as.

    A run with a planted bug or a user's code is returned unchanged, because it cannot be repeated in a second thread.
    """
    if run.plant or is_hosted(run.spec) or programs_of(run.spec):
        return run
    if not any(isinstance(parse(command.text), Ask) for command in run.interventions):
        return run

    try:
        with Run.guarded(replace(read(run), is_lean=True)) as trial:
            trial.play()
    except (BadInput, RunFailed):  # The session must be saved all the same.
        return run

    numbers = [line.number for line in trial.scenario.lines if isinstance(line.step, At)]
    steps = zip(run.interventions, numbers, strict=True)
    return replace(run, interventions=tuple(_as_it_ended(command, number, trial.script) for command, number in steps))


def _as_it_ended(recorded: Intervention, line: int, script: Script) -> Intervention:
    request = next((request for request in script.asked if request.line == line), None)
    if request is None:
        return recorded
    reason = LATER_REJECTION if should_say_refused(script, request) else ""
    return replace(recorded, reason=reason, is_unknown=False)
