"""Models of queues. A dequeue that returns null found the queue empty; a drain returns all that was left."""

from collections import Counter
from collections.abc import Hashable, Iterator
from typing import Any

from playground.checks.drawing import Proof, abbreviate
from playground.checks.histories.history import Operation
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import DEAD, IMPOSSIBLE, NEVER, Atom, atom, elements, end_of
from playground.checks.objects import Specification, linearizable


class _Traffic:
    """For each value, the enqueues that may have happened, by their beginnings, and the deliveries, by their ends."""

    def __init__(self, operations: list[Operation], terms: Terms) -> None:
        self.enqueues: dict[Atom, list[Operation]] = {}
        self.deliveries: dict[Atom, list[Operation]] = {}
        self.unanswered = [
            operation for operation in operations if operation.f != "enqueue" and operation.outcome == "info"
        ]
        for operation in operations:
            if operation.f == "enqueue" and operation.outcome != "fail":
                self.enqueues.setdefault(atom(operation.argument), []).append(operation)
        for operation in terms.in_time(sorted(operations, key=end_of)):
            if operation.f != "enqueue" and operation.result is not None:
                for value in (
                    elements(plain(operation.result), operation) if operation.f == "drain" else [atom(operation.result)]
                ):
                    self.deliveries.setdefault(value, []).append(operation)

    def surplus(self, may_repeat: bool) -> Iterator[Proof]:
        """Deliveries for which no enqueue was left."""
        for value, deliveries in self.deliveries.items():
            enqueues = self.enqueues.get(value, [])
            for count, delivery in enumerate(deliveries[:1] if may_repeat else deliveries):
                if count >= len(enqueues) or end_of(delivery) < enqueues[count].began:
                    anomaly, what = ("duplicate", "more often than it") if count else ("unexpected", "although none")
                    sentence = f"{abbreviate(value)} was dequeued {what} had been enqueued"
                    yield Proof.of(anomaly, sentence, delivery, *deliveries[:count], *enqueues[: count + 1])
                    break

    def missing(self, before: int) -> list[Operation]:
        """The enqueues that were acknowledged before a position and never delivered."""
        found: list[Operation] = []
        for value, enqueues in self.enqueues.items():
            found += [enqueue for enqueue in enqueues if end_of(enqueue) < before][
                len(self.deliveries.get(value, ())) :
            ]
        return found


def _lost(enqueues: list[Operation], drains: list[Operation]) -> Iterator[Proof]:
    for enqueue in enqueues:
        yield Proof.of(
            "lost", f"{abbreviate(atom(enqueue.argument))} was enqueued but never dequeued", *drains[-1:], enqueue
        )


def check_queue(operations: list[Operation], terms: Terms, total: bool = False) -> HistoryResult:
    """The model queue: each element comes out at most once, and by the last drain, unless an unanswered dequeue took
    it. With `total`, Jepsen's total-queue: each comes out at least once."""
    traffic = _Traffic(operations, terms)
    drains = [operation for operation in operations if operation.f == "drain" and operation.outcome == "ok"]
    missing = traffic.missing(NEVER if total else drains[-1].began if drains else 0)
    unanswered = Counter(operation.f for operation in traffic.unanswered)
    if not total and (unanswered["drain"] or len(missing) <= unanswered["dequeue"]):
        missing = []
    proofs = [*traffic.surplus(may_repeat=total), *_lost(missing, drains)]
    return from_proofs(proofs, "The order of the elements is not checked; --model fifo-queue does that.")


class _Fifo(Specification):
    """The state is the content. Values that never come out are all alike, `DEAD`.

    A wrong order of two enqueues would only show when they are dequeued, after the search has tried every order of all
    enqueues in between. So a value is not put behind one that is known to come out later.
    """

    name = "queue"
    initial = ()

    def __init__(self, traffic: _Traffic) -> None:
        self._delivered = traffic.deliveries
        self.leaves: dict[Hashable, tuple[int, int]] = {
            value: (found[0].began, end_of(found[0])) if len(traffic.enqueues.get(value, ())) == 1 else (0, NEVER)
            for value, found in traffic.deliveries.items()
        }
        """The earliest and the latest position at which each value leaves the queue."""
        self.leaves[DEAD] = min((operation.began for operation in traffic.unanswered), default=NEVER), NEVER

    def call(self, operation: Operation) -> tuple[str, Hashable]:
        if operation.f == "enqueue":
            return "enqueue", atom(operation.argument) if atom(operation.argument) in self._delivered else DEAD
        return "dequeue", atom(operation.result) if operation.outcome == "ok" else ...

    def after(self, state: Any, call: Any) -> Hashable:
        f, value = call
        if f == "enqueue":
            latest = self.leaves[value][1]
            return IMPOSSIBLE if any(self.leaves[ahead][0] > latest for ahead in state) else (*state, value)
        if value is ...:
            return state[1:] if state and self.leaves[state[0]][1] == NEVER else IMPOSSIBLE
        return state[1:] if value == (state[0] if state else None) else IMPOSSIBLE

    def only_reads(self, call: Any) -> bool:
        return bool(call == ("dequeue", None))

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        traffic = _Traffic(operations, Terms())
        by_value = [found + traffic.deliveries.get(value, []) for value, found in traffic.enqueues.items()]
        return by_value + super().removable(operations)


def check_fifo_queue(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model fifo-queue. The usual violations need no search (Henzinger, Sezgin and Vafeiadis 2013)."""
    traffic = _Traffic(operations, terms)
    queue = _Fifo(traffic)
    result = from_proofs(list(traffic.surplus(may_repeat=False)) or _overtaken(operations, traffic, queue))
    return linearizable(queue, operations, terms) if result.holds else result


def _overtaken(operations: list[Operation], traffic: _Traffic, queue: _Fifo) -> Iterator[Proof]:
    """Dequeues that returned a later element, or none, while an earlier one was certainly in the queue."""
    ended = sorted(
        (operation for operation in operations if operation.f == "enqueue" and operation.outcome == "ok"), key=end_of
    )[::-1]
    stays_until = 0
    ahead = operations[0]
    for operation in operations:
        while ended and end_of(ended[-1]) < operation.began:
            if (earliest := queue.leaves[queue.call(ended[-1])[1]][0]) > stays_until:
                stays_until = earliest
                ahead = ended[-1]
            ended.pop()
        (f, value) = queue.call(operation)
        first = atom(ahead.argument)
        evidence = ahead, *traffic.deliveries.get(first, ())[:1]
        if f == "enqueue" and operation.outcome != "fail" and queue.leaves[value][1] < stays_until:
            sentence = (
                f"{abbreviate(atom(operation.argument))} was enqueued after {abbreviate(first)} but dequeued before it"
            )
            yield Proof.of("reordered", sentence, traffic.deliveries[atom(operation.argument)][0], operation, *evidence)
        elif f == "dequeue" and value is None and end_of(operation) < stays_until:
            yield Proof.of(
                "not-empty",
                f"a dequeue found nothing while {abbreviate(first)} was in the queue",
                operation,
                *evidence,
            )
