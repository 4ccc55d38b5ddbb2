"""Makes the steps of a saved session expect what happens to its commands after the recording has ended.

A recording just stops, but a scenario must resolve every step. A pending request may still be rejected, and a
membership change may be blocked or rolled back. An acknowledged write may turn out to be lost. Only running the steps
shows which.
"""

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster import Intervention, Recording
from playground.config import runs_user_code
from playground.io import BadInput, RunFailed
from playground.language import parse
from playground.model import Ask, At
from playground.runner import Run, exposes_loss, may_lose_writes
from playground.scripts.files import Scenario
from playground.scripts.steps import Script, is_administrative, should_say_refused

LATER_REJECTION = "it did not succeed in the saved scenario"


class FinalOutcomes(NamedTuple):
    """What a saved scenario needs in order to pass."""

    run: Recording
    """The recording, with commands whose steps pass."""
    may_fail: tuple[str, ...] = ()
    """The checks that fail because of a documented weakness, and that the scenario must therefore accept."""


def needs_trial(run: Recording, has_pending_requests: bool) -> bool:
    """Return whether `final_outcomes` may change anything. Other requests are recorded with their outcomes."""
    if run.plant or runs_user_code(run.spec):
        return False
    commands = [parse(command.text) for command in run.interventions]
    return has_pending_requests or any(map(is_administrative, commands)) or exposes_loss(run.spec, commands)


def final_outcomes(run: Recording, read: Callable[[Recording], Scenario]) -> FinalOutcomes:
    """Run a recording to its end as a scenario. `read` gives the scenario that a recording is saved as.

    A run with a planted bug or a user's code is returned unchanged, because it cannot be repeated in a second thread.
    """
    if run.plant or runs_user_code(run.spec):
        return FinalOutcomes(run)

    has_requests = any(isinstance(parse(command.text), Ask) for command in run.interventions)
    try:
        scenario = read(run)
        if not has_requests and not may_lose_writes(scenario):
            return FinalOutcomes(run)
        with Run.guarded(replace(scenario, is_lean=True)) as trial:
            findings = trial.play().result().by_design
    except BadInput, RunFailed:  # The session must be saved all the same.
        return FinalOutcomes(run)

    numbers = [line.number for line in trial.scenario.lines if isinstance(line.step, At)]
    steps = zip(run.interventions, numbers, strict=True)
    commands = tuple(_as_it_ended(command, number, trial.script) for command, number in steps)
    may_fail = tuple(name for finding in findings for name in finding.unaccepted)
    return FinalOutcomes(replace(run, interventions=commands), may_fail)


def _as_it_ended(recorded: Intervention, line: int, script: Script) -> Intervention:
    request = next((request for request in script.asked if request.line == line), None)
    if request is None:
        return recorded
    reason = LATER_REJECTION if should_say_refused(script, request) else ""
    return replace(recorded, reason=reason, is_unknown=False)
