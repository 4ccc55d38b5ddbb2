"""Answers questions in conditions about replicated logs. Servers that are down are not asked."""

from collections.abc import Callable
from functools import partial

from algorithms.replicated.requests import has_lease
from algorithms.replicated.server import LogMachine
from algorithms.replicated.view import LogView
from playground.scripts.conditions import Answer, Inquiry
from playground.systems.replicated.lookup import log_views


def _number(read: Callable[[LogView], int], inquiry: Inquiry, subject: str, service: str = "") -> int | None:
    """For a node, the number in its first log, or in the named one; for a service, the highest number."""
    world = inquiry.world
    if inquiry.subject(subject) not in world.names:
        return max(map(read, log_views(world, subject).values()), default=None)
    views = (world.view(subject, service_name) for service_name in inquiry.services(service))
    return next((read(view) for view in views if isinstance(view, LogView)), None)


def _counts(members: Callable[[LogView], tuple[str, ...]], inquiry: Inquiry, node: str, service: str = "") -> bool:
    """Whether the node is among these members in the leader's configuration, which is the newest."""
    inquiry.node(node)
    for service_name in inquiry.services(service):
        for leader in inquiry.system(service_name).inspection.in_role(inquiry.world, service_name, "leader")[:1]:
            if isinstance(view := inquiry.world.view(leader, service_name), LogView):
                return node in members(view)
    return False


def _lease(inquiry: Inquiry, node: str, service: str = "") -> bool:
    """By the node's own clock, which may be wrong."""
    host = inquiry.world.node(inquiry.node(node))
    for service_name in inquiry.services(service):
        machine = host.machines.get(service_name)
        if isinstance(machine, LogMachine) and machine.state.leading is not None:
            now = machine.state.lease_time(host.clock.read(inquiry.world.now), host.clock.wall_offset)
            return has_lease(machine.state, machine.state.leading, now)
    return False


def _logs_equal(inquiry: Inquiry, service: str) -> bool:
    """Whether all running servers have the same last entry, commit index and store."""
    views = log_views(inquiry.world, inquiry.service(service)).values()
    found = [(view.last_index, view.last_term, view.commit_index, view.store) for view in views]
    return bool(found) and all(log == found[0] for log in found)


ANSWERS: dict[str, Answer] = {
    "commit": partial(_number, lambda view: view.commit_index),
    "applied": partial(_number, lambda view: view.last_applied),
    "last": partial(_number, lambda view: view.last_index),
    "snapshot": partial(_number, lambda view: view.snapshot_index),
    "voter": partial(_counts, lambda view: view.voters),
    "learner": partial(_counts, lambda view: view.learners),
    "lease": _lease,
    "logs-equal": _logs_equal,
}
