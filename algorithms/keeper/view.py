"""Servers and clients as onlookers see them. Looking changes nothing."""

from __future__ import annotations

from algorithms.keeper.commands import Acl
from algorithms.keeper.messages import Stat
from algorithms.keeper.state import State
from algorithms.keeper.txns import (
    CloseSessionTxn,
    CreateSessionTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetAclTxn,
    SetDataTxn,
    SyncTxn,
    Txn,
)
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Record

# ---------------------------------------------------------------- a server


class ZnodeView(Record, frozen=True):
    """One znode. `kind` is `persistent`, `ephemeral`, `container` or `ttl`."""

    path: str
    data: str
    kind: str
    stat: Stat
    acl: tuple[Acl, ...]
    watches: int = 0
    """How many of this server's clients watch exactly this path."""


class SessionView(Record, frozen=True):
    """One session. `expires_at` (us, the leader's clock) is known only on the leader."""

    session_id: int
    client: str
    timeout: int
    server: str
    """The server to which its client is connected, as far as this server knows; empty if it does not."""
    expires_at: int = 0
    ephemerals: int = 0


class ProposalView(Record, frozen=True):
    """On the leader: a transaction that is proposed and not committed yet."""

    zxid: Zxid
    what: str
    acks: tuple[str, ...]


class WatchView(Record, frozen=True):
    """A watch on this server. `kind` is `data`, `exists`, `child`, `persistent` or `persistent_recursive`."""

    path: str
    session_id: int
    client: str
    kind: str


class KeeperView(Record, frozen=True):
    """One server.

    `role` is `looking`, `following`, `leading`, `observing` or `read_only`; `phase` is Zab's: `election`, `discovery`,
    `synchronisation` or `broadcast`.
    """

    name: str
    role: str
    phase: str
    accepted_epoch: int
    current_epoch: int
    leader: str | None
    vote: str
    """The server that it votes for, or has elected."""
    last_logged: Zxid = ZERO
    """The last transaction in its log, synced or not."""
    last_committed: Zxid = ZERO
    """The last transaction that it has applied to its tree."""
    snapshot_zxid: Zxid = ZERO
    first_logged: Zxid = ZERO
    """The first transaction still in its log; `ZERO` if the log is empty."""
    voters: tuple[str, ...] = ()
    observers: tuple[str, ...] = ()
    in_sync: tuple[str, ...] = ()
    """On the leader: the synchronised servers, itself included."""
    proposals: tuple[ProposalView, ...] = ()
    connections: tuple[SessionView, ...] = ()
    """The sessions of clients connected to this server."""
    sessions: tuple[SessionView, ...] = ()
    """All sessions in this server's tree."""
    znodes: tuple[ZnodeView, ...] = ()
    """The whole tree in the order of paths."""
    watches: tuple[WatchView, ...] = ()
    tree_digest: str = ""
    """Equal for equal trees with equal sessions."""


def view_of(state: State, tree: bool = True) -> KeeperView:
    """Everything a screen or a check may want. `tree=False` omits the znodes and the digest, which cost the most."""
    zab = state.zab.state
    role = "read_only" if state.serves_reads else zab.role
    vote = zab.vote.leader if zab.vote is not None else ""
    proposals = tuple(
        ProposalView(zxid, in_words(proposal.txn), tuple(proposal.acks)) for zxid, proposal in zab.proposals.items()
    )
    znodes = _znodes(state) if tree else ()
    tree_digest = state.tree.digest if tree else ""

    return KeeperView(
        name=state.name,
        role=role,
        phase=zab.phase,
        accepted_epoch=zab.accepted_epoch,
        current_epoch=zab.current_epoch,
        leader=zab.leader,
        vote=vote,
        last_logged=zab.last_logged,
        last_committed=zab.last_committed,
        snapshot_zxid=zab.snapshot_zxid,
        first_logged=zab.first_logged,
        voters=zab.voters,
        observers=zab.observers,
        in_sync=zab.in_sync,
        proposals=proposals,
        connections=_connections(state),
        sessions=_sessions(state),
        znodes=znodes,
        watches=_watches(state),
        tree_digest=tree_digest,
    )


def in_words(txn: Record) -> str:
    """A transaction in a few words: `create /a`."""
    if not isinstance(txn, Txn):
        return type(txn).__name__
    match txn.body:
        case CreateTxn(path):
            return f"create {path}"
        case DeleteTxn(path):
            return f"delete {path}"
        case SetDataTxn(path, _, version):
            return f"set {path} v{version}"
        case SetAclTxn(path):
            return f"set ACL {path}"
        case CreateSessionTxn(_, client):
            return f"session {txn.session_id:#x} of {client}"
        case CloseSessionTxn(paths, expired):
            ephemerals = f", {len(paths)} ephemerals" if paths else ""
            return f"session {txn.session_id:#x} {'expires' if expired else 'ends'}{ephemerals}"
        case MultiTxn(txns):
            return f"multi of {len(txns)}"
        case ErrorTxn(error):
            return f"{error.name} for {txn.session_id:#x}"
        case SyncTxn():
            return "sync"


def _connections(state: State) -> tuple[SessionView, ...]:
    return tuple(
        SessionView(connection.session_id, connection.client, connection.timeout, state.name)
        for connection in state.connections.values()
        if connection.session_id
    )


def _sessions(state: State) -> tuple[SessionView, ...]:
    tree = state.tree
    tracker = state.leadership.tracker if state.leadership is not None else None
    found = []
    for session_id in sorted(tree.sessions):
        session = tree.sessions[session_id]
        here = state.name if session_id in state.by_session else ""
        server = tracker.owner.get(session_id, "") if tracker is not None else here
        expires_at = tracker.expires_at.get(session_id, 0) if tracker is not None else 0
        count = len(tree.ephemerals.get(session_id, ()))
        found.append(SessionView(session_id, session.client, session.timeout, server, expires_at, count))
    return tuple(found)


def _watches(state: State) -> tuple[WatchView, ...]:
    found = []
    for path, kind, session_id in state.watches.listed():
        connection = state.by_session.get(session_id)
        found.append(WatchView(path, session_id, connection.client if connection else "", kind))
    return tuple(found)


def _znodes(state: State) -> tuple[ZnodeView, ...]:
    return tuple(
        ZnodeView(znode.path, znode.data, znode.kind, znode.stat, znode.acl, state.watches.count(znode.path))
        for znode in state.tree.walk()
    )


# ---------------------------------------------------------------- a client


class RecipeView(Record, frozen=True):
    """A recipe that is under way or holds something. `state` is `waiting`, `held`, `leading`, `inside` or `member`."""

    recipe: str
    path: str
    state: str
    znode: str
    waits_for: str
    """The path that it watches."""
    token: int = 0


class KeeperClientView(Record, frozen=True):
    """One client.

    `state` is `connecting`, `connected`, `read_only`, `suspended` (not connected, while the session may be alive),
    `expired` or `closed`.
    """

    name: str
    state: str
    session_id: int
    server: str
    timeout: int
    last_zxid: Zxid
    """The newest state that it has seen."""
    heard_at: int
    """When it last heard its server, by its own clock."""
    outstanding: int
    watches: tuple[str, ...]
    recipes: tuple[RecipeView, ...]
    notifications: int
    """How many watch events it has received."""
    done: int = 0
    failed: int = 0
    unknown: int = 0
