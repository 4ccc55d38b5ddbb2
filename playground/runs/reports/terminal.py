"""Prints the report of `playground run`, for a terminal, a file or a pipe.

`print_report` prints these parts, from top to bottom:

    opening    a mark for the outcome, the scenario's title, and a count of the checks
    checks     each check that failed, and the events that led to the failure
    headline   one sentence on how the run ended; in a run that passes, it is part of the opening
    middle     the timeline and the table of figures, and the answers of `show` steps
    summary    counts of faults and requests
    closing    what to try next, the digest, and the command that repeats the run

Two parts of a result are optional. Its `overview` has the figures of the services side by side, and its `account` the
scenario's description and steps. A run of users' programs or of real clients usually has neither, and so no timeline.

Scripts rely on the first line, on the digest and on the `repeat:` line. This file decides the order, the colours and
the line breaks. The wording comes from `sentences`, `headline` and `layout`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from textwrap import wrap
from typing import TYPE_CHECKING

from rich.console import Console
from rich.text import Text

from algorithms.machine import counted
from playground.checks.verdict import CheckResult
from playground.io.escaping import visible
from playground.runs.playing.background import without_background
from playground.runs.playing.result import STEPS, RunResult
from playground.runs.playing.scoreboard import COLUMNS
from playground.runs.reports.headline import closing_words, headline, lasting_harm, own_words
from playground.runs.reports.layout import assumption_lines, middle_of, wrapped
from playground.runs.reports.sentences import (
    blame_command,
    brief_lines,
    caveat,
    check_lines,
    design_lines,
    next_command,
    seconds,
    size_line,
    story_in_brief,
    summary_lines,
    unserved_line,
    verdict_line,
)
from playground.runs.steps.line import Claim
from playground.runs.steps.show import ReportBlock, WalkBlock
from playground.session.events.lines import TIME_WIDTH
from playground.session.events.notation import Notations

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

MOST_STEPS = 5
"""How many failed steps are printed without -v."""
MARKS = {
    "pass": ("✓", "green"),
    "fail": ("✗", "bold red"),
    "unknown": ("?", "yellow"),
    "undecided": ("?", "yellow"),
    "nothing": ("-", "dim"),
}
"""The symbol and the colour for each sign of a check, and for each outcome of a run."""
_EXPECTED_FAILURE_MARK = ("!", "yellow")


def print_report(
    result: RunResult,
    wall_seconds: float,
    console: Console,
    verbose: bool = False,
    story: Sequence[str] = (),
    advice: str = "",
) -> None:
    """Print a run's report. Without `verbose`, checks that pass are only counted, and most statistics are left out.

    `story` is the trace of a failure: a heading, and a line for each event. `advice` replaces the usual next command.
    """
    if not verbose:
        result = without_background(result)
    report = _ReportPrinter(result, console, verbose=verbose)

    report.print_opening()
    report.print_checks()
    report.print_failure_trace(story)
    if result.outcome != "pass":
        report.print_headline()
    elif result.account and result.account.story:
        report.print_description(result.account.story)
    report.print_middle()
    report.print_summary(wall_seconds)
    report.print_closing(advice)


def width_of_tables(console: Console | None = None) -> int:
    """Return the number of columns that an indented table may take, by default on standard output."""
    if console is None:
        console = Console()
    width = min(console.width, WIDEST) if console.is_terminal else PLAIN
    return width - _INDENT


class _ReportPrinter:
    """Prints the parts of one run's report."""

    def __init__(self, result: RunResult, console: Console, *, verbose: bool) -> None:
        self._result = result
        self._console = console
        self._verbose = verbose
        self._width = width_of_tables(console)
        self._wraps_prose = result.overview is not None and not result.overview.is_sparse
        """Whether sentences are wrapped in a file too. Beside the table of figures, a long line would stick out."""
        self._notations = Notations()
        """Explains each notation once, below the first line that uses it."""

    # ------------------------------------------------------------ the opening

    def print_opening(self) -> None:
        """Print the title, and the headline if the run passes. Otherwise the checks come before the headline."""
        result = self._result
        self._print_title()
        if result.unserved:
            self._print_line(Text(unserved_line(result), "yellow"))
        if result.outcome == "pass":
            self.print_headline()
        if result.outcome != "pass" or result.overview is None:
            self._print_sentence(verdict_line(result, self._verbose))
        for line in design_lines(result, accepted=False):
            self._print_line(Text(line, "yellow"))

    def _print_title(self) -> None:
        result = self._result
        mark, colour = MARKS[result.outcome]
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
        heading.append(caveat(result), "yellow")
        self._console.print(heading, soft_wrap=not self._console.is_terminal)

    def print_headline(self) -> None:
        """Print how the run ended: in the scenario's own words, in ours, and under which assumptions."""
        result = self._result
        for sentence in own_words(result):
            self._print_wrapped(sentence, "bold")

        colour = "yellow" if lasting_harm(result) else ""
        self._print_wrapped(headline(result), colour)

        for line in assumption_lines(result.assumptions, self._width):
            self._print_unbroken(line)

    def print_description(self, description: str) -> None:
        """Print what the scenario says of itself: in full with -v, and otherwise in brief."""
        paragraphs = description.split("\n\n") if self._verbose else [story_in_brief(description)]
        for paragraph in paragraphs:
            self._console.print()
            for line in wrap(paragraph, self._width, break_on_hyphens=False):
                self._print_line(Text(line, "dim"))

    # ------------------------------------------------------------ the checks

    def print_checks(self) -> None:
        """Print the checks. Those that pass come first, so that a failure is next to the events that explain it."""
        result = self._result
        passing = [check for check in result.checks if check.verdict == "pass"]
        if self._verbose:
            self._print_passing_checks([check for check in passing if not check.is_expected_failure])
        self._print_expected_failures([check for check in passing if check.is_expected_failure])

        for check in result.checks:
            if check.name == STEPS and check.verdict == "fail" and result.failed_steps:
                self._print_failed_steps(result.failed_steps)
            elif check.verdict != "pass":
                self._print_check(check, with_expectation=True)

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

    def _print_expected_failures(self, checks: Sequence[CheckResult]) -> None:
        """Print the checks that fail as the scenario expects, below the scenario's reason."""
        result = self._result
        if not self._verbose:
            checks = [check for check in checks if check.name not in result.excused]
        if checks and result.because:
            self._print_sentence(f"Reason: {visible(result.because)}")
        for check in checks:
            # The headline of a run that passes has said already that a failure is expected.
            self._print_check(check, with_expectation=result.outcome != "pass")

    def _print_check(self, check: CheckResult, *, with_expectation: bool) -> None:
        """Print one check that did not simply pass: a heading, and its details below."""
        summary, *details = check_lines(check, self._verbose, with_expectation)

        mark, colour = _EXPECTED_FAILURE_MARK if check.is_expected_failure else MARKS[check.verdict]
        label = f"{mark} {check.name}"
        heading = f"{label}{self._service_note(check)}: {summary}"
        first_line, *other_lines = wrapped(heading, self._width) if self._wraps_prose else [heading]
        coloured_line = Text(first_line)
        coloured_line.stylize(colour, 0, len(label))
        self._print_line(coloured_line)
        for line in other_lines:
            self._print_line(line)

        self._print_check_details(check, details)
        if check.holds is False:
            self._explain_notation([summary, *details])

    def _service_note(self, check: CheckResult) -> str:
        """Name the check's service if the run has several, unless the check's id begins with that name."""
        if not check.service or check.name.startswith(f"{check.service}:"):
            return ""
        services = {other.service for other in self._result.checks if other.service}
        return f" (in the {check.service} service)" if len(services) > 1 else ""

    def _print_check_details(self, check: CheckResult, details: Sequence[str]) -> None:
        # A proof is drawn in columns below the first sentence, and wrapping would break those.
        has_drawing = "\n" in check.own_detail
        for index, detail in enumerate(details):
            is_prose = index == 0 or not has_drawing
            lines = self._wrap_detail(detail) if is_prose and self._wraps_prose else [detail]
            for line in lines:
                self._print_line(line, indent=_DETAIL_INDENT if line else 0)

    def _print_failed_steps(self, steps: Sequence[Claim]) -> None:
        """Print the steps that failed, each with the causes that no step above it has had."""
        mark, colour = MARKS["fail"]
        shown = steps if self._verbose else steps[:MOST_STEPS]
        printed_causes: set[str] = set()
        for step in shown:
            self._print_line(Text(f"{mark} line {step.line}: {visible(step.text)}", colour))
            self._print_line(f"at {seconds(step.at)}: {visible(step.detail)}", indent=_DETAIL_INDENT)

            new_causes = [cause for cause in step.causes if cause not in printed_causes]
            for cause in new_causes:
                for line in self._wrap_detail(cause):
                    self._print_line(line, indent=_DETAIL_INDENT)
            printed_causes.update(new_causes)

        if hidden := len(steps) - len(shown):
            self._print_line(f"-v shows {counted(hidden, 'more failed step')}.")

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

    # ------------------------------------------------------------ the middle

    def print_middle(self) -> None:
        """Print the timeline and the table of figures if the run has them, and then what its steps have shown."""
        result = self._result
        if result.overview is None:
            lines = [Text(line, "yellow") for line in design_lines(result, accepted=True)]
        else:
            lines = list(middle_of(result, result.overview, self._width, self._verbose))
        for text in lines:
            self._print_line(text, indent=_INDENT if text else 0)

        for block in result.shown:
            if isinstance(block, WalkBlock):
                self._print_walkthrough(block)
            elif block.columns == COLUMNS:
                self._print_scoreboard_notes(block)
            elif result.is_summed_up(block) and not self._verbose:
                continue
            elif block.columns:
                self._print_table(block)
            elif result.account is None:  # Otherwise the timeline has the single values.
                self._print_values(block)

    def _print_walkthrough(self, block: WalkBlock) -> None:
        self._print_line(Text(f"{visible(block.label)}, step by step:", "bold"))
        for line in block.lines:
            self._print_line(visible(line), indent=_DETAIL_INDENT)

    def _print_scoreboard_notes(self, block: ReportBlock) -> None:
        """Print only the lines below the comparison of services, because the table of figures has its numbers."""
        if self._verbose:
            for line in block.lines:
                self._print_line(visible(line))

    def _print_values(self, block: ReportBlock) -> None:
        for value in block.answers:
            sentence = _value_sentence(block.label, value, seconds(block.at))
            self._print_line(visible(sentence))

    def _print_table(self, block: ReportBlock) -> None:
        """Print the table of a `show` step, below its label and time, and followed by its lines."""
        console = self._console
        self._print_line(f"{visible(block.label)}, as of {seconds(block.at)}:")

        table = _make_table(block.rows, block.columns, gap=2)
        natural_width = console.measure(table, options=console.options.update(max_width=WIDE)).maximum
        if not console.is_terminal:
            table.width = natural_width
        elif natural_width > console.width:
            table = _make_table(block.rows, block.columns, gap=1)
        console.print(table, crop=console.is_terminal)

        for line in block.lines:
            self._print_line(visible(line))

    # ------------------------------------------------------------ the summary and the closing

    def print_summary(self, wall_seconds: float) -> None:
        """Print the run's statistics: all with -v, and otherwise a few, with the checks that the scenario is about."""
        result = self._result
        if self._verbose:
            for line in [*summary_lines(result), size_line(result, wall_seconds)]:
                self._print_line(visible(line))
                self._explain_notation([line])
            return

        with_faults = result.overview is None or result.has_random_faults
        for line in brief_lines(result, with_faults=with_faults):
            self._print_sentence(visible(line))
            self._explain_notation([line])
        self._print_featured_checks()

    def _print_featured_checks(self) -> None:
        """Print the checks that the scenario is about. Those that do not hold stand at the top already."""
        result = self._result
        featured = result.account.shown_checks if result.account else ()
        for check in result.checks:
            if check.name in featured and check.holds and check.verdict == "pass":
                mark, _ = MARKS[check.sign]
                self._print_wrapped(f"{mark} {check.name}: {check.printable}")

    def print_closing(self, advice: str) -> None:
        """Print the digest, and the commands that explain or repeat the run."""
        result = self._result
        if result.overview is not None:
            # Repeat the outcome, because the timeline may have scrolled the first lines away.
            mark, colour = MARKS[result.outcome]
            self._print_wrapped(f"{mark} {closing_words(result, self._verbose)}", colour)

        if blame := blame_command(result):
            self._print_unbroken(f"To see the impact of each fault: {blame}")
        if not advice:
            advice = next_command(result)
        if advice:
            self._print_unbroken(f"next: {advice}", "bold")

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


def _value_sentence(label: str, value: str, when: str) -> str:
    """Word the single value of a `show` step. A count of lost records has a plainer sentence of its own."""
    lost_records = re.fullmatch(r"number of ((?:acknowledged )?record)s lost(.*)", label)
    if lost_records and value.isdigit():
        noun, qualifier = lost_records.groups()
        return f"in total, {counted(int(value), noun)} had been lost{qualifier} by {when}"
    return f"at {when}, {_as_subject(label)} is {value}"


def _as_subject(label: str) -> str:
    """Make a label the subject of a sentence. It is the scenario's own text, so it is quoted unless it surely fits."""
    if label.startswith("number of "):
        return f"the {label}"
    is_function_call = re.fullmatch(r"[\w-]+\(.*\)", label)
    if is_function_call:
        return f"`{label}`"
    return f'the value of "{label}"'


def _make_table(rows: Iterable[Sequence[str]], headings: Sequence[str], gap: int) -> Table:
    """Make a table with `gap` spaces between columns. On a narrow terminal, its headings are wrapped and not cut."""
    from rich.table import Table

    table = Table(box=None, padding=(0, 0, 0, gap), header_style="dim")
    for index, heading in enumerate(headings):
        table.add_column(Text(visible(heading)), justify="left" if index == 0 else "right", overflow="fold")
    for row in rows:
        cells = [Text(visible(cell)) for cell in row]
        table.add_row(*cells)
    return table
