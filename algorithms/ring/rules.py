"""The rules that notes cite, in the order of their papers.

Plain section numbers are Dynamo's, and a rule without a source goes beyond that section. Ids never change: coverage,
lessons and translations refer to them.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- Dynamo: requests and replicas

READ = Rule("ring.4.5.read", "Dynamo 4.5", "@ complete[s] a read of {key} with responses from {owners}.")
"""R replicas have answered a read."""
READ_SIBLINGS = READ.worded(
    "@ complete[s] a read of {key} with responses from {owners}, and find[s] {count} conflicting versions."
)
WRITE = Rule("ring.4.5.write", "Dynamo 4.5", "@ complete[s] a write of {key}, acknowledged by {owners}.")
"""W replicas have a write on disk."""
RETRY = Rule(
    "ring.4.5.retry",
    "Dynamo 4.5",
    "@ get[s] no response from {server} and [retries|retry] [its|their] {request} on {target}.",
)
"""A client turns to another coordinator."""
RETRY_THE_SAME = RETRY.worded(
    "@ get[s] no response from {server} and [retries|retry] [its|their] {request} on the same node."
)
RETRY_LATER = RETRY.worded('@ will retry [its|their] {request}, because {server} responded "{answer}".')
RETRY_AT_ONCE = RETRY.worded(
    '@ [retries|retry] [its|their] {request} on {target}, because {server} responded "{answer}".'
)
MARKED_DOWN = Rule(
    "ring.client.down",
    "Cassandra's drivers",
    "@ mark[s] {server} as down, and will avoid it until it responds to a ping.",
)
"""A client avoids a node that has stopped answering, and pings it until it is back."""
MARKED_UP = MARKED_DOWN.worded("@ hear[s] from {server} again, and mark[s] it as up.")
DISCONNECTED = MARKED_DOWN.worded("@ [has|have] no usable connection to {server}, and will try to open a new one.")
CONNECTED = MARKED_DOWN.worded("@ [has|have] a new connection to {server}, and mark[s] it as up.")
OUTCOME = Rule("ring.4.5.outcome", "Dynamo 4.5", "@ give[s] up on [its|their] {request}: {failure}.")
"""A client's request failed, or its outcome is unknown."""
UNKNOWN_OUTCOME = OUTCOME.worded("@ cannot tell whether [its|their] {request} took effect: {failure}.")
GET = OUTCOME.worded("read of {key}{flags}")
PUT = OUTCOME.worded("write of the value {value} to {key}{flags}")
DELETE = OUTCOME.worded("deletion of {key}{flags}")
ADD_NODE = OUTCOME.worded("request to add {peer} to the ring")
REMOVE_NODE = OUTCOME.worded("request to remove {peer} from the ring")
SET_WEIGHT = OUTCOME.worded("request to set the weight of {peer} to {weight:g}")
REPAIR_NODES = OUTCOME.worded("request for a repair")
PUT_FILE = OUTCOME.worded("upload of {file}")
GET_FILE = OUTCOME.worded("download of {file}")
FORMER_OWNER = Rule(
    "ring.4.5.former_owner",
    "",
    "@ ignore[s] a read of {key}: [it is|they are] still taking over that key, and the previous owner may have "
    "a newer write.",
)
"""A former owner of a range may have acknowledged writes that its new owners lack."""
FORMER_OWNERS_HEARD = FORMER_OWNER.worded(
    "@ now [has|have] all the writes from the previous owners of [its|their] key ranges."
)
STAND_IN = Rule(
    "ring.4.6.stand_in",
    "Dynamo 4.6",
    "@ ask[s] {stand_in} to store the write of {key} as a hint, because the owner {owner} is unresponsive.",
)
"""Another node takes a write in place of an owner that does not answer."""
STANDS_IN_ITSELF = STAND_IN.worded(
    "@ stand[s] in for the owner {owner}, which is unresponsive, and store[s] the write of {key} as a hint."
)
HINT = Rule("ring.4.6.hint", "", "@ store[s] the write of {key} as a hint, because the owner {owner} is unresponsive.")
"""The coordinator itself keeps a write for an owner that does not answer."""
HINT_AFTER_STAND_IN = HINT.worded(
    "@ store[s] the write of {key} as a hint for {owner}, because the fallback node {stand_in} has timed out."
)
HINTS_DELIVERED = Rule("ring.4.6.delivered", "Dynamo 4.6", "@ [has|have] delivered all [its|their] hints to {peer}.")
"""An owner has every hint that was kept for it."""
HINTS_EXPIRED = Rule("ring.4.6.expired", "", "@ drop[s] {count:,} hint(s) for {owner}: too old by [its|their] clock.")
"""Hints that never counted towards W are dropped when their target stays away."""
HINTS_PASSED_ON = Rule(
    "ring.leaving.hints",
    "",
    "Before leaving the ring, @ ask[s] other nodes to keep [its|their] {count:,} hint(s) for {owner}.",
)
"""A node that leaves gives its hints to members that stay: all in Cassandra, and else those that counted towards W."""
ANTI_ENTROPY = Rule("ring.4.7", "Dynamo 4.7", "@ finish[es] an anti-entropy repair with {peer}.")
"""Two replicas compare Merkle trees and exchange what differs."""
READ_REPAIR = Rule("ring.5.read_repair", "Dynamo 5", "@ start[s] a read repair of {key} on {owners}.")
"""A replica that answered a read with older versions gets the newer ones."""
TOMBSTONE = Rule(
    "ring.gc_grace_seconds",
    "Cassandra, gc_grace_seconds",
    "@ purge[s] {count:,} tombstone(s): the grace period is over.",
)
"""A tombstone is dropped after its grace time, once no older copy is known."""

# ---------------------------------------------------------------- the ring's members and ranges

EPOCH = Rule("ring.4.8", "", "@ enter[s] ring epoch {epoch}, in which the members are {members}.")
"""A new epoch of the ring begins."""
EPOCH_OF_CHANGE = EPOCH.worded("@ enter[s] ring epoch {epoch}, in which {change}. Key ranges start to move.")
EPOCH_OF_NEW_SHARES = EPOCH.worded(
    "@ enter[s] ring epoch {epoch}, in which the same members share the keys differently. Key ranges start to move."
)
EPOCH_REVERTED = EPOCH.worded(
    "@ enter[s] ring epoch {epoch}, which cancels a membership change. The members are still {members}."
)
SKIP_DEAD = Rule(
    "ring.removenode",
    "Cassandra, nodetool removenode",
    "@ learn[s] that the removal does not wait for {members}, which did not answer when it began.",
)
"""The removal of a dead node copies nothing to or from other nodes that are down."""
DECOMMISSION_FAILED = Rule(
    "ring.decommission",
    "Cassandra, nodetool decommission",
    "@ learn[s] that the decommission of {owner} has failed, because {peer} went down before it had its new ranges.",
)
"""A decommission fails if a node that takes over its ranges goes down."""
EVICT = Rule(
    "ring.operator",
    "Ceph, mon_osd_down_out_interval",
    "@ propose[s] to remove {peer} from the ring: the countdown is over, and a majority considers it dead.",
)
"""A node that stays dead is removed without a request, and joins again when it is back."""
REJOIN = EVICT.worded("@ propose[s] to join the ring again, after being removed as dead.")
EXPELLED = Rule(
    "ring.assassinate",
    "Cassandra, nodetool assassinate",
    "@ learn[s] that ring epoch {epoch} is without {members}, removed by force. No keys were copied first.",
)
"""A node that is removed by force loses its ranges at once, and its data is given up."""
DATA_DISCARDED = EXPELLED.worded("@ discard[s] [its|their] hints and {count:,} key(s), after being removed by force.")
TRANSFER = Rule("ring.4.9.transfer", "Dynamo 4.9", "@ take[s] over {count:,} range(s) of keys.")
"""A node takes over the ranges that it gains."""
RESUME_TRANSFER = TRANSFER.worded(
    "@ take[s] over {count:,} range(s) of keys, and already [has|have] the data for {held} of them."
)
LOST_RANGE = Rule(
    "ring.4.9.lost_range",
    "Dynamo 4.9",
    "@ give[s] up copying a key range, because the range's owners ({owners}) cannot be reached.",
)
"""None of a range's owners can be reached."""
STRAYS = Rule(
    "ring.4.9.strays",
    "Dynamo 4.9",
    "@ find[s] {count:,} key(s) belonging to other nodes, and send[s] the data to the owners.",
)
"""A node hands on keys that it does not own."""
STRAYS_ERASED = Rule(
    "ring.4.9.strays_erased",
    "Dynamo 4.9",
    "@ delete[s] {count:,} key(s) belonging to other nodes, now that all the owners have stored the data.",
)
"""Keys that a node does not own are erased once every owner has them on disk."""
ADOPTED = Rule(
    "ring.paxos.2.2.adopted",
    "Paxos Made Simple 2.2",
    "@ find[s] an unfinished membership change that {proposer} proposed. A majority may already have accepted "
    "it, so @ must complete it before proposing [its|their] own.",
)
"""A proposer continues with a ring that may have been chosen already."""
OUTBID = Rule(
    "ring.paxos.2.2.outbid",
    "Paxos Made Simple 2.2",
    "@ must retry [its|their] membership change: {peer} rejected it, because {proposer} has made a newer "
    "proposal (Paxos round {round}).",
)
"""An acceptor has promised a higher ballot."""
SUSPECTED = Rule(
    "ring.swim.4.2.suspected",
    "SWIM 4.2",
    "@ suspect[s] that {peer} is down: direct and indirect probes have timed out.",
)
"""Neither a direct nor an indirect probe of a node was answered."""
SUSPECTED_BY_RUMOUR = SUSPECTED.worded("@ hear[s] that {peer} is suspected, and suspect[s] it too.")
DEAD = Rule(
    "ring.swim.4.2.dead", "SWIM 4.2", "@ declare[s] the suspect {peer} dead: the suspicion timeout has expired."
)
"""A suspected node has not refuted the suspicion in time."""
DEAD_BY_RUMOUR = DEAD.worded("@ learn[s] through gossip that {peer} has been declared dead.")
DEAD_BY_SHUTDOWN = DEAD.worded("@ declare[s] {peer} dead, because it has announced its shutdown.")
DEAD_SINCE_START = DEAD.worded("@ declare[s] {peer} dead: it has not responded since [its|their] own restart.")
ALIVE = Rule("ring.swim.4.2.alive", "SWIM 4.2", "@ no longer suspect[s] {peer}.")
"""A node that was suspected or dead has answered, or refuted the suspicion."""
ALIVE_AGAIN = ALIVE.worded("@ learn[s] that {peer} is alive again.")

# ---------------------------------------------------------------- Cassandra on TCP

STARTING = Rule(
    "ring.cassandra.start", "Cassandra, Gossiper", "@ wait[s] for gossip to settle, and accept[s] no clients yet."
)
"""A node that restarts is a replica at once, and a coordinator only later."""
SERVING = STARTING.worded("@ accept[s] clients again.")
SHUT_DOWN = Rule(
    "ring.cassandra.shut_down",
    "Cassandra, Gossiper",
    "@ close[s] the connections of [its|their] clients, and announce[s] [its|their] shutdown.",
)
"""A node that is shut down tells the others, so that they need not find out."""
WRITE_EXPIRED = Rule(
    "ring.cassandra.expired",
    "Cassandra, internode_timeout",
    "@ drop[s] the write of {key} from {peer}: too old by [its|their] clock.",
)
"""A replica drops a write that arrives after its coordinator's timeout."""
