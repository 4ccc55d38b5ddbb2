"""The word `follow` before a command of a chaos script, which asks the report for the steps that the command causes.

A script only notes where such a command was given. `narration.following.in_report` tells the steps afterwards.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from algorithms.units import SECOND
from playground.config import longest_reaction
from playground.io import BadInput
from playground.model import After, At, Command, Line, Now, RollingRestart, Spec, Step, Wait

TO_THE_OUTCOME = 8 * SECOND
"""The wait after a followed command that has none. It is enough for the ring to replace a dead node."""

_FOLLOW = re.compile(r"(\s*(?:(?:at|after)\s+\S+\s+)?)(follow)(?=\s+[^\s#])", re.IGNORECASE)


@dataclass
class FollowedCommand:
    """The first `command` of a followed step, which was given `at` this instant (us)."""

    title: str
    """The step as it is written."""
    command: Command
    at: int
    number: int
    """Its place among the session's interventions."""
    until: int
    """When the step gives its last command, such as the one that ends a fault with a duration."""


def without_follow(text: str) -> tuple[str, bool]:
    """The line without the word, and whether it had it. Spaces keep the columns of a mistake right."""
    found = _FOLLOW.match(text)
    if found is None:
        return text, False
    return found[1] + " " * len(found[2]) + text[found.end(2) :], True


def followed_lines(number: int, steps: Sequence[Step], is_followed: bool, where: str) -> list[Line]:
    """The steps of one line of a script, of which only the first is followed. Raises BadInput if it cannot be."""
    if is_followed and not isinstance(steps[0], Now | At | After | RollingRestart):
        examples = '"follow kill leader" or "at 2s follow put x 1"'
        raise BadInput(f'{where}, line {number}: "follow" requires a command that runs once, as in {examples}')
    return [Line(number, steps[0], is_followed=is_followed), *(Line(number, step) for step in steps[1:])]


def with_time_to_follow(lines: Sequence[Line], spec: Spec) -> Iterator[Line]:
    """The lines, with a wait after a followed one that is the last, or that the next followed one would cut short."""
    duration = TO_THE_OUTCOME + (longest_reaction(spec) if spec.production else 0)
    for line, later in zip(lines, (*lines[1:], None), strict=True):
        yield line
        is_cut_short = later is None or (later.is_followed and isinstance(later.step, Now | RollingRestart))
        if line.is_followed and is_cut_short:
            yield Line(0, Wait(duration))
