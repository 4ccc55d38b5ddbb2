"""Prints a run's report: the verdict first, and last the command that repeats the run.

Scripts rely on the first line, on the digest and on the `repeat:` line. `report_lines` has the sentences between them.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from textwrap import wrap
from typing import TYPE_CHECKING, Any

from rich.console import Console
from rich.text import Text

from algorithms.machine import counted
from playground.checks.verdict import CheckResult
from playground.io.escaping import visible
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.playing.scoreboard import COLUMNS, traffic_rows
from playground.runs.reports.figure_table import OUTAGE, recovery_sentence, run_rows, table_lines
from playground.runs.reports.sentences import (
    brief_lines,
    caveat,
    check_lines,
    idle_lines,
    next_command,
    seconds,
    shortfall_lines,
    size_line,
    summary_lines,
    unserved_line,
    verdict_line,
    why_lines,
)
from playground.runs.reports.strips import Strips, names_of_strips
from playground.runs.steps.show import ReportBlock, WalkBlock
from playground.session.events.notation import Notations

if TYPE_CHECKING:
    from rich.table import Table  # Slow to import, and most reports that go to a file have no table.

WIDE = 1_000
"""Columns in which every table fits."""
PLAIN, WIDEST = 80, 140
"""Columns of the overview in a file or a pipe, and at most on a terminal."""
HEIGHT, FIXED_LINES = 24, 6
"""The lines that a passing report aims at, and those of its verdict, axis, legend, digest and command."""
FEWEST_LANES = 3
ROOMY_COLUMN = 19
MOST_WITH_EXTENT = 3
"""With more services, a short report leaves a fail-over to the table, and may leave an extent to its sentence."""
SHORT_TIMEOUTS = "short timeouts"
"""No longer than the labels of the table's rows."""
HANG = 4
"""Columns by which the rest of a wrapped line is indented."""
MARKS = {
    "pass": ("✓", "green"),
    "fail": ("✗", "bold red"),
    "unknown": ("?", "yellow"),
    "undecided": ("?", "yellow"),
    "nothing": ("-", "dim"),
}
"""By the sign of a check, or the outcome of a run."""


def print_report(
    result: RunResult,
    wall_seconds: float,
    console: Console,
    verbose: bool = False,
    story: Sequence[str] = (),
    advice: str = "",
) -> None:
    """Print the report. Without `verbose`, checks that pass are only counted, and most statistics are left out.

    `story` is what led to a failure: a heading, and a line for each event. `advice` replaces the usual next
    command.
    """
    mark, colour = MARKS[result.outcome]
    ended = " (interrupted; checked up to that moment)" if result.interrupted else ""
    # A script's title begins with its name.
    is_named = result.title.partition(" ")[0] == result.scenario and "." in result.scenario
    title = result.title.removeprefix(result.scenario) if is_named else f": {result.title}"
    heading = Text.assemble((f"{mark} {result.scenario}", colour), title, ended, (caveat(result), "yellow"))
    console.print(heading, soft_wrap=not console.is_terminal)
    if result.unserved:
        _print_line(Text(unserved_line(result), "yellow"), console)
    _print_line(verdict_line(result, verbose), console)
    for line in _design_lines(result, accepted=False):
        _print_line(Text(line, "yellow"), console)
    notations = Notations()
    _print_checks(result, verbose, console, notations)
    for line in story:
        _print_line(line, console)
        _print_notation(notations.new_in([line]), console)
    names_faults = _print_overview(result, console, verbose)
    for shown in result.shown:
        _print_shown(shown, verbose, console)
    if verbose:
        lines = [*summary_lines(result), size_line(result, wall_seconds)]
    else:
        lines = [*brief_lines(result, not names_faults)]
    for line in lines:
        _print_line(visible(line), console)
        _print_notation(notations.new_in([line]), console)
    # Commands are never broken into lines, so that they can be copied.
    if advice := advice or next_command(result):
        console.print(Text(f"  next: {advice}", "bold"), soft_wrap=True)
    console.print(Text(f"  digest {result.digest}", "dim"), soft_wrap=True)
    if result.typed:
        console.print(Text(f"  repeat: {result.repeat}", "dim"), soft_wrap=True)


def width_of_tables(console: Console | None = None) -> int:
    """The columns that an indented table may take on standard output."""
    console = console or Console()
    return (min(console.width, WIDEST) if console.is_terminal else PLAIN) - 2


def _print_overview(result: RunResult, console: Console, verbose: bool) -> bool:
    """Print the services side by side, if the run has several, and what their design allows.

    Returns whether the picture has named every fault.
    """
    width = width_of_tables(console)
    by_design = _design_lines(result, accepted=True)
    if (overview := result.overview) is None:
        for line in by_design:
            _print_line(Text(line, "yellow"), console)
        return False
    for line in idle_lines(overview):
        _print_line(Text(line, "yellow"), console)
    with_fail_overs = verbose or len(overview.figures) <= MOST_WITH_EXTENT
    why = [line for sentence in why_lines(result, with_fail_overs) for line in _wrapped(sentence, width)]
    remarks = _in_few_lines([*by_design, *shortfall_lines(result, verbose)], width)
    assumed = _wrapped(result.cluster_line or result.short_timeouts, width)
    room = HEIGHT - FIXED_LINES - len(names_of_strips(overview)) - len(why) - len(remarks) - len(assumed)
    fewest_lanes = len(Strips(overview, width, FEWEST_LANES).lanes)
    table = _figure_lines(result, overview, width, None if verbose else room - fewest_lanes)
    if result.short_timeouts and not verbose and len(table) > room - fewest_lanes:
        # If only the cluster's line makes the report too long, the corner of the table says what matters most of it.
        shorter = _figure_lines(result, overview, width, room + len(assumed) - fewest_lanes)
        if len(shorter) < len(table):
            room += len(assumed)
            assumed = []
            table = [SHORT_TIMEOUTS + shorter[0][len(SHORT_TIMEOUTS) :], *shorter[1:]]
    spare = room - len(table)
    strips = Strips(overview, width, max(FEWEST_LANES, spare))
    for text in strips.lines():
        _print_line(text, console)
    if strips.names_faults and len(strips.lanes) < spare:
        console.print()
    for number, line in enumerate(table):
        _print_line(Text(line, "" if number else "bold"), console)
    for line in why:
        _print_line(line, console)
    for line in remarks:
        _print_line(Text(line, "yellow"), console)
    for line in assumed:
        _print_line(Text(line, "dim"), console)
    return strips.names_faults


def _figure_lines(result: RunResult, overview: Overview, width: int, room: int | None) -> list[str]:
    """The fullest form of the table that has room, or else the fullest of all. What is left out is shown by -v."""
    forms = list(_forms(result, overview, width))
    return next((form for form in forms if room is None or len(form) <= room), forms[0])


def _forms(result: RunResult, overview: Overview, width: int) -> Iterator[list[str]]:
    """From full to brief. The sentences below the table repeat the details that matter most."""

    def table(**parts: Any) -> list[str]:
        return table_lines([*run_rows(overview, **parts), *traffic_rows(result.shown)], width)

    recovery = _wrapped(recovery_sentence(overview), width)
    for with_quiet_rows in (True, False):
        if (len(overview.figures) + 1) * ROOMY_COLUMN <= width:
            yield table(with_quiet_rows=with_quiet_rows)
        yield table(with_recovery=False, with_quiet_rows=with_quiet_rows) + recovery
    first_kinds = _wrapped(f"{recovery_sentence(overview, most_kinds=1)}; -v has more", width)
    yield table(with_recovery=False, with_quiet_rows=False) + first_kinds
    yield table(with_recovery=False, with_quiet_rows=False)
    yield table(with_recovery=False, with_quiet_rows=False, detailed=(OUTAGE,))
    if len(overview.figures) > MOST_WITH_EXTENT:
        brief = table(with_recovery=False, with_quiet_rows=False, detailed=())
        yield from (brief + recovery, brief)


def _design_lines(result: RunResult, accepted: bool) -> list[str]:
    return [line for finding in result.by_design if finding.is_accepted == accepted for line in finding.lines()]


def _in_few_lines(lines: Sequence[str], width: int) -> list[str]:
    """The lines within this width. An indented one joins the rest of a wrapped one, if it fits there as a whole."""
    found: list[str] = []
    for line in lines:
        if line.startswith(" ") and found[-1].startswith(" ") and len(f"{found[-1]} {line.lstrip()}") <= width:
            found[-1] += f" {line.lstrip()}"
        else:
            found += [line] if line.startswith(" ") else _wrapped(line, width)
    return found


def _wrapped(sentence: str, width: int) -> list[str]:
    return wrap(sentence, width, subsequent_indent="  ", break_on_hyphens=False)


def _print_line(line: str | Text, console: Console, indent: int = 2) -> None:
    """On a terminal a long line is wrapped with a hanging indent. Elsewhere it stays whole, so that grep finds it."""
    text = Text.assemble(line)
    is_long = console.is_terminal and indent + text.cell_len > console.width
    for number, part in enumerate(text.wrap(console, console.width - indent - HANG) if is_long else (text,)):
        part.rstrip()
        console.print(Text.assemble(" " * (indent + (HANG if number else 0)), part), soft_wrap=True)


def _print_notation(clauses: Sequence[str], console: Console) -> None:
    for clause in clauses:
        _print_line(Text(f"notation: {clause}", "dim"), console, 4)


def _print_checks(result: RunResult, verbose: bool, console: Console, notations: Notations) -> None:
    """Print the checks. Those that pass come first, so that a failure is next to the events that explain it."""
    passing = [
        check for check in result.checks if verbose and check.verdict == "pass" and not check.is_expected_failure
    ]
    if passing:
        _print_passing(passing, console)
    are_several = len({check.service for check in result.checks if check.service}) > 1
    expected = [check for check in result.checks if check.verdict == "pass" and check.is_expected_failure]
    expected = [check for check in expected if verbose or check.name not in result.excused]
    if expected:  # The reason comes first, so that a tick beside a failure is no surprise.
        verb = "expects" if any(check.expected == "fail" for check in expected) else "allows"
        subject = "a check" if len(expected) == 1 else "some checks"
        reason = f" The reason: {visible(result.because)}" if result.because else ""
        _print_line(f"This scenario {verb} {subject} to fail. Such a failure is shown with a ✓.{reason}", console)
    for check in expected:
        _print_check(check, are_several, verbose, console, notations)
    for check in result.checks:
        if check.verdict != "pass":
            _print_check(check, are_several, verbose, console, notations)


def _print_check(check: CheckResult, are_several: bool, verbose: bool, console: Console, notations: Notations) -> None:
    """Print one check. Among several services it names its own, unless its id begins with that name."""
    mark, colour = MARKS[check.verdict]
    first, *others = check_lines(check, verbose)
    is_named = not are_several or not check.service or check.name.startswith(f"{check.service}:")
    where = "" if is_named else f" (in the {check.service} service)"
    _print_line(Text.assemble((f"{mark} {check.name}", colour), f"{where}: {first}"), console)
    for line in others:
        _print_line(line, console, 4 if line else 0)
    if check.holds is False:
        _print_notation(notations.new_in([first, *others]), console)


def _print_passing(checks: list[CheckResult], console: Console) -> None:
    if not console.is_terminal:
        width = max(len(check.name) for check in checks)
        for check in checks:
            _print_line(f"{MARKS[check.sign][0]} {check.name:<{width}}  {check.printable}", console)
        return
    from rich.table import Table

    table = Table(box=None, show_header=False, padding=(0, 2, 0, 0), pad_edge=False)
    for check in checks:
        mark, colour = MARKS[check.sign]
        table.add_row(Text(f"  {mark} {check.name}", colour), Text(check.printable, "dim"))
    console.print(table)


def _print_shown(shown: ReportBlock, verbose: bool, console: Console) -> None:
    """A table with its label and time, followed by its lines. A single value is one sentence."""
    if isinstance(shown, WalkBlock):
        _print_line(Text(f"{visible(shown.label)}, step by step:", "bold"), console)
        for line in shown.lines:
            _print_line(visible(line), console, 4)
        return
    if not shown.columns:
        for value in shown.answers:
            _print_line(visible(_measurement(shown.label, value, seconds(shown.at))), console)
        return
    if shown.columns == COLUMNS:  # The overview has its figures.
        for line in shown.lines if verbose else ():
            _print_line(visible(line), console)
        return
    _print_line(f"{visible(shown.label)}, as of {seconds(shown.at)}:", console)
    table = _table(shown.rows, shown.columns, 2)
    width = console.measure(table, options=console.options.update(max_width=WIDE)).maximum
    if not console.is_terminal:
        table.width = width
    elif width > console.width:
        table = _table(shown.rows, shown.columns, 1)
    console.print(table, crop=console.is_terminal)
    for line in shown.lines:
        _print_line(visible(line), console)


def _measurement(label: str, value: str, when: str) -> str:
    """A single value as a sentence. A count of lost records is said in plain words."""
    if value.isdigit() and (lost := re.fullmatch(r"number of ((?:acknowledged )?record)s lost(.*)", label)):
        return f"in total, {counted(int(value), lost[1])} had been lost{lost[2]} by {when}"
    return f"at {when}, {_as_subject(label)} is {value}"


def _as_subject(label: str) -> str:
    """A label is the scenario's own text, so it is quoted unless it is known to fit into a sentence."""
    if label.startswith("number of "):
        return f"the {label}"
    return f"`{label}`" if re.fullmatch(r"[\w-]+\(.*\)", label) else f'the value of "{label}"'


def _table(rows: Iterable[Sequence[str]], headings: Sequence[str], gap: int) -> Table:
    """A table with `gap` spaces between columns. On a narrow terminal headings are wrapped and not truncated."""
    from rich.table import Table

    table = Table(box=None, padding=(0, 0, 0, gap), header_style="dim")
    for place, column in enumerate(headings):
        table.add_column(column, justify="right" if place else "left", overflow="fold")
    for row in rows:
        table.add_row(*(Text(visible(cell)) for cell in row))
    return table
