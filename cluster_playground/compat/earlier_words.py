"""Wording helpers of earlier releases whose successors take other arguments. `moved` points here."""

from cluster_playground.keywords import old_keywords
from playground.checks.verdict import with_guarantees
from playground.status import words

with_promises = old_keywords(promises="guarantees")(with_guarantees)


def counted(count: int, noun: str) -> str:
    """Like `algorithms.machine.counted`, but without a comma between the thousands."""
    return f"{count} {noun}{'' if count == 1 else 's'}"


as_sentence = old_keywords(clause="phrase")(words.as_sentence)
