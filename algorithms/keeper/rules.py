"""The rules that notes cite: Zab by its phases, then servers, clients and recipes.

"Zab, phase N" is section 4 of Junqueira, Reed and Serafini 2011; the other sources are named in full. Ids never change:
coverage, lessons and translations refer to them.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- Zab: electing a leader

VOTE = Rule("keeper.zab.election.vote", "ZooKeeper Internals, Leader Activation")
"""A vote goes to the server with the newest history."""

# ---------------------------------------------------------------- Zab, phase 1: discovery

ELECTED = Rule("keeper.zab.discovery.elected", "Zab, phase 1")
"""The elected server asks a quorum which epochs it has accepted."""
FOLLOW = Rule("keeper.zab.discovery.follow", "Zab, phase 1")
"""A server joins the leader that a quorum has elected."""
NEW_EPOCH = Rule("keeper.zab.discovery.new_epoch", "Zab, phase 1")
"""A new epoch is newer than every epoch that a quorum has accepted."""
OLD_EPOCH = Rule("keeper.zab.discovery.old_epoch", "Zab, phase 1")
"""A follower rejects a leader whose epoch is older than one it has accepted."""
NEWER_PROMISE = Rule("keeper.zab.discovery.newer_promise", "Zab, phase 1")
"""A leader gives up when a server has accepted a newer epoch than its own."""
NEWER_HISTORY = Rule("keeper.zab.discovery.newer_history", "Zab, phase 1")
"""A leader gives up when a follower's history is newer than its own."""

# ---------------------------------------------------------------- Zab, phase 2: synchronisation

INITIAL_HISTORY = Rule("keeper.zab.synchronisation.initial_history", "Zab, phase 2")
"""An epoch begins with the history of its leader."""
DIFF = Rule("keeper.zab.synchronisation.diff", "Zab, phase 2")
"""The leader sends a learner the transactions that it lacks."""
TRUNC = Rule("keeper.zab.synchronisation.trunc", "Zab, phase 2")
"""The leader has a learner drop transactions that are not in the leader's history."""
SNAP = Rule("keeper.zab.synchronisation.snap", "Zab, phase 2")
"""The leader sends a snapshot when its log no longer reaches back to the learner's last transaction."""
UP_TO_DATE = Rule("keeper.zab.synchronisation.up_to_date", "Zab, phase 2")
"""A learner that has the leader's history on disk may serve clients."""
ESTABLISHED = Rule("keeper.zab.synchronisation.established", "Zab, phase 2")
"""The initial history is committed, and the epoch established, once a quorum has it on disk."""
TRUNCATE = Rule("keeper.zab.synchronisation.truncate", "ZooKeeper Internals, Leader Activation")
"""A learner drops what its leader's history does not have."""
CANNOT_TRUNCATE = Rule("keeper.zab.synchronisation.cannot_truncate", "Zab, phase 2")
"""A learner that cannot truncate its log asks for a snapshot."""
INSTALL = Rule("keeper.zab.synchronisation.install", "ZooKeeper Internals, Leader Activation")
"""The leader's snapshot replaces a learner's whole history."""

# ---------------------------------------------------------------- Zab, phase 3: broadcast, and the log

ROLLOVER = Rule("keeper.zab.broadcast.rollover", "ZOOKEEPER-1277")
"""A leader that has used up the zxids of its epoch steps down."""
SNAPSHOT = Rule("keeper.zab.log.snapshot", "snapCount")
"""A snapshot shortens the log."""
TORN = Rule("keeper.zab.log.torn", "")
"""A last record that was written only in part is dropped at boot."""

# ---------------------------------------------------------------- Zab: who is still there

LEADER_LOST = Rule("keeper.zab.failures.leader_lost", "")
"""A learner whose connection to the leader breaks looks for a new leader."""
LEADER_SILENT = Rule("keeper.zab.failures.leader_silent", "syncLimit")
"""A learner that has not heard its leader for `sync_limit` ticks looks for a new one."""
LEARNER_SILENT = Rule("keeper.zab.failures.learner_silent", "syncLimit")
"""A leader drops a learner that it has not heard for `sync_limit` ticks."""
NO_QUORUM = Rule("keeper.zab.failures.no_quorum", "ZooKeeper Internals, Leader Activation")
"""A leader without a quorum of synchronised followers steps down."""
INIT_LIMIT = Rule("keeper.zab.failures.init_limit", "initLimit")
"""Discovery and synchronisation must each end within `init_limit` ticks."""

# ---------------------------------------------------------------- servers and their clients

LAST_ZXID_SEEN = Rule("keeper.sessions.last_zxid_seen", "Hunt, Konar, Junqueira, Reed 2010, 4.4")
"""A server refuses a client that has seen a newer state than its own."""
SESSION_MOVED = Rule("keeper.sessions.moved", "ZooKeeper programmer's guide, sessions")
"""A session follows its client to another server."""
SESSION_EXPIRED = Rule("keeper.sessions.expired", "ZooKeeper programmer's guide, sessions")
"""The leader ends a session that was not heard for its timeout."""
REMOVE_UNUSED = Rule("keeper.containers", "ZOOKEEPER-2163, ZOOKEEPER-2169")
"""The leader deletes containers without children, and TTL znodes whose time is over."""
FENCING = Rule("keeper.fencing", "Kleppmann 2016")
"""A resource rejects a write whose fencing token is older than one it has seen."""

# ---------------------------------------------------------------- clients

CONNECTED = Rule("keeper.client.connected", "ZooKeeper programmer's guide, sessions")
"""A client keeps its session when it changes servers."""
DISCONNECTED = Rule("keeper.client.disconnected", "ZooKeeper programmer's guide, sessions")
"""Without a connection, a client does not know whether its session lives."""
CLIENT_EXPIRED = Rule("keeper.client.expired", "ZooKeeper programmer's guide, sessions")
"""Only a server can tell a client that its session has expired."""
WATCH_EVENT = Rule("keeper.client.watch_event", "ZooKeeper programmer's guide, watches")
"""A client is notified of a change that it watches for."""

# ---------------------------------------------------------------- recipes

LOCK = Rule("keeper.recipes.lock", "ZooKeeper recipes and solutions")
"""The contender with the lowest sequence number holds the lock, or leads."""
LOCK_GUID = Rule("keeper.recipes.lock.guid", "ZooKeeper recipes and solutions")
"""A unique prefix lets a client find its znode again when the reply to its creation was lost."""
LOCK_WITHOUT_GUID = Rule("keeper.recipes.lock.without_guid", "ZooKeeper recipes and solutions")
"""Without such a prefix, a lost reply can leave a znode behind that blocks the lock."""
FORMER_SESSION = Rule("keeper.recipes.group.former_session", "ZooKeeper recipes and solutions")
"""A member replaces the ephemeral znode that its former session left behind."""
LOST_WITH_SESSION = Rule("keeper.recipes.lost_with_session", "ZooKeeper recipes and solutions")
"""What a recipe holds ends with the session."""

SHUT_DOWN = Rule("keeper.shut_down", "")
"""A server that is asked to stop closes its connections first."""
