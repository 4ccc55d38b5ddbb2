"""A client takes no reply to an earlier life, try or membership, where the one that it waits for moves it on."""

from typing import NamedTuple

import pytest
from helpers.broker.client_talk import USUAL, Talk, partition, record
from helpers.raft.memory import memory
from msgspec.structs import replace

from algorithms.broker import commands, messages
from algorithms.broker.errors import Error
from algorithms.broker.machine import HANDLERS
from algorithms.broker.messages.consumer_group import LEAVING
from algorithms.machine import Record, TimerFired

CONSUME = commands.Consume(("orders",), "g")
TRANSACT = commands.Transact((record(),), poll=True)
HANGING = commands.AbortHangingTransaction(partition(0))


class Case(NamedTuple):
    """After `commands`, the reply to the request `kind` leads to the request `then`, or else ends an operation."""

    commands: tuple[Record, ...]
    kind: type[messages.Request]
    then: type[messages.Request] | None = None
    settings: tuple[tuple[str, str], ...] = ()

    def waiting(self):
        """A client that waits for the reply, and its request."""
        talk = Talk(**dict(self.settings))
        *first, last = self.commands
        for number, command in enumerate(first, 1):
            talk.ask(number, command)
            talk.machine.consumer.hold(last == TRANSACT)
            talk.serve(talk.until(messages.FetchRequest))
        talk.ask(9, last)
        return talk, talk.until(self.kind)

    def is_decided_by(self, talk, request):
        answers = len(talk.answers)
        talk.requests.clear()
        talk.serve(request)
        if "consumer poll-timeout" in talk.timers:  # A member of KIP-848 adopts its assignment in its next poll.
            talk.fire("consumer poll-timeout")
        return talk.has(self.then) if self.then else len(talk.answers) > answers


IN_TRANSACTIONS = (("transactional_id", "app"),)
CASES = [
    Case((record(),), messages.MetadataRequest, messages.InitProducerIdRequest),
    Case((record(),), messages.InitProducerIdRequest, messages.ProduceRequest),
    Case((record(),), messages.ProduceRequest),
    Case((CONSUME,), messages.FindCoordinatorRequest, messages.JoinGroupRequest),
    Case((CONSUME,), messages.JoinGroupRequest, messages.SyncGroupRequest),
    Case((CONSUME,), messages.SyncGroupRequest),
    Case((CONSUME,), messages.HeartbeatRequest, messages.JoinGroupRequest),
    Case((CONSUME,), messages.ConsumerGroupHeartbeatRequest, settings=(("group_protocol", "consumer"),)),
    Case((CONSUME,), messages.OffsetFetchRequest, messages.FetchRequest),
    Case((CONSUME,), messages.FetchRequest),
    Case((commands.Consume(("orders",)),), messages.ListOffsetsRequest, messages.FetchRequest),
    Case((CONSUME, commands.CommitOffsets("g")), messages.OffsetCommitRequest),
    Case((TRANSACT,), messages.AddPartitionsToTxnRequest, messages.ProduceRequest, IN_TRANSACTIONS),
    Case((CONSUME, TRANSACT), messages.AddOffsetsToTxnRequest, messages.TxnOffsetCommitRequest, IN_TRANSACTIONS),
    Case((CONSUME, TRANSACT), messages.TxnOffsetCommitRequest, messages.EndTxnRequest, IN_TRANSACTIONS),
    Case((TRANSACT,), messages.EndTxnRequest, settings=IN_TRANSACTIONS),
    Case((commands.DeleteTopic("orders"),), messages.DeleteTopicsRequest),
    Case((HANGING,), messages.DescribeProducersRequest, messages.WriteTxnMarkersRequest),
    Case((HANGING,), messages.WriteTxnMarkersRequest),
]


def each_of(cases):
    return pytest.mark.parametrize("case", cases, ids=lambda case: case.kind.__name__)


def assert_ignored(talk, request):
    talk.turn(TimerFired("session coordinators"))  # The end of any turn tidies up.
    before = memory(talk.machine)
    assert talk.serve(request) == []
    assert memory(talk.machine) == before


def test_every_reply_that_a_client_waits_for_has_a_case():
    apart = messages.external.__name__, messages.connection.__name__
    ours = (kind for kind in messages.Response.__subclasses__() if kind.__module__ not in apart)
    for_brokers_only = {kind for kind in HANDLERS if kind.__name__.startswith(("Broker", "Al", "OffsetForLeader"))}
    decides_nothing = {messages.LeaveGroupResponse}
    assert {USUAL[case.kind][0] for case in CASES} == {*ours} - for_brokers_only - decides_nothing


@each_of(CASES)
def test_a_reply_to_an_earlier_life_changes_nothing(case):
    talk, request = case.waiting()
    assert_ignored(talk, replace(request, client_id="c1.0"))
    assert case.is_decided_by(talk, request)


@each_of([each for each in CASES if each.kind not in (messages.FetchRequest, messages.ProduceRequest)])
def test_a_reply_to_a_try_that_has_timed_out_changes_nothing(case):
    """Records are left out: on a slow link they may always come late, and still count."""
    talk, earlier = case.waiting()
    talk.silence(earlier)
    request = talk.until(case.kind)
    assert_ignored(talk, earlier)
    assert case.is_decided_by(talk, request)


OF_A_MEMBER = (
    messages.JoinGroupRequest,
    messages.SyncGroupRequest,
    messages.HeartbeatRequest,
    messages.ConsumerGroupHeartbeatRequest,
    messages.OffsetFetchRequest,
)


@each_of([each for each in CASES if each.kind in OF_A_MEMBER])
def test_a_reply_to_an_earlier_membership_changes_nothing(case):
    talk, earlier = case.waiting()
    talk.ask(10, CONSUME)
    talk.requests = [(target, each) for target, each in talk.requests if getattr(each, "member_epoch", 0) != LEAVING]
    request = talk.until(case.kind)
    assert_ignored(talk, earlier)
    assert case.is_decided_by(talk, request)


def test_the_reply_to_the_leave_of_an_earlier_membership_does_not_end_the_present_one():
    talk = Talk()
    talk.ask(1, CONSUME)
    talk.until(messages.FetchRequest)
    talk.ask(2, CONSUME)
    leave = talk.take(messages.LeaveGroupRequest)
    talk.serve(talk.until(messages.SyncGroupRequest))
    talk.answer(leave, messages.LeaveGroupResponse, error=Error.UNKNOWN_MEMBER_ID)
    assert not talk.has(messages.JoinGroupRequest)


def test_records_that_were_fetched_from_an_earlier_position_are_not_delivered():
    talk = Talk()
    talk.ask(1, CONSUME)
    earlier = talk.until(messages.FetchRequest)
    talk.ask(2, commands.Seek(partition(0), 2))
    talk.serve(earlier)
    assert talk.machine.consumer.consumed_records == 0
    talk.serve(talk.take(messages.FetchRequest))
    assert talk.machine.consumer.consumed_records == 1


def test_a_beginning_that_was_looked_up_before_a_seek_does_not_move_the_position():
    talk = Talk()
    talk.ask(1, commands.Consume(("orders",)))
    earlier = talk.until(messages.ListOffsetsRequest)
    talk.ask(2, commands.Seek(partition(0), 7))
    talk.serve(earlier)
    assert [each.position for each in talk.machine.view().consumed] == [7]
