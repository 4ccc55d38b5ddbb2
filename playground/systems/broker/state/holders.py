"""Who holds the replicas of the users' partitions, who leads them, and which consumer reads them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from algorithms.broker.client.consumer import Consumer
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicPartition, write_partition
from nodes.observation import Turn
from playground.health import Held, Holders, Holding
from playground.systems.broker.lookup import client_of, has_restarted
from playground.systems.broker.state.partitions import PartitionState

if TYPE_CHECKING:
    from playground.cluster import Session

Records = Mapping[str, PartitionRecord]


class BrokerHolders(Holders):
    """Internal topics are left out. Of consumers, only simulated ones can be seen."""

    data = Held.REPLICAS

    def __init__(self, session: Session, service: str) -> None:
        self._timeline = session.timelines[service]
        self._servers = self._timeline.servers
        self._offset = -1
        """Of the metadata that it has seen last."""
        self._consumers: dict[str, tuple[str, list[TopicPartition]] | None] = dict.fromkeys(self._servers.clients)
        """By client: its group, and what it read after its last turn."""
        self._topics: dict[str, set[str]] = {}
        """By group: the topics that it has read."""

    def notices(self, turn: Turn) -> bool:
        if turn.node not in self._consumers:
            image = self._timeline.memory
            is_new = image is not None and image.offset != self._offset
            if is_new:
                self._offset = image.offset
            return is_new
        consumer = self._consumer_on(turn.node)
        mark = (consumer.group, consumer.reading()) if consumer else None
        if mark == self._consumers[turn.node]:
            return False
        self._consumers[turn.node] = mark
        if consumer is not None:
            self._topics.setdefault(consumer.group, set()).update(partition.topic for partition in consumer.reading())
        return True

    def _consumer_on(self, name: str) -> Consumer | None:
        client = client_of(self._servers.world, name, self._servers.service)
        return client.consumer if client is not None and client.consumer.group and client.consumer.state_word else None

    def holdings(self) -> Iterator[Holding]:
        state = PartitionState(self._timeline)
        records = {write_partition(record.partition): record for record in state.partitions}
        if not records:
            return
        holding = {name for record in state.partitions for name in record.replicas}
        registered = (name for name in state.world.names if name in state.image.brokers)
        brokers = [name for name in registered if name in holding or state.image.is_active(name)]
        down = tuple(name for name in brokers if not state.servers.runs(name))
        leaders = {
            item: (record.leader,) if state.servers.runs(record.leader) else () for item, record in records.items()
        }
        unpreferred = sum(leaders[item] not in ((), record.replicas[:1]) for item, record in records.items())
        leading = Holding.of(Held.LEADERS, brokers, leaders, down=down, unpreferred=unpreferred)
        topic_ids = {item: state.image.topics[record.partition.topic].topic_id for item, record in records.items()}
        for ownership in (_replicas(records, brokers, down), leading, *self._groups(records)):
            yield ownership._replace(layout=topic_ids)

    def with_new_items(self, earlier: Holding, now: Holding) -> Holding:
        """A topic that has only the name of a deleted one has taken nothing over from it."""
        old_ids = earlier.layout or {}
        new_ids = now.layout or {}
        namesakes = {item for item in old_ids.keys() & new_ids.keys() if old_ids[item] != new_ids[item]}
        kept = {item: nodes for item, nodes in earlier.holders.items() if item not in namesakes}
        return earlier._replace(holders=kept) if namesakes else earlier

    def _groups(self, records: Records) -> Iterator[Holding]:
        groups: dict[str, dict[str, Consumer]] = {}
        for name in filter(self._servers.runs, self._servers.clients):
            if (consumer := self._consumer_on(name)) is not None:
                groups.setdefault(consumer.group, {})[name] = consumer
        stopped = {name: mark[0] for name, mark in self._consumers.items() if mark and not self._servers.runs(name)}
        for group in dict.fromkeys((*groups, *stopped.values())):
            members = groups.get(group, {})
            down = tuple(name for name, own in stopped.items() if own == group)
            # A member that has been dropped may not know it yet, so the newest generation has the last word.
            oldest_first = sorted(members.items(), key=lambda pair: pair[1].generation)
            readers = {key: (name,) for name, consumer in oldest_first for key in consumer.reading()}
            topics = {*self._topics.get(group, ()), *(key.topic for key in readers)}
            wanted = {item: record.partition for item, record in records.items() if record.partition.topic in topics}
            if wanted:
                holders = {item: readers.get(key, ()) for item, key in wanted.items()}
                names = [name for name in self._servers.clients if name in members or name in down]
                widest = self._widest_topic(members, wanted.values())
                yield Holding.of(Held.PARTITIONS, names, holders, group=group, down=down, widest_topic=widest)

    def _widest_topic(self, members: Collection[str], partitions: Iterable[TopicPartition]) -> int:
        """See `Shares.widest_topic`."""
        sizes = Counter(partition.topic for partition in partitions)
        if len(sizes) < 2 or not all(map(self._asks_for_ranges, members)):
            return 0
        return max(sizes.values())

    def _asks_for_ranges(self, member: str) -> bool:
        client = client_of(self._servers.world, member, self._servers.service)
        assert client is not None, "A member of a group runs a client."
        settings = client.session.settings
        if settings.group_protocol == "consumer":
            return settings.group_remote_assignor == "range"
        return settings.partition_assignment_strategy == "range"

    def lacking(self, among: Collection[str] | None = None) -> Iterator[tuple[str, str]]:
        """Unlike Kafka's metric, this does not wait until the controller has noticed that a broker is gone."""
        state = PartitionState(self._timeline)
        known = (broker for name, broker in state.states.items() if name in state.image.brokers)
        away = {*state.gone, *(broker.name for broker in known if has_restarted(broker, state.image))}
        for record in state.partitions:
            good = [name for name in record.in_sync_replicas if name not in away]
            if len(good) < len(wanted := _without(record, record.adding)):
                yield from ((write_partition(record.partition), name) for name in wanted if name not in good)

    def workers_behind(self, server: str, is_read: bool) -> Collection[str]:
        """The partition's leader, which answers the client."""
        return (server,)


def _replicas(records: Records, brokers: Sequence[str], down: tuple[str, ...]) -> Holding:
    holders = {item: _without(record, record.adding) for item, record in records.items()}
    holding = Holding.of(Held.REPLICAS, brokers, holders, down=down)
    if not any(record.adding or record.removing for record in records.values()):
        return holding
    coming = {item: _without(record, record.removing) for item, record in records.items()}
    # A replica that has caught up is still not a holder while its reassignment waits for another one.
    absent = {(item, name) for item, record in records.items() for name in record.adding}
    return holding._replace(coming=coming, absent=absent)


def _without(record: PartitionRecord, names: Collection[str]) -> tuple[str, ...]:
    return tuple(name for name in record.replicas if name not in names)
