"""Runs and sweeps as one HTML page that needs no other file, no network and no script."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

import tomli_w
from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import CheckResult, Finding, Operation, operations_svg
from playground.cluster import Recording
from playground.cluster.event_log import events_before, sentence
from playground.debugger import first_violation, trouble_behind, unmet_calls
from playground.debugger.saved_runs import OriginRecorder, origin_of, script_of, with_script
from playground.debugger.sharing import as_line, settings_tables
from playground.debugger.why import Diagram, Graph, as_svg, of_violation
from playground.export.trace import Excerpt, RunTrace, traced
from playground.model import Word
from playground.record import FaultSpan, RunRecord
from playground.report import (
    MARKS,
    RunReports,
    check_lines,
    fault_lanes,
    run_document,
    seconds,
    size_line,
    summary_lines,
    sweep_rows,
    tally,
)
from playground.runner import Run, played
from playground.scripts.files import Scenario
from playground.text import (
    Block,
    Bullets,
    Code,
    Command,
    Document,
    Drawing,
    Legend,
    Paragraph,
    Section,
    Svg,
    Table,
    Tone,
    as_html,
    blocks_as_html,
    bullets,
    fitted,
    grid,
    pairs,
    render,
)

NEAR = 25
"""How many messages the diagram has on the less interesting side of its moment."""
FAR = 90
"""How many it has on the more interesting side."""
EARLIER = 8
"""How many operations before a violation are drawn: about as many as fit without scrolling."""
SLICES = 100
"""The slices of the timeline, for counting operations."""
MOST_COMMANDS = 2_000
LONGEST_COMMAND = 300


class Chapter(NamedTuple):
    """The part of a page that is about one run."""

    name: str
    sign: str
    html: str


def chapter(
    running: Run,
    result: RunRecord,
    observed: RunTrace | None = None,
    repeat: Block | None = None,
    is_replayable: bool = True,
    reports: RunReports | None = None,
) -> Chapter:
    """Render a run's report, followed by what only a replay can show.

    `repeat` replaces the usual command. A run that `is_replayable` gets a line to share. Pass the result's
    `reports` if another format needs them too.
    """
    recording = running.recording
    result = running.with_overview(result)
    check, finding = first_violation(result.checks) or (None, Finding(""))
    service, focus = _focus(running, result, check, finding)
    spans = running.fault_spans()[:MOST_COMMANDS]
    recorder = OriginRecorder(recording.spec, whole=False)
    trace = observed or traced(running, recorder, service, _moment(focus, spans, recording), check is not None)

    report = (reports or RunReports(result)).of_all_services  # A page has room for the background services.
    title, blocks = run_document(report, is_full=True, repeat=repeat)
    blocks = [*blocks, *_diagrams(running, trace, service, focus, spans, is_violation=check is not None)]
    if check:
        blocks.append(_causes(trace, recording, check, finding, focus or finding, service))
    blocks.append(Section("Operations", list(_operations(running.histories, focus or finding))))
    blocks += [_checks(result), _commands(recording), _settings(running, result)]
    if is_replayable:
        origin = origin_of(recording, result, whole=False) if observed else recorder.origin(running, result)
        origin = with_script(origin, script_of(running), recording)
        label = "This line holds the whole run, and opens it on the screen. A click selects it."
        blocks.append(Section("Share", [Command(label, f"playground open {as_line(recording, origin)}")]))
    return Chapter(result.scenario, report.sign, as_html(Document(title, blocks)))


def _diagrams(
    running: Run,
    trace: RunTrace | Excerpt,
    service: str,
    focus: Finding | None,
    spans: Sequence[FaultSpan],
    *,
    is_violation: bool,
) -> Iterator[Section]:
    """Yield the roles of the nodes over time, and the diagram of their messages."""
    recording = running.recording
    graph = trace.graph
    active = {flight.sender.node for flight in graph.flights.values() if flight.sender.service == service}
    idle = [client for client in recording.spec.clients if client not in active]
    diagram = _diagram(graph, service, focus, idle)
    roles = _render(
        "roles.html",
        lanes={node: _from_zero(trace.roles.bands(node, service, recording.until)) for node in diagram.rows},
        faults=fault_lanes(spans, recording.until),
        served=_served(running.histories[service], recording.until),
        whole=Diagram(graph, 0, recording.until),
        diagram=diagram,
        moment=focus.at if focus else None,
    )
    yield Section(f"Timeline of {service}", [Drawing(markup=partial(Svg, roles))])

    caption = (
        f"From {seconds(diagram.since)} to {seconds(diagram.until)}, the frame in the timeline. "
        "Point at a line or a dot to read it."
    )
    limit = ""
    if isinstance(trace, Excerpt):
        limit = (
            f"This run is long, so single turns were traced only from {seconds(max(0, graph.since))} to "
            f"{seconds(graph.recording.until)}. Messages and causes outside that time are left out. The metrics, the "
            "timeline and the checks cover the whole run, and --events prints all its events."
        )
    messages = Drawing(markup=partial(as_svg, diagram), caption=caption)
    yield Section("Messages around the violation" if is_violation else "Messages", [messages, Legend(limit)])


def _causes(
    trace: RunTrace | Excerpt, recording: Recording, check: CheckResult, finding: Finding, focus: Finding, service: str
) -> Section:
    """Explain the first violation, and list the events that led to the `focus`."""
    graph = trace.graph
    is_traced = graph.since <= _moment(finding, (), recording) <= graph.recording.until
    answer = of_violation(graph, check) if is_traced else None
    blocks: list[Block] = []
    if answer:
        turns = ((it.point.at, f"· {it.text}" if it.aside else it.text, it.source) for it in answer.reasons)
        blocks.append(_timed((reason.at, reason.said, "") for reason in answer.story))
        blocks.append(Section("Every turn, from the effect back to its causes", [_timed(turns)], is_folded=True))
    events = events_before(trace.log.lines, focus, check.service or service)
    log = _timed((event.at, sentence(event), event.source) for event in events)
    blocks.append(Section("From the event log", [log], is_folded=True) if answer and answer.reasons else log)
    return Section("What led to it", blocks)


def _timed(events: Iterable[tuple[int, str, str]], heading: str = "event") -> Table:
    """Make a table from instants, sentences and their sources."""
    rows = [(seconds(at), f"{text} [{source}]" if source else text) for at, text, source in events]
    return Table([("time", heading), *rows] if rows else [], pairs, numeric=[0])


def _checks(result: RunRecord) -> Section:
    """List all checks with their proofs, and all statistics."""
    blocks: list[Block] = []
    for check in sorted(result.checks, key=lambda check: check.verdict):
        mark, tone = MARKS[check.sign]
        is_plain = check.verdict == "pass" and not check.is_expected_failure
        first, *details = [check.detail] if is_plain else check_lines(check, verbose=True)
        proof = []
        if "\n" in check.printable:
            details, proof = details[:1], details[1:]
        heading = Paragraph(f": {first}", tone, lead=f"{mark} {check.name}")
        blocks.append(Bullets([heading, *(Paragraph(detail, depth=1) for detail in details)]))
        blocks.append(Code("\n".join(proof)))
    statistics = bullets([*summary_lines(replace(result, drawn=())), size_line(result, wall_seconds=0)], Tone.DIM)
    return Section("Checks", [Section(tally(result), blocks, is_folded=True), statistics])


def _commands(recording: Recording) -> Section:
    commands = recording.interventions
    rows = ((command.at, fitted(command.text, LONGEST_COMMAND), command.reason) for command in commands[:MOST_COMMANDS])
    heading = f"The first {MOST_COMMANDS:,}" if len(commands) > MOST_COMMANDS else counted(len(commands), "command")
    table = Section(heading, [_timed(rows, "command")], is_folded=True)
    return Section("Faults and other commands", [table if commands else Paragraph("There were none.")])


def _settings(running: Run, result: RunRecord) -> Section:
    drawn: list[Block] = [Paragraph("Chosen at random:"), bullets(result.drawn)] if result.drawn else []
    settings = Code(tomli_w.dumps(settings_tables(running.recording.spec)))
    folded = Section("The cluster, with the settings that differ from their defaults", [settings], is_folded=True)
    return Section("Settings", [Paragraph(running.scenario.story), *drawn, folded])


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


def _operations(histories: Mapping[str, Sequence[Operation]], found: Finding) -> Iterator[Drawing]:
    """Draw the proof of the finding, and the operations on each service near its moment."""
    if proof := [item for item in found.evidence if isinstance(item, Operation)]:
        culprit = next((operation for operation in proof if operation.ended_at == found.at), None)
        yield Drawing(markup=partial(operations_svg, proof, proof, culprit), caption="Those that prove the violation")
    for name, operations in histories.items():
        first = max(
            0, bisect_right(operations, found.at or 0, key=lambda operation: operation.invoked_at or 0) - EARLIER
        )
        if shown := operations[first : first + 5 * EARLIER]:
            caption = (
                f"On {name}: {len(shown)} of {len(operations):,}, from {(shown[0].invoked_at or 0) / 1e6:.3f} s on"
            )
            yield Drawing(markup=partial(operations_svg, shown), caption=caption)


def render_report_page(chapters: Sequence[Chapter]) -> bytes:
    title = ", ".join(f"{MARKS[chapter.sign][0]} {chapter.name}" for chapter in chapters)
    return _render("page.html", title=title, chapters=chapters).encode()


def document_page(document: Document, name: str, sign: str) -> bytes:
    """Return a page with one document."""
    return render_report_page([Chapter(name, sign, as_html(document))])


def sweep_page(sweep: Mapping[str, Any], failures: Sequence[object], first: Scenario | None) -> bytes:
    """The page of a sweep, with some of its `failures`, and a chapter on the run of `first`."""
    running = played(first) if first is not None else None
    chapters = [chapter(running, running.result())] if running is not None else []
    title = f"Sweep of {', '.join(entry['scenario'] for entry in sweep['scenarios']) or 'nothing'}"
    legend = Legend("Each metric as median/worst, and the #seed of the worst run.")
    measured = (total for total in sweep["scenarios"] if total.get("figures"))
    tables = blocks_as_html(
        Section(it["scenario"], [legend, Table(sweep_rows(it["figures"]), grid)]) for it in measured
    )
    return _render("sweep.html", tables=tables, title=title, sweep=sweep, failures=failures, chapters=chapters).encode()


def _render(template: str, **values: object) -> str:
    return render(f"export/templates/{template}", marks=MARKS, **values)
