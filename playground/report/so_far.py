"""The overview of a run that still goes on: what its report would show if it ended here."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster.session import Session
from playground.config.production import product_names
from playground.health.slow_threshold import CLIENT_IDLE_TIME
from playground.metrics.end_state import end_state_of
from playground.metrics.experience import Measurement
from playground.metrics.fault_spans import FaultSpan, fault_spans, repair_spans, testing_times, with_events
from playground.metrics.incidents.building import incidents_of
from playground.metrics.incidents.record import Incident
from playground.narration.live.monitor import Monitor
from playground.report.incident import Step, steps_of
from playground.report.step_times import boundaries_of
from playground.report.timeline import Entry, entries_of
from playground.runner.overview import Overview


class RecentSteps(NamedTuple):
    """The last steps of a run."""

    steps: list[Step]
    without_effect: set[int]
    """The start times of the steps that only repair what is not broken, or break what already is."""


def overview_so_far(session: Session, monitor: Monitor, services: Sequence[str]) -> Overview:
    """The overview of these services, without the losses and the recovery that show only after the healing."""
    overview = _with_experiences(_actions_so_far(session, monitor), session, monitor, services)
    hidden = {*monitor.services} - {*services}
    faults = tuple(span for span in overview.faults if span.setting.partition(".")[0] not in hidden)
    end_states = {}
    for name in services:
        end_states[name] = end_state_of(session, name, monitor.recovery[name], monitor.services[name].measurement.meter)
    return replace(overview, faults=faults, end_states=end_states, products=product_names(session.spec))


def recent_steps(session: Session, monitor: Monitor, services: Sequence[str], most: int) -> RecentSteps:
    """Return the last steps of the `overview_so_far`, at a cost that hardly grows with the run.

    A lost write stands in the step in which it became known, since only the final checks can tell when it was written.
    """
    overview = _actions_so_far(session, monitor)
    boundaries = boundaries_of(overview)
    # The first fault may split an outage of the start, for which a step needs the figures of the whole run.
    if len(boundaries) <= most + 1:
        overview = _with_experiences(overview, session, monitor, services)
    else:
        since = boundaries[-most].at - CLIENT_IDLE_TIME  # Requests are in flight when a fault strikes.
        overview = _with_recent_experiences(overview, monitor, services, since)
    steps = steps_of(overview, lost_at=_lost_at(monitor, services), latest=most)
    return RecentSteps(steps, {boundary.at for boundary in boundaries if not boundary.has_effect})


def incidents_since(session: Session, monitor: Monitor, service: str, since: int) -> list[Incident]:
    """Return the incidents of a service that reach beyond the instant `since`."""
    faults = _actions_so_far(session, monitor).faults
    return recent_incidents(service, monitor.services[service].measurement, faults, range(since, session.world.now))


def recent_incidents(
    service: str, measurement: Measurement, faults: Sequence[FaultSpan], time: range
) -> list[Incident]:
    """Return the incidents that reach into a `time` that ends now, at a cost that hardly grows with the run."""
    experience = measurement.recent_experience(time.stop, time.start - CLIENT_IDLE_TIME)
    record = incidents_of(service, experience, faults)
    return [incident for incident in record.all if incident.period.until >= time.start]


def step_entry(session: Session, monitor: Monitor, services: Sequence[str], service: str, at: int) -> Entry | None:
    """Return the timeline's entry for the step that begins at this instant, with only the lines about `service`.

    The timeline is that of the `overview_so_far` of all `services`. Return None if it has no such step.
    """
    overview = overview_so_far(session, monitor, services)
    steps = []
    for step in steps_of(overview, lost_at=_lost_at(monitor, services)):
        events = [event for event in step.events if event.setting.partition(".")[0] in ("", service)]
        steps.append(step._replace(events=events))

    labels = ("", overview.label_of(service))
    for step, entry in zip(steps, entries_of(overview, steps), strict=True):
        if step.time.start == at and not step.is_start:
            lines = [(label, sentence) for label, sentence in entry.lines_with_services() if label in labels]
            return entry._replace(lines=lines)
    return None


def _lost_at(monitor: Monitor, services: Sequence[str]) -> dict[str, list[int]]:
    # A wiped disk loses its writes in the very instant of the command, which would count as before it.
    return {name: [at + 1 for at in monitor.services[name].losses.found_at] for name in services}


def count_actions(session: Session, monitor: Monitor) -> int:
    """Count the steps of the `overview_so_far` that begin with an action."""
    boundaries = boundaries_of(_actions_so_far(session, monitor))
    return sum(bool(boundary.faults or boundary.ended or boundary.repairs) for boundary in boundaries)


def _actions_so_far(session: Session, monitor: Monitor) -> Overview:
    """An overview that has the faults, the repairs and the cluster's own events, and no service yet."""
    now = session.world.now
    halts = monitor.halts.found if monitor.halts else ()
    faults = fault_spans(session.interventions, now, monitor.first_nodes, halts)
    spans = with_events(faults, halts, monitor.recovery, now)
    repairs = repair_spans(session.interventions, monitor.first_nodes, halts)
    return Overview(now, spans, experiences={}, figures={}, unloaded={}, repairs=repairs)


def _with_experiences(overview: Overview, session: Session, monitor: Monitor, services: Sequence[str]) -> Overview:
    faults = [span for span in overview.faults if span.is_command]
    experiences = {}
    figures = {}
    for name in services:
        watched = monitor.services[name]
        experience = watched.measurement.experience(overview.until)
        times = testing_times(faults, has_workload=bool(session.spec.work(name)))
        if times and not experience.was_asked_in(times):
            experience = experience.untested()
        experiences[name] = experience
        own = monitor.balance[name].added_to(watched.with_harm(experience.figures))
        figures[name] = replace(own, recovery=monitor.recovery[name].counts())
    return replace(overview, experiences=experiences, figures=figures)


def _with_recent_experiences(overview: Overview, monitor: Monitor, services: Sequence[str], since: int) -> Overview:
    experiences = {}
    figures = {}
    for name in services:
        experiences[name] = monitor.services[name].measurement.recent_experience(overview.until, since)
        figures[name] = monitor.balance[name].added_to(experiences[name].figures)
    return replace(overview, experiences=experiences, figures=figures)
