"""What a rehearsal has concluded, for the user to see and to correct."""

from __future__ import annotations

from typing import NamedTuple

from playground.checks.evidence import Evidence, Remark


class Guess(NamedTuple):
    """If it is wrong, one of these `checks` may fail without any fault; none stands for all."""

    sentence: str
    checks: tuple[str, ...]


class Conclusions:
    """Collects sentences for the opening of a report, our guesses, and what qualifies a pass."""

    def __init__(self) -> None:
        self.sentences: list[str] = []
        self.guesses: list[Guess] = []
        self.evidence = Evidence()

    def tell(self, sentence: str) -> None:
        self.sentences.append(sentence)

    def guess(self, clause: str, remedy: str, *checks: str) -> None:
        """`clause` follows "We have guessed"."""
        self.guesses.append(Guess(f"We have guessed {clause}. Otherwise, {remedy}.", checks))

    def notice(self, remark: Remark, forbids_a_pass: bool = False) -> None:
        self.evidence = self.evidence.plus(
            Evidence(doubts=(remark,)) if forbids_a_pass else Evidence(remarks=(remark,))
        )
