"""Saved states of a session, from which an earlier moment is reached without starting at zero.

A keyframe is a pickle that never leaves the process. Most of a world consists of records, which cannot change, so the
pickle only refers to them: all keyframes share one copy of every log entry and message. Long lists and tables
of records are cut into slices, and a keyframe shares with the one before it each slice that has not changed.
"""

import pickle
import zlib
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from enum import Enum
from functools import cache, cached_property
from io import BytesIO
from itertools import accumulate, chain, pairwise, zip_longest
from operator import is_
from sys import getsizeof
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from algorithms.machine import Record
from nodes.world import World
from playground.cluster import Intervention, Session
from playground.debugger.time_travel.journal import NO_PAST, Journal, past_of
from playground.io import without_collector
from playground.system_api import System

BUDGET = 80 * 2**20
"""Bytes of all keyframes together, with the records that only they keep alive."""
RECENT = 12
"""So many of the newest keyframes are thinned out last, since most questions are about the last few seconds."""
FEW_TURNS = 5_000
"""A run with so many turns is played again in about half a second."""
SCALED = 1.25
"""A keyframe is measured again when the time to the next one has grown by this factor."""
VALUE = 200
"""Bytes of a record or an item of a container, roughly. To measure each would cost more than the keyframe."""
PLAIN: frozenset[type] = frozenset((int, str, bool, float, bytes, type(None)))
CONTAINERS = frozenset((list, dict, deque))
FEW = 8
"""A container with no more items than this is not worth examining."""
SLICE = 61
"""Items in a slice, on average. It is prime, since the addresses of objects have common factors."""

Slice = tuple[Any, ...]


class _Frozen(NamedTuple):
    """The content of a list, a deque or a dict. Only a dict has `values`, and only a deque a `maxlen`."""

    kind: type
    items: tuple[Slice, ...]
    values: tuple[Slice, ...] = ()
    maxlen: int | None = None

    def holds(self, container: Any) -> bool:
        """Whether the container has these very objects. Equal ones may differ in type, as 1 and True do."""
        maxlen = container.maxlen if type(container) is deque else None
        return (
            (type(container), len(container), maxlen) == (self.kind, sum(map(len, self.items)), self.maxlen)
            and all(map(is_, chain(*self.items), container, strict=False))
            and (not self.values or all(map(is_, chain(*self.values), container.values(), strict=False)))
        )

    def thaw(self) -> object:
        items = chain(*self.items)
        if self.kind is dict:
            return dict(zip(items, chain(*self.values), strict=True))
        return deque(items, self.maxlen) if self.kind is deque else list(items)


def _hint(container: Any) -> int:
    """A number that the container is likely to have at the next keyframe too.

    The fields of an object reach the pickler in a new dict each time, so a small container goes by its content.
    """
    if len(container) > SLICE:
        return id(container)
    return hash(tuple(map(id, container.values() if type(container) is dict else container)))


def _bounds(container: Collection[Any]) -> list[tuple[int, int]]:
    """Where the slices begin and end. The items decide that, so that the slices stay when a log loses its start."""
    addresses = map(id, container) if len(container) > SLICE else ()
    cuts = [place for place, address in enumerate(addresses) if place and not address % SLICE]
    return list(pairwise((0, *cuts, len(container))))


Contents = dict[int, _Frozen]
"""What the containers of a running session held at its latest keyframe, by `_hint`."""


def _slices_of(values: Iterable[Any]) -> dict[int, Slice]:
    frozen = (value for value in values if type(value) is _Frozen)
    return {id(items): items for value in frozen for items in (*value.items, *value.values)}


def _unshared(one: dict[int, Any], other: dict[int, Any]) -> tuple[list[Any], list[Any]]:
    return [one[key] for key in one.keys() - other.keys()], [other[key] for key in other.keys() - one.keys()]


class _Writer(pickle.Pickler):
    """Leaves out what cannot change, and containers that hold nothing else, such as logs. They go into `shared`.

    `before` has what containers held at an earlier keyframe. It is only a guess, and is verified.
    """

    def __init__(self, file: BytesIO, constant: tuple[type, ...], before: Contents) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self.shared: list[Any] = []
        self._places: dict[int, tuple[int, object]] = {}
        """By id: a container's place in `shared`, and the original, whose id must not be used again meanwhile."""
        self._is_constant: Callable[[type], bool] = cache(lambda kind: kind in PLAIN or issubclass(kind, constant))
        self._copied: set[type] = set(PLAIN)
        """The types that are known to go into the pickle. Most values have one, so they are settled first."""
        self._before = before
        self.after: Contents = {}

    def persistent_id(self, value: Any) -> int | None:
        kind = type(value)
        if kind in self._copied:
            return None
        if kind in CONTAINERS:
            return self._place_of(value) if len(value) > FEW else None
        if not self._is_constant(kind):
            self._copied.add(kind)
            return None
        self.shared.append(value)
        return len(self.shared) - 1

    def _place_of(self, container: Any) -> int | None:
        if id(container) not in self._places:
            old = self._before.get(hint := _hint(container))
            frozen = old if old is not None and old.holds(container) else self._freeze(container, old)
            if frozen is None:
                return None
            self._places[id(container)] = len(self.shared), container
            self.shared.append(frozen)
            self.after[hint] = frozen
        return self._places[id(container)][0]

    def _freeze(self, container: Any, old: _Frozen | None) -> _Frozen | None:
        """Its content, in the slices of the `old` content where those will do. None if an item can change."""
        kind = type(container)
        items = tuple(container)
        columns = [items, tuple(container.values()) if kind is dict else ()]
        # A slice of values is recognised by its first key, since many values are the same object.
        known = {id(pair[0][0]): pair for pair in zip_longest(old.items, old.values, fillvalue=())} if old else {}
        slices: tuple[list[Slice], list[Slice]] = [], []
        for start, end in _bounds(items):
            for column, alike, found in zip(columns, known.get(id(items[start]), ((), ())), slices, strict=True):
                new = column[start:end]
                is_same = len(alike) == len(new) and all(map(is_, alike, new, strict=False))
                if not (is_same or self._are_constant(new)):
                    return None
                found += [alike if is_same else new] if new else []
        return _Frozen(kind, tuple(slices[0]), tuple(slices[1]), container.maxlen if kind is deque else None)

    def _are_constant(self, values: Collection[Any]) -> bool:
        others = {kind for kind in set(map(type, values)) if not self._is_constant(kind)}
        if not others or not all(issubclass(kind, tuple) for kind in others):
            return not others
        return self._are_constant(list(chain.from_iterable([value for value in values if type(value) in others])))


class _Reader(pickle.Unpickler):
    def __init__(self, file: BytesIO, shared: list[Any]) -> None:
        self._shared = [value.thaw() if type(value) is _Frozen else value for value in shared]
        super().__init__(file)

    @property
    def persistent_load(self) -> Callable[[int], object]:
        """The list's own method saves a call of Python code for each record."""
        return self._shared.__getitem__


def _last_part(content: bytes, shared: list[Any]) -> Any:
    """Read the pickles of a `Draft`, and return what the last one holds."""
    with without_collector():
        reader = _Reader(file := BytesIO(content), shared)
        while file.tell() < len(content):
            last = reader.load()
    return last


class Snapshot:
    """The state of an object such as a machine. Its copies share their records, so a long log costs little."""

    def __init__(self, value: object) -> None:
        writer = _Writer(file := BytesIO(), (Record, Enum), {})
        writer.dump(value)
        self._content = file.getvalue()
        self._shared = writer.shared

    def copy(self) -> Any:
        return _Reader(BytesIO(self._content), self._shared).load()


class Draft:
    """The pickle of a keyframe while it is written. Parts can go in ahead of the whole, which then only refers to them.

    That spreads the work over many short calls. No part may change until the keyframe is made.
    """

    def __init__(self, constant: tuple[type, ...] = (), contents: Contents | None = None) -> None:
        self._file = BytesIO()
        self._contents = {} if contents is None else contents
        self._writer = _Writer(self._file, (Record, System, Enum, *constant), self._contents)
        self.session_end = 0, 0
        """How many bytes and how many shared objects it had after the session."""

    def write(self, part: object) -> None:
        with without_collector():
            self._writer.dump(part)

    def write_session(self, session: Session) -> None:
        """Write it once, best before its onlookers, so that it can be read without them."""
        if self.session_end == (0, 0):
            self.write(session)
            self.session_end = self._file.tell(), len(self._writer.shared)

    def finish(self, whole: object) -> tuple[bytes, list[Any]]:
        """The compressed pickles, of which `whole` is the last, and the objects that they leave out."""
        with without_collector():
            self._writer.dump(whole)
            self._writer.clear_memo()
        self._contents.clear()
        self._contents.update(self._writer.after)
        return zlib.compress(self._file.getvalue(), 1), self._writer.shared


def progress_of(session: Session) -> tuple[int, ...]:
    """Numbers of which at least one changes whenever the world does."""
    return session.world.now, session.world.turns, len(session.interventions)


def parts_of(world: World, onlookers: Iterable[object]) -> Iterator[object]:
    """The world and its onlookers in small parts for a `Draft`. Each comes after those that it contains."""
    for node in world.nodes.values():
        yield from (*node.machines.values(), node.disk)
    yield from (*world.network.links_from.values(), *world.nodes.values(), world)
    seen = {id(world)}
    for onlooker in onlookers:
        yield from _parts_within(onlooker, seen)
        yield onlooker


def _parts_within(whole: object, seen: set[int]) -> Iterator[object]:
    """The objects in its fields, and the rows of its tables of tables, such as a checker's writes by key."""
    if id(whole) in seen:
        return
    seen.add(id(whole))
    if type(whole) is dict and type(next(iter(whole.values()), None)) is dict:
        rows = tuple(whole.values())
        yield from (rows[first : first + SLICE] for first in range(0, len(rows), SLICE))
    elif _is_pickled_by_fields(type(whole)):
        for value in tuple(getattr(whole, "__dict__", {}).values()):
            yield from _parts_within(value, seen)
        yield whole


def _is_pickled_by_fields(kind: type) -> bool:
    """Another object may leave out fields that cannot be pickled, or is not copied at all."""
    hooks = ("__getstate__", "__reduce__", "__reduce_ex__", "__new__")
    return not issubclass(kind, System) and all(getattr(kind, name) is getattr(object, name) for name in hooks)


class Keyframe:
    """A session and its `onlookers` at the instant `at` (us). Objects of the `constant` types are not copied.

    It shares what it can with the keyframe that was last given the same `contents`, which it updates. A `draft`
    brings its own `constant` and `contents`.
    """

    def __init__(
        self,
        session: Session,
        onlookers: object = None,
        constant: tuple[type, ...] = (),
        contents: Contents | None = None,
        draft: Draft | None = None,
    ) -> None:
        self.at = session.world.now
        self.turns = session.world.turns
        self.interventions = tuple(session.interventions)
        self._kept = session.kept
        self.past = past_of(session)
        draft = draft or Draft(constant, contents)
        draft.write_session(session)
        self._content, self._shared = draft.finish((session, onlookers))
        self._session_end = draft.session_end

    @property
    def is_early(self) -> bool:
        """Whether it saves too little time to be worth an answer that knows only a part of the run."""
        return self.turns < FEW_TURNS

    @cached_property
    def size(self) -> int:
        """Bytes, without the records that it refers to."""
        return self._bytes_of(self._shared, _slices_of(self._shared).values())

    def size_before(self, later: Keyframe) -> int:
        """The bytes that it adds to `later`, with the records that only it has, such as those of a compacted log."""
        own, others = _unshared(*({id(value): value for value in frame._shared} for frame in (self, later)))
        own_slices, other_slices = _unshared(_slices_of(own), _slices_of(others))
        dropped = {id(item) for item in chain(own, *own_slices) if type(item) not in (int, _Frozen)}
        dropped -= set(map(id, chain(others, *other_slices)))
        return self._bytes_of(own, own_slices) + VALUE * len(dropped)

    def _bytes_of(self, values: Iterable[Any], slices: Iterable[Slice]) -> int:
        frozen = ((value, value.items, value.values) for value in values if type(value) is _Frozen)
        return sum(map(getsizeof, chain((self._content, self._shared), slices, *frozen)))

    def restore(self) -> tuple[Session, Any]:
        """A new session in that state, and a copy of the onlookers, which the caller has to attach to its world."""
        session, onlookers = _last_part(zlib.decompress(self._content), self._shared)
        self._revive(session)
        if self.past is not NO_PAST:
            Journal(session, self.past)
        return session, onlookers

    def session(self) -> Session:
        """A new session in that state. Without the onlookers, that takes less than half the time."""
        length, shared = self._session_end
        session: Session = _last_part(zlib.decompressobj().decompress(self._content, length), self._shared[:shared])
        self._revive(session)
        return session

    def _revive(self, session: Session) -> None:
        session.kept = self._kept
        session.attach_ledgers()

    def is_part_of(self, interventions: Sequence[Intervention]) -> bool:
        """Whether the run with these interventions passes through this state."""
        count = len(self.interventions)
        misses_none = all(intervention.at >= self.at for intervention in interventions[count : count + 1])
        if not misses_none or len(interventions) < count:
            return False
        # A recording also says why a request has failed, which its session does not.
        pairs = zip(self.interventions, interventions, strict=False)
        return all(ours.at == theirs.at and ours.text == theirs.text for ours, theirs in pairs)


class Keyframes:
    """The keyframes of all branches of one spec and seed, within `budget` bytes."""

    def __init__(self, budget: int = BUDGET) -> None:
        self._budget = budget
        self.kept: list[Keyframe] = []
        """In the order of their times."""
        self._sizes: dict[tuple[Keyframe, Keyframe], int] = {}
        """By neighbours: the size of the first."""
        self._measured: WeakKeyDictionary[Keyframe, tuple[int, int]] = WeakKeyDictionary()
        """By keyframe: its size when it was last measured, and the time to its neighbour then."""

    @property
    def size(self) -> int:
        """Bytes of all that are kept. The records of the last one are those of the running world."""
        self._sizes = {pair: self._sizes.get(pair) or self._size_of(*pair) for pair in pairwise(self.kept)}
        return sum(self._sizes.values()) + sum(keyframe.size for keyframe in self.kept[-1:])

    def _size_of(self, keyframe: Keyframe, later: Keyframe) -> int:
        """Its size is scaled up while thinning has moved its neighbour only a little.

        To measure it across a long gap takes several times as long as to make a keyframe, which would make them rare.
        """
        gap = later.at - keyframe.at
        size, measured_gap = self._measured.get(keyframe, (0, 0))
        if measured_gap < gap <= SCALED * measured_gap:
            return size * gap // measured_gap
        size = keyframe.size_before(later)
        self._measured[keyframe] = size, gap
        return size

    def add(self, keyframe: Keyframe) -> None:
        """Keep it. Over the budget, those go whose neighbours are closest together, so the gaps stay even."""
        kept = self.kept = sorted((*self.kept, keyframe), key=lambda frame: frame.at)
        while self.size > self._budget and len(kept) > 1:
            times = [0, *(frame.at for frame in kept)]
            gaps = [after - before for before, after in zip(times, times[2:], strict=False)]
            wanted = self._wanted_after(keyframe)
            del kept[min(range(len(gaps)), key=lambda place: (kept[place] in wanted, gaps[place]))]

    def _wanted_after(self, newest: Keyframe) -> list[Keyframe]:
        """The keyframes that a question is likely to need: two before the last command, and the `RECENT` ones.

        They take at most a quarter of the budget, so that going far back stays possible.
        """
        earlier = [keyframe for keyframe in reversed(self.kept) if keyframe.at <= newest.at]
        before_command = [keyframe for keyframe in earlier if len(keyframe.interventions) < len(newest.interventions)]
        wanted = dict.fromkeys((*before_command[:2], *earlier[:RECENT]))
        sizes = {keyframe: size for (keyframe, _), size in self._sizes.items()}
        totals = accumulate(sizes.get(keyframe, 0) for keyframe in wanted)
        return [keyframe for keyframe, total in zip(wanted, totals, strict=True) if total <= self._budget // 4]

    def before(self, at: int, interventions: Sequence[Intervention]) -> Keyframe | None:
        """The latest one up to the instant `at` of the run with these interventions; None if there is none."""
        return next(
            (keyframe for keyframe in reversed(self.kept) if keyframe.at <= at and keyframe.is_part_of(interventions)),
            None,
        )
