"""The short texts of the notes of `algorithms/redis_server`."""

from algorithms.redis_server import rules

TEXTS = {
    rules.LOAD: "loads {count:,} write(s) from the append-only file",
    rules.FULL_SYNC: "copies all data from {primary}, and drops {count:,} write(s)",
    rules.DEMOTE: "becomes a replica of {primary} in epoch {epoch}",
    rules.SUSPECT: "has heard nothing from {primary} for {milliseconds} ms",
    rules.PROMOTE: "replaces {primary} as the primary in epoch {epoch}, with {count:,} write(s)",
}
