"""What a rehearsal has concluded, for the user to see and to correct."""

from __future__ import annotations

from playground.checks.evidence import Evidence, Remark


class Conclusions:
    """Collects sentences for the opening of a report, our guesses, and what qualifies a pass."""

    def __init__(self) -> None:
        self.sentences: list[str] = []
        self.guesses: list[str] = []
        self.evidence = Evidence()

    def tell(self, sentence: str) -> None:
        self.sentences.append(sentence)

    def guess(self, clause: str, option: str) -> None:
        """`clause` follows "We have guessed", and `option` overrides it."""
        self.guesses.append(f"We have guessed {clause}. Otherwise, give {option}.")

    def notice(self, remark: Remark, forbids_a_pass: bool = False) -> None:
        self.evidence = self.evidence.plus(
            Evidence(doubts=(remark,)) if forbids_a_pass else Evidence(remarks=(remark,))
        )
