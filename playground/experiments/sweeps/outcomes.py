"""Sums up the runs of one scenario in a sweep: what they have tried, and their failures by cause."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import Decision, Evidence, Verdict, decide
from playground.experiments.causes import new_causes
from playground.experiments.sweeps.batch import SeedResult
from playground.io import visible
from playground.record import DesignFinding
from playground.report import Spread, plain, sweep_rows
from playground.runner import refuse_gap
from playground.text import table_lines

TABLE_WIDTH = 78
MOST_CAUSES = 1_000
"""Further ones are counted together. A program can make up names of promises without end."""


@dataclass
class Group:
    """The runs that have failed for one cause. `first` has the lowest seed."""

    first: SeedResult
    runs: int = 0


class Outcomes:
    """A failure whose cause contains one of the `known` texts is counted, and otherwise treated as a pass.

    `products` has the real system that a service imitates, which the text shows in place of its name.
    """

    def __init__(self, known: Sequence[str] = (), products: Mapping[str, str] | None = None) -> None:
        self._products = products or {}
        self._known = known
        self.evidence = Evidence()
        self.verdicts: set[Verdict] = set()
        """The verdicts of the runs that have not passed."""
        self.virtual_time = 0
        self.groups: dict[str, Group] = {}
        """By cause."""
        self.known = Counter[str]()
        """By cause: the runs that have failed for known causes only."""
        self.known_checks: set[str] = set()
        """The checks that have failed in those runs."""
        self.sometimes = Counter[str]()
        """In how many runs each condition has been true."""
        self._spread = Spread()
        self._by_design: dict[tuple[str, str], DesignFinding] = {}
        """By service and explanation, each with the checks that it has broken in any run, and the harm of all runs."""

    def cause(self, result: SeedResult) -> str:
        """The most telling cause of a run that is not known; empty if there is none.

        Raises BadInput if a gap in the simulator may be behind it.
        """
        causes = result.details.causes or ([result.complaint.partition("\n")[0]] if result.verdict != "pass" else [])
        if cause := next(iter(new_causes(causes, self._known)), ""):
            refuse_gap(result.details.gap, f"seed {result.seed} has failed")
        return cause

    def add(self, result: SeedResult) -> SeedResult:
        """Count a run. Returns it as a pass if all its failures are known."""
        details = result.details
        self.evidence = self.evidence.plus(details.evidence)
        self.virtual_time += details.virtual_time
        self.sometimes.update({name: int(held) for name, held in details.sometimes})
        self._spread.add(details.figures, result.seed, result.repeat)
        for finding in details.by_design:
            key = finding.service, finding.explanation
            earlier = self._by_design.get(key, replace(finding, harm={}))
            checks = {*finding.checks, *earlier.checks}
            unaccepted = {*finding.unaccepted, *earlier.unaccepted}
            harm = Counter(earlier.harm) + Counter(finding.harm)
            self._by_design[key] = replace(
                finding,
                checks=tuple(sorted(checks)),
                harm=dict(sorted(harm.items())),
                first_cause="",
                is_accepted=not unaccepted,
                tolerated=tuple(sorted(checks - unaccepted)) if unaccepted else (),
            )
        if cause := self.cause(result):
            is_listed = cause in self.groups or len(self.groups) < MOST_CAUSES
            group = self.groups.setdefault(cause if is_listed else "other causes", Group(result))
            self.verdicts.add("unknown" if details.is_undecided else "fail")
            group.first = min(group.first, result, key=lambda run: run.seed)
            group.runs = group.runs + 1
            return result
        if result.verdict != "pass":
            self.known[next(iter(details.causes), result.complaint.partition("\n")[0])] += 1
            self.known_checks.update(result.checks.split())
        return result._replace(verdict="pass")

    @property
    def decision(self) -> Decision:
        """The decision on all runs so far. A condition that should hold sometimes is the caller's to look at."""
        return decide(self.verdicts, self.evidence)

    def lines(self, is_brief: bool = False) -> Iterator[str]:
        """Yield the lines below a report's headline. A brief report only counts the faults that were not injected."""
        yield from self.decision.advice()
        for cause, group in self._by_frequency():
            yield _describe_group(cause, group)
        yield from self.known_lines()
        if figures := self._spread.facts():
            yield "Each metric shows the median and the worst value, with the seed (#) of the worst run."
            named = {self._products.get(service, service): spreads for service, spreads in figures.items()}
            yield from table_lines(sweep_rows(named), TABLE_WIDTH)
        for key in sorted(self._by_design):
            yield from self._by_design[key].lines()
        yield from self.evidence.lines(is_brief)

    def known_lines(self) -> Iterator[str]:
        for cause, runs in self.known.most_common():
            yield f"{counted(runs, 'seed')} failed with a known cause and counted as passed: {visible(cause)}"

    def facts(self) -> dict[str, Any]:
        """For JSON."""
        causes = [
            {"cause": cause, "runs": group.runs, "first_seed": group.first.seed, "repeat": group.first.repeat}
            for cause, group in self._by_frequency()
        ]
        decision = self.decision
        tried = {"tried": self.evidence.facts(), "causes": causes, "known": dict(self.known)}
        tried["figures"] = self._spread.facts()
        tried["by_design"] = [plain(self._by_design[key]) for key in sorted(self._by_design)]
        return {**tried, "empty": decision.reason, **decision.facts()}

    def _by_frequency(self) -> list[tuple[str, Group]]:
        return sorted(self.groups.items(), key=lambda pair: (-pair[1].runs, pair[1].first.seed))


def _describe_group(cause: str, group: Group) -> str:
    """Report how many seeds did not pass for one cause, and how to reproduce the first."""
    is_one = group.runs == 1
    outcome = "failed"
    if group.first.details.is_undecided:
        outcome = "was undecided" if is_one else "were undecided"
    which = "it" if is_one else "the first"
    seeds = counted(group.runs, "seed")
    return f"{seeds} {outcome} with the cause `{visible(cause)}`. To reproduce {which}: {group.first.repeat}"
