"""A broker takes no reply to an earlier life or an earlier request, and no request from an earlier epoch.

In each case the message that is up to date decides something, and the same one with an old number changes nothing.
"""

from collections.abc import Callable
from typing import NamedTuple

import pytest
from helpers.broker.controller_talk import Active
from helpers.broker.group_talk import GroupTalk, at_offset
from helpers.broker.talk import NODES, ORDERS, SECOND, Talk, batch, sent
from helpers.broker.transaction_talk import APP, PAYMENTS, TIMEOUT, Coordinator, markers
from helpers.raft.memory import memory
from msgspec.structs import replace

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.machine import HANDLERS
from algorithms.broker.messages.administration import PartitionAlteration, PartitionAltered
from algorithms.broker.messages.data import EpochEndOffset, FetchedPartition, FetchPartition, PartitionBatch
from algorithms.broker.messages.group import MemberAssignment, PartitionError
from algorithms.broker.metadata import RegisterBrokerRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Append, Record, Save


class Case(NamedTuple):
    talk: Talk
    source: str
    message: Record
    has_decided: Callable[[], bool]


def assert_only_the_present_one_decides(case, earlier):
    before = remembered(case.talk)
    effects = case.talk.hear(case.source, earlier)
    assert remembered(case.talk) == before
    assert not any(isinstance(each, Append | Save) for each in effects)
    assert not case.has_decided()
    case.talk.hear(case.source, case.message)
    assert case.has_decided()


def remembered(talk):
    """Without the count of requests, the list of refusals and the fetches that wait, which any request may change."""
    found = memory(talk.state)
    for name in ("_numbers", "refused", "parked"):
        del found[name]
    for replica in found["replicas"].values():
        del replica["parked"]
    return found


def asked_of_the_controller(talk, kind):
    (request,) = [each for each in talk.state.asked.values() if isinstance(each, kind)]
    return request.client_id, request.correlation_id


# ---------------------------------------------------------------- replies


def following(**settings):
    """n1 has one record of epoch 0, and has just begun to follow n2 in epoch 1."""
    talk = Talk(BrokerSettings(**settings))
    talk.topic()
    talk.partition()
    talk.produce("a", acks=1)
    talk.partition(leader="n2", epoch=1)
    return talk, (talk.state.client_id, talk.state.fetchers["n2"].outstanding)


def fetched_records():
    talk, header = following()
    found = FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (batch("b", base=1, epoch=1),))
    response = messages.FetchResponse(*header, partitions=(found,))
    return Case(talk, "n2", response, lambda: talk.replica.high_watermark == 2)


def end_of_an_epoch():
    talk, header = following(truncation="kip_101")
    response = messages.OffsetForLeaderEpochResponse(*header, partitions=(EpochEndOffset(ORDERS, Error.NONE, 0, 0),))
    return Case(talk, "n2", response, lambda: talk.replica.log.end_offset == 0)


def registration():
    talk = Talk()
    header = asked_of_the_controller(talk, messages.BrokerRegistrationRequest)
    response = messages.BrokerRegistrationResponse(*header, broker_epoch=40)
    return Case(talk, "n2", response, lambda: talk.state.broker_epoch == 40)


def leave_to_shut_down():
    talk = Talk()
    talk.hear("c1", messages.ShutDownRequest("c1.1", 1))
    response = messages.BrokerHeartbeatResponse(talk.state.client_id, 9, should_shut_down=True)
    return Case(talk, "n2", response, lambda: talk.state.is_shut_down)


def altered_partition():
    talk = Talk()
    talk.topic()
    talk.partition(isr=("n1",))
    talk.follower_fetches("n2", 0)
    header = asked_of_the_controller(talk, messages.AlterPartitionRequest)
    response = messages.AlterPartitionResponse(*header, partitions=(PartitionAltered(ORDERS, Error.NONE),))
    return Case(talk, "n2", response, lambda: header[1] not in talk.state.asked)


def created_topic():
    talk = Talk()
    talk.hear("c1", messages.FindCoordinatorRequest("c1.1", 1, "g", "GROUP"))
    header = asked_of_the_controller(talk, messages.CreateTopicsRequest)
    return Case(talk, "n2", messages.AdministrationResponse(*header), lambda: header[1] not in talk.state.asked)


def block_of_producer_ids():
    talk = Talk()
    talk.hear("c1", messages.InitProducerIdRequest("c1.1", 1, "", 0))
    header = asked_of_the_controller(talk, messages.AllocateProducerIdsRequest)
    response = messages.AllocateProducerIdsResponse(*header, first=50, count=10)
    return Case(talk, "n2", response, lambda: talk.state.transactions.next_producer_id == 51)


def last_marker():
    talk = Coordinator().begun()
    (asked,) = markers(talk.end())
    written = (PartitionError(PAYMENTS, Error.NONE),)
    response = messages.WriteTxnMarkersResponse(asked.client_id, asked.correlation_id, partitions=written)
    return Case(talk, "n2", response, lambda: talk.transaction.now.state == "CompleteCommit")


def consent_of_the_coordinator():
    talk = Coordinator().with_deleted_records()
    (asked,) = sent(talk.produce_in_transaction(), "n1")
    verifications = talk.replica.leading.verifications
    response = messages.AddPartitionsToTxnResponse(asked.client_id, asked.correlation_id)
    return Case(talk, "n1", response, lambda: verifications[1_000, 0].error is Error.NONE)


REPLIES = [
    fetched_records,
    end_of_an_epoch,
    registration,
    leave_to_shut_down,
    altered_partition,
    created_topic,
    block_of_producer_ids,
    last_marker,
    consent_of_the_coordinator,
]


def test_every_reply_that_a_broker_takes_has_a_case():
    taken = {kind for kind in HANDLERS if issubclass(kind, messages.Response)}
    assert {type(make().message) for make in REPLIES} == taken


@pytest.mark.parametrize("make", REPLIES)
def test_a_reply_to_an_earlier_life_changes_nothing(make):
    case = make()
    assert_only_the_present_one_decides(case, replace(case.message, client_id="n1.0"))


@pytest.mark.parametrize("make", [each for each in REPLIES if each is not leave_to_shut_down])
def test_a_reply_to_a_request_that_has_ended_changes_nothing(make):
    """Heartbeats are left out: a broker does not remember them, and the leave to shut down is never taken back."""
    case = make()
    assert_only_the_present_one_decides(case, replace(case.message, correlation_id=0))


@pytest.mark.parametrize("make", [fetched_records, end_of_an_epoch])
def test_what_the_same_leader_has_answered_in_an_earlier_epoch_does_not_change_the_log(make):
    talk, source, earlier, has_decided = make()
    talk.partition(leader="n2", epoch=3)
    talk.hear(source, earlier)
    assert not has_decided()
    talk.hear(source, replace(earlier, correlation_id=talk.state.fetchers["n2"].outstanding))
    assert has_decided()


def test_a_registration_with_an_earlier_broker_epoch_changes_nothing():
    talk, source, response, _ = registration()
    talk.state.broker_epoch = 41
    talk.hear(source, response)
    assert talk.state.broker_epoch == 41


def test_a_consent_that_was_asked_for_in_an_earlier_leader_epoch_does_not_count():
    talk, source, earlier, _ = consent_of_the_coordinator()
    talk.set_leader(ORDERS, "n1", epoch=1)
    (asked,) = sent(talk.produce_in_transaction(), "n1")
    end = talk.replica.log.end_offset
    for response, written in ((earlier, 0), (replace(earlier, correlation_id=asked.correlation_id), 1)):
        talk.hear(source, response)
        talk.produce_in_transaction()
        assert talk.replica.log.end_offset == end + written


def test_the_commitment_of_an_earlier_generations_assignment_does_not_end_the_present_rebalance():
    talk = GroupTalk(isr=("n1", "n2"))
    talk.join("c1")
    talk.let_time_pass(talk.state.settings.group_initial_rebalance_delay)
    talk.sync("c1", 1, c1=(ORDERS,))
    talk.join("c2")
    talk.join("c1", "c1.1")
    talk.replicate()
    assert talk.status[:2] == ("CompletingRebalance", 2)
    talk.sync("c1", 2, c2=(ORDERS,))
    talk.replicate()
    assert talk.status[:2] == ("Stable", 2)


# ---------------------------------------------------------------- requests
#
# Each returns the case, and the same request with each of its epochs or generations one lower.


def lowered(request, *fields):
    return [replace(request, **{each: getattr(request, each) - 1}) for each in fields]


def fetch_of_the_last_follower():
    talk = Talk()
    talk.topic(topic_id=2)
    talk.partition(epoch=2, isr=("n1", "n2"))
    talk.produce("a")
    asked = FetchPartition(ORDERS, 1, current_leader_epoch=2, last_fetched_epoch=2, topic_id=2)
    request = messages.FetchRequest("n2.1", 1, "n2", 3, 0, 1, 1 << 20, False, "", (asked,))
    talk.replica.leading.followers["n2"].sent_high_watermark = 0  # Any answer without an error sets it.
    fields = "current_leader_epoch", "last_fetched_epoch", "topic_id"
    earlier = [replace(request, partitions=(each,)) for each in lowered(asked, *fields)]
    return Case(talk, "n2", request, lambda: talk.replica.high_watermark == 1), earlier + lowered(
        request, "broker_epoch"
    )


def with_a_producer():
    """Producer 7 has a transaction open in epoch 2, and coordinator epoch 2 has ended its last one."""
    talk = Talk()
    talk.topic()
    talk.partition(isr=("n1",))
    talk.hear("n2", messages.WriteTxnMarkersRequest("n2.1", 1, "n2", 2, 7, 2, True, (ORDERS,)))
    talk.produce("a", producer_id=7, producer_epoch=2, base_sequence=0, is_transactional=True)
    return talk


def next_batch():
    talk = with_a_producer()
    present = batch("b", producer_id=7, producer_epoch=2, base_sequence=1, is_transactional=True)
    request, earlier = (
        messages.ProduceRequest("c1.1", number, -1, SECOND, APP, (PartitionBatch(ORDERS, each),))
        for number, each in enumerate((present, *lowered(present, "producer_epoch")), 2)
    )
    return Case(talk, "c1", request, lambda: talk.replica.log.end_offset == 3), [earlier]


def marker():
    talk = with_a_producer()
    request = messages.WriteTxnMarkersRequest("n2.1", 2, "n2", 2, 7, 3, True, (ORDERS,))
    earlier = lowered(request, "coordinator_epoch", "producer_epoch")
    return Case(talk, "n2", request, lambda: talk.replica.last_stable_offset == 3), earlier


def in_epoch_2():
    talk = Coordinator()
    for _ in range(3):
        talk.init()
    return talk.begun(epoch=2)


def of_a_transaction(request):
    talk = in_epoch_2()
    before = talk.transaction.now
    return Case(talk, "c1", request, lambda: talk.transaction.now != before), lowered(request, "producer_epoch")


def next_epoch():
    return of_a_transaction(messages.InitProducerIdRequest("c1.1", 9, APP, TIMEOUT, 1_000, 2))


def more_partitions():
    return of_a_transaction(messages.AddPartitionsToTxnRequest("c1.1", 9, APP, 1_000, 2, (ORDERS,)))


def more_offsets():
    return of_a_transaction(messages.AddOffsetsToTxnRequest("c1.1", 9, APP, 1_000, 2, "g"))


def end_of_a_transaction():
    return of_a_transaction(messages.EndTxnRequest("c1.1", 9, APP, 1_000, 2, True))


def in_generation_2(has_assignment=True):
    talk = GroupTalk().with_one()
    talk.join("c1", "c1.1")
    if has_assignment:
        talk.sync("c1", 2, c1=(ORDERS,))
    talk.let_time_pass(1)
    return talk


def assignment():
    talk = in_generation_2(has_assignment=False)
    request = messages.SyncGroupRequest("c1.1", 90, "g", 2, "c1.1", "", (MemberAssignment("c1.1", ()),))
    return Case(talk, "c1", request, lambda: talk.group.state == "Stable"), lowered(request, "generation")


def heartbeat_of_a_member():
    talk = in_generation_2()
    member = talk.group.members["c1.1"]
    deadline = member.deadline
    request = messages.HeartbeatRequest("c1.1", 90, "g", 2, "c1.1", "")
    return Case(talk, "c1", request, lambda: member.deadline > deadline), lowered(request, "generation")


def commit():
    talk = in_generation_2()
    request = messages.OffsetCommitRequest("c1.1", 90, "g", 2, "c1.1", "", (at_offset(4),))
    return Case(talk, "c1", request, lambda: bool(talk.group.offsets)), lowered(request, "generation")


def commit_in_a_transaction():
    talk = in_generation_2()
    talk.marker(committed=True, epoch=2)
    request = messages.TxnOffsetCommitRequest("c1.1", 90, APP, "g", 1_000, 2, 2, "c1.1", "", (at_offset(4),))
    return Case(talk, "c1", request, lambda: bool(talk.group.pending)), lowered(request, "generation", "producer_epoch")


def heartbeat_with_other_topics():
    talk = GroupTalk()
    for number, epoch, topics in ((1, 0, ("a",)), (2, 1, ("b",))):
        talk.hear("c1", messages.ConsumerGroupHeartbeatRequest("c1.1", number, "g", "m", epoch, "", SECOND, topics, ()))
    request = messages.ConsumerGroupHeartbeatRequest("c1.1", 3, "g", "m", 2, topics=("c",))
    earlier = [*lowered(request, "member_epoch"), replace(request, correlation_id=1)]
    return Case(talk, "c1", request, lambda: talk.group.generation == 3), earlier


def of_the_controller(request, *fields):
    """n2 has registered for the second time, at offset 20, and leads `orders-0` in epoch 2."""
    talk = Active()
    talk.topic(topic_id=2)
    talk.partition(leader="n2", epoch=2)
    talk.state.image.apply(RegisterBrokerRecord("n2", 2, ""), 20)
    talk.decide()
    return Case(talk, "n2", request, lambda: bool(talk.state.active.deciding)), lowered(request, *fields)


def heartbeat_of_a_broker():
    return of_the_controller(messages.BrokerHeartbeatRequest("n2.2", 1, "n2", 20, 20), "broker_epoch")


def next_life():
    request = messages.BrokerRegistrationRequest("n2.3", 1, "n2", 3, "")
    case, _ = of_the_controller(request)
    return case, [replace(request, incarnation=each) for each in (1, 2)]


def request_for_producer_ids():
    return of_the_controller(messages.AllocateProducerIdsRequest("n2.2", 1, "n2", 20), "broker_epoch")


def smaller_isr():
    asked = PartitionAlteration(ORDERS, leader_epoch=2, partition_epoch=2, in_sync_replicas=NODES[:2], topic_id=2)
    request = messages.AlterPartitionRequest("n2.2", 1, "n2", 20, (asked,))
    case, earlier = of_the_controller(request, "broker_epoch")
    others = lowered(asked, "leader_epoch", "partition_epoch", "topic_id")
    return case, earlier + [replace(request, partitions=(each,)) for each in others]


REQUESTS = [
    fetch_of_the_last_follower,
    next_batch,
    marker,
    next_epoch,
    more_partitions,
    more_offsets,
    end_of_a_transaction,
    assignment,
    heartbeat_of_a_member,
    commit,
    commit_in_a_transaction,
    heartbeat_with_other_topics,
    heartbeat_of_a_broker,
    next_life,
    request_for_producer_ids,
    smaller_isr,
]


def test_every_request_that_names_an_epoch_or_a_generation_has_a_case():
    endings = "epoch", "generation", "incarnation"
    named = {kind for kind in HANDLERS if any(each.endswith(endings) for each in kind.__struct_fields__)}
    requests = {kind for kind in named if issubclass(kind, messages.Request)}
    only_reads = {messages.OffsetFetchRequest}
    assert {type(make()[0].message) for make in REQUESTS} >= requests - only_reads


@pytest.mark.parametrize("make", REQUESTS)
def test_a_request_from_an_earlier_epoch_or_generation_changes_nothing(make):
    for number in range(len(make()[1])):
        case, earlier = make()
        assert_only_the_present_one_decides(case, earlier[number])
