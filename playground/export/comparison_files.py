"""A comparison of designs as JSON, and as a page with a plot for each figure that differs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import msgspec

from playground.debugger.time_travel.comparison import Divergence
from playground.experiments.compare.comparison_table import ComparisonTable, complaints_of, repeat_of
from playground.experiments.compare.differences import CHECK, Cell, FaultRows, Row, answers_of, violated_checks
from playground.experiments.experiment import Column
from playground.export.comparison_markdown import lane_blocks
from playground.record.incidents.group_record import GROUP
from playground.record.run_record import RunRecord
from playground.report.document import MARKS
from playground.report.json_report import lanes_json
from playground.scripts.files.compared_designs import Design
from playground.text import layout
from playground.text.document import Section, Table


def as_json(table: ComparisonTable, scenario: str, verdict: str, designs: Sequence[Design], **further: Any) -> bytes:
    """For `run --compare`. `--each-fault` has `further` fields."""
    facts = {"scenario": scenario, "verdict": verdict, "seeds": table.seeds, **further}
    return msgspec.json.encode(facts | {"designs": _columns(table, designs)})


def diff_as_json(table: ComparisonTable, settings: Design, divergence: Divergence | None) -> bytes:
    """For `diff`, whose two designs are A and B. Only B has `settings`."""
    parting = divergence and {
        "at": divergence.at,
        "equal_turns": divergence.turns,
        "a": divergence.one,
        "b": divergence.other,
    }
    return msgspec.json.encode({"divergence": parting, "designs": _columns(table, [(), settings])})


def _columns(table: ComparisonTable, designs: Sequence[Design]) -> list[dict[str, Any]]:
    """A column's figures have the fields of a sweep's, and their values by seed. Times are microseconds."""
    columns = []
    for place, (column, design) in enumerate(zip(table.columns, designs, strict=True)):
        figures: dict[str, dict[str, Any]] = {}
        for row in table.all_rows:
            if row.service != CHECK and GROUP not in row.labels and (facts := _figure(row.cells[place], column)):
                figures.setdefault(row.service, {})[row.figure] = facts
        runs = list(map(_run, column.runs))
        facts = {"settings": design, "verdict": table.outcomes[place], "figures": figures, "runs": runs}
        faults = [_fault(fault, place, column) for fault in table.all_faults]
        columns.append(facts | {"faults": faults, "groups": _groups(table.group_rows, place, column)})
    return columns


def _run(run: RunRecord) -> dict[str, Any]:
    shown = {label: block.answer if block.number is None else block.number for label, block in answers_of(run).items()}
    return {
        "seed": run.seed,
        "verdict": run.outcome,
        "failed_checks": violated_checks(run),
        "complaints": complaints_of(run),
        "remarks": list(map(str, run.shortfalls)),
        "repeat": repeat_of(run),
        "shown": shown,
    }


def _groups(rows: Sequence[Row], place: int, column: Column) -> list[dict[str, Any]]:
    """Return the metrics of each consumer group in the column at this place, and its lanes with the first seed."""
    figures: dict[tuple[str, str], dict[str, Any]] = {}
    for row in rows:
        if facts := _figure(row.cells[place], column):
            figures.setdefault((row.service, row.labels[GROUP]), {})[row.name] = facts

    groups = []
    for (service, name), own in figures.items():
        record = column.runs[0].groups_of(service).get(name)
        groups.append({"service": service, "name": name, "figures": own, "lanes": lanes_json(record) if record else {}})
    return groups


def _fault(fault: FaultRows, place: int, column: Column) -> dict[str, Any]:
    """Return the metrics of one fault in the column at this place."""
    figures: dict[str, dict[str, Any]] = {}
    for row in fault.rows:
        figures.setdefault(row.service, {})[row.figure] = _figure(row.cells[place], column)
    return {"command": fault.command, "at": fault.at, "figures": figures}


def _figure(cell: Cell, column: Column) -> dict[str, Any]:
    if cell.median is None or cell.worst is None:
        return {}
    places = {"median": cell.median, "worst": cell.worst}
    readings = {name: reading for name, place in places.items() if (reading := cell.readings[place])}
    return {name: reading.value for name, reading in readings.items()} | {
        "worst_seed": column.runs[cell.worst].seed,
        "repeat": repeat_of(column.runs[cell.worst]),
        "at_least": [name for name, reading in readings.items() if reading.is_lower_bound],
        "values": [reading and reading.value for reading in cell.readings],
        "may_be_chance": cell.may_be_chance,
    }


class Bar(NamedTuple):
    """One design in a plot: a bar up to its median, and a dot for each run. Both are shares of the plot's width."""

    heading: str
    text: str
    median: float
    dots: list[float]


def as_page(table: ComparisonTable, headline: str, verdict: str, notes: Sequence[str]) -> bytes:
    """`notes` follow those of the table."""
    figures = (row for row in table.rows if row.service != CHECK and not row.is_zero)
    plotted = (row for row in figures if row.differs or table.has_one_design)
    plots = {f"{table.name_of(row.service)}: {row.title}": _bars(table, row) for row in plotted}
    sentences = [*map(str, table.assumptions()), *table.notes(), *notes]
    return grid_as_page(table.grid(), headline, verdict, sentences, table, plots)


def grid_as_page(
    grid: Sequence[Sequence[str]],
    headline: str,
    verdict: str,
    notes: Sequence[str],
    table: ComparisonTable | None = None,
    plots: Mapping[str, list[Bar]] | None = None,
) -> bytes:
    """A page with any cells. A `table` adds its failures, and the worst runs of the `plots`."""
    from playground.text.html import blocks_as_html
    from playground.text.pages import render  # Jinja is slow to import.

    lanes = lane_blocks(table.lanes() if table else [])
    return render(
        "export/templates/comparison.html",
        marks=MARKS,
        chapters=(),
        title=headline,
        verdict=verdict,
        grid=blocks_as_html([Table(grid, layout.grid)]),
        table=table,
        notes=notes,
        plots=plots,
        lanes=blocks_as_html([Section("Consumer groups", lanes)]),
    ).encode()


def _bars(table: ComparisonTable, row: Row) -> list[Bar]:
    """The axis begins at 0, so that a small difference looks small. That of a share ends at the whole."""
    readings = row.readings
    most = 1.0 if any(reading.whole for reading in readings) else max(reading.size for reading in readings)
    bars = []
    for column, cell, text in zip(table.columns, row.cells, table.cells(row), strict=True):
        shares = {place: reading.size / most for place, reading in enumerate(cell.readings) if reading}
        median = 0.0 if cell.median is None else shares[cell.median]
        bars.append(Bar(column.heading, text, median, sorted({round(share, 3) for share in shares.values()})))
    return bars
