"""A ring client that chooses coordinators and handles errors as Cassandra's Java driver does by default.

It asks one of the key's replicas if it can. Of the members it learns only their names, so after a change of weights it
may take a detour. The driver has no request for a change of members, so those follow the rules of `RingClient`.
`pool` has its connections.
"""

from __future__ import annotations

from abc import abstractmethod
from functools import lru_cache

from algorithms.machine import Failed, SetTimer, Unknown
from algorithms.placement.ring import HashRing, Member
from algorithms.ring import rules
from algorithms.ring.client import Request, RingClient, describe_command
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.messages import UNAVAILABLE, ReadRequest, RingResponse, WriteRequest
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Owners, first_ring, names_of, placement, with_member, zone_of
from algorithms.units import MS

TIMER_TICK = 100 * MS
"""The driver's timeouts fire at the next tick of its timer (advanced.netty.timer.tick-duration). So a coordinator's
`WriteTimeoutException` after 2 s mostly arrives before the driver's own timeout of 2 s."""


@lru_cache(maxsize=8)
def _token_map(known: tuple[Member, ...], servers: tuple[str, ...], store: RingSettings) -> HashRing:
    """The ring of these servers. Those that are not `known` get their tokens by the rule that the servers follow."""
    members = tuple(member for member in known if member.name in servers)
    for name in servers:
        if name not in names_of(known):
            members = with_member(members, Member(name, 1.0, zone_of(name, store)), store)
    return placement(members, store)


class DriverPolicies(RingClient):
    """A request has one coordinator, and a second one only if the first says that too few replicas are alive."""

    def __init__(
        self, name: str, servers: tuple[str, ...], settings: RingClientSettings, store: RingSettings | None = None
    ) -> None:
        self._store = store or RingSettings()
        super().__init__(name, servers, settings, self._store.preloaded_keys, self._store.preloaded_names)
        self._closed: dict[str, None] = {}
        """The nodes without a connection."""
        self._members = first_ring(servers, self._store).members
        """The members on its latest map. Allocated tokens depend on the order in which nodes came and went."""

    # ------------------------------------------------------------ connections

    @property
    def disconnected(self) -> tuple[str, ...]:
        """The servers to which it has no connection."""
        return tuple(self._closed)

    @abstractmethod
    def _stop_using(self, server: str) -> None:
        """Put the node into `_closed` until there is a new connection."""

    @abstractmethod
    def _orphan(self, request: Request) -> None:
        """A request has timed out, but its answer may still come."""

    @abstractmethod
    def _orphan_count(self, server: str) -> int:
        """How many such answers the node owes."""

    def _close(self, server: str, error: str) -> None:
        """Requests on the connection are not repeated, because the driver takes no statement for idempotent."""
        self._stop_using(server)
        for request in [
            request for request in self._requests.values() if request.server == server and not request.is_change
        ]:
            self._fail(request, f"{error}: the connection to {server} was closed")

    # ------------------------------------------------------------ tries

    def _set_deadline(self, request: Request) -> None:
        if request.is_change:
            super()._set_deadline(request)
            return
        timeout = self._settings.request_timeout
        self._effects.append(SetTimer(f"deadline {request.sequence}", timeout, timeout + TIMER_TICK))

    def _try(self, request: Request) -> None:
        if request.is_change:
            super()._try(request)
        elif plan := self._query_plan(request):
            # The deadline comes before the end of the try.
            self._send(request, plan[0], self._settings.request_timeout + 2 * TIMER_TICK)
        elif request.tries:
            reason = f"AllNodesFailedException: {request.refusal}"
            self._keep_account(request, reason)
            self._fail(request, reason)
        else:
            self._end(request, Failed("NoNodeAvailableException: no node has an open connection"))

    def _query_plan(self, request: Request) -> list[str]:
        """The nodes that the request has not tried, the best first (DefaultLoadBalancingPolicy).

        The replicas lead. Of the first two, the one with fewer unanswered requests wins, which keeps nearly all away
        from a paused node. The driver compares them only if there are at least three.
        """
        if only := request.home or self._settings.coordinator:
            return [] if request.tries or only in self._closed else [only]
        nodes = [server for server in self._servers if server not in self._closed and server != request.server]
        self._turn += 1
        replicas = self._in_turn([node for node in self._replicas(request) if node in nodes])
        if len(replicas) > 2 and self._in_flight(replicas[0]) > self._in_flight(replicas[1]):
            replicas[0], replicas[1] = replicas[1], replicas[0]
        return replicas + self._in_turn([node for node in nodes if node not in replicas])

    def _replicas(self, request: Request) -> Owners:
        assert isinstance(request.message, ReadRequest | WriteRequest), "only reads and writes have a key"
        ring = _token_map(self._members, self._servers, self._store)
        self._members = ring.members
        return ring.homes(request.message.key, self._store.n)

    def _in_turn(self, nodes: list[str]) -> list[str]:
        """The driver shuffles the replicas. Machines have no random numbers, so here they take turns."""
        first = self._turn % len(nodes) if nodes else 0
        return nodes[first:] + nodes[:first]

    def _in_flight(self, server: str) -> int:
        """A request that has timed out still counts, until the node answers."""
        waiting = sum(request.server == server for request in self._requests.values())
        return waiting + self._orphan_count(server)

    # ------------------------------------------------------------ errors

    def _try_later(self, request: Request, source: str, response: RingResponse) -> None:
        """DefaultRetryPolicy: the first `UnavailableException` goes to the next node, and all else to the caller."""
        reason = response.reason
        if request.is_change:
            super()._try_later(request, source, response)
        elif source != request.server:
            return  # A duplicate of the first coordinator's answer.
        elif request.tries == 1 and response.error == UNAVAILABLE:
            request.refusal = reason
            self._try(request)
            if request.server != source:
                asked = describe_command(request.command)
                self._explain(rules.RETRY_AT_ONCE, request=asked, server=source, target=request.server, answer=reason)
        else:
            if response.status != "uncertain":
                self._keep_account(request, reason)
            self._fail(request, reason)

    def _give_up(self, request: Request) -> None:
        if request.is_change:
            super()._give_up(request)
            return
        self._orphan(request)
        request.given_up_on = (request.server,)
        self._fail(request, f"DriverTimeoutException: no answer from {request.server} in time")

    def _fail(self, request: Request, reason: str) -> None:
        """Even a write that was refused may still be stored, if the network has duplicated it."""
        self._end(request, Failed(reason) if request.is_read else Unknown(reason))
