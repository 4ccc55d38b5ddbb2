"""The rules of Cassandra that a server follows only from some edition of `production` on."""

from __future__ import annotations

from typing import NamedTuple


class EditionRules(NamedTuple):
    """A switch for each of these rules. All are off in a Dynamo-style ring, and in the first editions.

    Each takes its value from the field of the same name in `ProductionRules`.
    """

    keeps_replicas: bool = False
    """A decommission must leave as many nodes as a key has replicas."""
    skips_dead_receivers: bool = False
    """The removal of a dead node waits for no other node that is down."""
    moves_one_at_a_time: bool = False
    """While ranges move, no node may join, and no node that gains ranges may be decommissioned."""
    fails_decommissions: bool = False
    """A decommission fails if a node that must receive its ranges is down."""
    streams_hints: bool = False
    """A node that leaves passes on all its hints, including those that never counted towards W."""
    purges_locally: bool = False
    """A node purges a tombstone after the grace period, whatever hints and older values exist."""
    reads_ignore_hints: bool = False
    """With strict quorums, a replica responds to a read from its own data alone, so no hint can hide a value."""
    completes_writes: bool = False
    """An acknowledged write still reaches its remaining replicas, or leaves hints, if the ring changes."""
    speculates_once: bool = False
    """A read queries one extra replica at most, also with `ALWAYS`, and prefers the replicas in the ring's order."""
