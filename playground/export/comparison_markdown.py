"""Writes a comparison, a run with `--seeds` or the result of `--each-fault` as Markdown for a design review.

The reader has no terminal, so the document explains its own notation and has no advice on options.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.config.timings import short_timeouts
from playground.config.variation import format_for_title
from playground.experiments.compare.comparison_lanes import ComparedLanes
from playground.experiments.compare.comparison_table import BY_FAULT, CHANCE, UNREAD_NOTE, ComparisonTable
from playground.experiments.compare.differences import CHECK, SHOWN, Cell, Row
from playground.experiments.during_faults import AVAILABILITY
from playground.record.account import RunSetup
from playground.record.metrics import OUTAGE
from playground.record.run_record import NETWORK
from playground.report.sections import lanes_drawing
from playground.report.setup_lines import setup_blocks
from playground.runner.account import setup_of
from playground.scripts.files.compared_designs import Design, heading_of
from playground.scripts.files.scenario import Scenario
from playground.text import layout, markdown
from playground.text.document import Block, Code, Command, Document, Legend, Paragraph, Section, Table, Tone, bullets
from playground.text.values import join_with_and

MOST_VALUES = 4
"""The answer quotes this many values of a metric. Of more, it quotes only the lowest and the highest."""
MOST_METRICS = 3
"""The answer for a single configuration quotes this many metrics of each service."""


class Subject(NamedTuple):
    """What was run."""

    scenarios: Mapping[Design, Scenario]
    """The scenario of each configuration, by its settings."""
    comment: str
    """The description that the scenario's author wrote."""
    command: str
    """The shell command that repeats all runs."""


class Findings(NamedTuple):
    """What the runs have shown, as plain text."""

    title: str
    """The title for a scenario that asks no question."""
    answer: str
    grid: Sequence[Sequence[str]]
    """The headings and the rows of the table."""
    legend: Sequence[str]
    """The sentences that explain the table's notation."""
    remarks: Sequence[str]
    """Further results, such as failed checks."""
    causes: Sequence[str]
    assumptions: Sequence[str]
    repeats: Mapping[str, str]
    """The commands that repeat single runs, by their descriptions."""
    lanes: Sequence[ComparedLanes] = ()


def as_markdown(subject: Subject, findings: Findings) -> str:
    """Return the source of the document."""
    scenarios = list(subject.scenarios.values())
    assumptions = ["These results come from a simulation, not from measurements of a real system."]
    if any(short_timeouts(scenario.spec) for scenario in scenarios):
        assumptions.append("Timeouts are shorter than the defaults of the real systems.")
    results: list[Block] = [
        Table(findings.grid, layout.grid),
        Legend(" ".join(findings.legend)),
        bullets(findings.remarks),
    ]
    repeats = [Command(f"{description}:", command) for description, command in findings.repeats.items()]
    blocks: list[Block] = [
        Paragraph(findings.answer, Tone.STRONG),
        *(Paragraph(" ".join(paragraph.split())) for paragraph in subject.comment.split("\n\n")),
        Section("Setup", list(_setups(subject))),
        Section("Results", [*results, *lane_blocks(findings.lanes)]),
        Section("Causes", [bullets(findings.causes or ["No cause was identified."])]),
        Section("Assumptions", [bullets([*assumptions, *findings.assumptions])]),
        Section("Reproduce", [Command("", subject.command), *repeats]),
    ]
    return markdown.as_markdown([Document(Paragraph(scenarios[0].question or findings.title), blocks)])


def lane_blocks(lanes: Sequence[ComparedLanes]) -> list[Block]:
    """Return the lanes of each group under its heading."""
    return [Section("", [Paragraph(f"{heading}:"), lanes_drawing(panels)]) for heading, panels in lanes]


def _setups(subject: Subject) -> Iterator[Block]:
    """Describe each distinct cluster once, and then each distinct script, with a `compare` line for the settings."""
    scenarios = list(subject.scenarios.values())
    shared = tuple(setting for setting in scenarios[0].stated if all(setting in own.stated for own in scenarios))
    clusters: dict[Design, RunSetup] = {}
    scripts: dict[Design, str] = {}
    for design, scenario in subject.scenarios.items():
        spec = scenario.spec
        setup = setup_of(replace(scenario, stated=shared), (*spec.nodes, *spec.clients))
        clusters[design] = replace(setup, script="")
        scripts[design] = setup.script.strip()
    if len(set(scripts.values())) == 1:
        scripts = {design: _with_compare_line(script, subject) for design, script in scripts.items()}

    if len(scenarios) > 1:
        yield Paragraph(f"Configurations: {'; '.join(map(format_for_title, subject.scenarios))}.")
    for introduction, cluster in _distinct(clusters):
        yield Paragraph(introduction)
        yield from setup_blocks(cluster)
    for introduction, script in _distinct(scripts):
        if script:
            yield Paragraph(introduction)
            yield Code(script)
    if scenarios[0].chaos:
        yield Paragraph("Each run also has random faults, which depend on its seed.")


def _with_compare_line(script: str, subject: Subject) -> str:
    """Add the line that makes a script run all configurations. It follows the `use` line, if there is one."""
    values: dict[str, dict[str, None]] = {}
    for design in subject.scenarios:
        for setting in design:
            key, _, value = setting.partition("=")
            values.setdefault(key, {})[value] = None
    alternatives = [f"{key}={','.join(own)}" for key, own in values.items() if len(own) > 1]
    if not script or not alternatives:
        return script

    lines = script.splitlines()
    first = next(iter(subject.scenarios.values()))
    lines.insert(1 if first.cluster else 0, f"compare {' '.join(alternatives)}")
    return "\n".join(lines)


def _distinct[T](values: Mapping[Design, T]) -> Iterator[tuple[str, T]]:
    """Yield each distinct value with a line that names its configurations. The line is empty if all have that value."""
    seen: list[T] = []
    for value in values.values():
        if value in seen:
            continue
        seen.append(value)
        headings = [heading_of(design) for design, own in values.items() if own == value]
        yield "" if len(headings) == len(values) else f"With {_listed(headings)}:", value


# ---------------------------------------------------------------- the findings of a comparison


def findings_of(table: ComparisonTable, name: str, left_out: Sequence[str]) -> Findings:
    """Collect the findings on the scenario with this name. `left_out` has the services that were not simulated."""
    failures = list(table.failures())
    failing = [column for column, outcome in zip(table.columns, table.outcomes, strict=True) if outcome != "pass"]
    repeats = {}
    for column, (_, command) in zip(failing, failures, strict=True):
        configuration = f" with {column.heading}" if column.heading else ""
        repeats[f"The first run{configuration} that did not pass"] = command

    assumptions = table.caveats()
    if left_out:
        assumptions.append(f"Not simulated, because no configuration changes them: {join_with_and(left_out)}.")
    if len(table.seeds) == 1:
        assumptions.append("Only one seed was run. Other seeds can elect other leaders and give other results.")

    return Findings(
        title=f"How does {name} vary between seeds?"
        if table.has_one_design
        else f"How do the configurations of {name} compare?",
        answer=" ".join(_answer(table)),
        grid=_grid(table),
        legend=list(_legend(table)),
        remarks=[*table.same_in_all(), *(sentence for sentence, _ in failures)],
        causes=_causes(table),
        assumptions=assumptions,
        repeats=repeats,
        lanes=table.lanes(),
    )


def _grid(table: ComparisonTable) -> list[tuple[str, ...]]:
    """Return the headings and the rows. A document has room for the rows that the terminal sums up in a sentence."""
    grid = [("service", "metric", *(column.heading or "result" for column in table.columns))]
    if table.shows_verdicts:
        grid.append(("", "verdict", *table.verdicts()))
    equal_rows = [row for row in table.equal_rows() if row.fault_metric or not row.is_zero]
    rows = [*table.rows, *equal_rows]
    services = list(dict.fromkeys(row.service for row in rows))
    rows.sort(key=lambda row: services.index(row.service))
    grid += [(table.name_of(row.service), row.title, *table.cells(row)) for row in rows]
    for fault in table.faults:
        grid += [(table.name_of(row.service), f"{fault.heading}: {row.title}", *table.cells(row)) for row in fault.rows]
    return grid


def _legend(table: ComparisonTable) -> Iterator[str]:
    """Explain the notation that occurs in the table."""
    rows = [*table.shown_rows(), *table.equal_rows()]
    cells = [cell for row in rows for cell in row.cells]
    if len(table.seeds) > 1:
        yield (
            f"Each value is the median of {counted(len(table.seeds), 'run')} with different random seeds, "
            "followed in parentheses by the worst run if that differs."
        )
    if table.covers_faults:
        yield table.coverage
    if table.group_rows:
        yield UNREAD_NOTE
    if table.faults and len(table.seeds) > 1:
        yield BY_FAULT
    if any(AVAILABILITY in (row.figure, row.fault_metric) for row in rows):
        yield "A request counts as succeeded however late its response was."
    if any(reading.is_lower_bound for cell in cells for reading in cell.readings if reading):
        yield "≥ marks a lower bound: the condition lasted until the end of the run, or some requests got no response."
    if len(table.seeds) > 1 and any(cell.may_be_chance for cell in cells):
        yield f"{CHANCE} marks a difference from an earlier column that may be noise."
    if any(cell.text == "-" for cell in cells):
        yield '"-" means not measured.'


def _causes(table: ComparisonTable) -> list[str]:
    """List the causes, or else state which runs had no outage."""
    if causes := [*table.full_copies(), *table.causes(of_all=True)]:
        return causes
    outages = [row for row in table.all_rows if row.figure == OUTAGE]
    if not outages or any(cell.median_value for row in outages for cell in row.cells):
        return []
    return ["No run had an outage." if all(row.is_zero for row in outages) else "The median run had no outage."]


def _answer(table: ComparisonTable) -> Iterator[str]:
    """Yield the sentences of the answer: the verdicts, and the leading rows of each service."""
    by_service: dict[str, list[Row]] = {}
    for row in table.rows:
        by_service.setdefault(row.service, []).append(row)
    for secondary in (NETWORK, CHECK):  # These rows are the answer only if there are no others.
        if len(by_service) > 1:
            by_service.pop(secondary, None)

    if table.has_one_design:
        passing = sum(run.outcome == "pass" for run in table.columns[0].runs)
        yield f"{passing:,} of {counted(len(table.seeds), 'run')} passed."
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
    return f"Only {_listed(passing)} {'passes' if len(passing) == 1 else 'pass'}."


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
        return f"between {lowest} with {_listed(headings[lowest])} and {highest} with {_listed(headings[highest])}"

    *others, last = (f"{value} with {_listed(own)}" for value, own in headings.items())
    return f"{', '.join(others)}, and {last}"


def _median(cell: Cell) -> str:
    """Return the median as text. The cell of a check or of a `show` line has no median, and keeps its own text."""
    reading = None if cell.median is None else cell.readings[cell.median]
    return reading.text if reading else cell.text


def _with_worst(cell: Cell) -> str:
    median = _median(cell)
    worst = None if cell.worst is None else cell.readings[cell.worst]
    return f"{median} (worst run: {worst.text})" if worst and worst.text != median else median


def _listed(headings: Sequence[str]) -> str:
    """Join the headings of configurations. One with several settings gets parentheses, because it contains commas."""
    return join_with_and([f"({heading})" if ", " in heading else heading for heading in headings])
