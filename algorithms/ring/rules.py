"""The rules that notes cite, in the order of their papers.

Plain section numbers are Dynamo's, and a rule without a source goes beyond that section. Ids never change: coverage,
lessons and translations refer to them.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- Dynamo: requests and replicas

READ = Rule("ring.4.5.read", "Dynamo 4.5")
"""R replicas have answered a read."""
WRITE = Rule("ring.4.5.write", "Dynamo 4.5")
"""W replicas have a write on disk."""
RETRY = Rule("ring.4.5.retry", "Dynamo 4.5")
"""A client turns to another coordinator."""
OUTCOME = Rule("ring.4.5.outcome", "Dynamo 4.5")
"""A client's request failed, or its outcome is unknown."""
FORMER_OWNER = Rule("ring.4.5.former_owner", "")
"""A former owner of a range may have acknowledged writes that its new owners lack."""
STAND_IN = Rule("ring.4.6.stand_in", "Dynamo 4.6")
"""Another node takes a write in place of an owner that does not answer."""
HINT = Rule("ring.4.6.hint", "")
"""The coordinator itself keeps a write for an owner that does not answer."""
HINTS_DELIVERED = Rule("ring.4.6.delivered", "Dynamo 4.6")
"""An owner has every hint that was kept for it."""
HINTS_EXPIRED = Rule("ring.4.6.expired", "")
"""Hints that never counted towards W are dropped when their target stays away."""
HINTS_PASSED_ON = Rule("ring.leaving.hints", "")
"""A node that leaves gives the hints that counted towards W to members that stay."""
ANTI_ENTROPY = Rule("ring.4.7", "Dynamo 4.7")
"""Two replicas compare Merkle trees and exchange what differs."""
READ_REPAIR = Rule("ring.5.read_repair", "Dynamo 5")
"""A replica that answered a read with older versions gets the newer ones."""
TOMBSTONE = Rule("ring.gc_grace_seconds", "Cassandra, gc_grace_seconds")
"""A tombstone is dropped after its grace time, once no older copy is left."""

# ---------------------------------------------------------------- the ring's members and ranges

EPOCH = Rule("ring.4.8", "")
"""A new epoch of the ring begins."""
TRANSFER = Rule("ring.4.9.transfer", "Dynamo 4.9")
"""A node takes over the ranges that it gains."""
LOST_RANGE = Rule("ring.4.9.lost_range", "Dynamo 4.9")
"""None of a range's owners can be reached."""
STRAYS = Rule("ring.4.9.strays", "Dynamo 4.9")
"""A node hands on keys that it does not own."""
STRAYS_ERASED = Rule("ring.4.9.strays_erased", "Dynamo 4.9")
"""Keys that a node does not own are erased once every owner has them on disk."""
ADOPTED = Rule("ring.paxos.2.2.adopted", "Paxos Made Simple 2.2")
"""A proposer continues with a ring that may have been chosen already."""
OUTBID = Rule("ring.paxos.2.2.outbid", "Paxos Made Simple 2.2")
"""An acceptor has promised a higher ballot."""
SUSPECTED = Rule("ring.swim.4.2.suspected", "SWIM 4.2")
"""Neither a direct nor an indirect probe of a node was answered."""
DEAD = Rule("ring.swim.4.2.dead", "SWIM 4.2")
"""A suspected node has not refuted the suspicion in time."""
ALIVE = Rule("ring.swim.4.2.alive", "SWIM 4.2")
"""A node that was suspected or dead has answered, or refuted the suspicion."""
