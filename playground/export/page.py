"""Runs and sweeps as one HTML page that needs no other file, no network and no script."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import tomli_w
from msgspec.structs import replace

from playground.checks.histories.history import Operation
from playground.checks.picture import operations_svg
from playground.checks.verdict import CheckResult, Finding
from playground.cluster.event_log.explanation import explanation
from playground.cluster.event_log.sentences import sentence
from playground.cluster.recording import Recording
from playground.debugger.event_report import first_violation, trouble_behind, unmet_calls
from playground.debugger.saved_runs.saving import OriginRecorder, origin_of
from playground.debugger.sharing.sharing import as_line, settings_tables
from playground.debugger.why.diagram import Diagram, as_svg
from playground.debugger.why.graph import Graph
from playground.debugger.why.why import of_violation
from playground.export.group_plot import lag_plot, page_lanes
from playground.export.holdings_plot import holdings_plot
from playground.export.latency_plot import LatencyPlot, fault_lanes
from playground.export.trace import Excerpt, RunTrace, traced
from playground.model.conditions import Word
from playground.record.fault_spans import FaultSpan
from playground.record.run_record import RunRecord
from playground.report.figure_table import sweep_rows
from playground.report.holdings_table import developments, holdings_tables, idle_notes, token_notes
from playground.report.outage_table import OUTAGE_LEGEND
from playground.report.phase_table import phase_blocks, phase_grid, phase_legend
from playground.report.report import RunReport, report_of
from playground.report.sentences import check_lines, guarantee_words, summary_lines
from playground.report.setup_lines import topic_lines, zone_line
from playground.report.terminal import MARKS, WIDEST
from playground.runner.run import Run, played
from playground.scripts.files.scenario import Scenario
from playground.text.pages import render

NEAR = 25
"""How many messages the diagram has on the less interesting side of its moment."""
FAR = 90
"""How many it has on the more interesting side."""
EARLIER = 8
"""How many operations before a violation are drawn: about as many as fit without scrolling."""
SLICES = 100
"""The slices of the timeline, for counting operations."""
MOST_COMMANDS = 2_000


class Chapter(NamedTuple):
    """The part of a page that is about one run."""

    name: str
    sign: str
    html: str


def chapter(
    running: Run, result: RunRecord, observed: RunTrace | None = None, repeat: str = "", is_replayable: bool = True
) -> Chapter:
    """Describe a run. `repeat` replaces the usual command. A run that `is_replayable` gets a line to share."""
    recording = running.recording
    result = running.with_overview(result)
    check, finding = first_violation(result.checks) or (None, Finding(""))
    service, focus = _focus(running, result, check, finding)
    spans = running.fault_spans()[:MOST_COMMANDS]
    recorder = OriginRecorder(recording.spec, whole=False)
    trace = observed or traced(running, recorder, service, _moment(focus, spans, recording), check is not None)

    line = ""
    if is_replayable:
        origin = origin_of(recording, result, whole=False) if observed else recorder.origin(running, result)
        line = as_line(recording, origin)

    # A page has room for the services that a brief report omits.
    report = report_of(replace(result, background=()))
    by_verdict = sorted(result.checks, key=lambda checked: checked.verdict)
    html = _render(
        "run.html",
        **_report_values(report),
        **_diagram_values(trace, recording, service, focus),
        **_violation_values(trace, recording, check, finding, focus or finding, service),
        story=running.scenario.story,
        summary=summary_lines(replace(result, drawn=())),
        checks=[(checked, *_worded(checked)) for checked in by_verdict],
        faults=fault_lanes(spans, recording.until),
        served=_served(running.histories[service], recording.until),
        operations=list(_operations(running.histories, focus or finding)),
        commands=recording.interventions,
        most_commands=MOST_COMMANDS,
        settings=tomli_w.dumps(settings_tables(recording.spec)),
        repeat=repeat or result.repeat,
        line=line,
    )
    return Chapter(result.scenario, report.sign, html)


def _report_values(report: RunReport) -> dict[str, object]:
    """Return the template's values for the parts that the page shares with the other formats of a report."""
    result = report.result
    values: dict[str, object] = {
        "result": result,
        "report": report,
        "facts": list(filter(None, (report.cluster, zone_line(result.setup), *topic_lines(result.setup)))),
        "summary_table": report.summary_table(),
        "holdings": list(holdings_tables(report.holdings, WIDEST)),
        "token_notes": [*idle_notes(report.holdings), *token_notes(report.holdings)],
        "timeline": None,
        "outages": None,
        "outage_legend": OUTAGE_LEGEND,
        "phases": (),
        "plot": "",
        "holdings_plot": "",
        "partition_lanes": (),
        "lag_plot": "",
    }
    results = report.results
    if results is None:
        return values

    overview = results.overview
    values["timeline"] = results.events
    values["outages"] = results.outages
    if moved := [history for history in developments(result.figures, only_changed=False) if history.moves]:
        values["holdings_plot"] = holdings_plot(moved, overview.until)
    groups = [group for record in overview.incidents.values() for group in record.groups]
    if any(group.incidents for group in groups):
        values["partition_lanes"] = [page_lanes([panel]) for panel in results.group_panels()]
        values["lag_plot"] = lag_plot(groups, overview.until)
    if overview.has_load:
        values["plot"] = LatencyPlot(overview).svg()
    if overview.has_load and results.shown_phases:
        blocks = phase_blocks(results.shown_phases, overview, verbose=False, is_compact=False)
        values["phases"] = phase_grid(blocks)
        values["phase_legend"] = phase_legend(blocks, overview)
    return values


def _diagram_values(
    trace: RunTrace | Excerpt, recording: Recording, service: str, focus: Finding | None
) -> dict[str, object]:
    """Return the template's values for the lanes of the nodes and for the diagram of their messages."""
    graph = trace.graph
    active = {flight.sender.node for flight in graph.flights.values() if flight.sender.service == service}
    idle = [client for client in recording.spec.clients if client not in active]
    diagram = _diagram(graph, service, focus, idle)
    return {
        "service": service,
        "moment": focus.at if focus else None,
        "lanes": {node: _from_zero(trace.roles.bands(node, service, recording.until)) for node in diagram.rows},
        "whole": Diagram(graph, 0, recording.until),
        "diagram": diagram,
        "messages": as_svg(diagram),
        "excerpt": (max(0, graph.since), graph.recording.until) if isinstance(trace, Excerpt) else None,
    }


def _violation_values(
    trace: RunTrace | Excerpt,
    recording: Recording,
    check: CheckResult | None,
    finding: Finding,
    focus: Finding,
    service: str,
) -> dict[str, object]:
    """Return the template's values for the first violation, and for the events that led to the `focus`."""
    if check is None:
        return {"check": None, "finding": finding, "promise": "", "reasons": (), "short_reasons": (), "events": ()}

    graph = trace.graph
    is_traced = graph.since <= _moment(finding, (), recording) <= graph.recording.until
    answer = of_violation(graph, check) if is_traced else None
    events = explanation(trace.log.lines, focus, check.service or service)
    return {
        "check": check,
        "finding": finding,
        "promise": guarantee_words(check),
        "reasons": answer.reasons if answer else (),
        "short_reasons": answer.story if answer else (),
        "events": [(event.at, sentence(event), event.source) for event in events],
    }


def _from_zero(bands: Iterable[tuple[int, int, str]]) -> list[tuple[int, int, str]]:
    """The bands within the picture. A production cluster boots before the time 0."""
    return [(max(0, since), until, state) for since, until, state in bands if until > 0]


def _focus(running: Run, result: RunRecord, check: CheckResult | None, finding: Finding) -> tuple[str, Finding | None]:
    """The service and the moment that the page draws. A failed expectation on a figure has its cause in the past."""
    if check and check.service:
        return check.service, finding
    calls = unmet_calls(running, result)
    for call in calls:
        if trouble := trouble_behind(call, running):
            return trouble.service, replace(finding, at=trouble.since, lasting=True)
    named = (word.text for call in calls for word in call.arguments if isinstance(word, Word))
    by_outage = sorted(result.figures, key=lambda name: -(result.figures[name].longest_outage or 0))
    service = next(name for name in (*named, *by_outage, *running.histories) if name in running.histories)
    return service, finding if check else None


def _moment(finding: Finding | None, faults: Sequence[FaultSpan], recording: Recording) -> int:
    """The instant of the finding, or else of the first fault (us)."""
    if finding is None:
        return min((fault.since for fault in faults), default=0)
    return recording.until if finding.at is None else finding.at


def _worded(check: CheckResult) -> tuple[list[str], str]:
    """A check's sentences as the run's report has them, and the drawing of its proof, if it has one."""
    if check.verdict == "pass" and not check.is_expected_failure:
        return [check.detail], ""
    lines = check_lines(check, verbose=True)
    return (lines[:2], "\n".join(lines[2:])) if "\n" in check.printable else (lines, "")


def _diagram(graph: Graph, service: str, finding: Finding | None, idle: Sequence[str]) -> Diagram:
    """The time that leads to the finding, or else the time that follows the first fault, without `idle` nodes."""
    end = graph.recording.until
    if finding is None:
        at = next((fault.at for fault in graph.faults if fault.command != "calm"), 0)
    else:
        at = end if finding.at is None else finding.at
    before, after = (NEAR, FAR) if finding is None or finding.lasting else (FAR, NEAR)
    times = [
        max(0, graph.since),
        *(flight.at for flight in graph.flights.values() if flight.sender.service == service),
        end,
    ]
    place = bisect_right(times, at)
    only = " ".join((service, *(f"-{node}" for node in idle)))
    return Diagram(graph, times[max(0, place - before)], times[min(place + after, len(times) - 1)], only)


def _served(operations: Sequence[Operation], end: int) -> list[int]:
    """How many operations succeeded in each slice of the run."""
    counts = Counter(
        (operation.ended_at or 0) * SLICES // (end + 1) for operation in operations if operation.outcome == "ok"
    )
    return [counts[index] for index in range(SLICES)]


def _operations(histories: Mapping[str, Sequence[Operation]], found: Finding) -> Iterator[tuple[str, str]]:
    """Drawings with their captions: the proof of the finding, and the operations on each service near its moment."""
    if proof := [item for item in found.evidence if isinstance(item, Operation)]:
        culprit = next((operation for operation in proof if operation.ended_at == found.at), None)
        yield "Those that prove the violation", operations_svg(proof, proof, culprit)
    for name, operations in histories.items():
        first = max(
            0, bisect_right(operations, found.at or 0, key=lambda operation: operation.invoked_at or 0) - EARLIER
        )
        if shown := operations[first : first + 5 * EARLIER]:
            caption = (
                f"On {name}: {len(shown)} of {len(operations):,}, from {(shown[0].invoked_at or 0) / 1e6:.3f} s on"
            )
            yield caption, operations_svg(shown)


def page(chapters: Sequence[Chapter]) -> bytes:
    title = ", ".join(f"{MARKS[chapter.sign][0]} {chapter.name}" for chapter in chapters)
    return _render("page.html", title=title, chapters=chapters).encode()


def sweep_page(sweep: Mapping[str, Any], failures: Sequence[object], first: Scenario | None) -> bytes:
    """The page of a sweep, with some of its `failures`, and a chapter on the run of `first`."""
    running = played(first) if first is not None else None
    chapters = [chapter(running, running.result())] if running is not None else []
    title = f"Sweep of {', '.join(entry['scenario'] for entry in sweep['scenarios']) or 'nothing'}"
    tables = {total["scenario"]: sweep_rows(total["figures"]) for total in sweep["scenarios"] if total.get("figures")}
    return _render("sweep.html", tables=tables, title=title, sweep=sweep, failures=failures, chapters=chapters).encode()


def _render(template: str, **values: object) -> str:
    return render(f"export/templates/{template}", marks=MARKS, **values)
