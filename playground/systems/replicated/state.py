"""When a replicated log counts as settled. Raft and Multi-Paxos each have their own `ElectionState`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from algorithms.machine import Ok
from playground.cluster import Probe
from playground.systems.replicated.lookup import log_views

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running


RETRY = 250_000
"""Virtual time after which another write is tried, microseconds."""


class LogSettling:
    """Waits until there is a leader, a new write commits, and every voter that can start has applied it."""

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._probe = Probe(session, service, RETRY)
        self._written = False
        self._reached = 0

    def look(self) -> str | None:
        if not self._written:
            if (outcome := self._probe.ask(f'put settled "{self._session.world.now}"')) is not None:
                self._written = isinstance(outcome, Ok)
                self._reached = self._session.state(self._service).progress[""]
            return None
        state = self._session.state(self._service)
        if not state.unsettled and self._everybody_has_it(state.leaders[0].node):
            return "a fresh write was on every server"
        if self._probe.is_due:
            self._written = not (state.leaders and self._waits_for_a_write(state.leaders[0].node))
        return None

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """A vote may split twice, and the client may then still wait for an attempt that was lost."""
        settings: Any = spec.settings
        client: Any = spec.client
        election = 3 * settings.election_timeout_longest
        return int(election + client.try_timeout + 2 * client.backoff_longest + RETRY)

    def _waits_for_a_write(self, leader: str) -> bool:
        """Whether this leader was elected after the write, and by its settings can only go on with another one."""
        return False

    def _everybody_has_it(self, leader: str) -> bool:
        world = self._session.world
        views = log_views(world, self._service)
        voters = [name for name in views[leader].voters if self._service not in world.node(name).failed_starts]
        return bool(voters) and all(name in views and views[name].last_applied >= self._reached for name in voters)

    def why_not(self) -> str:
        state = self._session.state(self._service)
        if state.leaders and not self._written:
            return f"no client request has succeeded, although {state.leaders[0].node} leads"
        return state.unsettled or "not every server has the leader's log"
