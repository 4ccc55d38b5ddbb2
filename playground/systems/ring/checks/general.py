"""What the general invariants mean for a ring: what a replica claims, what is on disk, and its indexes and digests."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from algorithms.machine import Received
from algorithms.ring.merkle import ROOT, Tree
from algorithms.ring.messages import Store, Stored
from algorithms.ring.state import State
from algorithms.ring.storage import digest_of
from algorithms.ring.versions import is_deleted, weight
from nodes.observation import Turn
from playground.checks.invariants import Derived, Held
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.holdings import HINT, KEY, versions_in


def _stores(turn: Turn, state: State, disk: Held, stored: Stored) -> str | None:
    """A replica may acknowledge a write that it knows to be replaced, or deleted and forgotten."""
    store = turn.event.message if type(turn.event) is Received else None
    if type(store) is not Store:
        return None
    key, is_hint = store.key, store.hint_for not in ("", turn.node)
    held = versions_in(disk.cell(f"{HINT}{store.hint_for}/{key}" if is_hint else KEY + key))
    for each in store.versions.siblings:
        if held is None or not knows(held.clock, each.dot):
            if not is_hint and state.tombstones.has_forgotten(key, store.versions):
                return None
            return f"that it has stored {f'a hint for {key}' if is_hint else key}, but has not synced that write"
    return None


CLAIMS = {Stored: _stores}


def persistent(state: State) -> Mapping[str, object]:
    """The epoch, the keys and the hints."""
    hints = {target: {each.key: each for each in state.hints.of(target)} for target in state.hints.targets()}
    return {"epoch": state.ring.epoch, "keys": state.storage.keys, "hints": hints}


def derived(state: State) -> Iterator[Derived]:
    """All of it follows from the keys and the table. What the node has not computed yet is left out."""
    storage, keys = state.storage, state.storage.keys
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
        yield Derived(f"Merkle tree for {peer}", {key: each for key, each in leaves if key not in stale}, fresh)
        spare = Tree((storage.position(key), key, each) for key, each in leaves)
        yield Derived(f"Merkle digests for {peer}", tree.cached(), {path: spare.digest(path) for path in tree.cached()})
