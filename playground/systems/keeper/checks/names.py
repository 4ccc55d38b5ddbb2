"""The names of a keeper's checks, and what each one guarantees."""

TOTAL_ORDER = "total-order"
PRIMARY_ORDER = "primary-order"
ZXIDS = "zxids-grow"
LEADERS = "one-primary-an-epoch"
DURABLE = "committed-on-a-quorum"
KEPT = "committed-is-kept"
EQUAL = "equal-trees"
EPHEMERALS = "ephemerals-have-sessions"
ACKNOWLEDGED = "acknowledged-writes"
LINEARIZABLE = "linearizable-writes"
FIFO = "session-fifo"
MONOTONE = "monotone-reads"
READS = "reads-of-the-tree"
WATCHES = "watch-before-read"
ACCESS = "acls-are-asked"
LOCKS = "mutual-exclusion"
ELECTIONS = "one-leader"
MOVES_ON = "locks-move-on"
BARRIERS = "barriers"
QUEUES = "queues"
FENCING = "fencing-order"
FAILURES = "failures-are-true"
READ_ONLY = "read-only-clients"
WRITES = "writes-as-asked"
ONCE = "applied-once"
SYNCS = "syncs-catch-up"
GROUPS = "groups"
GUARDED = "guarded-writes"

GUARANTEES = {
    TOTAL_ORDER: "all servers delivered the same transactions in the same order, without gaps",
    PRIMARY_ORDER: "every transaction was valid for the tree to which it was applied",
    ZXIDS: "no zxid was used twice, and no server restarted with an older epoch than it had acknowledged",
    LEADERS: "no epoch had two established leaders",
    DURABLE: "every committed transaction was on the disks of a quorum",
    KEPT: "no log dropped or changed a committed transaction",
    EQUAL: "all trees at the same zxid were equal",
    EPHEMERALS: "every ephemeral znode belonged to a live session",
    ACKNOWLEDGED: "every acknowledged write is a committed transaction",
    LINEARIZABLE: "every write took effect after those that had been acknowledged when it was sent",
    FIFO: "replies arrived in the order of the requests, and writes took effect in that order",
    MONOTONE: "no session saw an older state after a newer one",
    READS: "every reply matched the tree at its zxid",
    WATCHES: "every watch event arrived before its client saw a newer state",
    ACCESS: "no client obtained data that an ACL denied it",
    LOCKS: "no lock had two holders with live sessions",
    ELECTIONS: "no election had two leaders, and each leader had a larger token than all earlier ones",
    MOVES_ON: "no lock was blocked by a client that did not hold it, and no client missed its turn",
    BARRIERS: "no client entered or left a barrier too early, or was stuck at it",
    QUEUES: "every item was taken once or is still in its queue",
    FENCING: "no resource accepted an older token after a newer one",
    FAILURES: "no command that failed took effect, and no recipe was rejected because of a nonexistent request",
    READ_ONLY: "no client relied on a lock at a read-only server, or stayed there without trying the other servers",
    WRITES: "every transaction applied the requested change or rejected it for a valid reason",
    ONCE: "every write, enqueue and dequeue took effect at most once, and exactly once if it succeeded",
    SYNCS: "every sync caught up with the leader's earlier proposals",
    GROUPS: "the members of a group were the clients that had joined it and not left",
    GUARDED: "every resource stored the writes that it accepted, once each, and rejected only outdated ones",
}

NAMES = tuple(GUARANTEES)
"""The checks, in the order in which a report lists them."""

OF_SERVERS = (TOTAL_ORDER, PRIMARY_ORDER, ZXIDS, LEADERS, DURABLE, KEPT, EQUAL, EPHEMERALS)
