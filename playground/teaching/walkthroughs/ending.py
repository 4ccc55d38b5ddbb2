"""Formats the end of a walkthrough: the headline of the run's report, and the script's comparison."""

from collections.abc import Iterator

from msgspec.structs import replace

from playground.experiments import Experiment, Variant
from playground.experiments.compare import ComparisonTable, comparison_sections
from playground.io import visible
from playground.model import Expect, ExpectFor, WaitUntil
from playground.report import GROUPS, CheckEntry, RunReport, closing_words
from playground.runner import needs_invariants
from playground.scripts.files import Design, Scenario, heading_of
from playground.teaching.lessons import Passage
from playground.text import plain_lines

COMPARED_SEEDS = 5
"""As in `playground run`, so that both give the same table."""
TABLE_WIDTH = 76
"""The columns of text on the smallest screen."""


def verdict_of(report: RunReport) -> Passage:
    """Return the outcome of the run in one line."""
    result = report.result
    if result.outcome == "pass":
        return Passage(
            "ask" if report.is_degraded else "good", visible(closing_words(result, verbose=True)), "Verdict:"
        )
    failed = [visible(entry.label) for entry in failed_checks(report)]
    return Passage("bad", "; ".join(failed), "Undecided:" if result.is_undecided else "Failed:", is_literal=True)


def failed_checks(report: RunReport) -> list[CheckEntry]:
    """Return the checks and steps that keep the run from passing."""
    return [entry for entry in report.checks if entry.label and entry.sign in ("fail", "unknown")]


def describe_failure(entry: CheckEntry) -> str:
    """Format a failed check or step with its first detail."""
    heading = entry.label + entry.summary
    return visible(f"{heading} ({entry.details[0]})" if entry.details else heading)


def result_slides(report: RunReport) -> Iterator[tuple[Passage, ...]]:
    """Yield a slide for each failure and for each paragraph of the headline."""
    for entry in failed_checks(report):
        label = "Failed:" if entry.sign == "fail" else "Undecided:"
        yield (Passage("bad", describe_failure(entry), label, is_literal=True),)

    paragraphs = [*report.points, *report.headline]
    if not paragraphs and report.result.outcome == "pass":
        paragraphs = [closing_words(report.result, verbose=True)]
    for paragraph in paragraphs:
        yield (Passage("ask", visible(paragraph), "Result:", is_literal=True),)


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
