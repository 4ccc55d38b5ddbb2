"""A step with its place in the file, and what has come of it."""

from algorithms.machine import Record
from playground.model.conditions import Call
from playground.model.steps import Step


class Line(Record, frozen=True):
    """A step and its position; `number` is the line of its file, or 0 for a generated step."""

    number: int
    step: Step
    kind: str = ""
    """The kind of fault, if it is one of a system's own. The commands do not tell that."""
    is_followed: bool = False
    """Whether the report tells what its commands cause, step by step."""
    is_saved: bool = False
    """Whether it is a timed step of a file that was saved from a run; see `saved_steps`."""
    is_background: bool = False
    """Whether the next step starts without waiting for this one to end."""


class Claim(Record, frozen=True):
    """The result of a step: whether it could be carried out, or whether its expectation was met.

    `at` counts from the start of the script (us).
    """

    line: int
    text: str
    at: int
    held: bool
    detail: str = ""
    causes: tuple[str, ...] = ()
    """If a figure was not as expected: the report's sentences on it, as they were at that time."""
    calls: tuple[Call, ...] = ()
    """The questions of a condition that has not held."""
    is_invalid: bool = False
    """Whether the step itself was in error, so that `detail` is the whole explanation."""
    is_expectation: bool = False
    """Whether the step is an `expect`."""
