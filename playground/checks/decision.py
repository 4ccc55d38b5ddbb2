"""The one rule by which every command decides: fail if a check has failed, and pass only with enough evidence."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, Literal, NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.evidence import Evidence, Remark
from playground.checks.holds import Verdict

Outcome = Literal["pass", "fail", "undecided"]
EXIT_CODES: dict[Outcome, int] = {"pass": 0, "fail": 1, "undecided": 3}
MARKS: dict[Outcome, str] = {"pass": "✓", "fail": "✗", "undecided": "?"}

NO_WORK = Remark("no-work", "no request succeeded")
NO_FAULT = Remark("no-fault", "faults were asked for, and none was injected")


class Decision(NamedTuple):
    """`gaps` say what the evidence lacks, the most telling first. Only an undecided outcome has any."""

    outcome: Outcome
    gaps: tuple[Remark, ...] = ()

    @property
    def exit_code(self) -> int:
        return EXIT_CODES[self.outcome]

    @property
    def verdict(self) -> Verdict:
        """The outcome as a check would state it, for a decision on several decisions."""
        return "unknown" if self.outcome == "undecided" else self.outcome

    @property
    def mark(self) -> str:
        return MARKS[self.outcome]

    @property
    def reason(self) -> str:
        """The first gap as a clause; empty if there is none."""
        return self.gaps[0].fact if self.gaps else ""

    def advice(self) -> list[str]:
        """The sentences that follow a headline with the `reason`: what to do about it, and the other gaps."""
        first = [replace(gap, fact=gap.advice, advice="").sentence for gap in self.gaps[:1] if gap.advice]
        return [*first, *(gap.sentence for gap in self.gaps[1:])]

    def facts(self) -> dict[str, Any]:
        """For JSON."""
        return {"verdict": self.outcome, "missing": [gap.facts() for gap in self.gaps]}


def decide(verdicts: Iterable[Verdict], evidence: Evidence | None = None) -> Decision:
    """The decision on the `verdicts` of checks or of whole runs, and on the sum of their evidence.

    `evidence` is None where none is demanded, as in a scenario that means to serve nothing.
    """
    found = set(verdicts)
    if "fail" in found:
        return Decision("fail")
    gaps = () if evidence is None else tuple(_gaps(evidence))
    if gaps or "unknown" in found:
        return Decision("undecided", gaps)
    return Decision("pass")


def _gaps(evidence: Evidence) -> Iterator[Remark]:
    yield from evidence.doubts
    if evidence.doubts and not evidence.runs:  # No run has ended, so what was not seen says nothing about the code.
        return
    if 2 * evidence.broken_off > evidence.runs:
        runs = f"{evidence.broken_off:,} of {counted(evidence.runs, 'run')}"
        fact = f"{runs} had to be broken off, because the servers never came to rest"
        yield Remark("broken-off", fact, "look for messages that answer each other for ever")
    unseen = [seen.if_never for seen in evidence.seen if seen.if_never is not None and not seen.times]
    yield from unseen
    if evidence.wants_work and not evidence.succeeded and not unseen:
        yield NO_WORK
    if evidence.wants_faults and not evidence.injected:
        yield NO_FAULT
