"""Prints a run's report: how it ended first, and last the command that repeats the run.

Scripts rely on the first line, on the digest and on the `repeat:` line. `sentences` has the words between them.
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
"""Columns in which every table fits."""
PLAIN = 80
WIDEST = 140
"""Columns of the overview in a file or a pipe, and at most on a terminal."""
MOST_STEPS = 5
"""How many failed steps are told without -v."""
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
    if not verbose:
        result = without_background(result)
    _print_opening(result, verbose, console)
    for line in design_lines(result, accepted=False):
        _print_line(Text(line, "yellow"), console)
    notations = Notations()
    _print_checks(result, verbose, console, notations)
    for line in story:
        _print_event(line, _is_wrapped(result), console)
        _print_notation(notations.new_in([line]), console)
    if result.outcome != "pass":
        _print_headline(result, console)
    elif result.account and result.account.story:
        _print_story(result.account.story, verbose, console)
    _print_middle(result, verbose, console)
    if verbose:
        lines = [*summary_lines(result), size_line(result, wall_seconds)]
    else:
        lines = brief_lines(result, with_faults=result.overview is None or result.has_random_faults)
    for line in lines:
        if verbose:
            _print_line(visible(line), console)
        else:
            _print_sentence(visible(line), result, console)
        _print_notation(notations.new_in([line]), console)
    if not verbose:
        _print_shown_checks(result, console)
    _print_closing(result, verbose, advice, console)


def _print_opening(result: RunResult, verbose: bool, console: Console) -> None:
    """The title, and how the run ended if it passes. Otherwise the checks come first."""
    mark, colour = MARKS[result.outcome]
    ended = " (interrupted; checked up to that moment)" if result.interrupted else ""
    # A script's title begins with its name.
    is_named = result.title.partition(" ")[0] == result.scenario and "." in result.scenario
    title = result.title.removeprefix(result.scenario) if is_named else f": {result.title}"
    heading = Text.assemble((f"{mark} {result.scenario}", colour), title, ended, (caveat(result), "yellow"))
    console.print(heading, soft_wrap=not console.is_terminal)
    if result.unserved:
        _print_line(Text(unserved_line(result), "yellow"), console)
    if result.outcome == "pass":
        _print_headline(result, console)
    if result.outcome != "pass" or result.overview is None:
        _print_sentence(verdict_line(result, verbose), result, console)


def _print_headline(result: RunResult, console: Console) -> None:
    for line in (line for point in own_words(result) for line in wrapped(point, width_of_tables(console))):
        _print_line(Text(line, "bold"), console)
    harm = lasting_harm(result)
    for line in wrapped(headline(result), width_of_tables(console)):
        _print_line(Text(line, "yellow" if harm else ""), console)
    for line in assumption_lines(result.assumptions, width_of_tables(console)):
        console.print(Text(f"  {line}"), soft_wrap=True)


def _print_story(story: str, verbose: bool, console: Console) -> None:
    for paragraph in story.split("\n\n") if verbose else [story_in_brief(story)]:
        console.print()
        for line in wrap(paragraph, width_of_tables(console), break_on_hyphens=False):
            _print_line(Text(line, "dim"), console)


def _print_closing(result: RunResult, verbose: bool, advice: str, console: Console) -> None:
    if result.overview is not None:  # The timeline may have scrolled the first lines away.
        mark, colour = MARKS[result.outcome]
        for line in wrapped(f"{mark} {closing_words(result, verbose)}", width_of_tables(console)):
            _print_line(Text(line, colour), console)
    # Commands are never broken into lines, so that they can be copied.
    if blame := blame_command(result):
        console.print(Text(f"  which fault did what: {blame}"), soft_wrap=True)
    if advice := advice or next_command(result):
        console.print(Text(f"  next: {advice}", "bold"), soft_wrap=True)
    console.print(Text(f"  digest {result.digest}", "dim"), soft_wrap=True)
    if result.typed:
        console.print(Text(f"  repeat: {result.repeat}", "dim"), soft_wrap=True)


def _print_middle(result: RunResult, verbose: bool, console: Console) -> None:
    if result.overview is None:
        lines = [Text(line, "yellow") for line in design_lines(result, accepted=True)]
    else:
        lines = list(middle_of(result, result.overview, width_of_tables(console), verbose))
    for text in lines:
        _print_line(text, console, 2 if text else 0)
    for shown in result.shown:
        if shown.columns or isinstance(shown, WalkBlock) or result.account is None:  # The timeline has single values.
            _print_shown(shown, verbose, console)


def width_of_tables(console: Console | None = None) -> int:
    """The columns that an indented table may take on standard output."""
    console = console or Console()
    return (min(console.width, WIDEST) if console.is_terminal else PLAIN) - 2


def _is_wrapped(result: RunResult) -> bool:
    """Beside a table, which is wrapped in a file too, one long line would stick out."""
    return result.overview is not None and not result.overview.is_sparse


def _print_sentence(sentence: str, result: RunResult, console: Console) -> None:
    for line in wrapped(sentence, width_of_tables(console)) if _is_wrapped(result) else [sentence]:
        _print_line(line, console)


def _print_event(line: str, is_wrapped: bool, console: Console) -> None:
    """A line of what led to a failure. The rest of a long event stands below its sentence, so the times stand out."""
    if not is_wrapped:
        _print_line(line, console)
        return
    has_time = line[TIME_WIDTH : TIME_WIDTH + 2].isspace()
    hang = TIME_WIDTH + HANG if has_time else HANG
    for part in wrapped(line, width_of_tables(console), hang):
        _print_line(part, console)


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
    if expected and result.because:
        _print_sentence(f"The reason: {visible(result.because)}", result, console)
    for check in expected:
        _print_check(
            check,
            are_several,
            verbose,
            console,
            notations,
            _is_wrapped(result),
            with_expectation=result.outcome != "pass",
        )
    for check in result.checks:
        if check.name == STEPS and check.verdict == "fail" and result.failed_steps:
            _print_failed_steps(result.failed_steps, verbose, console)
        elif check.verdict != "pass":
            _print_check(check, are_several, verbose, console, notations, _is_wrapped(result))


def _print_shown_checks(result: RunResult, console: Console) -> None:
    """The checks that the scenario is about. Those that do not hold stand at the top already."""
    names = result.account.shown_checks if result.account else ()
    for check in result.checks:
        if check.name in names and check.holds and check.verdict == "pass":
            for line in wrapped(f"{MARKS[check.sign][0]} {check.name}: {check.printable}", width_of_tables(console)):
                _print_line(line, console)


def _print_failed_steps(steps: Sequence[Claim], verbose: bool, console: Console) -> None:
    mark, colour = MARKS["fail"]
    shown = steps if verbose else steps[:MOST_STEPS]
    told: set[str] = set()
    for step in shown:
        _print_line(Text(f"{mark} line {step.line}: {visible(step.text)}", colour), console)
        _print_line(f"at {seconds(step.at)}: {visible(step.detail)}", console, 4)
        for cause in (cause for cause in step.causes if cause not in told):
            for line in wrapped(cause, width_of_tables(console) - 2):
                _print_line(line, console, 4)
        told.update(step.causes)
    if len(shown) < len(steps):
        _print_line(f"-v shows {counted(len(steps) - len(shown), 'more failed step')}.", console)


def _print_check(
    check: CheckResult,
    are_several: bool,
    verbose: bool,
    console: Console,
    notations: Notations,
    is_wrapped: bool,
    with_expectation: bool = True,
) -> None:
    """Print one check. Among several services it names its own, unless its id begins with that name.

    The headline of a run that passes has said already that a failure is expected.
    """
    mark, colour = ("!", "yellow") if check.is_expected_failure else MARKS[check.verdict]
    first, *others = check_lines(check, verbose, with_expectation)
    is_named = not are_several or not check.service or check.name.startswith(f"{check.service}:")
    where = "" if is_named else f" (in the {check.service} service)"
    label = f"{mark} {check.name}"
    heading = f"{label}{where}: {first}"
    opening, *rest = wrapped(heading, width_of_tables(console)) if is_wrapped else [heading]
    text = Text(opening)
    text.stylize(colour, 0, len(label))
    _print_line(text, console)
    for line in rest:
        _print_line(line, console)
    has_drawing = "\n" in check.own_detail  # A proof is drawn in columns, below the first sentence.
    for place, line in enumerate(others):
        is_prose = is_wrapped and (place == 0 or not has_drawing)
        for part in wrapped(line, width_of_tables(console) - 2) if is_prose else [line]:
            _print_line(part, console, 4 if part else 0)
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
