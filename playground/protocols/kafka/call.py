"""One request of a real client, from its arrival to its reply. Each of Kafka's APIs is a subclass of `Call`."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from types import SimpleNamespace
from typing import Any, ClassVar, NamedTuple
from uuid import UUID

from algorithms.broker.errors import Error
from algorithms.broker.messages import Request, Response
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.units import MS
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.operations import REMEMBERED, Operations

BLANK = "", 0
"""The header of a message, which the gateway fills in."""
NO_BROKER = -1
CLUSTER_ID = "cluster-playground-01A"
"""Clients may read it as a UUID in base64, which has 22 characters."""
FIRST_UUID = int.from_bytes(b"playground") << 48
"""Topic ids count from 1 in the simulation. Clients get them added to this, because Kafka reserves the smallest."""
AUTHORIZED = {
    "topic": ("topic_authorized_operations", (3, 4, 5, 6, 7, 8, 10, 11)),
    "group": ("authorized_operations", (3, 6, 8, 10, 11)),
    "cluster": ("cluster_authorized_operations", (5, 7, 8, 9, 10, 11, 12)),
}
"""For each kind of resource: the field of replies, and the codes of its operations (AclOperation)."""


def uuid_of(topic_id: int) -> UUID | None:
    """A topic's id as clients know it (KIP-516)."""
    return None if topic_id == NO_TOPIC_ID else UUID(int=FIRST_UUID + topic_id)


def topic_id_of(uuid: UUID | None) -> int:
    """The reverse of `uuid_of`. For an id that a client has invented, it is a number that no topic has."""
    return NO_TOPIC_ID if uuid is None else uuid.int - FIRST_UUID


class Memory:
    """What clients have been told, and will name in later requests. The oldest entries are forgotten."""

    def __init__(self) -> None:
        self.topic_names: dict[int, str] = {}
        """By topic id. A client that names another id is sent to refresh its metadata."""
        self.promised: dict[tuple[str, str], None] = {}
        """The group and member id of new members that have not joined with that id yet (KIP-394)."""
        self.producer_epochs: dict[int, int] = {}
        """By producer id: the newest epoch that a transactional producer was given."""

    def note_topic(self, topic_id: int, name: str) -> None:
        """A client learns a topic's id."""
        _remember(self.topic_names, topic_id, name)

    def promise(self, group: str, member_id: str) -> None:
        """A new member learns its id."""
        _remember(self.promised, (group, member_id), None)

    def note_producer(self, producer_id: int, epoch: int) -> None:
        """A transactional producer learns its epoch."""
        _remember(self.producer_epochs, producer_id, max(epoch, self.producer_epochs.get(producer_id, epoch)))


def _remember(memory: dict[Any, Any], key: object, value: object) -> None:
    memory.pop(key, None)
    memory[key] = value
    if len(memory) > REMEMBERED:
        del memory[next(iter(memory))]


class Brokers:
    """The ids and ports of the brokers. Ids count from 1 in the order of the nodes, so `n2` is broker 2."""

    def __init__(self, nodes: tuple[str, ...], ports: Mapping[str, int]) -> None:
        self.ports = ports
        self._ids = {name: number for number, name in enumerate(nodes, 1)}

    def id_of(self, name: str) -> int:
        """The id of a broker; `NO_BROKER` for the empty name."""
        if name and name not in self._ids:
            for each in (*self.ports, name):
                self._ids.setdefault(each, len(self._ids) + 1)
        return self._ids.get(name, NO_BROKER)

    def name_of(self, broker_id: int) -> str:
        """The node of a broker; empty if there is none."""
        return next((name for name in self.ports if self.id_of(name) == broker_id), "")


class Context(NamedTuple):
    """What a call knows besides its request: `client_id` names its connection, which came to the IP address `host`."""

    client_id: str
    host: str
    now: int
    brokers: Brokers
    operations: Operations
    memory: Memory
    kafka_version: str
    date: int
    """`now` as a real date (Unix us); 0 if the gateway knows none."""

    def authorized(self, resource: str, is_asked: bool = True) -> Fields:
        """The field that says what the client may do with a topic, a group or the cluster, which is everything."""
        name, operations = AUTHORIZED[resource]
        return {name: sum(1 << operation for operation in operations)} if is_asked else {}

    def address(self, broker: str) -> Fields:
        """Where this client finds a broker."""
        host = broker if self.host in self.brokers.ports else self.host  # A simulated program knows nodes by name.
        return {"node_id": self.brokers.id_of(broker), "host": host, "port": self.brokers.ports[broker]}

    def leader(self, leader: str, epoch: int) -> Fields:
        """The leader that a refused client should try, without waiting for new metadata (KIP-951); empty if unknown."""
        return {"leader_id": self.brokers.id_of(leader), "leader_epoch": epoch} if leader in self.brokers.ports else {}

    def addresses(self, brokers: Iterable[str]) -> list[Fields]:
        """The address of each of these brokers that has a port, once."""
        return [self.address(name) for name in dict.fromkeys(brokers) if name in self.brokers.ports]


class Call[R: Response](ABC):
    """The translation of one request. `R` is what the simulated broker responds with."""

    key: ClassVar[int]
    versions: ClassVar[tuple[int, int]]
    """The oldest and the newest one that is served."""
    newest_of_2_3: ClassVar[int | None] = None
    """The newest version that is served as Kafka 2.3; None if the request is not served then."""
    refusal = ""
    """If set, the connection ends after the reply, and the person who runs the cluster reads this reason."""
    gap: tuple[str, str] | None = None
    """Set if it is refused for something that Kafka has: the name of that, and what a user can do instead."""
    ignored: tuple[str, ...] = ()
    """The settings that it has set, and that have no effect here."""
    is_repeatable = True
    """Whether it does no harm if the broker gets it twice."""
    longest_wait = 0
    """How long the broker may hold it back (us)."""
    usual_wait = 0
    """How long the broker holds it back when all is well (us)."""
    reply_delay = 0
    """How long the reply waits after the broker has responded (us)."""
    session_timeout = 0
    """The one that the client names in it (us)."""

    def __init__(self, body: SimpleNamespace, version: int, context: Context) -> None:
        self.body = body
        self.version = version
        self.context = context

    @abstractmethod
    def ask(self) -> Sequence[Request | R]:
        """The messages for the broker. In place of one that is refused at once stands its response."""

    def follow_up(self, responses: Sequence[R]) -> Sequence[Request | R]:
        """Further messages that depend on these responses; none if the reply can be made."""
        return ()

    @abstractmethod
    def answer(self, responses: Sequence[R]) -> Fields:
        """The reply, from a response to each of the last messages."""

    def own_errors(self) -> Iterable[Error]:
        """The errors in the reply that are in none of the last responses."""
        return ()

    def accepts(self, response: R) -> bool:
        """Whether the response counts. If not, the broker is asked again in a while."""
        return True

    def refused(self, is_retriable: bool) -> None:
        """A fault at the wire answers it with an error, in place of `ask`."""

    def repeated(self) -> None:
        """Its messages are sent once more."""

    def abandoned(self) -> None:
        """Its connection has ended before the reply."""


def microseconds(milliseconds: int) -> int:
    """A client's duration for the simulation; a negative one is 0."""
    return max(0, milliseconds) * MS


def by_partition(topics: Iterable[Any], name: str, partitions: str, index: str = "") -> dict[TopicPartition, Any]:
    """Flatten Kafka's list of topics with lists of partitions. The other arguments are the names of its fields; without
    an `index` the partitions are bare numbers. Of a partition that is listed twice, the last counts."""
    return {
        TopicPartition(getattr(topic, name), getattr(each, index) if index else each): each
        for topic in topics
        for each in getattr(topic, partitions)
    }


def by_topic(found: Mapping[TopicPartition, Any], name: str, partitions: str, index: str = "") -> list[Fields]:
    """The reverse of `by_partition`."""
    topics: dict[str, list[object]] = {}
    for each, fields in found.items():
        topics.setdefault(each.topic, []).append({index: each.partition, **fields} if index else each.partition)
    return [{name: topic, partitions: listed} for topic, listed in topics.items()]


USUAL = "name", "partitions", "partition_index"
"""What most APIs call the fields of those lists."""
