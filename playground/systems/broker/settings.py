"""The settings of brokers and their clients: which values are valid, which ones "what if" offers, and Kafka's own."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.controller.topics import MOST_PARTITIONS
from algorithms.broker.declared_topics import DeclaredTopic, read_topics
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import INTERNAL, is_topic_name
from algorithms.broker.transactions.transaction import LAST_EPOCH
from algorithms.machine import Record, counted
from algorithms.units import MS, SECOND
from playground.io import COUNT, NODES, SOME, TIME_OR_NONE, WHOLE, Range, Ranges, brief, valid_values, write_duration
from playground.system_api import RealTimings, Variable
from playground.systems.broker.workload import BrokerWorkload

if TYPE_CHECKING:
    from playground.io import Table
    from playground.model import ServiceSpec, WorkloadSpec

FACTORS = ("default_replication_factor", "offsets_topic_replication_factor", "transaction_topic_replication_factor")
PARTITIONS = Range(1, 200)
"""The number of partitions that a topic may have."""
NAME_RULE = "use letters, digits, dots, hyphens and underscores, and avoid the names of internal topics"

RANGES: Ranges = {
    **dict.fromkeys(
        ("num_partitions", "offsets_topic_num_partitions", "transaction_topic_num_partitions"),
        PARTITIONS,
    ),
    **dict.fromkeys((*FACTORS, "controllers"), NODES),
    "min_insync_replicas": SOME,
    "retention_bytes": Range(0, WHOLE.most),
    "initial_producer_epoch": Range(0, LAST_EPOCH),
    **dict.fromkeys(("segment_bytes", "max_message_bytes", "replica_fetch_max_bytes"), Range(64, COUNT.most)),
    **dict.fromkeys(("retention_time", "segment_time", "delete_retention_time"), TIME_OR_NONE),
    **dict.fromkeys(("producer_id_expiration", "group_initial_rebalance_delay"), TIME_OR_NONE),
    **dict.fromkeys(("group_consumer_min_session_timeout", "group_consumer_max_session_timeout"), TIME_OR_NONE),
    **dict.fromkeys(("group_consumer_min_heartbeat_interval", "group_consumer_max_heartbeat_interval"), TIME_OR_NONE),
    "group_consumer_assignment_interval": TIME_OR_NONE,
}
CLIENT_RANGES: Ranges = {
    **dict.fromkeys(("max_poll_records", "max_in_flight", "max_request_size"), SOME),
    **dict.fromkeys(("fetch_min_bytes", "fetch_max_bytes"), SOME),
    "batch_size": Range(64, COUNT.most),
    **dict.fromkeys(("linger", "process_time", "rejoin_backoff", "revoke_time", "retry_backoff_max"), TIME_OR_NONE),
    "connections_max_idle": TIME_OR_NONE,
}


def check(table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
    """Raise BadInput if these nodes cannot run brokers, or a client, with these settings."""
    if isinstance(settings, BrokerClientSettings):
        _check_client(table, settings)
    if isinstance(settings, BrokerSettings):
        _check_brokers(table, settings, nodes)


def _check_client(table: Table, settings: BrokerClientSettings) -> None:
    _check_topics(table, "subscribe", settings.subscribe)
    if settings.subscribe and not settings.group_id:
        raise table.wrong("subscribe", 'a client that subscribes needs a group, as in group_id = "billing"')
    if settings.enable_idempotence and settings.acks == "all" and settings.max_in_flight > 5:
        sentence = f"max_in_flight = {settings.max_in_flight} is too high for idempotence, which allows 5 batches"
        raise table.wrong("max_in_flight", sentence)
    if settings.transactional_id and (settings.acks != "all" or not settings.enable_idempotence):
        raise table.wrong("transactional_id", 'a transactional producer needs acks = "all" and idempotence')
    if settings.delivery_timeout < settings.linger + settings.request_timeout:
        sentence = "delivery_timeout must be at least linger + request_timeout"
        raise table.wrong("delivery_timeout", sentence)
    if settings.group_remote_assignor and settings.group_protocol != "consumer":
        raise table.wrong("group_remote_assignor", 'server-side assignment requires group_protocol = "consumer"')
    if settings.heartbeat_interval >= settings.session_timeout:
        raise table.wrong("heartbeat_interval", "heartbeat_interval must be shorter than session_timeout")


def _check_topics(table: Table, key: str, topics: tuple[str, ...]) -> None:
    for topic in topics:
        if not is_topic_name(topic) or topic in INTERNAL:
            raise table.wrong(key, f'"{key}": "{brief(topic)}" is not a valid topic name; {NAME_RULE}')


def _check_brokers(table: Table, settings: BrokerSettings, nodes: tuple[str, ...]) -> None:
    _check_topics(table, "initial_topics", settings.initial_topics)
    _check_initial_topics(table, settings, table.texts("members", ()) or nodes)
    if settings.racks and len(settings.racks) < len(nodes):
        sentence = f"there are {len(nodes)} nodes but {len(settings.racks)} racks; specify one rack per node, in order"
        raise table.wrong("racks", sentence)
    shortest = settings.controller_election_timeout_shortest
    longest = settings.controller_election_timeout_longest
    if shortest > longest:
        raise table.wrong("controller_election_timeout_shortest", "the minimum timeout exceeds the maximum")
    if settings.broker_heartbeat_interval >= settings.broker_session_timeout:
        sentence = "the broker heartbeat interval must be shorter than broker_session_timeout"
        raise table.wrong("broker_heartbeat_interval", sentence)
    if settings.controllers > len(nodes) and "controllers" in table.values:
        sentence = f"the number of controllers ({settings.controllers}) exceeds the number of nodes ({len(nodes)})"
        raise table.wrong("controllers", sentence)
    if settings.group_min_session_timeout > settings.group_max_session_timeout:
        raise table.wrong("group_min_session_timeout", "the minimum session timeout exceeds the maximum")
    _check_consumer_protocol(table, settings)
    if settings.separate_controllers:
        _check_separate_controllers(table, settings, table.texts("members", ()) or nodes)
    for key in FACTORS:
        if key in table.values and getattr(settings, key) > len(nodes):
            raise table.wrong(key, f"replication factor {getattr(settings, key)} exceeds the node count ({len(nodes)})")
    _check_fetching(table, settings)


def _check_consumer_protocol(table: Table, settings: BrokerSettings) -> None:
    """Reject the times of KIP-848 with which a Kafka broker does not start (GroupCoordinatorConfig)."""
    _check_bounds(table, settings, "session_timeout", "session.timeout.ms")
    _check_bounds(table, settings, "heartbeat_interval", "heartbeat.interval.ms")
    if settings.group_consumer_heartbeat_interval >= settings.group_consumer_session_timeout:
        sentence = "the consumer heartbeat interval must be shorter than group_consumer_session_timeout"
        raise table.wrong("group_consumer_heartbeat_interval", sentence)


def _check_bounds(table: Table, settings: BrokerSettings, name: str, real_name: str) -> None:
    """Require that the setting `group_consumer_NAME` lies between its minimum and its maximum."""
    key = f"group_consumer_{name}"
    value = getattr(settings, key)
    least = getattr(settings, f"group_consumer_min_{name}")
    most = getattr(settings, f"group_consumer_max_{name}")
    if value < least:
        relation, side, bound = "at least", "min", least
    elif most and value > most:
        relation, side, bound = "at most", "max", most
    else:
        return
    bound_name = f"group.consumer.{side}.{real_name}"
    rule = f"group.consumer.{real_name} ({write_duration(value)}) must be {relation} {bound_name}"
    raise table.wrong(key, f"{rule} ({write_duration(bound)}), or the brokers do not start; change one of the two")


def _check_initial_topics(table: Table, settings: BrokerSettings, nodes: tuple[str, ...]) -> None:
    try:
        declared = read_topics(settings.topic_settings)
    except ValueError:
        example = '"clicks partitions=6 replicas=2 min_isr=2"'
        raise table.wrong("topic_settings", f'"topic_settings" must have entries such as {example}') from None

    for topic in declared.values():
        if mistake := _topic_mistake(topic, settings, settings.brokers(nodes)):
            raise table.wrong("topic_settings", f'topic "{brief(topic.name)}": {mistake}')
    topics = [declared.get(name, DeclaredTopic(name)) for name in settings.initial_topics]
    if sum(topic.partitions or settings.num_partitions for topic in topics) > MOST_PARTITIONS:
        raise table.wrong("initial_topics", f"these topics would have more than {MOST_PARTITIONS:,} partitions")


def _topic_mistake(topic: DeclaredTopic, settings: BrokerSettings, names: tuple[str, ...]) -> str:
    """Return what is invalid about a topic's own settings, on the brokers with these names; empty if nothing is."""
    brokers = len(names)
    if topic.name in INTERNAL and not (topic.assignment and settings.initial_topics):
        return "an internal topic can have settings only with an assignment, and in a cluster with initial topics"
    if topic.name not in (*settings.initial_topics, *INTERNAL):
        return 'it has settings, but is not among the "initial_topics"'
    if topic.assignment is not None and (mistake := _assignment_mistake(topic, topic.assignment, names)):
        return mistake
    for other in settings.initial_topics:
        if other != topic.name and other.replace(".", "_") == topic.name.replace(".", "_"):
            return f'Kafka rejects this name beside "{other}", because metrics do not tell dots from underscores'
    if topic.partitions is not None and topic.partitions not in PARTITIONS:
        return f"partitions must be between {PARTITIONS.least} and {PARTITIONS.most}, not {topic.partitions}"
    if topic.replicas is not None and not 1 <= topic.replicas <= brokers:
        return f"replicas must be between 1 and the number of brokers ({brokers}), not {topic.replicas}"
    replicas = topic.replicas or min(settings.default_replication_factor, brokers)
    if topic.min_isr is not None and not 1 <= topic.min_isr <= replicas:
        return f"min_isr must be between 1 and the number of replicas ({replicas}), not {topic.min_isr}"
    return ""


def _assignment_mistake(topic: DeclaredTopic, assignment: str, brokers: tuple[str, ...]) -> str:
    """Return what is invalid about a topic's assignment; empty if nothing is."""
    try:
        sized = topic.with_assignment(assignment)
    except ValueError as error:
        return f"in its assignment, {error}"
    assigned = (name for partition in sized.assignments for name in partition.replicas)
    if unknown := [name for name in assigned if name not in brokers]:
        return f'its assignment names the unknown broker "{brief(unknown[0])}"{valid_values(brokers, "brokers")}'
    if sized != topic:
        sizes = f"partitions={sized.partitions} and replicas={sized.replicas}"
        return f"its assignment implies {sizes}; to have other sizes, change the assignment"
    return ""


def _check_separate_controllers(table: Table, settings: BrokerSettings, nodes: tuple[str, ...]) -> None:
    """Whoever takes `nodes` for the number of brokers must not get fewer replicas without a word."""
    brokers = len(settings.brokers(nodes))
    stated = (getattr(settings, key) for key in FACTORS if key in table.values)
    replicas = max((settings.default_replication_factor, *stated))
    if brokers < replicas:
        controllers = counted(settings.controllers, "separate controller")
        needed = f"{controllers} and {counted(replicas, 'replica')} need nodes={settings.controllers + replicas}"
        raise table.wrong("separate_controllers", f"{needed}, not {len(nodes)} (controllers plus brokers)")


def _check_fetching(table: Table, settings: BrokerSettings) -> None:
    """Kafka refuses the same values: an idle follower would seem to lag, or its fetches would time out."""
    if settings.replica_fetch_wait_max > settings.replica_lag_time_max:
        sentence = "replica_fetch_wait_max must not exceed replica_lag_time_max, or idle followers appear to lag"
        raise table.wrong("replica_fetch_wait_max", sentence)
    if settings.replica_fetch_wait_max > settings.replica_fetch_timeout:
        sentence = "replica_fetch_timeout must be at least replica_fetch_wait_max, or idle fetches time out"
        raise table.wrong("replica_fetch_timeout", sentence)


VARIABLES = (
    Variable(
        "num_partitions", "partitions", "Partitions per topic. Each is assigned to one consumer in a group.",
        flag="--partitions",
    ),
    Variable(
        "default_replication_factor", "replicas", "Number of brokers that store each partition.",
        one_per_machine=True, flag="--replicas",
    ),
    Variable(
        "client.acks", "acks", "A producer waits for no broker (0), the leader (1), or all in-sync replicas.",
        choices=("0", "1", "all"), flag="--acks",
    ),
    Variable(
        "min_insync_replicas", "min. in-sync replicas",
        "With fewer in-sync replicas, the leader rejects acks=all writes. Capped at the replication factor.",
        flag="--min-isr",
    ),
    Variable("controllers", "voters", "Number of nodes that elect the controller.", one_per_machine=True),
    Variable(
        "separate_controllers", "separate controllers", "If true, the voters are not brokers and hold no replicas.",
        choices=("false", "true"),
    ),
)  # fmt: skip
"""The settings that the form "what if" offers."""


def implied(
    service: ServiceSpec, work: WorkloadSpec | None, nodes: tuple[str, ...], asked: Mapping[str, Any]
) -> Iterator[str]:
    """Voters and replicas shrink with the cluster, as their defaults do. Producers go on using every partition."""
    settings: Any = service.settings
    usual = type(settings)()
    for key in ("controllers", *FACTORS):
        if getattr(usual, key) != getattr(settings, key) > len(nodes):
            yield f"{service.name}.{key}={len(nodes)}"
    partitions = asked.get("num_partitions")
    uses_all = isinstance(work, BrokerWorkload) and work.round_robin == settings.num_partitions
    if uses_all and type(partitions) is int and partitions in PARTITIONS:
        yield f"workload.{service.name}.round_robin={partitions}"


MINUTE = 60 * SECOND
DAY = 24 * 60 * MINUTE

REAL_TIMINGS = RealTimings(
    "Kafka",
    settings={
        "broker_heartbeat_interval": 2 * SECOND,
        "broker_session_timeout": 9 * SECOND,
        # controller.quorum.fetch.timeout.ms, and up to controller.quorum.election.backoff.max.ms more.
        "controller_election_timeout_shortest": 2 * SECOND,
        "controller_election_timeout_longest": 3 * SECOND,
        "leader_imbalance_check_interval": 5 * MINUTE,
        "replica_lag_time_max": 30 * SECOND,
        "replica_high_watermark_checkpoint_interval": 5 * SECOND,
        "group_initial_rebalance_delay": 3 * SECOND,
        "group_min_session_timeout": 6 * SECOND,
        "group_max_session_timeout": 30 * MINUTE,
        "group_consumer_session_timeout": 45 * SECOND,
        "group_consumer_heartbeat_interval": 5 * SECOND,
        "offsets_commit_timeout": 5 * SECOND,
        "transaction_max_timeout": 15 * MINUTE,
        "transaction_check_interval": 10 * SECOND,
        "producer_id_expiration": DAY,
        # The size of a segment decides when its records can be compacted or deleted.
        "segment_bytes": 1 << 30,
        "segment_time": 7 * DAY,
        "delete_retention_time": DAY,
        "log_retention_check_interval": 15 * SECOND,
    },
    client={
        "retry_backoff": 100 * MS,
        "default_api_timeout": MINUTE,
        "metadata_max_age": 5 * MINUTE,
        "transaction_timeout": MINUTE,
        "delivery_timeout": 2 * MINUTE,
        "fetch_max_wait": 500 * MS,
        "auto_commit_interval": 5 * SECOND,
        "session_timeout": 45 * SECOND,
        "heartbeat_interval": 3 * SECOND,
        "max_poll_interval": 5 * MINUTE,
    },
)
"""Kafka's own defaults, for `real_timings = true`.

Three timeouts stay short: `replica_fetch_timeout`, `controller_heartbeat_interval` and a simulated client's
`request_timeout`. They stand in for what TCP and KRaft's long polls do at once.
"""
