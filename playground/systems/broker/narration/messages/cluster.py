"""What is said about the cluster: to the controller, among the controllers, and to open a connection."""

from typing import assert_never

from algorithms.broker import messages as kafka
from algorithms.broker import metadata
from algorithms.machine import counted
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse
from algorithms.replicated.messages import Carried
from playground.system_api import Saying, Sayings, few, load_system, numbered, worded
from playground.systems.broker.narration.messages.exchange import places, request, response
from playground.systems.broker.narration.record_copies import format_partition
from playground.systems.servers import ENDS

RAFT = load_system("raft").speech.sayings


def _fact(record: metadata.MetadataRecord) -> str:
    match record:
        case metadata.RegisterBrokerRecord():
            return f"{record.broker} has started"
        case metadata.BrokerRegistrationChangeRecord(is_fenced=True):
            return f"{record.broker} is fenced"
        case metadata.BrokerRegistrationChangeRecord():
            return f"{record.broker} is {'shutting down' if record.is_shutting_down else 'active'}"
        case metadata.TopicRecord():
            return f"{record.topic} is set up"
        case metadata.RemoveTopicRecord():
            return f"{record.topic} is deleted"
        case metadata.PartitionRecord():
            in_sync = len(record.in_sync_replicas)
            return f"{record.leader or 'nobody'} leads {format_partition(record.partition)}, {in_sync} in sync"
        case metadata.ProducerIdsRecord():
            return f"{record.broker} gets producer ids"
        case metadata.BrokerConfigRecord():
            return "broker settings change"
        case _:
            assert_never(record)


def _append(asked: AppendEntries) -> str:
    if not asked.entries:
        return f"Metadata is committed up to entry {asked.leader_commit}."
    entries = numbered(asked.prev_log_index + 1, len(asked.entries), "entry", "entries")
    if asked.prev_log_index < asked.leader_commit:  # What is committed already would pass for a new decision.
        return f"Catch up on metadata {entries}."
    decisions = (entry.payload.record for entry in asked.entries if isinstance(entry.payload, Carried))
    records = [
        record
        for decision in decisions
        if isinstance(decision, metadata.MetadataRecords)
        for record in decision.records
    ]
    # What has happened to a broker or a topic explains the changes of partitions that come with it.
    records.sort(key=lambda record: isinstance(record, metadata.PartitionRecord))
    if records:
        more = f", and {counted(len(records) - 1, 'other change')}" if len(records) > 1 else ""
        return f"Store that {_fact(records[0])}{more}."
    return f"Store metadata {entries}."


def _appended(answer: AppendEntriesResponse) -> str:
    if answer.success and answer.match_index:
        return f"I have the metadata up to entry {answer.match_index}."
    return worded(RAFT[AppendEntriesResponse].phrase, answer)


QUORUM: Sayings = {
    **RAFT,
    AppendEntries: RAFT[AppendEntries]._replace(phrase=_append, short=""),
    AppendEntriesResponse: RAFT[AppendEntriesResponse]._replace(phrase=_appended),
}
"""The controllers speak Raft. But among brokers, "lead" and "log" would be taken for those of a partition."""


def _status(answer: kafka.BrokerHeartbeatResponse) -> str:
    if answer.should_shut_down:
        return "You may shut down now."
    return "You are fenced: you may not lead." if answer.is_fenced else "Carry on."


def _alter_partition(asked: kafka.AlterPartitionRequest) -> str:
    where = places(alteration.partition for alteration in asked.partitions)
    match list({tuple(sorted(alteration.in_sync_replicas)) for alteration in asked.partitions}):
        case [replicas]:
            return f"Count {few(replicas, 'replica', 3)} in sync for {where}."
        case _:
            return f"Change who is in sync for {where}."


def _reassign(asked: kafka.AlterPartitionReassignmentsRequest) -> str:
    if not asked.replicas:
        return f"Cancel the move of {format_partition(asked.partition)}."
    return f"Move {format_partition(asked.partition)} to {few(asked.replicas, 'broker', 4)}."


def _alter_topic(asked: kafka.AlterTopicRequest) -> str:
    if asked.partitions:
        return f"Give {asked.topic} {counted(asked.partitions, 'partition')}."
    return f"Change the settings of {asked.topic}."


def _metadata(answer: kafka.MetadataResponse) -> str:
    partitions = [partition for topic in answer.topics for partition in topic.partitions]
    if not partitions:
        return f"I know {counted(len(answer.brokers), 'broker')}, but no leaders."
    if leaderless := [entry.partition for entry in partitions if not entry.leader]:
        return f"Nobody leads {places(leaderless)}."
    leaders = sorted({partition.leader for partition in partitions})
    return f"The {'leader is' if len(leaders) == 1 else 'leaders are'} {few(leaders, 'broker', 9)}."


CLUSTER: Sayings = {
    kafka.BrokerRegistrationRequest: request("I have started. Register me."),
    kafka.BrokerRegistrationResponse: response("You are registered, with epoch {broker_epoch}."),
    kafka.BrokerHeartbeatRequest: request(
        lambda it: "I want to shut down." if it.want_shut_down else "I am alive.",
        routine=lambda it: not it.want_shut_down,
    ),
    kafka.BrokerHeartbeatResponse: response(_status, routine=lambda it: not it.is_fenced and not it.should_shut_down),
    kafka.AlterPartitionRequest: request(_alter_partition),
    kafka.AlterPartitionResponse: response("I have recorded who is in sync."),
    kafka.AllocateProducerIdsRequest: request("Give me a block of producer ids."),
    kafka.AllocateProducerIdsResponse: response(lambda it: f"Take {numbered(it.first, it.count, 'producer id')}."),
    kafka.CreateTopicsRequest: request("Create topic {topic}."),
    kafka.ExternalCreateTopicsRequest: request(
        lambda it: f"Could you create {it.topic}?" if it.validate_only else f"Create topic {it.topic}."
    ),
    kafka.DeleteTopicsRequest: request("Delete topic {topic}."),
    kafka.AlterTopicRequest: request(_alter_topic),
    kafka.ExternalAlterTopicRequest: request(
        lambda it: f"Could you change {it.topic}?" if it.validate_only else _alter_topic(it)
    ),
    kafka.AlterBrokerRequest: request(lambda it: f"Change {counted(len(it.changes), 'broker setting')}."),
    kafka.AlterPartitionReassignmentsRequest: request(_reassign),
    kafka.ElectLeadersRequest: request(
        lambda it: f"Let {'any' if it.unclean else 'the first'} replica lead {format_partition(it.partition)}."
    ),
    kafka.ShutDownRequest: request("Hand over, and then shut down."),
    kafka.AdministrationResponse: response("Done."),
    kafka.MetadataRequest: request(lambda it: f"Who leads {few(it.topics, 'topic') if it.topics else 'each topic'}?"),
    kafka.MetadataResponse: response(_metadata),
    kafka.DescribeClusterRequest: request("Describe the cluster."),
    kafka.DescribeSettingsRequest: request("Describe the cluster's settings."),
    kafka.DescribeClusterResponse: response(
        lambda it: f"It has {counted(len(it.brokers), 'active broker')} and {counted(len(it.topics), 'topic')}."
    ),
    kafka.DescribeLogDirsRequest: request("What is on your disk?"),
    kafka.DescribeLogDirsResponse: response(lambda it: f"My disk has {counted(len(it.replicas), 'replica')}."),
    kafka.ApiVersionsRequest: request("Let me connect."),
    kafka.ApiVersionsResponse: response("We are connected."),
    kafka.ConnectionReset: Saying(ENDS["reset"]),
    kafka.Overdue: request("What has become of my request?", asks=False, routine=True),
    kafka.PacketLost: response("A packet was lost. Ask again.", routine=True),
}
