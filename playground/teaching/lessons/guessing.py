"""Counts how well a reader would do who chooses options by their form, without understanding the questions."""

import math
import re
from collections.abc import Callable, Iterator, Sequence
from statistics import fmean
from typing import NamedTuple

from playground.teaching.lessons.lesson import Lesson
from playground.teaching.lessons.player import decided_bets

MARGIN = 0.1
"""The share of the questions by which a blind strategy may beat chance."""
DEVIATIONS = 2.5
"""A lead of fewer standard deviations may be luck. Two would be too few, because several strategies are tried."""

YES = re.compile(r"(?i)yes\b|(是|能|会|可以|有可能)的?\b")
NO = re.compile(r"(?i)no($|[.,:;!])|(否|不(是|能|会|可以|可能)?)\b")
REASON = re.compile(r"[,:;.] \w|\b(because|since)\b|[，：；。]\w")
"""A second clause, which mostly gives a reason."""

STRATEGIES: dict[str, Callable[[int, str], int]] = {
    "the shortest option": lambda place, text: -len(text),
    "the longest option": lambda place, text: len(text),
    "the first option": lambda place, text: -place,
    "the last option": lambda place, text: place,
    '"No"': lambda place, text: bool(NO.match(text)),
    '"Yes"': lambda place, text: bool(YES.match(text)),
    "the option without a reason": lambda place, text: not REASON.search(text),
    "the option with a reason": lambda place, text: bool(REASON.search(text)),
}
"""Each strategy rates an option. It takes the one that it rates highest, and draws lots among equals."""


class Choice(NamedTuple):
    """The options of a question, and the index of the right one."""

    options: tuple[str, ...]
    right: int


def choices_in(lesson: Lesson) -> list[Choice]:
    """The questions that have options and one right answer. The lesson is played, since only its runs know that."""
    return [
        Choice(tuple(option.text for option in bet.asked.options), int(bet.truths[0]) - 1)
        for bet in decided_bets(lesson).values()
        if bet.asked.options and len(bet.truths) == 1
    ]


def chance(choices: Sequence[Choice]) -> float:
    """The expected share of right answers of a reader who draws lots."""
    return fmean(1 / len(choice.options) for choice in choices)


def success(strategy: str, choices: Sequence[Choice]) -> float:
    """The expected share of right answers of a reader who always follows this strategy."""
    shares = []
    for choice in choices:
        ratings = [STRATEGIES[strategy](place, text) for place, text in enumerate(choice.options)]
        best = max(ratings)
        shares.append(1 / ratings.count(best) if ratings[choice.right] == best else 0)
    return fmean(shares)


def winners(choices: Sequence[Choice], margin: float = MARGIN) -> dict[str, float]:
    """The strategies that beat chance by more than `margin`, with their shares of right answers."""
    shares = {strategy: success(strategy, choices) for strategy in STRATEGIES}
    return {strategy: share for strategy, share in shares.items() if share > chance(choices) + margin}


def advice_on_options(choices: Sequence[Choice]) -> Iterator[str]:
    """A sentence for each winning strategy, unless the questions are so few that luck explains its lead."""
    if not choices:
        return
    expected = chance(choices)
    deviation = math.sqrt(expected * (1 - expected) / len(choices))
    for strategy, share in winners(choices, max(MARGIN, DEVIATIONS * deviation)).items():
        yield f"{strategy} wins {share:.0%} of {len(choices)} questions, and a random guess only {expected:.0%}"
