"""The settings of the brokers. Times are microseconds: Kafka's defaults divided by ten.

Every rule that keeps data safe and can be switched off is on, except where Kafka's own default is off:
writes are not synced one by one, and eligible leader replicas are a choice.
"""

from __future__ import annotations

from typing import Literal

from algorithms.machine import Microseconds, Record


class BrokerSettings(Record, frozen=True):
    """Kafka's names with underscores, where Kafka has the setting."""

    # Topics, where a topic does not say otherwise.
    num_partitions: int = 1
    """The default number of partitions for a new topic."""
    default_replication_factor: int = 3
    """The default replication factor for a new topic, capped at the number of brokers."""
    auto_create_topics_enable: bool = False
    """Create a topic when a client produces to it or requests its metadata."""
    min_insync_replicas: int = 1
    """In-sync replicas that a partition needs, or its leader rejects records sent with `acks = "all"`."""
    strict_min_isr: bool = True
    """The high watermark does not advance while fewer than `min_insync_replicas` are in sync, as in Kafka. If off,
    consumers can read records that only the leader has."""
    unclean_leader_election_enable: bool = False
    """Let an out-of-sync replica become leader if no other can. The records that it is missing are lost."""
    cleanup_policy: Literal["delete", "compact", "compact,delete"] = "delete"
    """`delete` drops old segments, `compact` keeps the last record of each key, `compact,delete` does both."""
    retention_time: Microseconds = 604_800_000_000
    """Delete a segment when its newest record is older than this; 0 means no limit. The default is Kafka's seven
    days.
    """
    retention_bytes: int = 0
    """Delete the oldest segments while the log is larger than this; 0 means no limit."""
    segment_bytes: int = 65_536
    """Start a new segment when the active one would exceed this size."""
    segment_time: Microseconds = 0
    """Start a new segment when the first record of the active one is older than this; 0 means no limit."""
    delete_retention_time: Microseconds = 8_640_000_000
    """How long a compacted log keeps a tombstone, counted from its first cleaning, so that lagging consumers see it."""
    max_message_bytes: int = 1_048_588
    """The largest record that a broker accepts, in bytes."""
    log_retention_check_interval: Microseconds = 1_500_000
    """How often logs are checked for segments to delete or compact (log.cleaner.backoff.ms)."""
    flush_messages: int = 0
    """Sync the log when this many records are unsynced; 1 syncs every write, 0 leaves it to the operating system."""
    # Replication.
    replica_lag_time_max: Microseconds = 3_000_000
    """A follower that has not caught up for this long leaves the in-sync replicas (KIP-16)."""
    replica_fetch_wait_max: Microseconds = 500_000
    """How long a leader holds a follower's fetch when there is nothing new."""
    replica_fetch_max_bytes: int = 1_048_576
    """The maximum bytes in one follower fetch; over a slow link the follower requests less."""
    replica_fetch_timeout: Microseconds = 1_500_000
    """How long a follower waits for a response before it fetches again; longer over a slow link. TCP retransmits a lost
    fetch itself, so over TCP this setting only keeps fetches small enough to arrive in this time."""
    replica_fetch_backoff: Microseconds = 100_000
    """How long a follower waits before it retries a partition whose leader rejected the fetch."""
    replica_high_watermark_checkpoint_interval: Microseconds = 500_000
    """How often high watermarks are written to disk."""
    truncation: Literal["leader_epoch", "kip_101", "high_watermark"] = "leader_epoch"
    """How a follower finds where its log diverges from the leader's: by epochs that both know (KIP-279, KIP-595), by
    the leader's first response alone (KIP-101), or at its own high watermark, as before Kafka 0.11. The last two lose
    data."""
    eligible_leader_replicas_enable: bool = False
    """Replicas that leave an ISR which is too small stay eligible as leaders (KIP-966). Implies `strict_min_isr`."""
    replica_selector: Literal["leader", "rack_aware"] = "leader"
    """The replica that a consumer fetches from: the leader, or one in the consumer's own rack (KIP-392)."""
    racks: tuple[str, ...] = ()
    """The rack of each node, in the order of the cluster's nodes, as in `["east", "west", "east"]`; by default the
    cluster's `zones`. Further entries are for added nodes."""
    auto_leader_rebalance_enable: bool = True
    """The controller returns partitions to their preferred leaders."""
    leader_imbalance_check_interval: Microseconds = 30_000_000
    """How often the controller restores preferred leaders, and holds the unclean elections that a topic has allowed
    since it lost its leader."""
    # The controller.
    controllers: int = 3
    """How many of the first nodes are voters in the Raft metadata quorum (KIP-500)."""
    controller_election_timeout_shortest: Microseconds = 150_000
    """The minimum time that a voter waits for the active controller before it starts an election."""
    controller_election_timeout_longest: Microseconds = 300_000
    """The maximum controller election timeout. Each timeout is chosen at random between the minimum and the maximum.
    Over TCP, a follower waits for about the minimum, and an election may take once or twice the difference, as in
    KRaft."""
    controller_heartbeat_interval: Microseconds = 50_000
    """How often the active controller sends heartbeats to the other voters."""
    metadata_snapshot_after: int = 1_000
    """Metadata records applied since the last snapshot that trigger the next one; 0 disables snapshots."""
    broker_heartbeat_interval: Microseconds = 200_000
    """How often a broker sends the controller a heartbeat."""
    broker_session_timeout: Microseconds = 900_000
    """The controller fences a broker after receiving no heartbeat from it for this long."""
    # Consumer groups.
    offsets_topic_num_partitions: int = 5
    """Partitions of `__consumer_offsets`; the leader of each coordinates some of the groups."""
    offsets_topic_replication_factor: int = 3
    """The replication factor of `__consumer_offsets`."""
    offsets_commit_timeout: Microseconds = 500_000
    """How long a commit waits for the in-sync replicas before it gets COORDINATOR_NOT_AVAILABLE."""
    offsets_retention: Microseconds = 604_800_000_000
    """A group loses its offsets when it has been empty for this long, by its coordinator's monotonic clock (KIP-211).
    A new coordinator starts counting again."""
    group_initial_rebalance_delay: Microseconds = 300_000
    """How long an empty group waits for more members before its first rebalance (KIP-134)."""
    group_min_session_timeout: Microseconds = 600_000
    """The minimum session timeout that a member may request."""
    group_max_session_timeout: Microseconds = 180_000_000
    """The maximum session timeout that a member may request."""
    group_consumer_session_timeout: Microseconds = 4_500_000
    """With the consumer protocol (KIP-848), the coordinator removes a member after this long without a heartbeat."""
    group_consumer_heartbeat_interval: Microseconds = 500_000
    """The heartbeat interval that the coordinator assigns to members that use the consumer protocol."""
    group_consumer_assignment_interval: Microseconds = 0
    """The minimum time between two target assignments of a group that uses the consumer protocol (KIP-1263). A change
    of members within that time waits for a later heartbeat. 0 means no minimum, as before Kafka 4.3."""
    group_consumer_min_session_timeout: Microseconds = 0
    """The lowest valid `group_consumer_session_timeout`; 0 means no limit. `production` has Kafka's bounds."""
    group_consumer_max_session_timeout: Microseconds = 0
    """The highest valid `group_consumer_session_timeout`; 0 means no limit."""
    group_consumer_min_heartbeat_interval: Microseconds = 0
    """The lowest valid `group_consumer_heartbeat_interval`; 0 means no limit."""
    group_consumer_max_heartbeat_interval: Microseconds = 0
    """The highest valid `group_consumer_heartbeat_interval`; 0 means no limit."""
    fence_old_generations: bool = True
    """Reject commits from members of another generation or epoch. If off, offsets can move backwards. For lessons."""
    # Producers and transactions.
    transaction_topic_num_partitions: int = 5
    """Partitions of `__transaction_state`; the leader of each coordinates some of the transactional ids."""
    transaction_topic_replication_factor: int = 3
    """The replication factor of `__transaction_state`."""
    transaction_max_timeout: Microseconds = 90_000_000
    """The maximum transaction timeout that a producer may request."""
    transaction_check_interval: Microseconds = 1_000_000
    """How often a coordinator looks for transactions that have exceeded their timeout."""
    transaction_version: Literal[1, 2] = 2
    """Version 2 increments the producer's epoch with every transaction, so that a late message from one transaction
    cannot affect the next (KIP-890). Version 1 does not."""
    initial_producer_epoch: int = 0
    """The first epoch of a new transactional id. Near 32766, it soon runs out of epochs and needs a new producer id."""
    producer_id_expiration: Microseconds = 8_640_000_000
    """A partition discards the state of a producer that has been inactive for this long."""
    strict_sequences: Literal["simulated", "all"] = "simulated"
    """The producers whose first batch in a partition must have sequence number 0. Kafka accepts any, and so can lose a
    first batch that its successor overtakes (KAFKA-14359). `all` protects real clients too."""
    # The start.
    initial_topics: tuple[str, ...] = ()
    """Topics that the controller creates as soon as the brokers are up, each with `num_partitions` partitions."""
    # Connections, roles and capacity.
    kill_resets_connections: bool = False
    """The operating system resets and refuses the connections of a broker whose process has exited, so clients with
    `keep_connections` do not wait for a timeout. If off, a kill looks to them like a power loss. On in production."""
    exact_lifecycle: bool = False
    """Brokers register and shut down as in Kafka: one cannot register while the session of its previous incarnation is
    valid, and a controlled shutdown waits until all active brokers know the new leaders. On in production."""
    replica_request_timeout: Microseconds = 3_000_000
    """Over TCP, how long a follower waits for its leader before it closes the connection."""
    controller_socket_timeout: Microseconds = 3_000_000
    """Over TCP, how long a broker waits for the controller's decision before it closes the connection."""
    controller_quorum_request_timeout: Microseconds = 200_000
    """Over TCP, how long a node of the metadata quorum waits for another before it closes the connection."""
    separate_controllers: bool = False
    """The `controllers` are not brokers, and hold no replicas (`process.roles=controller`). `nodes` counts both."""
    catch_up_records: int = 0
    """The most records of a partition in one response to a replica that is catching up. The next response waits until
    both brokers have done that work. 0 means no such pacing; a `capacity` turns it on."""
    reassignment_records: int = 0
    """A replication quota in records per second, for all partitions that are being reassigned. 0 means no limit;
    `transfer_throttle` sets it."""
    topic_settings: tuple[str, ...] = ()
    """The `initial_topics` that differ from the defaults, as in "clicks partitions=6 replicas=2 min_isr=2". A script
    sets them with `topic.NAME.partitions` and the like."""
    omitted_topics: int = 0
    """How many further topics the real cluster has, if this one is an excerpt of it. Only labels use the number."""

    def voters(self, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """The controllers among the cluster's first `nodes`."""
        return nodes[: self.controllers]

    def brokers(self, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """The brokers among the cluster's first `nodes`. Every node that is added later is a broker too."""
        return nodes[self.controllers :] if self.separate_controllers else nodes
