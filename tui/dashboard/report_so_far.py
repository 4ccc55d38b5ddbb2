"""The parts of a report, for a run that goes on. They take too long to be made anew for every frame."""

from __future__ import annotations

from typing import NamedTuple
from weakref import WeakKeyDictionary

from rich.text import Text

from playground.debugger.time_travel import progress_of
from playground.live_report import overview_so_far
from playground.record import RequestHistory
from playground.report import (
    HoldingHistory,
    Strips,
    developments,
    event_section,
    histories_of,
    measured_sentences,
    names_of_strips,
    outage_section,
    phase_section,
    results_of,
    summary_grid,
    summary_section,
)
from playground.text import lines_of, wrapped
from tui.live.live import LiveRun

STAYS = 250_000
"""While time runs, a report is shown for so long (us)."""
FEW_COMMANDS = 20
"""For each so many commands it stays that much longer, because each fault adds to its cost."""
MOST_LANES = 4


class Widths(NamedTuple):
    """The columns of each part."""

    strips: int
    timeline: int
    table: int


class ReportSoFar(NamedTuple):
    """The `strips` have their names, and begin at the column `margin`, as the lanes of the `faults` do."""

    faults: list[Text]
    strips: list[tuple[str, RequestHistory]]
    margin: int
    timeline: list[Text]
    """The phase table, the outages and the events."""
    table: list[Text]
    """The summary."""
    headline: list[Text]
    """A paragraph for each affected service, the worst first. An empty line follows each."""
    holdings: list[HoldingHistory]


_LATEST: WeakKeyDictionary[LiveRun, tuple[object, ReportSoFar]] = WeakKeyDictionary()
"""With what it was made for."""


def report_so_far(run: LiveRun, services: tuple[str, ...], widths: Widths) -> ReportSoFar:
    """The report on these services. It is exact whenever time stands."""
    commands = len(run.session.interventions)
    stays = STAYS * (1 + commands // FEW_COMMANDS)
    moment = progress_of(run.session) if run.is_time_stopped else (run.now // stays, min(commands, FEW_COMMANDS))
    wanted = (moment, services, widths)
    if run not in _LATEST or _LATEST[run][0] != wanted:
        _LATEST[run] = wanted, _report(run, services, widths)
    return _LATEST[run][1]


def _report(run: LiveRun, services: tuple[str, ...], widths: Widths) -> ReportSoFar:
    overview = overview_so_far(run.recorder, services)
    strips = Strips(overview, widths.strips, MOST_LANES)
    results = results_of(overview, verbose=True)

    sections = [phase_section(results), outage_section(results.outages), event_section(results.events)]
    summary = summary_section(summary_grid(results.summary, overview, is_narrow=True))
    headline: list[Text] = []
    for paragraph in measured_sentences(results):
        headline += (*map(Text, wrapped(paragraph, widths.strips)), Text())
    return ReportSoFar(
        faults=list(strips.fault_lines()),
        strips=list(zip(names_of_strips(overview), histories_of(overview), strict=True)),
        margin=strips.margin,
        timeline=lines_of(sections, widths.timeline),
        table=lines_of([summary], widths.table),
        headline=headline,
        holdings=developments(overview.figures, only_changed=False),
    )
