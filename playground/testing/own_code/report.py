"""Tells the result of an examination: as lines for people, as JSON, and as JUnit. All three follow its one decision."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks.evidence import Evidence
from playground.debug.event_report import what_led
from playground.debug.reports.cases import Case, Suite
from playground.io.escaping import as_argument, visible
from playground.io.wording import listed
from playground.search.own_nodes import Failure
from playground.search.sweeps.progress import span
from playground.testing.own_code.examination import Examination
from playground.testing.programs.report import Row, cause_rows, failure_rows
from playground.testing.programs.search import Found

LONGEST_PASS = 8
"""Lines, with the opening. A pass has little to teach, and a long one hides what was not tried."""
WIDTH = 100
"""Columns that a list of faults may fill."""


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
    if examination.searched is None and not examination.sweep.tried:
        return [Row(f"? {name} is undecided: no run has come to its end.", "fault")]
    tried = _tried(examination)
    if decision.outcome == "pass":
        early = ", until Ctrl-C" if examination.is_interrupted else ""
        first = [Row(f"✓ {name} passes: no failure in {tried}{early}.", "success")]
    else:
        first = [Row(f"? {name} is undecided: {visible(decision.reason) or 'a check could not decide'}.", "fault")]
        first += [Row(f"  {visible(sentence)}") for sentence in decision.advice()]
        first += [Row(f"  No check failed in {tried}.")]
    # What qualifies the verdict is never left out. The counts take the room that is left.
    known = (Row(f"  {line}") for line in examination.sweep.outcomes.known_lines())
    rows = [*first, *_remark_rows(evidence), *known]
    counts = [Row(f"  {visible(line)}") for line in _count_lines(examination, verbose)]
    return [*rows, *counts[: None if verbose else max(1, LONGEST_PASS - printed - len(rows))]]


def _tried(examination: Examination) -> str:
    parts = []
    if examination.searched is not None:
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
    if sweep.flaky_seed is not None:
        yield Row(f"✗ Seed {sweep.flaky_seed} has failed once, and then passed.", "failure")
        firsts = (group.first for group in sweep.outcomes.groups.values())
        yield from (Row(f"  {first.complaint}") for first in firsts if first.seed == sweep.flaky_seed)
        yield Row("  The code depends on something besides its seed, such as the real clock or a file that changes.")


def closing_rows(examination: Examination, again: str) -> Iterator[Row]:
    """What follows the failures of a sweep. `again` is the command that has made it."""
    if examination.limits.keeps_going:
        yield from (Row(""), *cause_rows(examination.sweep))
    elif examination.plan.programs is not None:
        known = visible(as_argument(examination.sweep.found[0].cause))
        yield Row(f"To look for other failures, add --keep-going, or run: {again} --known {known}", "faint")


# ---------------------------------------------------------------- for programs that read it


def facts(examination: Examination, paths: Sequence[str]) -> dict[str, Any]:
    """For JSON. `paths` are the files of the failures, in their order."""
    failures = zip(_failures(examination), paths, strict=True)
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


def suite(examination: Examination, rows: Sequence[Row], repeat: str) -> Suite:
    """For JUnit: one case, whose text is the report in `rows`."""
    decision, name = examination.decision, examination.plan.name
    case = Case(name, decision.verdict, "\n".join(row.text for row in rows).strip(), repeat, examination.seconds)
    failures, errors = (int(decision.outcome == outcome) for outcome in ("fail", "undecided"))
    return Suite(name, 1, failures, errors, examination.seconds, [case])
