"""Renders a `RunReport` as Markdown, for `playground run --markdown`.

The document is meant to be pasted into a design review, so it explains its own terms, and has no terminal advice.
"""

from __future__ import annotations

from collections.abc import Sequence

from playground.io.markdown import Document
from playground.io.release import VERSION
from playground.runs.reports.holdings_table import holdings_tables, idle_notes
from playground.runs.reports.phase_table import NUMERIC, phase_blocks, phase_grid, phase_legend
from playground.runs.reports.report import RunReport
from playground.runs.reports.results import Results
from playground.runs.reports.sentences import tally
from playground.runs.reports.setup_lines import add_setup
from playground.status.words import as_sentence

TABLE_WIDTH = 140
"""The width in characters beyond which a table of nodes is turned, or reduced to its extremes."""


def as_markdown(reports: Sequence[RunReport], repeat: str = "") -> str:
    """Render the reports as one document. `repeat` is a sentence that replaces the command to reproduce a run."""
    document = Document()
    for report in reports:
        _add_answer(document, report)
        if report.result.setup:
            document.heading("Setup", level=3)
            add_setup(document, report.result.setup)
        _add_results(document, report)
        _add_causes(document, report)
        _add_assumptions(document, report)
        _add_reproduction(document, report, repeat)
    return document.text()


def _add_answer(document: Document, report: RunReport) -> None:
    result = report.result
    question = result.setup.question if result.setup else ""
    interruption = " (interrupted)" if result.interrupted else ""
    document.heading(f"{question or result.title}{interruption}", level=2)

    failures = [f"Failed: {entry.label}" for entry in report.checks if entry.label and entry.sign == "fail"]
    undecided = [f"Undecided: {entry.label}" for entry in report.checks if entry.sign == "unknown"]
    answer = [report.unserved, *failures, *undecided, *report.points, *report.headline]
    for paragraph in answer if any(answer) else [f"{tally(result)}."]:
        document.paragraph(paragraph)


def _add_results(document: Document, report: RunReport) -> None:
    document.heading("Results", level=3)
    results = report.results
    if results and results.shown_phases and results.overview.has_load:
        _add_phases(document, results)
    if summary := report.summary_table():
        (_, *services), *rows = summary
        document.table([("whole run", *services), *rows])
        document.paragraph("Client recovery is the time after which there was no outage and new requests were normal.")

    for table in holdings_tables(report.holdings, TABLE_WIDTH):
        document.table(table)
    if any(history.has_changed for history in report.holdings):
        document.paragraph("An arrow leads from the count before the first move to the count at the end.")
    document.bullets(idle_notes(report.holdings))

    for block in report.shown:
        document.paragraph(block.heading)
        if block.table:
            document.table(block.table)
        document.bullets(block.lines)
    _add_checks(document, report)


def _add_phases(document: Document, results: Results) -> None:
    blocks = phase_blocks(results.shown_phases, results.overview, verbose=False, is_compact=False)
    grid = phase_grid(blocks)
    document.table(grid, right_aligned=[column for column, heading in enumerate(grid[0]) if heading in NUMERIC])
    document.paragraph(phase_legend(blocks, results.overview))


def _add_checks(document: Document, report: RunReport) -> None:
    document.paragraph(f"Correctness checks: {tally(report.result).lower()}.")
    for entry in report.checks:
        document.outline([(f"{entry.label}{entry.summary}", entry.details)])
        if entry.drawing:
            document.code("\n".join(entry.drawing))
    if report.results is None:  # Without tables, these lines are all that there is on faults and requests.
        document.bullets(report.statistics)


def _add_causes(document: Document, report: RunReport) -> None:
    items: list[tuple[str, Sequence[str]]] = []
    if report.results:
        timeline = report.results.timeline
        for entry in timeline.entries:
            sentences = []
            for service, sentence in entry.lines_with_services():
                sentences.append(f"{service}: {sentence}" if service and not timeline.has_one_service else sentence)
            items.append((f"{entry.time}: {entry.first_line}", sentences))
        if timeline.omitted_faults:
            items.append((f"Faults with less impact that are not listed: {timeline.omitted_faults:,}.", ()))
    remarks = [*report.misread, *_joined(report.other_weaknesses), *_joined(report.accepted_weaknesses)]
    items += [(remark, ()) for remark in remarks]

    if items:
        document.heading("Causes", level=3)
        document.outline(items)


def _joined(lines: Sequence[str]) -> list[str]:
    """Append each indented line to the line that it continues."""
    items: list[str] = []
    for line in lines:
        if line.startswith(" ") and items:
            items[-1] += f" {line.strip()}"
        else:
            items.append(line)
    return items


def _add_assumptions(document: Document, report: RunReport) -> None:
    result = report.result
    items = [as_sentence(assumption.text) for assumption in report.assumptions]
    items += _joined(report.caveats)
    items.append(f"These results come from one simulated run (seed {result.seed}), not from a real cluster.")
    document.heading("Assumptions", level=3)
    document.bullets(items)


def _add_reproduction(document: Document, report: RunReport, repeat: str) -> None:
    result = report.result
    document.heading("Reproduce", level=3)
    if repeat:
        document.paragraph(repeat)
    elif result.typed:
        document.code(result.repeat, language="sh")
    document.paragraph(f"Cluster playground {VERSION}, run digest {result.digest}")
