"""Finds a small part of an illegal history that is itself illegal and proves the whole history illegal.

First the history is cut after the earliest completion that makes it illegal: every shorter prefix is linearizable.
(Operations that have not returned by then count as unknown; failed ones are left out from the start.) Then operations
are removed, each together with those that may have seen its effect, until no more can be removed.

Removing a write alone would prove nothing: a read of 5 is always illegal without the put of 5. So an operation that
changes the state is only removed together with all that could have observed it. Then any legal order of the whole is,
restricted to the rest, a legal order of the rest, and so an illegal rest proves the whole illegal.

Where the same few values are written over and over, that rule keeps nearly everything. But a put makes the past
irrelevant: any legal order stays legal without what ended before the put began, and without the observers that overlap
it. So such a history is first cut before the latest put from which on it is still illegal.
"""

from collections.abc import Callable

import msgspec

from algorithms.machine import Record
from playground.checks.histories.history import Key, Operation
from playground.checks.model import Atom, arguments, changes, end_of, expected, observes, text_of, value_text
from playground.checks.search import Search, never
from playground.checks.steps import Problem

MIN_SEARCH_BUDGET = 20_000
"""The least number of configurations that an attempt to remove operations may take."""

STEPS = 1_000_000
"""Configurations that all attempts together may take."""

FEW = 3
"""If the last operation may have seen more operations than this, the past is cut off."""

MOST_GUESSES = 2_000
"""The most pairs of operations that are tried first."""

MOST_GUESSED = 100_000
"""The most operations in all these attempts together."""


class Counterexample(Record, frozen=True):
    """Operations of one key that have no legal order. `last`, the last to return, is the one that cannot be placed.

    `prefix` counts the key's operations up to that return, and `ends` is its position in the history. `minimal` is
    False if steps or time ran out before every removal was tried. `possible` has the values that the key may have had
    while `last` ran, as JSON text.
    """

    key: Key
    operations: tuple[Operation, ...]
    last: Operation
    prefix: int
    ends: int
    possible: tuple[str, ...]
    minimal: bool
    since: int = 0
    """The position of the put before which the history was cut; 0 if it was not."""

    @property
    def spoils_others(self) -> bool:
        """Whether `last` is a cas that may have found its old value, so that `possible` explains nothing."""
        last = self.last
        is_swap = last.f == "cas" and last.outcome == "ok"
        return is_swap and isinstance(last.argument, tuple) and value_text(last.argument[0]) in self.possible


def shortest(
    operations: list[Operation], ends: int, visited: int, expired: Callable[[], bool], initial: Atom
) -> Counterexample:
    """Return the counterexample for the history of one key whose prefix up to the position `ends` is illegal.

    `visited` is the number of configurations that the search took to find that out.
    """
    prefix, last = _prefix(operations, ends)
    shrinking = _Shrinking(prefix, last, MIN_SEARCH_BUDGET + 2 * visited, expired, initial)
    shrinking.run()
    kept = tuple(shrinking.kept)
    possible = _possible(shrinking.kept, last, initial)
    return Counterexample(last.key, kept, last, len(prefix), ends, possible, shrinking.sure, shrinking.since)


def refuted(operations: list[Operation], ends: int, steps: int, expired: Callable[[], bool], initial: Atom) -> bool:
    """Whether a small part of the history shows that it is illegal at the completion `ends`, within `steps`.

    A search that is stuck at a violation tries every order of all that came before, which may take for ever.
    """
    prefix, last = _prefix(operations, ends)
    shrinking = _Shrinking(prefix, last, MIN_SEARCH_BUDGET, expired, initial)
    shrinking.left = steps
    shrinking.narrow()
    return shrinking.kept is not prefix


def _prefix(operations: list[Operation], ends: int) -> tuple[list[Operation], Operation]:
    """The history as it was known at the position `ends`, and the operation that ends there."""
    prefix = [
        as_of(operation, ends)
        for operation in operations
        if operation.began < ends and not _did_nothing(operation, ends)
    ]
    return prefix, next(operation for operation in prefix if operation.ended == ends)


def _did_nothing(operation: Operation, ends: int) -> bool:
    """Whether the operation certainly changed nothing, and its result was not known at the position `ends`."""
    if operation.outcome == "refused":
        return operation.ended is None or operation.ended > ends
    return operation.outcome == "fail"


def as_of(operation: Operation, ends: int) -> Operation:
    """`operation` as it was known at the position `ends`."""
    if operation.ended is None or operation.ended <= ends:
        return operation
    return msgspec.structs.replace(operation, outcome="info", result=None, ended=None, ended_at=None)


class _Shrinking:
    """Tries small sets of operations first, then removes operations from what is left.

    Without `last` the history is legal, so `last` stays, and with it all operations whose effects it may have seen.
    `search_budget` is the number of configurations that one attempt may take.
    """

    def __init__(
        self,
        operations: list[Operation],
        last: Operation,
        search_budget: int,
        expired: Callable[[], bool],
        initial: Atom,
    ) -> None:
        self.initial = initial
        self.since = 0
        self.kept = operations
        self.last = last
        self.search_budget = search_budget
        self.expired = expired
        self.left = STEPS
        self.appends = any(operation.f == "append" for operation in operations)
        self.open: list[Operation] = []
        """Operations that may be removable."""
        self.sure = True
        """Whether every attempt of the last pass was decided."""
        self._indexed: list[Operation] | None = None
        self._writers: dict[Atom, list[Operation]] = {}
        """The operations of `_indexed` that may change the state, by the value that they write."""

    def narrow(self) -> None:
        """Keep a small part that is illegal, if one is found."""
        if len(self._with_sources([self.last])) > FEW + 1:
            self._cut_the_past()
        self._guess()

    def run(self) -> None:
        self.narrow()
        needed = self._needed()
        self.open = [operation for operation in self.kept if operation.began not in needed]
        size = len(self.open)
        while size > 1:
            size = (size + 1) // 2
            self._pass(size)
        while self._pass(1):
            pass

    def _illegal(self, operations: list[Operation]) -> bool:
        search = Search(Problem(operations, initial=self.initial), self.expired)
        self.sure = search.run(min(self.search_budget, self.left)) is not None and self.sure
        self.left -= search.visited
        return search.legal is False

    def _over(self) -> bool:
        return self.left <= 0 or self.expired()

    def _needed(self) -> set[int]:
        """The put at the cut stays, because it shows why earlier writes do not count."""
        return self._with_sources([self.last]) | {self.since}

    def _cut_the_past(self) -> None:
        puts = [
            operation
            for operation in reversed(self.kept)
            if operation.f == "put" and end_of(operation) < self.last.began
        ]
        place = 0
        while place < len(puts) and not self._over():
            put = puts[place]
            place = place + 1 + place // 8
            rest = [
                operation
                for operation in self.kept
                if operation.began > end_of(put) or (changes(operation) and end_of(operation) > put.began)
            ]
            # A cas that overlaps the put may have come before it, and have found a value that is cut off.
            if not any(
                operation.f == "cas" and operation.outcome == "ok" and operation.began < end_of(put)
                for operation in rest
            ) and self._illegal(rest):
                self.kept = rest
                self.since = put.began
                return

    # ------------------------------------------------------------ from below

    def _guess(self) -> None:
        """Try `last` with one other operation and all that these may have seen: most violations need no more."""
        needed = self._needed()
        others = sorted(self.kept, key=_end, reverse=True)
        costs = 0
        for other in others[:MOST_GUESSES]:
            seen = needed | self._with_sources([other])
            guess = [operation for operation in self.kept if operation.began in seen]
            costs += len(guess)
            if costs > MOST_GUESSED or self._over():
                return
            if self._illegal(guess):
                self.kept = guess
                return

    def _with_sources(self, observers: list[Operation]) -> set[int]:
        """The positions of `observers` and, transitively, of all operations whose effects they may have seen."""
        needed = {observer.began for observer in observers}
        while observers:
            observers = [source for source in self._sources(observers) if source.began not in needed]
            needed.update(observer.began for observer in observers)
        return needed

    def _sources(self, observers: list[Operation]) -> list[Operation]:
        if any(observer.outcome == "refused" for observer in observers):
            return [operation for operation in self.kept if changes(operation)]
        asked = {expected(observer) for observer in observers if observes(observer)}
        if self.appends:
            return [operation for operation in self.kept if changes(operation) and self._made(asked, [operation])]
        return [writer for value in asked for writer in self._writers_of(value)]

    def _writers_of(self, value: Atom) -> list[Operation]:
        if self._indexed is not self.kept:
            self._indexed = self.kept
            self._writers = {}
            for operation in filter(changes, self.kept):
                self._writers.setdefault(arguments(operation)[1], []).append(operation)
        return self._writers.get(value, [])

    # ------------------------------------------------------------ from above

    def _pass(self, size: int) -> bool:
        """Try to remove each run of `size` operations (Zeller and Hildebrandt 2002); whether one was removed."""
        self.sure = True
        shrunk = False
        place = 0
        while place < len(self.open):
            if self._over():
                self.sure = False
                return False
            gone = self._with_onlookers(self.open[place : place + size])
            if self.last.began in gone or not self._illegal(
                [operation for operation in self.kept if operation.began not in gone]
            ):
                place += size
                continue
            self.kept = [operation for operation in self.kept if operation.began not in gone]
            self.open = [operation for operation in self.open if operation.began not in gone]
            shrunk = True
        return shrunk

    def _with_onlookers(self, gone: list[Operation]) -> set[int]:
        """The positions of `gone` and, transitively, of all operations that could have seen their effects."""
        out = {operation.began for operation in gone}
        while gone:
            changers = [operation for operation in gone if changes(operation)]
            gone = (
                self._onlookers(changers, [operation for operation in self.kept if operation.began not in out])
                if changers
                else []
            )
            out.update(operation.began for operation in gone)
        return out

    def _onlookers(self, changers: list[Operation], rest: list[Operation]) -> list[Operation]:
        onlookers = [operation for operation in rest if observes(operation)]
        seen = self._made({expected(operation) for operation in onlookers}, changers)
        return [operation for operation in onlookers if operation.outcome == "refused" or expected(operation) in seen]

    def _made(self, asked: set[Atom], changers: list[Operation]) -> set[Atom]:
        """The values in `asked` that one of `changers` may have produced."""
        values = {arguments(write)[1] for write in changers if write.f != "append"}
        if not self.appends:
            return asked & values
        starts = tuple(text_of(value) for value in values)
        texts = [text_of(arguments(write)[1]) for write in changers if write.f == "append"]
        return {value for value in asked if value in values or _made_of(value, starts, texts)}


def _end(operation: Operation) -> int:
    return operation.ended or 0


def _made_of(value: Atom, starts: tuple[str, ...], texts: list[str]) -> bool:
    """Whether `value` may be the result of an append to one of `starts`, or of one of `texts`."""
    return isinstance(value, str) and (value.startswith(starts) or any(text in value for text in texts))


def _possible(operations: list[Operation], last: Operation, initial: Atom) -> tuple[str, ...]:
    """The values that the key may have had while `last` ran, if only `operations` were done."""
    problem = Problem(operations, tell_all_apart=True, initial=initial)
    search = Search(problem, never)
    search.run(MIN_SEARCH_BUDGET)
    return tuple(sorted({value_text(state) for number, state in search.reached() if problem.at(number) > last.began}))
