"""Lays out the parts of a `RunReport` as lines of a given width, for the terminal and for the dashboard."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import zip_longest
from textwrap import wrap

from rich.text import Text

from playground.cluster.commands.step_warnings import StepWarning
from playground.io.escaping import visible
from playground.report.figure_table import GLUE, Row, table_lines
from playground.report.holdings_table import HoldingHistory, holdings_tables, idle_notes, token_notes
from playground.report.lanes import Ink, Panel, paint_lanes
from playground.report.outage_table import HEADINGS, OutageTable
from playground.report.phase_table import LATENCY_NOTE, phase_blocks, phase_lines
from playground.report.report import RunReport
from playground.report.results import Results
from playground.report.setup_lines import topic_lines, zone_line
from playground.report.strips import LONGEST_NAME, Strips
from playground.report.timeline import Timeline
from playground.text.phrases import fitted

INDENT = "  "
GUTTER = 4
NARROWEST = 20
"""The columns that a sentence gets, however narrow the terminal is."""
LANE_STYLES = {Ink.LABEL: "dim", Ink.TITLE: "bold", Ink.ACTION: "magenta", Ink.PAUSE: "red", Ink.LAG: "yellow"}
MEMBER_STYLES = ("cyan", "green", "bright_blue", "bright_magenta")


def caveat_lines(report: RunReport, width: int) -> Iterator[Text]:
    """Yield the warnings and the facts about the cluster that qualify the headline."""
    yield from (Text(line, "yellow") for line in _in_few_lines(report.caveats, width))
    if report.results is not None:
        for fact in (report.cluster, zone_line(report.result.setup), *topic_lines(report.result.setup)):
            yield from (Text(line, "dim") for line in wrapped(fact, width))


def body_lines(report: RunReport, width: int, *, with_strips: bool = True) -> Iterator[Text]:
    """Yield the strips, the phase table, the outages, the lanes, the events and the tables, with empty lines."""
    results = report.results
    if results is None:
        return
    has_strips = with_strips and results.overview.has_load
    sections = [
        Strips(results.overview, width).lines() if has_strips else (),
        phase_table_lines(results, width, verbose=report.verbose),
        outage_lines(results.outages, width),
        *(lane_lines([panel], width) for panel in results.group_panels()),
        timeline_lines(results.events, width),
        distribution_lines(report.holdings, width),
        _figure_lines(report.metrics_table, width) if report.metrics_table else (),
        summary_lines(report.summary_table(is_narrow=not report.verbose), width),
    ]
    for section in sections:
        if lines := list(section):
            yield from (*lines, Text())


def remark_lines(report: RunReport, width: int) -> Iterator[Text]:
    """Yield the explanations that belong to no step."""
    yield from (Text(line) for sentence in report.misread for line in wrapped(sentence, width))
    yield from (Text(line, "yellow") for line in _in_few_lines(report.accepted_weaknesses, width))


def phase_table_lines(results: Results, width: int, *, verbose: bool = False) -> list[Text]:
    """Lay out the phase table. A run without load has none."""
    if not results.shown_phases or not results.overview.has_load:
        return []
    blocks = phase_blocks(results.shown_phases, results.overview, verbose=verbose, is_compact=True)
    heading, *lines = phase_lines(blocks, width)
    has_unserved = any(row.requests.unserved for phase in results.shown_phases for row in phase.rows)
    note = wrapped(LATENCY_NOTE, width) if has_unserved else []
    return [Text(heading, "bold"), *map(Text, lines), *(Text(line, "dim") for line in note)]


def outage_lines(table: OutageTable, width: int) -> Iterator[Text]:
    """Lay out the outages. Each has a line of cells, with its causes below."""
    if table.rows:
        heading, *lines = _outage_cells(table)
        with_faults = f"{heading}{INDENT}{HEADINGS.faults}"
        yield from (Text(line, "bold") for line in wrap(with_faults if len(with_faults) <= width else heading, width))
        for row, line in zip(table.rows, lines, strict=True):
            beside = f"{line}{INDENT}{row.faults}"
            if len(beside) <= width:
                yield Text(beside)
                cause = row.cause
            else:
                yield from map(Text, wrap(line, width))
                cause = f"Faults: {row.faults}. {row.cause}".rstrip()
            yield from (Text(INDENT + line, "dim") for line in wrapped(cause, max(NARROWEST, width - len(INDENT)), 0))
    yield from (Text(line) for note in table.notes for line in wrapped(note, width))


def lane_lines(panels: Sequence[Panel], width: int) -> Iterator[Text]:
    """Paint the lanes of consumer groups in the terminal's colours."""
    for row in paint_lanes(panels, width):
        line = Text()
        for span in row:
            member_style = MEMBER_STYLES[span.member % len(MEMBER_STYLES)]
            line.append(span.text, member_style if span.ink is Ink.MEMBER else LANE_STYLES[span.ink])
        line.rstrip()
        yield line


def _outage_cells(table: OutageTable) -> list[str]:
    """Align the headings and each row, up to the column of the faults."""
    rows = [HEADINGS._replace(service=""), *table.rows]
    columns = {"since": str.rjust, "until": str.rjust, "duration": str.rjust, "scope": str.ljust, "failed": str.rjust}
    if not table.has_one_service:
        rows = [row._replace(service=fitted(row.service, LONGEST_NAME)) for row in rows]
        columns = {"service": str.ljust} | columns
    widths = {name: max(len(getattr(row, name)) for row in rows) for name in columns}
    return [INDENT.join(align(getattr(row, name), widths[name]) for name, align in columns.items()) for row in rows]


def summary_lines(table: Sequence[Sequence[str]], width: int) -> list[Text]:
    """Lay out the summary. A single service needs no heading, and its values can use the whole width."""
    if not table:
        return []
    if len(table[0]) > 2:
        return headed_table(table, width)

    _, *rows = table
    label_width = max(len(label) for label, _ in rows) + GUTTER
    return [Text(line) for label, value in rows for line in _beside(label.ljust(label_width), value, width)]


def distribution_lines(holdings: Sequence[HoldingHistory], width: int) -> Iterator[Text]:
    """Lay out the tables of how much each node holds, with their notes."""
    for rows in holdings_tables(holdings, width):
        yield from headed_table(rows, width)
    yield from (Text(line) for note in idle_notes(holdings) for line in wrapped(note, width))
    yield from (Text(line, "dim") for note in token_notes(holdings) for line in wrapped(note, width))


def _figure_lines(rows: Sequence[Row], width: int) -> list[Text]:
    """The table without its empty rows. A single service needs no heading, and has room for two rows abreast."""
    heading, *figures = (row for row in rows if any(cell not in ("-", ("-",)) for cell in row[1:]))
    if len(heading) > 2:
        return headed_table([heading, *figures], width)
    half = len(figures) // 2
    while not figures[half][0]:  # A row without a label continues the one above.
        half -= 1
    right = table_lines(figures[half:], width)
    room = width - GUTTER - max(map(len, right))
    left = table_lines(figures[:half], room)
    if (longest := max(map(len, left))) <= room:
        return [Text(one.ljust(longest + GUTTER) + other) for one, other in zip_longest(left, right, fillvalue="")]
    return list(map(Text, table_lines(figures, width)))


def headed_table(rows: Sequence[Row], width: int) -> list[Text]:
    heading, *table = table_lines(rows, width)
    return [Text(heading, "bold"), *map(Text, table)]


def assumption_lines(assumptions: Iterable[StepWarning], width: int) -> Iterator[str]:
    """The assumptions within this width. What is to be typed is never broken."""
    for assumption in assumptions:
        *lines, last = wrapped(visible(f"{assumption.text}."), width)
        advice = visible(f"To {assumption.purpose}: {assumption.remedy}") if assumption.remedy else ""
        yield from lines
        if advice and len(f"{last} {advice}") > width:
            yield from (last, INDENT + advice)
        else:
            yield f"{last} {advice}".rstrip()


def timeline_lines(timeline: Timeline, width: int) -> Iterator[Text]:
    """Lay out the steps. The sentences of a run with a single service do not repeat its name."""
    names = [] if timeline.has_one_service else [name for entry in timeline.entries for name, _ in entry.lines]
    name_width = min(LONGEST_NAME, max(map(len, names), default=0))
    time_width = max((len(entry.time) for entry in timeline.entries), default=0)
    for entry in timeline.entries:
        style = "" if entry.is_aside else "magenta"
        yield from (Text(line, style) for line in _beside(f"{entry.time:>{time_width}}  ", entry.first_line, width))
        for name, sentence in entry.lines:
            label = fitted(name, LONGEST_NAME).ljust(name_width + 2) if names else ""
            yield from map(Text, _beside(INDENT + label, sentence, width))
    yield from map(Text, wrapped(timeline.left_out, width))


def _beside(label: str, sentence: str, width: int) -> list[str]:
    first, *others = wrapped(sentence, max(NARROWEST, width - len(label)))
    return [label + first, *(" " * len(label) + line for line in others)]


def _in_few_lines(lines: Sequence[str], width: int) -> list[str]:
    """The lines within this width. An indented one joins the rest of a wrapped one, if it fits there as a whole."""
    found: list[str] = []
    for line in lines:
        if line.startswith(" ") and found[-1].startswith(" ") and len(f"{found[-1]} {line.lstrip()}") <= width:
            found[-1] += f" {line.lstrip()}"
        else:
            found += [line] if line.startswith(" ") else wrapped(line, width)
    return found


def wrapped(sentence: str, width: int, hang: int = len(INDENT)) -> list[str]:
    """With a hanging indent of `hang` columns. A time stays on one line with its unit and its bound."""
    glued = re.sub(r"(?<=\d) (?=m?s\b)|(?<=[≥≤]) ", GLUE, sentence)
    lines = wrap(glued, width, subsequent_indent=" " * hang, break_on_hyphens=False)
    return [line.replace(GLUE, " ") for line in lines]
