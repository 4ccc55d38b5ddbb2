"""The record of the consumer groups in a run that is in progress. Times are microseconds."""

from __future__ import annotations

from playground.cluster.session import Session
from playground.metrics.experience import Measurement
from playground.metrics.fault_spans import fault_spans
from playground.metrics.incidents.fault_index import FaultIndex
from playground.metrics.incidents.group_building import group_records
from playground.metrics.incidents.group_record import GroupRecord


def groups_so_far(session: Session, service: str, measurement: Measurement, since: int) -> list[GroupRecord]:
    """Return the record of each group of a service. Only the outages from `since` on are used to explain its lag."""
    now = session.world.now
    experience = measurement.recent_experience(now, since)
    faults = fault_spans(session.interventions, now, (*session.spec.nodes, *session.spec.clients))
    return group_records(experience, FaultIndex(faults, service, experience.log.context))


def record_since(record: GroupRecord, since: int) -> GroupRecord:
    """Return a group's record without the incidents and pauses that had ended before the instant `since`."""
    incidents = []
    for incident in record.incidents:
        if incident.until >= since:
            incidents.append(incident._replace(pauses=[pause for pause in incident.pauses if pause.until >= since]))
    return record._replace(incidents=incidents)
