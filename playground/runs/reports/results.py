"""The measured part of a report as one value: its phases, its timeline, its client recovery and its summary.

It needs no verdict, so the dashboard also builds it for a run that is in progress. `report` adds the checks.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.reports.client_recovery import ClientRecovery, client_recovery
from playground.runs.reports.incident import Step
from playground.runs.reports.phases import Phase, fault_phase, phases_of, requests_by_step
from playground.runs.reports.summary import SummaryRow, summary_rows
from playground.runs.reports.timeline import (
    Timeline,
    lost_write_times,
    report_steps,
    timeline_of,
    unused_nodes,
    worst_steps,
)

MAX_PHASE_ROWS = 16
"""The number of steps times the number of services up to which a brief table has a phase for every step."""
MIN_FOLDED_STEPS = 9
"""A run with fewer steps has a phase for each, however many services it has."""


class Results(NamedTuple):
    """What a run has measured. A run with too few requests to summarize has only a `timeline`."""

    overview: Overview
    steps: Sequence[Step]
    timeline: Timeline
    phases: Sequence[Phase] = ()
    """A phase for every step."""
    shown_phases: Sequence[Phase] = ()
    """The phases for a table. In a brief report of a long run, the steps with the least impact are folded."""
    recoveries: Mapping[str, ClientRecovery] = {}
    summary: Sequence[SummaryRow] = ()

    def during_faults(self) -> Phase | None:
        """Compute one phase from all steps with an active fault; None unless there are several such steps."""
        phase = fault_phase(self.overview, self.steps) if self.phases else None
        return phase if phase and phase.is_folded else None


def results_of(overview: Overview, result: RunResult | None = None, *, verbose: bool = False) -> Results:
    """Compute the results from a run's overview. The `result` of a finished run adds what its checks found."""
    moments = result.account.moments if result and result.account else ()
    lost_at = lost_write_times(result) if result else {}
    unused = unused_nodes(result) if result else []
    assumed = [assumption.topic for assumption in result.assumptions] if result else []

    steps = report_steps(overview, moments, lost_at)
    timeline = timeline_of(overview, verbose, moments, lost_at, unused, assumed, steps=steps)
    if overview.is_sparse or not overview.experiences:
        return Results(overview, steps, timeline)

    requests = {}
    recoveries = {}
    for service, experience in overview.experiences.items():
        requests[service] = requests_by_step(service, experience, steps)
        recoveries[service] = client_recovery(service, experience, steps, requests[service])

    phases = phases_of(overview, steps, requests)
    shown_phases = phases
    is_long = len(phases) >= MIN_FOLDED_STEPS and len(phases) * len(overview.experiences) > MAX_PHASE_ROWS
    if is_long and not verbose:
        worst_starts = {step.time.start for step in worst_steps(steps)}
        kept = [number for number, step in enumerate(steps) if step.time.start in worst_starts]
        shown_phases = phases_of(overview, steps, requests, kept)

    summary = summary_rows(overview, recoveries, result.checks if result else (), lost_at)
    return Results(overview, steps, timeline, phases, shown_phases, recoveries, summary)
