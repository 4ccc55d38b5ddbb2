"""The options of a check of a history, and its result."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

import msgspec

from playground.checks.drawing import Proof, proof_text
from playground.checks.histories.history import Operation
from playground.checks.holds import Holds
from playground.checks.search import LOOK_AT_THE_CLOCK, never


class OutOfTime(Exception):
    """Raised inside a model when `Terms.expired` says so. The history then has no verdict."""


class Terms(msgspec.Struct, frozen=True):
    """The options with which a history is checked.

    `initial` is the JSON value that registers and counters start with. `assume` has what may be assumed about the order
    of versions. A search stops when `expired` returns True, or after `steps`; None is its own limit. `fail_fast` stops
    at the first key with a violation, and without `explain` a proof may be left out.
    """

    initial: Any = msgspec.UNSET
    is_from_jepsen: bool = False
    """Whether the file may follow the habits of Knossos and Porcupine, whose registers start as 0 and as ""."""
    ignore_nil_reads: bool = False
    consistency: str | None = None
    assume: tuple[str, ...] = ()
    expired: Callable[[], bool] = never
    steps: float | None = None
    fail_fast: bool = False
    explain: bool = True
    total_amount: int | None = None
    allow_negative_balances: bool = False
    accounts: tuple[str, ...] = ()
    """The accounts of a bank, if they are known."""
    ignore_write_results: bool = False
    doubts_refusals: bool = False
    """Whether a refused cas may merely have failed."""
    lacks_marks: bool = False
    """Whether the format has no place to mark the final reads."""

    def in_time[T](self, items: Iterable[T]) -> Iterator[T]:
        """The items of a long loop. Raises OutOfTime."""
        return iter(items) if self.expired is never else self._until_expired(items)

    def _until_expired[T](self, items: Iterable[T]) -> Iterator[T]:
        for count, item in enumerate(items):
            if count % LOOK_AT_THE_CLOCK == 0 and self.expired():
                raise OutOfTime
            yield item


class Guess(NamedTuple):
    """Something that the history does not state, and that decides the verdict.

    `clause` can follow "if". `otherwise` is the verdict without the guess, and `advice` names the option that settles
    it.
    """

    clause: str
    otherwise: Holds
    advice: str


class HistoryResult(msgspec.Struct):
    """Whether a history keeps what its model promises; None if that could not be decided.

    `notes` are sentences about what was assumed and what else was found, and `facts` are further results for programs.
    The caller of a model fills in `model`, `headline` and `history`.
    """

    holds: Holds
    proofs: list[Proof] = []
    notes: list[str] = []
    facts: dict[str, Any] = {}
    verdict: str = ""
    """The first words of the headline, if they are not the model's usual ones."""
    model: str = ""
    headline: str = ""
    keys: int = 0
    history: list[Operation] = []
    """The operations as the model saw them."""
    guess: Guess | None = None
    vacuous: str = ""
    """Why there was nothing to check, as a clause; empty if there was something."""

    def text(self) -> str:
        """The headline, the notes, and each proof with its drawing."""
        head = "\n".join((self.headline, *(f"  {note}" for note in self.notes)))
        return "\n\n".join((head, *map(proof_text, self.proofs)))


def from_proofs(proofs: Iterable[Proof], *notes: str) -> HistoryResult:
    """The result of a model that always decides. It keeps the first proof of each anomaly, and counts the others."""
    first: dict[str, Proof] = {}
    counts: dict[str, int] = {}
    for proof in proofs:
        first.setdefault(proof.anomaly, proof)
        counts[proof.anomaly] = counts.get(proof.anomaly, 0) + 1
    more = [f"{name} occurs {count:,} times; the first is shown." for name, count in counts.items() if count > 1]
    return HistoryResult(not first, list(first.values()), [*notes, *more])
