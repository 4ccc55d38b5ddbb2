"""Kafka's real client libraries, over real sockets, under the brokers' checks."""

from __future__ import annotations

import os
import re
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from threading import Event

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic
from helpers.broker.kafka_libraries import DOTTED, INSTALLED, LIBRARIES, PATIENCE, Aiokafka
from helpers.dialing import cluster_of, complaints, replayed_digest
from helpers.tiers import cases

from algorithms.broker.topics import INTERNAL
from playground.cluster.session import Session
from playground.serve.background import Served, serving
from playground.systems.broker import lookup

GUIDE = (Path(__file__).parents[4] / "docs/guide/your-own-code.md").read_text(encoding="utf-8")
PROGRAMS = Path(__file__).parents[3] / "helpers/broker"
QUIX_PYTHON = os.environ.get("QUIX_PYTHON", sys.executable)
"""Quix Streams pins confluent-kafka, so it may live in an environment of its own."""


@pytest.fixture
def served() -> Iterator[Served]:
    """Three brokers with the topic `t`. Afterwards all checks must pass, and the recording must give the same run."""
    spec = cluster_of("broker", offsets_topic_num_partitions=1, transaction_topic_num_partitions=1)
    with serving(spec) as served:
        served.do("topic create t --partitions 4")
        served.until(lambda it: lookup.topics(it.world, "broker") and not it.state("broker").unsettled)
        yield served
        result = served.finish()
    assert complaints(result) == {}
    assert replayed_digest(served.run) == result.digest


def numbered(word: str, count: int = 30) -> list[bytes]:
    return [f"{word}-{number:0100}".encode() for number in range(count)]


@contextmanager
def consuming(library, served: Served, seen: list[bytes]) -> Iterator[None]:
    stop = Event()
    with ThreadPoolExecutor(1) as thread:
        life = thread.submit(library.consume, served.hosts("broker"), seen.append, stop)
        try:
            yield
        finally:
            stop.set()
            life.result()


def acknowledged(session: Session) -> int:
    return len(session.ledgers["broker"].acknowledged)


def on_the_screen(session: Session) -> list[tuple[str, list[int], int]]:
    """Of each group: its state, how many partitions each member has, and its lag."""
    groups = session.state("broker").groups.values()
    return [
        (each.group.state, sorted(len(member.assignment) for member in each.group.members.values()), each.lag)
        for each in groups
    ]


@pytest.mark.slow
@pytest.mark.parametrize("library", LIBRARIES)
def test_a_library_reads_what_it_has_produced_and_committed_but_not_what_was_aborted(library, served: Served) -> None:
    hosts, seen = served.hosts("broker"), []
    plain, once, first, aborted, last = map(numbered, ("plain", "once", "first", "aborted", "last"))
    library.produce(hosts, plain, idempotent=False)
    library.produce(hosts, once, idempotent=True)
    library.transact(hosts, [(first, True), (aborted, False), (last, True)])
    with consuming(library, served, seen):
        served.until(lambda _: set(seen) >= {*plain, *once, *first, *last})
    assert set(seen) == {*plain, *once, *first, *last}
    assert served.look(acknowledged) == 150


@pytest.mark.parametrize("library", cases(slow=LIBRARIES))
def test_nothing_is_lost_or_doubled_when_a_leader_dies_with_records_under_way(library, served: Served) -> None:
    values, seen = numbered("v", 150), []

    def with_a_crash() -> Iterator[bytes]:
        """`n1` stores some records, and dies before their producer hears of it."""
        yield from values[:50]
        served.until(lambda _: seen)
        served.do("cut n1 -> app of ProduceResponse")
        yield from values[50:100]
        served.until(lambda session: stored_at_n1(session) > acknowledged_by_n1(session))
        served.do("kill n1")
        yield from values[100:]

    with consuming(library, served, seen):
        library.produce(served.hosts("broker"), with_a_crash(), idempotent=True)
        served.until(lambda _: set(seen) == set(values))
    assert served.look(acknowledged) == len(values)


RETRIABLE = {
    "FindCoordinator": "COORDINATOR_NOT_AVAILABLE", "InitProducerId": "COORDINATOR_LOAD_IN_PROGRESS",
    "AddPartitionsToTxn": "CONCURRENT_TRANSACTIONS", "Produce": "NOT_LEADER_OR_FOLLOWER", "EndTxn": "NOT_COORDINATOR",
    "JoinGroup": "NOT_COORDINATOR", "SyncGroup": "REBALANCE_IN_PROGRESS", "OffsetFetch": "COORDINATOR_LOAD_IN_PROGRESS",
    "ListOffsets": "NOT_LEADER_OR_FOLLOWER", "Fetch": "NOT_LEADER_OR_FOLLOWER",
}  # fmt: skip


@pytest.mark.parametrize("library", cases(slow=LIBRARIES))
def test_a_library_understands_each_injected_error_and_tries_again(library, served: Served) -> None:
    values, seen = numbered("v"), []
    for request, error in RETRIABLE.items():
        served.do(f"broker: fail-next {request} {error}")
    library.transact(served.hosts("broker"), [(values, True)])
    with consuming(library, served, seen):
        served.until(lambda _: set(seen) == set(values))
    assert served.look(lambda it: it.world.machine("app", "broker").faults.waiting) == []


def stored_at_n1(session: Session) -> int:
    replicas = lookup.leading_replicas(session.world, "broker", "t").values()
    return sum(each.high_watermark for each in replicas if each.leader == "n1")


def acknowledged_by_n1(session: Session) -> int:
    replicas = lookup.leading_replicas(session.world, "broker", "t")
    return sum(replicas[each.partition].leader == "n1" for each in session.ledgers["broker"].acknowledged)


@pytest.mark.slow
def test_members_of_all_libraries_share_a_group_and_take_over_when_one_leaves(served: Served) -> None:
    import kafka  # It is large, and every process would import it while collecting.

    shares, seen, sent = {4: [1, 1, 1, 1], 3: [1, 1, 2], 2: [2, 2], 1: [4]}, [], []
    with ExitStack() as stack:
        members = [stack.enter_context(ExitStack()) for _ in INSTALLED]
        for member, library in zip(members, INSTALLED, strict=True):
            member.enter_context(consuming(library, served, seen))
        while members:
            sent.extend(numbered(f"for {len(members)}"))
            served.until(lambda it: [each[:2] for each in on_the_screen(it)] == [("Stable", shares[len(members)])])
            Aiokafka().produce(served.hosts("broker"), sent[-30:], idempotent=True)
            served.until(lambda session: set(seen) == set(sent) and on_the_screen(session)[0][2] == 0)
            members.pop().close()
    Aiokafka().produce(served.hosts("broker"), numbered("unread", 17), idempotent=True)
    served.until(lambda session: on_the_screen(session) == [("Empty", [], 17)])
    with closing(kafka.KafkaConsumer(bootstrap_servers=served.hosts("broker"), group_id="g")) as consumer:
        ends = consumer.end_offsets([kafka.TopicPartition("t", number) for number in range(4)])
        assert sum(end - consumer.committed(partition) for partition, end in ends.items()) == 17


@pytest.mark.slow
def test_a_program_creates_a_topic_copies_records_to_it_in_a_transaction_and_deletes_it(served: Served) -> None:
    cluster = {"bootstrap.servers": served.hosts("broker")}
    admin, producer = AdminClient(cluster), confluent_kafka.Producer({**cluster, "transactional.id": "copier"})
    admin.create_topics([NewTopic("copy", 2, 3, config={"min.insync.replicas": "2"})])["copy"].result(PATIENCE)
    Aiokafka().produce(served.hosts("broker"), numbered("v"), idempotent=True)
    producer.init_transactions(PATIENCE)
    with closing(confluent_kafka.Consumer({**cluster, **DOTTED, "enable.auto.commit": False})) as consumer:
        consumer.subscribe(["t"])
        producer.begin_transaction()
        for _ in range(30):
            producer.produce("copy", consumer.poll(PATIENCE).value())
        positions = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), PATIENCE)
        assert served.look(on_the_screen) == [("Stable", [4], 30)]
        producer.commit_transaction(PATIENCE)
        served.until(lambda session: on_the_screen(session) == [("Stable", [4], 0)])
        (member,) = admin.describe_consumer_groups(["g"])["g"].result(PATIENCE).members
        assert (member.client_id, len(member.assignment.topic_partitions)) == ("rdkafka", 4)
    assert [each.group_id for each in admin.list_consumer_groups().result(PATIENCE).valid] == ["g"]
    admin.delete_topics(["copy"])["copy"].result(PATIENCE)
    assert set(admin.list_topics(timeout=PATIENCE).topics) == {"t", *INTERNAL}


def fail_over(served: Served, broker: str) -> None:
    served.do(f"kill {broker}")
    served.until(lambda it: not lookup.newest_image(it.world, "broker").is_active(broker))


@pytest.mark.slow
def test_an_admin_client_works_on_while_a_broker_is_down(served: Served) -> None:
    Aiokafka().produce(served.hosts("broker"), numbered("v"), idempotent=True)
    fail_over(served, "n1")
    admin, topic = AdminClient({"bootstrap.servers": served.hosts("broker")}), ConfigResource("topic", "u")

    def results(futures: dict) -> list:
        return [each.result(PATIENCE) for each in futures.values()]

    results(admin.create_topics([NewTopic("u", 1, 3)]))
    results(admin.create_partitions([NewPartitions("u", 2)]))
    topic.add_incremental_config(ConfigEntry("retention.ms", "5000", incremental_operation=AlterConfigOpType.SET))
    results(admin.incremental_alter_configs([topic]))
    served.until(lambda it: all(map(knows_retention, lookup.brokers(it.world, "broker").values())))
    assert results(admin.describe_configs([topic]))[0]["retention.ms"].value == "5000"
    (described,) = results(admin.describe_topics(confluent_kafka.TopicCollection(["u"])))
    assert [(len(each.replicas), len(each.isr)) for each in described.partitions] == [(3, 2)] * 2
    assert sorted(each.id for each in admin.describe_cluster().result(PATIENCE).nodes) == [2, 3]
    assert results(admin.delete_records([confluent_kafka.TopicPartition("t", 0, 1)]))[0].low_watermark == 1
    served.do("restart n1")
    served.until(lambda session: not session.state("broker").unsettled)
    admin.elect_leaders(confluent_kafka.ElectionType.PREFERRED).result(PATIENCE)
    served.until(lambda it: lookup.newest_image(it.world, "broker").of_topic("t")[0].leader == "n1")


def knows_retention(state) -> bool:
    return state.topic_setting("u", "retention_time") == 5_000_000


def needs(name: str, *command: str) -> None:
    if not shutil.which(command[0]) or subprocess.run(command, capture_output=True, check=False).returncode:
        pytest.skip(f"{name} is not installed")


@pytest.mark.long
@pytest.mark.outside
def test_kafkajs_reads_all_that_it_produces_through_a_fail_over(served: Served) -> None:
    needs("kafkajs (NODE_PATH)", "node", "-e", "require('kafkajs')")
    command = ["node", PROGRAMS / "kafkajs_program.js", served.hosts("broker"), "100"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        try:
            with ThreadPoolExecutor(1) as thread, ExitStack() as on_failure:
                on_failure.callback(program.kill)
                assert thread.submit(program.stdout.readline).result(PATIENCE) == "half\n"
                on_failure.pop_all()
            fail_over(served, served.look(lambda it: lookup.group_and_coordinator(it.world, "broker", "g")[1]))
            assert program.communicate("go on\n", PATIENCE)[0] == "seen 100\n"
        finally:
            program.kill()


@pytest.mark.long
@pytest.mark.outside
def test_quix_streams_counts_each_record_once_through_a_fail_over(served: Served, tmp_path: Path) -> None:
    needs("Quix Streams (QUIX_PYTHON)", QUIX_PYTHON, "-c", "import quixstreams")
    hosts, values, counts = served.hosts("broker"), numbered("v", 10), []
    served.do("topic create counts --partitions 1")
    reader = confluent_kafka.Consumer({"bootstrap.servers": hosts, **DOTTED})
    reader.assign([confluent_kafka.TopicPartition("counts", 0, 0)])
    with closing(reader), subprocess.Popen([QUIX_PYTHON, PROGRAMS / "quix_program.py", hosts, tmp_path]) as program:
        try:
            for turn in (1, 2):
                Aiokafka().produce(hosts, values, idempotent=True)
                counts += [each.value() for each in reader.consume(len(values), PATIENCE)]
                if turn == 1:
                    fail_over(served, "n1")
        finally:
            program.kill()
    assert sorted(counts) == sorted(each + count for each in values for count in (b" 1", b" 2"))


@pytest.mark.slow
def test_the_port_of_a_broker_that_was_shut_down_refuses(served: Served) -> None:
    served.do("shut down n1")
    served.until(lambda session: lookup.brokers(session.world, "broker")["n1"].is_shut_down)
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(served.addresses("broker")["n1"])


@pytest.mark.slow
def test_the_program_of_the_guide_sees_all_its_records() -> None:
    (program,) = re.findall(r"`orders.py`:\n\n```python\n(.*?)```", GUIDE, re.DOTALL)
    with serving(cluster_of("broker", auto_create_topics_enable=True)) as served:
        command = [sys.executable, "-c", program, served.hosts("broker"), "5"]
        assert subprocess.check_output(command, text=True, timeout=PATIENCE).endswith("sent 5, seen 5\n")
