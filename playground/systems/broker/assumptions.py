"""Where the brokers of `production` differ from a Kafka with the same stated settings, and when that matters.

Kafka's defaults are from `ReplicationConfigs`, `ServerLogConfigs` and `GroupCoordinatorConfig`.
"""

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import AlterTopic, CreateTopic, DeleteTopic
from algorithms.broker.declared_topics import DeclaredTopic
from playground.health import MissingResource
from playground.language import LOSSY
from playground.record import REASSIGNMENT
from playground.system_api import CUTS, NO_BATCHING, STARTS, STOPS, Assumption, ServiceFacts, data_size, write_list
from playground.systems.broker.topic_settings import TopicSettings
from playground.text import lasting


def _topics(run: ServiceFacts) -> TopicSettings:
    return TopicSettings(run.service, run.workload, run.clients, run.requests)


def _topics_in_use(run: ServiceFacts) -> list[str]:
    """List the topics under load, or without a workload, those of the script. "" stands for any other topic."""
    changed = [request.topic for request in run.requests if isinstance(request, CreateTopic | AlterTopic)]
    return _topics(run).with_traffic or changed or [*run.settings.initial_topics] or [""]


def _replicas(run: ServiceFacts, topic: str) -> int:
    return _topics(run).replicas(topic, len(run.settings.brokers(run.servers)))


def _with_default_replicas(run: ServiceFacts) -> list[DeclaredTopic]:
    """List the topics in use that have no replication factor of their own."""
    return [topic for topic in map(_topics(run).own, _topics_in_use(run)) if not topic.replicas]


def _counts(run: ServiceFacts) -> dict[str, int]:
    return {"brokers": len(run.settings.brokers(run.servers)), "replicas": _replicas(run, "")}


def _hits_broker(run: ServiceFacts) -> bool:
    brokers = run.settings.brokers(run.servers)
    return any(server in brokers for hit in run.hits for server in hit.servers)


def _loses_broker(run: ServiceFacts) -> bool:
    """Return whether a broker was out of service, so that its partitions depended on their other replicas."""
    disabled = run.hit_by(*STOPS, *STARTS, *CUTS, "disk full", "disk fail", "disk wipe")
    return bool(run.lacks) or not disabled.isdisjoint(run.settings.brokers(run.servers))


def _rests_on_replicas(run: ServiceFacts) -> bool:
    return _hits_broker(run) and bool(_with_default_replicas(run)) and _counts(run)["replicas"] > 1


def _falls_below_minimum(run: ServiceFacts) -> bool:
    """A minimum of 2 and one of 1 differ only while a single replica of several is in sync."""
    replicas = [_replicas(run, topic) for topic in _topics_in_use(run) if not _topics(run).own(topic).min_isr]
    if not replicas:
        return False
    can_leave_one = any(1 < count <= run.most_hit + 1 for count in replicas)
    return MissingResource.REPLICAS in run.lacks or (_hits_broker(run) and can_leave_one)


def _ignores_slow_disk(run: ServiceFacts) -> bool:
    """Return whether a broker had a slow disk, and some topic is not set to sync its log."""
    has_slow_disk = not run.hit_by("disk slow").isdisjoint(run.settings.brokers(run.servers))
    changes_by_topic = map(_topics(run).changes, _topics_in_use(run))
    all_topics_flush = all(any(change.config.flush_messages for change in own) for own in changes_by_topic)
    return has_slow_disk and not run.settings.flush_messages and not all_topics_flush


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
    early = filter(_topics(run).acknowledges_early, _topics_in_use(run))
    return has_failure and any(_replicas(run, topic) > 1 for topic in early) and not run.has_lost_writes


def _risks_duplicates(run: ServiceFacts) -> bool:
    """Return whether producers without idempotence could lose a response and retry, and the run has no duplicates."""
    producers = (producer for topic in _topics_in_use(run) for producer in _topics(run).producers(topic))
    retrying = (producer for producer in producers if producer.retries != 0 and producer.acks != "0")
    can_duplicate = any(not producer.enable_idempotence for producer in retrying)
    loses_responses = _loses_broker(run) or bool(run.of_kind(*CUTS, *LOSSY))
    return can_duplicate and loses_responses and not run.has_duplicates


def _skipping_consumers(run: ServiceFacts) -> list[BrokerClientSettings]:
    """List the consumers that start at the end of the partitions that the script adds."""
    grown = (request.topic for request in run.requests if isinstance(request, AlterTopic) and request.partitions)
    consumers = (consumer for topic in grown for consumer in _topics(run).consumers(topic))
    return [consumer for consumer in consumers if consumer.auto_offset_reset == "latest"]


def _consumers(run: ServiceFacts) -> list[BrokerClientSettings]:
    return [consumer for topic in _topics_in_use(run) for consumer in _topics(run).consumers(topic)]


def _commits_manually(run: ServiceFacts) -> bool:
    is_manual = any(not consumer.enable_auto_commit for consumer in _consumers(run))
    return is_manual and not (run.workload and run.workload.poll)


def _needs_process_time(run: ServiceFacts) -> bool:
    """Return whether the speed of consumers matters to the script, and some of them take no time."""
    limits_polls = not run.stated.keys().isdisjoint(("client.max_poll_interval", "client.max_poll_records"))
    is_instant = any(not consumer.process_time for consumer in _consumers(run))
    return is_instant and (limits_polls or bool(run.of_kind("load")))


def _discovery(run: ServiceFacts) -> dict[str, str]:
    """Describe when clients learn of new partitions. Under KIP-848, consumers get them from their coordinator."""
    consumer = next(iter(_skipping_consumers(run)), run.client)
    refresh = f"at their next metadata refresh (metadata.max.age.ms: {lasting(consumer.metadata_max_age)})"
    if consumer.group_protocol == "consumer":
        return {"others": f"Other producers discover them {refresh}, and consumers at their next heartbeat"}
    return {"others": f"Other clients discover them {refresh}"}


def _recreates_topic(run: ServiceFacts) -> bool:
    """Return whether the script deletes a topic under load, and its producers are allowed to create it again."""
    deleted = {request.topic for request in run.requests if isinstance(request, DeleteTopic)}
    return run.settings.auto_create_topics_enable and not deleted.isdisjoint(_topics(run).with_traffic)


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
        lambda run: _rests_on_replicas(run) and any(not topic.min_isr for topic in _with_default_replicas(run)),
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
        _skipping_consumers,
        purpose="skip none",
        settings=("auto.offset.reset=earliest",),
        values=_discovery,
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
        _commits_manually,
        purpose="commit",
        command="group billing commit on c1",
    ),
    NO_BATCHING,
    data_size(lambda run: run.of_kind("disk wipe", "reassign")),
    Assumption(
        "process-time",
        "Assumes that consumers process records instantly, so they are never the bottleneck",
        _needs_process_time,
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
