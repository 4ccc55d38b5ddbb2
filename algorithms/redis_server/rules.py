"""The rules that notes cite. The sources are pages of Redis' documentation."""

from algorithms.machine import Rule

LOAD = Rule(
    "redis_server.persistence.load",
    "Redis persistence, append-only file",
    "@ load[s] {count:,} write(s) from the append-only file.",
)
FULL_SYNC = Rule(
    "redis_server.replication.full-sync",
    "Redis replication, full resynchronization",
    "@ take[s] all data from {primary}, and discard[s] {count:,} write(s) that {primary} does not have.",
)
SUSPECT = Rule(
    "redis_server.failover.suspect",
    "Redis Sentinel, subjectively down",
    "@ suspect[s] the primary {primary}, whose silence has exceeded the timeout of {milliseconds} ms.",
)
PROMOTE = Rule(
    "redis_server.failover.promote",
    "Redis Sentinel, replica selection",
    "@ replace[s] {primary} as the primary in epoch {epoch}, with {count:,} write(s).",
)
DEMOTE = Rule(
    "redis_server.failover.demote",
    "Redis Sentinel, consistency under partitions",
    "@ learn[s] that {primary} is the primary in epoch {epoch}, and refuse[s] writes from now on.",
)
