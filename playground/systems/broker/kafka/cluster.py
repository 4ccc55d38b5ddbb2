"""The APIs that describe the brokers, elect leaders and move partitions (KIP-700, KIP-460, KIP-455)."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import DescribeClusterResponse, Request, Response
from algorithms.broker.topics import TopicPartition
from playground.systems.broker.kafka.administration import Administration, Inquiry, outcome
from playground.systems.broker.kafka.call import BLANK, USUAL, by_partition, by_topic
from playground.systems.broker.kafka.codec import Fields
from playground.systems.broker.kafka.topics import CLUSTER_ID, brokers_up

OF_BROKERS = 1
"""The type of endpoint that these ports are (KIP-919)."""
PREFERRED, UNCLEAN = 0, 1


class DescribeCluster(Inquiry):
    """The brokers with their addresses and racks."""

    key, versions = 60, (0, 2)

    def answer(self, responses: Sequence[DescribeClusterResponse]) -> Fields:
        if self.body.endpoint_type != OF_BROKERS:
            return outcome(Response(*BLANK, Error.MISMATCHED_ENDPOINT_TYPE))
        up, controller = brokers_up(self.context, responses[0])
        listed = self.context.brokers.ports if self.body.include_fenced_brokers else up
        brokers = [
            {
                **self.context.address(each.name),
                "broker_id": self.context.brokers.id_of(each.name),
                "rack": each.rack or None,
                "is_fenced": each.is_fenced,
            }
            for each in sorted(responses[0].registered, key=lambda each: self.context.brokers.id_of(each.name))
            if each.name in listed
        ]
        return {"cluster_id": CLUSTER_ID, "controller_id": controller, "brokers": brokers}


class ElectLeaders(Administration):
    """Gives some partitions, or all, to their preferred leaders; or, if they have no leader, to any replica."""

    key, versions = 43, (0, 2)

    def ask(self) -> Sequence[Request]:
        self.partitions = tuple(by_partition(self.body.topic_partitions or (), "topic", "partitions"))
        if self.body.election_type not in (PREFERRED, UNCLEAN):
            return ()
        return self.look_up() if self.body.topic_partitions is None else self._elections()

    def decide(self, cluster: DescribeClusterResponse) -> Sequence[Request]:
        self.partitions = tuple(each.partition for topic in cluster.topics for each in topic.partitions)
        return self._elections()

    def _elections(self) -> list[Request]:
        is_unclean = self.body.election_type == UNCLEAN
        return [messages.ElectLeadersRequest(*BLANK, each, is_unclean) for each in self.partitions]

    def answer(self, responses: Sequence[Response]) -> Fields:
        if self.body.election_type not in (PREFERRED, UNCLEAN):
            return {"error_code": Error.INVALID_REQUEST}
        found = {
            partition: outcome(each)
            for partition, each in zip(self.partitions, responses if self.partitions else (), strict=True)
            if self.body.topic_partitions is not None or each.error is not Error.ELECTION_NOT_NEEDED
        }
        return {"replica_election_results": by_topic(found, "topic", "partition_result", "partition_id")}


class AlterPartitionReassignments(Administration):
    """Moves partitions to other brokers. Without replicas it cancels a move."""

    key, versions = 45, (0, 0)

    def ask(self) -> Sequence[Request | Response]:
        self.moves = by_partition(self.body.topics, *USUAL)
        return [self._move(partition, each.replicas) for partition, each in self.moves.items()]

    def _move(self, partition: TopicPartition, replicas: list[int] | None) -> Request | Response:
        names = tuple(map(self.context.brokers.name_of, replicas or ()))
        if replicas is not None and not (names and all(names)):
            return Response(*BLANK, Error.INVALID_REPLICA_ASSIGNMENT, "the replicas must be ids of brokers")
        return messages.AlterPartitionReassignmentsRequest(*BLANK, partition, names)

    def answer(self, responses: Sequence[Response]) -> Fields:
        return {"responses": by_topic(dict(zip(self.moves, map(outcome, responses), strict=True)), *USUAL)}


class ListPartitionReassignments(Inquiry):
    """The moves that are under way, of some partitions or of all."""

    key, versions = 46, (0, 0)

    def answer(self, responses: Sequence[DescribeClusterResponse]) -> Fields:
        wanted, id_of = by_partition(self.body.topics or (), "name", "partition_indexes"), self.context.brokers.id_of
        found = {
            each.partition: {
                "replicas": list(map(id_of, each.replicas)),
                "adding_replicas": list(map(id_of, each.adding)),
                "removing_replicas": list(map(id_of, each.removing)),
            }
            for each in responses[0].moving
            if self.body.topics is None or each.partition in wanted
        }
        return {"topics": by_topic(found, *USUAL)}


CALLS = DescribeCluster, ElectLeaders, AlterPartitionReassignments, ListPartitionReassignments
