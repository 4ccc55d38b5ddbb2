"""What the report says of each real client, in virtual time."""

from __future__ import annotations

import pytest
from helpers.broker import kafka_talk as kafka
from helpers.dialing import Dial, cluster_of, warmed_up

from nodes.observation import Watch
from playground.protocols.kafka.observer import KafkaObserver
from playground.record.real_clients import ClientReport
from playground.serve.experience import Experience

pytestmark = pytest.mark.slow

SECOND = 1_000_000


def watched() -> tuple[kafka.Brokers, KafkaObserver]:
    brokers, witness = kafka.Brokers(), KafkaObserver("broker")
    brokers.world.add_observer(Watch(witness.observe, "broker", ("app",)))
    return brokers, witness


def join(brokers: kafka.Brokers, group: str) -> None:
    talk = brokers.coordinator()
    joined = talk.ask("JoinGroup", **kafka.joining(group))
    member = {"member_id": joined.member_id}
    assignments = [{**member, "assignment": kafka.ALL_OF_T}]
    talk.ask("SyncGroup", 3, group_id=group, generation_id=joined.generation_id, assignments=assignments, **member)


def test_records_that_a_group_skips_or_fetches_twice_are_counted() -> None:
    brokers, witness = watched()
    talk = brokers.dial()
    join(brokers, "g")
    talk.produce(kafka.batch(b"a", b"b", b"c"))
    assert (len(talk.values(0)), len(talk.values(1))) == (3, 3)  # A batch comes whole; the consumer drops its start.
    talk.produce(kafka.batch(b"d"))
    talk.produce(kafka.batch(b"e"))
    assert talk.values(4) == [b"e"]
    assert witness.counts(brokers.world)["test"] == {"rebalances": 1, "read_twice": 2, "skipped": 1}


def test_two_groups_with_one_client_id_do_not_count_as_reading_twice() -> None:
    brokers, witness = watched()
    talk = brokers.dial()
    talk.produce(kafka.batch(b"a"))
    for group in ("g", "h"):
        join(brokers, group)
        assert talk.values(0) == [b"a"]
    assert witness.counts(brokers.world)["test"]["read_twice"] == 0


def test_a_retry_is_a_duplicate_only_if_its_first_attempt_was_stored() -> None:
    brokers, witness = watched()
    for fault, value in (("reset-next", b"a"), ("cut-next", b"b")):
        brokers.do(f"broker: {fault} Produce")
        talk = brokers.dial()
        talk.send(kafka.request("Produce", **kafka.producing(kafka.batch(value))))
        talk.read()
        brokers.dial().produce(kafka.batch(value))
    client = brokers.world.machine("app", "broker").experiences["test"]
    assert (client.failures, client.retries, client.broken_connections) == (2, 2, 2)
    assert witness.counts(brokers.world)["test"]["duplicates"] == 1


class Store:
    def __init__(self) -> None:
        self.run = warmed_up(cluster_of("raft"))
        self.world = self.run.session.world
        self.gateway = self.world.machine("app", "raft")

    def dial(self, server: str = "n1") -> Dial:
        talk = Dial(self.run.session, "raft", server)
        self.say(talk, "CLIENT SETINFO LIB-NAME shop")
        return talk

    def say(self, talk: Dial, line: str, then_wait: int = 0) -> None:
        talk.send(f"{line}\r\n".encode())
        talk.read()
        self.run.play_to(self.world.now + then_wait)

    def block(self, talk: Dial, time: int) -> None:
        """What its port does when bytes arrive for a paused server."""
        connection = self.gateway.connections[talk.number]
        connection.progress.block(connection.under_way, self.world.now)
        self.run.play_to(self.world.now + time)

    @property
    def client(self) -> Experience:
        assert list(self.gateway.experiences) == ["shop"]
        return self.gateway.experiences["shop"]


def test_a_stall_lasts_through_failures_and_only_the_same_request_is_a_retry() -> None:
    store = Store()
    talk = store.dial()
    store.run.session.do("raft: fail-next SET LOADING 2")
    for key in "aab":
        store.say(talk, f"SET {key} 1", then_wait=SECOND)
    client = store.client
    assert (client.requests, client.failures, client.retries, client.longest_stall // SECOND) == (3, 2, 1, 2)


def test_the_time_that_a_request_waits_in_its_socket_is_a_stall() -> None:
    store = Store()
    talk = store.dial()
    store.block(talk, 3 * SECOND)
    store.say(talk, "GET a", then_wait=9 * SECOND)
    store.say(talk, "GET a")
    assert store.client.longest_stall // SECOND == 3


def test_a_stall_ends_when_the_client_is_served_elsewhere() -> None:
    store = Store()
    first = store.dial()
    store.say(first, "GET a")
    store.say(first, "GET a")
    store.block(first, SECOND)
    store.say(store.dial("n2"), "GET a", then_wait=5 * SECOND)
    first.send(b"GET a\r\n")
    first.read_all()
    assert (store.client.failures, store.client.longest_stall // SECOND) == (1, 1)


def test_a_line_of_the_report_has_only_what_happened() -> None:
    line = ClientReport("broker", "billing", 1_200, 2, 1, 0, 1_500_400, rebalances=2, read_twice=1)
    assert str(line) == (
        "billing on broker: 1,200 requests, 2 failed, 1 retry, 2 rebalances, 1 record fetched twice, longest stall 1.5s"
    )
