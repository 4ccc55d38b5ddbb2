"""The rules that are on in production: connections, the brokers' sessions, and Kafka's waits between attempts."""

import pytest
from msgspec.structs import replace

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Polled, Produced, ProduceRecord
from algorithms.broker.messages import JoinGroupRequest, OffsetCommitRequest
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Send
from algorithms.units import MS, SECOND
from nodes.faults import Kill, ShutDown
from nodes.observation import Turn
from playground.session.plugin.production import values_of
from playground.session.session import Session
from playground.session.spec import ServiceSpec, Spec
from playground.systems.broker import lookup
from playground.systems.broker.production import PRODUCTION
from playground.systems.broker.settings import REAL_TIMINGS

SERVERS = BrokerSettings(**values_of(PRODUCTION.settings))
CLIENT = BrokerClientSettings(**values_of(PRODUCTION.client))
SESSION, HEARTBEAT = SERVERS.broker_session_timeout, SERVERS.broker_heartbeat_interval


class Cluster:
    """Three brokers. `victim` leads `partition` and is not the controller, and c1 is connected to it."""

    def __init__(self, **client):
        service = ServiceSpec("broker", "broker", SERVERS, replace(CLIENT, **client))
        self.turns = []
        spec = Spec(nodes=("n1", "n2", "n3"), clients=("c1", "c2"), services=(service,))
        self.session = Session(spec, 1, (lambda seen: self.turns.append(seen) if type(seen) is Turn else None,))
        self.world = self.session.world
        self.wait(4 * SECOND)
        controllers = lookup.controllers(self.world, "broker")
        record = next(each for each in self.image.of_topic("orders") if each.leader not in controllers)
        self.victim, self.partition = record.leader, record.partition
        self.time_to_produce()

    @property
    def image(self):
        return lookup.newest_image(self.world, "broker")

    def wait(self, time):
        self.session.run_until(self.world.now + time)

    def time_until(self, holds):
        began = self.world.now
        while not holds():
            assert self.world.now < began + 60 * SECOND
            self.wait(20 * MS)
        return self.world.now - began

    def produce(self, partition=None):
        return self.world.ask(
            "c1", "broker", ProduceRecord("orders", "k", "v", (partition or self.partition).partition)
        )

    def time_to_produce(self, partition=None):
        request = self.produce(partition)
        took = self.time_until(lambda: request in self.world.outcomes)
        assert isinstance(self.world.outcomes[request], Produced)
        return took


def test_production_has_every_real_timing():
    assert REAL_TIMINGS.settings.items() <= values_of(PRODUCTION.settings).items()
    assert REAL_TIMINGS.client.items() <= values_of(PRODUCTION.client).items()


def test_a_wait_doubles_up_to_its_limit_with_a_fifth_of_jitter():
    timers = [backoff_timer("t", 100, 1_000, earlier) for earlier in (0, 1, 9)]
    assert [(each.shortest, each.longest) for each in timers] == [(80, 120), (160, 240), (800, 1_000)]


def test_a_client_follows_a_killed_leaders_successor_as_soon_as_there_is_one():
    cluster = Cluster()
    cluster.session.do(f"kill {cluster.victim}")
    latest = SESSION + SESSION // 8 + CLIENT.retry_backoff_max + 100 * MS
    assert SESSION - HEARTBEAT < cluster.time_to_produce() < latest


def test_a_killed_broker_refuses_a_client_that_has_missed_the_reset():
    cluster = Cluster()
    for command in (f"cut {cluster.victim} c1", f"kill {cluster.victim}", "heal"):
        cluster.session.do(command)
    assert cluster.time_to_produce() < CLIENT.request_timeout // 2


@pytest.mark.parametrize("faults", [["pause"], ["power off"], ["kill", "power off"]])
def test_a_silent_leader_costs_a_request_timeout(faults):
    cluster = Cluster()
    cluster.session.do(f"cut {cluster.victim} c1")
    for command in (*(f"{fault} {cluster.victim}" for fault in faults), "heal"):
        cluster.session.do(command)
    assert 0 < cluster.time_to_produce() - CLIENT.request_timeout < SECOND


@pytest.mark.parametrize("link", ["c1 -> {}", "{} -> c1"])
def test_a_lost_request_or_answer_is_repeated_soon_and_takes_effect_once(link):
    cluster = Cluster(acks="1")
    cluster.session.do(f"cut {link.format(cluster.victim)}")
    request = cluster.produce()
    cluster.wait(100 * MS)
    cluster.session.do("heal")
    assert cluster.time_until(lambda: request in cluster.world.outcomes) < SECOND
    assert lookup.leading_replica(cluster.world, "broker", cluster.partition).log.end_offset == 2


def test_a_write_that_cannot_be_committed_holds_up_the_later_ones_of_its_connection():
    cluster = Cluster()
    follower = cluster.image.partitions[cluster.partition].replicas[1]
    cluster.session.do(f"pause {follower}")
    cluster.produce()
    cluster.wait(100 * MS)
    quick = cluster.world.ask("c1", "broker", ProduceRecord("orders", "k", "w", cluster.partition.partition, "1"))
    assert cluster.time_until(lambda: quick in cluster.world.outcomes) > SESSION // 2


@pytest.mark.parametrize("fault", [Kill, ShutDown])
def test_a_broker_that_is_back_at_once_registers_when_its_last_session_has_expired(fault):
    cluster = Cluster()
    before = cluster.image.brokers[cluster.victim].broker_epoch
    cluster.world.inject(fault(cluster.victim))
    cluster.time_until(lambda: not cluster.world.nodes[cluster.victim].up)
    cluster.session.do(f"restart {cluster.victim}")
    took = cluster.time_until(lambda: cluster.image.brokers[cluster.victim].broker_epoch > before)
    assert SESSION - HEARTBEAT < took <= SESSION + HEARTBEAT
    assert cluster.time_until(lambda: cluster.image.is_active(cluster.victim)) < HEARTBEAT // 10


def test_a_broker_that_waits_to_register_holds_up_no_other_leader():
    cluster = Cluster()
    cluster.session.do(f"restart {cluster.victim}")
    other = TopicPartition("orders", (cluster.partition.partition + 1) % SERVERS.num_partitions)
    assert cluster.time_to_produce(other) < HEARTBEAT


def test_a_controlled_shutdown_waits_for_the_heartbeats_of_the_others_but_clients_do_not():
    cluster = Cluster()
    cluster.wait(HEARTBEAT // 4)
    cluster.world.inject(ShutDown(cluster.victim))
    assert cluster.time_to_produce() < SERVERS.controller_heartbeat_interval // 4
    assert HEARTBEAT // 2 < cluster.time_until(lambda: not cluster.world.nodes[cluster.victim].up) < 2 * HEARTBEAT
    assert cluster.image.brokers[cluster.victim].is_fenced


def test_a_cooperative_member_commits_before_it_joins():
    cluster = Cluster(partition_assignment_strategy="cooperative_sticky", auto_commit_interval=60 * SECOND)
    cluster.session.do("consume orders --group billing on c1")
    cluster.wait(SERVERS.group_initial_rebalance_delay + 2 * SECOND)
    cluster.time_to_produce()
    cluster.turns.clear()
    cluster.session.do("consume orders --group billing on c2")
    cluster.wait(CLIENT.heartbeat_interval + 100 * MS)
    sent = (each for turn in cluster.turns if turn.node == "c1" for each in turn.effects if type(each) is Send)
    kinds = [type(each.message) for each in sent if isinstance(each.message, JoinGroupRequest | OffsetCommitRequest)]
    assert kinds[:2] == [OffsetCommitRequest, JoinGroupRequest]


def test_an_eager_rebalance_makes_nobody_read_a_record_twice():
    cluster = Cluster()
    cluster.session.do("consume orders --group billing on c1")
    cluster.wait(SERVERS.group_initial_rebalance_delay + 2 * SECOND)
    cluster.session.do("slow * -> c1 30ms")  # Several records arrive while the last commit is under way.
    cluster.session.do("consume orders --group billing on c2")
    for number in range(175):
        cluster.world.ask("c2", "broker", ProduceRecord("orders", f"k{number}", str(number)))
        cluster.wait(20 * MS)
    cluster.wait(SECOND)
    results = (each.result for turn in cluster.turns for each in turn.effects if type(each) is Answer)
    values = [record.value for result in results if type(result) is Polled for record in result.records]
    assert sorted(map(int, values)) == list(range(175))
