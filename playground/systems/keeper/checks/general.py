"""What the general invariants mean for the keeper: what Zab's answers claim, and what servers store and await."""

from collections.abc import Iterator, Mapping

from algorithms.keeper import resource
from algorithms.keeper.messages import ResourceResponse, WriteResource
from algorithms.keeper.request_processor import Expected
from algorithms.keeper.state import Leadership, State
from algorithms.keeper.tree.data_tree import Contents, DataTree
from algorithms.keeper.txns import Txn
from algorithms.keeper.zab.messages import (
    Ack,
    AckEpoch,
    AckNewLeader,
    Durable,
    Epochs,
    PeerSegment,
    Snapshot,
    Transaction,
)
from algorithms.keeper.zab.state import EPOCHS, LOG, SNAPSHOT
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Received
from nodes.observation import Turn
from playground.checks import Derived, Held

# ---------------------------------------------------------------- acknowledgements


def _acknowledges(turn: Turn, state: State, disk: Held, message: PeerSegment) -> str | None:
    carried = message.segment.carried
    zab = state.zab.state
    kind = type(carried)
    if kind is not Ack and kind is not AckEpoch and kind is not AckNewLeader:
        return None
    # A connection that is being closed may repeat what was true of an earlier history.
    if zab.following is None or abs(zab.following.connection) != message.segment.connection:
        return None
    if type(carried) is Ack:
        return _lacks(disk, carried.zxid)
    if type(carried) is AckNewLeader:
        return _lacks_epoch("joined", carried.epoch, _epochs(disk).current)
    return _lacks_epoch("accepted", zab.accepted_epoch, _epochs(disk).accepted)


def _is_durable(turn: Turn, state: State, disk: Held, message: Durable) -> str | None:
    zab = state.zab.state
    if message.what == "accepted epoch":
        return _lacks_epoch("accepted", zab.accepted_epoch, _epochs(disk).accepted)
    if message.what == "current epoch":
        return _lacks_epoch("joined", zab.current_epoch, _epochs(disk).current)
    return _lacks(disk, message.zxid)


def _lacks(disk: Held, zxid: Zxid) -> str | None:
    last = disk.last(LOG)
    logged = last.zxid if type(last) is Transaction else ZERO
    if logged >= zxid:
        return None
    snapshot = disk.cell(SNAPSHOT)
    held = max(logged, snapshot.zxid) if type(snapshot) is Snapshot else logged
    return f"that it has everything up to {zxid}, but has synced only up to {held}" if held < zxid else None


def _epochs(disk: Held) -> Epochs:
    saved = disk.cell(EPOCHS)
    return saved if type(saved) is Epochs else Epochs()


def _lacks_epoch(verb: str, claimed: int, saved: int) -> str | None:
    return f"that it has {verb} epoch {claimed}, but has synced only epoch {saved}" if saved < claimed else None


def _is_stored(turn: Turn, state: State, disk: Held, message: ResourceResponse) -> str | None:
    request = turn.event.message if type(turn.event) is Received else None
    if type(request) is not WriteResource:
        return None
    saved = disk.cell(f"resource {request.name}")
    if type(saved) is resource.Held and message in saved.answered:
        return None
    return f"its decision on a write to the resource {request.name}, but has not synced that decision"


CLAIMS = {PeerSegment: _acknowledges, Durable: _is_durable, ResourceResponse: _is_stored}

# ---------------------------------------------------------------- recovery and derived values


def persistent(state: State) -> Mapping[str, object]:
    """The epochs, the history and the resources."""
    zab = state.zab.state
    return {
        "accepted epoch": zab.accepted_epoch,
        "current epoch": zab.current_epoch,
        "snapshot": zab.snapshot,
        "log": {
            transaction.zxid: transaction.txn
            for transaction in zab.log.transactions
            if transaction.zxid > zab.snapshot_zxid
        },
        "resources": state.resources.held,
    }


def derived(state: State) -> Iterator[Derived]:
    """The tree follows from the history, and its indexes follow from its znodes."""
    zab = state.zab.state
    tree = state.tree
    spare = DataTree(state.settings.system_znodes)
    if zab.snapshot is not None and isinstance(zab.snapshot.contents, Contents):
        spare.restore(zab.snapshot.contents)
    for transaction in zab.log.transactions:
        if zab.snapshot_zxid < transaction.zxid <= zab.last_committed and isinstance(transaction.txn, Txn):
            spare.apply(transaction.txn, transaction.zxid)
    contents = tree.contents()
    yield Derived("tree", _znodes(contents), _znodes(spare.contents()))
    yield Derived("sessions", tree.sessions, spare.sessions)
    spare.restore(contents)
    yield Derived("ephemerals by session", tree.ephemerals, spare.ephemerals)
    yield Derived("lists of children", _children(tree), _children(spare))
    yield Derived("unused containers and TTL znodes", tree.unused(state.clock), spare.unused(state.clock))


def outstanding(state: State, leadership: Leadership) -> Iterator[Derived]:
    """The leader decides by the tree as it will be once all its proposals are applied."""
    zab = state.zab.state
    spare = DataTree(state.settings.system_znodes)
    spare.restore(state.tree.contents())
    for transaction in zab.log.between(zab.last_committed, zab.last_logged):
        if isinstance(transaction.txn, Txn):
            spare.apply(transaction.txn, transaction.zxid)
    rebuilt = {znode.path: Expected(False) for znode in state.tree.walk()} | {
        znode.path: Expected(
            True, znode.version, znode.aversion, znode.created, len(znode.children), znode.ephemeral_owner, znode.acl
        )
        for znode in spare.walk()
    }
    yield Derived("expected tree", {path: leadership.processor.expected(path) for path in rebuilt}, rebuilt)


def _znodes(contents: Contents) -> Mapping[str, object]:
    return {znode.path: znode for znode in contents.znodes}


def _children(tree: DataTree) -> Mapping[str, object]:
    return {znode.path: tree.children_of(znode) for znode in tree.walk()}


# ---------------------------------------------------------------- timers


def timers(state: State) -> Iterator[str]:
    """The timers that a server needs in this state."""
    zab = state.zab.state
    leadership = state.leadership
    if zab.role == "looking":
        yield "zab notification"
        if zab.electing.finalizing:
            yield "zab finalize"
    if zab.leading is not None:
        yield "zab ping"
    if zab.following is not None:
        yield "zab silence"
    if zab.phase in ("discovery", "synchronisation"):
        yield "zab limit"
    if state.touched and not zab.as_zookeeper:  # ZooKeeper reports them when it is pinged.
        yield "keeper touch"
    if leadership is not None and leadership.tracker.expires_at:
        yield "keeper expire"
    if leadership is not None and state.tree.has_removable:
        yield "keeper clean"
