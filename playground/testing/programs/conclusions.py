"""What a rehearsal has concluded, for the user to see and to correct."""

from __future__ import annotations

from typing import NamedTuple

from playground.checks.evidence import Evidence, Remark


class Guess(NamedTuple):
    """An assumption about the programs. If it is wrong, these `checks` (if none: any) may fail without a fault."""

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
        """Add a guess. `clause` follows "We have guessed", and `remedy` follows "Otherwise"."""
        self.guesses.append(Guess(f"We have guessed {clause}. Otherwise, {remedy}.", checks))

    def notice(self, remark: Remark, forbids_a_pass: bool = False) -> None:
        noticed = Evidence(doubts=(remark,)) if forbids_a_pass else Evidence(remarks=(remark,))
        self.evidence = self.evidence.plus(noticed)
