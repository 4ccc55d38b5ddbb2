"""Renders a `RunReport` as the text of `playground run`, for a terminal, a file or a pipe.

`print_report` prints these parts, from top to bottom:

    opening    a mark for the outcome, the scenario's title, and a count of the checks
    checks     each check that failed, and the events that led to the failure
    headline   the impact of the run, and what qualifies it; in a run that passes, it is part of the opening
    body       the strips, the phase table, the timeline and the summary, and the output of `show` steps
    statistics counts of faults and requests
    closing    the minor assumptions, the verdict, what to try next, the digest, and the command that repeats the run

Scripts rely on the first line, on the digest and on the `repeat:` line. This file decides the order, the colours and
the line breaks. `report` decides the content, and `layout` lays out the body.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from textwrap import wrap
from typing import TYPE_CHECKING

from rich.console import Console
from rich.text import Text

from playground.checks.verdict import CheckResult
from playground.cluster.event_log.lines import TIME_WIDTH
from playground.cluster.event_log.notation import Notations
from playground.record.run_record import RunRecord
from playground.report.check_entries import EXPECTED, CheckEntry
from playground.report.layout import assumption_lines, body_lines, caveat_lines, remark_lines, wrapped
from playground.report.report import RunReport, report_of
from playground.report.sentences import size_line
from playground.report.shown_blocks import ShownBlock

if TYPE_CHECKING:
    from rich.table import Table  # Slow to import, and most reports that go to a file have no table.

WIDE = 1_000
"""A width in which every table fits, used to measure a table's natural width."""
PLAIN = 80
"""The width of the report in a file or a pipe."""
WIDEST = 140
"""The greatest width of the report on a terminal."""
HANG = 4
"""The columns by which the rest of a wrapped line is indented."""
_INDENT = 2
"""The indent of all lines below the title."""
_DETAIL_INDENT = 4
"""The indent of a line that explains the one above it."""

MARKS = {
    "pass": ("✓", "green"),
    "fail": ("✗", "bold red"),
    "unknown": ("?", "yellow"),
    "undecided": ("?", "yellow"),
    "nothing": ("-", "dim"),
    "degraded": ("!", "yellow"),
    EXPECTED: ("!", "yellow"),
}
"""The symbol and the colour for each sign of a check or of a run."""


def print_report(
    result: RunRecord,
    wall_seconds: float,
    console: Console,
    verbose: bool = False,
    story: Sequence[str] = (),
    advice: str = "",
) -> None:
    """Print a run's report. Without `verbose`, checks that pass are only counted, and most statistics are left out.

    `story` is the trace of a failure: a heading, and a line for each event. `advice` replaces the usual next command.
    """
    print_run_report(report_of(result, verbose), wall_seconds, console, story, advice)


def print_run_report(
    report: RunReport, wall_seconds: float, console: Console, story: Sequence[str] = (), advice: str = ""
) -> None:
    """Print a report that has been built already. The other arguments are those of `print_report`."""
    printer = _ReportPrinter(report, console)
    printer.print_opening()
    printer.print_checks()
    printer.print_failure_trace(story)
    if report.result.outcome != "pass":
        printer.print_headline()
    printer.print_description()
    printer.print_body()
    printer.print_statistics(wall_seconds)
    printer.print_closing(advice)


def width_of_tables(console: Console | None = None) -> int:
    """Return the number of columns that an indented table may take, by default on standard output."""
    if console is None:
        console = Console()
    width = min(console.width, WIDEST) if console.is_terminal else PLAIN
    return width - _INDENT


class _ReportPrinter:
    """Prints the parts of one run's report."""

    def __init__(self, report: RunReport, console: Console) -> None:
        result = report.result
        self._report = report
        self._result = result
        self._console = console
        self._width = width_of_tables(console)
        self._wraps_prose = result.overview is not None and not result.overview.is_sparse
        """Whether sentences are wrapped in a file too. Beside the table of figures, a long line would stick out."""
        self._notations = Notations()
        """Explains each notation once, below the first line that uses it."""

    # ------------------------------------------------------------ the opening

    def print_opening(self) -> None:
        """Print the title, and the headline if the run passes. Otherwise the checks come before the headline."""
        report = self._report
        self._print_title()
        if report.unserved:
            self._print_line(Text(report.unserved, "yellow"))
        if self._result.outcome == "pass":
            self.print_headline()
        if self._result.outcome != "pass" or report.results is None:
            self._print_sentence(report.tally)
        for line in report.other_weaknesses:
            is_advice = line.startswith(" ")  # It has a line to copy, so it is not wrapped.
            for part in wrapped(line, self._width) if self._wraps_prose and not is_advice else [line]:
                self._print_line(Text(part, "yellow"))

    def _print_title(self) -> None:
        result = self._result
        mark, colour = MARKS[self._report.sign]
        heading = Text()
        heading.append(f"{mark} {result.scenario}", colour)

        # A script's title begins with the name of its file, which must not be printed twice.
        first_word = result.title.partition(" ")[0]
        if first_word == result.scenario and "." in result.scenario:
            heading.append(result.title.removeprefix(result.scenario))
        else:
            heading.append(f": {result.title}")

        if result.interrupted:
            heading.append(" (interrupted; checked up to that point)")
        heading.append(self._report.title_note, "yellow")
        self._console.print(heading, soft_wrap=not self._console.is_terminal)

    def print_headline(self) -> None:
        """Print how the run ended: in the scenario's own words, in ours, and under which assumptions."""
        report = self._report
        for sentence in report.points:
            self._print_wrapped(sentence, "bold")
        for sentence in report.headline:
            self._print_wrapped(sentence, "yellow" if report.is_degraded else "")

        for line in assumption_lines(report.decisive_assumptions, self._width):
            self._print_unbroken(line)
        for text in caveat_lines(report, self._width):
            self._print_line(text)

    def print_description(self) -> None:
        """Print the paragraphs in which the scenario describes itself."""
        for paragraph in self._report.description:
            self._console.print()
            for line in wrap(paragraph, self._width, break_on_hyphens=False):
                self._print_line(Text(line, "dim"))

    # ------------------------------------------------------------ the checks

    def print_checks(self) -> None:
        """Print the checks. Those that pass come first, so that a failure is next to the events that explain it."""
        if self._report.verbose:
            self._print_passing_checks(self._report.passing_checks)
        for entry in self._report.checks:
            self._print_check(entry)

    def _print_passing_checks(self, checks: Sequence[CheckResult]) -> None:
        """Print checks in two columns: as a table on a terminal, and elsewhere with one line for each."""
        if not checks:
            return

        if not self._console.is_terminal:
            name_width = max(len(check.name) for check in checks)
            for check in checks:
                mark, _ = MARKS[check.sign]
                self._print_line(f"{mark} {check.name:<{name_width}}  {check.printable}")
            return

        from rich.table import Table

        table = Table(box=None, show_header=False, padding=(0, 2, 0, 0), pad_edge=False)
        for check in checks:
            mark, colour = MARKS[check.sign]
            table.add_row(Text(f"  {mark} {check.name}", colour), Text(check.printable, "dim"))
        self._console.print(table)

    def _print_check(self, entry: CheckEntry) -> None:
        """Print one check that did not simply pass, or one failed step: a heading, and its details below."""
        if not entry.label:
            self._print_sentence(entry.summary)
            return

        mark, colour = MARKS[entry.sign]
        label = f"{mark} {entry.label}"
        heading = label + entry.summary
        wraps_heading = self._wraps_prose and not entry.is_step  # A step stays as it is in the script.
        first_line, *other_lines = wrapped(heading, self._width) if wraps_heading else [heading]
        coloured_line = Text(first_line)
        coloured_line.stylize(colour, 0, len(label))
        self._print_line(coloured_line)
        for line in other_lines:
            self._print_line(line)

        for index, detail in enumerate(entry.details):
            # The first detail of a step is its outcome, which scripts search for. Its causes follow.
            wraps = index > 0 if entry.is_step else self._wraps_prose
            for line in self._wrap_detail(detail) if wraps else [detail]:
                self._print_line(line, indent=_DETAIL_INDENT if line else 0)
        for line in entry.drawing:
            self._print_line(line, indent=_DETAIL_INDENT if line else 0)
        if entry.is_violation:
            self._explain_notation([entry.summary, *entry.details, *entry.drawing])

    def print_failure_trace(self, trace: Sequence[str]) -> None:
        """Print the events that led to a failure. A long event continues below its sentence, so the times stand out."""
        for event in trace:
            # An event has its time in a column of its own, followed by two spaces. The heading has no time.
            has_time = event[TIME_WIDTH : TIME_WIDTH + 2].isspace()
            hang = TIME_WIDTH + HANG if has_time else HANG
            lines = wrapped(event, self._width, hang) if self._wraps_prose else [event]
            for line in lines:
                self._print_line(line)
            self._explain_notation([event])

    # ------------------------------------------------------------ the body

    def print_body(self) -> None:
        """Print the strips, tables and timeline if the run has them, and then the output of its `show` steps."""
        report = self._report
        if report.results is None:
            lines = [Text(line, "yellow") for line in report.accepted_weaknesses]
        else:
            lines = [Text(), *body_lines(report, self._width), *remark_lines(report, self._width)]
        for text in lines:
            self._print_line(text, indent=_INDENT if text else 0)

        for block in report.shown:
            self._print_block(block)

    def _print_block(self, block: ShownBlock) -> None:
        if block.heading:
            self._print_line(Text(block.heading, "bold" if block.is_walkthrough else ""))
        if block.table:
            self._print_table(block.table)
        for line in block.lines:
            self._print_line(line, indent=_DETAIL_INDENT if block.is_walkthrough else _INDENT)

    def _print_table(self, grid: Sequence[Sequence[str]]) -> None:
        console = self._console
        headings, *rows = grid
        table = _make_table(rows, headings, gap=2)
        natural_width = console.measure(table, options=console.options.update(max_width=WIDE)).maximum
        if not console.is_terminal:
            table.width = natural_width
        elif natural_width > console.width:
            table = _make_table(rows, headings, gap=1)
        console.print(table, crop=console.is_terminal)

    # ------------------------------------------------------------ the statistics and the closing

    def print_statistics(self, wall_seconds: float) -> None:
        """Print the run's statistics: all with -v, and otherwise a few, with the checks that the scenario is about."""
        report = self._report
        if report.verbose:
            for line in [*report.statistics, size_line(self._result, wall_seconds)]:
                self._print_line(line)
                self._explain_notation([line])
            return

        for line in report.statistics:
            self._print_sentence(line)
            self._explain_notation([line])
        for check in report.passing_checks:
            mark, _ = MARKS[check.sign]
            self._print_wrapped(f"{mark} {check.name}: {check.printable}")

    def print_closing(self, advice: str) -> None:
        """Print the minor assumptions, the digest, and the commands that explain or repeat the run."""
        report = self._report
        result = self._result
        for line in assumption_lines(report.minor_assumptions, self._width):
            self._print_unbroken(line, "dim")
        if report.results is not None:
            # Repeat the outcome, because the timeline may have scrolled the first lines away.
            mark, colour = MARKS[report.sign]
            self._print_wrapped(f"{mark} {report.verdict}", colour)

        if report.blame_command:
            self._print_unbroken(f"To see the impact of each fault: {report.blame_command}")
        if next_command := advice or report.next_command:
            self._print_unbroken(f"next: {next_command}", "bold")

        self._print_unbroken(f"digest {result.digest}", "dim")
        if result.typed:
            self._print_unbroken(f"repeat: {result.repeat}", "dim")

    # ------------------------------------------------------------ ways to print a line

    def _print_line(self, line: str | Text, indent: int = _INDENT) -> None:
        """Print a line. A terminal gets it wrapped if it is long; elsewhere it stays whole, so that grep finds it."""
        console = self._console
        text = Text.assemble(line)
        parts = [text]
        if console.is_terminal and indent + text.cell_len > console.width:
            parts = list(text.wrap(console, console.width - indent - HANG))

        margin = indent
        for part in parts:
            part.rstrip()  # Rich's `Text` strips in place.
            console.print(Text.assemble(" " * margin, part), soft_wrap=True)
            margin = indent + HANG

    def _print_wrapped(self, sentence: str, style: str = "") -> None:
        """Print a sentence that is wrapped to the report's width, even in a file."""
        for line in wrapped(sentence, self._width):
            self._print_line(Text(line, style))

    def _print_sentence(self, sentence: str) -> None:
        """Print a sentence that is wrapped in a file only if the report has a table of figures."""
        if self._wraps_prose:
            self._print_wrapped(sentence)
        else:
            self._print_line(sentence)

    def _print_unbroken(self, line: str, style: str = "") -> None:
        """Print a line that is never wrapped, so that a command in it can be copied."""
        self._console.print(Text(" " * _INDENT + line, style), soft_wrap=True)

    def _wrap_detail(self, detail: str) -> list[str]:
        return wrapped(detail, self._width - (_DETAIL_INDENT - _INDENT))

    def _explain_notation(self, lines: list[str]) -> None:
        """Explain the notations in these lines that the report has not used before."""
        for clause in self._notations.new_in(lines):
            self._print_line(Text(f"notation: {clause}", "dim"), indent=_DETAIL_INDENT)


def _make_table(rows: Iterable[Sequence[str]], headings: Sequence[str], gap: int) -> Table:
    """Make a table with `gap` spaces between columns. On a narrow terminal, its headings are wrapped and not cut."""
    from rich.table import Table

    table = Table(box=None, padding=(0, 0, 0, gap), header_style="dim")
    for index, heading in enumerate(headings):
        table.add_column(Text(heading), justify="left" if index == 0 else "right", overflow="fold")
    for row in rows:
        cells = [Text(cell) for cell in row]
        table.add_row(*cells)
    return table
