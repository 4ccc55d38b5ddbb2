"""Faults between a real client and its server, and links that behave like TCP. All in virtual time."""

from __future__ import annotations

from dataclasses import fields
from uuid import UUID

import pytest
from helpers.broker import kafka_talk as kafka
from helpers.dialing import Dial, cluster_of, replayed_digest, settled, warmed_up
from helpers.zookeeper_frames import asking, create, hello
from kazoo.protocol.serialization import ReplyHeader
from kio.index import load_request_schema
from msgspec.structs import replace

from algorithms.machine import Ok
from nodes.faults import Constant, Duplicate, Lose, Reorder
from nodes.network import Link
from playground.io.errors import BadInput
from playground.language.complete import complete_word
from playground.model.spec import NetworkSpec
from playground.protocols.kafka.adapter import VOCABULARY


def error_codes(value) -> set[str]:
    if isinstance(value, tuple):
        return {code for each in value for code in error_codes(each)}
    names = getattr(value, "__dataclass_fields__", ())
    own = {getattr(value, name).name for name in names if name in ("error_code", "partition_error_code")}
    return own | error_codes(tuple(getattr(value, name) for name in names)) if names else set()


def test_the_next_requests_get_the_error_and_are_not_carried_out() -> None:
    brokers = kafka.Brokers()
    talk = brokers.dial()
    brokers.do("broker: fail-next Produce kafka_storage_error 2")
    answers = [talk.produce(kafka.batch(b"a")) for _ in range(3)]
    assert answers == [("kafka_storage_error", -1), ("kafka_storage_error", -1), ("none", 0)]
    client = brokers.world.machine("app", "broker").experiences["test"]
    assert (client.requests, client.failures, client.retries) == (3, 2, 2)
    assert replayed_digest(brokers.run) == brokers.run.digest


@pytest.mark.slow
def test_every_version_of_every_request_can_be_refused() -> None:
    brokers = kafka.Brokers()
    talk = brokers.dial()
    for name in VOCABULARY.requests:
        oldest, newest = kafka.APIS[name].versions
        for version in range(oldest, newest + 1):
            brokers.do(f"broker: fail-next {name} NOT_COORDINATOR")
            body = with_one_of_each(load_request_schema(kafka.APIS[name].key, version))
            assert "not_coordinator" in error_codes(talk.ask(name, version, **body)), (name, version)


def with_one_of_each(schema) -> dict:
    """A request in which every list has one element."""
    simple = {"string": "t", "int32": 0, "uuid": UUID(int=1)}
    lists = [each for each in fields(schema) if kafka.element_of(each) and "tag" not in each.metadata]
    return {"acks": 1, "name": "t"} | {
        each.name: (simple[kind],)
        if (kind := each.metadata.get("kafka_type"))
        else [with_one_of_each(kafka.element_of(each))]
        for each in lists
    }


def test_an_error_stands_where_clients_look_for_it() -> None:
    brokers = kafka.Brokers()
    talk, asked = brokers.dial(), [{"group_id": "g", "topics": [{"name": "t", "partition_indexes": (0,)}]}]
    brokers.do("broker: fail-next OffsetFetch NOT_COORDINATOR")
    brokers.do("broker: fail-next OffsetFetch UNSTABLE_OFFSET_COMMIT")
    of_group, of_partition = (talk.ask("OffsetFetch", 9, groups=asked).groups[0] for _ in range(2))
    assert (of_group.group_id, of_group.error_code.name) == ("g", "not_coordinator")
    assert of_partition.error_code.name == "none"
    assert of_partition.topics[0].partitions[0].error_code.name == "unstable_offset_commit"


def test_a_batch_that_is_sent_again_after_a_cut_reply_is_a_duplicate() -> None:
    brokers = kafka.Brokers()
    talk = brokers.dial()
    brokers.do("broker: cut-next Produce")
    talk.send(kafka.request("Produce", **kafka.producing(kafka.batch(b"a"))))
    half = talk.read()
    assert 4 < len(half) < int.from_bytes(half[:4])
    assert talk.hung_up
    again = brokers.dial()
    assert again.produce(kafka.batch(b"a")) == ("none", 1)
    assert again.values() == [b"a", b"a"]
    assert list(settled(brokers.run)) == ["duplicate"]


def test_a_reset_request_is_not_carried_out_and_harms_no_other_connection() -> None:
    run = warmed_up(cluster_of("raft"))
    one, other = Dial(run.session, "raft"), Dial(run.session, "raft")
    run.session.do("raft: reset-next set")
    one.send(b"SET x 1\r\n")
    assert (one.read(), bool(one.hung_up)) == (b"", True)
    other.send(b"GET x\r\n")
    assert other.read() == b"$-1\r\n"


def test_a_delayed_reply_holds_up_those_behind_it() -> None:
    run = warmed_up(cluster_of("raft"))
    talk = Dial(run.session, "raft")
    run.session.do("raft: delay-next SET 2s")
    talk.send(b"SET x 1\r\nPING\r\n")
    assert talk.read(1_900_000) == b""
    assert talk.read() == b"+OK\r\n+PONG\r\n"
    assert 2_000_000 < run.session.world.machine("app", "raft").experiences["unnamed clients"].longest_stall < 2_100_000
    assert replayed_digest(run) == run.digest


def test_only_the_connections_of_the_named_client_are_reset() -> None:
    run = warmed_up(cluster_of("raft"))
    one, other = Dial(run.session, "raft"), Dial(run.session, "raft")
    one.send(b"CLIENT SETNAME billing\r\n")
    assert one.read() == b"+OK\r\n"
    with pytest.raises(BadInput, match='did you mean "billing"'):
        run.session.do("raft: reset-connections biling")
    for each in ("fail-next any LOADING", "heal-wire", "reset-connections billing"):
        run.session.do(f"raft: {each}")
    other.send(b"PING\r\n")
    assert (other.read(), bool(one.hung_up)) == (b"+PONG\r\n", True)


def test_a_zookeeper_request_can_be_refused() -> None:
    run = warmed_up(cluster_of("keeper"))
    talk = Dial(run.session, "keeper")
    talk.send(hello())
    assert talk.read()
    run.session.do("keeper: fail-next create CONNECTIONLOSS")
    for error in (-4, 0):
        talk.send(asking(create("/a")))
        assert ReplyHeader.deserialize(talk.read(), 4)[0].err == error


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("fail-next Prodcue NOT_COORDINATOR", 'did you mean "Produce"'),
        ("fail-next Produce NOT_LEADER", 'did you mean "NOT_LEADER_OR_FOLLOWER"'),
        ("fail-next Produce", r"REQUEST ERROR \[COUNT\]"),
        ("fail-nxt Produce NOT_COORDINATOR", 'did you mean "fail-next"'),
        ("cut-next Produce 0", "at least 1"),
        ("delay-next Fetch soon", "soon"),
        ("delay-next Fetch 0s", "longer than"),
        ("cut-next Fetch on c1", "c1 has no sockets"),
    ],
)
def test_an_impossible_fault_is_refused(command: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        warmed_up(cluster_of("broker")).session.do(f"broker: {command}")


def test_the_faults_are_offered_only_where_there_are_real_clients() -> None:
    served = cluster_of("raft")
    assert complete_word("raft: fail", 10, served) == ["fail-next"]
    assert complete_word("raft: fail", 10, replace(served, gateways=())) == []


def test_a_tcp_link_delivers_each_packet_once_and_in_order() -> None:
    link = Link("a", "b", Constant(1_000), 1, tcp=True)
    for fault in (Lose("a", "b", 0.1), Duplicate("a", "b", 0.5), Reorder("a", "b", 0.5, 50_000)):
        link.disturb(fault)
    carried = [link.carry("s", at, Ok()) for at in range(0, 1_000_000, 5_000)]
    assert {len(each) for each in carried} == {1}
    assert carried == sorted(carried)
    assert max(due - 5_000 * place for place, (due,) in enumerate(carried)) > 200_000


@pytest.mark.slow
@pytest.mark.parametrize("of_kind", ["", " of ProduceRequest"])
@pytest.mark.parametrize(("tcp", "copies"), [(True, 1), (False, 2)])
def test_tcp_hides_a_duplicated_request(tcp: bool, copies: int, of_kind: str) -> None:
    run = warmed_up(replace(cluster_of("broker"), network=NetworkSpec(tcp=tcp)))
    run.session.do("topic create t")
    run.play_to(3_000_000)
    run.session.do(f"duplicate app -- n1 100%{of_kind}")
    talk = kafka.Talk(run.session, "broker")
    assert talk.produce(kafka.batch(b"a"))[0] == "none"
    run.play_to(4_000_000)
    assert talk.values() == [b"a"] * copies
    assert replayed_digest(run) == run.digest
