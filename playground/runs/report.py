"""A run's report for people. It ends with the command that repeats the run."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING

from rich.console import Console
from rich.padding import Padding
from rich.text import Text

from algorithms.units import SECOND
from playground.checks.verdict import CheckResult
from playground.io.escaping import visible
from playground.runs.result import LIVENESS, RunResult
from playground.runs.scoreboard import HEADINGS
from playground.runs.shown import ReportBlock
from playground.session.language import write_duration

if TYPE_CHECKING:
    from rich.table import Table  # Slow to import, and most reports that go to a file have no table.

WIDE = 1_000
"""Columns in which every table fits."""
MARKS = {"pass": ("✓", "green"), "fail": ("✗", "bold red"), "unknown": ("?", "yellow")}


def print_report(
    result: RunResult, wall_seconds: float, console: Console, verbose: bool = False, story: Sequence[str] = ()
) -> None:
    """Print the whole report. Unless `verbose`, the checks that hold share one line for each service.

    `story` is what led to a failure: a heading, and a line for each event.
    """
    mark, colour = MARKS["unknown" if result.is_undecided and not result.interrupted else result.verdict]
    ended = " (interrupted; judged up to that moment)" if result.interrupted else ""
    console.print(Text.assemble((f"{mark} {result.scenario}", colour), f": {result.title}{ended}"))
    _print_checks(_rows(result.checks, verbose), console)
    for line in story:
        _print_line(line, console)
    for shown in result.shown:
        _print_shown(shown, console)
    for line in (*summary_lines(result), _size(result, wall_seconds)):
        _print_line(visible(line), console)
    _print_line(f"digest {result.digest}", console, "dim")
    if result.typed:
        _print_line(f"repeat: {result.repeat}", console, "dim")


def _print_line(line: str, console: Console, style: str = "") -> None:
    """Indent the line, also where a terminal wraps it. Elsewhere it stays one line, so that grep finds it."""
    if console.is_terminal:
        console.print(Padding(Text(line, style), (0, 0, 0, 2), expand=False))
    else:
        console.print(Text(f"  {line}", style), soft_wrap=True)


def _size(result: RunResult, wall_seconds: float) -> str:
    virtual = result.virtual_time / SECOND
    took = f"{virtual:.3f} s of virtual time in {wall_seconds:.2f} s{_speed(virtual, wall_seconds)}"
    return f"{took}, {result.turns:,} turns, {result.messages:,} messages"


def _speed(virtual: float, wall: float) -> str:
    """How much faster or slower the run was than real time."""
    if not virtual or not wall:
        return ""
    if virtual >= wall:
        return f" ({virtual / wall:,.{0 if virtual >= 10 * wall else 1}f} times as fast as real time)"
    return f" ({wall / virtual:,.{0 if wall >= 10 * virtual else 1}f} times slower than real time)"


def _print_shown(shown: ReportBlock, console: Console) -> None:
    """A table with its label and time, followed by its lines. Lines without a table need no label."""
    at = f"at {write_duration(shown.at)}"
    if not shown.columns:
        for line in shown.lines:
            _print_line(f"{visible(line)} ({at})", console)
        return
    _print_line(f"{visible(shown.label)} ({at})", console)
    table = _table(shown, 2)
    if console.measure(table, options=console.options.update(max_width=WIDE)).maximum > console.width:
        table = _table(shown, 1)
    console.print(table)
    for line in shown.lines:
        _print_line(visible(line), console)


def _table(shown: ReportBlock, gap: int) -> Table:
    """A table with `gap` spaces between columns. On a narrow terminal headings are wrapped and not truncated."""
    from rich.table import Table

    table = Table(box=None, padding=(0, 0, 0, gap), header_style="dim")
    for place, column in enumerate(HEADINGS.get(each, each) for each in shown.columns):
        table.add_column(column, justify="right" if place else "left", overflow="fold")
    for row in shown.rows:
        table.add_row(*(Text(visible(each)) for each in row))
    return table


def _rows(checks: tuple[CheckResult, ...], verbose: bool) -> list[CheckResult]:
    """The rows about checks: one for all that hold in a service, and one for each other check."""
    if verbose:
        return list(checks)
    of_services: dict[str, list[CheckResult]] = {}
    for check in checks:
        of_services.setdefault(check.service, []).append(check)
    rows = []
    for service, found in of_services.items():
        telling = [check for check in found if not service or check.verdict != "pass" or check.is_expected_failure]
        holding = len(found) - len(telling)
        if holding:
            all_of = f"all {len(found)} checks hold" if not telling else f"{holding} of {len(found)} checks hold"
            rows.append(CheckResult(service, "pass", "its check holds" if len(found) == 1 else all_of))
        rows += telling
    if len(of_services) > 2:
        calm = f"all {len(of_services) - 1} services made progress after all faults had ended"
        rows = [
            CheckResult(LIVENESS, "pass", calm) if (each.name, each.verdict) == (LIVENESS, "pass") else each
            for each in rows
        ]
    return rows


def _print_checks(checks: list[CheckResult], console: Console) -> None:
    """On a terminal a table, with drawings at full width below it. Elsewhere each check is one line of any length."""
    if not console.is_terminal:
        width = max((len(check.name) for check in checks), default=0)
        for check in checks:
            text = f"  {MARKS[check.verdict][0]} {check.name:<{width}}  {check.printable}"
            console.print(Text(text), soft_wrap=True)
        return
    from rich.table import Table

    table = Table(box=None, show_header=False, padding=(0, 2, 0, 0), pad_edge=False)
    drawings = []
    for check in checks:
        mark, colour = MARKS[check.verdict]
        style = "dim" if check.verdict == "pass" else ""
        sentence, _, lines = check.printable.partition("\n")
        table.add_row(Text(f"  {mark} {check.name}", colour), Text(sentence, style))
        if lines:
            drawings.append(Text(lines, style))
    console.print(table)
    for drawing in drawings:
        console.print(drawing, "")


def summary_lines(result: RunResult) -> list[str]:
    """Leaders, clients, faults, and what each service has to say."""
    stats = result.stats
    lines = [f"drawn: {each}" for each in result.drawn]
    lines += [f"{text}: {'yes' if held else 'not in this run'}" for text, held in result.sometimes]
    if result.leaders:
        shown = [f"{led.node} (term {led.term}, {led.at / SECOND:.3f} s)" for led in result.leaders[:6]]
        more = f" and {len(result.leaders) - 6} more" if len(result.leaders) > 6 else ""
        lines.append(f"leaders: {', '.join(shown)}{more}")
    asked = stats.operations_ok + stats.operations_refused + stats.operations_unknown
    if asked:
        outage = stats.longest_outage // 1000 * 1000
        lines.append(
            f"clients: {stats.operations_ok} ok, {stats.operations_refused} refused, {stats.operations_unknown} unknown"
            f"{f', {stats.operations_under_way} still in progress' if stats.operations_under_way else ''}; "
            + (f"the longest outage lasted {write_duration(outage)}" if outage else "there was no outage")
        )
    lines += map(str, result.clients)
    for section in result.sections:
        lines += [f"{section.service}: {line}" for line in section.lines]
    lines += [f"not done, at {write_duration(each.at)}: {each}" for each in result.not_done]
    lines += result.warnings
    for line, times in Counter(result.files).items():
        lines.append(f"file {line}{f' ({times} times)' if times > 1 else ''}")
    lines.append(
        f"faults: {stats.faults} injected, {stats.crashes} nodes crashed on their own, "
        f"{stats.messages_lost:,} messages lost"
    )
    if result.because:
        lines.append(f"why: {result.because}")
    return lines
