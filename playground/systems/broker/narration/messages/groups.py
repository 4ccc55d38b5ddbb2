"""What is said to the coordinators of consumer groups and of transactions, and their answers."""

from algorithms.broker import messages as kafka
from algorithms.broker.messages.consumer_group import JOINING, partitions_of
from algorithms.broker.messages.group import CommittedOffset
from algorithms.machine import counted
from playground.system_api import Sayings, few
from playground.systems.broker.narration.messages.exchange import places, request, response


def _joined(answer: kafka.JoinGroupResponse) -> str:
    return f"You {'lead' if answer.leader == answer.member_id else 'are in'} generation {answer.generation}."


def _sync(asked: kafka.SyncGroupRequest) -> str:
    if asked.assignments:
        return f"Here is my assignment for {counted(len(asked.assignments), 'member')}."
    return "Which partitions are mine?"


def _heartbeat(beat: kafka.ConsumerGroupHeartbeatRequest) -> str:
    """The one request of the consumer protocol has several uses."""
    if beat.member_epoch <= JOINING:
        return f"{'Let me join' if beat.member_epoch == JOINING else 'I leave'} group {beat.group}."
    if beat.owned is not None:
        return f"I now read {counted(len(beat.owned), 'partition')}."
    if beat.topics is not None:
        return f"I subscribe to {few(beat.topics, 'topic')}."
    return f"I am still in group {beat.group}."


def _heartbeat_answer(answer: kafka.ConsumerGroupHeartbeatResponse) -> str:
    if answer.member_epoch < JOINING:
        return "You have left the group."
    return "Carry on." if answer.assignment is None else f"You get {places(partitions_of(answer.assignment), 2)}."


def _offsets(offsets: tuple[CommittedOffset, ...]) -> str:
    where = places(offset.partition for offset in offsets)
    return f"offset {offsets[0].offset} of {where}" if len(offsets) == 1 else f"offsets of {where}"


GROUPS: Sayings = {
    kafka.FindCoordinatorRequest: request("Who coordinates {key}?"),
    kafka.FindCoordinatorResponse: response("The coordinator is {hint}."),
    kafka.JoinGroupRequest: request("Let me join group {group}.", short="let me in"),
    kafka.JoinGroupResponse: response(_joined),
    kafka.SyncGroupRequest: request(_sync),
    kafka.SyncGroupResponse: response(lambda it: f"You get {places(it.partitions, 2)}."),
    kafka.ExternalSyncGroupResponse: response("Here is your assignment."),
    kafka.HeartbeatRequest: request("I am still in group {group}.", routine=True, short="I am still here"),
    kafka.HeartbeatResponse: response("Carry on.", routine=True),
    kafka.ConsumerGroupHeartbeatRequest: request(_heartbeat, routine=lambda it: it.is_routine),
    kafka.ConsumerGroupHeartbeatResponse: response(_heartbeat_answer, routine=lambda it: it.is_routine),
    kafka.LeaveGroupRequest: request("I leave group {group}."),
    kafka.LeaveGroupResponse: response("You have left the group."),
    kafka.OffsetCommitRequest: request(
        lambda it: f"Commit {_offsets(it.offsets)}.",
        short=lambda it: ", ".join(f"p{entry.partition.partition} is at {entry.offset}" for entry in it.offsets),
    ),
    kafka.OffsetCommitResponse: response("Your offsets are committed."),
    kafka.OffsetFetchRequest: request("How far has group {group} read?"),
    kafka.OffsetFetchResponse: response(
        lambda it: f"It committed {_offsets(it.offsets)}." if it.offsets else "It has committed no offset there."
    ),
    kafka.DescribeGroupsRequest: request("Describe group {group}."),
    kafka.DescribeGroupsResponse: response(lambda it: f"The group has {counted(len(it.members), 'member')}."),
    kafka.ConsumerGroupDescription: response(lambda it: f"The group has {counted(len(it.found.members), 'member')}."),
    kafka.ListGroupsRequest: request("Which groups do you coordinate?"),
    kafka.ListGroupsResponse: response(lambda it: f"I coordinate {few((name for name, _ in it.groups), 'group')}."),
    kafka.DeleteGroupsRequest: request("Delete group {group}."),
    kafka.OffsetDeleteRequest: request(lambda it: f"Delete {it.group}'s offsets of {places(it.partitions)}."),
    kafka.GroupDeletionResponse: response("Deleted."),
}

TRANSACTIONS: Sayings = {
    kafka.InitProducerIdRequest: request("Give me a producer id."),
    kafka.InitProducerIdResponse: response("You are producer {producer_id}, epoch {producer_epoch}."),
    kafka.AddPartitionsToTxnRequest: request(lambda it: f"Add {places(it.partitions)} to my transaction."),
    kafka.AddPartitionsToTxnResponse: response("Added to your transaction."),
    kafka.AddOffsetsToTxnRequest: request("Add group {group} to my transaction."),
    kafka.AddOffsetsToTxnResponse: response("Added to your transaction."),
    kafka.TxnOffsetCommitRequest: request(lambda it: f"If I commit, keep {_offsets(it.offsets)}."),
    kafka.TxnOffsetCommitResponse: response("The offsets wait for your commit."),
    kafka.EndTxnRequest: request(lambda it: f"{'Commit' if it.committed else 'Abort'} my transaction."),
    kafka.EndTxnResponse: response("Your transaction is decided."),
    kafka.WriteTxnMarkersRequest: request(
        lambda it: f"Mark {'a commit' if it.committed else 'an abort'} in {places(it.partitions)}."
    ),
    kafka.WriteTxnMarkersResponse: response("The markers are written."),
    kafka.DescribeProducersRequest: request(lambda it: f"List open transactions in {places([it.partition])}."),
    kafka.DescribeProducersResponse: response(lambda it: f"I have {counted(len(it.producers), 'open transaction')}."),
}
