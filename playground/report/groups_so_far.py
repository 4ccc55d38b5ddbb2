"""The record of the consumer groups in a run that is in progress. Times are microseconds."""

from __future__ import annotations

from typing import Any

from playground.metrics.incidents.fault_index import FaultIndex
from playground.metrics.incidents.group_building import group_records
from playground.metrics.incidents.group_record import GroupRecord
from playground.metrics.recorder.base import Recorder


def groups_so_far(recorder: Recorder[Any], service: str, since: int) -> list[GroupRecord]:
    """Return the record of each group of a service. Only the outages from `since` on are used to explain its lag."""
    experience = recorder.services[service].measurement.recent_experience(recorder.until, since)
    return group_records(experience, FaultIndex(recorder.fault_spans(), service, experience.log.context))


def record_since(record: GroupRecord, since: int) -> GroupRecord:
    """Return a group's record without the incidents and pauses that had ended before the instant `since`."""
    incidents = []
    for incident in record.incidents:
        if incident.until >= since:
            incidents.append(incident._replace(pauses=[pause for pause in incident.pauses if pause.until >= since]))
    return record._replace(incidents=incidents)
