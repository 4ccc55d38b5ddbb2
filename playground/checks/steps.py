"""Prepares the operations on one key for the search: steps, and the events at which the search must act.

Operations are omitted only where that cannot change the verdict:

- A failed operation did nothing, and the result of a get with an unknown end is unknown.
- An unknown put or cas whose value no operation can observe is omitted if the key has no refused cas. Take any legal
  order that contains it. Up to the next put, no get or cas can follow it (none asks for its value), only appends, whose
  results cannot be observed either. Without it, all of these remain legal. The same holds for an unknown append whose
  text is part of no value that an operation asks for.
"""

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from operator import attrgetter, itemgetter, or_

import msgspec

from playground.checks.histories.history import Operation
from playground.checks.model import DEAD, IMPOSSIBLE, NEVER, Atom, Needs, Special, State, arguments, expected, text_of

GET, PUT, CAS, APPEND, REFUSED_CAS = range(5)

KINDS = {"get": GET, "put": PUT, "cas": CAS, "append": APPEND}
ALWAYS = 1 << 62
"""The horizon of a state that an operation with an unknown end asks for."""
LAST_CHARACTER = "\U0010ffff"


class Step(msgspec.Struct, eq=False, gc=False):
    """One operation in the search. `bit` marks it as linearized; `ends` is the position by which it must have taken
    effect.

    Bits of steps that have returned are reused, while steps with an unknown end keep theirs. A `free` step can take
    effect in any state.
    """

    kind: int
    changes: bool
    free: bool
    old: Atom
    """What a get read or a cas expected; for a refused cas, what it did not find."""
    new: State
    text: str
    effect: int
    """A number shared by steps with identical effects."""
    ends: int
    bit: int = 0

    def after(self, state: State, needs: Needs) -> State:
        """The state after this step, or `IMPOSSIBLE`. Only for steps that change the state."""
        if self.kind == PUT:
            return self.new
        if self.kind == CAS:
            return self.new if state == self.old else IMPOSSIBLE
        return DEAD if state is DEAD else needs.seen(text_of(state) + self.text)  # type: ignore[arg-type]

    def agrees(self, state: State) -> bool:
        """Whether this step, which changes nothing, can take effect in `state`."""
        return (state == self.old) == (self.kind == GET)


SPOILER = Step(PUT, True, True, None, DEAD, "", -1, NEVER)
"""Represents any step with an unknown end whose effect no operation asks for."""


class Event(msgspec.Struct, eq=False, gc=False):
    """The invocation of an observer or (`returns`) the return of an operation, in order.

    At a return, `open` holds the steps in progress whose end is known, the earliest end first; `bits` are theirs, and
    `free` those of the free ones. `unknown` counts the steps with an unknown end that have been invoked by then. Two
    sets of these, as bits: `spoilers` lead to a dead state from here on, whatever the state is; `unrefused` ones lead
    to no state that a later refused cas expected.
    """

    operation: Operation
    step: Step
    returns: bool = False
    open: tuple[Step, ...] = ()
    bits: int = 0
    free: int = 0
    unknown: int = 0
    spoilers: int = 0
    unrefused: int = 0


class Group:
    """Steps with an unknown end and the same effect, by invocation. They are linearized in this order."""

    __slots__ = ("bits", "steps")

    def __init__(self) -> None:
        self.steps: list[Step] = []
        self.bits = 0

    def add(self, step: Step) -> None:
        """Add a step that was just invoked."""
        self.steps.append(step)
        self.bits |= step.bit

    def next(self, used: int, invoked: int) -> Step | None:
        """The first step not in `used`, if it is among the first `invoked` steps with an unknown end."""
        taken = (self.bits & used).bit_count()
        if taken < len(self.steps) and self.steps[taken].bit >> invoked == 0:
            return self.steps[taken]
        return None


class Problem:
    """The input of the search for one key.

    `unknown` groups the steps with an unknown end by effect, and `leading_to` groups the puts and cas among them by
    value. With `tell_all_apart`, no state counts as dead: the search takes longer and gives the same verdict.
    """

    def __init__(self, operations: Sequence[Operation], tell_all_apart: bool = False, initial: Atom = None) -> None:
        self.appends = "append" in [operation.f for operation in operations]
        operations = [operation for operation in operations if operation.outcome != "fail"]
        self.needs = Needs(operations, self.appends, tell_all_apart)
        self.initial: State = initial
        self.events: list[Event] = []
        self.unknown: dict[int, Group] = {}
        self.leading_to: dict[State, dict[int, Group]] = {}
        self.unknown_olds: dict[Atom, None] = {}
        """The values expected by the cas with an unknown end."""
        self.unknown_appends = False
        self._unknown_count = 0
        self._effects: dict[tuple[int, Atom, State | str], int] = {}
        self.refused = "refused" in [operation.outcome for operation in operations]
        """Whether some operation can distinguish any two values, even values that were never read."""
        self._walk(
            [
                operation
                for operation in operations
                if self.refused or operation.outcome != "info" or self._matters(operation)
            ]
        )
        self.horizon = None if tell_all_apart else Horizon(self._asked(GET, CAS, REFUSED_CAS), self.appends)
        self.refusals = Horizon(self._asked(REFUSED_CAS) if self.refused else (), self.appends)
        if self.unknown and self.horizon is not None:
            self._look_ahead(self.horizon)

    def at(self, number: int) -> int:
        """The position in the history of the event `number`."""
        event = self.events[number]
        return (event.operation.ended or 0) if event.returns else event.operation.began

    def _matters(self, operation: Operation) -> bool:
        if operation.f == "append":
            return self.needs.contain(text_of(arguments(operation)[1]))
        return operation.f != "get" and self.needs.seen(arguments(operation)[1]) is not DEAD

    def _walk(self, operations: list[Operation]) -> None:
        under_way: list[Step] = []
        events = self.events
        bits = 0
        free = 0
        for _, operation, returns in _marks(operations):
            if returns:
                step = under_way[0]
                events.append(Event(operation, step, True, tuple(under_way), bits, free, self._unknown_count))
                del under_way[0]
                bits = bits ^ step.bit
                free = free & ~step.bit
            elif operation.outcome == "info":
                self._begin_unknown(operation)
            else:
                step = self._step(operation)
                step.bit = ~bits & (bits + 1)
                bits |= step.bit
                insort(under_way, step, key=_end)
                if step.free:
                    free |= step.bit
                elif not step.changes:
                    events.append(Event(operation, step))

    # ------------------------------------------------------------ looking ahead

    def seen_from(self, number: int, state: State) -> State:
        """`state`, or `DEAD` if no operation from the event `number` on can observe it."""
        return state if self.horizon is None or self.horizon.of(state) >= number else DEAD

    def matters(self, number: int, done: int, state: State) -> bool:
        """Whether any operation after the return `number` could observe that its covered step took effect.

        Any other open step that is not `done` may come first and lead to a different state.
        """
        if self.horizon is None:
            return True
        event = self.events[number]
        step = event.step
        if event.bits & ~(done if step.kind == PUT else step.bit) or (step.kind == APPEND and event.unknown):
            return step.kind == APPEND or self.refusals.last > number or self.horizon.of(step.new) > number
        after = step.after(state, self.needs)
        return after != state and (self.horizon.of(after) > number or self.refusals.of(state) > number)

    def _asked(self, *kinds: int) -> Iterator[tuple[Atom, int]]:
        """The values that operations of these kinds ask for, each with the last event at which it matters."""
        for number, event in enumerate(self.events):
            if event.returns and event.step.kind in kinds:
                yield event.step.old, number
        if CAS in kinds:
            yield from ((old, ALWAYS) for old in self.unknown_olds)

    def _look_ahead(self, horizon: Horizon) -> None:
        """Determine for every event which steps with an unknown end can only lead to dead states."""
        steps = [step for group in self.unknown.values() for step in group.steps if step.kind != CAS]
        spoilers, unrefused = (_bits_behind(bound, steps, len(self.events)) for bound in (horizon, self.refusals))
        for event, spoiling, harmless in zip(self.events, spoilers, unrefused, strict=False):
            event.spoilers = spoiling
            event.unrefused = harmless

    def _begin_unknown(self, operation: Operation) -> None:
        if operation.f == "get":
            return
        step = self._step(operation)
        step.bit = 1 << self._unknown_count
        self._unknown_count += 1
        group = self.unknown.setdefault(step.effect, Group())
        group.add(step)
        if step.kind == APPEND:
            self.unknown_appends = True
        else:
            self.leading_to.setdefault(step.new, {})[step.effect] = group
        if step.kind == CAS:
            self.unknown_olds[step.old] = None

    def _step(self, operation: Operation) -> Step:
        ends = NEVER if operation.outcome == "info" or operation.ended is None else operation.ended
        if operation.f == "get" or operation.outcome == "refused":
            kind = GET if operation.f == "get" else REFUSED_CAS
            return Step(kind, False, False, expected(operation), None, "", -1, ends)
        kind = KINDS[operation.f]
        old, value = arguments(operation)
        text = text_of(value) if kind == APPEND else ""
        new = None if kind == APPEND else self.needs.seen(value)
        effect = self._effects.setdefault((kind, old, text or new), len(self._effects))
        return Step(kind, True, kind != CAS, old, new, text, effect, ends)


def _marks(operations: list[Operation]) -> list[tuple[int, Operation, bool]]:
    """The invocations and the returns in their order: position, operation, and whether it is the return."""
    marks = [(operation.began, operation, False) for operation in operations]
    marks += [(operation.ended or NEVER, operation, True) for operation in operations if operation.outcome != "info"]
    return sorted(marks, key=_position)


def _bits_behind(horizon: Horizon, steps: list[Step], events: int) -> Iterator[int]:
    """For each event, the steps that lead to nothing that matters from it on."""
    expiring = [0] * events
    for step in steps:
        last = horizon.of(step.new) if step.kind == PUT else horizon.of_part(step.text)
        if last + 1 < events:
            expiring[last + 1] |= step.bit
    return accumulate(expiring, or_)


_position = itemgetter(0)
_end = attrgetter("ends")


class Horizon:
    """For each state of one key, the last operation that could distinguish it from other states.

    After its horizon a state is dead, like one that no operation ever asks for, and a write that only leads to dead
    states can do one thing, replace the state before it. This keeps the search small when writes may take effect at any
    time: writes past their horizon are counted and no longer distinguished.

    `asked` has the values that operations ask for, each with the number of the event at which the operation returns.
    The numbers never fall. With `appends`, the prefixes of these values matter as well.
    """

    def __init__(self, asked: Iterable[tuple[Atom, int]], appends: bool) -> None:
        self._last = dict(asked)
        self.last = max(self._last.values(), default=-1)
        """The last event at which any operation asks for a value."""
        self._texts = sorted(value for value in self._last if isinstance(value, str)) if appends else []
        self._ends = [self._last[text] for text in self._texts]
        self._known: dict[State, int] = {}

    def of(self, state: State) -> int:
        """The last event for which it matters whether the state is `state`; -1 if there is none."""
        known = self._known.get(state)
        if known is None:
            known = self._known[state] = -1 if isinstance(state, Special) else self._find(state)
        return known

    def of_part(self, text: str) -> int:
        """The last event for which it matters whether `text` has been appended."""
        return max((end for line, end in zip(self._texts, self._ends, strict=True) if text in line), default=-1)

    def _find(self, state: Atom) -> int:
        last = self._last.get(state, -1)
        if self._texts:
            text = text_of(state)
            first = bisect_left(self._texts, text)
            behind = bisect_left(self._texts, text + LAST_CHARACTER)
            last = max(last, max(self._ends[first:behind], default=-1))
        return last
