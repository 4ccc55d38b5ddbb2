"""Decides without a search whether a register with unique writes is linearizable (Gibbons and Korach 1997, 4.1).

A write and the reads of its value are neighbours in every legal order. Their zone lies between the earliest of their
ends and the latest of their beginnings. If that end comes first, the zone is forward: the register has the value all
through it. Otherwise it is backward: the register has the value at some moment in it. The history is linearizable if
and only if no read ends before its write begins, no two forward zones overlap, and no backward zone lies inside a
forward one. That takes time n log n, however many operations overlap.
"""

from bisect import bisect_left
from itertools import pairwise

from playground.checks.histories.history import Operation
from playground.checks.model import NEVER, Atom, atom


def has_unique_writes(operations: list[Operation], initial: Atom) -> bool:
    """Whether there are only gets and puts, and each value tells which put wrote it."""
    if any(operation.f not in ("get", "put") for operation in operations):
        return False
    written = [
        atom(operation.argument) for operation in operations if operation.f == "put" and operation.outcome != "fail"
    ]
    return len({initial, *written}) > len(written)


def first_illegal(operations: list[Operation], initial: Atom) -> int | None:
    """The position of the completion with which the history stops being linearizable; None if it never does."""
    if _is_legal(operations, initial, NEVER):
        return None
    ends = sorted(
        operation.ended or 0 for operation in operations if operation.f == "get" and operation.outcome == "ok"
    )
    return ends[bisect_left(ends, True, key=lambda end: not _is_legal(operations, initial, end))]


def _is_legal(operations: list[Operation], initial: Atom, until: int) -> bool:
    """Whether the history is linearizable without the gets that end after `until`."""
    zones = {initial: [-1, -1, -1]}  # By value: the write's beginning, the earliest end, the latest beginning.
    for operation in operations:
        if operation.f == "put" and operation.outcome != "fail":
            zones[atom(operation.argument)] = [
                operation.began,
                (operation.ended or 0) if operation.outcome == "ok" else NEVER,
                operation.began,
            ]
    for operation in operations:
        if operation.f == "get" and operation.outcome == "ok" and (ended := operation.ended or 0) <= until:
            zone = zones.get(atom(operation.result))
            if zone is None or ended < zone[0]:
                return False
            zone[1] = min(zone[1], ended)
            zone[2] = max(zone[2], operation.began)
    forward = sorted((end, beginning) for _, end, beginning in zones.values() if end < beginning)
    if any(later[0] < earlier[1] for earlier, later in pairwise(forward)):
        return False
    for _, end, beginning in zones.values():
        if beginning < end and (place := bisect_left(forward, (beginning,))) and end < forward[place - 1][1]:
            return False
    return True
