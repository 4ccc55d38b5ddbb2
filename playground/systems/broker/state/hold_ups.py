"""Why a producer's writes wait although their partitions work."""

from collections.abc import Collection, Iterator, Mapping

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.replica import NEVER, LeaderState
from algorithms.broker.replication.throttling import rates_of
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from playground.health import HOPS, NEW_REPLICA, VERY_LONG, WHOLE, Bottleneck, Cause, Missing, Past, Reason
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
            elif throttled := _throttled_replicas(timeline, target, partition):
                found[shard] = Cause(Reason.THROTTLED_REPLICA, throttled)
    return found


def _throttled_replicas(timeline: Past, leader: str, partition: TopicPartition) -> tuple[Missing, ...]:
    """Return the new replicas of a reassignment at which the high watermark has stopped, because they are throttled."""
    servers = timeline.servers
    machine = servers.world.machine(leader, servers.service)
    if not isinstance(machine, BrokerMachine):
        return ()
    broker = machine.state
    replica = broker.replicas.get(partition)
    record = broker.image.partitions.get(partition)
    if replica is None or record is None or replica.leading is None or not replica.leading.delayed:
        return ()

    throttled = []
    for follower, progress in replica.leading.followers.items():
        is_awaited = progress.has_caught_up and follower not in replica.leading.in_sync_replicas
        if not is_awaited or progress.log_end_offset > replica.high_watermark or not servers.talk(leader, follower):
            continue
        has_quota = follower in record.adding and any(rates_of(record, broker.settings))
        if has_quota and broker.now - progress.last_caught_up >= timeline.slow_threshold:
            throttled.append(Missing(follower, NEW_REPLICA))
    return tuple(throttled)


def awaited_fetches(timeline: Past) -> Iterator[Bottleneck]:
    """Yield the links on which a leader has unacknowledged writes, and an in-sync follower is not fetching them."""
    servers = timeline.servers
    for node in servers.world.nodes.values():
        machine = node.machines.get(servers.service)
        if not isinstance(machine, BrokerMachine):
            continue
        for replica in machine.state.replicas.values():
            if replica.leading is not None and replica.leading.delayed:
                yield from _overdue_fetches(machine.state, replica.leading, timeline.slow_threshold)


def _overdue_fetches(broker: State, leading: LeaderState, slow_threshold: int) -> Iterator[Bottleneck]:
    """Yield a bottleneck for each in-sync follower of one partition whose fetch is overdue.

    Its delay is the least that explains an outage, so that a slow disk or link behind it takes precedence.
    """
    delay = VERY_LONG * slow_threshold // HOPS + 1
    longest_pause = broker.settings.replica_fetch_wait_max + slow_threshold
    for follower, progress in leading.followers.items():
        if follower not in leading.in_sync_replicas:
            continue
        if progress.last_fetch == NEVER:  # It adds the partition only to its next fetch.
            yield Bottleneck(Reason.FIRST_FETCH, (broker.name, follower), delay)
        elif broker.now - progress.last_fetch > longest_pause:
            yield Bottleneck(Reason.NOT_FETCHING, (broker.name, follower), delay, follower)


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
