"""The four session guarantees (Terry et al. 1994), for registers with unique writes. A process is a session.

Together they say that a read knows every write in its causal past: what its session wrote or read before, and what the
writers of those knew. All sessions agree on one order of the writes, which follows causality, and a read returns the
last write that it knows. Such an order exists if and only if the constraints have no cycle (Bouajjani et al. 2017).
Real time plays no part.
"""

from bisect import bisect_right
from collections.abc import Iterator
from itertools import islice, pairwise

from playground.checks.drawing import Proof, abbreviate, describe_operation
from playground.checks.graph import Graph, components, cycles, link, path, process_order
from playground.checks.histories.history import Operation
from playground.checks.histories.values import BadLine
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import Atom, atom, element

SESSION = 1
READ_FROM = 2
OVERWRITTEN = 4
CAUSAL = SESSION | READ_FROM

Clock = dict[object, tuple[int, int]]
"""By session: the last of its writes that is known, and the operation with which it became known."""


def check_sessions(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model session."""
    done = [
        operation
        for operation in operations
        if operation.outcome == "ok" or (operation.f, operation.outcome) == ("put", "info")
    ]
    return from_proofs(islice(_Sessions(done, terms).violations(), 1))


class _Sessions:
    """Operations are known by their places."""

    def __init__(self, operations: list[Operation], terms: Terms) -> None:
        self.operations = operations
        self.terms = terms
        self.initial = element(terms.initial)
        self.graph: Graph = [{} for _ in operations]
        self.writers: dict[tuple[Atom, Atom], int] = {}
        self.writes: dict[object, dict[Atom, list[int]]] = {}
        """By session and key."""
        for place, operation in enumerate(operations):
            if operation.f == "put":
                value = atom(operation.argument)
                if self.writers.setdefault((operation.key, value), place) != place or value == self.initial:
                    raise BadLine(
                        operation.began,
                        f"the key had {abbreviate(value)} before, and this model needs unique writes",
                    )
                self.writes.setdefault(self._session(place), {}).setdefault(operation.key, []).append(place)
        for first, then in process_order(operations):
            link(self.graph, first, then, SESSION)

    def _session(self, place: int) -> object:
        """A write with an unknown outcome is in nobody's past until it is read, so it gets a session of its own."""
        return self.operations[place].process if self.operations[place].outcome == "ok" else (place,)

    def _source(self, read: int) -> int | None:
        return self.writers.get((self.operations[read].key, atom(self.operations[read].result)))

    def violations(self) -> Iterator[Proof]:
        """Only the first is meaningful: each stage relies on those before it."""
        for place, operation in enumerate(self.operations):
            if operation.f == "get" and (source := self._source(place)) is not None:
                link(self.graph, source, place, READ_FROM)
            elif operation.f == "get" and atom(operation.result) != self.initial:
                yield Proof.of("garbage-read", f"{abbreviate(operation.result)} was read and never written", operation)
        for cycle in cycles(self.graph, through=READ_FROM):
            yield Proof.of("writes-follow-reads", "a read saw a write that depends on this read", *self._turns(cycle))
        because: dict[tuple[int, int], int] = {}
        for read, known in self._known_writes():
            if (source := self._source(read)) is None:
                yield self._missed([(read, known)], [])
            elif source != known and source not in self.graph[known]:
                because.setdefault((known, source), read)
        for known, source in because:
            link(self.graph, known, source, OVERWRITTEN)
        for cycle in cycles(self.graph, through=OVERWRITTEN):
            yield self._missed(
                [(because[edge], edge[0]) for edge in pairwise(cycle + cycle[:1]) if edge in because], cycle
            )

    def _known_writes(self) -> Iterator[tuple[int, int]]:
        """Each read with each session's last write to its key in its past, by vector clocks.

        What a process reads or writes is thereby ordered after all writes to that key that it knows. So it can forget a
        session once it has moved on in each of that session's keys. Otherwise the clocks would grow with every crash.
        """
        component = components(self.graph)
        clocks: dict[int, Clock] = {}
        latest: dict[object, dict[Atom, tuple[int, object]]] = {}
        """By process and key: its latest operation, and the session whose write that has left in the key."""
        for place in self.terms.in_time(sorted(range(len(component)), key=lambda place: -component[place])):
            clock = clocks.pop(place, {})
            operation = self.operations[place]
            if operation.f == "put":
                clock[self._session(place)] = place, place
            else:
                for session, (last, _) in clock.items():
                    if count := bisect_right(writes := self.writes[session].get(operation.key, ()), last):
                        yield place, writes[count - 1]
            left = place if operation.f == "put" else self._source(place)
            if operation.outcome == "ok" and left is not None:
                own = latest.setdefault(operation.process, {})
                own[operation.key] = place, self._session(left)
                clock = {name: known for name, known in clock.items() if self._still_matters(name, known[1], own)}
            for successor, kind in self.graph[place].items():
                other = clocks.setdefault(successor, {})
                for session, (last, since) in clock.items():
                    if last > other.get(session, (-1,))[0]:
                        other[session] = last, since if kind & SESSION else successor

    def _still_matters(self, session: object, since: int, latest: dict[Atom, tuple[int, object]]) -> bool:
        return any(
            key not in latest or latest[key][0] < since or latest[key][1] == session for key in self.writes[session]
        )

    def _turns(self, places: list[int]) -> list[Operation]:
        """The operations of a path, without those that it merely passes within a session."""
        kinds = [0, *(self.graph[first][then] for first, then in pairwise(places)), 0]
        return [self.operations[at] for i, at in enumerate(places) if not kinds[i] & kinds[i + 1] & SESSION]

    def _missed(self, pairs: list[tuple[int, int]], cycle: list[int]) -> Proof:
        """The proof from reads and the writes that they knew. The way by which the last read knew names the rule."""
        ways = [self._turns(path(self.graph, known, read, CAUSAL, lambda _: True)) for read, known in sorted(pairs)]
        write = ways[-1][0]
        second = ways[-1][1]
        read = ways[-1][-1]
        if write.process == read.process and write.outcome == "ok":
            rule = "read-your-writes"
            how = "its session wrote"
        elif second.f == "get" and second.process == read.process:
            rule = "monotonic-reads"
            how = "its session had read"
        elif second.process == write.process:
            rule = "monotonic-writes"
            how = "its session had seen a later write of the session that wrote"
        else:
            rule = "writes-follow-reads"
            how = "its session had seen a write that followed a read of"
        written = abbreviate(atom(write.argument))
        sentence = f"the {describe_operation(read)} of line {read.began} is out of date: {how} {written}"
        return Proof.of(rule, sentence, read, *(operation for way in ways for operation in way), *self._turns(cycle))
