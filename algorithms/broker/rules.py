"""The rules that brokers and their clients cite in notes, by Kafka's improvement proposals (KIPs) and issues.

The law: an id never changes, whatever becomes of the text of a note.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- a broker's life

BOOT = Rule("broker.kafka.boot", "Kafka")
REGISTERED = Rule("broker.kip-631.registered", "KIP-631")
FENCED = Rule("broker.kip-631.fenced", "KIP-631")
SHUTDOWN_BEGINS = Rule("broker.shutdown.begins", "controlled shutdown")
SHUTDOWN_ENDS = Rule("broker.shutdown.ends", "controlled shutdown")

# ---------------------------------------------------------------- logs and replication

TORN_BATCH = Rule("broker.kafka.torn_batch", "Kafka")
DELETE_RECORDS = Rule("broker.kip-107", "KIP-107")
RETENTION = Rule("broker.retention", "log.retention")
COMPACTION = Rule("broker.compaction", "log compaction")
LEAD = Rule("broker.kip-101.lead", "KIP-101")
CEASE_TO_LEAD = Rule("broker.kip-101.cease_to_lead", "KIP-101")
TRUNCATE_TO_ANSWER = Rule("broker.kip-101.truncate", "KIP-101")
TRUNCATE_TO_HIGH_WATERMARK = Rule("broker.kip-101.before", "before KIP-101")
TRUNCATE_TO_LEADER = Rule("broker.kip-279.truncate", "KIP-279")
RESTART_LOG = Rule("broker.kafka.restart_log", "Kafka")
RECREATED_TOPIC = Rule("broker.kip-516.log", "KIP-516")
DROP_REPLICA = Rule("broker.kip-455.drop", "KIP-455")
EXPAND_ISR = Rule("broker.kip-16.expand", "KIP-16")
SHRINK_ISR = Rule("broker.kip-16.shrink", "KIP-16")
REFUSED_ISR = Rule("broker.kip-497.refused", "KIP-497")
REFUSE_BATCH = Rule("broker.kip-98.refuse_batch", "KIP-98")
DUPLICATE_BATCH = Rule("broker.kip-98.duplicate", "KIP-98")

# ---------------------------------------------------------------- the controller

ACTIVATE = Rule("broker.kip-631.activate", "KIP-631")
RESIGN = Rule("broker.kip-631.resign", "KIP-631")
HAND_OVER = Rule("broker.kip-595.hand_over", "KIP-595")
ADMIT = Rule("broker.kip-853.admit", "KIP-853")
REGISTER = Rule("broker.kip-631.register", "KIP-631")
FENCE = Rule("broker.kip-631.fence", "KIP-631")
UNFENCE = Rule("broker.kip-631.unfence", "KIP-631")
MOVE_LEADERSHIPS = Rule("broker.kip-841.shut_down", "KIP-841")
ELECT = Rule("broker.kip-631.elect", "KIP-631")
OFFLINE = Rule("broker.kip-631.offline", "KIP-631")
ELECT_ELIGIBLE = Rule("broker.kip-966.eligible", "KIP-966")
ELECT_LAST_KNOWN = Rule("broker.kip-966.last_known", "KIP-966")
ELECT_UNCLEAN = Rule("broker.kip-106", "KIP-106")
REASSIGN = Rule("broker.kip-455.begin", "KIP-455")
CANCEL_REASSIGNMENT = Rule("broker.kip-455.cancel", "KIP-455")
FINISH_REASSIGNMENT = Rule("broker.kip-455.finish", "KIP-455")
CREATE_TOPIC = Rule("broker.kafka.create_topic", "Kafka")
DELETE_TOPIC = Rule("broker.kafka.delete_topic", "Kafka")

# ---------------------------------------------------------------- consumer groups

COORDINATE = Rule("broker.kip-62.coordinate", "Kafka group protocol")
REBALANCE = Rule("broker.kip-62.rebalance", "Kafka group protocol")
NOT_JOINED = Rule("broker.kip-62.not_joined", "KIP-62")
GENERATION = Rule("broker.kip-62.generation", "Kafka group protocol")
STABLE_GROUP = Rule("broker.kip-62.stable", "Kafka group protocol")
EMPTY_GROUP = Rule("broker.kip-62.empty", "Kafka group protocol")
REFUSE_COMMIT = Rule("broker.kip-62.refuse_commit", "Kafka group protocol")
STATIC_RETURN = Rule("broker.kip-345.return", "KIP-345")
STATIC_WAIT = Rule("broker.kip-345.wait", "KIP-345")
EXPIRED_OFFSETS = Rule("broker.kip-211", "KIP-211")
DELETE_GROUP = Rule("broker.kip-229", "KIP-229")
DELETE_OFFSETS = Rule("broker.kip-496", "KIP-496")
DELETED_OFFSETS = Rule("broker.kip-516.offsets", "KIP-516")
DECIDED_OFFSETS = Rule("broker.kip-98.offsets", "KIP-98")

# ---------------------------------------------------------------- transactions

INIT_PRODUCER = Rule("broker.kip-98.init", "KIP-98")
TAKE_OVER = Rule("broker.kip-98.take_over", "KIP-98")
FENCE_PRODUCER = Rule("broker.kip-98.fence", "KIP-98")
DECIDE = Rule("broker.kip-98.decide", "KIP-98")
TRANSACTION_TIMEOUT = Rule("broker.kip-98.timeout", "KIP-98")

# ---------------------------------------------------------------- clients

REQUEST_FAILED = Rule("broker.client.failed", "Kafka protocol")
REQUEST_UNKNOWN = Rule("broker.client.unknown", "Kafka protocol")
NEW_EPOCH = Rule("broker.kip-360", "KIP-360")
ABORT_ONLY = Rule("broker.kip-98.abort_only", "KIP-98")
PRODUCER_FENCED = Rule("broker.kip-98.fenced", "KIP-98")
LOST_MEMBERSHIP = Rule("broker.kip-62.lost_membership", "Kafka group protocol")
PARTITIONS_CHANGED = Rule("broker.kip-62.partitions_changed", "Kafka group protocol")
POLL_LIMIT = Rule("broker.kip-62.poll_limit", "KIP-62")
REPLACED_MEMBER = Rule("broker.kip-345.replaced", "KIP-345")
REVOKE = Rule("broker.kip-429", "KIP-429")
RESET_OFFSET = Rule("broker.kafka.reset_offset", "Kafka")
NO_RESET = Rule("broker.kafka.no_reset", "Kafka")
TRUNCATED_POSITION = Rule("broker.kip-320", "KIP-320")
RECREATED_POSITION = Rule("broker.kafka-12257", "KAFKA-12257")
