"""The overview of a run that still goes on: what its report would show if it ended here."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from playground.health import CLIENT_IDLE_TIME
from playground.meters import LiveRecorder, Recorder
from playground.record import FaultIndex, GroupRecord, Incident, Overview, RunRecord, incidents_of, reporting_of
from playground.report import Entry, Step, boundaries_of, entries_of, steps_of


class RecentSteps(NamedTuple):
    """The last steps of a run."""

    steps: list[Step]
    without_effect: set[int]
    """The start times of the steps that only repair what is not broken, or break what already is."""


def overview_so_far(recorder: LiveRecorder, services: Sequence[str]) -> Overview:
    """The overview of these services, without the losses and the recovery that show only after the healing."""
    overview = _whole_overview(recorder, services)
    hidden = {*recorder.services} - {*services}
    faults = tuple(span for span in overview.faults if span.setting.partition(".")[0] not in hidden)
    return replace(overview, faults=faults)


def record_so_far(recorder: LiveRecorder, services: Sequence[str]) -> RunRecord:
    """Return the record of these services. It has no checks, because the live recorder runs none."""
    overview = overview_so_far(recorder, services)
    return RunRecord(seed=recorder.session.seed, overview=overview, figures=overview.figures)


def recent_steps(recorder: LiveRecorder, services: Sequence[str], most: int) -> RecentSteps:
    """Return the last steps of the `overview_so_far`, at a cost that hardly grows with the run.

    A lost write stands in the step in which it became known, since only the final checks can tell when it was written.
    """
    overview = _actions_so_far(recorder)
    boundaries = boundaries_of(overview)
    # The first fault may split an outage of the start, for which a step needs the figures of the whole run.
    if len(boundaries) <= most + 1:
        overview = _whole_overview(recorder, services)
    else:
        since = boundaries[-most].at - CLIENT_IDLE_TIME  # Requests are in flight when a fault strikes.
        overview = _with_recent_experiences(overview, recorder, services, since)
    steps = steps_of(overview, lost_at=_lost_at(recorder, services), latest=most)
    return RecentSteps(steps, {boundary.at for boundary in boundaries if not boundary.has_effect})


def incidents_since(recorder: LiveRecorder, service: str, since: int) -> Sequence[Incident]:
    """Return the incidents that reach beyond the instant `since`, at a cost that hardly grows with the run."""
    experience = recorder.services[service].measurement.recent_experience(recorder.until, since - CLIENT_IDLE_TIME)
    record = incidents_of(service, experience, FaultIndex(recorder.fault_spans(), service, experience.log.context))
    return record.since(since).all


def step_entry(recorder: LiveRecorder, services: Sequence[str], service: str, at: int) -> Entry | None:
    """Return the timeline's entry for the step that begins at this instant, with only the lines about `service`.

    The timeline is that of the `overview_so_far` of all `services`. Return None if it has no such step.
    """
    overview = overview_so_far(recorder, services)
    steps = []
    for step in steps_of(overview, lost_at=_lost_at(recorder, services)):
        events = [event for event in step.events if event.setting.partition(".")[0] in ("", service)]
        steps.append(step._replace(events=events))

    labels = ("", overview.label_of(service))
    for step, entry in zip(steps, entries_of(overview, steps), strict=True):
        if step.time.start == at and not step.is_start:
            lines = [(label, sentence) for label, sentence in entry.lines_with_services() if label in labels]
            return entry._replace(lines=lines)
    return None


def _lost_at(recorder: LiveRecorder, services: Sequence[str]) -> dict[str, list[int]]:
    # A wiped disk loses its writes in the very instant of the command, which would count as before it.
    return {name: [at + 1 for at in recorder.services[name].lost_at] for name in services}


def count_actions(recorder: LiveRecorder) -> int:
    """Count the steps of the `overview_so_far` that begin with an action."""
    boundaries = boundaries_of(_actions_so_far(recorder))
    return sum(bool(boundary.faults or boundary.ended or boundary.repairs) for boundary in boundaries)


def _actions_so_far(recorder: LiveRecorder) -> Overview:
    """An overview that has the faults, the repairs and the cluster's own events, and no service yet."""
    return recorder.overview(experiences={}, figures={})


def _whole_overview(recorder: LiveRecorder, services: Sequence[str]) -> Overview:
    experiences = recorder.experiences(*services)
    figures = {name: recorder.figures_of(name, experience) for name, experience in experiences.items()}
    return recorder.overview(experiences, figures)


def _with_recent_experiences(
    overview: Overview, recorder: LiveRecorder, services: Sequence[str], since: int
) -> Overview:
    experiences = {}
    figures = {}
    for name in services:
        service = recorder.services[name]
        experiences[name] = service.measurement.recent_experience(overview.until, since)
        figures[name] = service.balance.added_to(experiences[name].figures)
    return replace(overview, experiences=experiences, figures=figures)


def groups_so_far(recorder: Recorder[Any], service: str, since: int) -> list[GroupRecord]:
    """Return the record of each group of a service. Only the outages from `since` on are used to explain its lag."""
    experience = recorder.services[service].measurement.recent_experience(recorder.until, since)
    faults = FaultIndex(recorder.fault_spans(), service, experience.log.context)
    return reporting_of(recorder.session.spec, service).groups(experience, faults)
