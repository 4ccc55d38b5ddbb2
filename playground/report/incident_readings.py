"""Condenses the record of a run's incidents to what a comparison needs. Times are microseconds."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from playground.cluster.recording import Intervention
from playground.health.causes import Cause
from playground.language import write_duration
from playground.record.fault_spans import FaultSpan
from playground.record.figures import Period
from playground.record.incidents.group_record import GroupRecord
from playground.record.incidents.ranking import Impact, total_impact
from playground.record.incidents.record import Incident
from playground.record.overview import Overview
from playground.record.words.impact import ServiceImpact
from playground.record.words.sentences import RecordedOutages


class FaultKey(NamedTuple):
    """Identifies a fault in all runs of a script, whichever node it hits in each."""

    command: str
    """As the script has it, such as `kill leader(raft) for 3s`."""
    occurrence: int
    """1 for the first such command of the run, 2 for the second, and so on."""


class FaultImpact(NamedTuple):
    """The incidents of one service that one fault has triggered, by its start or by its end."""

    at: int
    impact: Impact
    outage: Period | None
    """The longest outage of the service; None if it had none."""
    failed: int
    slow: int


class IncidentSummary(NamedTuple):
    """The record of one service, without its requests."""

    impact: Impact
    outages: RecordedOutages
    """The outages of the service and of single clients, as the table of a report has them."""
    by_fault: dict[FaultKey, FaultImpact]
    groups: Sequence[GroupRecord] = ()
    last_cause: Cause | None = None
    """Why the latest requests failed or were left pending; None if there are none, or if the cause is unknown."""


def incident_summaries(overview: Overview, commands: Sequence[Intervention] = ()) -> dict[str, IncidentSummary]:
    """Sum up the record of each service. Only with the run's recorded `commands` is it also divided by fault."""
    keys = _fault_keys(overview.faults, commands) if commands else {}
    summaries = {}
    for service, record in overview.incidents.items():
        by_fault = {}
        for fault, key in keys.items():
            if fault.touches(service):
                triggered = [it for it in record.all if it.trigger is not None and it.trigger.fault == fault]
                by_fault[key] = _impact_of(fault, triggered)
        impact = ServiceImpact(overview, service, rises=()).impact
        outages = {outage.period: outage.by_cause for outage in record.outages}
        summaries[service] = IncidentSummary(impact, outages, by_fault, record.groups, _last_cause(record.all))
    return summaries


def _last_cause(incidents: Iterable[Incident]) -> Cause | None:
    failing = (incident.period for incident in incidents if incident.failed or incident.pending)
    latest = max(failing, key=lambda period: period.until, default=None)
    return latest.phases[-1].cause if latest and latest.phases else None


def longest_outage(outages: Iterable[Period]) -> Period | None:
    """Return the longest of the outages that affected all clients; None if there is none."""
    of_service = (outage for outage in outages if not outage.client)
    return max(of_service, key=lambda outage: outage.longest, default=None)


def _fault_keys(faults: Sequence[FaultSpan], commands: Sequence[Intervention]) -> dict[FaultSpan, FaultKey]:
    keys = {}
    seen: Counter[str] = Counter()
    for fault in faults:
        if not fault.is_command:
            continue
        recorded = commands[fault.place]
        # The node of `add node` has a name only in the recording, and that depends on the size of the cluster.
        text = recorded.typed or fault.command
        if recorded.is_request and fault.verb == "add node":
            text = fault.verb
        if recorded.lasts:
            text += f" for {write_duration(recorded.lasts)}"
        seen[text] += 1
        keys[fault] = FaultKey(text, seen[text])
    return keys


def _impact_of(fault: FaultSpan, incidents: Sequence[Incident]) -> FaultImpact:
    impact = total_impact(incident.impact for incident in incidents)
    outage = longest_outage(incident.period for incident in incidents if incident.is_outage)
    failed = sum(len(incident.failed) for incident in incidents)
    slow = sum(len(incident.slow) for incident in incidents)
    return FaultImpact(fault.since, impact, outage, failed, slow)
