"""Where the brokers of `production` differ from a Kafka with the same stated settings, and when that matters.

Kafka's defaults are from `ReplicationConfigs`, `ServerLogConfigs` and `GroupCoordinatorConfig`.
"""

from __future__ import annotations

from algorithms.broker.commands import AlterTopic, CreateTopic, DeleteTopic
from algorithms.broker.declared_topics import DeclaredTopic, read_topics
from playground.figures.words.moves import REASSIGNMENT
from playground.session.language.faults import LOSSY
from playground.session.plugin.assumptions import CUTS, NO_BATCHING, STARTS, STOPS, Assumption, ServiceFacts, data_size
from playground.session.plugin.faults import write_list
from playground.status.unavailability import MissingResource
from playground.status.words import lasting


def _topic_commands(run: ServiceFacts) -> list[CreateTopic | AlterTopic]:
    """The commands for the topic under load, whose own settings overrule the brokers'."""
    commands = (request for request in run.requests if isinstance(request, CreateTopic | AlterTopic))
    return [command for command in commands if run.workload is None or command.topic == run.workload.topic]


def _declared(run: ServiceFacts) -> DeclaredTopic:
    """Return what the script declares about the workload's main topic."""
    name = run.workload.topic if run.workload else ""
    return read_topics(run.settings.topic_settings).get(name, DeclaredTopic(name))


def _own_replicas(run: ServiceFacts) -> int:
    created = (command.replicas for command in _topic_commands(run) if isinstance(command, CreateTopic))
    return _declared(run).replicas or max(created, default=0)


def _has_own_minimum(run: ServiceFacts) -> bool:
    return bool(_declared(run).min_isr) or any(command.config.min_insync_replicas for command in _topic_commands(run))


def _counts(run: ServiceFacts) -> dict[str, int]:
    brokers = len(run.settings.brokers(run.servers))
    return {"brokers": brokers, "replicas": _own_replicas(run) or min(run.settings.default_replication_factor, brokers)}


def _hits_broker(run: ServiceFacts) -> bool:
    brokers = run.settings.brokers(run.servers)
    return any(server in brokers for hit in run.hits for server in hit.servers)


def _loses_broker(run: ServiceFacts) -> bool:
    """Return whether a broker was out of service, so that its partitions depended on their other replicas."""
    disabled = run.hit_by(*STOPS, *STARTS, *CUTS, "disk full", "disk fail", "disk wipe")
    return bool(run.lacks) or not disabled.isdisjoint(run.settings.brokers(run.servers))


def _rests_on_replicas(run: ServiceFacts) -> bool:
    return _hits_broker(run) and not _own_replicas(run) and _counts(run)["replicas"] > 1


def _falls_below_minimum(run: ServiceFacts) -> bool:
    """A minimum of 2 and one of 1 differ only while a single replica of several is in sync."""
    if _has_own_minimum(run):
        return False
    return MissingResource.REPLICAS in run.lacks or (
        _hits_broker(run) and 1 < _counts(run)["replicas"] <= run.most_hit + 1
    )


def _ignores_slow_disk(run: ServiceFacts) -> bool:
    """Return whether a broker had a slow disk, and neither the brokers nor the topic are set to sync their logs."""
    has_slow_disk = not run.hit_by("disk slow").isdisjoint(run.settings.brokers(run.servers))
    topic_flushes = any(command.config.flush_messages for command in _topic_commands(run))
    return has_slow_disk and not run.settings.flush_messages and not topic_flushes


def _with_separate_controllers(run: ServiceFacts) -> dict[str, str]:
    """The brokers keep their names, so that the script's faults still hit brokers."""
    voters = run.settings.voters(run.servers)
    return {"voters": ", ".join(voters), "nodes": write_list([*(f"k{name}" for name in voters), *run.servers])}


def _loses_controllers(run: ServiceFacts) -> bool:
    return MissingResource.MAJORITY in run.lacks and run.most_hit < len(run.servers)


def _has_capacity_and_slow_links(run: ServiceFacts) -> bool:
    has_slow_links = bool(run.of_kind("slow")) or not run.stated.keys().isdisjoint(LATENCIES)
    return has_slow_links and bool(run.stated.get("capacity"))


def _risks_unreplicated_records(run: ServiceFacts) -> bool:
    """Return whether a broker failed while producers did not wait for replication, and the run lost nothing."""
    has_failure = not run.hit_by("kill", "power-loss").isdisjoint(run.settings.brokers(run.servers))
    return has_failure and run.client.acks != "all" and _counts(run)["replicas"] > 1 and not run.has_lost_writes


def _risks_duplicates(run: ServiceFacts) -> bool:
    """Return whether producers without idempotence could lose a response and retry, and the run has no duplicates."""
    can_retry = run.client.retries != 0 and run.client.acks != "0"
    loses_responses = _loses_broker(run) or bool(run.of_kind(*CUTS, *LOSSY))
    return not run.client.enable_idempotence and can_retry and loses_responses and not run.has_duplicates


def _adds_partitions(run: ServiceFacts) -> bool:
    return any(isinstance(request, AlterTopic) and request.partitions for request in run.requests)


def _discovery(run: ServiceFacts) -> dict[str, str]:
    """Describe when clients learn of new partitions. Under KIP-848, consumers get them from their coordinator."""
    refresh = f"at their next metadata refresh (metadata.max.age.ms: {lasting(run.client.metadata_max_age)})"
    if run.client.group_protocol == "consumer":
        return {"others": f"Other producers discover them {refresh}, and consumers at their next heartbeat"}
    return {"others": f"Other clients discover them {refresh}"}


def _recreates_topic(run: ServiceFacts) -> bool:
    """Return whether the script deletes the topic under load, and its producers are allowed to create it again."""
    deleted = {request.topic for request in run.requests if isinstance(request, DeleteTopic)}
    return run.settings.auto_create_topics_enable and run.workload is not None and run.workload.topic in deleted


def _limits_retention(run: ServiceFacts) -> bool:
    """Return whether the script sets a retention, for the brokers or for any topic."""
    configs = (request.config for request in run.requests if isinstance(request, CreateTopic | AlterTopic))
    is_per_topic = any(config.retention_time or config.retention_bytes for config in configs)
    return is_per_topic or not run.stated.keys().isdisjoint(("retention_time", "retention_bytes"))


def _keeps_active_segment(run: ServiceFacts) -> bool:
    """Return whether the script sets a retention, but no topic has a segment limit of its own."""
    configs = (request.config for request in run.requests if isinstance(request, CreateTopic | AlterTopic))
    return _limits_retention(run) and not any(config.segment_time or config.segment_bytes for config in configs)


LATENCIES = ("network.latency", "network.between_zones")
SHARED_CONTROLLERS = "Assumes that brokers ({voters}) also act as KRaft controllers"

ASSUMPTIONS = (
    Assumption(
        "page-cache",
        "Brokers do not wait for the disk: by default, Kafka acknowledges writes from the page cache without fsync. "
        "Assumes that the page cache never fills up",
        _ignores_slow_disk,
        unless_stated=("flush_messages",),
        purpose="sync every write",
        settings=("log.flush.interval.messages=1",),
    ),
    Assumption(
        "topic-defaults",
        "Assumes {replicas} replicas and min.insync.replicas=2 (Kafka defaults to 1 for both)",
        lambda run: _rests_on_replicas(run) and not _has_own_minimum(run),
        unless_stated=("default_replication_factor", "min_insync_replicas"),
        purpose="compare",
        settings=("default.replication.factor=1", "min.insync.replicas=1"),
        values=_counts,
        decides=_loses_broker,
    ),
    Assumption(
        "topic-defaults",
        "Assumes min.insync.replicas=2 (Kafka's default is 1)",
        _falls_below_minimum,
        unless_stated=("min_insync_replicas",),
        purpose="use the default",
        settings=("min.insync.replicas=1",),
    ),
    Assumption(
        "topic-defaults",
        "Assumes {replicas} replicas per partition (Kafka's default is 1)",
        _rests_on_replicas,
        unless_stated=("default_replication_factor",),
        purpose="use the default",
        settings=("default.replication.factor=1",),
        values=_counts,
        decides=_loses_broker,
    ),
    Assumption(
        "offsets-replicas",
        "Assumes offsets.topic.replication.factor={brokers}. With Kafka's default of 3, consumer groups need at least "
        "3 brokers",
        lambda run: _counts(run)["brokers"] < 3,
        unless_stated=("offsets_topic_replication_factor",),
        purpose="set it explicitly",
        settings=("offsets.topic.replication.factor={brokers}",),
        values=_counts,
        decides=_loses_broker,
    ),
    Assumption(
        "controllers",
        SHARED_CONTROLLERS,
        # Further nodes would shift the zones, and separate controllers need a broker for each replica.
        lambda run: _loses_controllers(run) and not run.zones and len(run.servers) >= 3,
        unless_stated=("separate_controllers",),
        purpose="use dedicated controllers",
        settings=("separate_controllers=true", "nodes={nodes}"),
        values=_with_separate_controllers,
    ),
    Assumption(
        "controllers",
        SHARED_CONTROLLERS,
        _loses_controllers,
        unless_stated=("separate_controllers",),
        values=_with_separate_controllers,
    ),
    Assumption(
        REASSIGNMENT,
        "Assumes that you reassign partitions when a broker is added or removed. Kafka does not do so automatically",
        lambda run: run.of_kind("add node", "remove node") and run.of_kind("reassign"),
    ),
    Assumption(
        "records-in-flight",
        "Assumes that a producer has only a few records in flight, which limits its throughput on slow links. A real "
        "producer sends larger batches instead",
        _has_capacity_and_slow_links,
        unless_stated=("client.records_in_flight",),
        purpose="lift that limit",
        settings=("broker.client.records_in_flight=200",),
    ),
    Assumption(
        "unreplicated-records",
        "Without acks=all, a leader failure loses the records that its followers have not yet fetched. At this low "
        "rate there are often none, so a run without lost writes does not show that the setting is safe",
        _risks_unreplicated_records,
    ),
    Assumption(
        "duplicates",
        "Without idempotence, a retry after a lost response writes a record twice. A run without duplicates "
        "does not show that the setting is safe",
        _risks_duplicates,
    ),
    Assumption(
        "partition-discovery",
        "Assumes that the client that adds the partitions uses them immediately. {others}. With "
        "auto.offset.reset=latest, the number of skipped records depends on how much earlier a producer discovers "
        "them than the consumers do",
        lambda run: _adds_partitions(run) and run.client.auto_offset_reset == "latest",
        purpose="skip none",
        settings=("auto.offset.reset=earliest",),
        values=_discovery,
    ),
    Assumption(
        "key-order",
        "Adding partitions moves keys to other partitions, so a consumer can receive a key's new records before its "
        "older ones",
        _adds_partitions,
    ),
    Assumption(
        "retention-check",
        "Assumes that brokers check retention every 15 s. Kafka's default is 5 min, so it can delete records up to "
        "that much later",
        _limits_retention,
        unless_stated=("log_retention_check_interval",),
        purpose="use the default",
        settings=("log.retention.check.interval.ms=300000",),
    ),
    Assumption(
        "segment-size",
        "Assumes Kafka's segment limits of 1 GiB and 7 days. Retention deletes only whole segments, so a partition "
        "that keeps receiving records can keep them far beyond its retention",
        _keeps_active_segment,
        unless_stated=("segment_time", "segment_bytes"),
        purpose="roll segments sooner",
        settings=("segment.ms=5000",),
    ),
    Assumption(
        "auto-create",
        "Assumes auto.create.topics.enable=true (Kafka's default), so clients create a deleted topic again, empty and "
        "with the default settings",
        _recreates_topic,
        unless_stated=("auto_create_topics_enable",),
        purpose="keep it deleted",
        settings=("auto.create.topics.enable=false",),
    ),
    Assumption(
        "manual-commits",
        "With enable.auto.commit=false, simulated consumers commit offsets only on a command. A real "
        "application usually commits after each batch",
        lambda run: not run.client.enable_auto_commit and not (run.workload and run.workload.poll),
        purpose="commit",
        command="group billing commit on c1",
    ),
    NO_BATCHING,
    data_size(lambda run: run.of_kind("disk wipe", "reassign")),
    Assumption(
        "process-time",
        "Assumes that consumers process records instantly, so they are never the bottleneck",
        lambda run: run.of_kind("load") or {"client.max_poll_interval", "client.max_poll_records"} & run.stated.keys(),
        unless_stated=("client.process_time",),
        purpose="add processing time",
        settings=("broker.client.process_time=20ms",),
    ),
)

DIFFERENCES = (
    Assumption(
        "kafka-loss",
        "Under heavy packet loss, real Kafka can stall for twice as long as shown here",
        lambda run: run.of_kind(*LOSSY),
        decides=lambda run: run.is_harmed,
    ),
    Assumption(
        "kafka-rolling-restart",
        "In a rolling restart, real Kafka can stall for 1 to 2 s longer than shown here",
        lambda run: len(run.hit_by("shut down") & run.hit_by(*STARTS)) > 1,
    ),
)
