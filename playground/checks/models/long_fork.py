"""The model long-fork, after Jepsen's test of that name: each key is written once, and reads have a group of keys.

Two reads fork if each has a write that the other lacks, so that they disagree about the order of these writes. Parallel
snapshot isolation allows that, and snapshot isolation does not. Reads of one group have no fork if and only if each has
all writes of the next smaller one.
"""

from collections.abc import Iterator
from itertools import pairwise

from playground.checks.drawing import Proof, abbreviate
from playground.checks.histories.history import Operation
from playground.checks.histories.values import BadLine
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import Atom, element
from playground.checks.transactions.analysis import WRITES, altered_steps, steps_of

Read = tuple[Operation, dict[Atom, Atom]]
"""A transaction and the keys in which it found a value."""


def check_long_fork(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model long-fork. Raises BadLine if a key is written twice."""
    writers: dict[Atom, Operation] = {}
    groups: dict[frozenset[Atom], list[Read]] = {}
    for operation in terms.in_time(operations):
        steps = steps_of(operation, WRITES) if operation.outcome != "fail" else []
        for key in (key for writes, key, _ in steps if writes):
            if writers.setdefault(key, operation) is not operation:
                earlier = f"key {abbreviate(key)} was already written in line {writers[key].began}"
                raise BadLine(operation.began, f"{earlier}, and this model needs one write for each key")
        if steps and not any(writes for writes, _, _ in steps):
            found = {key: element(value) for _, key, value in steps if value is not None}
            groups.setdefault(frozenset(key for _, key, _ in steps), []).append((operation, found))
    forks = [proof for reads in terms.in_time(groups.values()) for proof in _forks(reads, writers)]
    result = from_proofs([*forks, *altered_steps(operations)])
    result.keys = len(set(writers).union(*groups))
    if result.holds and not any(len(keys) > 1 and len(reads) > 1 for keys, reads in groups.items()):
        result.holds = None
        result.vacuous = "no group of keys was read twice"
    elif result.holds and sum(map(len, groups)) > len(set[Atom]().union(*groups)):
        result.holds = None
        result.notes.append("The groups of keys overlap, and only reads of the same group were compared.")
    return result


def _forks(reads: list[Read], writers: dict[Atom, Operation]) -> Iterator[Proof]:
    for (one, fewer), (other, more) in pairwise(sorted(reads, key=lambda read: len(read[1]))):
        for key, value in fewer.items():
            if key not in more:
                second = next(other_key for other_key in more if other_key not in fewer)
                clause = (
                    f"one read has key {abbreviate(key)} without key {abbreviate(second)}, and another has the opposite"
                )
                writes = (writers[fork_key] for fork_key in (key, second) if fork_key in writers)
                yield Proof.of("long-fork", clause, other, one, *writes)
                break
            if more[key] != value:
                both_values = f"as {abbreviate(value)} and as {abbreviate(more[key])}"
                clause = f"key {abbreviate(key)} is written once, and was read {both_values}"
                yield Proof.of("garbage-read", clause, other, one)
