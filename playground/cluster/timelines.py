"""Creates the timelines of a cluster's services, from what their systems declare."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from nodes.world import World
from playground.cluster.inspected_state import LEADER, InspectedLeaderState, InspectedState, InspectedTimeline
from playground.config.capacity import under_load
from playground.config.settings_in_force import timeout_in_words
from playground.health.servers import Servers
from playground.health.slow_threshold import slow_threshold_for
from playground.health.state import ServiceState
from playground.health.timeline import Timeline
from playground.system_api.registry import system_of

if TYPE_CHECKING:
    from playground.model.spec import Spec
    from playground.system_api.system import System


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
