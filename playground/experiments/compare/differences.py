"""Arranges the metrics of an experiment's records as rows, with a cell for each configuration.

There is one kind of row. Its labels are those of its metric, so a topic, a consumer group, a client or a fault needs
no code of its own.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby
from statistics import median_low
from typing import NamedTuple

from playground.experiments.experiment import Column
from playground.experiments.significance import HARM, clearly_differ
from playground.io import visible
from playground.record import (
    CLIENT,
    DURING,
    EXPIRED,
    FAULT,
    MEASURES,
    NETWORK,
    OCCURRENCE,
    OUTAGE,
    RANGES,
    SERVICE,
    SHARDS_DOWN,
    STARTED_AT,
    STEPS,
    Impact,
    Labels,
    Metric,
    ReportBlock,
    RunRecord,
    impact_in,
    instant,
    measure_of,
    part_in,
)

# What stands in place of a service in the rows about the whole run.
CHECK = "check"
SHOWN = "show"

LASTING_HARM = "lasting-harm"
"""The `rule` of the verdicts that `--each-fault` adds to a run's checks."""
CLIENT_OUTAGE = "outage_of_"
OF_A_MOVE = ("moved_share", "even_share", "receivers")
BALANCE_ROWS = (
    *OF_A_MOVE,
    *("busiest_share", "imbalance", RANGES, "most_held", "most_leaders", "unpreferred_leaders", "most_partitions"),
    *("idle_consumers", "partitions_moved", "partitions_stopped", EXPIRED, "under_replicated_for"),
)
"""The metrics on the distribution of data and work, in the order of a table."""
WHOLE_RUN = ("availability", "latency_p50", "latency_p99", "served_in_time")
"""The metrics of the whole run that nearly repeat the availability and latency during the faults."""
_ORDER = ("availability", "served_in_time", OUTAGE, SHARDS_DOWN, CLIENT_OUTAGE, *MEASURES, *BALANCE_ROWS)


class Cell(NamedTuple):
    """A metric under one configuration. `readings` has one for each run, or None if it was not measured there."""

    text: str
    readings: tuple[Metric | None, ...]
    median: int | None = None
    """The place of the run with the median. Of two in the middle, it is the worse."""
    worst: int | None = None
    may_be_chance: bool = False
    """Whether it differs from an earlier column by no more than the seeds could explain."""

    @property
    def median_value(self) -> float:
        """0 if no run has the metric."""
        reading = None if self.median is None else self.readings[self.median]
        return reading.value if reading else 0


class Row(NamedTuple):
    """A metric, the answer of a `show` line, or a check that fails somewhere."""

    name: str
    labels: Labels
    title: str
    cells: tuple[Cell, ...]
    is_clear: bool = True
    """Whether two configurations clearly differ in it."""

    @property
    def service(self) -> str:
        return self.labels[SERVICE]

    @property
    def client(self) -> str:
        """The client to which the row is limited, if any."""
        return self.labels.get(CLIENT, "")

    @property
    def part(self) -> tuple[str, str] | None:
        """The kind and the name of the part of the service to which the row is limited, if any."""
        return part_in(self.labels)

    @property
    def fault_metric(self) -> str:
        """Its `name` if the row covers only the requests during the faults, and otherwise empty."""
        return self.name if DURING in self.labels else ""

    @property
    def figure(self) -> str:
        """Its name in JSON, which is unique within its service. For the whole service, that is the `name`."""
        if part := self.part:
            return ".".join((*part, self.name))
        if self.fault_metric:
            return f"{self.name}_during_faults_of_{self.client}" if self.client else f"{self.name}_during_faults"
        return CLIENT_OUTAGE + self.client if self.client else self.name

    @property
    def readings(self) -> list[Metric]:
        """The metric in all runs that have it."""
        return [reading for cell in self.cells for reading in cell.readings if reading]

    @property
    def differs(self) -> bool:
        return len({cell.text for cell in self.cells}) > 1

    @property
    def is_zero(self) -> bool:
        return not any(reading.value for reading in self.readings)

    @property
    def shows_harm(self) -> bool:
        return self.service == CHECK or (self.figure in HARM and not self.is_zero)


class FaultRows(NamedTuple):
    """The rows of one fault, for all services that it can affect."""

    command: str
    at: int
    """When it started, in the median run (us)."""
    impact: Impact
    """Its impact in all runs together."""
    rows: Sequence[Row]

    @property
    def heading(self) -> str:
        """The time and the command."""
        return f"at {instant(self.at)}, {visible(self.command)}"


def differences(columns: Sequence[Column]) -> tuple[list[Row], list[FaultRows]]:
    """Return the rows of the whole run, and those of each fault that all runs have, in order of time."""
    rows = list(_metric_rows(columns))
    of_parts = _of_parts([row for row in rows if row.part])
    of_services = _of_services([row for row in rows if not row.part and FAULT not in row.labels])
    by_fault = _by_fault([row for row in rows if FAULT in row.labels])
    return [*of_services, *_answer_rows(columns), *_check_rows(columns), *of_parts], by_fault


def _metric_rows(columns: Sequence[Column]) -> Iterator[Row]:
    """Yield a row for each metric that any run has."""
    readings: dict[tuple[object, ...], list[list[Metric | None]]] = {}
    for column_place, column in enumerate(columns):
        for run_place, run in enumerate(column.runs):
            for metric in run.metrics:
                key = (metric.name, *metric.labels.items())
                if key not in readings:
                    readings[key] = [[None] * len(own.runs) for own in columns]
                readings[key][column_place][run_place] = metric
    return (_row(by_column) for by_column in readings.values())


def _row(readings: Sequence[Sequence[Metric | None]]) -> Row:
    first = next(reading for column in readings for reading in column if reading)
    cells = [_cell(first.name, tuple(column)) for column in readings]
    row = Row(first.name, first.labels, first.title, tuple(cells), is_clear=False)
    if not first.text:
        return row

    # Tokens and assignments do not depend on the seed.
    is_steady = all(len(column) > 1 and all(own == column[0] for own in column) for column in readings)
    is_certain = first.name in HARM or (first.name in BALANCE_ROWS and is_steady)
    is_clear = False
    for place, cell in enumerate(cells):
        others = (other for other in cells[:place] if other.text != cell.text)
        clear = [is_certain or clearly_differ(other.readings, cell.readings) for other in others]
        cells[place] = cell._replace(may_be_chance=not all(clear))
        is_clear = is_clear or any(clear)
    return row._replace(cells=tuple(cells), is_clear=is_clear)


def _cell(name: str, readings: tuple[Metric | None, ...]) -> Cell:
    """Create a cell with the median, and in parentheses the worst value if that reads differently."""
    sign = -1 if name == "served" or measure_of(name).is_more_better else 1
    taken = [(sign * own.size, own.is_lower_bound, -place, own.text) for place, own in enumerate(readings) if own]
    if not taken:
        return Cell("-", readings)
    taken.sort()
    (*_, middle, median) = taken[len(taken) // 2]
    (*_, last, worst) = taken[-1]
    return Cell(median if median == worst else f"{median} ({worst})", readings, -middle, -last)


# ---------------------------------------------------------------- which metrics get a row


def _of_services(rows: Sequence[Row]) -> list[Row]:
    """Select and order the rows that cover a whole service, or one of its clients."""
    kept = []
    for row in rows:
        if row.client and row.fault_metric:  # One unlucky seed does not show that the clients differ.
            is_notable = any(2 * _count_notable(cell) >= len(cell.readings) for cell in row.cells)
        else:
            is_notable = any(map(_count_notable, row.cells))
        if is_notable and not (row.readings[0].hides_zero and row.is_zero):
            kept.append(row)

    services = list(dict.fromkeys(row.service for row in rows))
    kept.sort(key=lambda row: (row.service == NETWORK, services.index(row.service), _place(row), not row.fault_metric))
    if not any(row.fault_metric for row in kept):
        return kept
    return [row._replace(title=f"{row.title} (whole run)") if row.figure in WHOLE_RUN else row for row in kept]


def _count_notable(cell: Cell) -> int:
    return sum(reading.is_notable for reading in cell.readings if reading)


def _place(row: Row) -> int:
    return next((place for place, name in enumerate(_ORDER) if row.figure.startswith(name)), len(_ORDER))


def _of_parts(rows: Sequence[Row]) -> list[Row]:
    """Select the rows of topics, groups and other parts. A metric has a row for all parts of a kind, or for none."""
    names: dict[tuple[str, str], set[str]] = {}
    shown = set()
    notable = set()
    for row in rows:
        kind, name = row.part or ("", "")
        names.setdefault((row.service, kind), set()).add(name)
        if any(map(_count_notable, row.cells)):
            notable.add((row.service, kind))
        if not (row.readings[0].hides_zero and row.is_zero):
            shown.add((row.service, kind, row.name))

    kept = []
    for row in rows:
        kind, name = row.part or ("", "")
        if (row.service, kind) in notable and (row.service, kind, row.name) in shown:
            is_only_one = len(names[row.service, kind]) == 1
            kept.append(row if is_only_one else row._replace(title=f"{visible(name)}: {row.title}"))
    return kept


def _by_fault(rows: Sequence[Row]) -> list[FaultRows]:
    def fault_of(row: Row) -> tuple[str, str]:
        return row.labels[FAULT], row.labels.get(OCCURRENCE, "")

    faults = list(dict.fromkeys(map(fault_of, rows)))
    found = []
    for (command, _), group in groupby(sorted(rows, key=lambda row: faults.index(fault_of(row))), fault_of):
        own = list(group)
        starts = [row for row in own if row.name == STARTED_AT and all(all(cell.readings) for cell in row.cells)]
        own = [row for row in own if row.service in {start.service for start in starts}]
        if own:
            at = median_low(int(reading.value) for start in starts for reading in start.readings)
            impact = impact_in(reading for row in own for reading in row.readings)
            found.append(FaultRows(command, at, impact, [row for row in own if row.readings[0].is_notable]))
    return sorted(found, key=lambda fault: fault.at)


# ---------------------------------------------------------------- `show` lines and checks


def answers_of(run: RunRecord) -> dict[str, ReportBlock]:
    """Return the answer of each `show` line by its label. A label that comes again gets a number."""
    found = {}
    seen: Counter[str] = Counter()
    for block in run.shown:
        if block.answer:
            seen[block.label] += 1
            number = f" ({seen[block.label]})" if seen[block.label] > 1 else ""
            found[block.label + number] = block
    return found


def _answer_rows(columns: Sequence[Column]) -> Iterator[Row]:
    answers = [list(map(answers_of, column.runs)) for column in columns]
    of_all_runs = [run for column in answers for run in column]
    for label in dict.fromkeys(label for run in of_all_runs for label in run):
        cells = (_answer_cell([run.get(label) for run in column]) for column in answers)
        yield Row(label, {SERVICE: SHOWN}, visible(label), tuple(cells))


def _answer_cell(blocks: Sequence[ReportBlock | None]) -> Cell:
    """No answer is known to be the worse one, so numbers give their range, and others the most frequent."""
    answers = Counter(block.answer if block else "-" for block in blocks)
    usual, count = answers.most_common(1)[0]
    if len(answers) == 1:
        return Cell(usual, ())
    numbers = sorted((block.number, block.answer) for block in blocks if block and block.number is not None)
    if len(numbers) == len(blocks):
        return Cell(f"{numbers[0][1]} to {numbers[-1][1]}", ())
    return Cell(f"{usual} in {count} of {len(blocks)}", ())


def violated_checks(run: RunRecord) -> list[str]:
    """List the checks whose guarantee was violated, whether or not that was expected."""
    violated = (check for check in run.checks if check.holds is False and check.rule != LASTING_HARM)
    return [check.name for check in violated if check.name != STEPS]


def _check_rows(columns: Sequence[Column]) -> Iterator[Row]:
    runs = [run for column in columns for run in column.runs]
    for name in dict.fromkeys(name for run in runs for name in violated_checks(run)):
        yield Row(name, {SERVICE: CHECK}, name, tuple(_check_cell(name, column.runs) for column in columns))


def _check_cell(name: str, runs: Sequence[RunRecord]) -> Cell:
    if all(any(check.name == name and check.saw_nothing for check in run.checks) for run in runs):
        return Cell("does not apply", ())
    failing = [place for place, run in enumerate(runs) if name in violated_checks(run)]
    text = "fails" if len(runs) == 1 else f"fails in {len(failing)} of {len(runs)}"
    return Cell(text if failing else "passes", (), worst=min(failing, default=None))
