"""What the steps that only look at the cluster have seen, for the timeline of a report."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from playground.language import FIGURES
from playground.model import Both, Call, Condition, Group, Line, ValueComparison
from playground.scripts.conditions import Value, calls_in


class EvaluatedStep(NamedTuple):
    """A `let`, a `show` or a condition that has held, at the true time `at` (us)."""

    line: Line
    at: int
    place: int
    """How many commands had been recorded by then."""
    names: Mapping[str, Group]
    """What the names of `let` denoted then."""
    values: Mapping[Call, Value]
    """For each of the `open_questions` of a condition: its answer."""
    shown: str = ""


def parts_of(condition: Condition) -> tuple[Condition, ...]:
    """The conditions that `and` joins."""
    return condition.conditions if isinstance(condition, Both) else (condition,)


def open_questions(condition: Condition) -> Iterator[Call]:
    """The questions whose answers do not follow from the condition, as in `term(n1) > 2`.

    Within a sum, a negation or an alternative, only the metrics count.
    """
    for part in parts_of(condition):
        if isinstance(part, Both):
            yield from open_questions(part)
        elif not (isinstance(part, ValueComparison) and part.operator == "=="):
            sides = (part.left, part.right) if isinstance(part, ValueComparison) else (part,)
            yield from (call for call in calls_in(part) if call in sides or call.function in FIGURES)
