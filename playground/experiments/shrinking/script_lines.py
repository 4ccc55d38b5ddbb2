"""Shrinks a chaos script whose own expectation fails, by leaving out lines.

The usual shrinker works on recordings, which have no expectations. Waits stay, since almost any expectation would fail
without them.
"""

from collections.abc import Callable

from msgspec.structs import replace

from playground.experiments.shrinking.halving import stretches
from playground.io import BadInput
from playground.language import write_step
from playground.model import Line, Wait, WaitUntil
from playground.runner import played
from playground.scripts.files import Scenario, read_steps


def first_failed_line(scenario: Scenario) -> int | None:
    return next((claim.line for claim in played(scenario).script.checked_claims() if not claim.held), None)


def fewest_lines(scenario: Scenario, failing: int, must_stop: Callable[[], bool]) -> tuple[Line, ...]:
    """As few of the steps as still make the line `failing` the first to fail."""
    best = scenario.lines

    def optional() -> list[Line]:
        return [line for line in best if line.number != failing and not isinstance(line.step, Wait | WaitUntil)]

    for stretch in stretches(lambda: len(optional())):
        if must_stop():
            break
        dropped = optional()[stretch.start : stretch.stop]
        texts = ((line.number, write_step(line.step)) for line in best if line not in dropped)
        try:
            fewer = tuple(read_steps(texts, scenario.spec, scenario.where))
        except BadInput:  # A dropped line gave a name that another needs.
            continue
        if first_failed_line(replace(scenario, lines=fewer)) == failing:
            best = fewer
    return best
