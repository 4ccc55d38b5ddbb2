"""Tells the result of an examination: as lines for people, as JSON, and as JUnit. All three follow its one decision."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks.decision import Decision, decide
from playground.checks.evidence import Evidence, Remark
from playground.debug.event_report import what_led
from playground.debug.reports.cases import Case, Suite
from playground.io.deadline import OUT_OF_TIME
from playground.io.escaping import as_argument, visible
from playground.io.wording import listed
from playground.search.own_nodes import Failure
from playground.search.sweeps.progress import span
from playground.testing.own_code.examination import Examination, Limits
from playground.testing.programs.report import Row, cause_rows, failure_rows
from playground.testing.programs.search import Found

LONGEST_PASS = 8
"""Lines, with the opening. A pass has little to teach, and a long one hides what was not tried."""
WIDTH = 100
"""Columns that a list of faults may fill."""
NO_RUN = Remark("no-run", "no run has come to its end")


def opening_rows(opening: Sequence[str]) -> list[Row]:
    return [Row(f"  {line}") if place else Row(line, "heading") for place, line in enumerate(opening)]


def search_text(examination: Examination, verbose: bool = False) -> str:
    """The result of an examination that has had only the fast search."""
    failure = examination.failure
    rows = story_rows(examination, failure, verbose) if failure else verdict_rows(examination, verbose)
    return "\n".join(row.text for row in rows)


# ---------------------------------------------------------------- a failure


def story_rows(examination: Examination, failure: Failure, unfolded: bool) -> Iterator[Row]:
    """A failure of the fast search."""
    size = f"{counted(failure.steps, 'step')} on {counted(failure.servers, 'server')}"
    story = failure.unfolded if unfolded else failure.story
    more = "" if story == failure.unfolded else " (-v unfolds the story)"
    yield Row(f"✗ {visible(examination.plan.name)} fails {failure.check}, in {size}{more}", "failure")
    yield from _question_rows(examination)
    yield from map(Row, story)
    if failure.is_hurried:
        advice = examination.limits.more_time
        yield Row(f"The time limit has stopped the shrinking, so fewer steps may do; {advice}", "faint")
    yield from _remark_rows(examination.evidence)


def seed_rows(examination: Examination, found: Found, path: str) -> Iterator[Row]:
    """A failure of the sweep, which is saved at `path` unless that is empty."""
    plan, smallest = examination.plan, found.smallest
    if plan.programs is not None:
        yield from failure_rows(found.first, smallest, path, plan.programs.guesses)
        return
    headline, *faults = failure_rows(found.first, smallest, "")
    yield from (headline, *_question_rows(examination), *faults, Row(""))
    yield from map(Row, what_led(smallest.run, (smallest.check,)))
    yield from _remark_rows(examination.evidence)
    if path:
        yield Row(f"To repeat it: playground run {as_argument(path)} --node {as_argument(plan.name)}")
        yield Row(f"To watch it: playground play {as_argument(path)} --node {as_argument(plan.name)}")


def _question_rows(examination: Examination) -> Iterator[Row]:
    if examination.plan.question is not None and not examination.fails_alone:
        yield Row(f"  {examination.plan.question.sentence}", "fault")


def _remark_rows(evidence: Evidence) -> list[Row]:
    return [Row(f"  {visible(remark.sentence)}", "fault") for remark in evidence.remarks]


# ---------------------------------------------------------------- no failure to show


def verdict_rows(examination: Examination, verbose: bool = False, printed: int = 0) -> list[Row]:
    """The end of an examination that has no story to tell. `printed` counts the lines that have come before it."""
    decision, evidence, name = examination.decision, examination.evidence, visible(examination.plan.name)
    if decision.outcome == "fail":
        held = (Row(f"  {line}") for line in _hoped_lines(examination))
        return [*_unrepeated_rows(examination), *held, *_remark_rows(evidence)]
    if not evidence.steps and not examination.sweep.tried:
        return _undecided_rows(name, Decision("undecided", evidence.doubts or (NO_RUN,)))
    tried = _tried(examination)
    if decision.outcome == "pass":
        early = ", until Ctrl-C" if examination.is_interrupted else ""
        first = [Row(f"✓ {name} passes: no failure in {tried}{early}.", "success")]
    else:
        first = [*_undecided_rows(name, decision), Row(f"  No check failed in {tried}.")]
    # What qualifies the verdict is never left out. The counts take the room that is left.
    known = (Row(f"  {line}") for line in examination.sweep.outcomes.known_lines())
    rows = [*first, *_remark_rows(evidence), *known]
    counts = [Row(f"  {visible(line)}") for line in _count_lines(examination, verbose)]
    return [*rows, *counts[: None if verbose else max(1, LONGEST_PASS - printed - len(rows))]]


def _undecided_rows(name: str, decision: Decision) -> list[Row]:
    reason = visible(decision.reason) or "a check could not decide"
    advice = (Row(f"  {visible(sentence)}") for sentence in decision.advice())
    return [Row(f"? {name} is undecided: {reason}.", "fault"), *advice]


def _tried(examination: Examination) -> str:
    parts = []
    if examination.searched is not None and examination.searched.steps:
        parts.append(f"{counted(examination.searched.steps, 'step')} of short random runs")
    if seeds := examination.sweep.tried:
        parts.append(f"{counted(seeds, 'seed')} ({span(examination.sweep.outcomes.virtual_time / SECOND)} simulated)")
    return listed(parts)


def _count_lines(examination: Examination, verbose: bool) -> Iterator[str]:
    evidence = examination.evidence
    yield from _hoped_lines(examination)
    yield from evidence.seen_lines() or evidence.work_lines()
    counts = [f"{kind} {times:,}" for kind, times in evidence.injected.items()]
    yield _fitted("faults injected", counts or ["none"], verbose)
    if evidence.never:
        yield _fitted("never injected", evidence.never, verbose)


def _hoped_lines(examination: Examination) -> list[str]:
    hoped = examination.sweep.outcomes.sometimes.items()
    return [f"{visible(condition)} was true in {counted(runs, 'run')}." for condition, runs in hoped if runs]


def _fitted(label: str, parts: Sequence[str], verbose: bool) -> str:
    shown = list(parts)
    while not verbose and shown[1:] and len(f"{label}: {', '.join(shown)}") > WIDTH - len("  and 99 more"):
        shown.pop()
    left_out = len(parts) - len(shown)
    return f"{label}: {', '.join(shown)}{f' and {left_out} more' if left_out else ''}"


def _unrepeated_rows(examination: Examination) -> Iterator[Row]:
    """The failures that have no small run to show."""
    sweep = examination.sweep
    for condition in sweep.never_true:
        yield Row(f"✗ {visible(condition)} was true in no run.", "failure")
    yield from _untold_rows(examination)
    if sweep.flaky_seed is not None:
        yield Row(f"✗ Seed {sweep.flaky_seed} has failed once, and then passed.", "failure")
        firsts = (group.first for group in sweep.outcomes.groups.values())
        yield from (Row(f"  {first.complaint}") for first in firsts if first.seed == sweep.flaky_seed)
        yield Row("  The code depends on something besides its seed, such as the real clock or a file that changes.")


def _untold_rows(examination: Examination) -> Iterator[Row]:
    if (result := examination.sweep.untold) is not None:
        yield Row(f"✗ {visible(examination.plan.name)} fails under seed {result.seed}.", "failure")
        yield Row(f"  {result.complaint}")
        yield Row(f"  There was no time to repeat and shrink it; {examination.limits.more_time}")


def closing_rows(examination: Examination, again: str) -> Iterator[Row]:
    """What follows the failures of a sweep. `again` is the command that has made it."""
    yield from _untold_rows(examination)
    if examination.limits.keeps_going:
        yield from (Row(""), *cause_rows(examination.sweep))
    elif examination.plan.programs is not None:
        known = visible(as_argument(examination.sweep.found[0].cause))
        yield Row(f"To look for other failures, add --keep-going, or run: {again} --known {known}", "faint")


# ---------------------------------------------------------------- for programs that read it


def facts(examination: Examination, paths: Sequence[str]) -> dict[str, Any]:
    """For JSON. `paths` are the files of the failures, in their order; an untold one has none."""
    failures = zip(_failures(examination), (*paths, ""), strict=False)
    return {
        "code": examination.plan.name,
        **examination.decision.facts(),
        "concluded": examination.plan.opening,
        "interrupted": examination.is_interrupted,
        "steps": examination.evidence.steps,
        "seeds": examination.sweep.tried,
        "wall_seconds": round(examination.seconds, 3),
        "tried": examination.evidence.facts(),
        "failures": [failure | {"saved": path} for failure, path in failures],
    }


def _failures(examination: Examination) -> Iterator[dict[str, Any]]:
    if (failure := examination.failure) is not None:
        yield {"check": failure.check, "violation": failure.sentence, "story": failure.unfolded}
    for found in examination.sweep.found:
        check, story = found.smallest.check, [row.text for row in seed_rows(examination, found, "")]
        violation = check.violations[0].sentence if check.violations else check.detail
        yield {"check": check.name, "violation": violation, "story": story, "seed": found.first.run.seed}
    if (result := examination.sweep.untold) is not None:
        name = result.checks.partition(" ")[0]
        yield {"check": name, "violation": result.complaint, "story": [], "seed": result.seed}


def suite(examination: Examination, rows: Sequence[Row], repeat: str) -> Suite:
    """For JUnit: one case, whose text is the report in `rows`."""
    return _suite(examination.plan.name, examination.decision, rows, repeat, examination.seconds)


def _suite(name: str, decision: Decision, rows: Sequence[Row], repeat: str, seconds: float) -> Suite:
    case = Case(name, decision.verdict, "\n".join(row.text for row in rows).strip(), repeat, seconds)
    failures, errors = (int(decision.outcome == outcome) for outcome in ("fail", "undecided"))
    return Suite(name, 1, failures, errors, seconds, [case])


# ---------------------------------------------------------------- no examination


class Unrehearsed:
    """The result, in all three forms, for code whose rehearsal has taken all the time."""

    def __init__(self, name: str, limits: Limits) -> None:
        self._name, self._seconds = name, limits.sweep_time
        fact = f"its runs without faults have not ended in {span(self._seconds)}"
        self._evidence = Evidence(doubts=(Remark(OUT_OF_TIME, fact, limits.more_time),))
        self.decision = decide((), self._evidence)
        self.rows = _undecided_rows(visible(name), self.decision)

    def facts(self) -> dict[str, Any]:
        """The same fields as for an examination."""
        nothing = {"concluded": [], "interrupted": False, "steps": 0, "seeds": 0, "wall_seconds": self._seconds}
        return {"code": self._name, **self.decision.facts(), **nothing, "tried": self._evidence.facts(), "failures": []}

    def suite(self, repeat: str) -> Suite:
        return _suite(self._name, self.decision, self.rows, repeat, self._seconds)
