"""Reads a trace as a person would, to see that it shows what its sentences speak of."""

from __future__ import annotations

import re

from playground.experiments.failure_description import FailureDescription

ENTRY = re.compile(r"^(?=[ \d-]{6}  \S|\d+-\d+  ) *(\d+)(?:-(\d+))?  (.*(?:\n {12}.*)*)", re.MULTILINE)
MENTION = re.compile(r"\b[Ss]teps? (\d+)(?: to (\d+))?")
SIGNS = {
    "a restart": "RESTARTS",
    "a power loss": "LOSES|STALLS",
    "a duplicate": "AGAIN",
    "a lost message": "LOST",
    "a server pause": "PAUSE",
    "a reordered message": "LATE|AGAIN|LOST|not yet delivered",
    "a delayed message": "LATE|Time passes|LOST|not yet delivered",
}
"""By the words for a needed fault: how a step shows it."""


def shown_steps(text: str, told: FailureDescription) -> set[int]:
    """A folded exchange shows only its timer or request, and a gap shows nothing."""
    shown = set()
    for first, last, words in ENTRY.findall(text):
        steps = told.steps[int(first) - 1 : int(last or first)]
        if re.search(r"(and\s+contacts|after\s+contacting)\s", words):
            shown |= {step.number for step in steps if step.kind != "deliver"}
        elif not words.startswith("(steps omitted"):
            shown |= {step.number for step in steps}
    return shown


def unseen(text: str, told: FailureDescription) -> list[str]:
    """The steps that the text names, and the faults that the failure needs, as far as the text does not show them."""
    named = {int(number) for pair in MENTION.findall(" ".join(text.split())) for number in pair if number}
    steps = [f"step {number}" for number in sorted(named - shown_steps(text, told))]
    entries = " ".join(words for *_, words in ENTRY.findall(text))
    # Of several explanations, the run itself need show only one.
    missing = (
        [fault for fault, sign in SIGNS.items() if fault in reason and not re.search(sign, " ".join(entries.split()))]
        for reason in told.needs.split(", or else ")
    )
    return [*steps, *min(missing, key=len)]
