"""Parts of the report that earlier releases laid out separately, made from today's `RunReport`. `moved` points here."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace
from rich.text import Text

from playground.runs.incidents.latency import latency_rises
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.reports.holdings_table import developments
from playground.runs.reports.impact import ServiceImpact, unaffected_sentences
from playground.runs.reports.layout import body_lines, caveat_lines, distribution_lines, remark_lines
from playground.runs.reports.phases import Phase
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


def impact_sentences(overview: Overview, phases: Sequence[Phase]) -> Iterator[str]:
    """Yield the sentences on each affected service, the worst first, and then one on the unaffected services."""
    impacts = []
    for name, experience in overview.experiences.items():
        if experience.figures.requests and name not in overview.idle:
            impacts.append(ServiceImpact(overview, name, latency_rises(experience, overview.incidents[name])))
    impacts.sort(key=lambda impact: impact.impact.severity, reverse=True)
    yield from (impact.text() for impact in impacts if impact.is_affected)
    unaffected = [impact for impact in impacts if not impact.is_affected]
    yield from unaffected_sentences(unaffected, with_latency=len(impacts) == 1)
