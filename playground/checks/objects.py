"""Decides linearizability for any object with a sequential specification, and finds a small proof of a violation.

The search is that of `search.py` (Wing and Gong, with Lowe's just-in-time linearization and memoization), without the
rules that only hold for a single register.

A proof is reached by steps that each make the history easier to linearize, so that an illegal rest proves the whole
illegal: the end is cut off; the beginning is cut off, and the object may then start in any state; the object promises
less, and operations claim less; and operations that nothing else depends on are removed.
"""

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterable, Iterator
from typing import Any

from playground.checks.counterexample import MIN_SEARCH_BUDGET, as_of
from playground.checks.drawing import Proof, these
from playground.checks.histories.history import Operation
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.linearizability import STEPS, STEPS_PER_OPERATION
from playground.checks.model import IMPOSSIBLE, NEVER, end_of
from playground.checks.search import LOOK_AT_THE_CLOCK, LOOK_BACK

UNDECIDED = "The search reached its limit; --time sets another, as in --time 10min."


class Specification(ABC):
    """What an object does when it gets one operation at a time. States and calls are hashable."""

    name: str
    """The object, as in "with a single lock"."""
    initial: Hashable
    unknown: Hashable = IMPOSSIBLE
    """A state that stands for every state. Without one, a proof keeps the beginning and the end of the history."""
    is_opaque = False
    """Whether only `after` is known about the object. Then a proof ends at the return that no order gets past."""

    @abstractmethod
    def call(self, operation: Operation) -> Hashable:
        """All that `after` needs to know of an operation. Operations with equal calls are interchangeable."""

    @abstractmethod
    def after(self, state: Any, call: Any) -> Hashable:
        """The state after a call, or IMPOSSIBLE."""

    def only_reads(self, call: Any) -> bool:
        """Whether the call never changes the object."""
        return False

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        """Groups of operations that can be taken out of any legal order, and leave it legal."""
        return [[operation] for operation in operations if self.only_reads(self.call(operation))]

    def weaker(self) -> Iterable[Specification]:
        """Objects that allow every order that this one allows, and of whose operations more are removable."""
        return ()

    def lesser(self, operation: Operation) -> Iterable[Operation]:
        """The operation with the same effect and a part of its result left out, in each possible way."""
        return ()

    def describe(self, state: Any) -> str:
        """The state in words that follow "it can only have been"; empty if there are none."""
        return ""


def start_of(operation: Operation) -> int:
    """The position before which the operation cannot take effect. Without an invocation, there is none."""
    return operation.began if operation.began != operation.ended else 0


class _Step:
    """An operation in the search. An `optional` one began before the cut, so it may have taken effect already."""

    __slots__ = ("bit", "call", "ends", "optional", "reads")

    def __init__(self, call: Hashable, ends: int, optional: bool, reads: bool) -> None:
        self.call = call
        self.ends = ends
        self.optional = optional
        self.reads = reads
        self.bit = 0


Configuration = tuple[int, int, int, Hashable]
"""The number of the next return; the open and the unknown steps that took effect, as bits; the state."""


class _Search:
    """Searches for a legal order. With a `cut`, it starts at that position, in any state."""

    def __init__(self, specification: Specification, operations: list[Operation], cut: int = 0) -> None:
        self.specification = specification
        self.cut = cut
        self.returns: list[tuple[list[_Step], int]] = []
        """For each return: the open steps by their ends, and the bits of the unknown steps that have begun."""
        self.unknown: dict[Hashable, int] = {}
        """The bits of the steps with an unknown end, by call."""
        self._unknown_calls: list[Hashable] = []
        """The calls of the operations with an unknown outcome, by bit."""
        self.seen: dict[tuple[int, int, Hashable], list[int]] = {}
        self.visited = len(operations)
        self._prepare(operations)

    def _prepare(self, operations: list[Operation]) -> None:
        marks = [(start_of(operation), False, operation) for operation in operations]
        marks += [(end_of(operation), True, operation) for operation in operations if operation.outcome == "ok"]
        under_way: list[_Step] = []
        begun = 0
        for position, returns, operation in sorted(marks, key=lambda mark: mark[0]):
            if returns:  # The open steps are sorted by their ends, so the first is the one that returns.
                self.returns.append((under_way, begun))
                under_way = under_way[1:]
                continue
            call = self.specification.call(operation)
            step = _Step(call, end_of(operation), position < self.cut, self.specification.only_reads(call))
            if operation.outcome == "ok":
                taken = sum(other.bit for other in under_way)
                step.bit = ~taken & (taken + 1)  # The lowest bit that no open step has.
                under_way = sorted((*under_way, step), key=lambda other: other.ends)
            elif not step.reads:
                # Such a step stays open for ever, so it keeps its bit. `begun` is all ones, so the next is one more.
                self.unknown[call] = self.unknown.get(call, 0) | (begun + 1)
                self._unknown_calls.append(call)
                begun = 2 * begun + 1

    def run(self, steps: float, terms: Terms) -> bool | None:
        """Whether there is a legal order; None if steps or time ran out."""
        stack: list[Configuration] = [(0, 0, 0, self.specification.unknown if self.cut else self.specification.initial)]
        while stack:
            self.visited += 1
            if self.visited > steps or (self.visited % LOOK_AT_THE_CLOCK == 0 and terms.expired()):
                return None
            number, done, used, state = stack.pop()
            if number == len(self.returns):
                return True
            # A visit that had used only a subset of these unknown steps could do all that this one can.
            earlier = self.seen.setdefault((number, done, state), [])
            if all(other & ~used for other in earlier[-LOOK_BACK:]):
                earlier.append(used)
                stack += reversed(list(self._ways(number, done, used, state)))
        return False

    def _ways(self, number: int, done: int, used: int, state: Hashable) -> Iterator[Configuration]:
        """The continuations of a configuration, the most promising one first."""
        (under_way, begun) = self.returns[number]
        after = self.specification.after
        # A read is placed as soon as the state agrees with it. Waiting gains nothing.
        for step in under_way:
            if step.reads and not done & step.bit and after(state, step.call) == state:
                done |= step.bit
        # The search gets past a return once the returning step has taken effect, which frees its bit.
        returning = under_way[0]
        if done & returning.bit or returning.optional:
            yield number + 1, done & ~returning.bit, used, state
        if done & returning.bit:
            return
        # Otherwise one more step must take effect first: an open one, or one with an unknown end. Of equal calls, only
        # the first is tried.
        tried = set()
        for step in under_way:
            if not done & step.bit and (step.call, step.optional) not in tried:
                tried.add((step.call, step.optional))
                if (following := after(state, step.call)) is not IMPOSSIBLE:
                    yield number, done | step.bit, used, following
        left = begun & ~used
        while left:
            bit = left & -left
            call = self._unknown_calls[bit.bit_length() - 1]
            left &= ~self.unknown[call]
            if (following := after(state, call)) not in (IMPOSSIBLE, state):
                yield number, done, used | bit, following

    def dead_end(self) -> tuple[int, list[Hashable]]:
        """After the verdict False: the position of the return that no order gets past, and the states before it."""
        furthest = max(number for number, _, _ in self.seen)
        return self.returns[furthest][0][0].ends, [state for number, _, state in self.seen if number == furthest]


def linearizable(specification: Specification, operations: list[Operation], terms: Terms) -> HistoryResult:
    """Whether the operations on one object are linearizable, with a proof if they are not."""
    operations = [operation for operation in operations if operation.outcome != "fail"]
    search = _Search(specification, operations)
    legal = search.run(terms.steps or STEPS + STEPS_PER_OPERATION * len(operations), terms)
    if legal is False and terms.explain:
        return HistoryResult(False, [_Reduction(search, operations, terms).proof()])
    return HistoryResult(legal, notes=[UNDECIDED] if legal is None else [])


class _Reduction:
    """Makes an illegal history smaller. `search` is always the one that found `kept` illegal."""

    def __init__(self, search: _Search, operations: list[Operation], terms: Terms) -> None:
        self.search = search
        self.kept = operations
        self.terms = terms
        self.search_budget = MIN_SEARCH_BUDGET + 2 * search.visited
        self.left = STEPS
        self.last_return = NEVER
        """A dead end after this position proves nothing, since operations that could resolve it have been cut off."""

    @property
    def specification(self) -> Specification:
        return self.search.specification

    def proof(self) -> Proof:
        has_cuts = self.specification.unknown is not IMPOSSIBLE
        if has_cuts:
            self._cut_the_end()
            self._cut_the_beginning()
        elif self.specification.is_opaque:
            self.last_return = self.search.dead_end()[0]
            has_cuts = True
            self._keep([operation for operation in self.kept if start_of(operation) <= self.last_return], 0)
        any(self._keep(self.kept, self.search.cut, specification) for specification in self.specification.weaker())
        self._remove()
        whole = self.kept
        self._lessen()
        ends, states = self.search.dead_end()
        completed = [
            operation
            for operation in self.kept
            if operation.outcome == "ok" and (operation.ended == ends or not has_cuts)
        ]
        last = max(completed, key=end_of)
        name = self.specification.name
        reasons = []
        if possible := sorted({self.specification.describe(state) for state in states} - {""}):
            listed = ", or ".join(possible[:4]) + (f", or one of {len(possible) - 4} more" if possible[4:] else "")
            reasons.append(f"Without the operation of line {last.began}, it can only have been {listed}.")
        if self.search.cut:
            reasons.append(f"This holds whatever happened before line {self.search.cut}.")
        if not set(self.kept) <= set(whole):
            reasons.append("Reads that play no part are left out.")
        sentence = f"With a single {name}, no order of {these(len(self.kept))} is possible."
        return Proof("not-linearizable", sentence, tuple(self.kept), last, tuple(reasons))

    def _keep(self, operations: list[Operation], cut: int, weaker: Specification | None = None) -> bool:
        """Keep only these operations, if they are illegal."""
        if self.left <= 0 or self.terms.expired():
            return False
        search = _Search(weaker or self.specification, operations, cut)
        illegal = search.run(self.search_budget, self.terms) is False and search.dead_end()[0] <= self.last_return
        self.left -= search.visited
        if illegal:
            self.search = search
            self.kept = operations
        return illegal

    def _cut_the_end(self) -> None:
        """What is still open becomes unknown. If the proof needs the results of those, the cut moves past them."""
        ends = self.search.dead_end()[0]
        last_open = max(
            end_of(operation) for operation in self.kept if operation.began <= ends and operation.outcome == "ok"
        )
        for cut in (ends, last_open):
            if self._keep([as_of(operation, cut) for operation in self.kept if operation.began <= cut], 0):
                return

    def _cut_the_beginning(self) -> None:
        """Double the distance from the end until the rest is illegal, then bisect."""
        cuts = [operation.began for operation in reversed(self.kept)]

        def suffices(place: int) -> bool:
            return self._keep([operation for operation in self.kept if end_of(operation) >= cuts[place]], cuts[place])

        legal = -1
        illegal = 0
        while illegal < len(cuts) - 1 and not suffices(illegal):
            legal = illegal
            illegal = min(2 * illegal + 1, len(cuts) - 1)
        while illegal - legal > 1:
            middle = (legal + illegal) // 2
            legal, illegal = (legal, middle) if suffices(middle) else (middle, illegal)

    def _lessen(self) -> None:
        """Leave out parts of results, if that lets further operations go."""
        before = self.search, self.kept
        for place in range(len(self.kept)):
            while any(
                self._keep([*self.kept[:place], candidate, *self.kept[place + 1 :]], self.search.cut)
                for candidate in self.specification.lesser(self.kept[place])
            ):
                pass
        if self.kept is not before[1]:
            self._remove()
        if len(self.kept) == len(before[1]):
            self.search, self.kept = before

    def _remove(self) -> None:
        """Try to remove runs of groups, each time half as long (Zeller and Hildebrandt 2002), until none can go."""
        size = len(self.kept)
        before = None
        while (size > 1 or self.kept is not before) and self.left > 0:
            before = self.kept
            size = (size + 1) // 2
            groups = self.specification.removable(self.kept)
            for place in range(0, len(groups), size):
                gone = {operation.began for group in groups[place : place + size] for operation in group}
                self._keep([operation for operation in self.kept if operation.began not in gone], self.search.cut)
