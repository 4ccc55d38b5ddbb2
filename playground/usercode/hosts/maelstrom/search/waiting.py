"""Says who waits for what in a cluster that has stopped serving. Each sentence is a reading of one server."""

from collections.abc import Callable, Iterable, Iterator

from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.steps import Packet
from playground.usercode.hosts.maelstrom.search.values import changes, result_of

LONGEST_ATTRIBUTE = 30
MOST_ATTRIBUTES = 8
NO_RETRIES = (
    "No server ever set a timer, so lost messages are never retried. If your algorithm "
    "assumes reliable delivery, add --with faults=none."
)


class Standstill:
    """The run from the time `since`, when clients began to make requests of this `kind` in vain.

    `when` puts a time into words, such as "in step 3".
    """

    def __init__(self, cluster: Cluster, narrator: Narrator, since: int, kind: str, when: Callable[[int], str]):
        asks = (step for step in cluster.steps if step.at > since and step.request and step.request.kind == kind)
        self._last_asks = {step.node: step for step in asks}
        self._cluster = cluster
        self._narrator = narrator
        self._since = since
        self._when = when
        self._packets = sorted(cluster.links.packets(), key=_sent_at)

    def waits(self) -> Iterator[tuple[str, str]]:
        """Each server with its sentences, and then perhaps advice that concerns none."""
        for node in self._cluster.names:
            yield node, " ".join(filter(None, (self._answer(node), self._traffic(node), self._state(node))))
        if not self._cluster.longest_timer and not all(packet.deliveries for packet in self._packets):
            yield "", NO_RETRIES

    def _answer(self, node: str) -> str:
        """What has become of the request that it got last."""
        step = self._last_asks.get(node)
        if step is None or step.call is None:
            return f"{node} is {self._cluster.hosts[node].server.status.role or 'up'}."
        operation = next(one for one in self._cluster.clients.history.operations if one.invoked_at == step.at)
        asked = f"{step.client}'s {step.call.request}"
        if operation.ended is None:
            return f"{node} never responds to {asked}."
        return f"{node} responds to {asked}: {result_of(operation, self._cluster.plan.settings.workload)}."

    def _traffic(self, node: str) -> str:
        sent = [packet for packet in self._packets if packet.source == node]
        recent = [packet for packet in sent if packet.sent_at > self._since]
        got = _types(packet for packet in self._packets if packet.target == node and packet.sent_at > self._since)
        timer = "" if self._cluster.hosts[node].timers else ", and has no timer set"
        if recent:
            gets = f"{',' if timer else ' and'} receives {got or 'nothing'}"
            return f"It sends {_types(recent)} to {_targets(recent)}{gets}{timer}."
        activity = f"receives {got} but sends nothing" if got else "is waiting for a message"
        idle = f"It {activity}{timer}."
        last = [packet for packet in sent if packet.sent_at == sent[-1].sent_at]
        if not last:
            return idle
        fate = "" if any(packet.deliveries for packet in last) else ", which was lost"
        return f"{idle} It last sent {_types(last)} to {_targets(last)} {self._when(last[0].sent_at)}{fate}."

    def _state(self, node: str) -> str:
        latest = self._narrator.latest[node]
        attributes = changes(self._narrator.boots[node].after, latest.after)
        brief = [attribute for attribute in attributes if len(attribute) <= LONGEST_ATTRIBUTE][:MOST_ATTRIBUTES]
        return f"Its state is {', '.join(brief)}." if brief else ""


def _sent_at(packet: Packet) -> int:
    return packet.sent_at


def _types(packets: Iterable[Packet]) -> str:
    return join_with_and([*dict.fromkeys(packet.message.type_name for packet in packets)])


def _targets(packets: Iterable[Packet]) -> str:
    return join_with_and(sorted({packet.message.dest or packet.target for packet in packets}))
