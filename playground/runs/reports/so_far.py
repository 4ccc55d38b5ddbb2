"""The overview of a run that still goes on: what its report would show if it ended here."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from playground.runs.commands.fault_spans import fault_spans, repair_spans, testing_times, with_events
from playground.runs.narration.story.monitor import Monitor
from playground.runs.playing.overview import Overview
from playground.session.session import Session


def overview_so_far(session: Session, monitor: Monitor, services: Sequence[str]) -> Overview:
    """The overview of these services, without the losses and the recovery that show only after the healing."""
    now = session.world.now
    halts = monitor.halts.found if monitor.halts else ()
    faults = fault_spans(session.interventions, now, monitor.first_nodes, halts)
    experiences = {}
    figures = {}
    for name in services:
        watched = monitor.services[name]
        experience = watched.measurement.experience(now)
        times = testing_times(faults, has_workload=bool(session.spec.work(name)))
        if times and not experience.was_asked_in(times):
            experience = experience.untested()
        experiences[name] = experience
        own = monitor.balance[name].added_to(watched.with_harm(experience.figures))
        figures[name] = replace(own, recovery=monitor.recovery[name].counts())
    spans = with_events(faults, halts, monitor.recovery, now)
    repairs = repair_spans(session.interventions, monitor.first_nodes, halts)
    return Overview(now, spans, experiences, figures, unloaded={}, repairs=repairs)
