"""Where real consumers are in their partitions, as far as their fetches show it.

A simulated consumer can be asked for its positions. A real one may pause, seek or exit unseen, so it only counts as a
reader for as long as it keeps fetching.

With real consumers, these checks fail only in these cases:

- `unseen`: consumers have fetched a partition from offset 0 to its end, and a record was in none of the replies.
- `no-stalled-reader`: a connection keeps fetching for over a minute and gets nothing, while a reachable leader has
  records for it, and no outdated metadata can keep it from that leader.
- `one-owner-a-generation`: the group's leader assigns a partition to two members.
- `no-orphaned-partition`: the group's leader leaves a partition unassigned for five minutes (Kafka's
  `metadata.max.age.ms`) plus a session timeout.
"""

from typing import NamedTuple

from algorithms.broker.messages import FetchRequest, FetchResponse
from algorithms.broker.messages.external import ExternalFetchedPartition, ExternalFetchPartition
from algorithms.machine import Answer, Received, Send
from nodes.observation import Observation, Turn
from playground.systems.broker.checks.retained import Log

SILENCE = 5_000_000
"""How long after its fetch was due a consumer that sends no other is taken to have stopped (us)."""


class Fetching(NamedTuple):
    """The latest fetch of a connection, which the client node `node` has sent to `broker` at `at`.

    None of its fetches has brought records `since`. Both are true time (us).
    """

    node: str
    broker: str
    request: FetchRequest
    at: int
    since: int


class RealConsumers:
    """Follows the fetches that the gateways among `clients` send to one service."""

    def __init__(self, service: str, clients: tuple[str, ...]) -> None:
        self._service = service
        self._clients = clients
        self._fetching: dict[str, Fetching] = {}
        self.reached: dict[Log, int] = {}
        """The offset up to which they have fetched each log, from 0 on and without leaving out any part of it."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn or seen.node not in self._clients or seen.service != self._service:
            return
        for effect in seen.effects:
            if type(effect) is Send and type(request := effect.message) is FetchRequest:
                if request.partitions and type(request.partitions[0]) is ExternalFetchPartition:
                    earlier = self._fetching.get(request.client_id)
                    since = earlier.since if earlier else seen.at
                    self._fetching[request.client_id] = Fetching(seen.node, effect.target, request, seen.at, since)
            elif type(effect) is Answer and type(seen.event) is Received:
                self._passed_on(seen.event.message)

    def _passed_on(self, response: object) -> None:
        if not isinstance(response, FetchResponse) or response.client_id not in self._fetching:
            return
        request = self._fetching[response.client_id].request
        found = [
            partition
            for partition in response.partitions
            if partition.batches and isinstance(partition, ExternalFetchedPartition)
        ]
        if request.correlation_id != response.correlation_id or not found:
            return
        del self._fetching[response.client_id]
        offsets = {entry.partition: entry.fetch_offset for entry in request.partitions}
        for entry in found:
            log = entry.partition, entry.topic_id
            if offsets[entry.partition] <= self.reached.get(log, 0) < entry.batches[-1].next_offset:
                self.reached[log] = entry.batches[-1].next_offset

    def waiting(self, now: int) -> list[Fetching]:
        """The connections that have asked again and again, and got no records."""
        self._fetching = {
            name: fetch for name, fetch in self._fetching.items() if now <= fetch.at + fetch.request.max_wait + SILENCE
        }
        return [fetch for fetch in self._fetching.values() if fetch.at - fetch.since > SILENCE]
