"""What the report for people (`document`), the JSON report and walkthroughs all state about a finished run."""

from collections.abc import Sequence
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster import StepWarning
from playground.record import RunRecord, traffic_rows, without_background
from playground.report.check_entries import CheckEntry, check_entries
from playground.report.headline import headline_sentences, lasting_harm, own_words
from playground.report.leader_notes import untested_failover
from playground.report.results import Results, results_of
from playground.report.summary import summary_grid


class RunReport(NamedTuple):
    """The answer and the results of one run."""

    result: RunRecord
    """The run's name, seed, outcome, digest and checks. Unless `verbose`, it is without the background services."""
    verbose: bool
    points: Sequence[str]
    """The result in the scenario's own words."""
    headline: Sequence[str]
    """The worst impact on each service, and how the run ended. An item can have several sentences."""
    is_degraded: bool
    """Whether data was lost, or something was still unavailable or overloaded at the last step."""
    assumptions: Sequence[StepWarning]
    results: Results | None
    """The phases, timeline and summary; None for users' programs and real clients."""
    checks: Sequence[CheckEntry]

    @property
    def sign(self) -> str:
        """The outcome, or `degraded` for a pass despite lasting damage. It chooses the mark of every format."""
        return "degraded" if self.is_degraded and self.result.outcome == "pass" else self.result.outcome

    @property
    def decisive_assumptions(self) -> list[StepWarning]:
        """The `assumptions` that could change the run's answer, which belong beside the headline."""
        return [assumption for assumption in self.assumptions if not assumption.is_minor]

    @property
    def minor_assumptions(self) -> list[StepWarning]:
        """The other `assumptions`, which belong at the end."""
        return [assumption for assumption in self.assumptions if assumption.is_minor]

    def summary_table(self, *, is_narrow: bool = False) -> list[tuple[str, ...]]:
        """Return the summary as a table, like `summary_grid`. A run with too few requests has none."""
        results = self.results
        if results is None or not results.summary:
            return []
        return [*summary_grid(results.summary, results.overview, is_narrow=is_narrow), *traffic_rows(self.result.shown)]


def report_of(result: RunRecord, verbose: bool = False) -> RunReport:
    """Build the report of a run. The `result` must come from `Run.with_overview`, or the timeline omits the steps."""
    if not verbose:
        result = without_background(result)
    overview = result.overview
    results = results_of(overview, result, verbose=verbose) if overview else None
    return RunReport(
        result=result,
        verbose=verbose,
        points=own_words(result),
        headline=headline_sentences(result, results),
        is_degraded=bool(lasting_harm(result)),
        assumptions=[*untested_failover(overview), *result.assumptions] if overview else result.assumptions,
        results=results,
        checks=check_entries(result, verbose=verbose),
    )


class RunReports:
    """The reports of one result. Each is built on first use, so that all formats of a command share the work."""

    def __init__(self, result: RunRecord) -> None:
        self.result = result

    @cached_property
    def brief(self) -> RunReport:
        """The report without the background services."""
        return report_of(self.result)

    @cached_property
    def of_all_services(self) -> RunReport:
        """The brief report with the background services, for JSON and HTML."""
        return report_of(replace(self.result, background=())) if self.result.background else self.brief
