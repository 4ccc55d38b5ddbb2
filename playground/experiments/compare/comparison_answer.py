"""Words the answer of a comparison in a few sentences, for a reader who skips its table."""

from collections.abc import Iterator, Sequence

from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.compare.differences import CHECK, SHOWN, Cell, Row
from playground.record import NETWORK
from playground.text import join_with_and

MOST_VALUES = 4
"""The answer quotes this many values of a metric. Of more, it quotes only the lowest and the highest."""
MOST_METRICS = 3
"""The answer for a single configuration quotes this many metrics of each service."""


def answer_sentences(table: ComparisonTable) -> Iterator[str]:
    """Yield the sentences of the answer: the verdicts, and the leading rows of each service."""
    by_service: dict[str, list[Row]] = {}
    for row in table.rows:
        by_service.setdefault(row.service, []).append(row)
    for secondary in (NETWORK, CHECK):  # These rows are the answer only if there are no others.
        if len(by_service) > 1:
            by_service.pop(secondary, None)

    if table.has_one_design:
        for service, rows in by_service.items():
            totals = [row for row in rows if not (row.client and row.fault_metric)][:MOST_METRICS]
            values = [f"{_label(row)} is {_with_worst(row.cells[0])}" for row in totals]
            yield f"{_scope(service, table)} {join_with_and(values)}."
        return

    if table.shows_verdicts:
        yield _verdicts(table)
    if not any(row.differs for row in table.rows):
        yield "The configurations gave similar results."
        return
    for service, (row, *_) in by_service.items():
        is_doubtful = row.differs and not row.is_clear
        doubt = ", but this difference may be noise" if is_doubtful else ""
        yield f"{_scope(service, table)} {_label(row)} is {_values(table, row)}{doubt}."


def _verdicts(table: ComparisonTable) -> str:
    """State which configurations pass."""
    outcomes = zip(table.columns, table.outcomes, strict=True)
    passing = [column.heading for column, outcome in outcomes if outcome == "pass"]
    if len(passing) == len(table.columns):
        return "All configurations pass."
    if not passing:
        return "No configuration passes."
    return f"Only {listed_headings(passing)} {'passes' if len(passing) == 1 else 'pass'}."


def _scope(service: str, table: ComparisonTable) -> str:
    """Return the start of a sentence on a service's rows."""
    if service in (SHOWN, CHECK):
        return "The result of"
    name = table.name_of(service)
    return f"For {name}, the median of" if len(table.seeds) > 1 else f"For {name},"


def _label(row: Row) -> str:
    return f'"{row.title}" during the faults' if row.fault_metric else f'"{row.title}"'


def _values(table: ComparisonTable, row: Row) -> str:
    """Format a row's values with their configurations, as in `13 with acks=1, and 0 with acks=all`."""
    if not row.differs:
        return f"{_median(row.cells[0])} in all configurations"
    format_cell = _median if len(set(map(_median, row.cells))) > 1 else _with_worst

    headings: dict[str, list[str]] = {}
    for column, cell in zip(table.columns, row.cells, strict=True):
        headings.setdefault(format_cell(cell), []).append(column.heading)
    if len(headings) > MOST_VALUES and row.service not in (SHOWN, CHECK):
        measured = sorted((cell for cell in row.cells if cell.median is not None), key=lambda cell: cell.median_value)
        lowest = format_cell(measured[0])
        highest = format_cell(measured[-1])
        ends = (f"{value} with {listed_headings(headings[value])}" for value in (lowest, highest))
        return f"between {' and '.join(ends)}"

    *others, last = (f"{value} with {listed_headings(own)}" for value, own in headings.items())
    return f"{', '.join(others)}, and {last}"


def _median(cell: Cell) -> str:
    """Return the median as text. The cell of a check or of a `show` line has no median, and keeps its own text."""
    reading = None if cell.median is None else cell.readings[cell.median]
    return reading.text if reading else cell.text


def _with_worst(cell: Cell) -> str:
    median = _median(cell)
    worst = None if cell.worst is None else cell.readings[cell.worst]
    return f"{median} (worst run: {worst.text})" if worst and worst.text != median else median


def listed_headings(headings: Sequence[str]) -> str:
    """Join the headings of configurations. One with several settings gets parentheses, because it contains commas."""
    return join_with_and([f"({heading})" if ", " in heading else heading for heading in headings])
