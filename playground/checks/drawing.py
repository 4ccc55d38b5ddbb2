"""Draws a violation for the terminal: the operations as bars over time, and why they cannot be ordered."""

from typing import Any

from algorithms.machine import Record, counted
from playground.checks.counterexample import Counterexample
from playground.checks.histories.history import Operation, Value, VerbatimOperation
from playground.checks.histories.values import NO_KEY, plain
from playground.checks.model import NEVER, element, end_of, value_text
from playground.io import brief

COLUMNS = 60
"""Width of the bars."""
MOST_ROWS = 40
"""Of a longer proof, the first and the last operations are drawn."""
LONGEST = 70
"""Characters of a transaction in words."""
WITH_STEPS = ("txn", "send", "poll")
WITH_RESULTS = ("get", "read", "dequeue", "drain", "generate")
MAY_HAVE_RESULTS = ("acquire", "echo", "produce", "transact")


class Proof(Record, frozen=True):
    """A few operations that show an anomaly, by invocation. `culprit` is the one that cannot be placed.

    `cycle` has transactions that must each come before the next, with the kind of that dependency.
    """

    anomaly: str
    sentence: str
    operations: tuple[Operation, ...]
    culprit: Operation
    reasons: tuple[str, ...] = ()
    cycle: tuple[tuple[Operation, str], ...] = ()

    @classmethod
    def of(cls, anomaly: str, clause: str, *operations: Operation) -> Proof:
        """The proof from the culprit and the other operations, in any order and with repetitions."""
        by_position = {operation.began: operation for operation in operations}
        return cls(
            anomaly, f"{anomaly}: {clause}.", tuple(by_position[at] for at in sorted(by_position)), operations[0]
        )


def describe_operation(operation: Operation) -> str:
    """The operation in a few words, followed by an arrow and its result."""
    argument = operation.argument
    if type(operation) is VerbatimOperation:
        done = brief(operation.f) + ("" if argument is None else f" {abbreviate(element(plain(argument)))}")
        return done + (f" -> {abbreviate(operation.result)}" if operation.outcome == "ok" else _outcome(operation))
    match operation.f:
        case "cas" if isinstance(argument, tuple):
            done = f"cas {abbreviate(argument[0])} to {abbreviate(argument[1])}"
        case f if f in WITH_STEPS and isinstance(steps := plain(operation.result or argument), list):
            done = _clipped(", ".join(map(_step, steps)), LONGEST)
        case f if f in WITH_RESULTS or f == "delete" or (argument is None and f != "put"):
            done = f
        case f:
            done = f"{f} {'' if isinstance(argument, tuple) else abbreviate(argument)}"
    return done + _outcome(operation)


def _step(step: Any) -> str:
    """A step of a transaction as the literature writes it: `r(x, 1)`."""
    if not isinstance(step, list) or not step:
        return abbreviate(element(step))
    parts = [part if isinstance(part, str) and part.isalnum() else abbreviate(element(part)) for part in step[:2]]
    return f"{parts[0]}({', '.join((*parts[1:], *(abbreviate(element(part)) for part in step[2:])))})"


def _outcome(operation: Operation) -> str:
    if operation.outcome == "ok":
        answers = operation.f in WITH_RESULTS or (operation.f in MAY_HAVE_RESULTS and operation.result is not None)
        return f" -> {abbreviate(operation.result)}" if answers else ""
    return {"refused": " -> refused", "info": " -> ?"}.get(operation.outcome, " -> failed")


def label(operation: Operation, with_key: bool) -> str:
    """The operation's words in a drawing. A transaction is named after the line on which it begins."""
    name = f"T{operation.began}: " if operation.f == "txn" else ""
    return f"{name}{f'{abbreviate(operation.key)}: ' if with_key else ''}{describe_operation(operation)}"


def span(operation: Operation) -> str:
    """The lines on which the operation begins and ends."""
    return f"{operation.began}-{operation.ended if _known(operation) else '?'}"


def abbreviate(value: Value) -> str:
    """The value as JSON, without its middle if it is long."""
    return _clipped(value_text(value))


def _clipped(text: str, longest: int = 32) -> str:
    half = longest // 2 - 2
    return text if len(text) <= longest else f"{text[:half]}...{text[-half:]}"


def these(count: int) -> str:
    """`this operation`, `these 2 operations`."""
    return f"these {count} operations" if count > 1 else "this operation"


def draw(counterexample: Counterexample) -> str:
    """The drawing of a register that is not linearizable, and its explanation."""
    return proof_text(proof_of(counterexample))


def proof_of(counterexample: Counterexample) -> Proof:
    subject = "The register" if counterexample.key == NO_KEY else f"Key {value_text(counterexample.key)}"
    which = these(len(counterexample.operations))
    sentence = f"{subject} is not linearizable: with a single copy of it, no order of {which} is possible."
    return Proof(
        "not-linearizable", sentence, counterexample.operations, counterexample.last, tuple(_reasons(counterexample))
    )


def proof_text(proof: Proof) -> str:
    """The sentence, the operations as bars, the cycle if there is one, and the reasons."""
    parts = [proof.sentence], _bars(proof), _cycle(proof), [f"  {reason}" for reason in proof.reasons]
    return "\n\n".join("\n".join(lines) for lines in parts if lines)


def _cycle(proof: Proof) -> list[str]:
    if not proof.cycle:
        return []
    chain = "> ".join(f"T{operation.began} ──{kind}──" for operation, kind in proof.cycle)
    return [f"  ┌─> {chain}┐", f"  └{'─' * (len(chain) + 3)}┘"]


def _bars(proof: Proof) -> list[str]:
    half = MOST_ROWS // 2
    count = len(proof.operations)
    operations = [
        operation
        for at, operation in enumerate(proof.operations)
        if not half <= at < count - half or operation == proof.culprit
    ]
    several = len({operation.key for operation in operations}) > 1
    names = [value_text(operation.process) for operation in operations]
    calls = [label(operation, several) for operation in operations]
    widest = max(7, *map(len, names))
    longest = max(map(len, calls))
    ticks = {at: rank for rank, at in enumerate(sorted({at for operation in operations for at in _ends(operation)}))}
    width = max(1, min(4, (min(COLUMNS, 80 - longest) - 1) // max(1, len(ticks) - 1)))
    where = [span(operation) for operation in operations]
    place = max(len("lines"), *map(len, where))
    lines = [f"  {'lines':<{place}}  {'process':<{widest}}  operation"]
    for index, operation in enumerate(operations):
        bar = _bar(operation, ticks, width)
        mark = f"  <- cannot be placed{_answered(operation)}" if operation == proof.culprit else ""
        lines.append(f"  {where[index]:<{place}}  {names[index]:<{widest}}  {calls[index]:<{longest}}  {bar}{mark}")
    if count > len(operations):
        lines.insert(half + 1, f"  ... {count - len(operations):,} more; --json and --html have them all")
    return lines


def _answered(operation: Operation) -> str:
    """Which server gave the answer, if the history knows it."""
    node = dict(operation.details).get("node")
    return f"; {node} responded" if node else ""


def _known(operation: Operation) -> bool:
    return end_of(operation) != NEVER


def _ends(operation: Operation) -> tuple[int, ...]:
    return (operation.began, operation.ended or 0) if _known(operation) else (operation.began,)


def _bar(operation: Operation, ticks: dict[int, int], width: int) -> str:
    start = ticks[operation.began] * width
    if not _known(operation):
        return " " * start + "├" + "─" * max(1, (len(ticks) - 1) * width - start) + "┄"
    end = ticks[operation.ended or 0] * width
    return " " * start + "├" + "─" * (end - start - 1) + "┤"


def _reasons(counterexample: Counterexample) -> list[str]:
    last = counterexample.last
    key = "the register" if counterexample.key == NO_KEY else value_text(counterexample.key)
    possible = (
        f"must have held {format_alternatives(counterexample.possible)}"
        if counterexample.possible
        else "had no possible value"
    )
    alone = "this operation" if len(counterexample.operations) == 1 else "these operations"
    lines = [f"According to {alone} alone, {key} {possible} during the {brief(last.f)} of line {last.began}."]
    if counterexample.spoils_others:
        lines = [f"Whenever the cas of line {last.began} took effect, another of these operations is impossible."]
    if counterexample.since:
        lines.append(f"The put of line {counterexample.since} overwrote all that had ended before it.")
    shortest = (
        "None of these operations can be left out."
        if counterexample.minimal
        else "The search for a shorter proof was cut short."
    )
    lines.append(
        f"Up to line {counterexample.ends - 1} the history of {key} is linearizable; with line {counterexample.ends} "
        f"({counted(counterexample.prefix, 'operation')}) it is not. {shortest}"
    )
    return lines


def format_alternatives(values: tuple[str, ...]) -> str:
    """`1, 2 or 3`. Long values and long lists are cut."""
    *most, last = map(_clipped, values[:8])
    if len(values) > 8:
        last = f"{last} or one of {len(values) - 8} others"
        return ", ".join((*most, last))
    return f"{', '.join(most)} or {last}" if most else last
