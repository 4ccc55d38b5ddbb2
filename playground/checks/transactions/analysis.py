"""What the analyses of lists and of registers share: who wrote what, the graph of dependencies, and the result.

Every value is written to its key once, so a read tells which transaction it depends on. A transaction with an unknown
outcome counts as committed once one of its writes has been read; what it read itself stays unknown.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import Any

from playground.checks.drawing import WITH_STEPS, Proof, abbreviate
from playground.checks.graph import Graph, components, link, process_order, realtime_order
from playground.checks.histories.history import Operation
from playground.checks.histories.values import BadLine, plain, shown
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.model import Atom, element
from playground.checks.objects import UNDECIDED
from playground.checks.transactions.bundles import Bundle, Reason, edges_on_cycles, with_hubs
from playground.checks.transactions.cycles import NAMES, ORDERS, PROCESS, REALTIME, RW, WR, WW, Cycle, anomalous_cycles
from playground.checks.transactions.levels import PARTLY_CHECKED, boundary, forbidden, level_named
from playground.checks.transactions.version_order import DeadEnd, VersionOrder

READS = ("r", "read")
WRITES = ("w", "write")
APPENDS = ("append",)
MEANINGS = {
    "G0": "a cycle of writes",
    "G1c": "a cycle of writes and of reads that saw them",
    "G-single": "a cycle in which one transaction misses a write",
    "G-nonadjacent": "a cycle in which several transactions miss a write, but no two in a row",
    "G2-item": "a cycle in which two transactions in a row miss a write",
}
NO_ORDER = "no-version-order"
ALTERED = "altered-steps"

# The limit of the search for an order of versions. A step takes about a microsecond.
STEPS = 5_000_000
STEPS_PER_TRANSACTION = 200

DENSE = 4
"""Edges for each reader and writer from which on they form a bundle."""
MOST_DEAD_ENDS = 12
"""How many of them a proof spells out."""

Step = tuple[bool, Atom, Any]
"""Whether it writes, its key, and the JSON value that it writes or has read."""


def steps_of(operation: Operation, writes: tuple[str, ...]) -> list[Step]:
    """The steps of a transaction; only its writes unless it is ok. `writes` are their names. Raises BadLine."""
    known = operation.outcome == "ok"
    found = plain(operation.result if known else operation.argument)
    steps = []
    for step in found if isinstance(found, list) else [found]:
        match step:
            case [f, key, value] if f in writes:
                steps.append((True, element(key), value))
            case [f, key, *read] if f in READS and len(read) <= 1:
                steps += [(False, element(key), read[0] if read else None)] if known else []
            case _:
                forms = f'["r", key, value] or ["{writes[0]}", key, value]'
                line = (known and operation.ended) or operation.began
                raise BadLine(line, f"in this model a transaction is a list of {forms}, and {shown(step)} is neither")
    return steps


def altered_steps(operations: Iterable[Operation]) -> Iterator[Proof]:
    """The transactions whose completion has other steps than their invocation."""
    for operation in operations:
        if operation.outcome == "ok" and operation.f in WITH_STEPS and operation.result != operation.argument:
            asked = plain(operation.argument)
            done = plain(operation.result)
            if isinstance(asked, list) and isinstance(done, list) and not _answers(asked, done):
                clause = f"a transaction asked for {shown(asked)}, and was acknowledged as {shown(done)}"
                yield Proof.of(ALTERED, clause, operation)


def _answers(asked: list[Any], done: list[Any]) -> bool:
    if len(asked) != len(done) or not all(isinstance(step, list) and step for step in asked + done):
        return False
    if all(step[0] in READS for step in asked + done):  # Reads alone may come back in any order.
        return sorted(repr(step[1:2]) for step in asked) == sorted(repr(step[1:2]) for step in done)
    return all(map(_answers_step, asked, done, strict=False))


def _answers_step(asked: list[Any], done: list[Any]) -> bool:
    match asked, done:
        case ["poll", *_], ["poll", *_]:
            return True
        case ["send", key, value], ["send", same_key, [_, same_value]] if asked != done:
            return bool((key, value) == (same_key, same_value))
    return asked[:2] == done[:2] if asked[0] in READS else asked == done


class Analysis:
    """The transactions of a history, which are known by their places in `operations`."""

    def __init__(self, operations: list[Operation], writes: tuple[str, ...], terms: Terms) -> None:
        self.operations = operations
        self.terms = terms
        self.steps = [steps_of(operation, writes) for operation in terms.in_time(operations)]
        self.committed = [operation.outcome == "ok" for operation in operations]
        self.writers: dict[Atom, dict[Atom, int]] = {}
        """By key and value."""
        self.written: list[dict[Atom, list[Atom]]] = [{} for _ in operations]
        """For each transaction, the values that it wrote to each key."""
        self.proofs = {proof.anomaly: proof for proof in islice(altered_steps(terms.in_time(operations)), 1)}
        self.unordered: dict[Atom, dict[int, list[int]]] = {}
        """By key: the committed writers whose order the reads may leave open, each with the readers of its version."""
        self._graph: Graph = [{} for _ in operations]
        self._bundles: list[Bundle] = []
        self._reasons: dict[tuple[int, int, int], tuple[str, tuple[Any, ...], int | None]] = {}
        self._updated: dict[tuple[Atom, Hashable], int] = {}
        for place, steps in enumerate(self.steps):
            for is_write, key, value in steps:
                self.writers.setdefault(key, {})
                if is_write:
                    self._index(place, key, element(value))

    def _index(self, place: int, key: Atom, value: Atom) -> None:
        self.written[place].setdefault(key, []).append(value)
        other = self.writers[key].get(value)
        if other is None or self.failed(other):
            self.writers[key][value] = place
        elif not self.failed(place):
            earlier_line = self.operations[other].began
            what = f"{abbreviate(value)} was already written to key {abbreviate(key)} in line {earlier_line}"
            raise BadLine(self.operations[place].began, f"{what}, and this model needs unique writes")

    def failed(self, place: int) -> bool:
        """Whether the transaction was certainly aborted."""
        return self.operations[place].outcome == "fail"

    def name(self, place: int) -> str:
        """A transaction is named after the line on which it begins."""
        return f"T{self.operations[place].began}"

    def _worded(self, template: str, places: tuple[int, ...], values: tuple[Any, ...]) -> str:
        return template.format(
            *map(abbreviate, map(element, values)), **dict(zip("abc", map(self.name, places), strict=False))
        )

    def report(self, anomaly: str, places: tuple[int, ...], template: str, *values: Any) -> None:
        """Keep the first case of an anomaly. In the template, {a}, {b} and {c} are the transactions, the culprit
        first, and {0}, {1} and so on are the values."""
        if anomaly not in self.proofs:
            operations = [self.operations[place] for place in places]
            self.proofs[anomaly] = Proof.of(anomaly, self._worded(template, places, values), *operations)

    def depend(
        self, first: int | None, then: int | None, kind: int, why: str, *values: Any, by: int | None = None
    ) -> None:
        """Add a dependency between committed transactions. `why` is a template as for `report`, in which {c} is the
        transaction `by`, whose read shows the dependency."""
        if first is not None and then is not None and self.committed[first] and self.committed[then]:
            link(self._graph, first, then, kind)
            self._reasons.setdefault((first, then, kind), (why, values, by))

    def missed(self, readers: Sequence[int], writers: Mapping[int, Reason]) -> None:
        """Each of these committed transactions read a version that is older than the write of each of the others."""
        writers = {place: reason for place, reason in writers.items() if self.committed[place]}
        if len(readers) * len(writers) > DENSE * (len(readers) + len(writers)):
            self._bundles.append(Bundle(readers, writers))
            readers = [reader for reader in dict.fromkeys(readers) if reader in writers][:2]
        for reader in readers:
            for writer, (why, values) in writers.items():
                self.depend(reader, writer, RW, why, *values)

    def saw(self, reader: int, key: Atom, value: Atom) -> None:
        """A committed transaction saw a value, so it was written, and its writer was not aborted."""
        writer = self.writers[key].get(value)
        if writer is None:
            self.report("garbage-read", (reader,), "{a} read {1} in key {0}, which was never written", key, value)
        elif self.failed(writer):
            self.report("G1a", (reader, writer), "{a} read {1} in key {0}, although its writer {b} failed", key, value)
        else:
            self.committed[writer] = True

    def saw_last(self, reader: int, key: Atom, value: Atom) -> None:
        """The newest value that a read saw must be its writer's last word on the key."""
        writer = self.writers[key].get(value, reader)
        if writer != reader and (final := self.written[writer][key][-1]) != value:
            template = "{a} read key {0} in the middle of {b}, which wrote {1} and then {2}"
            self.report("G1b", (reader, writer), template, key, value, final)

    def began_with(self, place: int, key: Atom, version: Hashable, value: Any) -> None:
        """A transaction read a version before it wrote anything. Only one may go on to replace that version."""
        if key in self.written[place] and (other := self._updated.setdefault((key, version), place)) != place:
            self.report(
                "lost-update", (place, other), "{b} and {a} both read {1} in key {0} and then wrote it", key, value
            )

    def result(self) -> HistoryResult:
        """Add the orders of processes and of real time, look for cycles, and decide by the consistency model.

        A history is only valid if the writes whose order is open can be given one.
        """
        terms = self.terms
        level = level_named(self.terms.consistency)
        places = [place for place, committed in enumerate(self.committed) if committed]
        for kind, order in ((PROCESS, process_order), (REALTIME, realtime_order)):
            for first, then in terms.in_time(order([self.operations[place] for place in places])):
                link(self._graph, places[first], places[then], kind)
        for reader, writer, bundle in list(edges_on_cycles(self._graph, self._bundles, terms.in_time)):
            why, values = bundle.writers[writer]
            self.depend(reader, writer, RW, why, *values)
        for anomaly, cycle in anomalous_cycles(self._graph, terms.expired).items():
            self.proofs[anomaly] = self._explained(anomaly, cycle)
        proofs = [proof for anomaly, proof in self.proofs.items() if anomaly in forbidden(level)]
        proofs += islice(self._fractured_reads(), level == "read-atomic")
        holds, doubts = (False, []) if proofs else self._order_versions(level, terms)
        proofs += [self.proofs[NO_ORDER]] if NO_ORDER in self.proofs else []
        violated, standing = boundary(self.proofs, level if proofs else "")
        facts = {"consistency": level, "anomalies": list(self.proofs), "violated": violated, "standing": standing}
        notes = (
            [
                f"Anomalies{' that it allows' if holds else ''}: {', '.join(self.proofs)}.",
                f"Weakest models violated: {', '.join(violated)}.",
                f"Strongest models left standing: {', '.join(standing) or 'none'}.",
            ]
            if self.proofs
            else []
        )
        verdict = f"Not {level}" if proofs else level.capitalize()
        return HistoryResult(holds, proofs, notes + doubts, facts, verdict, keys=len(self.writers))

    def _fractured_reads(self) -> Iterator[Proof]:
        """Transactions that saw one write of another and missed a second."""
        for writer, edges in enumerate(self._graph):
            for reader, kind in edges.items():
                if kind & WR and self._graph[reader].get(writer, 0) & RW:
                    yield self._explained("G-single", [(writer, WR), (reader, RW)])

    def _order_versions(self, level: str, terms: Terms) -> tuple[bool | None, list[str]]:
        """Whether some order of versions satisfies the model, with a note if that stays open."""
        banned = forbidden(level)
        if "G-single" not in banned and level not in PARTLY_CHECKED:
            return True, []  # Any order will do in which the reads point forwards.
        if not self._has_choices(banned) and ("G-single" in banned or "G-single" not in self.proofs):
            return True, []
        ends = [operation.ended or operation.began for operation in self.operations]
        likely = sorted(range(len(ends)), key=ends.__getitem__)
        steps = terms.steps or STEPS + STEPS_PER_TRANSACTION * len(ends)
        for suffix, order in reversed(ORDERS.items()):  # A stronger model leaves fewer choices, and often holds too.
            search = VersionOrder(likely, self.unordered, "G2-item" not in banned, self._bundles)
            exists = search.exists(self._graph, WW | WR | RW | order, steps, terms.expired)
            if exists or f"G0{suffix}" in banned:
                break
        if exists is not False:
            return exists, [] if exists else [UNDECIDED]
        if "G-nonadjacent" not in banned:
            return None, [f"No anomaly rules out {level}, but only snapshot isolation would prove it, and is violated."]
        self.proofs[NO_ORDER] = self._without_order(search.dead_ends)
        return False, []

    def _has_choices(self, banned: frozenset[str]) -> bool:
        """Whether an open order matters. Writers without readers that share no cycle can go in topological order."""
        rivals = [writers for writers in self.unordered.values() if len(writers) > 1]
        order = max(order for suffix, order in ORDERS.items() if f"G0{suffix}" in banned)
        component = components(with_hubs(self._graph, self._bundles), WW | WR | RW | order) if rivals else []
        return any(
            any(writers.values()) or len({component[place] for place in writers}) < len(writers) for writers in rivals
        )

    def _without_order(self, dead_ends: list[DeadEnd]) -> Proof:
        reasons = [
            self._worded("If {a} wrote key {0} before {b}", (first, then), (key,))
            + f": {' before '.join(map(self.name, (*cycle, cycle[0])))}."
            for key, first, then, cycle in dead_ends[:MOST_DEAD_ENDS]
        ]
        more = [f"There are {len(dead_ends):,} such cases."] if len(dead_ends) > len(reasons) else []
        places = sorted({place for dead_end in dead_ends for place in (dead_end.first, dead_end.then, *dead_end.cycle)})
        operations = tuple(self.operations[place] for place in places)
        sentence = f"{NO_ORDER}: no read shows the order of some writes, and every order of them closes a cycle."
        return Proof(NO_ORDER, sentence, operations, operations[-1], (*reasons, *more))

    def _explained(self, anomaly: str, cycle: Cycle) -> Proof:
        reasons = []
        involved = [place for place, _ in cycle]
        for (first, kind), (then, _) in zip(cycle, cycle[1:] + cycle[:1], strict=True):
            in_order = "process {0} ran {a} and then {b}" if kind == PROCESS else "{a} ended before {b} began"
            why, values, by = self._reasons.get(
                (first, then, kind), (in_order, (self.operations[first].process,), None)
            )
            places = (first, then) if by is None else (first, then, by)
            involved += places
            reasons.append(self._worded(f"{{a}} comes before {{b}} ({NAMES[kind]}): {why}.", places, values))
        meaning = MEANINGS[anomaly.removesuffix("-process").removesuffix("-realtime")]
        return Proof(
            anomaly,
            f"{anomaly}: {meaning}.",
            tuple(self.operations[place] for place in sorted(set(involved))),
            self.operations[max(cycle)[0]],
            (*reasons, f"So {self.name(cycle[0][0])} would have to come before itself."),
            tuple((self.operations[place], NAMES[kind]) for place, kind in cycle),
        )
