"""Formats the end of a walkthrough: the headline of the run's report, and the script's comparison."""

from collections.abc import Collection

from msgspec.structs import replace

from playground.experiments import Experiment, Variant
from playground.experiments.compare import ComparisonTable, comparison_sections
from playground.io import visible
from playground.model import Expect, ExpectFor, WaitUntil
from playground.report import GROUPS, CheckEntry, RunReport, closing_words, report_of
from playground.runner import needs_invariants
from playground.scripts.files import Design, Scenario, heading_of
from playground.teaching.lessons import Passage
from playground.text import plain_lines

COMPARED_SEEDS = 5
"""As in `playground run`, so that both give the same table."""
TABLE_WIDTH = 76
"""The columns of text on the smallest screen."""


def verdict_of(report: RunReport) -> Passage:
    """Return the outcome of the run in one paragraph."""
    result = report.result
    if result.outcome == "pass":
        return Passage(
            "ask" if report.is_degraded else "good", visible(closing_words(result, verbose=True)), "Verdict:"
        )
    failed = map(describe_failure, failed_checks(report))
    return Passage("bad", "; ".join(failed), "Undecided:" if result.is_undecided else "Failed:", is_literal=True)


def failed_checks(report: RunReport) -> list[CheckEntry]:
    """Return the checks and steps that keep the run from passing."""
    return [entry for entry in report.checks if entry.label and entry.sign in ("fail", "unknown")]


def describe_failure(entry: CheckEntry) -> str:
    """Format a failed check or step with its first detail."""
    heading = entry.label + entry.summary
    return visible(f"{heading} ({entry.details[0]})" if entry.details else heading)


def report_on(services: Collection[str], report: RunReport) -> RunReport:
    """Return the report for a reader who has seen only these services. It keeps every check that fails the run."""
    result = report.result
    hidden = result.figures.keys() - set(services)
    if not hidden:
        return report
    checks = tuple(check for check in result.checks if check.service not in hidden or check.verdict != "pass")
    by_design = tuple(finding for finding in result.by_design if finding.service not in hidden)
    return report_of(replace(result, checks=checks, by_design=by_design, background=tuple(sorted(hidden))))


def summary_slides(report: RunReport) -> tuple[tuple[Passage, ...], ...]:
    """Return the slide with the report's headline, which stands below the verdict; none if it has no headline."""
    headline = visible(" ".join((*report.points, *report.headline)))
    return ((Passage("muted", headline, "Result:", is_literal=True),),) if headline else ()


def has_expectations(scenario: Scenario) -> bool:
    """Return whether any step of the script states a condition that can fail the run."""
    return any(isinstance(line.step, Expect | ExpectFor | WaitUntil) for line in scenario.lines)


def comparison_slide(variants: dict[Design, Scenario], first_seed: int) -> tuple[Passage, ...]:
    """Run each configuration under the same seeds, and return the table that compares them."""
    seeds = range(first_seed, first_seed + COMPARED_SEEDS)
    is_lean = not any(map(needs_invariants, variants.values()))
    lean = [Variant(heading_of(design), replace(scenario, is_lean=is_lean)) for design, scenario in variants.items()]
    columns = Experiment(lean, seeds, covers_faults=True).run()

    has_goal = has_expectations(next(iter(variants.values())))
    table = ComparisonTable(columns, shows_verdicts=has_goal, designs=list(variants), with_impact=True)
    heading = Passage("ask", f"{len(columns)} configurations, with {len(seeds)} seeds each", "Comparison:")
    sections = [section for section in comparison_sections(table) if section.heading != GROUPS]
    return heading, Passage("table", "\n".join(plain_lines(sections, TABLE_WIDTH)))
