"""Decides whether a history is linearizable: whether its operations have an order that respects real time and that a
single copy of the data could have produced (Herlihy and Wing 1990).

Each key is checked separately, because linearizability is local (Herlihy and Wing, Theorem 1). A register with unique
writes is decided by its zones; any other key needs a search. Keys that are hard to decide wait until the easy ones are
done. The search is limited by steps, not by seconds, so that a history gets the same verdict on every computer; only
the caller's `expired` may depend on time.
"""

from collections.abc import Callable, Iterable

from algorithms.machine import Record
from playground.checks.counterexample import Counterexample, refuted, shortest
from playground.checks.histories.history import Key, Operation
from playground.checks.holds import Holds
from playground.checks.model import Atom, arguments, atom, expected, observes
from playground.checks.search import Search, never
from playground.checks.steps import Problem
from playground.checks.zones import first_illegal, has_unique_writes

FIRST_TRY = 10_000
"""Configurations for each key in the first round; each round doubles them."""
STEPS = 1_000_000
STEPS_PER_OPERATION = 10
"""Configurations per operation, on top of `STEPS`, after which a history counts as undecided.

A configuration takes 5 to 10 us. Histories of an hour of chaos need less than one per operation; the hardest history of
300 operations that could be constructed needs about 600,000.
"""


class LinearizabilityResult(Record, frozen=True):
    """What the search has found. `holds` is None if steps or time ran out before a violation was found.

    `witness` is the earliest violation, `wrong` has all keys that are not linearizable, `undecided` those that were not
    decided in time.
    """

    linearizable: Holds
    operations: int
    keys: int
    wrong: tuple[Key, ...] = ()
    undecided: tuple[Key, ...] = ()
    witness: Counterexample | None = None

    @property
    def holds(self) -> Holds:
        """Whether the history is linearizable."""
        return self.linearizable


def check_linearizable(
    operations: Iterable[Operation],
    expired: Callable[[], bool] = never,
    steps: float | None = None,
    explain: bool = True,
    initial: Atom = None,
    fail_fast: bool = False,
) -> LinearizabilityResult:
    """Check a history in which every key starts as `initial`.

    The search stops when `expired` returns True, or after `steps` configurations; None is the default limit. With
    `fail_fast` the first key that is not linearizable ends the search. Without `explain` it does too, and there is no
    counterexample.
    """
    by_key: dict[object, list[Operation]] = {}
    for operation in operations:
        by_key.setdefault(atom(operation.key), []).append(operation)
    count = sum(map(len, by_key.values()))
    rounds = _Rounds(by_key, expired, STEPS + STEPS_PER_OPERATION * count if steps is None else steps, initial)
    rounds.run(stop_at_first=fail_fast or not explain)
    wrong = rounds.wrong
    undecided = rounds.waiting
    first = min(wrong, key=wrong.__getitem__, default=None)
    counterexample = shortest(by_key[first], *wrong[first], expired, initial) if wrong and explain else None
    names = {key: found[0].key for key, found in by_key.items()}
    holds: Holds = not wrong
    if undecided and not wrong:
        holds = None
    return LinearizabilityResult(
        holds,
        count,
        len(by_key),
        tuple(names[key] for key in wrong),
        tuple(names[key] for key in undecided),
        counterexample,
    )


class _Rounds:
    """Searches all keys in turns, with more steps for each key in each round."""

    def __init__(
        self, by_key: dict[object, list[Operation]], expired: Callable[[], bool], steps: float, initial: Atom
    ) -> None:
        self.by_key = by_key
        self.expired = expired
        self.steps = steps
        self.initial = initial
        self.wrong: dict[object, tuple[int, int]] = {}
        """The keys that are not linearizable: from which position on, and how many configurations that took."""
        self.waiting: dict[object, Search | None] = dict.fromkeys(by_key)
        """The undecided keys; None if their search has not begun."""

    def run(self, stop_at_first: bool) -> None:
        """Search until every key is decided or a limit is reached, or until the first wrong key if `stop_at_first`."""
        size = FIRST_TRY
        while self.waiting and self.steps > 0:
            for key in list(self.waiting):
                self._search(key, size)
                if self.wrong and stop_at_first:
                    return
            if self.expired():
                return
            size *= 2

    def _search(self, key: object, size: int) -> None:
        operations = self.by_key[key]
        if has_unique_writes(operations, self.initial) and not self.expired():
            del self.waiting[key]
            if (ends := first_illegal(operations, self.initial)) is not None:
                self.wrong[key] = ends, len(operations)
            return
        search = self.waiting[key] or Search(Problem(operations, initial=self.initial), self.expired)
        before = search.visited
        furthest = search.furthest
        legal = search.run(int(min(size, max(self.steps, 0))))
        self.steps -= search.visited - before
        self.waiting[key] = search
        # A search that got no further in a whole round is probably trying every order before one hard spot. Two smaller
        # problems can settle that: a stricter history that is legal, or a small part that is illegal.
        is_stuck = legal is None and 0 < before < search.visited and search.furthest == furthest
        if is_stuck and self._is_legal_with_fewer(operations, size // 4):
            legal = True
        elif is_stuck and refuted(operations, search.end_of_prefix, size // 4, self.expired, self.initial):
            legal = False
        if legal is not None:
            del self.waiting[key]
        if legal is False:
            self.wrong[key] = search.end_of_prefix, search.visited

    def _is_legal_with_fewer(self, operations: list[Operation], steps: int) -> bool:
        """Whether the history is legal without the cas operations that nobody saw.

        A cas with an unknown end may have done nothing, so a history that is legal without it is legal with it.
        """
        fewer = _without_unseen_cas(operations)
        if len(fewer) == len(operations):
            return False
        return bool(Search(Problem(fewer, initial=self.initial), self.expired).run(steps))


def _without_unseen_cas(operations: list[Operation]) -> list[Operation]:
    """Omit each cas with an unknown end whose value nobody saw, either directly or through a later cas.

    In an outage clients make long chains of them, which the search would try in every combination.
    """
    unseen: dict[Atom, list[Operation]] = {}
    for operation in operations:
        if operation.f == "cas" and operation.outcome == "info":
            unseen.setdefault(arguments(operation)[1], []).append(operation)
    seen = [expected(operation) for operation in operations if operation.outcome == "ok" and observes(operation)]
    while seen:  # A cas whose value was seen did happen, so it has in turn seen the value that it expected.
        seen += map(expected, unseen.pop(seen.pop(), ()))
    return [
        operation
        for operation in operations
        if (operation.f, operation.outcome) != ("cas", "info") or arguments(operation)[1] not in unseen
    ]
