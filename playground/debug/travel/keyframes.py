"""Saved states of a session, from which an earlier moment is reached without starting at zero.

A keyframe is a pickle that never leaves the process. Most of a world consists of records, which cannot change, so the
pickle only refers to them: all keyframes share one copy of every log entry and message.
"""

from __future__ import annotations

import pickle
import zlib
from collections import deque
from collections.abc import Callable, Collection, Sequence
from copy import copy
from enum import Enum
from functools import cache
from io import BytesIO
from itertools import chain, pairwise
from sys import getsizeof
from typing import Any

from algorithms.machine import Record
from playground.io.garbage import without_collector
from playground.session.plugin.system import System
from playground.session.recording import Intervention
from playground.session.session import Session

BUDGET = 64 * 2**20
"""Bytes of all keyframes together, with the records that only they keep alive."""
VALUE = 200
"""Bytes of a record or an item of a container, roughly. To measure each would cost more than the keyframe."""
CLOSE = 10_000
"""In fewer turns than this, too few records are dropped to be worth counting."""
PLAIN = frozenset((int, str, bool, float, bytes, type(None)))
CONTAINERS = frozenset((list, dict, deque))
FEW = 8
"""A container with no more items than this is not worth examining."""


class _Writer(pickle.Pickler):
    """Leaves out what cannot change, and containers that hold nothing else, such as logs. They go into `shared`."""

    def __init__(self, file: BytesIO, constant: tuple[type, ...]) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self.shared: list[Any] = []
        self.copied: dict[int, tuple[int, object]] = {}
        """By id: a container's place in `shared`, and the original, whose id must not be used again meanwhile."""
        self._is_constant: Callable[[type], bool] = cache(lambda kind: kind in PLAIN or issubclass(kind, constant))

    def persistent_id(self, value: Any) -> int | None:
        kind = type(value)
        if kind in PLAIN:
            return None
        if kind in CONTAINERS:
            return self._place_of(value) if len(value) > FEW else None
        if not self._is_constant(kind):
            return None
        self.shared.append(value)
        return len(self.shared) - 1

    def _place_of(self, container: Any) -> int | None:
        if id(container) not in self.copied:
            if not self._are_constant([*container, *container.values()] if type(container) is dict else container):
                return None
            self.copied[id(container)] = len(self.shared), container
            self.shared.append(container.copy())
        return self.copied[id(container)][0]

    def _are_constant(self, values: Collection[Any]) -> bool:
        others = {kind for kind in set(map(type, values)) if not self._is_constant(kind)}
        if not others or not all(issubclass(kind, tuple) for kind in others):
            return not others
        return self._are_constant(list(chain.from_iterable([each for each in values if type(each) in others])))


class _Reader(pickle.Unpickler):
    def __init__(self, file: BytesIO, shared: list[Any]) -> None:
        super().__init__(file)
        self._shared = [each.copy() if type(each) in CONTAINERS else each for each in shared]

    def persistent_load(self, place: int) -> object:
        return self._shared[place]


class Keyframe:
    """A session and its `onlookers` at the instant `at` (us). Objects of the `constant` types are not copied."""

    def __init__(self, session: Session, onlookers: object = None, constant: tuple[type, ...] = ()) -> None:
        self.at, self.turns = session.world.now, session.world.turns
        self.interventions = tuple(session.interventions)
        self._kept = session.kept
        bare, file = copy(session), BytesIO()
        bare.kept = {}
        writer = _Writer(file, (Record, System, Enum, *constant))
        with without_collector():
            writer.dump((bare, onlookers))
            writer.clear_memo()
        self._content, self._shared = zlib.compress(file.getvalue(), 1), writer.shared
        copies = (self._shared[place] for place, _ in writer.copied.values())
        self.size = sum(map(getsizeof, (self._content, self._shared, *copies)))
        """Bytes, without the records that it refers to."""

    def size_before(self, later: Keyframe) -> int:
        """Its `size` with the records that `later` no longer has, such as the entries of a log that was compacted."""
        if later.turns - self.turns < CLOSE:
            return self.size
        return self.size + VALUE * len(self._identities() - later._identities())

    def _identities(self) -> set[int]:
        containers = [each for each in self._shared if type(each) in CONTAINERS]
        values = (each.values() for each in containers if type(each) is dict)
        return set(map(id, chain(self._shared, *containers, *values)))

    def restore(self) -> tuple[Session, Any]:
        """A new session in that state, and a copy of the onlookers, which the caller has to attach to its world."""
        with without_collector():
            session, onlookers = _Reader(BytesIO(zlib.decompress(self._content)), self._shared).load()
        session.kept = self._kept
        session.attach_ledgers()
        return session, onlookers

    def is_part_of(self, interventions: Sequence[Intervention]) -> bool:
        """Whether the run with these interventions passes through this state."""
        count = len(self.interventions)
        misses_none = all(each.at >= self.at for each in interventions[count : count + 1])
        return misses_none and tuple(interventions[:count]) == self.interventions


class Keyframes:
    """The keyframes of all branches of one spec and seed, within `budget` bytes."""

    def __init__(self, budget: int = BUDGET) -> None:
        self._budget = budget
        self.kept: list[Keyframe] = []
        """In the order of their times."""
        self._sizes: dict[tuple[Keyframe, Keyframe], int] = {}
        """By neighbours: the size of the first."""

    @property
    def size(self) -> int:
        """Bytes of all that are kept. The records of the last one are those of the running world."""
        self._sizes = {pair: self._sizes.get(pair) or pair[0].size_before(pair[1]) for pair in pairwise(self.kept)}
        return sum(self._sizes.values()) + sum(each.size for each in self.kept[-1:])

    def add(self, keyframe: Keyframe) -> None:
        """Keep it. Over the budget, those go whose neighbours are closest together, so the gaps stay even."""
        kept = self.kept = sorted((*self.kept, keyframe), key=lambda each: each.at)
        while self.size > self._budget and len(kept) > 1:
            times = [0, *(each.at for each in kept)]
            gaps = [after - before for before, after in zip(times, times[2:], strict=False)]
            del kept[gaps.index(min(gaps))]

    def before(self, at: int, interventions: Sequence[Intervention]) -> Keyframe | None:
        """The latest one up to the instant `at` of the run with these interventions; None if there is none."""
        return next((each for each in reversed(self.kept) if each.at <= at and each.is_part_of(interventions)), None)
