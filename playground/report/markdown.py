"""Renders a `RunReport` as Markdown, for `playground run --markdown`.

The document is meant to be pasted into a design review, so it explains its own terms, and has no terminal advice.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from itertools import pairwise

from algorithms.units import SECOND
from playground.io.release import VERSION
from playground.record.account import Kind
from playground.record.words.labels import measure_of
from playground.report.holdings_table import holdings_tables, idle_notes
from playground.report.lanes import as_text, paint_lanes
from playground.report.outage_table import OUTAGE_LEGEND
from playground.report.phase_table import (
    MIN_REQUESTS_FOR_P99,
    NUMERIC,
    PhaseBlock,
    phase_blocks,
    phase_grid,
    phase_legend,
)
from playground.report.report import RunReport
from playground.report.results import Results
from playground.report.sentences import idle_lines, tally
from playground.report.setup_lines import add_setup
from playground.scripts.steps.state import LONGEST_WAIT
from playground.text.markdown import Document
from playground.text.phrases import as_sentence, lasting
from playground.text.values import join_with_and

TABLE_WIDTH = 140
"""The width in characters beyond which a table of nodes is turned, or reduced to its extremes."""
LANES_WIDTH = 80


def as_markdown(reports: Sequence[RunReport], repeat: str = "") -> str:
    """Render the reports as one document. `repeat` is a sentence that replaces the command to reproduce a run."""
    document = Document()
    for report in reports:
        _add_answer(document, report)
        if report.result.setup:
            document.heading("Setup", level=3)
            add_setup(document, report.result.setup)
            document.paragraph(_script_delays(report))
        _add_results(document, report)
        _add_causes(document, report)
        _add_assumptions(document, report)
        _add_reproduction(document, report, repeat)
        if report.results:
            _add_breakdown(document, report.results)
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


def _script_delays(report: RunReport) -> str:
    """Explain why the steps ran later than the script's `wait` lines suggest; empty if they did not."""
    moments = report.result.account.moments if report.result.account else ()
    for moment, following in pairwise(moments):
        if moment.kind is Kind.REQUEST and moment.reply:
            wait = min(moment.reply.took, LONGEST_WAIT)
            if SECOND <= wait <= following.at - moment.at:
                return f"After a request, the script waits up to {lasting(LONGEST_WAIT)} for the response."
    return ""


def _add_results(document: Document, report: RunReport) -> None:
    document.heading("Results", level=3)
    results = report.results
    if results and results.shown_phases and results.overview.has_load:
        _add_phases(document, results)
    if summary := report.summary_table():
        (_, *services), *rows = summary
        document.table([("whole run", *services), *rows])
        document.paragraph(_summary_legend([label for label, *_ in rows]))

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


def _summary_legend(labels: Collection[str]) -> str:
    sentences = ["Latency is normal again once no new request is slow, and the median is no longer clearly higher."]
    if measure_of("ceiling").label in labels:
        sentences.append("The saturation point is the request rate at which one of the final servers would be full.")
        sentences.append("Throughput is the number of successful requests per second, averaged over the whole run.")
    return " ".join(sentences)


def _add_phases(document: Document, results: Results) -> None:
    blocks = _blocks(results, verbose=False)
    _add_phase_table(document, phase_grid(blocks))
    legend = phase_legend(blocks, results.overview)
    if any(phase.steady_states for phase in results.shown_phases):
        legend += ' An "after" row has the requests after the phase\'s last outage, overload, rebalance or failure.'
    document.paragraph(legend)


def _add_breakdown(document: Document, results: Results) -> None:
    """Add the rows of all clients and kinds of request for the affected services, even if they are alike."""
    rows = [row for phase in results.shown_phases if not phase.is_baseline for row in phase.rows]
    affected = {row.service for row in rows if not row.is_unaffected}
    if any(row.service in affected and not row.is_total and not row.differs for row in rows):
        document.heading("Appendix: requests by client and type", level=3)
        blocks = _blocks(results, verbose=True, services=affected)
        _add_phase_table(document, phase_grid(blocks, with_outages=False))  # Outages are not measured for each row.
        document.paragraph(f"p99 needs at least {MIN_REQUESTS_FOR_P99} successful requests.")


def _blocks(results: Results, *, verbose: bool, services: Collection[str] = ()) -> list[PhaseBlock]:
    """Format the phases, and the total of those with a fault. The total has no start, because it may have gaps."""
    formatted = partial(phase_blocks, overview=results.overview, verbose=verbose, is_compact=False, services=services)
    blocks = formatted(results.shown_phases)
    if during_faults := results.during_faults():
        (total,) = formatted([during_faults])
        blocks.append(total._replace(since=""))
    return blocks


def _add_phase_table(document: Document, grid: Sequence[Sequence[str]]) -> None:
    document.table(grid, right_aligned=[column for column, heading in enumerate(grid[0]) if heading in NUMERIC])


def _add_checks(document: Document, report: RunReport) -> None:
    document.paragraph(f"Correctness checks: {tally(report.result).lower()}.")
    for entry in report.checks:
        document.outline([(f"{entry.label}{entry.summary}", entry.details)])
        if entry.drawing:
            document.code("\n".join(entry.drawing))
    if report.results is None:  # Without tables, these lines are all that there is on faults and requests.
        document.bullets(report.statistics)


def _add_causes(document: Document, report: RunReport) -> None:
    results = report.results
    if results and results.outages.rows:
        document.heading("Outages", level=3)
        grid = results.outages.grid()
        document.table(grid, right_aligned=[column for column, heading in enumerate(grid[0]) if heading in NUMERIC])
        document.paragraph(OUTAGE_LEGEND)
        document.bullets(results.outages.notes)

    if results and (panels := results.group_panels()):
        document.heading("Consumer groups", level=3)
        for panel in panels:
            document.code("\n".join(map(as_text, paint_lanes([panel], LANES_WIDTH))))

    items = []
    if results:
        items += [f"{entry.time}: {entry.first_line}" for entry in results.events.entries]
        if omitted := results.events.omitted_faults:
            items.append(f"Faults with less impact that are not listed: {omitted:,}.")
    items += [*report.misread, *_joined(report.other_weaknesses), *_accepted_weaknesses(report)]
    if items:
        document.heading("Events", level=3)
        document.bullets(items)


def _accepted_weaknesses(report: RunReport) -> Iterator[str]:
    """Explain each documented weakness that has made a check fail, and name the settings that prevent it."""
    overview = report.result.overview
    for finding in report.result.by_design:
        if not finding.is_accepted:
            continue
        system = overview.title_of(finding.service) if overview else finding.service
        sentences = [f"By design in {system}: {finding.explanation}."]
        if finding.first_cause:
            sentences.append(f"In this run, {finding.first_cause}.")
        if finding.prevention:
            sentences.append(f"To prevent it, set {join_with_and([finding.prevention, *finding.further_preventions])}.")
        yield " ".join(sentences)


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
    items += _joined(list(idle_lines(result.overview))) if result.overview else ()
    items += [as_sentence(warning.text) for warning in report.step_warnings]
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
