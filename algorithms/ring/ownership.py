"""An index of a node's keys by their owners: the keys that it shares with each peer, and its strays.

It only repeats what the ring's table says about each key. It exists because asking the table about every key again, at
each comparison and in each epoch, would cost more than everything else a node does. A new table touches only the spans
whose owners it changes. Two nodes with the same table index the same shared keys, so equal contents make equal trees.

The order of the strays depends on when the index was built, and decides which keys a message carries. So if an observer
has asked first, the node builds the index again when it first needs it itself. Looking at a node must not change a run.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.placement.ring import HashRing
from algorithms.ring.merkle import Tree
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import Storage
from algorithms.ring.table import Owners, Ring, placement, spans_touched


class Ownership:
    """The index of one node. It is built when it is first needed, and kept up to date from then on."""

    __slots__ = (
        "_built", "_hash_ring", "_is_in_use", "_name", "_next_hash_ring", "_ring", "_settings", "_shared", "_stale",
        "_storage", "_strays", "_trees",
    )  # fmt: skip

    def __init__(self, name: str, storage: Storage, ring: Ring, settings: RingSettings) -> None:
        self._name = name
        self._storage = storage
        self._settings = settings
        self._set_ring(ring)
        self.clear()

    def clear(self) -> None:
        """Forget the index; it is built again when it is needed."""
        self._built = False
        self._is_in_use = False
        """Whether the node itself has needed it."""
        self._shared: dict[Owners, dict[str, None]] = {}
        """By owners, this node among them: their keys."""
        self._strays: dict[str, None] = {}
        self._trees: dict[str, Tree] = {}
        """By peer."""
        self._stale: dict[str, dict[str, None]] = {}
        """By peer: the keys that have changed since its tree was last used."""

    def _set_ring(self, ring: Ring) -> None:
        self._ring = ring
        self._hash_ring = placement(ring.members, self._settings)
        self._next_hash_ring = placement(ring.coming, self._settings) if ring.coming else None

    def _build(self) -> None:
        if not self._built:
            self._built = True
            for key in self._storage.keys:
                self._add(self._owners(self._hash_ring, key), key)

    def _use(self) -> None:
        if not self._is_in_use:
            self.clear()
            self._build()
            self._is_in_use = True

    # ------------------------------------------------------------ asking

    @property
    def strays(self) -> dict[str, None]:
        """The keys that the node holds and neither owns nor will own, in no particular order. Anybody may ask."""
        self._build()
        return self._strays

    def strays_to_send(self) -> dict[str, None]:
        """The `strays` in the order in which they are handed over. Only the node itself may ask."""
        self._use()
        return self._strays

    def tree_with(self, peer: str) -> Tree:
        """The Merkle tree over the keys that the node shares with `peer`. Only the node itself may ask."""
        self._use()
        tree = self._trees.get(peer)
        if tree is None:
            keys = (key for owners, held in self._shared.items() if peer in owners for key in held)
            tree = self._trees[peer] = tree_of(self._storage, keys)
        for key in self._stale.pop(peer, ()):
            if key in self._storage.keys:
                tree.put(self._storage.position(key), key, self._storage.digest(key))
            else:
                tree.drop(self._storage.position(key), key)
        return tree

    def cached(self) -> tuple[dict[str, None] | None, dict[str, tuple[Tree, dict[str, None]]]]:
        """For checks, without building anything: the strays, and by peer its tree and the keys changed since."""
        trees = {peer: (tree, self._stale.get(peer, {})) for peer, tree in self._trees.items()}
        return self._strays if self._built else None, trees

    # ------------------------------------------------------------ changes

    def changed(self, key: str) -> None:
        """Follow a change of the key in the storage: it is new, has another state, or was removed."""
        if not self._built:
            return
        owners = self._owners(self._hash_ring, key)
        for owner in owners if self._name in owners else ():
            if owner in self._trees:
                self._stale.setdefault(owner, {})[key] = None
        if key in self._storage.keys:
            self._add(owners, key)
        else:
            self._remove(owners, key)

    def ring_changed(self, ring: Ring) -> None:
        """Sort the keys again in the spans that the new table touches."""
        before = self._ring
        old = self._hash_ring
        self._set_ring(ring)
        if not self._built:
            return
        for span in spans_touched(before, ring, self._settings).get(self._name, ()):
            for key in self._storage.keys_in(span):
                self._remove(self._owners(old, key), key)
                self._add(self._owners(self._hash_ring, key), key)
        self._trees.clear()
        self._stale.clear()

    def _owners(self, ring: HashRing, key: str) -> Owners:
        return ring.homes(key, self._settings.n)

    def _add(self, owners: Owners, key: str) -> None:
        if self._name in owners:
            self._shared.setdefault(owners, {})[key] = None
        elif self._next_hash_ring is None or self._name not in self._owners(self._next_hash_ring, key):
            self._strays[key] = None

    def _remove(self, owners: Owners, key: str) -> None:
        self._strays.pop(key, None)
        held = self._shared.get(owners)
        if held is not None and key in held:
            del held[key]
            if not held:
                del self._shared[owners]


def tree_of(storage: Storage, keys: Iterable[str]) -> Tree:
    """The Merkle tree of these keys in their present state."""
    return Tree((storage.position(key), key, storage.digest(key)) for key in keys)
