"""The client requests of a scenario's own steps, and whether they ended as they should.

A refused request fails the scenario, unless its step says `refused` or an expectation asks for its `answer()`. A step
that says `refused` fails if the request succeeds. An unknown outcome fails nothing, but is reported. Nor does a write
that was turned away for as long as its client tried.

`requested_changes` is stricter with administrative commands.
"""

from algorithms.hindsight import TurnedAway
from algorithms.machine import Failed, Record, Unknown
from playground.checks import NotDone
from playground.cluster import Answers


class StepRequest(Record, frozen=True):
    """A request sent by the step in this `line`; `at` is true time, microseconds."""

    line: int
    text: str
    at: int
    request_id: int
    refused: bool
    """Whether the step requires a refusal."""
    is_expected: bool = False
    """Whether a later expectation has checked the outcome and been met, a random fault has killed the client, or the
    request was pending when its session was saved."""
    client: str = ""
    remedy: str = ""
    """How to change the step so that it accepts a rejection."""


def not_done(asked: StepRequest, answers: Answers) -> NotDone | None:
    """The report of a request that did not succeed; otherwise None."""
    match answers.outcome(asked.request_id):
        case Failed(reason):
            return NotDone(asked.line, asked.text, asked.at, "refused", reason)
        case Unknown(reason):
            return NotDone(asked.line, asked.text, asked.at, "unknown", reason)
    return None


def complaint(asked: StepRequest, answers: Answers) -> str:
    """What is wrong with the outcome; empty if it is acceptable.

    A step that says `refused` may also end with an unknown outcome, because with some seeds the refusal is lost on its
    way.
    """
    found = not_done(asked, answers)
    if found is not None:
        is_for_now = isinstance(answers.outcome(asked.request_id), Unknown | TurnedAway)
        may_be = asked.refused or asked.is_expected or is_for_now
        return "" if may_be else f"refused: {found.reason}"
    if not asked.refused:
        return ""
    return "it was not rejected" if answers.outcome(asked.request_id) is not None else "it is still pending"
