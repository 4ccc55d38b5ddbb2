"""The report of a finished run as one value, from which every format is rendered.

`report_of` decides what a report states, and in which words. `document` puts that in order for people, and
`json_report` for programs.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks.verdict import CheckResult
from playground.cluster.commands.step_warnings import StepWarning
from playground.io.escaping import visible
from playground.record.account import traffic_rows
from playground.record.run_record import RunRecord, without_background
from playground.report.check_entries import CheckEntry, check_entries, featured_checks
from playground.report.figure_table import run_rows
from playground.report.headline import closing_words, headline_sentences, lasting_harm, own_words
from playground.report.holdings_table import HoldingHistory, developments
from playground.report.leader_notes import untested_failover
from playground.report.results import Results, results_of
from playground.report.sentences import (
    blame_command,
    brief_lines,
    caveat,
    design_lines,
    idle_lines,
    next_command,
    step_warning_lines,
    story_in_brief,
    summary_lines,
    unserved_line,
    why_lines,
)
from playground.report.shown_blocks import shown_blocks
from playground.report.summary import summary_grid
from playground.report.timeline import unused_nodes
from playground.text.document import Block, Row


class RunReport(NamedTuple):
    """Everything that a report states about one run. A part that does not apply is empty."""

    result: RunRecord
    """The run's name, seed, outcome, digest and checks. Unless `verbose`, it is without the background services."""
    verbose: bool

    # The answer.
    title_note: str
    """A parenthesis for the title, if the run shows less than its verdict suggests."""
    points: Sequence[str]
    """The result in the scenario's own words."""
    headline: Sequence[str]
    """The worst impact on each service, and how the run ended. An item can have several sentences."""
    is_degraded: bool
    """Whether data was lost, or something was still unavailable or overloaded at the last step."""
    verdict: str
    """The outcome in a sentence, for the end of the report."""
    description: Sequence[str]
    """The paragraphs in which the scenario describes itself."""

    # What qualifies the answer.
    unserved: str
    """The warning for a run in which no request succeeded."""
    caveats: Sequence[str]
    """Warnings about idle services and about steps that had less effect than it seems. An indented line is advice."""
    step_warnings: Sequence[StepWarning]
    """All warnings about steps, of which `caveats` may have only the first."""
    assumptions: Sequence[StepWarning]
    cluster: str
    """The preset and the real systems that the run is based on."""

    # The evidence.
    results: Results | None
    """The phases, timeline and summary; None for users' programs and real clients."""
    metrics_table: Sequence[Row]
    """With `verbose`: the table of all metrics that conditions can use."""
    holdings: Sequence[HoldingHistory]
    shown: Sequence[Block]
    misread: Sequence[str]
    """Sentences on the records that consumers skipped or read twice, with the causes."""
    statistics: Sequence[str]

    # The checks.
    checks: Sequence[CheckEntry]
    passing_checks: Sequence[CheckResult]
    """All of them with `verbose`, and otherwise those that the scenario is about."""
    accepted_weaknesses: Sequence[str]
    """The documented weaknesses that explain a check which is allowed to fail. An indented line is advice."""
    other_weaknesses: Sequence[str]

    # What to do next.
    blame_command: str
    next_command: str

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

    passing_checks = featured_checks(result)
    statistics = brief_lines(result, with_faults=overview is None or result.has_random_faults)
    if verbose:
        passing_checks = [check for check in result.checks if check.verdict == "pass" and not check.is_expected_failure]
        statistics = summary_lines(result)

    return RunReport(
        result=result,
        verbose=verbose,
        title_note=caveat(result),
        points=own_words(result),
        headline=headline_sentences(result, results),
        is_degraded=bool(lasting_harm(result)),
        verdict=closing_words(result, verbose),
        description=_description(result, verbose=verbose),
        unserved=unserved_line(result) if result.unserved else "",
        caveats=list(_caveats(result, verbose=verbose)),
        step_warnings=[warning for warning in _warnings(result) if not warning.is_assumption],
        assumptions=[*untested_failover(overview), *result.assumptions] if overview else result.assumptions,
        cluster=result.cluster_line or result.short_timeouts,
        results=results,
        metrics_table=_metrics_table(result) if verbose else (),
        holdings=_holdings(result, verbose=verbose),
        shown=list(shown_blocks(result, verbose=verbose)),
        misread=list(why_lines(result, has_all_events=not results.events.omitted_faults)) if results else (),
        statistics=[visible(line) for line in statistics],
        checks=check_entries(result, verbose=verbose),
        passing_checks=passing_checks,
        accepted_weaknesses=list(design_lines(result, accepted=True)),
        other_weaknesses=list(design_lines(result, accepted=False)),
        blame_command=blame_command(result),
        next_command=next_command(result),
    )


def _description(result: RunRecord, *, verbose: bool) -> list[str]:
    """Return the scenario's description. It is omitted if the run does not pass, because it may then be false."""
    if result.outcome != "pass" or result.account is None or not result.account.story:
        return []
    story = result.account.story
    return story.split("\n\n") if verbose else [story_in_brief(story)]


def _caveats(result: RunRecord, *, verbose: bool) -> Iterator[str]:
    if result.overview is None:
        return
    yield from idle_lines(result.overview)
    yield from step_warning_lines(replace(result, shortfalls=_warnings(result)), verbose)


def _warnings(result: RunRecord) -> tuple[StepWarning, ...]:
    """Return the warnings about steps, except for those that the timeline has."""
    in_timeline = unused_nodes(result)
    return tuple(warning for warning in result.shortfalls if warning not in in_timeline)


def _metrics_table(result: RunRecord) -> list[Row]:
    overview = result.overview
    return run_rows(overview, with_busiest=True) if overview and overview.has_load else []


def _holdings(result: RunRecord, *, verbose: bool) -> list[HoldingHistory]:
    """Return the distribution of data, unless a `show holdings` step prints it after the service's last move."""
    if result.overview is None:
        return []
    services = dict(result.overview.figures)
    for block in result.shown:
        if block.service in services and not result.is_summed_up(block):
            last_move_end = max((move.until for move in services[block.service].moves), default=0)
            if block.at >= last_move_end:
                del services[block.service]
    products = result.overview.products
    histories = developments(services, only_changed=not verbose)
    return [history._replace(product=products.get(history.service, "")) for history in histories]
