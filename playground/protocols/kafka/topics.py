"""The APIs that describe, create, enlarge and delete topics."""

from collections import Counter
from collections.abc import Sequence
from types import SimpleNamespace

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    DeleteTopicsRequest,
    DescribeClusterRequest,
    DescribeClusterResponse,
    ExternalAlterTopicRequest,
    ExternalCreateTopicsRequest,
    MetadataRequest,
    MetadataResponse,
    Request,
    Response,
)
from algorithms.broker.messages.data import PartitionMetadata, TopicMetadata
from algorithms.broker.topics import INTERNAL, TopicConfig, is_topic_name
from playground.protocols.kafka.administration import MOST_TOPICS, Administration, Inquiry, limited, outcome
from playground.protocols.kafka.call import BLANK, CLUSTER_ID, Call, Context, topic_id_of, uuid_of
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.topic_settings import config_of, described
from playground.protocols.kafka.without_effect import ignored
from playground.systems.broker import PARTITIONS

METADATA_TOPIC = "__cluster_metadata"
DEFAULT = -1
"""As a number of partitions or replicas: the cluster's."""
MOST_DESCRIBED = 2_000
"""Partitions in one reply to DescribeTopicPartitions (max.request.partition.size.limit)."""


def brokers_up(context: Context, response: MetadataResponse) -> tuple[list[str], int]:
    """The brokers that a client can use, and the id of the one to which it is to send requests for the controller."""
    up = [name for name in response.brokers if name in context.brokers.ports]
    # Any broker passes a request on to the controller, so any will do while there is none.
    return up, context.brokers.id_of(response.controller if response.controller in up else next(iter(up), ""))


def _topic(context: Context, name: str, known: TopicMetadata | None, up: list[str]) -> Fields:
    if not is_topic_name(name):
        return {"name": name, "error_code": Error.INVALID_TOPIC_EXCEPTION}
    if known is None or known.error is not Error.NONE:
        return {
            "name": name,
            "error_code": Error.UNKNOWN_TOPIC_OR_PARTITION,
            "is_internal": bool(known) and name in INTERNAL,
        }
    context.memory.note_topic(known.topic_id, name)
    partitions = [_partition(context, partition, up) for partition in known.partitions]
    return {
        "name": name,
        "topic_id": uuid_of(known.topic_id),
        "is_internal": name in INTERNAL,
        "partitions": partitions,
    }


def _partition(context: Context, known: PartitionMetadata, up: list[str]) -> Fields:
    id_of = context.brokers.id_of
    return {
        "error_code": known.error,
        "partition_index": known.partition.partition,
        "leader_id": id_of(known.leader),
        "leader_epoch": known.leader_epoch,
        "replica_nodes": [id_of(name) for name in known.replicas],
        "isr_nodes": [id_of(name) for name in known.in_sync_replicas],
        "eligible_leader_replicas": [id_of(name) for name in known.eligible_leader_replicas],
        "offline_replicas": [id_of(name) for name in known.replicas if name not in up],
    }


class Metadata(Call[MetadataResponse]):
    """The brokers with their addresses, and the leaders of some topics or of all. Topics are named, or given by id."""

    key = 3
    versions = (0, 13)
    newest_of_2_3 = 5

    def ask(self) -> Sequence[Request]:
        """A broker may create the topics that it is asked for by name. The others are picked from the list of all."""
        body = self.body
        self.wants_all = body.topics is None or (self.version == 0 and not body.topics)
        self.ids = tuple(dict.fromkeys(each.topic_id for each in body.topics or () if each.topic_id))
        self.names = tuple(dict.fromkeys(each.name or "" for each in body.topics or () if not each.topic_id))
        named = tuple(name for name in self.names if body.allow_auto_topic_creation or name in INTERNAL)[:MOST_TOPICS]
        lists = (named,) if named in (self.names, ()) else (named, ())
        requests: list[Request] = [MetadataRequest(*BLANK, topics) for topics in lists]
        if self.ids or (self.wants_all and self.context.kafka_version != "2.3"):
            requests.append(DescribeClusterRequest(*BLANK))  # It lists the internal topics as well.
        return requests

    def accepts(self, response: MetadataResponse) -> bool:
        """Kafka has no way to say that a broker is still starting: its port would not be open yet."""
        return bool(response.brokers)

    def first_error(self, responses: Sequence[MetadataResponse]) -> Error | None:
        """Why a topic that the client has named, or one of its partitions, cannot be used; None if all can."""
        known = {metadata.topic: metadata for response in responses for metadata in response.topics}
        if any(name not in known for name in self.names):
            return Error.UNKNOWN_TOPIC_OR_PARTITION
        topics = [known[name] for name in self.names]
        errors = (
            *(topic.error for topic in topics),
            *(partition.error for topic in topics for partition in topic.partitions),
        )
        return next((error for error in errors if error is not Error.NONE), None)

    def answer(self, responses: Sequence[MetadataResponse]) -> Fields:
        context = self.context
        known = {metadata.topic: metadata for response in responses for metadata in response.topics}
        up, controller = brokers_up(context, responses[-1])
        topics = [_topic(context, name, known.get(name), up) for name in (known if self.wants_all else self.names)]
        by_id = {uuid_of(each.topic_id): each for each in known.values()} if self.ids else {}
        for uuid in self.ids:
            missing = {
                "name": None if self.version >= 12 else "",
                "topic_id": uuid,
                "error_code": Error.UNKNOWN_TOPIC_ID,
            }
            topics.append(_topic(context, by_id[uuid].topic, by_id[uuid], up) if uuid in by_id else missing)
        if allowed := context.authorized("topic", self.body.include_topic_authorized_operations):
            topics = [{**topic, **allowed} for topic in topics]
        return {
            **context.authorized("cluster", getattr(self.body, "include_cluster_authorized_operations", False)),
            "brokers": context.addresses(up),
            "cluster_id": CLUSTER_ID,
            "controller_id": controller,
            "topics": topics,
        }


class DescribeTopicPartitions(Inquiry):
    """The partitions of some topics or of all, by name and in pages, with their eligible leaders (KIP-966)."""

    key = 75
    versions = (0, 0)

    def answer(self, responses: Sequence[DescribeClusterResponse]) -> Fields:
        body = self.body
        known = {metadata.topic: metadata for metadata in responses[0].topics}
        up, _ = brokers_up(self.context, responses[0])
        first, start = (body.cursor.topic_name, max(0, body.cursor.partition_index)) if body.cursor else ("", 0)
        names = sorted(name for name in dict.fromkeys(topic.name for topic in body.topics) or known if name >= first)
        topics: list[Fields] = []
        room = max(1, min(body.response_partition_limit, MOST_DESCRIBED))
        for name in names:
            topic = _topic(self.context, name, known.get(name), up)
            skipped = start if name == first else 0
            rest = [{**each, "error_code": Error.NONE} for each in topic.get("partitions", [])[skipped:]]
            if room or not rest:
                topics.append({**topic, **self.context.authorized("topic"), "partitions": rest[:room]})
            if len(rest) > room:
                return {"topics": topics, "next_cursor": {"topic_name": name, "partition_index": skipped + room}}
            room -= len(rest)
        return {"topics": topics}


class ChangeOfTopics(Administration):
    """A request that may name each topic only once."""

    twice: frozenset[str] = frozenset()

    def each_once(self, topics: list[SimpleNamespace]) -> list[SimpleNamespace]:
        """The topics without repetitions of a name, which `twice` then lists. Raises ProtocolError."""
        names = Counter(each.name for each in limited(topics) if each.name is not None)
        self.twice = frozenset(name for name, count in names.items() if count > 1)
        return list({number if each.name is None else each.name: each for number, each in enumerate(topics)}.values())


NAMED_TWICE = AdministrationResponse(*BLANK, Error.INVALID_REQUEST, "the request names this topic twice")


class CreateTopics(ChangeOfTopics):
    """New topics, with numbers of partitions and replicas or with the brokers of each partition."""

    key = 19
    versions = (2, 7)
    newest_of_2_3 = 4

    def ask(self) -> Sequence[Request | Response]:
        self.body.topics = self.each_once(self.body.topics)
        self.asked = [self.contradiction(topic) or self._creation(topic) for topic in self.body.topics]
        return self.asked

    def contradiction(self, topic: SimpleNamespace) -> AdministrationResponse | None:
        """The refusal of a topic that no cluster could create."""
        if topic.name in self.twice:
            return NAMED_TWICE
        if topic.name == METADATA_TOPIC:
            return AdministrationResponse(*BLANK, Error.INVALID_REQUEST, f"{METADATA_TOPIC} is the controllers' log")
        if topic.assignments and (topic.num_partitions, topic.replication_factor) != (DEFAULT, DEFAULT):
            what = "with assignments, the numbers of partitions and replicas must be -1"
            return AdministrationResponse(*BLANK, Error.INVALID_REQUEST, what)
        return None

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request]:
        """From version 5 on the reply describes the new topics (KIP-525)."""
        if responses and isinstance(responses[0], DescribeClusterResponse):
            return ()
        self.outcomes = responses
        return self.look_up() if self.version >= 5 else ()

    def _creation(self, topic: SimpleNamespace) -> Request | AdministrationResponse:
        given = {assignment.partition_index: assignment.broker_ids for assignment in topic.assignments}
        name_of = self.context.brokers.name_of
        assignments = tuple(tuple(map(name_of, given.get(number, ()))) for number in range(len(topic.assignments)))
        count = topic.num_partitions
        factor = topic.replication_factor
        if assignments:
            count = len(assignments)
            factor = len(assignments[0]) or DEFAULT
        if count != DEFAULT and not 1 <= count <= PARTITIONS.most:
            what = f"a topic has 1 to {PARTITIONS.most} partitions, not {count}"
            return AdministrationResponse(*BLANK, Error.INVALID_PARTITIONS, what)
        if factor != DEFAULT and factor < 1:
            return AdministrationResponse(*BLANK, Error.INVALID_REPLICATION_FACTOR, "a partition needs a replica")
        try:
            config = config_of((setting.name, setting.value) for setting in topic.configs)
        except ValueError as error:
            return AdministrationResponse(*BLANK, Error.INVALID_CONFIG, str(error))
        self.ignored += ignored((setting.name, setting.value) for setting in topic.configs)
        size = max(0, count), max(0, factor)
        return ExternalCreateTopicsRequest(
            *BLANK, topic.name, *size, config, assignments=assignments, validate_only=self.body.validate_only
        )

    def answer(self, responses: Sequence[Response]) -> Fields:
        topics = []
        for topic, asked, response in zip(self.body.topics, self.asked, self.outcomes, strict=True):
            result = {"name": topic.name, **outcome(response)}
            if isinstance(responses[0], DescribeClusterResponse) and response.error is Error.NONE:
                assert isinstance(asked, ExternalCreateTopicsRequest), f"{topic.name} was created without a request"
                result |= _created(asked, responses[0])
            topics.append(result)
        return {"topics": topics}


def _created(asked: ExternalCreateTopicsRequest, cluster: DescribeClusterResponse) -> Fields:
    """A new topic, or what it would be. It has no id if it was only validated, or this broker has not heard of it."""
    usual = dict(cluster.settings)
    factor = min(usual["default_replication_factor"], len(cluster.registered))
    return {
        "topic_id": next(
            (uuid_of(metadata.topic_id) for metadata in cluster.topics if metadata.topic == asked.topic), None
        ),
        "num_partitions": asked.partitions or usual["num_partitions"],
        "replication_factor": asked.replication_factor or factor,
        "configs": described(asked.config, cluster.defaults),
    }


class CreatePartitions(ChangeOfTopics):
    """More partitions for topics. `count` is the new total."""

    key = 37
    versions = (0, 3)

    def ask(self) -> Sequence[Request | Response]:
        self.body.topics = self.each_once(self.body.topics)
        return [NAMED_TWICE if topic.name in self.twice else self._growth(topic) for topic in self.body.topics]

    def _growth(self, topic: SimpleNamespace) -> Request | Response:
        if not 1 <= topic.count <= PARTITIONS.most:
            what = f"a topic has 1 to {PARTITIONS.most} partitions, not {topic.count}"
            return AdministrationResponse(*BLANK, Error.INVALID_PARTITIONS, what)
        given = tuple(tuple(map(self.context.brokers.name_of, each.broker_ids)) for each in topic.assignments or ())
        return ExternalAlterTopicRequest(
            *BLANK, topic.name, TopicConfig(), topic.count, assignments=given, validate_only=self.body.validate_only
        )

    def answer(self, responses: Sequence[Response]) -> Fields:
        results = zip(self.body.topics, responses, strict=True)
        return {"results": [{"name": topic.name, **outcome(response)} for topic, response in results]}


class DeleteTopics(ChangeOfTopics):
    """The end of topics, with their records and the offsets that groups have committed for them."""

    key = 20
    versions = (1, 6)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request | Response]:
        named = (SimpleNamespace(name=name, topic_id=None) for name in getattr(self.body, "topic_names", ()))
        self.topics = self.each_once([*named, *self.body.topics])
        return self.look_up() if any(topic.topic_id for topic in self.topics) else self.decide(None)

    def decide(self, cluster: DescribeClusterResponse | None) -> Sequence[Request | Response]:
        names = {metadata.topic_id: metadata.topic for metadata in cluster.topics} if cluster else {}
        return [NAMED_TWICE if topic.name in self.twice else self._deletion(topic, names) for topic in self.topics]

    @staticmethod
    def _deletion(topic: SimpleNamespace, names: dict[int, str]) -> Request | Response:
        if (topic.name is None) == (topic.topic_id is None):
            return AdministrationResponse(*BLANK, Error.INVALID_REQUEST, "a topic needs either its name or its id")
        if topic.topic_id is not None:
            topic.name = names.get(topic_id_of(topic.topic_id))
        if topic.name is None:
            return AdministrationResponse(*BLANK, Error.UNKNOWN_TOPIC_ID)
        return DeleteTopicsRequest(*BLANK, topic.name)

    def answer(self, responses: Sequence[Response]) -> Fields:
        results = zip(self.topics, responses, strict=True)
        return {"responses": [{**vars(topic), **outcome(response)} for topic, response in results]}


CALLS = DescribeTopicPartitions, CreateTopics, CreatePartitions, DeleteTopics
