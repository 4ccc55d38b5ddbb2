"""The checker finds a planted bug for every check of brokers, and no violation in an undisturbed cluster."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import CommitOffsets, Consumed, Poll, Polled
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.messages import AlterPartitionRequest, FetchRequest
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Effect, Note, Received, Send, TimerFired
from nodes.observation import Turn
from nodes.world import World
from playground.checks.log_anomalies import NAMES as OF_HISTORIES
from playground.cluster.session import Session
from playground.model.spec import ServiceSpec, Spec
from playground.systems.broker.checks import NAMES, BrokerChecker
from playground.systems.broker.lookup import brokers, client_of, group_and_coordinator

pytestmark = pytest.mark.slow

SECOND = 1_000_000
ORDERS = TopicPartition("orders", 0)


class Watched:
    """A cluster with a topic, ten records and a group of two, and its checker."""

    def __init__(self) -> None:
        service = ServiceSpec("broker", "broker", BrokerSettings(), BrokerClientSettings(metadata_max_age=SECOND))
        self.session = Session(Spec(clients=("c1", "c2", "c3"), services=(service,)), 1)
        self.world: World = self.session.world
        self.checker = BrokerChecker(self.world, "broker", BrokerSettings(), ("c1", "c2", "c3"))
        self.world.add_observer(self.checker.observe)
        self.session.run_until(SECOND)
        self.session.do("topic create orders --partitions 2 --replicas 3")
        self.session.run_until(2 * SECOND)
        for number in range(10):
            self.session.do(f"produce orders k{number} v{number}")
        self.session.do("group g add c2 orders")
        self.session.do("group g add c3 orders")
        self.session.run_until(6 * SECOND)
        self.checker.look(self.world)

    def replicas(self) -> list[Replica]:
        """The replicas of `orders-0`, the leader's first."""
        found = [each.replicas[ORDERS] for each in brokers(self.world, "broker").values() if ORDERS in each.replicas]
        return sorted(found, key=lambda replica: replica.leading is None)

    def turn(self, node: str, *effects: Effect) -> None:
        """Show the checker a turn of this node with these effects only."""
        self.checker.observe(Turn(self.world.now, node, "broker", TimerFired("nothing"), effects))

    def broken(self) -> list[str]:
        """The failed checks, except those of histories."""
        results = self.checker.results(self.world)
        return [each.name for each in results if each.verdict == "fail" and each.name not in OF_HISTORIES]


def holder(watched: Watched, replica: Replica) -> str:
    """The broker that has this replica."""
    states = brokers(watched.world, "broker").items()
    return next(name for name, state in states if state.replicas.get(ORDERS) is replica)


def two_leaders(watched: Watched) -> None:
    leader, follower = watched.replicas()[:2]
    follower.leading, follower.leader_epoch = leader.leading, leader.leader_epoch
    follower.high_watermark -= 1
    watched.turn(holder(watched, follower))


def two_controllers(watched: Watched) -> None:
    states = list(brokers(watched.world, "broker").values())
    active = next(each for each in states if each.active.epoch)
    other = next(each for each in states if not each.active.epoch)
    other.active.epoch = active.active.epoch
    watched.turn(active.name)
    watched.turn(other.name)


def a_high_watermark_that_goes_back(watched: Watched) -> None:
    leader = watched.replicas()[0]
    leader.high_watermark -= 1
    watched.turn(holder(watched, leader))


def a_high_watermark_past_the_end(watched: Watched) -> None:
    leader = watched.replicas()[0]
    leader.high_watermark = leader.log.end_offset + 5
    watched.turn(holder(watched, leader))


def a_gap_in_the_offsets(watched: Watched) -> None:
    for replica in watched.replicas():
        log = replica.log
        log.append(RecordBatch((KeyValue("k", "gap"),), log.end_offset + 3, 0), False)
        replica.high_watermark = log.end_offset


def a_record_that_differs_between_replicas(watched: Watched) -> None:
    leader, follower = watched.replicas()[:2]
    for replica, value in ((leader, "one"), (follower, "another")):
        replica.log.append(RecordBatch((KeyValue("k", value),), replica.log.end_offset, 0), False)
        replica.high_watermark = replica.log.end_offset


def a_lagging_follower_that_joins_the_isr(watched: Watched, repeated: bool = False) -> None:
    for _ in range(2):
        watched.session.run_until(watched.world.now + 4 * SECOND)
        watched.checker.look(watched.world)
    leader, name = watched.replicas()[0], holder(watched, watched.replicas()[0])
    assert leader.leading is not None
    late = next(iter(leader.leading.followers))
    leader.leading.followers[late].log_end_offset = 0
    leader.leading.in_sync_replicas = (name,)
    alteration = PartitionAlteration(ORDERS, leader.leader_epoch, leader.leading.partition_epoch, (name, late))
    fetch = Received(late, FetchRequest("", 0, late, 0, 0, 0, 0, False, "", ()))
    event = TimerFired("controller 0") if repeated else fetch
    request = Send("n1", AlterPartitionRequest("", 0, name, 0, (alteration,)))
    watched.checker.observe(Turn(watched.world.now, name, "broker", event, (request,)))


def two_owners(watched: Watched) -> None:
    one, other = (client_of(watched.world, name, "broker") for name in ("c2", "c3"))
    assert one is not None
    assert other is not None
    other.consumer._fetcher.positions.update(one.consumer._fetcher.positions)


def a_partition_that_the_leader_forgets(watched: Watched) -> None:
    found = group_and_coordinator(watched.world, "broker", "g")
    assert found is not None
    next(iter(found[0].members.values())).assignment = ()
    watched.session.run_until(watched.world.now + SECOND)
    watched.checker.look(watched.world)
    watched.session.run_until(watched.world.now + 8 * SECOND)


def a_consumer_that_does_not_fetch(watched: Watched) -> None:
    for name in ("c2", "c3"):
        client = client_of(watched.world, name, "broker")
        assert client is not None
        client.consumer._fetcher.fetch = lambda: None  # type: ignore[method-assign]
    for value in ("what the last fetch brings", "what no fetch brings"):
        watched.session.do(f'produce orders k "{value}"')
        watched.session.run_until(watched.world.now + SECOND)
    watched.checker.look(watched.world)
    watched.session.run_until(watched.world.now + 8 * SECOND)


def an_offset_that_goes_back(watched: Watched) -> None:
    found = group_and_coordinator(watched.world, "broker", "g")
    assert found is not None
    group, coordinator = found
    partition = next(iter(group.offsets))
    known = group.offsets[partition]
    group.offsets[partition] = msgspec.structs.replace(known, offset=known.offset - 1)
    watched.turn(coordinator)


def a_record_from_above_the_high_watermark(watched: Watched) -> None:
    polled = Polled((Consumed(ORDERS, 99, "k", "ghost"),), 1, (ORDERS,), (ORDERS,))
    watched.turn("c2", Answer(-5, polled))


def a_follower_that_cuts_off_too_much(watched: Watched) -> None:
    follower = watched.replicas()[1]
    cut = follower.log.truncate(follower.log.end_offset - 1)
    assert cut is not None
    watched.turn(holder(watched, follower), cut, Note("truncates orders-0 for no reason", "a planted bug"))


def retention_of_new_records(watched: Watched) -> None:
    leader = watched.replicas()[0]
    watched.turn(holder(watched, leader), leader.log.restart_at(leader.log.end_offset))


def compaction_without_a_last_record(watched: Watched) -> None:
    leader = watched.replicas()[0]
    watched.turn(holder(watched, leader), leader.log.replace(leader.log.batches[1:]))


def a_transaction_without_a_coordinator(watched: Watched) -> None:
    leader = watched.replicas()[0]
    names = {"producer_id": 99, "producer_epoch": 3, "is_transactional": True}
    leader.producers.take(RecordBatch((KeyValue("k", "x"),), leader.log.end_offset, 0, **names), 0)  # type: ignore[arg-type]


BUGS: dict[str, list[Callable[[Watched], None]]] = {
    "one-leader-an-epoch": [two_leaders],
    "one-controller-an-epoch": [two_controllers],
    "high-watermark": [a_high_watermark_that_goes_back, a_high_watermark_past_the_end],
    "contiguous-offsets": [a_gap_in_the_offsets],
    "equal-replicas": [a_record_that_differs_between_replicas],
    "in-sync-when-joined": [a_lagging_follower_that_joins_the_isr],
    "no-stalled-reader": [a_consumer_that_does_not_fetch],
    "one-owner-a-generation": [two_owners],
    "no-orphaned-partition": [a_partition_that_the_leader_forgets],
    "committed-offsets": [an_offset_that_goes_back],
    "committed-reads": [a_record_from_above_the_high_watermark],
    "committed-stays": [
        a_follower_that_cuts_off_too_much,
        retention_of_new_records,
        compaction_without_a_last_record,
    ],
    "hanging-transaction": [a_transaction_without_a_coordinator],
}


def test_an_undisturbed_cluster_passes_every_check() -> None:
    watched = Watched()
    assert [(each.name, each.detail) for each in watched.checker.results(watched.world) if each.verdict != "pass"] == []


@pytest.mark.parametrize(("name", "bug"), [(name, bug) for name, bugs in BUGS.items() for bug in bugs])
def test_a_planted_bug_is_found(name: str, bug: Callable[[Watched], None]) -> None:
    watched = Watched()
    bug(watched)
    assert name in watched.broken()


def test_every_check_has_a_bug_that_it_finds() -> None:
    """The bugs for checks of histories are in test_broker_anomalies and test_coordination."""
    assert set(NAMES) == {*BUGS, *OF_HISTORIES, "processed-once"}


def test_a_follower_may_lag_by_the_time_that_the_request_for_it_is_repeated() -> None:
    watched = Watched()
    a_lagging_follower_that_joins_the_isr(watched, repeated=True)
    assert watched.broken() == []


def test_a_record_that_vanishes_from_every_log_is_a_lost_write() -> None:
    watched = Watched()
    for replica in watched.replicas():
        replica.log.truncate(replica.log.end_offset - 1)
        replica.high_watermark = replica.log.end_offset
    results = {each.name: each for each in watched.checker.results(watched.world)}
    assert results["lost-write"].verdict == "fail"
    assert "but is not in the log" in results["lost-write"].detail


def test_a_record_that_is_in_a_log_twice_is_a_duplicate() -> None:
    watched = Watched()
    for replica in watched.replicas():
        log: PartitionLog = replica.log
        again = msgspec.structs.replace(log.batches[0], base_offset=log.end_offset)
        log.append(again, False)
        replica.high_watermark = log.end_offset
    results = {each.name: each.verdict for each in watched.checker.results(watched.world)}
    assert results["duplicate"] == "fail"


def test_commands_that_the_collector_does_not_know_are_ignored() -> None:
    watched = Watched()
    before = watched.checker.collector.count
    watched.turn("c2", Answer(-6, Polled((), 1)))
    assert watched.checker.collector.count == before
    assert CommitOffsets("g") != Poll("g")
