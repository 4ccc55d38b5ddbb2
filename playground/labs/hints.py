"""Chooses the hint for a failure that the search has found, from what its trace shows.

A hint has two halves. The first names the steps with a fault that may have done harm, and asks the student to look at
them. The second is the lab's hint for the check that has failed, which lists the rules that guard it. Neither says what
the bug is, because a run cannot show that: a failure may need a restart only to depose a leader.
"""

from collections.abc import Iterator, Mapping, Sequence

from playground.experiments import DUPLICATE, LATE_MESSAGE, POWER_LOSS, RESTARTED, FailureDescription, ToldStep
from playground.text import join_with_and

AFTER_A_RESTART = "Compare what a server knew before with what it loads again."
AFTER_A_POWER_LOSS = "Save before you send, and put what belongs together into one save."
GENERAL_ADVICE = "Go back from the last step to the first in which a server does not do what the handout says."


def search_hint(told: FailureDescription, hints: Mapping[str, str], always: str = "") -> str:
    """`hints` are those of the lab's part, and `always` is its hint for any failure of the search."""
    faults = [
        *_about_restarts(told.steps, hints.get(RESTARTED, "")),
        *_about_duplicates(told.steps),
        *_about_late_messages(told.steps),
    ]
    rules = hints.get(told.check, "")
    if faults and rules:
        faults.append("The cause may also lie elsewhere.")
    return " ".join(filter(None, (*faults, rules, always))) or GENERAL_ADVICE


def _about_restarts(steps: Sequence[ToldStep], what_must_survive: str) -> Iterator[str]:
    restarts = [f"{step.node} restarts in step {step.number}" for step in steps if step.fault == RESTARTED]
    losses = [f"{step.node} loses a save in step {step.number}" for step in steps if step.fault == POWER_LOSS]
    if restarts or losses:
        yield f"{join_with_and([*restarts, *losses])}."
        yield AFTER_A_RESTART
        yield what_must_survive
    if losses:
        yield AFTER_A_POWER_LOSS


def _about_duplicates(steps: Sequence[ToldStep]) -> Iterator[str]:
    if step := next((step for step in steps if step.fault == DUPLICATE), None):
        yield f"In step {step.number}, {step.node} gets a message for the second time."
        yield "Check that nothing is counted or done twice."


def _about_late_messages(steps: Sequence[ToldStep]) -> Iterator[str]:
    """Most traces have late messages that do no harm. One is suspect only if it is out of date, and has an effect."""
    for step in steps:
        if step.fault not in (LATE_MESSAGE, DUPLICATE) or not step.changes or not step.sent_in:
            continue
        term = steps[step.sent_in - 1].term
        if term is not None and step.term is not None and term < step.term:
            yield f"In step {step.number}, {step.node} is in term {step.term}, and acts on a message of term {term}."
            yield "Check that a message of an earlier term changes nothing."
            return
        if _is_overtaken(step, steps):
            yield f"In step {step.number}, {step.node} acts on a message from {step.source} after a newer one."
            yield "Check that the older one undoes nothing."
            return


def _is_overtaken(late: ToldStep, steps: Sequence[ToldStep]) -> bool:
    on_its_link = (step for step in steps[: late.number - 1] if (step.source, step.node) == (late.source, late.node))
    return any(step.sent_in > late.sent_in for step in on_its_link)
