"""Why a producer's writes wait although their partitions work. Only the producer's own state shows that."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from algorithms.broker.client.machine import BrokerClient
from playground.status.causes import Cause, Reason
from playground.status.state import WHOLE, Past
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import client_of


def held_up_partitions(timeline: Past, leaders: Mapping[str, str], down: Collection[str]) -> dict[str, Cause]:
    """The partitions that are not `down`, and for which some producer has records that cannot get through."""
    servers = timeline.servers
    found: dict[str, Cause] = {}
    for name in servers.clients:
        client = client_of(servers.world, name, servers.service)
        if client is None or not client.producer.has_unfinished:
            continue
        waiting = dict.fromkeys(batch.partition for batch in client.producer.accumulator.unfinished)
        if not waiting and _lacks_topic(timeline, client):
            found[WHOLE] = Cause(Reason.NO_TOPIC)
        blocked = _blocked_brokers(client, down, has_tcp=servers.world.transport is not None)
        for partition in waiting:
            shard = write_partition(partition)
            target = client.session.leader(partition)
            if shard in down or shard not in leaders:
                continue
            if target != leaders[shard]:
                found[shard] = Cause(Reason.LEADER_UNKNOWN)
            elif target in blocked:
                found[shard] = Cause(Reason.BEHIND_STUCK_WRITE)
    return found


def _lacks_topic(timeline: Past, client: BrokerClient) -> bool:
    image = timeline.memory
    if image is None or not image.partitions:
        return True
    return not all(map(image.of_topic, client.session.unknown_topics))


def _blocked_brokers(client: BrokerClient, down: Collection[str], has_tcp: bool) -> list[str]:
    """The brokers that take no further write of this client, because earlier ones wait for partitions that are down.

    A broker reads a connection's next request only once it has answered the last. Without connections, it takes
    `max_in_flight` such writes to stop the producer.
    """
    requests = client.producer.sender.requests.values()
    stuck = [
        request.target for request in requests if any(write_partition(it.partition) in down for it in request.batches)
    ]
    limit = 1 if has_tcp else client.session.settings.max_in_flight
    return [broker for broker in stuck if stuck.count(broker) >= limit]
