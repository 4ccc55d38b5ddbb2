"""A comparison of designs as JSON."""

from collections.abc import Sequence
from typing import Any

import msgspec

from playground.debugger.time_travel import Divergence
from playground.experiments import Column
from playground.experiments.compare import (
    CHECK,
    Cell,
    ComparisonTable,
    FaultRows,
    Row,
    answers_of,
    complaints_of,
    repeat_of,
    violated_checks,
)
from playground.record import GROUP, RunRecord
from playground.report import lanes_json
from playground.scripts.files import Design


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
    median_and_worst = {name: reading.value for name, reading in readings.items()}
    worst_run = column.runs[cell.worst]
    return median_and_worst | {
        "worst_seed": worst_run.seed,
        "repeat": repeat_of(worst_run),
        "at_least": [name for name, reading in readings.items() if reading.is_lower_bound],
        "values": [reading and reading.value for reading in cell.readings],
        "may_be_chance": cell.may_be_chance,
    }
