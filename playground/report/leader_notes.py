"""Tells a report's reader which server led when a fault struck, because that usually decides the fault's impact."""

from collections.abc import Iterator

from playground.cluster import UNTESTED, StepWarning
from playground.record import Overview
from playground.report.incident import Step
from playground.text import listed

DISABLING_VERBS = ("kill", "power-loss", "shut down", "pause", "isolate", "partition")
"""The commands that force a failover if they hit the leader."""


def leader_note(step: Step, overview: Overview) -> str:
    """Name the leaders at the start of a step, for its heading. Of several leaders, name only those that it hits.

    The coordinator of a consumer group counts as a leader.
    """
    targets = {node for fault in step.faults if fault.until > fault.since for node in fault.targets}
    has_one_service = len(overview.experiences) == 1

    notes = []
    for service, reaction in step.reactions.items():
        end = overview.end_states.get(service)
        if end is None or not reaction.is_touched or targets.isdisjoint(end.members):
            continue
        prefix = "" if has_one_service else f"{overview.label_of(service)} "
        leader = end.leader_at(step.time.start)
        # A controller is not on the path of a request, so it is worth naming only if the step hits it.
        if leader in targets or (leader and has_one_service and not end.has_shard_leaders):
            notes.append(f"{prefix}{end.leader_noun}: {leader}")
        groups = overview.experiences[service].groups
        coordinators = targets.intersection(group.coordinator_before(step.time.start) for group in groups)
        if coordinators:
            notes.append(f"{prefix}group coordinator: {listed(sorted(coordinators))}")
    return ", ".join(notes)


def untested_failover(overview: Overview) -> Iterator[StepWarning]:
    """Yield a caveat if servers were disabled, but a service's leader was not. Another seed may hit it."""
    if not overview.has_load:
        return
    faults = [fault for fault in overview.faults if fault.verb in DISABLING_VERBS]
    # A partition names the nodes of all sides, so it does not single out a leader that it names.
    singled_out = {node for fault in faults if fault.verb != "partition" for node in fault.targets}
    targets = {node for fault in faults for node in fault.targets}

    for service, figures in overview.figures.items():
        end = overview.end_states.get(service)
        if end is None or end.has_shard_leaders or len(end.elected) != 1 or not end.leader:
            continue
        if targets.isdisjoint(end.members) or end.leader in singled_out or figures.longest_outage != 0:
            continue
        text = f"{end.leader} stayed the leader of {overview.title_of(service)}, so this run does not test a failover"
        yield StepWarning(0, 0, UNTESTED, text, purpose="try other leaders", remedy="--seeds 5", topic="failover")
