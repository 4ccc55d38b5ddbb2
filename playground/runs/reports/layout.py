"""Lays out the middle of a report: the strips, the timeline, the table and the remarks."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import zip_longest
from textwrap import wrap

from msgspec.structs import replace
from rich.text import Text

from playground.io.escaping import visible
from playground.runs.commands.step_warnings import StepWarning
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.playing.scoreboard import traffic_rows
from playground.runs.reports.figure_table import GLUE, Row, run_rows, table_lines
from playground.runs.reports.holdings_table import developments, holdings_tables, idle_notes, token_notes
from playground.runs.reports.sentences import design_lines, idle_lines, step_warning_lines, why_lines
from playground.runs.reports.strips import LONGEST_NAME, Strips
from playground.runs.reports.timeline import Timeline, timeline_of_run, unused_nodes
from playground.status.words import fitted

INDENT = "  "
GUTTER = 4
NARROWEST = 20
"""The columns that a sentence gets, however narrow the terminal is."""


def middle_of(result: RunResult, overview: Overview, width: int, verbose: bool) -> Iterator[Text]:
    """Its lines, `width` columns wide."""
    yield from (Text(line, "yellow") for line in _in_few_lines(list(idle_lines(overview)), width))
    yield Text()
    if overview.has_load:
        yield from (*Strips(overview, width).lines(), Text())
    if timeline := list(timeline_lines(timeline_of_run(result, verbose), width)):
        yield from (*timeline, Text())
    if holdings := list(holdings_lines(overview, width, verbose, _shown_at_end(result, overview))):
        yield from (*holdings, Text())
    if overview.has_load or traffic_rows(result.shown):
        with_busiest = verbose or any(block.is_of_holdings for block in result.shown)
        rows = [*run_rows(overview, with_busiest), *traffic_rows(result.shown)]
        yield from (*_figure_lines(rows, width), Text())
    yield from remarks_of(result, width, verbose)


def _shown_at_end(result: RunResult, overview: Overview) -> list[str]:
    """The services for which `show holdings` has printed a table after their last move."""
    tables = (block for block in result.shown if block.service and not result.is_summed_up(block))
    return [table.service for table in tables if table.at >= _last_move_end(overview, table.service)]


def _last_move_end(overview: Overview, service: str) -> int:
    moves = overview.figures[service].moves if service in overview.figures else ()
    return max((move.until for move in moves), default=0)


def holdings_lines(
    overview: Overview, width: int, verbose: bool = False, without: Collection[str] = ()
) -> Iterator[Text]:
    """The tables of who holds what, `without` some services. Unless `verbose`, they have only what has changed."""
    services = {name: figures for name, figures in overview.figures.items() if name not in without}
    found = developments(services, only_changed=not verbose)
    for rows in holdings_tables(found, width):
        yield from headed_table(rows, width)
    yield from (Text(line) for note in idle_notes(found) for line in wrapped(note, width))
    yield from (Text(line, "dim") for note in token_notes(found) for line in wrapped(note, width))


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


def remarks_of(result: RunResult, width: int, verbose: bool) -> Iterator[Text]:
    """What stands below the table."""
    yield from (Text(line) for sentence in why_lines(result) for line in wrapped(sentence, width))
    by_design = design_lines(result, accepted=True)
    untold = replace(
        result, shortfalls=tuple(warning for warning in result.shortfalls if warning not in unused_nodes(result))
    )
    yield from (
        Text(line, "yellow") for line in _in_few_lines([*by_design, *step_warning_lines(untold, verbose)], width)
    )
    yield from (Text(line, "dim") for line in wrapped(result.cluster_line or result.short_timeouts, width))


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
    names = (name for entry in timeline.entries for name, _ in entry.lines)
    margin = len(INDENT) + min(LONGEST_NAME, max(map(len, names), default=0)) + 2
    for entry in timeline.entries:
        style = "" if entry.is_aside else "magenta"
        yield from (Text(line, style) for line in _beside(f"{entry.time}  ", entry.first_line, width))
        for name, sentence in entry.lines:
            yield from map(Text, _beside((INDENT + fitted(name, LONGEST_NAME)).ljust(margin), sentence, width))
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
    """With a hanging indent of `hang` columns. A time stays on one line with its unit."""
    glued = re.sub(r"(?<=\d) (?=m?s\b)", GLUE, sentence)
    lines = wrap(glued, width, subsequent_indent=" " * hang, break_on_hyphens=False)
    return [line.replace(GLUE, " ") for line in lines]
