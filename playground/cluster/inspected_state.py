"""The state of a service whose system declares none. It is read from the roles and terms of its `Inspection`."""

from __future__ import annotations

from functools import cached_property

from nodes.observation import Observation, Turn
from playground.health.state import Member, Past, ServiceState
from playground.health.timeline import Timeline
from playground.system_api.registry import system_of

LEADER = "leader"
"""A system that has this among its `Inspection.roles` has leaders."""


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
