"""How Kafka's settings are written: for brokers and topics, and for the Java clients, librdkafka and kafka-python."""

import re
from collections.abc import Collection, Iterator
from typing import Any

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.units import MS, SECOND
from playground.io import CENTURY, COUNT, WHOLE, BadInput, brief
from playground.system_api import Changes, Notation, Spelling
from playground.systems.broker import idempotence, rebalance_protocol
from playground.systems.broker.settings import CLIENT_RANGES

CONTROLLED_SHUTDOWN = "controlled.shutdown.enable"
"""The simulator does not model it, but it decides whether a real cluster's report has a row for a shutdown."""

SYNONYMS = {
    "log.retention.minutes": "retention_time",
    "log.retention.hours": "retention_time",
    "log.roll.hours": "segment_time",
    "log.retention.check.interval.ms": "log_retention_check_interval",
    "broker.request.timeout.ms": "replica_request_timeout",
    # A topic's own names. They apply to every topic.
    "partitions": "num_partitions",
    "replication.factor": "default_replication_factor",
    "replication-factor": "default_replication_factor",
    "replication_factor": "default_replication_factor",
    "cleanup.policy": "cleanup_policy",
    "retention.ms": "retention_time",
    "retention.bytes": "retention_bytes",
    "segment.ms": "segment_time",
    "segment.bytes": "segment_bytes",
    "delete.retention.ms": "delete_retention_time",
    "max.message.bytes": "max_message_bytes",
    "flush.messages": "flush_messages",
    # Each client has its own value of these.
    "group.instance.id": "client.static_membership",
    "transactional.id": "client.transactional_id",
    # librdkafka.
    "request.required.acks": "client.acks",
    "message.send.max.retries": "client.retries",
    "message.timeout.ms": "client.delivery_timeout",
    "queue.buffering.max.ms": "client.linger",
    "max.in.flight": "client.max_in_flight",
    "fetch.wait.max.ms": "client.fetch_max_wait",
    "topic.metadata.refresh.interval.ms": "client.metadata_max_age",
    # As our flags and reports abbreviate them.
    "replicas": "default_replication_factor",
    "min-isr": "min_insync_replicas",
    # aiokafka.
    "max_batch_size": "client.batch_size",
}

ASSIGNORS = {
    "range": "range",
    "roundrobin": "round_robin",
    "sticky": "sticky",
    "cooperativesticky": "cooperative_sticky",
}


def _assignor(text: str) -> str:
    """Of a list, a group takes the first that all members have. It is cooperative only if all in the list are."""
    classes = [class_path.rpartition(".")[2] for class_path in re.findall(r"[\w.-]+", text.lower())]
    names = [re.sub(r"[-_]|(partition)?assignor$", "", class_name) for class_name in classes]
    if not names or not all(name in ASSIGNORS for name in names):
        known = "RangeAssignor, RoundRobinAssignor, StickyAssignor, CooperativeStickyAssignor"
        raise BadInput(f'cannot be "{brief(text)}"; valid values: {known}')
    first = ASSIGNORS[names[0]]
    return "sticky" if first == "cooperative_sticky" and len(set(names)) > 1 else first


def _voters(text: str) -> int:
    if re.fullmatch(r"[0-9]{1,9}", text):
        return int(text)
    voters = text.strip("[]").split(",")
    if not all(re.fullmatch(r"[0-9]+@\S+", voter.strip(' "')) for voter in voters):
        raise BadInput(f'must be the number of voters, or a list like 1@a:9093,2@b:9093, not "{brief(text)}"')
    return len(voters)


def _cleanup_policy(text: str) -> str:
    policies = sorted(set(re.findall(r"\w+", text.lower())))
    if not policies or not {"compact", "delete"}.issuperset(policies):
        raise BadInput(f'must be delete, compact or both, not "{brief(text)}"')
    return ",".join(policies)


def _not_zero(text: str) -> int:
    """Kafka refuses the 0 by which we mean "never"."""
    if not re.fullmatch(r"[1-9][0-9]{0,18}", text):
        raise BadInput(f'must be a positive integer, not "{brief(text)}"')
    return min(int(text), int(COUNT.most))


NEVER_ZERO = (
    "segment_time", "offsets_commit_timeout", "producer_id_expiration", "replica_fetch_backoff",
    "client.retry_backoff", "client.retry_backoff_max", "client.reconnect_backoff", "client.reconnect_backoff_max",
    "client.fetch_max_wait", "client.metadata_max_age",
    "group_consumer_max_session_timeout", "group_consumer_max_heartbeat_interval",
)  # fmt: skip
"""Times for which our 0 is invalid, or means "no limit"."""

NOTATIONS = {
    # For Kafka -1 is no limit, and 0 the lowest one.
    "retention_time": Notation({"-1": 0}, least=MS),
    "retention_bytes": Notation({"-1": 0, "0": 1}),
    "client.connections_max_idle": Notation({"-1": 0}),
    **dict.fromkeys(NEVER_ZERO, Notation(least=MS)),
    "flush_messages": Notation({str(WHOLE.most): 0}, read=_not_zero),
    "cleanup_policy": Notation(read=_cleanup_policy),
    "controller.quorum.voters": Notation(read=_voters),
    "eligible.leader.replicas.version": Notation({"0": False, "1": True}, only_words=True),
    "replica.selector.class": Notation(
        {
            "org.apache.kafka.common.replica.RackAwareReplicaSelector": "rack_aware",
            "RackAwareReplicaSelector": "rack_aware",
            "null": "leader",
        },
        only_words=True,
    ),
    "client.acks": Notation({"0": "0", "1": "1", "all": "all", "-1": "all"}, only_words=True),
    "client.batch_size": Notation({"0": CLIENT_RANGES["batch_size"].least}),
    "client.retries": Notation(dict.fromkeys((str(COUNT.most), "Integer.MAX_VALUE", "inf"), COUNT.most)),
    "client.auto_offset_reset": Notation(
        {
            **dict.fromkeys(("earliest", "smallest", "beginning"), "earliest"),
            **dict.fromkeys(("latest", "largest", "end"), "latest"),
            **dict.fromkeys(("none", "error"), "none"),
        }
    ),
    "client.partition_assignment_strategy": Notation(
        {
            "RangeAssignor": "range",
            "RoundRobinAssignor": "round_robin",
            "StickyAssignor": "sticky",
            "CooperativeStickyAssignor": "cooperative_sticky",
        },
        read=_assignor,
    ),
    "group.instance.id": Notation({"NAME": True, "null": False, "None": False, "false": False}, read=bool),
    **dict.fromkeys(("transactional.id", "group.remote.assignor"), Notation({"null": "", "None": ""})),
    "message.timeout.ms": Notation({"0": CENTURY}),
    "topic.metadata.refresh.interval.ms": Notation({"-1": CENTURY}),
}


def completed(changes: Changes) -> dict[str, Any]:
    """The timeouts that move with one that is given under Kafka's name, unless they are given too."""
    found = {}
    shortest = "controller_election_timeout_shortest"
    longest = "controller_election_timeout_longest"
    if shortest in changes.real:
        found[longest] = changes.before(longest) + changes.after(shortest) - changes.before(shortest)
    wait = changes.after("replica_fetch_wait_max")
    if "replica_fetch_wait_max" in changes.real and wait >= changes.before("replica_fetch_timeout"):
        found["replica_fetch_timeout"] = wait + SECOND
    attempt = changes.after("client.linger") + changes.after("client.request_timeout")
    if changes.real and attempt > changes.before("client.delivery_timeout"):
        found["client.delivery_timeout"] = attempt  # As in KafkaProducer.configureDeliveryTimeout.
    delivery = changes.after("client.delivery_timeout")
    if changes.real.get("client.delivery_timeout") == "message.timeout.ms" and attempt > delivery:
        # librdkafka gives a request no more time than its records have left.
        found["client.request_timeout"] = max(MS, delivery - changes.after("client.linger"))
    if "client.retry_backoff" in changes.real and changes.before("client.rejoin_backoff"):
        found["client.rejoin_backoff"] = changes.after("client.retry_backoff")
    return {path: time for path, time in found.items() if path not in changes.values and time != changes.before(path)}


def _conflicts(client: BrokerClientSettings, stated: Collection[str]) -> Iterator[str]:
    yield from idempotence.conflicts(client, stated)
    yield from rebalance_protocol.ignored_settings(client, stated)


INSTEAD = {
    "broker.rack": "to configure racks, set zones=3",
    "broker.id node.id": 'to name the brokers, set nodes=["kafka-1", "kafka-2", "kafka-3"]',
    "process.roles": "the first nodes are the controllers, and separate_controllers=true makes them dedicated",
    "controller.quorum.bootstrap.servers": "set the number of controllers, as in controllers=3",
    "zookeeper.*": "the brokers use KRaft, where broker.session.timeout.ms determines when a broker is fenced",
    "transaction.state.log.min.isr": "min.insync.replicas applies to that topic too",
    "controlled.shutdown.*": '"shut down n1" is a controlled shutdown, and "kill n1" is a crash',
    "log.flush.interval.ms flush.ms": "the closest supported setting is log.flush.interval.messages",
    "controller.quorum.election.*": "the closest supported setting is controller.quorum.fetch.timeout.ms",
    "max.partition.fetch.bytes fetch.message.max.bytes": "the closest supported setting is fetch.max.bytes",
    "socket.timeout.ms": "clients use request.timeout.ms",
    "replica.socket.timeout.ms": "followers use broker.request.timeout.ms",
    "auto.commit.enable": "the closest supported setting is enable.auto.commit",
    "*.replication.throttled.rate *.replication.throttled.replicas": (
        'throttle a reassignment, as in "reassign orders/0 n1 n2 n4 --throttle 4kB/s". With a capacity, '
        "transfer_throttle limits all reassignments in records per second"
    ),
    "group.id": "set the group per consumer, as in broker.client.c1.group.id=billing",
}

UNMODELLED = """
    ssl.* sasl.* security.* super.users allow.* delegation.* *listener* bootstrap.* socket.* connection.* *.reauth.ms
    max.connection* *.threads num.recovery.* num.replica.* queued.* *.buffer.bytes *.buffer.size *.purgatory.*
    *.class *.classes *.class.name *serializer *compression.* metric* *quota* *.throttled.* confluent.* jmx.* *.opts
    remote.* *local.retention.* group.share.* share.coordinator.* *streams.* inter.broker.* cluster.id
    log.dir* log.cleaner.enable log.cleaner.io.* *compaction.lag.ms *min.cleanable.* *preallocate *.delete.delay.ms
    log.flush.*.interval.ms *index.*bytes *message.timestamp.* *message.format.version *.jitter.* delete.topic.enable
    metadata.log.* metadata.max.idle.* metadata.max.retention.* metadata.recovery.* metadata.broker.list
    controller.quorum.append.* controller.quorum.retry.* controller.quorum.*.bytes initial.broker.*
    leader.imbalance.per.broker.percentage replica.fetch.min.bytes replica.fetch.response.max.bytes
    group.coordinator.* group.consumer.assignor* group.consumer.*.assignment.*
    group.consumer.max.size group.max.size offset.*
    offsets.retention.check.* offsets.commit.required.acks offsets.topic.segment.bytes transactional.id.expiration.ms
    transaction.state.log.segment.bytes transaction.remove.* transaction.*.enable
    client.id client.dns.lookup buffer.memory max.block.ms partitioner* check.crcs exclude.internal.topics
    api.version* batch.num.messages queue.buffering.max.messages queue.buffering.max.kbytes sticky.partitioning.*
    enable.auto.offset.store enable.partition.eof enable.gapless.guarantee fetch.*.backoff.ms statistics.interval.ms
    topic.metadata.refresh.fast.* coordinator.query.* receive.message.max.bytes consumer_timeout_ms
    rebalance.*.ms rebalance.max.retries
"""

SPELLING = Spelling(
    prefixes=("kafka", "kafka.cfg"),
    synonyms=SYNONYMS,
    notations=NOTATIONS,
    fallbacks=("log.retention.hours", "log.retention.minutes", "log.roll.hours"),
    unmodelled=UNMODELLED,
    instead=INSTEAD,
    completed=completed,
    conflicts=_conflicts,
)
