"""Models of sets that only grow, and of ids that must differ. They follow Jepsen's checkers of the same names."""

from collections import Counter
from collections.abc import Iterator

from algorithms.machine import counted
from playground.checks.drawing import Proof, abbreviate
from playground.checks.histories.history import Operation
from playground.checks.histories.reader import FINAL
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import Atom, atom, elements, end_of
from playground.io import BadInput


def _content(read: Operation) -> list[Atom]:
    return elements(plain(read.result), read)


class _Set:
    """The history of one set. The final reads are those that say so, or else the one that began last."""

    def __init__(self, operations: list[Operation], terms: Terms) -> None:
        self.terms = terms
        self.reads = [operation for operation in operations if operation.f == "read" and operation.outcome == "ok"]
        self.finals = [read for read in self.reads if FINAL in read.details] or self.reads[-1:]
        self.adds: dict[Atom, Operation] = {}
        """The first add of each element that may have happened, or else one that failed."""
        self.known: dict[Atom, Operation] = {}
        """The first operation to show that each element is in the set."""
        for operation in operations:
            if operation.f == "add":
                value = atom(operation.argument)
                if value not in self.adds or self.adds[value].outcome == "fail":
                    self.adds[value] = operation
                if operation.outcome == "ok":
                    self._learn(value, operation)

    def _learn(self, value: Atom, operation: Operation) -> None:
        self.known[value] = min(self.known.get(value, operation), operation, key=end_of)

    def surplus(self, reads: list[Operation], may_repeat: bool) -> Iterator[Proof]:
        """Elements that these reads should not have. The others are known from then on."""
        seen: set[Atom] = set()
        for read in self.terms.in_time(sorted(reads, key=end_of)):
            content = Counter(_content(read))
            if not may_repeat and content.total() > len(content):
                value, count = content.most_common(1)[0]
                yield Proof.of("duplicate", f"a read returned {abbreviate(value)} {count} times", read)
            for value in sorted(content.keys() - seen, key=repr):
                seen.add(value)
                add = self.adds.get(value)
                if add is None or add.outcome == "fail" or end_of(read) < add.began:
                    sentence = f"a read returned {abbreviate(value)}, which had not been added"
                    yield Proof.of("unexpected", sentence, read, add or read)
                else:
                    self._learn(value, read)

    def missing(self, reads: list[Operation], anomaly: str, which: str) -> Iterator[Proof]:
        """Elements that one of these reads lacks, although they were known before it began. Each is reported once."""
        waiting = sorted(self.known, key=lambda value: -end_of(self.known[value]))
        due: set[Atom] = set()
        for read in self.terms.in_time(reads):
            while waiting and end_of(self.known[waiting[-1]]) < read.began:
                due.add(waiting.pop())
            for value in sorted(due.difference(_content(read)), key=lambda value: self.adds[value].began):
                due.remove(value)
                sentence = (
                    f"{abbreviate(value)} was in the set by line {self.known[value].ended} but was missing from {which}"
                )
                yield Proof.of(anomaly, sentence, read, self.adds[value], self.known[value])


def check_set(operations: list[Operation], terms: Terms, full: bool = False, may_repeat: bool = True) -> HistoryResult:
    """The model set, which checks the final reads; with `full`, set-full, which follows each element through all."""
    if terms.consistency not in (None, "eventual", "linearizable"):
        raise BadInput(f'The consistency of a set is eventual or linearizable, not "{terms.consistency}".')
    history = _Set(operations, terms)
    if not history.reads:
        return HistoryResult(None, vacuous="the set was never read")
    proofs = list(history.surplus(history.reads if full else history.finals, may_repeat))
    proofs += history.missing(history.finals, "lost", "a final read")
    stale = list(history.missing(history.reads, "stale", "a later read")) if full and not proofs else []
    if terms.consistency == "linearizable":
        proofs = proofs + stale
        stale = []
    result = from_proofs(proofs)
    if result.holds and full and not history.known:
        return HistoryResult(None, vacuous="no element is known to have been added")
    if stale:
        result.notes.append(f"{counted(len(stale), 'element')} appeared late; --consistency linearizable forbids that.")
    if late := sum(end_of(operation) > end_of(history.finals[-1]) for operation in history.known.values()):
        result.notes.append(f"No read follows the last {counted(late, 'add')}.")
    return result


def check_ids(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model unique-ids."""
    first: dict[Atom, Operation] = {}
    return from_proofs(
        Proof.of("duplicate", f"the id {abbreviate(operation.result)} was issued twice", operation, earlier)
        for operation in terms.in_time(operations)
        if operation.outcome == "ok"
        and (earlier := first.setdefault(atom(operation.result), operation)) is not operation
    )


def check_echo(operations: list[Operation], terms: Terms) -> HistoryResult:
    """Maelstrom's echo. Its histories have the whole body of each answer, with the text under "echo"."""

    def is_echo(operation: Operation) -> bool:
        sent = plain(operation.argument)
        answer = plain(operation.result)
        return bool(answer == sent or (isinstance(answer, dict) and answer.get("echo") == sent))

    wrong = (
        operation for operation in terms.in_time(operations) if operation.outcome == "ok" and not is_echo(operation)
    )
    return from_proofs(
        Proof.of("wrong-echo", "the response does not match the request", operation) for operation in wrong
    )
