"""Finds the scenarios that a sweep can run without meters.

A sweep reports metrics only for a scenario with an overview. For any other, it stores the checks and the digest, and
neither depends on a meter unless a step asks for a metric. Meters only observe, so the run itself stays the same.
"""

from msgspec.structs import replace

from playground.model import Expect, ExpectFor, Show, Sometimes, Step, WaitUntil
from playground.runner import has_overview, is_simulated
from playground.scripts.conditions import ANSWERS, calls_in
from playground.scripts.files import Scenario


def without_unused_meters(scenario: Scenario) -> Scenario:
    """Return the scenario without meters if `playground sweep` would read none, and otherwise unchanged."""
    spec = scenario.spec
    if has_overview(scenario) or spec.production or not is_simulated(spec):
        return scenario
    if any(_may_read_meters(line.step) for line in scenario.lines):
        return scenario
    return replace(scenario, is_measured=False)


def _may_read_meters(step: Step) -> bool:
    if isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return any(call.function in ANSWERS for call in calls_in(step.condition))
    return isinstance(step, Show)
