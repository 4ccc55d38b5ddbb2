"""What a history looks like: its model, the names of its operations, and which reads are the final ones."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from playground.checks.histories.history import Compound, Operation
from playground.checks.histories.reader import FINAL
from playground.checks.histories.values import plain
from playground.checks.models import logs
from playground.checks.models.siblings import looks_like_siblings

SYNONYMS = (
    ("get", "read", "r", "final-read"),
    ("put", "write", "w", "set"),
    ("add", "broadcast", "inc", "incr", "increment"),
    ("acquire", "lock"),
    ("release", "unlock"),
    ("txn", "read", "write", "append", "r", "w"),
)
"""Names of operations that stand for whichever of them a model knows."""


def own_name(f: str, known: tuple[str, ...]) -> str | None:
    """What a model calls an operation; None if it has no such operation."""
    groups = SYNONYMS[-1:] if known == ("txn",) else SYNONYMS[:-1]
    return next((name for group in ((f,), *groups) if f in group for name in group if name in known), None)


def guess(operations: list[Operation]) -> str:
    """The model that a history looks like."""
    fs = {each.f for each in operations}
    if fs & {"send", "poll", *logs.OWN_SENDS}:
        return "kafka"
    if "transfer" in fs or _is_a_bank(operations):
        return "bank"
    if _is_a_long_fork(operations):
        return "long-fork"
    if "txn" in fs or (fs <= set(SYNONYMS[-1]) and operations and all(map(_is_transaction, operations))):
        return _of_transactions(operations)
    if fs & {"acquire", "lock"}:
        tokens = [each.result for each in operations if each.f in ("acquire", "lock") and each.outcome == "ok"]
        asked = any(each.argument is not None for each in operations if each.f in ("acquire", "lock"))
        return "fencing-lock" if tokens and not asked and all(type(each) is int for each in tokens) else "mutex"
    for f, name in (
        ("broadcast", "broadcast"),
        ("generate", "unique-ids"),
        ("echo", "echo"),
        ("enqueue", "queue"),
        ("dequeue", "queue"),
        ("release", "mutex"),
    ):
        if f in fs:
            return name
    if any(own_name(f, ("add",)) for f in fs):
        return _of_adds(operations)
    if fs & {"read", "write"} and fs <= {"read", "write", "cas"}:
        return "cas-register" if "cas" in fs else "register"
    return "siblings" if looks_like_siblings(operations) else "kv"


def listed_steps(value: Any) -> list[list[Any]]:
    """The steps in the argument or result of a transaction, without what cannot be one."""
    found = plain(value)
    return [step for step in found if isinstance(step, list) and step] if isinstance(found, list) else []


def _is_transaction(operation: Operation) -> bool:
    """Some of Jepsen's workloads call a transaction `read` or `write`, after its steps."""
    return any(len(step) == 3 and step[0] in SYNONYMS[-1] for step in listed_steps(operation.argument))


def _of_transactions(operations: list[Operation]) -> str:
    written: set[str] = set()
    for each in operations:
        for step in listed_steps(each.argument):
            if step[0] in ("send", "poll"):
                return "kafka"
            if step[0] == "append":
                return "list-append"
            if step[0] == "write" or repr((each.key, step)) in written:
                return "multi-register"
            if step[0] == "w" and each.outcome != "fail":
                written.add(repr((each.key, step)))
    has_lists = not written and any(
        isinstance(step[-1], list) for each in operations for step in listed_steps(each.result)
    )
    return "list-append" if has_lists else "rw-register"


def _of_adds(operations: list[Operation]) -> str:
    reads = [each for each in operations if each.result is not None and own_name(each.f, ("read",))]
    if not reads:
        return "set-full" if len({each.argument for each in operations}) == len(operations) else "counter"
    if isinstance(reads[0].result, Compound):
        return "set-full"
    return "pn-counter" if any(FINAL in each.details for each in reads) else "counter"


def _is_a_bank(operations: list[Operation]) -> bool:
    """Whether there is nothing but reads, and these return balances."""
    if not all(each.f == "read" for each in operations):
        return False
    found = [plain(each.result) for each in operations if each.outcome == "ok"]
    return bool(found) and all(
        isinstance(each, dict) and each and all(isinstance(balance, int | float) for balance in each.values())
        for each in found
    )


def _is_a_long_fork(operations: list[Operation]) -> bool:
    """Whether each read has several keys and nothing else, and each write is a single 1."""
    for each in operations:
        steps = listed_steps(each.argument)
        is_read = each.f == "read" and len(steps) > 1 and all(step[0] == "r" for step in steps)
        if not is_read and not (each.f == "write" and [step[::2] for step in steps] == [["w", 1]]):
            return False
    return any(each.f == "read" for each in operations)


def mark_final_reads(operations: list[Operation]) -> int:
    """Mark in place the reads with which Maelstrom ends a test, one for each client. Returns their number.

    They are recognised by being the last operations of all processes that have not crashed.
    """
    finals: dict[object, int] = {}
    for place in reversed(range(len(operations))):
        if operations[place].f != "read" or operations[place].process in finals:
            break
        finals[operations[place].process] = place
    last = {each.process: each for each in operations}
    if any(process not in finals and each.outcome != "info" for process, each in last.items()):
        return 0
    for place in finals.values():
        operations[place] = replace(operations[place], details=(*operations[place].details, FINAL))
    return len(finals)
