"""Decides whether a run, or a set of runs, passes. Every command uses this one rule.

`decide` takes the *verdicts* of the checks, and the *evidence*: counts of what the runs have exercised, such as
successful requests and injected faults. The outcome is one of three:

    fail       a check has failed
    undecided  none has failed, but a verdict is unknown, or the evidence has a gap
    pass       all checks pass, and the evidence is sufficient

A *gap* is something that a pass needs and no run has shown. Without that rule, a cluster that never answers a request
would pass every safety check.
"""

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
NO_FAULT = Remark("no-fault", "faults were requested, but none were injected")
NO_PROPERTY = Remark(
    "no-property",
    "no properties were checked",
    'add an "expect" step, or a setting such as program.progress, program.ends or program.never; '
    'to check only for crashes, set expect.may_fail to ["exercised"]',
)


class Decision(NamedTuple):
    """The outcome of a run or a set of runs, and the reasons if it is undecided."""

    outcome: Outcome
    gaps: tuple[Remark, ...] = ()
    """What the evidence lacks, the most important first. Only an undecided outcome has any."""

    @property
    def exit_code(self) -> int:
        """The exit code of a command that ends with this decision."""
        return EXIT_CODES[self.outcome]

    @property
    def verdict(self) -> Verdict:
        """The outcome as a check's verdict, so that `decide` can combine several decisions."""
        return "unknown" if self.outcome == "undecided" else self.outcome

    @property
    def mark(self) -> str:
        """The symbol that reports print for the outcome."""
        return MARKS[self.outcome]

    @property
    def reason(self) -> str:
        """The most important gap, as a clause for a headline. It is empty if there is no gap."""
        return self.gaps[0].fact if self.gaps else ""

    def advice(self) -> list[str]:
        """Return the sentences that follow a headline with the `reason`: what to do about it, then the other gaps."""
        if not self.gaps:
            return []

        main_gap, *other_gaps = self.gaps
        sentences = []
        if main_gap.advice:
            # The headline has stated the fact, so the advice becomes a sentence of its own.
            advice_alone = replace(main_gap, fact=main_gap.advice, advice="")
            sentences.append(advice_alone.sentence)
        sentences += [gap.sentence for gap in other_gaps]
        return sentences

    def facts(self) -> dict[str, Any]:
        """Return the decision as fields of a JSON report."""
        return {"verdict": self.outcome, "missing": [gap.facts() for gap in self.gaps]}


def decide(verdicts: Iterable[Verdict], evidence: Evidence | None = None) -> Decision:
    """Combine the `verdicts` of checks or of whole runs, and the sum of their `evidence`, into one decision.

    Pass None for `evidence` where none is required, as in a scenario that is meant to serve no request.
    """
    distinct_verdicts = set(verdicts)
    if "fail" in distinct_verdicts:
        return Decision("fail")

    gaps = () if evidence is None else tuple(_gaps_in(evidence))
    if gaps or "unknown" in distinct_verdicts:
        return Decision("undecided", gaps)
    return Decision("pass")


def _gaps_in(evidence: Evidence) -> Iterator[Remark]:
    """Yield each reason why the evidence is not enough for a pass, the most important first."""
    yield from evidence.doubts
    if evidence.doubts and not evidence.runs:
        # No run has ended, so what was not seen says nothing about the code.
        return

    most_were_broken_off = 2 * evidence.broken_off > evidence.runs
    if most_were_broken_off:
        yield _broken_off_gap(evidence)

    never_seen = [seen.if_never for seen in evidence.seen if seen.if_never is not None and not seen.times]
    yield from never_seen

    # A check's own remark, such as "no write ever succeeded", is more precise than the general one.
    if evidence.wants_work and not evidence.succeeded and not never_seen:
        yield NO_WORK
    if evidence.wants_faults and not evidence.injected:
        yield NO_FAULT
    if evidence.wants_property and not evidence.has_property:
        yield NO_PROPERTY


def _broken_off_gap(evidence: Evidence) -> Remark:
    """Describe the runs that were given up before their end, and so were never checked."""
    runs = f"{evidence.broken_off:,} of {counted(evidence.runs, 'run')}"
    fact = f"{runs} had to be aborted because the servers never became idle"
    return Remark("broken-off", fact, "look for messages that trigger each other in an endless loop")
