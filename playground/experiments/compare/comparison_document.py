"""Builds the report of a comparison as a `Document`, for the terminal, Markdown and HTML."""

from collections.abc import Iterator, Sequence
from functools import partial

from algorithms.machine import counted
from playground.experiments.compare.comparison_answer import answer_sentences
from playground.experiments.compare.comparison_layout import stacked_settings
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.compare.differences import CHECK, Row
from playground.experiments.compare.review import Subject, for_review
from playground.experiments.significance import AVAILABILITY
from playground.record import OUTAGE
from playground.report import GROUPS, assumption_list, lanes_drawing
from playground.text import (
    Block,
    Command,
    Document,
    Drawing,
    Legend,
    Paragraph,
    Section,
    Svg,
    Table,
    Wrap,
    bullets,
    tag,
)
from playground.text import grid as layout_grid


def build_comparison_document(
    table: ComparisonTable,
    title: Paragraph,
    notes: Sequence[str],
    introduction: str = "",
    subject: Subject | None = None,
) -> Document:
    """Build the report, with `notes` on how the runs were made.

    With a `subject` it is for a design review, whose reader has no terminal and so gets no advice on options.
    """
    if subject is None:
        return Document(title, [Section("", [Paragraph(introduction, hang=0)]), *comparison_sections(table, notes)])
    document = Document(title, comparison_sections(table, [*subject.limits(), *notes], is_full=True))
    name = next(iter(subject.scenarios.values())).name
    question = f"How do the configurations of {name} compare?"
    if table.has_one_design:
        question = f"How does {name} vary between seeds?"
    return for_review(document, subject, question, " ".join(answer_sentences(table)))


def comparison_sections(table: ComparisonTable, notes: Sequence[str] = (), *, is_full: bool = False) -> list[Section]:
    """Return the table and all that follows it."""
    results: list[Block] = [_full_table(table), Legend(" ".join(_legend(table)))] if is_full else [_brief_table(table)]
    results.append(assumption_list(table.assumptions(), with_advice=not is_full))
    results.append(bullets(table.notes(with_advice=not is_full)))

    causes = table.causes(of_all=table.verbose or is_full)
    if is_full and not causes:
        causes = [_without_cause(table)]

    failures: list[Block] = []
    for sentence, repeat in table.failures():
        failures += [Paragraph(sentence), Command("repeat:", repeat, depth=1)]
    worst: list[Block] = []
    if is_full or table.verbose:
        for repeat, metrics in table.worst_runs().items():
            worst += [Paragraph(f"worst in {'; '.join(metrics)}:"), Command("", repeat, depth=1)]

    sections: dict[str, list[Block]] = {
        "Results": results,
        "Causes": [bullets([*causes, *table.warnings(with_advice=not is_full)])],
        "Failures": failures,
        "Each metric" if table.has_one_design else "Each metric that differs": _plots(table),
        "The worst runs": worst,
        "Assumptions": [bullets(notes, wrap=Wrap.ON_SCREEN)],
    }
    lanes = [Section("", [Paragraph(f"{heading}:"), lanes_drawing(panels)]) for heading, panels in table.lanes()]
    return [*(Section(*item, is_spaced=False) for item in sections.items()), Section(GROUPS, lanes)]


def _brief_table(table: ComparisonTable) -> Table:
    has_rows = table.rows or table.faults or table.shows_verdicts
    return Table(table.grid() if has_rows else [], partial(stacked_settings, designs=table.designs))


def _full_table(table: ComparisonTable) -> Table:
    """Return the table with the rows that the terminal sums up in a sentence."""
    grid = [("metric", *(column.heading or "result" for column in table.columns))]
    if table.shows_verdicts:
        grid.append(("verdict", *table.verdicts()))
    equal_rows = [row for row in table.equal_rows() if row.fault_metric or not row.is_zero]
    rows = [*table.rows, *equal_rows]
    services = list(dict.fromkeys(row.service for row in rows))
    rows.sort(key=lambda row: services.index(row.service))
    grid += [(f"{table.name_of(row.service)}: {row.title}", *table.cells(row)) for row in rows]
    for fault in table.faults:
        for row in fault.rows:
            grid.append((f"{table.name_of(row.service)}, {fault.heading}: {row.title}", *table.cells(row)))
    return Table(grid, layout_grid)


def _legend(table: ComparisonTable) -> Iterator[str]:
    """Explain the notation that occurs in the table, beyond its notes."""
    rows = [*table.shown_rows(), *table.equal_rows()]
    cells = [cell for row in rows for cell in row.cells]
    if len(table.seeds) > 1:
        yield (
            f"Each value is the median of {counted(len(table.seeds), 'run')} with different random seeds, "
            "followed in parentheses by the worst run if that differs."
        )
    if any(AVAILABILITY in (row.figure, row.fault_metric) for row in rows):
        yield "A request counts as succeeded however late its response was."
    if any(reading.is_lower_bound for cell in cells for reading in cell.readings if reading):
        yield "≥ marks a lower bound: the condition lasted until the end of the run, or some requests got no response."
    if any(cell.text == "-" for cell in cells):
        yield '"-" means not measured.'


def _without_cause(table: ComparisonTable) -> str:
    """State which runs had no outage, if that is why there is nothing to explain."""
    outages = [row for row in table.all_rows if row.figure == OUTAGE]
    if not outages or any(cell.median_value for row in outages for cell in row.cells):
        return "No cause was identified."
    return "No run had an outage." if all(row.is_zero for row in outages) else "The median run had no outage."


def _plots(table: ComparisonTable) -> list[Block]:
    metrics = (row for row in table.rows if row.service != CHECK and not row.is_zero)
    rows = [row for row in metrics if row.differs or table.has_one_design]
    drawing = Drawing(
        markup=lambda: tag("div", *(_bars(table, row) for row in rows), class_="plots"),
        caption="A bar goes from 0 to the median, and each dot is one seed.",
    )
    return [drawing] if rows else []


def _bars(table: ComparisonTable, row: Row) -> Svg:
    """Plot one metric. The axis starts at 0, so that a small difference looks small. That of a share ends at 100%."""
    readings = row.readings
    most = 1.0 if any(reading.whole for reading in readings) else max(reading.size for reading in readings)
    parts = [tag("h3", f"{table.name_of(row.service)}: {row.title}")]
    for column, cell, text in zip(table.columns, row.cells, table.cells(row), strict=True):
        shares = {place: reading.size / most for place, reading in enumerate(cell.readings) if reading}
        median = 0.0 if cell.median is None else shares[cell.median]
        dots = (tag("i", style=f"left: {share:.1%}") for share in sorted({round(it, 3) for it in shares.values()}))
        parts.append(tag("p", tag("span", column.heading), tag("span", text)))
        parts.append(tag("div", tag("b", style=f"width: {median:.1%}"), *dots, class_="axis"))
    return tag("div", *parts, class_="bars")
