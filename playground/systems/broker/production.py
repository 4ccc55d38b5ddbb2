"""The brokers in the cluster `production`: the defaults of Kafka 4.3 and of its Java clients.

A setting is listed even if our own default is the same, so that reports and users can name it as Kafka does.
"""

from collections.abc import Mapping

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.tcp.channels import channel_of
from algorithms.machine import Record, counted
from algorithms.units import MS, SECOND
from playground.system_api import Default, Production
from playground.systems.broker.assumptions import ASSUMPTIONS, DIFFERENCES
from playground.systems.broker.real_setting_names import SPELLING
from playground.systems.broker.settings import REAL_TIMINGS
from playground.systems.broker.workload import BrokerWorkload

TOPIC = "orders"
GROUP = "billing"

# As in the other named clusters, so that a script means the same in all.
CONSUMERS = 2
SPARE_CONSUMERS = 5


def _named(usual: Record, timings: Mapping[str, int], **real_names: str) -> dict[str, Default]:
    """Settings that have Kafka's value already, with real timings or by default."""
    return {name: Default(timings.get(name, getattr(usual, name)), real) for name, real in real_names.items()}


SERVERS = {
    "initial_topics": Default((TOPIC,)),
    "num_partitions": Default(6, "num.partitions", "Kafka's default is 1."),
    "default_replication_factor": Default(3, "default.replication.factor", "Kafka's default is 1."),
    "min_insync_replicas": Default(2, "min.insync.replicas", "Kafka's default is 1."),
    "controllers": Default(3, "controller.quorum.voters", "The first three brokers are also controllers."),
    "offsets_topic_num_partitions": Default(1, "offsets.topic.num.partitions", "Kafka has 50. A group uses one."),
    "transaction_topic_num_partitions": Default(
        5, "transaction.state.log.num.partitions", "Kafka has 50. A producer uses one."
    ),
    "auto_create_topics_enable": Default(True, "auto.create.topics.enable"),
    "eligible_leader_replicas_enable": Default(True, "eligible.leader.replicas.version"),
    "replica_fetch_timeout": Default(1500 * MS, remark="Over a slow link, fetches are sized to arrive in this time."),
    "replica_request_timeout": Default(30 * SECOND, remark="The brokers' own `request.timeout.ms`."),
    "controller_socket_timeout": Default(30 * SECOND, "controller.socket.timeout.ms"),
    "controller_quorum_request_timeout": Default(2 * SECOND, "controller.quorum.request.timeout.ms"),
    "replica_fetch_backoff": Default(SECOND, "replica.fetch.backoff.ms"),
    "controller_heartbeat_interval": Default(500 * MS, remark="The wait time of an idle metadata log fetch."),
    "group_consumer_min_session_timeout": Default(45 * SECOND, "group.consumer.min.session.timeout.ms"),
    "group_consumer_max_session_timeout": Default(60 * SECOND, "group.consumer.max.session.timeout.ms"),
    "group_consumer_min_heartbeat_interval": Default(5 * SECOND, "group.consumer.min.heartbeat.interval.ms"),
    "group_consumer_max_heartbeat_interval": Default(15 * SECOND, "group.consumer.max.heartbeat.interval.ms"),
    "group_consumer_assignment_interval": Default(SECOND, "group.consumer.assignment.interval.ms"),
    **_named(
        BrokerSettings(),
        REAL_TIMINGS.settings,
        unclean_leader_election_enable="unclean.leader.election.enable",
        broker_heartbeat_interval="broker.heartbeat.interval.ms",
        broker_session_timeout="broker.session.timeout.ms",
        controller_election_timeout_shortest="controller.quorum.fetch.timeout.ms",
        controller_election_timeout_longest="",
        auto_leader_rebalance_enable="auto.leader.rebalance.enable",
        leader_imbalance_check_interval="leader.imbalance.check.interval.seconds",
        replica_lag_time_max="replica.lag.time.max.ms",
        replica_fetch_wait_max="replica.fetch.wait.max.ms",
        replica_high_watermark_checkpoint_interval="replica.high.watermark.checkpoint.interval.ms",
        flush_messages="log.flush.interval.messages",
        offsets_topic_replication_factor="offsets.topic.replication.factor",
        offsets_commit_timeout="offsets.commit.timeout.ms",
        group_initial_rebalance_delay="group.initial.rebalance.delay.ms",
        group_min_session_timeout="group.min.session.timeout.ms",
        group_max_session_timeout="group.max.session.timeout.ms",
        group_consumer_session_timeout="group.consumer.session.timeout.ms",
        group_consumer_heartbeat_interval="group.consumer.heartbeat.interval.ms",
        transaction_max_timeout="transaction.max.timeout.ms",
        transaction_check_interval="transaction.abort.timed.out.transaction.cleanup.interval.ms",
        producer_id_expiration="producer.id.expiration.ms",
        retention_time="log.retention.ms",
        segment_bytes="log.segment.bytes",
        segment_time="log.roll.ms",
        delete_retention_time="log.cleaner.delete.retention.ms",
        log_retention_check_interval="log.cleaner.backoff.ms",
        retention_bytes="log.retention.bytes",
        cleanup_policy="log.cleanup.policy",
        max_message_bytes="message.max.bytes",
        replica_fetch_max_bytes="replica.fetch.max.bytes",
        replica_selector="replica.selector.class",
        offsets_retention="offsets.retention.minutes",
        transaction_topic_replication_factor="transaction.state.log.replication.factor",
        transaction_version="transaction.version",
    ),
    # Rules that Kafka has no setting for.
    "kill_resets_connections": Default(True),
    "exact_lifecycle": Default(True),
}

CLIENTS = {
    "request_timeout": Default(30 * SECOND, "request.timeout.ms"),
    "reconnect_backoff": Default(50 * MS, "reconnect.backoff.ms"),
    "reconnect_backoff_max": Default(SECOND, "reconnect.backoff.max.ms"),
    "retry_backoff_max": Default(SECOND, "retry.backoff.max.ms"),
    "keep_connections": Default(True),
    "linger": Default(5 * MS, "linger.ms"),
    "fetch_max_bytes": Default(50 << 20, "fetch.max.bytes"),
    "rejoin_backoff": Default(100 * MS, remark="Kafka's consumer waits for `retry.backoff.ms`."),
    "auto_offset_reset": Default("latest", "auto.offset.reset"),
    "process_time": Default(0, remark="The application takes no time for a record."),
    "revoke_time": Default(0, remark="The application takes no time to give up its partitions."),
    **_named(
        BrokerClientSettings(),
        REAL_TIMINGS.client,
        acks="acks",
        enable_idempotence="enable.idempotence",
        retries="retries",
        retry_backoff="retry.backoff.ms",
        delivery_timeout="delivery.timeout.ms",
        batch_size="batch.size",
        max_in_flight="max.in.flight.requests.per.connection",
        metadata_max_age="metadata.max.age.ms",
        connections_max_idle="connections.max.idle.ms",
        default_api_timeout="default.api.timeout.ms",
        transaction_timeout="transaction.timeout.ms",
        group_protocol="group.protocol",
        partition_assignment_strategy="partition.assignment.strategy",
        session_timeout="session.timeout.ms",
        heartbeat_interval="heartbeat.interval.ms",
        max_poll_interval="max.poll.interval.ms",
        max_poll_records="max.poll.records",
        fetch_max_wait="fetch.max.wait.ms",
        enable_auto_commit="enable.auto.commit",
        auto_commit_interval="auto.commit.interval.ms",
        isolation_level="isolation.level",
        max_request_size="max.request.size",
        fetch_min_bytes="fetch.min.bytes",
        group_remote_assignor="group.remote.assignor",
        client_rack="client.rack",
    ),
}


def design(settings: BrokerSettings, nodes: tuple[str, ...]) -> str:
    brokers = len(settings.brokers(nodes))
    replicas = counted(min(settings.default_replication_factor, brokers), "replica")
    words = f"{replicas}, min. ISR {settings.min_insync_replicas}"
    if settings.separate_controllers:
        return f"{words}, {counted(brokers, 'broker')} and {counted(len(settings.voters(nodes)), 'controller')}"
    return words


def time_to_start(settings: BrokerSettings) -> int:
    """The controllers elect a leader, heartbeats register and unfence the brokers, and the group waits for members."""
    elections = 2 * settings.controller_election_timeout_longest
    heartbeats = 2 * settings.broker_heartbeat_interval
    return elections + heartbeats + settings.group_initial_rebalance_delay


PRODUCTION = Production(
    product="Kafka 4.3",
    longest_reaction=60 * SECOND,
    workload=BrokerWorkload(keys=240, topic=TOPIC),
    settings=SERVERS,
    client=CLIENTS,
    channel_of=channel_of,
    time_to_start=time_to_start,
    design=design,
    spelling=SPELLING,
    assumptions=ASSUMPTIONS,
    differences=DIFFERENCES,
    measured_start=880 * MS,
    own_clients={
        f"c{number}": {"group_id": GROUP, "subscribe": (TOPIC,) if number <= CONSUMERS else ()}
        for number in range(1, CONSUMERS + SPARE_CONSUMERS + 1)
    },
)
