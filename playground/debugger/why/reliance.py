"""The state that a decision relied on, and the turns that had set it.

The message that triggers a decision is often its least interesting cause: a leader answers a read because of a lease
that it got earlier. As in `evidence`, the state is found by experiment. The machine's life is repeated to see which
fields change when. Then each field in turn is set back to an earlier value, and the decision is made again.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from enum import Enum
from functools import cache
from itertools import filterfalse, islice
from typing import Any, NamedTuple

from algorithms.machine import Answer, Effect, Note, Record, Send
from playground.debugger.time_travel import Snapshot
from playground.debugger.why.evidence import machine_after, retake, since_a_state
from playground.debugger.why.graph import Flight, Graph, Point
from playground.system_api import system_of

DEEPEST = 5
"""How far below the machine a field may lie."""
LARGEST = 64
"""The most entries of a dict that count as fields."""
MOST = 4
"""How many turns are returned."""

VALUES = (int, float, str, bytes, tuple, frozenset, Enum, Record, type(None))
OPAQUE = (list, deque, set, type)
ABSENT = ("absent",)
"""The value of a field that does not exist."""


class _Key(NamedTuple):
    """A step into a dict. Any other step of a path is the name of an attribute."""

    value: object


Path = tuple[str | _Key, ...]
"""The attributes and keys that lead from a machine to a field."""


class Field(NamedTuple):
    """An attribute of a machine or, with a `key`, one entry of such a table."""

    name: str
    key: str = ""

    def __str__(self) -> str:
        return f"{self.name}[{self.key}]" if self.key else self.name


class Reliance(NamedTuple):
    """The turn that last set the `fields`, without which the decision would have been another."""

    point: Point
    fields: tuple[Field, ...]


class _History(NamedTuple):
    """The history of one field: the turn of its last change, and its first and its previous value."""

    point: Point
    first: object
    previous: object


def relied_on(graph: Graph, point: Point) -> list[Reliance]:
    """Newest first. Empty if the machine cannot be copied."""
    found = []
    for setting, paths in islice(_reliances(point, _decider(graph, point)), MOST):
        fields = dict.fromkeys(_field_at(path, graph.nodes) for path in paths)
        found.append(Reliance(setting, tuple(fields)))
    return found


def decision_carried_by(flight: Flight) -> Point | None:
    """The sender's last turn with a note without which the message would have said something else."""

    def contents(effects: Sequence[Effect]) -> list[object]:
        return [effect.message for effect in effects if type(effect) is Send and effect.target == flight.target]

    return next((setting for setting, _ in _reliances(flight.sender, contents, only_noted=True)), None)


def _reliances(
    point: Point, decision: Callable[[Sequence[Effect]], list[object]], only_noted: bool = False
) -> Iterator[tuple[Point, list[Path]]]:
    """Each turn that has set fields which matter, with those fields, newest first.

    Each experiment copies the machine, so it is made only when the caller asks for more.
    """
    turns = since_a_state(point) if point.turn is not None else []
    if len(turns) < 2:
        return
    machine = machine_after(turns[0])
    histories = _changes(machine, turns[1:-1])
    state = Snapshot(machine)
    taken = decision(retake(machine, point))

    def matters(path: Path) -> bool:
        history = histories[path]
        others = (history.previous,) if history.first is history.previous else (history.previous, history.first)
        return any(_with(state, path, value, point, decision) not in (None, taken) for value in others)

    changed: dict[Point, list[Path]] = {}
    for path, history in histories.items():
        if history.point.notes or not only_noted:
            changed.setdefault(history.point, []).append(path)
    for setting in sorted(changed, key=lambda change: -change.number):
        if paths := [path for path in changed[setting] if matters(path)]:
            yield setting, paths


def _decider(graph: Graph, point: Point) -> Callable[[Sequence[Effect]], list[object]]:
    """What counts as the decision: the rules that it cites, what it tells clients, and the kinds of other messages."""
    system = system_of(point.system)
    clients = graph.recording.spec.clients

    def decision(effects: Sequence[Effect]) -> list[object]:
        found: list[object] = []
        for effect in effects:
            if type(effect) is Note:
                found.append(effect.rule or effect.text)
            elif type(effect) is Answer:
                found.append(effect)
            elif type(effect) is Send and effect.target in clients:
                found.append(system.messaging.payload(effect.message))
        return found or [*sorted({system.message_name(effect.message) for effect in effects if type(effect) is Send})]

    return decision


def _changes(machine: Any, turns: Sequence[Point]) -> dict[Path, _History]:
    """Give the machine these turns, and note which of its fields they change."""
    before = _fields(machine)
    found = dict[Path, _History]()
    for turn in turns:
        retake(machine, turn)
        now = _fields(machine)
        replaced = [path for path, value in now.items() if before.get(path, ABSENT) is not value]
        for path in (*replaced, *filterfalse(now.__contains__, before)):
            old = before.get(path, ABSENT)
            new = now.get(path, ABSENT)
            if old is not new and not (isinstance(new, VALUES) and old == new):
                first = found[path].first if path in found else ABSENT
                found[path] = _History(turn, old if first is ABSENT else first, old)
        before = now
    return found


def _fields(machine: object) -> dict[Path, object]:
    """Every field below it, with its value. One that holds an object changes only if it gets another object."""
    found: dict[Path, object] = {}
    _add_fields(machine, (), set(), found)
    return found


def _add_fields(owner: object, path: Path, seen: set[int], found: dict[Path, object]) -> None:
    if id(owner) in seen or len(path) == DEEPEST:
        return
    seen.add(id(owner))
    for name, value in _members(owner):
        kind: type = type(value)
        is_field, has_fields = _nature(kind)
        if is_field and not callable(value):
            found[(*path, name)] = value
            if has_fields:
                _add_fields(value, (*path, name), seen, found)


@cache
def _nature(kind: type) -> tuple[bool, bool]:
    """Whether an object of this type counts as a field, and whether it has fields of its own."""
    is_opaque = issubclass(kind, OPAQUE) or getattr(kind, "is_bookkeeping", False)
    return not is_opaque, not issubclass(kind, VALUES)


@cache
def _slots(kind: type) -> tuple[str, ...]:
    return tuple(name for base in kind.__mro__ for name in getattr(base, "__slots__", ()))


def _members(owner: object) -> list[tuple[str | _Key, object]]:
    if isinstance(owner, dict):
        return [(_Key(key), value) for key, value in owner.items()] if len(owner) <= LARGEST else []
    kind: type = type(owner)
    return [(name, getattr(owner, name, ABSENT)) for name in (*_slots(kind), *getattr(owner, "__dict__", ()))]


def _with(
    state: Snapshot, path: Path, value: object, point: Point, decision: Callable[[Sequence[Effect]], list[object]]
) -> list[object] | None:
    """The decision with another value in one field; None if the machine cannot run so, which proves nothing."""
    try:
        owner = machine = state.copy()
        for step in path[:-1]:
            owner = owner[step.value] if isinstance(step, _Key) else getattr(owner, step)
        last = path[-1]
        if isinstance(last, str):
            if value is ABSENT:
                return None
            setattr(owner, last, Snapshot(value).copy())
        elif value is ABSENT:
            del owner[last.value]
        else:
            owner[last.value] = Snapshot(value).copy()
        return decision(retake(machine, point))
    except Exception:
        return None


def _field_at(path: Path, nodes: Sequence[str]) -> Field:
    """The field's own name. A node, a number or a key such as `k1` says more with the name of its table."""
    last = path[-1]
    if isinstance(last, _Key) and last.value in nodes:
        return Field(_name_of(path[-2]), str(last.value))
    name = _name_of(last)
    is_word = name.replace("_", "").isalpha()
    return Field(name) if is_word or len(path) == 1 else Field(_name_of(path[-2]), name)


def _name_of(step: str | _Key) -> str:
    name = str(step.value) if isinstance(step, _Key) else step
    return name.lstrip("_")
