"""Creates the timelines of a cluster's services, from what their systems declare.

If a system declares no state, that is read from the roles and terms of its `Inspection`.
"""

from __future__ import annotations

from functools import cached_property, partial
from typing import TYPE_CHECKING

from nodes.observation import Observation, Turn
from nodes.world import World
from playground.config import timeout_in_words, under_load
from playground.health import Member, Past, Servers, ServiceState, Timeline, slow_threshold_for
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.model import Spec
    from playground.system_api import System

LEADER = "leader"
"""A system that has this among its `Inspection.roles` has leaders."""


def state_of(system: System) -> type[ServiceState]:
    """The class that describes services of this system. One that declares none is described by its other parts."""
    if system.inspection.state is not ServiceState:
        return system.inspection.state
    return InspectedLeaderState if LEADER in system.inspection.roles else InspectedState


def title_of(spec: Spec, service: str) -> str:
    """What sentences call a service: "Raft", "the ring", or the name that the user gave it."""
    system = system_of(next(service_spec.kind for service_spec in spec.services if service_spec.name == service))
    return (state_of(system).title if service == system.name else "") or service


def timelines_of(world: World, spec: Spec) -> dict[str, Timeline]:
    """A timeline for each service, from the present state on. The caller attaches them."""
    found = {}
    slow_threshold = slow_threshold_for(spec.network.slowest, spec.load.capacity)
    for service in spec.services:
        kind = state_of(system_of(service.kind))
        timeline = InspectedTimeline if kind is InspectedLeaderState else Timeline
        found[service.name] = timeline(
            kind, Servers(world, service.name, spec.clients), under_load(spec, service), slow_threshold
        )
        found[service.name].workload = spec.work(service.name)
        found[service.name].name_timeout = partial(timeout_in_words, service)
        found[service.name].take()
    return found


class InspectedState(ServiceState):
    """The state of a service without leaders. It honours the system's overrides of `current_role` and `term`."""

    @cached_property
    def members(self) -> dict[str, Member]:
        running = [name for name in self.servers.names if self.world.machine(name, self.service) is not None]
        return {name: _inspect(self.timeline, name) for name in running}

    def in_role(self, role: str) -> tuple[str, ...]:
        return system_of(self.timeline.spec.kind).inspection.in_role(self.world, self.service, role)


class InspectedLeaderState(InspectedState):
    """The state of a service in which each server with the role `LEADER` leads."""

    has_leaders = True


class InspectedTimeline(Timeline):
    """The timeline of an `InspectedLeaderState`.

    `ServiceState.mark` gets only a machine, from which `Inspection` cannot tell the role, so the mark is the `Member`.
    """

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            super().observe(seen)
            return
        member = _inspect(self, seen.node)
        if member != self._marks.get(seen.node) or self._disturbed_at is not None:
            self._marks[seen.node] = member
            self.take()


def _inspect(timeline: Past, node: str) -> Member:
    """Return the role and the term of a running server."""
    inspection = system_of(timeline.spec.kind).inspection
    servers = timeline.servers
    role = inspection.current_role(servers.world, servers.service, node)
    term = inspection.term(servers.world, servers.service, node)
    return Member(role, term, leads=role == LEADER)
