"""The rules that notes cite: Zab by its phases, then servers, clients and recipes.

"Zab, phase N" is section 4 of Junqueira, Reed and Serafini 2011; the other sources are named in full. Ids never change:
coverage, lessons and translations refer to them.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- Zab: electing a leader

VOTE = Rule(
    "keeper.zab.election.vote",
    "ZooKeeper Internals, Leader Activation",
    "@ vote[s] for {candidate} in election round {round}. That candidate's log ends at zxid {zxid} (epoch {epoch}).",
)
"""A vote goes to the server with the newest history."""

# ---------------------------------------------------------------- Zab, phase 1: discovery

ELECTED = Rule(
    "keeper.zab.discovery.elected",
    "Zab, phase 1",
    "@ win[s] election round {round} and wait[s] for a quorum of servers to report their latest epochs.",
)
"""The elected server asks a quorum which epochs it has accepted."""
FOLLOW = Rule(
    "keeper.zab.discovery.follow", "Zab, phase 1", "@ follow[s] {leader}, the winner of election round {round}."
)
"""A server joins the leader that a quorum has elected."""
NEW_EPOCH = Rule("keeper.zab.discovery.new_epoch", "Zab, phase 1", "@ propose[s] epoch {epoch}.")
"""A new epoch is newer than every epoch that a quorum has accepted."""
OLD_EPOCH = Rule(
    "keeper.zab.discovery.old_epoch",
    "Zab, phase 1",
    "that leader proposes epoch {old_epoch}, but @ [has|have] already accepted epoch {epoch}",
)
"""A follower rejects a leader whose epoch is older than one it has accepted."""
NEWER_PROMISE = Rule(
    "keeper.zab.discovery.newer_promise", "Zab, phase 1", "{follower} has already accepted the newer epoch {epoch}"
)
"""A leader gives up when a server has accepted a newer epoch than its own."""
NEWER_HISTORY = Rule(
    "keeper.zab.discovery.newer_history",
    "Zab, phase 1",
    "{follower} has newer transactions (epoch {epoch}, up to zxid {zxid})",
)
"""A leader gives up when a follower's history is newer than its own."""

# ---------------------------------------------------------------- Zab, phase 2: synchronisation

INITIAL_HISTORY = Rule(
    "keeper.zab.synchronisation.initial_history",
    "Zab, phase 2",
    "A quorum accepts @'s epoch {epoch}. The new epoch continues from @'s log, whose last zxid is {zxid}.",
)
"""An epoch begins with the history of its leader."""
DIFF = Rule(
    "keeper.zab.synchronisation.diff",
    "Zab, phase 2",
    "@ send[s] {follower} the {count} transaction(s) after zxid {zxid} (DIFF).",
)
"""The leader sends a learner the transactions that it lacks."""
EMPTY_DIFF = DIFF.worded("@ send[s] {follower} an empty DIFF: {follower} already has everything, up to zxid {zxid}.")
TRUNC = Rule(
    "keeper.zab.synchronisation.trunc",
    "Zab, phase 2",
    "@ tell[s] {follower} to drop the transactions after zxid {zxid} (TRUNC), because they are not in @'s own log.",
)
"""The leader has a learner drop transactions that are not in the leader's history."""
SNAP = Rule(
    "keeper.zab.synchronisation.snap",
    "Zab, phase 2",
    "@ send[s] {follower} a snapshot at zxid {zxid} (SNAP), because {follower} is too far behind to catch up "
    "from the log.",
)
"""The leader sends a snapshot when its log no longer reaches back to the learner's last transaction."""
UP_TO_DATE = Rule(
    "keeper.zab.synchronisation.up_to_date",
    "Zab, phase 2",
    "@ tell[s] {follower}, which has caught up, to start serving clients (UPTODATE).",
)
"""A learner that has the leader's history on disk may serve clients."""
IN_SYNC = UP_TO_DATE.worded("@ [is|are] in sync with {leader} and [has|have] committed everything up to zxid {zxid}.")
ESTABLISHED = Rule(
    "keeper.zab.synchronisation.established",
    "Zab, phase 2",
    "@ start[s] to lead epoch {epoch}, with everything up to zxid {zxid} committed.",
)
"""The initial history is committed, and the epoch established, once a quorum has it on disk."""
TRUNCATE = Rule(
    "keeper.zab.synchronisation.truncate",
    "ZooKeeper Internals, Leader Activation",
    "@ truncate[s] [its log|their logs] after zxid {zxid}: the leader does not have the later transactions.",
)
"""A learner drops what its leader's history does not have."""
CANNOT_TRUNCATE = Rule(
    "keeper.zab.synchronisation.cannot_truncate",
    "Zab, phase 2",
    "[it|they] cannot truncate [its log|their logs] to zxid {zxid}, and will need a snapshot",
)
"""A learner that cannot truncate its log asks for a snapshot."""
INSTALL = Rule(
    "keeper.zab.synchronisation.install",
    "ZooKeeper Internals, Leader Activation",
    "@ install[s] the leader's snapshot at zxid {zxid}.",
)
"""The leader's snapshot replaces a learner's whole history."""

# ---------------------------------------------------------------- Zab, phase 3: broadcast, and the log

ROLLOVER = Rule("keeper.zab.broadcast.rollover", "ZOOKEEPER-1277", "epoch {epoch} has used up its zxids")
"""A leader that has used up the zxids of its epoch steps down."""
SNAPSHOT = Rule(
    "keeper.zab.log.snapshot", "snapCount", "@ take[s] a snapshot at zxid {zxid} and discard[s] the log before {first}."
)
"""A snapshot shortens the log."""
TORN = Rule("keeper.zab.log.torn", "", "@ discard[s] log record {number}, which was only partly written.")
"""A last record that was written only in part is dropped at boot."""

# ---------------------------------------------------------------- Zab: who is still there

LEADER_LOST = Rule("keeper.zab.failures.leader_lost", "", "the connection is broken ({failure})")
"""A learner whose connection to the leader breaks looks for a new leader."""
LEADER_SILENT = Rule("keeper.zab.failures.leader_silent", "syncLimit", "that server has stopped responding")
"""A learner that has not heard its leader for `sync_limit` ticks looks for a new one."""
STOP_FOLLOWING = LEADER_SILENT.worded("@ stop[s] following {leader}: {reason}.")
LEARNER_SILENT = Rule(
    "keeper.zab.failures.learner_silent",
    "syncLimit",
    "@ disconnect[s] {follower}, which has been silent for {ticks} tick(s).",
)
"""A leader drops a learner that it has not heard for `sync_limit` ticks."""
LEARNER_SLOW = LEARNER_SILENT.worded(
    "@ disconnect[s] {follower}, which has not acknowledged a proposal within {ticks} tick(s)."
)
NO_QUORUM = Rule(
    "keeper.zab.failures.no_quorum",
    "ZooKeeper Internals, Leader Activation",
    "[it has|they have] not heard from a quorum for {ticks} tick(s)",
)
"""A leader without a quorum of synchronised followers steps down."""
STEP_DOWN = NO_QUORUM.worded("@ step[s] down: {reason}.")
INIT_LIMIT = Rule(
    "keeper.zab.failures.init_limit", "initLimit", "the {phase} phase did not finish within {ticks} tick(s)"
)
"""Discovery and synchronisation must each end within `init_limit` ticks."""

# ---------------------------------------------------------------- servers and their clients

LAST_ZXID_SEEN = Rule(
    "keeper.sessions.last_zxid_seen",
    "Hunt, Konar, Junqueira, Reed 2010, 4.4",
    "@ refuse[s] {client}'s connection: the client has seen newer data (zxid {zxid}) than this server has.",
)
"""A server refuses a client that has seen a newer state than its own."""
SESSION_MOVED = Rule(
    "keeper.sessions.moved",
    "ZooKeeper programmer's guide, sessions",
    "@ record[s] that session {session:#x} has moved from {previous} to {server}.",
)
"""A session follows its client to another server."""
SESSION_EXPIRED = Rule(
    "keeper.sessions.expired",
    "ZooKeeper programmer's guide, sessions",
    "@ end[s] {client}'s expired session {session:#x}.",
)
"""The leader ends a session that was not heard for its timeout."""
REMOVE_UNUSED = Rule(
    "keeper.containers",
    "ZOOKEEPER-2163, ZOOKEEPER-2169",
    "@ delete[s] the unused znode {path} (an empty container, or a znode whose TTL has expired).",
)
"""The leader deletes containers without children, and TTL znodes whose time is over."""
FENCING = Rule(
    "keeper.fencing",
    "Kleppmann 2016",
    '@ reject[s] {client}\'s write to the shared resource "{resource}": the write has an outdated fencing token.',
)
"""A resource rejects a write whose fencing token is older than one it has seen."""

# ---------------------------------------------------------------- clients

CONNECTED = Rule(
    "keeper.client.connected",
    "ZooKeeper programmer's guide, sessions",
    "@ connect[s] to {server} with the new session {session:#x}.",
)
"""A client keeps its session when it changes servers."""
RECONNECTED = CONNECTED.worded("@ reconnect[s] to {server} and keep[s] session {session:#x}.")
CONNECTED_READ_ONLY = CONNECTED.worded("@ connect[s] to {server} in read-only mode, with the new session {session:#x}.")
RECONNECTED_READ_ONLY = CONNECTED.worded(
    "@ reconnect[s] to {server} in read-only mode and keep[s] session {session:#x}."
)
DISCONNECTED = Rule(
    "keeper.client.disconnected",
    "ZooKeeper programmer's guide, sessions",
    "@ lose[s] [its connection|their connections] to {server}: {reason}.",
)
"""Without a connection, a client does not know whether its session lives."""
SERVER_SILENT = DISCONNECTED.worded("that server has stopped responding")
NO_ANSWER = DISCONNECTED.worded("that server does not respond")
TOLD_TO_RECONNECT = DISCONNECTED.worded("a command told the client to reconnect")
WRITABLE_SERVER = DISCONNECTED.worded("that server is read-only, and {other} can take writes")
SERVER_WITHOUT_QUORUM = DISCONNECTED.worded("{server} has no quorum")
QUORUM_IS_BACK = DISCONNECTED.worded("that server is closing all its connections in order to leave read-only mode")
SERVER_SHUTS_DOWN = DISCONNECTED.worded("{server} is shutting down")
MOVED_AWAY = DISCONNECTED.worded("the session has moved to another server")
SERVER_SAYS = DISCONNECTED.worded("{server} has closed it ({answer})")
CLIENT_EXPIRED = Rule(
    "keeper.client.expired",
    "ZooKeeper programmer's guide, sessions",
    "@ learn[s] that session {session:#x} has expired.",
)
"""A client opens a new session when its last one has expired."""
CLIENT_GIVES_UP = CLIENT_EXPIRED.worded(
    "@ give[s] up session {session:#x}, because [it has|they have] reached no server for longer than its timeout."
)
WATCH_EVENT = Rule(
    "keeper.client.watch_event",
    "ZooKeeper programmer's guide, watches",
    "@ [is|are] notified by a watch that {path} was {event}.",
)
"""A client is notified of a change that it watches for."""
DATA_EVENT = WATCH_EVENT.worded("@ [is|are] notified by a watch that the data of {path} changed.")
CHILDREN_EVENT = WATCH_EVENT.worded("@ [is|are] notified by a watch that the children of {path} changed.")

# ---------------------------------------------------------------- recipes

LOCK = Rule(
    "keeper.recipes.lock",
    "ZooKeeper recipes and solutions",
    "@ acquire[s] the lock {path}, because [its|their] znode {znode} is the lowest in the sequence. The "
    "fencing token is {token:#x}.",
)
"""The contender with the lowest sequence number holds the lock, or leads."""
PERMIT = LOCK.worded(
    "@ acquire[s] a permit of {path}, because [its|their] znode {znode} is among the {count} lowest in the "
    "sequence. The fencing token is {token:#x}."
)
LOCK_GUID = Rule(
    "keeper.recipes.lock.guid",
    "ZooKeeper recipes and solutions",
    "@ find[s] that [its|their] znode {znode} was created, although the reply to that request was lost.",
)
"""A unique prefix lets a client find its znode again when the reply to its creation was lost."""
LOCK_WITHOUT_GUID = Rule(
    "keeper.recipes.lock.without_guid",
    "ZooKeeper recipes and solutions",
    "@ cannot tell whether [its|their] znode under {path} was created, and create[s] another.",
)
"""Without such a prefix, a lost reply can leave a znode behind that blocks the lock."""
FORMER_SESSION = Rule(
    "keeper.recipes.group.former_session",
    "ZooKeeper recipes and solutions",
    "@ delete[s] and recreate[s] the znode {znode}, which [its|their] earlier session left behind.",
)
"""A member replaces the ephemeral znode that its former session left behind."""
LOST_WITH_SESSION = Rule(
    "keeper.recipes.lost_with_session",
    "ZooKeeper recipes and solutions",
    "@ lose[s] the {recipe} {path}, because [its|their] session has ended.",
)
"""What a recipe holds ends with the session."""

SHUT_DOWN = Rule("keeper.shut_down", "", "@ close[s] [its|their] connections and shut[s] down.")
"""A server that is asked to stop closes its connections first."""
