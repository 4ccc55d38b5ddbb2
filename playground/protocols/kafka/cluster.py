"""The APIs that describe the brokers, elect leaders and move partitions (KIP-700, KIP-460, KIP-455, KIP-113)."""

from collections.abc import Sequence

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import DescribeClusterResponse, DescribeLogDirsResponse, Request, Response
from algorithms.broker.topics import TopicPartition, unused_settings
from playground.protocols.kafka.administration import Administration, Inquiry, outcome
from playground.protocols.kafka.broker_settings import ALL_BROKERS, FOLLOWER_RATE, LOG_DIR, set_by_clients
from playground.protocols.kafka.call import BLANK, CLUSTER_ID, USUAL, Call, by_partition, by_topic
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.configs import config_in
from playground.protocols.kafka.topics import brokers_up

OF_BROKERS = 1
"""The type of endpoint that these ports are (KIP-919)."""
PREFERRED = 0
UNCLEAN = 1


class DescribeCluster(Inquiry):
    """The brokers with their addresses and racks."""

    key = 60
    versions = (0, 2)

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
        allowed = self.context.authorized("cluster", self.body.include_cluster_authorized_operations)
        return {"cluster_id": CLUSTER_ID, "controller_id": controller, "brokers": brokers, **allowed}


class ElectLeaders(Administration):
    """Gives some partitions, or all, to their preferred leaders; or, if they have no leader, to any replica."""

    key = 43
    versions = (0, 2)

    def ask(self) -> Sequence[Request]:
        self.partitions = tuple(by_partition(self.body.topic_partitions or (), "topic", "partitions"))
        if self.body.election_type not in (PREFERRED, UNCLEAN):
            return ()
        return self.look_up() if self.body.topic_partitions is None else self._elections()

    def decide(self, cluster: DescribeClusterResponse) -> Sequence[Request]:
        self.partitions = tuple(metadata.partition for topic in cluster.topics for metadata in topic.partitions)
        return self._elections()

    def _elections(self) -> list[Request]:
        is_unclean = self.body.election_type == UNCLEAN
        return [messages.ElectLeadersRequest(*BLANK, partition, is_unclean) for partition in self.partitions]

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

    key = 45
    versions = (0, 1)

    def ask(self) -> Sequence[Request | Response]:
        self.moves = by_partition(self.body.topics, *USUAL)
        self.may_resize = getattr(self.body, "allow_replication_factor_change", True)
        return self.look_up() if self.moves else []

    def decide(self, cluster: DescribeClusterResponse) -> Sequence[Request | Response]:
        sizes = {
            metadata.partition: len(metadata.replicas) for topic in cluster.topics for metadata in topic.partitions
        }
        sizes |= {each.partition: len(each.replicas) - len(each.removing) for each in cluster.moving}
        return [
            self._move(cluster, partition, self.moves[partition].replicas, sizes.get(partition))
            for partition in self.moves
        ]

    def _move(
        self, cluster: DescribeClusterResponse, partition: TopicPartition, replicas: list[int] | None, size: int | None
    ) -> Request | Response:
        names = tuple(map(self.context.brokers.name_of, replicas or ()))
        if replicas is not None and not (names and all(names)):
            return Response(*BLANK, Error.INVALID_REPLICA_ASSIGNMENT, "the replicas must be ids of brokers")
        if names and not self.may_resize and size not in (None, len(names)):
            what = f"the partition would have {len(names)} replicas instead of {size}"
            return Response(*BLANK, Error.INVALID_REPLICATION_FACTOR, what)
        rates = (self._rate(cluster, partition, each) for each in replicas or ())
        return messages.AlterPartitionReassignmentsRequest(
            *BLANK, partition, names, min(filter(None, rates), default=0)
        )

    def _rate(self, cluster: DescribeClusterResponse, partition: TopicPartition, broker_id: int) -> int:
        """The bytes a second at which a new replica may copy the partition; 0 for no limit (KIP-73)."""
        config = config_in(cluster, partition.topic)
        changed = set_by_clients(cluster)
        throttled = unused_settings(config).get("follower.replication.throttled.replicas", "") if config else ""
        if throttled != "*" and f"{partition.partition}:{broker_id}" not in throttled.split(","):
            return 0
        return int((changed.get(ALL_BROKERS, {}) | changed.get(str(broker_id), {})).get(FOLLOWER_RATE, 0))

    def answer(self, responses: Sequence[Response]) -> Fields:
        results = by_topic(dict(zip(self.moves, map(outcome, responses), strict=True)), *USUAL)
        return {"responses": results, "allow_replication_factor_change": self.may_resize}


class ListPartitionReassignments(Inquiry):
    """The moves that are under way, of some partitions or of all."""

    key = 46
    versions = (0, 0)

    def answer(self, responses: Sequence[DescribeClusterResponse]) -> Fields:
        wanted = by_partition(self.body.topics or (), "name", "partition_indexes")
        id_of = self.context.brokers.id_of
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


class DescribeLogDirs(Call[DescribeLogDirsResponse]):
    """The sizes of some replicas on this broker, or of all. A broker has one log directory."""

    key = 35
    versions = (1, 4)

    def ask(self) -> Sequence[Request]:
        return [messages.DescribeLogDirsRequest(*BLANK)]

    def answer(self, responses: Sequence[DescribeLogDirsResponse]) -> Fields:
        wanted = by_partition(self.body.topics or (), "topic", "partitions")
        found = {
            each.partition: {"partition_size": each.size}
            for each in responses[0].replicas
            if self.body.topics is None or each.partition in wanted
        }
        return {"results": [{"log_dir": LOG_DIR, "topics": by_topic(found, *USUAL)}]}


class AlterReplicaLogDirs(Call[DescribeLogDirsResponse]):
    """Moves replicas to another log directory of their broker. It succeeds only for the one in which they are."""

    key = 34
    versions = (1, 2)

    def ask(self) -> Sequence[Request]:
        return [messages.DescribeLogDirsRequest(*BLANK)]

    def answer(self, responses: Sequence[DescribeLogDirsResponse]) -> Fields:
        stored = {each.partition for each in responses[0].replicas}
        found = {}
        for directory in self.body.dirs:
            for partition in by_partition(directory.topics, "name", "partitions"):
                error = Error.NONE if partition in stored else Error.REPLICA_NOT_AVAILABLE
                found[partition] = {"error_code": error if directory.path == LOG_DIR else Error.LOG_DIR_NOT_FOUND}
        return {"results": by_topic(found, "topic_name", "partitions", "partition_index")}


CALLS = (
    DescribeCluster,
    ElectLeaders,
    AlterPartitionReassignments,
    ListPartitionReassignments,
    DescribeLogDirs,
    AlterReplicaLogDirs,
)
