"""What the general invariants mean for a ring: what a replica claims, what is on disk, and its indexes and digests."""

from collections.abc import Iterable, Iterator, Mapping

from algorithms.machine import Received, Record
from algorithms.ring.hints import Hint
from algorithms.ring.merkle import ROOT, Tree
from algorithms.ring.messages import (
    Accepted,
    Differ,
    Fetch,
    Fetched,
    FetchKeys,
    KeysFetched,
    Prepare,
    Promise,
    RangesHeld,
    StillKept,
    Store,
    Stored,
)
from algorithms.ring.proposal import NO_BALLOT, Acceptor
from algorithms.ring.ranges import MovingSaved
from algorithms.ring.state import State
from algorithms.ring.storage import digest_of
from algorithms.ring.table import names_of
from algorithms.ring.versions import NOTHING, Versions, is_deleted, weight
from nodes.observation import Turn
from playground.checks import Derived, Held, source_of
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.holdings import HINT, KEY, versions_in


class _Written(Held):
    """A node's keys and hints, synced or not. The audits check that it has written them."""

    def __init__(self, state: State) -> None:
        self._state = state

    def cell(self, name: str) -> Record | None:
        if name.startswith(KEY):
            return self._state.storage.keys.get(name.removeprefix(KEY))
        target, _, key = name.removeprefix(HINT).partition("/")
        return self._state.hints.get(target, key)


def _reportable(state: State, synced: Held) -> Held:
    """Return what a replica may acknowledge or return to a read. Its other claims always need a sync."""
    return _Written(state) if state.settings.syncs_periodically else synced


def _stores(turn: Turn, state: State, disk: Held, stored: Stored) -> str | None:
    store = turn.event.message if type(turn.event) is Received else None
    if type(store) is not Store:
        return None
    if store.epoch < state.ring.epoch:
        return f"that it has stored {store.key} for a write from the outdated epoch {store.epoch}"
    disk = _reportable(state, disk)
    if store.hint_for in ("", turn.node):
        return _has_stored(state, disk, store.key, store.versions)
    is_passed_on = state.is_cassandra and _may_be_leaving(state, source_of(turn), store.epoch)
    if not (state.settings.sloppy_quorum or is_passed_on):
        return f"that it has stored {store.key} in place of {store.hint_for}, though quorums are strict"
    hint = disk.cell(f"{HINT}{store.hint_for}/{store.key}")
    if type(hint) is not Hint or not _knows_all(hint.versions, store.versions):
        return f"that it has stored a hint for {store.key}, but has not synced that write"
    if state.settings.sloppy_quorum and not hint.counted:
        return f"that it has stored a hint for {store.key}, but may let that hint expire"
    return None


def _may_be_leaving(state: State, sender: str, epoch: int) -> bool:
    """Whether the sender of a request from this epoch does not stay, or has a table that this node does not know."""
    return epoch > state.ring.epoch or sender not in names_of(state.ring.goal)


def _has_stored(state: State, disk: Held, key: str, versions: Versions) -> str | None:
    """A replica may acknowledge a write that it knows to be replaced, or deleted and forgotten."""
    if _knows_all(versions_in(disk.cell(KEY + key)) or NOTHING, versions):
        return None
    is_forgotten = key not in state.storage.keys and state.tombstones.has_forgotten(key, versions)
    return None if is_forgotten else f"that it has stored {key}, but has not synced that write"


def _knows_all(held: Versions, versions: Versions) -> bool:
    for version in versions.siblings:  # noqa: SIM110 (a generator would take three times as long)
        if not knows(held.clock, version.dot):
            return False
    return True


def _holds(turn: Turn, state: State, disk: Held, answer: Fetched) -> str | None:
    """The answer to a read has all that the node holds of the key, and nothing that is not `_reportable`."""
    fetch = getattr(turn.event, "message", None)
    key = answer.key
    found = answer.versions
    if type(fetch) is not Fetch:
        return None
    if fetch.epoch < state.ring.epoch:
        return f"what it holds of {key}, for a read from the outdated epoch {fetch.epoch}"
    for source in (*state.unheard, *state.moving.unheard) if state.moving else state.unheard:
        if fetch.narrowest < source.narrowest and source.span.has(state.storage.position(key)):
            return f"what it holds of {key}, though the former owner {source.owner} may have a newer write"
    disk = _reportable(state, disk)
    targets = state.hints.targets() if state.reads_hints else []
    if not targets and found is disk.cell(KEY + key):
        return None
    is_whole = _knows_all(found, state.storage.get(key))
    for target in targets:
        is_whole &= (hint := state.hints.get(target, key)) is None or _knows_all(found, hint.versions)
    if not is_whole:
        return f"only some of the versions of {key} that it holds"
    return None if _is_synced(disk, key, found, targets) else f"a value of {key} that it has not synced"


def _is_synced(disk: Held, key: str, found: Versions, targets: Iterable[str]) -> bool:
    """Whether each sibling is in the key's own cell, as it mostly is, or in a hint for one of the `targets`."""
    own = versions_in(disk.cell(KEY + key)) or NOTHING
    for version in found.siblings:
        if not knows(own.clock, version.dot):
            hints = [versions_in(disk.cell(f"{HINT}{target}/{key}")) or NOTHING for target in targets]
            if not any(knows(held.clock, version.dot) for held in hints):
                return False
    return True


def _takes(turn: Turn, state: State, disk: Held, answer: KeysFetched) -> str | None:
    """The answer confirms the keys that came with the question."""
    question = getattr(turn.event, "message", None)
    if type(question) is not FetchKeys:
        return None
    if question.epoch != state.ring.epoch:
        return f"that it has stored keys sent in epoch {question.epoch}, though it is in epoch {state.ring.epoch}"
    offered = zip(question.keys, question.versions, strict=True)
    return next(filter(None, (_has_stored(state, disk, key, versions) for key, versions in offered)), None)


def _compares(turn: Turn, state: State, disk: Held, answer: Differ | StillKept) -> str | None:
    """A source of a range must be in the epoch of the move, or it could still take writes that the new owner misses."""
    epoch = getattr(getattr(turn.event, "message", None), "epoch", state.ring.epoch)
    if epoch == state.ring.epoch:
        return None
    return f"what it holds, for a request from epoch {epoch}, though it is in epoch {state.ring.epoch}"


def _has_ranges(turn: Turn, state: State, disk: Held, report: RangesHeld) -> str | None:
    if state.settings.membership == "gossip":
        return None
    saved = disk.cell("moving")
    units = len(state.moving.units) if state.moving else 0
    if type(saved) is not MovingSaved or (saved.epoch, int(saved.held, 16).bit_count()) != (report.epoch, units):
        return f"that it holds its ranges of epoch {report.epoch}, but has not synced all of them"
    return None


def _votes(turn: Turn, state: State, disk: Held, vote: Prepare | Promise | Accepted) -> str | None:
    """A proposer promises its ballot to itself."""
    if not isinstance(vote, Prepare) and not vote.granted:
        return None
    saved = disk.cell("acceptor")
    if vote.epoch != state.ring.epoch + 1:
        return f"its vote on epoch {vote.epoch}, though it is in epoch {state.ring.epoch}"
    if type(saved) is not Acceptor or (saved.epoch, saved.promised) != (vote.epoch, vote.ballot):
        return f"its vote on epoch {vote.epoch}, but has not synced that promise"
    if type(vote) is Accepted and (saved.accepted_ballot != vote.ballot or saved.accepted is None):
        return f"that it accepts a table for epoch {vote.epoch}, but has not synced that table"
    if type(vote) is Promise and (saved.accepted_ballot, saved.accepted) != (vote.accepted_ballot, vote.accepted):
        return f"that it has accepted a table for epoch {vote.epoch} that differs from the one on its disk"
    return None


CLAIMS = {
    Stored: _stores,
    Fetched: _holds,
    KeysFetched: _takes,
    Differ: _compares,
    StillKept: _compares,
    RangesHeld: _has_ranges,
    Prepare: _votes,
    Promise: _votes,
    Accepted: _votes,
}


def persistent(state: State) -> Mapping[str, object]:
    """The table, the vote on the next one, the keys, the hints, and what the node has of ranges that have moved."""
    hints = {target: {hint.key: hint for hint in state.hints.of(target)} for target in state.hints.targets()}
    has_voted = state.acceptor.epoch > state.ring.epoch and state.acceptor.promised != NO_BALLOT
    moving = state.moving if state.settings.membership == "agreed" else None
    awaited = state.everyone if state.name in state.everyone else ()
    return {
        "epoch": state.ring.epoch,
        "keys": state.storage.keys,
        "hints": hints,
        "vote": state.acceptor if has_voted else None,
        "new ranges": (moving.held, moving.unheard) if moving else None,
        "unheard owners": [source for source in state.unheard if source.owner in awaited],
    }


def derived(state: State) -> Iterator[Derived]:
    """All of it follows from the keys and the table. What the node has not computed yet is left out."""
    storage = state.storage
    keys = state.storage.keys
    yield Derived("number of bytes", storage.bytes, sum(map(weight, keys.values())))
    yield Derived("deleted keys", sorted(state.tombstones.since), sorted(key for key in keys if is_deleted(keys[key])))
    digests, order = storage.cached()
    rebuilt = {key: digest_of(key, keys[key]) for key in digests if key in keys}
    yield Derived("digests", digests, rebuilt)
    if order is not None:
        yield Derived("keys by position", order, sorted((storage.position(key), key) for key in keys))
    strays, trees = state.ownership.cached()
    if strays is None:
        return
    owners = {key: state.preference_list(key) for key in keys}
    away = (key for key in keys if state.name not in owners[key] and state.name not in state.coming_list(key))
    yield Derived("strays", sorted(strays), sorted(away))
    for peer, (tree, stale) in trees.items():
        leaves = tree.under(ROOT)
        shared = [key for key in keys if key not in stale and state.name in owners[key] and peer in owners[key]]
        fresh = {key: rebuilt.get(key) or digest_of(key, keys[key]) for key in shared}
        yield Derived(f"Merkle tree for {peer}", {key: digest for key, digest in leaves if key not in stale}, fresh)
        spare = Tree((storage.position(key), key, digest) for key, digest in leaves)
        yield Derived(f"Merkle digests for {peer}", tree.cached(), {path: spare.digest(path) for path in tree.cached()})
