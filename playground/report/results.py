"""The measured part of a report as one value: its phases, outages, events, client recovery and summary.

It needs no verdict, so the dashboard also builds it for a run that is in progress. `report` adds the checks.
"""

from collections.abc import Mapping, Sequence
from functools import cached_property

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record
from playground.record import LatencyRise, Overview, RunRecord, latency_rises
from playground.report.client_recovery import ClientRecovery, client_recovery
from playground.report.incident import Step
from playground.report.lanes import Panel, window_of
from playground.report.outage_table import OutageTable, outage_table
from playground.report.phases import Phase, PhaseDraft, draft_phases, fault_phase, phase_of, requests_by_step
from playground.report.summary import SummaryRow, summary_rows
from playground.report.timeline import (
    Timeline,
    course_of,
    lost_write_times,
    report_steps,
    unused_nodes,
    worst_steps,
)

MAX_PHASE_ROWS = 16
"""The number of steps times the number of services up to which a brief table has a phase for every step."""
MIN_FOLDED_STEPS = 9
"""A run with fewer steps has a phase for each, however many services it has."""


class Results(Record, frozen=True, dict=True, gc=True):
    """What a run has measured. A run with too few requests to summarize has no phases and no summary."""

    overview: Overview
    steps: Sequence[Step]
    timeline: Timeline
    drafts: Sequence[PhaseDraft] = ()
    """The drafts of the `phases`."""
    shown_phases: Sequence[Phase] = ()
    """The phases for a table. In a brief report of a long run, the steps with the least impact are folded."""
    recoveries: Mapping[str, ClientRecovery] = field(default_factory=dict)
    summary: Sequence[SummaryRow] = ()
    outages: OutageTable = OutageTable()
    events: Timeline = Timeline(())
    """The steps and events in order of time. The `timeline` has these and the `outages` by step."""
    latency_rises: Mapping[str, Sequence[LatencyRise]] = field(default_factory=dict)

    @cached_property
    def phases(self) -> Sequence[Phase]:
        """A phase for every step. Only JSON has them all if the `shown_phases` are folded."""
        if not any(phase.is_folded for phase in self.shown_phases):
            return self.shown_phases
        return [phase_of(draft) for draft in self.drafts]

    def group_panels(self) -> list[Panel]:
        """Return a panel of lanes for each consumer group whose members changed or stopped.

        A brief report that omits some steps has none, since it would not explain their pauses.
        """
        if self.events.omitted_faults:
            return []
        panels = []
        for record in self.overview.incidents.values():
            for group in record.groups:
                if time := window_of([group]):
                    panels.append(Panel(f'consumer group "{group.name}"', group, time))
        return panels

    @cached_property
    def during_faults(self) -> Phase | None:
        """One phase from all steps with an active fault; None unless there are several such steps."""
        phase = fault_phase(self.overview, self.steps) if self.drafts else None
        return phase if phase and phase.is_folded else None


def results_of(overview: Overview, result: RunRecord | None = None, *, verbose: bool = False) -> Results:
    """Compute the results from a run's overview. The `result` of a finished run adds what its checks found."""
    moments = result.account.moments if result and result.account else ()
    lost_at = lost_write_times(result) if result else {}
    unused = unused_nodes(result) if result else []
    assumed = [assumption.topic for assumption in result.assumptions] if result else []

    steps = report_steps(overview, moments, lost_at)
    course = course_of(overview, steps, moments, unused, assumed, verbose=verbose)
    outages = outage_table(overview, verbose=verbose)
    results = Results(overview, steps, course.by_step(), outages=outages, events=course.event_list())
    if overview.is_sparse or not overview.experiences:
        return results

    requests = {}
    rises = {}
    recoveries = {}
    for service, experience in overview.experiences.items():
        requests[service] = requests_by_step(service, experience, steps)
        rises[service] = latency_rises(experience, overview.incidents[service])
        recoveries[service] = client_recovery(service, experience, steps, requests[service], rises[service])

    drafts = draft_phases(overview, steps, requests)
    shown = drafts
    is_long = len(drafts) >= MIN_FOLDED_STEPS and len(drafts) * len(overview.experiences) > MAX_PHASE_ROWS
    if is_long and not verbose:
        worst_starts = {step.time.start for step in worst_steps(steps)}
        kept = [number for number, step in enumerate(steps) if step.time.start in worst_starts]
        shown = draft_phases(overview, steps, requests, kept)

    if shown == drafts and overview.has_load and not verbose and _repeats_the_phases(results.events):
        results = replace(results, events=Timeline(()))
    summary = summary_rows(overview, recoveries, result.checks if result else (), lost_at)
    shown_phases = [phase_of(draft) for draft in shown]
    return replace(
        results, drafts=drafts, shown_phases=shown_phases, recoveries=recoveries, summary=summary, latency_rises=rises
    )


def _repeats_the_phases(events: Timeline) -> bool:
    """Return whether the list has only steps, each of which has a row in the request table anyway."""
    return not events.left_out and not any(entry.is_aside or entry.outcome for entry in events.entries)
