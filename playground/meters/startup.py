"""Decides when a service's startup is over, so that its `meter` does not report the boot as an outage.

Startup ends when the service is ready. It also ends at the first fault or command, so that leaving the startup out of
the figures never hides what that fault or command does. Times are microseconds.
"""

from collections.abc import Callable

from algorithms.machine import Asked
from nodes.faults import LinkFault
from nodes.observation import Injected, Observation, Turn
from playground.health import Timeline
from playground.meters.outages.server_watch import ServerWatch

START_LOOK = 10_000
"""The least time between two checks of whether the service is ready."""


class Startup:
    """Watches a booting service. `is_ready` and `on_ready` get the time; `on_ready` is called only if no fault hit."""

    def __init__(
        self,
        timeline: Timeline,
        servers: ServerWatch,
        is_ready: Callable[[int], bool],
        on_ready: Callable[[int], None],
    ) -> None:
        self._timeline = timeline
        self._servers = servers
        self._is_ready = is_ready
        self._on_ready = on_ready
        self._clients = frozenset(timeline.servers.clients)
        self._next_check = 0
        self._faulty_links: dict[tuple[str, str], None] = {}
        """The source and target of each link that got a fault during startup."""
        self.ready_at = 0
        """When the service became ready; 0 until then, and if its startup was disturbed."""

    def ends_with(self, seen: Observation) -> bool:
        """Return whether this observation ends the startup."""
        if type(seen) is Injected:
            return self._is_disturbed_by(seen)
        if type(seen) is not Turn:
            return False

        is_client = seen.node in self._clients
        if is_client and type(seen.event) is Asked:
            return True
        if is_client and seen.at >= self._next_check:
            self._next_check = seen.at + START_LOOK
            if self._is_ready(seen.at):
                self._become_ready(seen.at)
                return True
        return seen.at >= self._servers.next_look and self._have_faults_hit_packets()

    def _is_disturbed_by(self, injected: Injected) -> bool:
        """Return whether a fault disturbs the startup. A link fault does so only once it has affected a packet."""
        fault = injected.fault
        if not isinstance(fault, LinkFault):
            return True
        self._faulty_links[fault.source, fault.target] = None
        # Ask now, without waiting for the next turn: this very fault may heal the link.
        link = self._timeline.servers.world.network.link(fault.source, fault.target)
        return link.has_touched_packets

    def _have_faults_hit_packets(self) -> bool:
        network = self._timeline.servers.world.network
        return any(network.link(*ends).has_touched_packets for ends in self._faulty_links)

    def _become_ready(self, now: int) -> None:
        if not self._have_faults_hit_packets():
            self.ready_at = now
            self._on_ready(now)
