"""Builds the sections of a report that show what was measured: its drawings and its tables.

A section that `is_full` has more rows and columns than a terminal has room for.
"""

__lazy_modules__ = ["playground.report.plots"]  # Only a page needs them.

from collections.abc import Collection, Iterator, Sequence
from functools import partial

from rich.text import Text

from playground.io import visible
from playground.record import Metric, Overview, RunRecord, ServiceRecord, measure_of, part_in
from playground.report.figure_table import run_rows
from playground.report.holdings_table import developments, holdings_tables, idle_notes, token_notes
from playground.report.lanes import Ink, Panel, paint_lanes
from playground.report.outage_table import OUTAGE_LEGEND, OutageTable
from playground.report.phase_table import (
    LATENCY_NOTE,
    MIN_REQUESTS_FOR_P99,
    NUMERIC,
    PhaseBlock,
    phase_blocks,
    phase_legend,
    phase_table,
)
from playground.report.plots import LatencyPlot, holdings_plot, lag_plot
from playground.report.report import RunReport
from playground.report.results import Results
from playground.report.strips import LONGEST_NAME, Strips
from playground.report.timeline import Timeline
from playground.text import (
    Block,
    Drawing,
    Legend,
    Paragraph,
    Section,
    Table,
    Tone,
    abreast,
    bullets,
    fitted,
    grid,
    pairs,
    with_notes,
)

LANE_STYLES = {Ink.LABEL: "dim", Ink.TITLE: "bold", Ink.ACTION: "magenta", Ink.PAUSE: "red", Ink.LAG: "yellow"}
MEMBER_STYLES = ("cyan", "green", "bright_blue", "bright_magenta")
PART_HEADINGS = ("outage", "loss", "worst delay")
OVER_TIME = "Requests over time"
GROUPS = "Consumer groups"
SUMMARY = "Summary"
"""The headings of the sections that the dashboard omits or moves."""


def result_sections(report: RunReport, *, is_full: bool = False) -> list[Section]:
    """Return the measured sections in the order of the report. Users' programs and real clients have none."""
    results = report.results
    if results is None:
        return []
    return [
        _time_section(results.overview),
        phase_section(results, verbose=report.verbose, is_full=is_full),
        outage_section(results.outages, is_full=is_full),
        _group_section(results),
        event_section(results.events),
        _distribution_section(report.result, results.overview, verbose=report.verbose),
        _metrics_section(results.overview, verbose=report.verbose),
        summary_section(report.summary_table(is_narrow=not (report.verbose or is_full))),
    ]


def part_section(overview: Overview) -> Section:
    """Return the outage, loss and worst delay of each part of a service that has several topics or the like."""
    rows = []
    legends = []
    for name in overview.experiences if overview.has_load else ():
        service = overview.service(name)
        parts = _key_metrics(service)
        if len(parts) == len({kind for kind, _ in parts}):
            continue
        prefix = f"{overview.label_of(name)} " if len(overview.experiences) > 1 else ""
        for (kind, part), metrics in parts.items():
            rows.append((visible(f"{prefix}{kind} {part}"), *(metric.text if metric else "-" for metric in metrics)))
        legends.append(service.reporting.key_legend)

    table = Table([("", *PART_HEADINGS), *rows] if rows else [], grid)
    return Section("", [table, Paragraph(" ".join(dict.fromkeys(legends)), Tone.DIM)])


def _key_metrics(service: ServiceRecord) -> dict[tuple[str, str], list[Metric | None]]:
    """Return a metric for each of the `PART_HEADINGS`, by the kind and the name of each part."""
    reporting = service.reporting
    parts: dict[tuple[str, str], list[Metric | None]] = {}
    for metric in reporting.metrics(service) if reporting.key_metrics else ():
        part = part_in(metric.labels)
        names = reporting.key_metrics.get(part[0], ()) if part else ()
        if part and metric.name in names:
            parts.setdefault(part, [None] * len(names))[names.index(metric.name)] = metric
    return parts


def _time_section(overview: Overview) -> Section:
    drawing = Drawing(
        paint=lambda width: Strips(overview, width).lines(),
        markup=lambda: LatencyPlot(overview).svg(),
        caption="The latency of each request, at the time when it was sent: ● succeeded, × failed or was pending at "
        "the last step. A thick bar marks an outage, and a thin bar an outage of some shards.",
    )
    return Section(OVER_TIME, [drawing] if overview.has_load else [])


def phase_section(results: Results, *, verbose: bool = False, is_full: bool = False) -> Section:
    """Return the requests of each phase. A run without load has none."""
    if not results.shown_phases or not results.overview.has_load:
        return Section("", [])
    if not is_full:
        blocks = phase_blocks(results.shown_phases, results.overview, verbose=verbose, is_compact=True)
        has_unserved = any(row.requests.unserved for phase in results.shown_phases for row in phase.rows)
        note = Paragraph(LATENCY_NOTE if has_unserved else "", Tone.DIM)
        return Section("Phases", [phase_table(blocks, is_compact=True), note])

    blocks = _phases_with_total(results, verbose=verbose)
    legend = phase_legend(blocks, results.overview)
    if any(phase.steady_states for phase in results.shown_phases):
        legend += ' An "after" row has the requests after the phase\'s last outage, overload, rebalance or failure.'
    return Section("Phases", [phase_table(blocks), Legend(legend)])


def breakdown_section(results: Results) -> Section:
    """Return the rows of all clients and kinds of request for the affected services, even if they are alike."""
    rows = [row for phase in results.shown_phases if not phase.is_baseline for row in phase.rows]
    affected = {row.service for row in rows if not row.is_unaffected}
    if not any(row.service in affected and not row.is_total and not row.differs for row in rows):
        return Section("", [])
    blocks = _phases_with_total(results, verbose=True, services=affected)
    table = phase_table(blocks, with_outages=False)  # Outages are not measured for each row.
    legend = Legend(f"p99 needs at least {MIN_REQUESTS_FOR_P99} successful requests.")
    return Section("Appendix: requests by client and type", [table, legend], is_folded=True)


def _phases_with_total(results: Results, *, verbose: bool, services: Collection[str] = ()) -> list[PhaseBlock]:
    """Format the phases, and the total of those with a fault. The total has no start, because it may have gaps."""
    formatted = partial(phase_blocks, overview=results.overview, verbose=verbose, is_compact=False, services=services)
    blocks = formatted(results.shown_phases)
    if during_faults := results.during_faults:
        (total,) = formatted([during_faults])
        blocks.append(total._replace(since=""))
    return blocks


def outage_section(outages: OutageTable, *, is_full: bool = False) -> Section:
    """Return the outages, each with its faults and its causes."""
    rows = outages.grid()
    if not rows:
        return Section("Outages", [bullets(outages.notes)])
    numeric = [column for column, heading in enumerate(rows[0]) if heading in (*NUMERIC, "to", "duration")]
    if not (is_full or outages.has_one_service):
        rows = [("", *rows[0][1:]), *((fitted(service, LONGEST_NAME), *cells) for service, *cells in rows[1:])]
    table = Table(rows, with_notes, numeric, has_notes=True)
    return Section("Outages", [table, bullets(outages.notes), Legend(OUTAGE_LEGEND)])


def _group_section(results: Results) -> Section:
    overview = results.overview
    blocks: list[Block] = [Section("", [lanes_drawing([panel])]) for panel in results.group_panels()]
    groups = [group for record in overview.incidents.values() for group in record.groups]
    if any(group.incidents for group in groups):
        caption = (
            "Consumer lag is the number of readable records that a group has not read. The plot is shaded while some "
            "partition has no consumer reading it."
        )
        blocks.append(Drawing(markup=lambda: lag_plot(groups, overview.until), caption=caption))
    return Section(GROUPS, blocks)


def lanes_drawing(panels: Sequence[Panel]) -> Drawing:
    """Return the lanes of consumer groups, side by side if they fit."""

    def paint(width: int) -> Iterator[Text]:
        for row in paint_lanes(panels, width):
            line = Text()
            for span in row:
                member_style = MEMBER_STYLES[span.member % len(MEMBER_STYLES)]
                line.append(span.text, member_style if span.ink is Ink.MEMBER else LANE_STYLES[span.ink])
            line.rstrip()
            yield line

    return Drawing(paint)


def event_section(events: Timeline) -> Section:
    """Return the steps and events in order of time."""
    rows = [(entry.time, entry.first_line) for entry in events.entries]
    tones = [Tone.PLAIN if entry.is_aside else Tone.ACTION for entry in events.entries]
    table = Table([("time", "event"), *rows] if rows else [], pairs, numeric=[0], tones=tones)
    return Section("Events", [table, Paragraph(events.left_out)])


def _distribution_section(result: RunRecord, overview: Overview, *, verbose: bool) -> Section:
    """Return the distribution of data, unless a `show holdings` step prints it after the service's last move."""
    services = dict(overview.figures)
    for block in result.shown:
        if block.service in services and not result.is_summed_up(block):
            last_move_end = max((move.until for move in services[block.service].moves), default=0)
            if block.at >= last_move_end:
                del services[block.service]
    histories = developments(services, only_changed=not verbose)
    holdings = [history._replace(product=overview.products.get(history.service, "")) for history in histories]

    blocks: list[Block] = [*holdings_tables(holdings), bullets(idle_notes(holdings))]
    blocks.append(bullets(token_notes(holdings), Tone.DIM))
    if any(history.has_changed for history in holdings):
        blocks.append(Legend("An arrow leads from the count before the first move to the count at the end."))
    if moved := [history for history in developments(overview.figures, only_changed=False) if history.moves]:
        caption = "Each band is a node's share. It is counted when a move starts and ends, and lines join the counts."
        blocks.append(Drawing(markup=lambda: holdings_plot(moved, overview.until), caption=caption))
    return Section("Distribution", blocks)


def _metrics_section(overview: Overview, *, verbose: bool) -> Section:
    """With `verbose`, return all metrics that conditions can use. A single service has room for two rows abreast."""
    rows = run_rows(overview, with_busiest=True) if verbose and overview.has_load else []
    rows = [row for row in rows if any(cell not in ("-", ("-",)) for cell in row[1:])]
    return Section("Metrics", [Table(rows, abreast if rows and len(rows[0]) == 2 else grid)])


def summary_section(rows: Sequence[Sequence[str]]) -> Section:
    """Return the summary of the whole run. The values of a single service can use the whole width."""
    if not rows:
        return Section(SUMMARY, [])
    legend = ["Latency is normal again once no new request is slow, and the median is no longer clearly higher."]
    if any(label == measure_of("ceiling").label for label, *_ in rows):
        legend.append("The saturation point is the request rate at which one of the final servers would be saturated.")
        legend.append("Throughput is the number of successful requests per second, averaged over the whole run.")
    return Section(SUMMARY, [Table(rows, pairs if len(rows[0]) == 2 else grid), Legend(" ".join(legend))])
