"""Parts of the report that release 1.2.0 laid out separately, made from today's `RunReport`. `moved` points here."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace
from rich.text import Text

from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.reports.holdings_table import developments
from playground.runs.reports.layout import body_lines, caveat_lines, distribution_lines, remark_lines
from playground.runs.reports.report import report_of


def middle_of(result: RunResult, overview: Overview, width: int, verbose: bool) -> Iterator[Text]:
    """Yield the strips, the tables, the timeline and the remarks of a run's report."""
    report = report_of(replace(result, overview=overview, background=()), verbose)
    yield from body_lines(report, width)
    yield from remark_lines(report, width)
    yield from caveat_lines(report, width)


def remarks_of(result: RunResult, width: int, verbose: bool) -> Iterator[Text]:
    """Yield the remarks and caveats of a run's report."""
    report = report_of(replace(result, background=()), verbose)
    yield from remark_lines(report, width)
    yield from caveat_lines(report, width)


def holdings_lines(
    overview: Overview, width: int, verbose: bool = False, without: Collection[str] = ()
) -> Iterator[Text]:
    """Yield the tables of the distribution of data, `without` some services. Unless `verbose`, only changes count."""
    services = {name: figures for name, figures in overview.figures.items() if name not in without}
    return distribution_lines(developments(services, only_changed=not verbose), width)
