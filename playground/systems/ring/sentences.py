"""The templates for the notes of the ring."""

from __future__ import annotations

from playground.session.events.templates import Sentences
from playground.systems.store.sentences import STORE

RING = Sentences(
    title="ring",
    terms=(
        "A store like Dynamo or Cassandra. Consistent hashing divides the keys into ranges, and several nodes own "
        "each range. A hint is a write that a node keeps for an owner that does not answer. Anti-entropy is a "
        "background repair that compares two nodes' data, and a tombstone marks a deleted key. The nodes agree on "
        "each membership change with Paxos, and each change starts a new ring epoch."
    ),
    shared=(STORE,),
    events=(
        # Reads and writes
        ("wrote {k1} on {n1 n2}", "@ complete[s] a write of {k1}, acknowledged by {n1 n2}."),
        ("read {k1} from {n1 n2}", "@ complete[s] a read of {k1}, answered by {n1 n2}."),
        (
            "read {k1} from {n1 n2}: {2} siblings",
            "@ complete[s] a read of {k1}, answered by {n1 n2}, and find[s] {2} conflicting versions.",
        ),
        ("repairs {k1} on {n1 n2}", "@ start[s] a read repair of {k1} on {n1 n2}."),
        (
            "does not answer for {k1}: a former owner may have a newer write",
            "@ ignore[s] a read of {k1}: [it is|they are] still taking over that key, and the previous owner may have "
            "a newer write.",
        ),
        # Hints and repair
        (
            "{n2} does not answer: {n3} keeps {k1} for it",
            "@ ask[s] {n3} to store the write of {k1} as a hint, because the owner {n2} does not answer.",
        ),
        (
            "keeps {k1} for {n2}, which does not answer",
            "@ store[s] the write of {k1} as a hint, because the owner {n2} does not answer.",
        ),
        ("has delivered all hints for {n2}", "@ [has|have] delivered all [its|their] hints to {n2}."),
        (
            "drops {3 hints} for {n2}, which was down for too long",
            "@ drop[s] {3 hints} for {n2}, which has been down for too long.",
        ),
        (
            "has passed on {3 hints} for {n2}",
            "Before leaving the ring, @ ask[s] other nodes to keep [its|their] {3 hints} for {n2}.",
        ),
        ("repaired what it shares with {n2}", "@ finish[es] an anti-entropy repair with {n2}."),
        (
            "drops {3 tombstones}: the grace time is over, and no older copy is left",
            "@ purge[s] {3 tombstones}: the grace period is over, and no older copy is left.",
        ),
        (
            "hands on {3 keys} that it does not own",
            "@ find[s] {3 keys} belonging to other nodes, and send[s] the data to the owners.",
        ),
        (
            "erased {3} strays, which all homes have on disk now",
            "@ delete[s] {3} keys belonging to other nodes, now that all the owners have stored them.",
        ),
        (
            "erased 1 stray, which all homes have on disk now",
            "@ delete[s] 1 key belonging to other nodes, now that all the owners have stored it.",
        ),
        # Failure detection
        (
            "suspects {n2}: it answers neither directly nor through others",
            "@ suspect[s] that {n2} is down: probes get no answer, even when sent through other nodes.",
        ),
        (
            "counts {n2} as dead: it has not refuted the suspicion",
            "@ declare[s] the suspect {n2} dead, after waiting in vain for a sign of life.",
        ),
        ("{n2} is alive again", "@ learn[s] that {n2} is alive again."),
        ("{n2} is alive after all", "@ no longer suspect[s] {n2}."),
        # Membership
        (
            "epoch {2}: {n4 joins}; ranges move",
            "@ enter[s] ring epoch {2}, in which {n4 joins}. Key ranges start to move.",
        ),
        ("epoch {2}: the ring is {n1 n2 n5}", "@ enter[s] ring epoch {2}, in which the members are {n1 n2 n5}."),
        (
            "epoch {2}: the change was reverted, the ring stays {n1 n2 n5}",
            "@ enter[s] ring epoch {2}, which cancels a membership change. The members are still {n1 n2 n5}.",
        ),
        (
            "proposes {n1}'s ring again, which may be chosen already",
            "@ find[s] an unfinished membership change that {n1} proposed. A majority may already have accepted it, so "
            "@ must complete it before proposing [its|their] own.",
        ),
        (
            "is outbid: {n2} has promised {n1}'s round {3}",
            "@ must retry [its|their] membership change: {n2} rejected it, because {n1} has made a newer proposal "
            "(Paxos round {3}).",
        ),
        ("takes over {3 ranges}", "@ take[s] over {3 ranges} of keys."),
        (
            "takes over {3 ranges}, {2} of which it has already",
            "@ take[s] over {3 ranges} of keys, and already [has|have] the data for {2} of them.",
        ),
        (
            "gives up on a range: none of its owners {n1 n2} can be reached",
            "@ give[s] up copying a key range, because the range's owners ({n1 n2}) cannot be reached.",
        ),
        (
            "has the writes of every former owner of its ranges",
            "@ now [has|have] all the writes from the previous owners of [its|their] key ranges.",
        ),
    ),
    client_events=(
        (
            "{get k1}: no answer from {n1}, asks {n2}",
            "@ get[s] no answer from {n1} and [retries|retry] [its|their] {get k1} on {n2}.",
        ),
        (
            "{get k1}: no answer from {n1}, asks it again",
            "@ get[s] no answer from {n1} and [retries|retry] [its|their] {get k1} on the same node.",
        ),
        (
            "{get k1}: {n1} says {ReadTimeoutException: 1 of 2 replicas answered}; asks again soon",
            "@ will retry [its|their] {get k1}, because {n1} answered "
            '"{ReadTimeoutException: 1 of 2 replicas answered}".',
        ),
    ),
    phrases=(
        ("delete {k1}", "deletion of {k1}", "{} failed: no answer from n1 in 3 tries"),
        ("add node {n4}", "request to add {n4} to the ring", "{} failed: no answer from n1 in 3 tries"),
        ("remove node {n4}", "request to remove {n4} from the ring", "{} failed: no answer from n1 in 3 tries"),
        ("weight {n4} {2}", "request to set the weight of {n4} to {2}", "{} failed: no answer from n1 in 3 tries"),
        ("file put {photo.jpg}", "upload of {photo.jpg}", "{} failed: no answer from n1 in 3 tries"),
        ("file get {photo.jpg}", "download of {photo.jpg}", "{} failed: no answer from n1 in 3 tries"),
        ("the same members", "the same members share the keys differently", "epoch 2: {}; ranges move"),
    ),
)
