"""What a history looks like: its model, the names of its operations, and which reads are the final ones."""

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
    fs = {operation.f for operation in operations}
    if fs & {"send", "poll", *logs.OWN_SENDS}:
        return "kafka"
    if "transfer" in fs or _is_a_bank(operations):
        return "bank"
    if _is_a_long_fork(operations):
        return "long-fork"
    if "txn" in fs or (fs <= set(SYNONYMS[-1]) and operations and all(map(_is_transaction, operations))):
        return _of_transactions(operations)
    if fs & {"acquire", "lock"}:
        tokens = [
            operation.result
            for operation in operations
            if operation.f in ("acquire", "lock") and operation.outcome == "ok"
        ]
        asked = any(operation.argument is not None for operation in operations if operation.f in ("acquire", "lock"))
        return "fencing-lock" if tokens and not asked and all(type(token) is int for token in tokens) else "mutex"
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
    for operation in operations:
        for step in listed_steps(operation.argument):
            if step[0] in ("send", "poll"):
                return "kafka"
            if step[0] == "append":
                return "list-append"
            if step[0] == "write" or repr((operation.key, step)) in written:
                return "multi-register"
            if step[0] == "w" and operation.outcome != "fail":
                written.add(repr((operation.key, step)))
    has_lists = not written and any(
        isinstance(step[-1], list) for operation in operations for step in listed_steps(operation.result)
    )
    return "list-append" if has_lists else "rw-register"


def _of_adds(operations: list[Operation]) -> str:
    reads = [operation for operation in operations if operation.result is not None and own_name(operation.f, ("read",))]
    if not reads:
        return "set-full" if len({operation.argument for operation in operations}) == len(operations) else "counter"
    if isinstance(reads[0].result, Compound):
        return "set-full"
    return "pn-counter" if any(FINAL in read.details for read in reads) else "counter"


def _is_a_bank(operations: list[Operation]) -> bool:
    """Whether there is nothing but reads, and these return balances."""
    if not all(operation.f == "read" for operation in operations):
        return False
    found = [plain(operation.result) for operation in operations if operation.outcome == "ok"]
    return bool(found) and all(
        isinstance(balances, dict)
        and balances
        and all(isinstance(balance, int | float) for balance in balances.values())
        for balances in found
    )


def _is_a_long_fork(operations: list[Operation]) -> bool:
    """Whether each read has several keys and nothing else, and each write is a single 1."""
    for operation in operations:
        steps = listed_steps(operation.argument)
        is_read = operation.f == "read" and len(steps) > 1 and all(step[0] == "r" for step in steps)
        if not is_read and not (operation.f == "write" and [step[::2] for step in steps] == [["w", 1]]):
            return False
    return any(operation.f == "read" for operation in operations)


def mark_final_reads(operations: list[Operation]) -> int:
    """Mark in place the reads with which Maelstrom ends a test, one for each client. Returns their number.

    They are recognised by being the last operations of all processes that have not crashed.
    """
    finals: dict[object, int] = {}
    for place in reversed(range(len(operations))):
        if operations[place].f != "read" or operations[place].process in finals:
            break
        finals[operations[place].process] = place
    last = {operation.process: operation for operation in operations}
    if any(process not in finals and operation.outcome != "info" for process, operation in last.items()):
        return 0
    for place in finals.values():
        operations[place] = replace(operations[place], details=(*operations[place].details, FINAL))
    return len(finals)
