"""Tombstones: a node remembers for a while that a key was deleted (Cassandra, gc_grace_seconds).

If a replica simply erased a deleted key, the next comparison with one that missed the delete would bring the key back.
So a delete is a write whose value is a tombstone, which replaces older versions like any other. Tombstones must be
dropped eventually, which is safe only when no older version is left.

A home drops a tombstone when it has had it for the grace time, and every other node has said that it keeps no hint, no
stray and no older version of the key. It waits for a silent node, even for one that has left the ring, because that one
may hold such a copy. It does not wait for other homes: the grace time is the promise that none of them is down for
longer.

Cassandra has no such safeguard. Its compaction considers only the node's own data, and neither hints
nor other replicas. A deleted key therefore returns as soon as a replica that missed the delete is read or repaired.

Ages count from the boot, so a clock that is set forward does not end the grace time early.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from algorithms.ring import rules
from algorithms.ring.messages import MayForget, StillKept
from algorithms.ring.state import State

ROUNDS = 8
"""How often a node asks the others in one grace time, between `SHORTEST` and `LONGEST` (us) apart."""
SHORTEST = 200_000
LONGEST = 60_000_000
MAX_KEYS = 500
"""The most keys that one message asks about."""


# ---------------------------------------------------------------- the node that wants to forget


def start(state: State) -> None:
    """Set the timer for the next round."""
    state.set_timer("tombstones", min(LONGEST, max(SHORTEST, state.settings.tombstone_grace // ROUNDS)))


def collect(state: State) -> None:
    """Drop the tombstones that the last round has cleared, and ask about others whose grace time is over."""
    start(state)
    if state.is_cassandra:
        # No node is asked for its strays, which can arrive at any later time. So the purged keys stay on record.
        _drop(state, list(_expired(state)))
        return
    tombstones = state.tombstones
    tombstones.expire(state.now)
    _drop(state, [key for key, since in tombstones.asked.items() if _may_go(state, key, since)])
    tombstones.put_last(tombstones.asked)
    tombstones.asked = {key: tombstones.since[key] for key in islice(_expired(state), MAX_KEYS)}
    tombstones.kept = {}
    tombstones.round += 1
    if tombstones.asked:
        for node in _others(state):
            state.send(node, MayForget(state.ring.epoch, tombstones.round, tuple(tombstones.asked)))


def _expired(state: State) -> Iterator[str]:
    """Yield the deleted keys of which this node is a home, and whose grace time is over."""
    for key, since in state.tombstones.since.items():
        if state.now - since > state.settings.tombstone_grace and state.name in state.homes(key):
            yield key


def still_kept(state: State, source: str, message: StillKept) -> None:
    """Take an answer, unless it belongs to an earlier round."""
    tombstones = state.tombstones
    if message.look == tombstones.round:
        tombstones.kept[source] = message.keys
        if message.holds_nothing and source not in state.everyone:
            tombstones.drained[source] = None


def _others(state: State) -> list[str]:
    """The nodes that may keep an older copy: all members, and former members that have not said they are empty."""
    known = dict.fromkeys((*state.everyone, *state.ring.departed))
    return [node for node in known if node != state.name and node not in state.tombstones.drained]


def _may_go(state: State, key: str, since: int) -> bool:
    """Whether the tombstone is unchanged since the question, and no answer that it depends on is missing or a no."""
    tombstones = state.tombstones
    homes = state.homes(key)
    if tombstones.since.get(key) != since or state.hints.keeps(key):
        return False
    silent = (node for node in _others(state) if node not in tombstones.kept and node not in homes)
    return next(silent, None) is None and not any(key in keys for keys in tombstones.kept.values())


def _drop(state: State, keys: list[str]) -> None:
    """Drop tombstones, and refuse to take them back for a while.

    The other homes drop theirs in rounds of their own. Until then each comparison would return the tombstone, and the
    homes could remind each other for ever.
    """
    until = state.now + max(state.settings.tombstone_grace, ROUNDS * SHORTEST // 2)
    for key in keys:
        state.tombstones.forget(key, state.storage.get(key), until)
        state.drop(key)
    if keys:
        state.explain(rules.TOMBSTONE, count=len(keys))


# ---------------------------------------------------------------- the nodes that are asked


def may_forget(state: State, source: str, message: MayForget) -> None:
    """Answer which of the keys still need their tombstones."""
    kept = tuple(key for key in message.keys if _needs_tombstone(state, key))
    holds_nothing = not state.storage.keys and not state.hints.targets()
    state.send(source, StillKept(message.look, kept, holds_nothing))


def _needs_tombstone(state: State, key: str) -> bool:
    """Whether this node keeps a hint for the key, a stray, or a version that is not deleted."""
    if key not in state.storage.keys:
        return state.hints.keeps(key)
    return state.hints.keeps(key) or state.name not in state.homes(key) or key not in state.tombstones.since
