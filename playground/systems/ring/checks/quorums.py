"""Checks that every quorum consists of R or W different home nodes of the key, or of stand-ins that each keep a hint
for a different home node.

The coordinator's own count is not believed. Requests and answers are taken from the messages, and the home nodes from
the table that the coordinator had when it reported success (Dynamo 4.5, 4.6).
"""

from algorithms.machine import Event, Received, TimerFired, counted
from algorithms.ring.messages import Fetched, ReadRequest, RingResponse, Store, Stored, WriteRequest
from nodes.observation import Turn
from playground.checks import CheckResult, Findings
from playground.systems.ring.checks.evidence import Evidence

DISTINCT_REPLICAS = "distinct-replicas"
OPEN = 10_000
"""The number of operations whose answers are remembered. Older ones have ended long ago."""


class Quorums:
    """Collects the replicas' answers to coordinators, and the coordinators' answers to clients."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self.found = Findings(evidence.world)
        self.count = 0
        self._heard: dict[tuple[str, int], tuple[str, ...]] = {}
        """By coordinator and operation: the nodes that have answered. Keyframes share tuples, but copy each dict."""
        self._stand_ins: dict[tuple[str, int], tuple[tuple[str, str], ...]] = {}
        """By coordinator and operation: the home node for which each stand-in received a hint."""
        self._behind: dict[tuple[str, int], tuple[str, ...]] = {}
        """By client and request: the nodes on whose answers the latest report of success rests."""

    def responders_for(self, response: RingResponse) -> tuple[str, ...]:
        """The nodes that had answered when the coordinator sent this; empty if that is no longer known."""
        return tuple(sorted(self._behind.get((response.client_id, response.sequence), ())))

    def on_replica_response(self, node: str, source: str, message: Stored | Fetched) -> None:
        """A coordinator receives an answer from a replica."""
        heard = self._heard.get((node, message.operation), ())
        if source not in heard:
            _keep(self._heard, (node, message.operation), (*heard, source))

    def hinted(self, node: str, target: str, message: Store) -> None:
        """A coordinator sends a hint to a stand-in."""
        earlier = self._stand_ins.get((node, message.operation), ())
        _keep(self._stand_ins, (node, message.operation), (*earlier, (target, message.hint_for)))

    def on_response_sent(self, turn: Turn, response: RingResponse) -> None:
        """A coordinator reports success. The event that caused this identifies the operation."""
        operation = _operation(turn.event)
        asking = self.evidence.ledger.asking(response)
        if asking is None or operation is None:
            return
        self.count += 1
        heard = self._heard.get((turn.node, operation), ())
        self._behind.pop((response.client_id, response.sequence), None)
        _keep(self._behind, (response.client_id, response.sequence), heard)
        stand_ins = (
            dict(self._stand_ins.get((turn.node, operation), ())) if self.evidence.settings.sloppy_quorum else {}
        )
        quorum = self.evidence.ledger.quorum(asking.request.quorum)
        is_write = isinstance(asking.request, WriteRequest)
        homes = self.evidence.tables.homes_for(turn.node, asking.key, quorum.n)
        wanted = min(quorum.w if is_write else quorum.r, len(homes))
        have = _written_on(homes, heard, stand_ins) if is_write else self._read_from(homes, heard)
        if have < wanted:
            self.found.add(DISTINCT_REPLICAS, _sentence(turn.node, asking.request, have, wanted), (turn.node, *heard))

    def _read_from(self, homes: tuple[str, ...], heard: tuple[str, ...]) -> int:
        """The number of home nodes that were read. With sloppy quorums, another node may answer for each silent one."""
        others = sum(node not in homes for node in heard) if self.evidence.settings.sloppy_quorum else 0
        return min(len(homes), sum(node in homes for node in heard) + others)

    def result(self) -> CheckResult:
        """The verdict so far."""
        size = f"{counted(self.count, 'request')} completed, each confirmed by R or W different replicas"
        return self.found.result(DISTINCT_REPLICAS, size)


def _keep[Value](books: dict[tuple[str, int], Value], name: tuple[str, int], value: Value) -> None:
    books[name] = value
    if len(books) > OPEN:
        del books[next(iter(books))]


def _operation(event: Event) -> int | None:
    """The coordinator's number of the request that this event completes."""
    if type(event) is Received and (type(event.message) is Stored or type(event.message) is Fetched):
        return event.message.operation
    if type(event) is TimerFired and event.name.startswith("op "):
        return int(event.name.removeprefix("op "))
    return None


def _written_on(homes: tuple[str, ...], heard: tuple[str, ...], stand_ins: dict[str, str]) -> int:
    """The number of home nodes that have the write, or for which another node keeps it. A home node vouches only for
    itself: with a hint for another one as well, there is still one disk."""
    stood_for = [stand_ins.get(node) for node in heard if node not in homes]
    return sum(home in heard or home in stood_for for home in homes)


def _sentence(coordinator: str, request: ReadRequest | WriteRequest, have: int, wanted: int) -> str:
    what, letter = ("write", "W") if isinstance(request, WriteRequest) else ("read", "R")
    return (
        f"{coordinator} acknowledged {request.client_id}'s {what} of {request.key} after hearing from "
        f"{counted(have, 'replica')}, but {letter} is {wanted}"
    )
