"""The brokers in the presets `side-by-side` and `dashboard`: the topic `orders` and its consumer group `billing`."""

from playground.system_api import Showing
from playground.systems.broker.workload import BrokerWorkload

TOPIC = "orders"
GROUP = "billing"
PARTITIONS = 6
CONSUMERS = 2
"""Members of the group at the start. There is a client machine for each partition, since more members would idle."""

SHOWING = Showing(
    place=3,
    workload=BrokerWorkload(keys=12, topic=TOPIC, round_robin=PARTITIONS, start=300_000),
    settings={
        "initial_topics": (TOPIC,),
        "num_partitions": PARTITIONS,
        "min_insync_replicas": 2,
        "strict_min_isr": True,
        "auto_create_topics_enable": True,
        # All five nodes vote, so the controller is on the majority's side of any partition.
        "controllers": 5,
        "controller_election_timeout_shortest": 120_000,
        "controller_election_timeout_longest": 240_000,
        "broker_heartbeat_interval": 100_000,
        "broker_session_timeout": 700_000,
        "replica_lag_time_max": 1_000_000,
        "replica_fetch_timeout": 700_000,
        "leader_imbalance_check_interval": 3_000_000,
        "offsets_topic_num_partitions": 1,
        "group_initial_rebalance_delay": 20_000,
        # As for the classic protocol below, so that a comparison of the protocols is fair.
        "group_consumer_session_timeout": 1_200_000,
        "group_consumer_heartbeat_interval": 200_000,
    },
    client={
        "request_timeout": 400_000,
        "delivery_timeout": 3_000_000,
        "fetch_max_wait": 250_000,
        "session_timeout": 1_200_000,
        "heartbeat_interval": 200_000,
        "rejoin_backoff": 100_000,
        # Without it a rebalance would be over before any record has had to wait.
        "revoke_time": 750_000,
        "auto_commit_interval": 250_000,
        # A consumer handles 25 records a second: two keep up with the usual load, and three with three times as much.
        "process_time": 40_000,
        "max_poll_records": 3,
    },
    own_clients={
        f"c{number}": {"group_id": GROUP, "subscribe": (TOPIC,) if number <= CONSUMERS else ()}
        for number in range(1, PARTITIONS + 2)  # One consumer more than there are partitions stands idle.
    },
)
