"""The invariants of the active controller: what it may decide, on which knowledge, and when it may say so (KIP-631).

Each controller is compared only with its own log. So the invariants also hold where wiped disks rewrite the metadata.
"""

from collections.abc import Callable, Iterator
from typing import Protocol

from algorithms.broker.controller.active import is_catching_up
from algorithms.broker.errors import Error
from algorithms.broker.image import Image
from algorithms.broker.messages import (
    AllocateProducerIdsRequest,
    AllocateProducerIdsResponse,
    AlterPartitionRequest,
    AlterPartitionResponse,
    BrokerHeartbeatRequest,
    BrokerHeartbeatResponse,
    BrokerRegistrationRequest,
    BrokerRegistrationResponse,
    ElectLeadersRequest,
    Response,
)
from algorithms.broker.metadata import (
    MetadataRecord,
    MetadataRecords,
    PartitionRecord,
    ProducerIdsRecord,
    RegisterBrokerRecord,
    TopicRecord,
)
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Send, TimerFired
from algorithms.replicated.messages import Carried
from nodes.observation import Turn
from playground.checks import Held


class BrokenInTopic(Protocol):
    """Reports a finding like `Broken`, with its topic if it has one."""

    def __call__(self, node: str, what: str, source: str, topic: str = "") -> None: ...


Broken = Callable[[str, str, str], None]
"""Reports a finding: the node, what it has done, and the source of the rule."""
Changed = Callable[[Image, PartitionRecord, PartitionRecord], None]
"""Takes a committed change of a partition: the metadata after it, the record before, and the record after."""
FromBroker = AlterPartitionRequest | BrokerHeartbeatRequest | AllocateProducerIdsRequest

# ---------------------------------------------------------------- answers


def _decided(turn: Turn, state: State, disk: Held, response: Response) -> str | None:
    """A success comes from the active controller, and what it hands out is in the committed metadata."""
    if response.error is not Error.NONE:
        return None
    if not state.active.epoch:
        return "that its request has succeeded, but is not the active controller"
    if type(response) is BrokerRegistrationResponse and response.broker_epoch > state.image.offset:
        return f"that it has broker epoch {response.broker_epoch}, but that registration is not committed"
    if type(response) is AllocateProducerIdsResponse and response.first + response.count > state.image.next_producer_id:
        return f"that it has the producer ids from {response.first} on, but that block is not committed"
    return None


CLAIMS = dict.fromkeys(
    (BrokerRegistrationResponse, AllocateProducerIdsResponse, AlterPartitionResponse, BrokerHeartbeatResponse), _decided
)

# ---------------------------------------------------------------- decisions


class _Term:
    """What is known of one active controller."""

    __slots__ = ("deciding", "epoch", "heard", "image", "outdated")

    def __init__(self, state: State) -> None:
        self.epoch = state.active.epoch
        self.deciding = -1
        self.heard = dict.fromkeys(state.image.brokers, state.now)
        """By broker: when its last request arrived, or else when this controller became active (its local us)."""
        self.image = state.image.copy()
        """The metadata as far as they have been checked."""
        self.outdated: dict[tuple[str, int], tuple[TopicPartition, ...]] = {}
        """Requests that it must refuse, by client id and correlation id: for these partitions, or else as a whole."""


class Decisions:
    """Follows the active controllers of one service."""

    def __init__(self, broken: BrokenInTopic, changed: Changed) -> None:
        self._broken = broken
        self._changed = changed
        self._terms: dict[str, _Term] = {}
        self._may_be_unclean: set[TopicPartition] = set()
        """The partitions for which an administrator has asked for an unclean election."""
        self._crashed: dict[str, int] = {}
        """By broker: its latest incarnation that has registered without a clean shutdown before it."""
        self._latest: _Term | None = None

    @property
    def newest(self) -> Image | None:
        """The metadata of the latest controller; None if that has restarted since."""
        return self._latest.image if self._latest is not None else None

    def booted(self, name: str) -> None:
        if self._terms.pop(name, None) is self._latest:
            self._latest = None

    def turn(self, turn: Turn, state: State) -> None:
        """Check a turn after which the broker is the active controller."""
        term = self._terms.get(turn.node)
        if term is None or term.epoch != state.active.epoch:
            term = self._terms[turn.node] = _Term(state)
            if self._latest is None or self._latest.epoch < term.epoch:
                self._latest = term
        if term.deciding != state.active.deciding:
            term.deciding = state.active.deciding
            self._must_know_its_log(state)
        if term.image.offset != state.image.offset:
            self._follow(term, state)
        if term.outdated:
            self._must_refuse(turn, term)
        if type(turn.event) is TimerFired and turn.event.name == "controller":
            self._must_watch_brokers(term, state)

    def _must_watch_brokers(self, term: _Term, state: State) -> None:
        """Every broker that is not fenced has a session. It is fenced when that expires, unless a decision is due."""
        leading = state.raft.leading
        is_free = leading is not None and leading.transfer is None and not state.active.deciding
        is_free = is_free and not is_catching_up(state)
        for name in (name for name, broker in state.image.brokers.items() if not broker.is_fenced):
            if name not in state.active.contact:
                self._broken(state.name, f"has no session for {name}, so it would not notice its failure", "KIP-631")
            elif is_free and state.now - term.heard.get(name, state.now) > state.settings.broker_session_timeout:
                self._broken(state.name, f"does not fence {name}, though its session has expired", "KIP-631")

    def _must_know_its_log(self, state: State) -> None:
        for index in range(state.raft.last_applied + 1, state.raft.log.last_index + 1):
            if index != state.active.deciding and _records_at(state, index):
                what = f"acts as the controller, but has not applied entry {index} of its metadata log"
                self._broken(state.name, what, "KIP-631")

    def _follow(self, term: _Term, state: State) -> None:
        image = term.image
        if image.offset + 1 < state.raft.log.first_index:
            term.image = state.image.copy()
            return
        for index in range(image.offset + 1, state.image.offset + 1):
            changes: list[tuple[PartitionRecord, PartitionRecord]] = []
            for record in _records_at(state, index):
                for what in self._wrong_record(state, image, record):
                    topic = record.partition.topic if type(record) is PartitionRecord else ""
                    self._broken(state.name, what, "KIP-631", topic)
                if type(record) is PartitionRecord and record.partition in image.partitions:
                    changes.append((image.partitions[record.partition], record))
                image.apply(record, index)
            for entry in image.partitions.values():
                if wrong := _wrong_partition(image, entry) or self._wrongly_eligible(image, entry, index):
                    self._broken(
                        state.name, f"commits metadata in which {write_partition(entry.partition)} {wrong}", "KIP-631"
                    )
            for before, after in changes:
                self._changed(image, before, after)

    def _wrong_record(self, state: State, image: Image, record: MetadataRecord) -> Iterator[str]:
        """`image` is the one before the record."""
        match record:
            case PartitionRecord(partition) if partition in image.partitions:
                before = image.partitions[partition]
                yield from _wrong_change(before, record)
                is_allowed = _allows_unclean(state, image, partition) or partition in self._may_be_unclean
                if _is_unclean(before, record) and not is_allowed:
                    where = write_partition(partition)
                    yield f"elects {record.leader} for {where}, though it is neither in sync nor eligible"
            case RegisterBrokerRecord(broker, incarnation) if broker in image.brokers:
                if incarnation <= image.brokers[broker].incarnation:
                    yield f"registers incarnation {incarnation} of {broker}, which is not newer than the one it knows"
            case TopicRecord(topic) if topic not in image.topics and record.topic_id < image.next_topic_id:
                yield f"creates {topic} with the id of an earlier topic"
            case ProducerIdsRecord(_, following) if following <= image.next_producer_id:
                yield f"hands out the producer ids below {following} again"

    def _wrongly_eligible(self, image: Image, record: PartitionRecord, index: int) -> str:
        for name in record.eligible_leader_replicas:
            known = image.brokers[name]
            if known.broker_epoch == index and self._crashed.get(name) == known.incarnation:
                return f"keeps {name} eligible to lead, though a crash may have shortened its log"
        return ""

    # ------------------------------------------------------------ requests

    def asked_to_elect(self, turn: Turn, state: State, request: ElectLeadersRequest) -> None:
        if request.unclean:
            self._may_be_unclean.add(request.partition)

    def asked_to_register(self, turn: Turn, state: State, request: BrokerRegistrationRequest) -> None:
        if turn.node in self._terms:
            self._terms[turn.node].heard[request.broker] = state.now
        if not request.is_clean:
            self._crashed[request.broker] = request.incarnation

    def asked_by_a_broker(self, turn: Turn, state: State, request: FromBroker) -> None:
        """Epochs only grow, so a request that names an older one on arrival can never be accepted."""
        term = self._terms.get(turn.node)
        if term is None or term.epoch != state.active.epoch:
            return
        term.heard[request.broker] = state.now
        image = term.image
        key = (request.client_id, request.correlation_id)
        if request.broker in image.brokers and request.broker_epoch < image.brokers[request.broker].broker_epoch:
            term.outdated[key] = ()
        elif type(request) is AlterPartitionRequest:
            known = ((alteration, image.partitions.get(alteration.partition)) for alteration in request.partitions)
            if late := tuple(
                asked.partition
                for asked, record in known
                if record is not None
                and (asked.topic_id, asked.partition_epoch)
                < (image.topic_id(asked.partition.topic), record.partition_epoch)
            ):
                term.outdated[key] = late

    def _must_refuse(self, turn: Turn, term: _Term) -> None:
        for effect in turn.effects:
            if type(effect) is not Send or not isinstance(response := effect.message, Response):
                continue
            late = term.outdated.pop((response.client_id, response.correlation_id), None)
            if late is None or type(response) not in CLAIMS or response.error is not Error.NONE:
                continue
            if not late:
                self._broken(turn.node, f"accepts a request that {effect.target} sent before it restarted", "KIP-631")
            for result in response.partitions if type(response) is AlterPartitionResponse else ():
                if result.partition in late and result.error is Error.NONE:
                    where = write_partition(result.partition)
                    what = f"accepts an ISR change for {where} that is based on outdated metadata"
                    self._broken(turn.node, what, "KIP-497")


def _records_at(state: State, index: int) -> tuple[MetadataRecord, ...]:
    payload = state.raft.log.entry(index).payload
    return payload.record.records if type(payload) is Carried and type(payload.record) is MetadataRecords else ()


def _allows_unclean(state: State, image: Image, partition: TopicPartition) -> bool:
    own = image.topics[partition.topic].config.unclean_leader_election_enable
    return state.settings.unclean_leader_election_enable if own is None else own


def _is_unclean(before: PartitionRecord, after: PartitionRecord) -> bool:
    """The replica whose joining completes a move may lead at once."""
    fit = ("", before.last_known_leader, *before.in_sync_replicas, *before.eligible_leader_replicas)
    return after.leader not in fit and before.leader not in before.removing


def _wrong_change(before: PartitionRecord, after: PartitionRecord) -> Iterator[str]:
    partition = after.partition
    if after.partition_epoch <= before.partition_epoch:
        yield f"changes {write_partition(partition)} without a new partition epoch"
    if after.leader_epoch < before.leader_epoch + (after.leader != before.leader):
        yield f"changes the leader of {write_partition(partition)} without a new leader epoch"
    removed = [replica for replica in before.replicas if replica not in after.replicas and replica not in before.adding]
    if removed and len(after.in_sync_replicas) < len(after.replicas):
        where = write_partition(partition)
        yield f"removes {removed[0]} from the replicas of {where} before all the new replicas are in sync"


def _wrong_partition(image: Image, record: PartitionRecord) -> str:
    """What holds between two decisions. The last in-sync replica stays in the set while it is down."""
    in_sync = record.in_sync_replicas
    leader = record.leader
    for name in (*in_sync, *record.eligible_leader_replicas):
        if name not in record.replicas:
            return f"may be led by {name}, which is not one of its replicas"
        if image.is_active(name):
            if not leader:
                return f"has no leader, though {name} could lead it"
        elif name in in_sync and (leader or len(in_sync) > 1):
            return f"has {name} in its ISR, though that broker is fenced or shutting down"
    return f"is led by {leader}, which is not in sync" if leader and leader not in in_sync else ""
