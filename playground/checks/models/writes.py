"""What it means if the `ok` of a write has another value than its invocation.

Knossos believes the completion, and other tools the invocation. A value of another kind is the store's answer, such as
"OK" or a version, unless reads return it: then it is what the store keeps. With a value of the same kind, nobody can
tell which was written.
"""

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.histories.history import Argument, Compound, Operation
from playground.checks.histories.values import BadLine, plain, shown

WRITES = frozenset(("put", "cas", "append", "add", "enqueue"))


def _kind(value: Argument) -> str:
    if isinstance(value, tuple | Compound):
        return "[" if isinstance(value, tuple) else value.text[0]
    return "number" if type(value) in (int, float) else type(value).__name__


def _contradicts(write: Operation) -> bool:
    asked = plain(write.argument)
    answer = plain(write.result)
    if isinstance(asked, dict) and isinstance(answer, dict):
        return any(answer.get(name, value) != value for name, value in asked.items())
    return _kind(write.argument) == _kind(write.result) and str(answer).lower() != "ok"


def settle_results(operations: list[Operation], ignore: bool) -> list[str]:
    """Decide in place what each write wrote. Returns notes. Raises BadLine, unless the results are to be ignored."""
    places = [
        place
        for place, operation in enumerate(operations)
        if operation.result is not None and operation.f in WRITES and operation.result != operation.argument
    ]
    if not places or ignore:
        return []
    read = {
        operation.result for operation in operations if operation.f == "get" and isinstance(operation.result, Compound)
    }
    read -= {operation.argument for operation in operations if isinstance(operation.argument, Compound)}
    is_kept = any(operations[place].f == "put" and operations[place].result in read for place in places)
    for place in places:
        write = operations[place]
        if _contradicts(write):
            asked = shown(plain(write.argument))
            answer = shown(plain(write.result))
            values = f"{answer}, but its invocation in line {write.began} has {asked}"
            raise BadLine(
                write.ended or 0, f"this {write.f} ends with {values}; --ignore-write-results takes the latter"
            )
        if is_kept and write.f == "put":
            operations[place] = replace(write, argument=write.result, result=None)
    which = "completion counts, because reads return it" if is_kept else "invocation counts"
    where = f"{counted(len(places), 'write')}, first in line {operations[places[0]].ended}"
    return [f"The completion has another value than the invocation in {where}; the {which}."]
