"""The rules that are on in production: connections, the brokers' sessions, and Kafka's waits between attempts."""

import pytest
from msgspec.structs import replace

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Polled, Produced, ProduceRecord
from algorithms.broker.messages import FetchRequest, FetchResponse, JoinGroupRequest, OffsetCommitRequest
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Received, Send
from algorithms.units import MS, SECOND
from nodes.faults import Kill, ShutDown
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.config.production import head_start_for
from playground.model.spec import ServiceSpec, Spec
from playground.runner.run import Run
from playground.scripts.files.scenario import load
from playground.system_api.production import values_of
from playground.systems.broker import lookup
from playground.systems.broker.production import PRODUCTION
from playground.systems.broker.settings import REAL_TIMINGS

SERVERS = BrokerSettings(**values_of(PRODUCTION.settings))
CLIENT = BrokerClientSettings(**values_of(PRODUCTION.client))
SESSION, HEARTBEAT = SERVERS.broker_session_timeout, SERVERS.broker_heartbeat_interval
WITHOUT_AND_WITH_TCP = pytest.mark.parametrize("has_tcp", [False, True])


class Cluster:
    """Three brokers. `victim` leads `partition` and is not the controller, and c1 is connected to it."""

    def __init__(self, has_tcp=True, **client):
        service = ServiceSpec("broker", "broker", SERVERS, replace(CLIENT, **client))
        self.turns = []
        spec = Spec(nodes=("n1", "n2", "n3"), clients=("c1", "c2"), services=(service,), production=has_tcp)
        spec = replace(spec, head_start=head_start_for(spec) if has_tcp else 0)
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


@WITHOUT_AND_WITH_TCP
def test_a_client_follows_a_killed_leaders_successor_as_soon_as_there_is_one(has_tcp):
    cluster = Cluster(has_tcp)
    cluster.session.do(f"kill {cluster.victim}")
    latest = SESSION + SESSION // 8 + CLIENT.retry_backoff_max + 100 * MS
    assert SESSION - HEARTBEAT < cluster.time_to_produce() < latest


@WITHOUT_AND_WITH_TCP
def test_a_killed_broker_refuses_a_client_that_has_missed_the_reset(has_tcp):
    cluster = Cluster(has_tcp)
    for command in (f"cut {cluster.victim} c1", f"kill {cluster.victim}", "heal"):
        cluster.session.do(command)
    assert cluster.time_to_produce() < CLIENT.request_timeout // 2


@pytest.mark.parametrize("faults", [["pause"], ["power off"], ["kill", "power off"]])
@WITHOUT_AND_WITH_TCP
def test_a_silent_leader_costs_a_request_timeout(has_tcp, faults):
    cluster = Cluster(has_tcp)
    cluster.session.do(f"cut {cluster.victim} c1")
    for command in (*(f"{fault} {cluster.victim}" for fault in faults), "heal"):
        cluster.session.do(command)
    assert 0 < cluster.time_to_produce() - CLIENT.request_timeout < SECOND


@pytest.mark.parametrize("link", ["c1 -> {}", "{} -> c1"])
@WITHOUT_AND_WITH_TCP
def test_a_lost_request_or_answer_is_repeated_soon_and_takes_effect_once(has_tcp, link):
    cluster = Cluster(has_tcp, acks="1")
    cluster.session.do(f"cut {link.format(cluster.victim)}")
    request = cluster.produce()
    cluster.wait(100 * MS)
    cluster.session.do("heal")
    assert cluster.time_until(lambda: request in cluster.world.outcomes) < SECOND
    assert lookup.leading_replica(cluster.world, "broker", cluster.partition).log.end_offset == 2


@WITHOUT_AND_WITH_TCP
def test_a_write_that_cannot_be_committed_holds_up_the_later_ones_of_its_connection(has_tcp):
    cluster = Cluster(has_tcp)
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


@pytest.mark.parametrize(("has_tcp", "long_poll"), [(False, 0), (True, SERVERS.replica_fetch_wait_max)])
def test_a_controlled_shutdown_waits_for_the_heartbeats_of_the_others_but_clients_do_not(has_tcp, long_poll):
    """Over TCP, a follower ends its long poll at the new leader before it asks for the partition."""
    cluster = Cluster(has_tcp)
    cluster.wait(HEARTBEAT // 4)
    cluster.world.inject(ShutDown(cluster.victim))
    assert cluster.time_to_produce() < long_poll + SERVERS.controller_heartbeat_interval // 4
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


def test_a_follower_that_was_cut_off_goes_on_with_tcps_next_retransmission():
    """Those come after 0.2, 0.4, 0.8, 1.6, 3.2 and 6.4 s. The fetcher itself waits for 30 s."""
    cluster = Cluster()
    follower = cluster.image.partitions[cluster.partition].replicas[1]
    cluster.session.do(f"cut {cluster.victim} {follower}")
    request = cluster.produce()
    cluster.wait(4 * SECOND)
    cluster.session.do("heal")
    assert cluster.time_until(lambda: request in cluster.world.outcomes) == pytest.approx(2.4 * SECOND, abs=300 * MS)


def test_a_fenced_broker_returns_on_new_connections_long_before_tcp_would_retransmit():
    cluster = Cluster()
    cluster.session.do(f"isolate {cluster.victim}")
    cluster.wait(16 * SECOND)
    assert not cluster.image.is_active(cluster.victim)
    cluster.session.do("heal")
    assert cluster.time_until(lambda: cluster.image.is_active(cluster.victim)) < 3 * HEARTBEAT


def test_a_new_controller_comes_after_the_fetch_timeout_and_fences_the_old_one_a_session_later():
    cluster = Cluster()
    (old,) = lookup.controllers(cluster.world, "broker")
    cluster.session.do(f"kill {old}")
    election = cluster.time_until(lambda: lookup.controllers(cluster.world, "broker"))
    assert election < SERVERS.controller_election_timeout_shortest + SERVERS.controller_heartbeat_interval
    assert cluster.time_until(lambda: cluster.image.brokers[old].is_fenced) == pytest.approx(SESSION, abs=50 * MS)


def test_an_unfenced_broker_holds_up_writes_before_it_is_back_in_sync():
    cluster = Cluster()
    (controller,) = lookup.controllers(cluster.world, "broker")
    other = next(each for each in cluster.image.of_topic("orders") if each.leader not in (controller, cluster.victim))
    cluster.session.do(f"isolate {cluster.victim}")
    cut_at = cluster.world.now
    cluster.time_until(lambda: cluster.image.brokers[cluster.victim].is_fenced)
    assert cluster.time_to_produce(other.partition) < SECOND
    cluster.session.do(f"heal {cluster.victim} -- {controller}")
    cluster.time_until(lambda: cluster.image.is_active(cluster.victim))
    cluster.wait(SECOND)
    cluster.time_to_produce(other.partition)
    assert cluster.world.now - cut_at == pytest.approx(SERVERS.replica_lag_time_max, abs=SECOND)


def test_a_broker_halts_on_a_full_disk_and_its_machine_stays_up():
    cluster = Cluster()
    cluster.session.do(f"disk {cluster.victim} full")
    assert cluster.time_to_produce() < CLIENT.request_timeout // 2
    assert cluster.world.nodes[cluster.victim].up
    assert cluster.victim not in lookup.brokers(cluster.world, "broker")


def production(folder, script, seed=1):
    path = folder / "script.chaos"
    path.write_text(f'use production\nset services=["broker"]\nset nodes=3\n{script}\n')
    return Run(load(str(path)), seed)


@pytest.mark.slow
def test_a_woken_consumer_reads_on_in_the_partitions_that_it_has_lost(tmp_path):
    run = production(tmp_path, "set broker.client.session_timeout=6s\npause c2 for 12s\nwait 1s")
    list(run.go_on())
    assert "c2 kept consuming until it detected" in str(run.result().figures["broker"])


@pytest.mark.slow
def test_the_seed_decides_when_heartbeats_are_due_and_a_group_stays_in_step(tmp_path):
    worlds = [production(tmp_path, "wait 1s", seed).session.world for seed in range(6)]

    def due(node, timer):
        return [world.nodes[node].timers["broker", timer].due for world in worlds]

    brokers, consumers = due("n1", "heartbeat"), due("c1", "consumer heartbeat")
    assert max(brokers) - min(brokers) > HEARTBEAT / 2
    assert max(consumers) - min(consumers) > CLIENT.heartbeat_interval / 2
    assert consumers == due("c2", "consumer heartbeat")


@pytest.mark.slow
@WITHOUT_AND_WITH_TCP
def test_a_slow_consumer_drains_its_fetches_in_order_and_fetches_only_from_drained_brokers(has_tcp):
    cluster = Cluster(has_tcp, max_poll_records=1, process_time=200 * MS)
    cluster.session.do("consume orders on c2")
    cluster.wait(SECOND)
    for _ in range(20):  # Each partition alone gets more than the consumer can process.
        for record in cluster.image.of_topic("orders"):
            cluster.produce(record.partition)
        cluster.wait(150 * MS)
    buffered, asked_early, overtaken = [], 0, 0
    leaders = {each.partition: each.leader for each in cluster.image.of_topic("orders")}
    for turn in (each for each in cluster.turns if each.node == "c2"):
        match turn.event:
            case Received(message=FetchResponse(partitions=fetched)):
                batches = [(each.partition, batch) for each in fetched for batch in each.batches]
                buffered += [(turn.at, partition) for partition, batch in batches for _ in batch.records]
        for effect in turn.effects:
            match effect:
                case Answer(result=Polled(records=[record])):
                    arrived = next(at for at, partition in buffered if partition == record.partition)
                    overtaken += arrived > buffered[0][0]
                    buffered.remove((arrived, record.partition))
                case Send(target, FetchRequest()):
                    asked_early += any(leaders[partition] == target for _, partition in buffered)
    assert buffered
    assert (overtaken, asked_early) == (0, 0)
