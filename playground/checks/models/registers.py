"""Models of registers: single ones, and several that transactions read and write together."""

from collections.abc import Hashable, Iterable, Iterator
from itertools import islice
from typing import Any

import msgspec
from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.drawing import abbreviate, proof_of
from playground.checks.histories.edn import key_text
from playground.checks.histories.history import Operation
from playground.checks.histories.values import NO_KEY, BadLine, as_value, plain, shown
from playground.checks.history_result import Guess, HistoryResult, Terms, from_proofs
from playground.checks.linearizability import check_linearizable
from playground.checks.model import IMPOSSIBLE, NEVER, Atom, arguments, changes, element, end_of, expected, observes
from playground.checks.objects import UNDECIDED, Specification, linearizable, start_of
from playground.checks.transactions.analysis import READS, WRITES, altered_steps, steps_of
from playground.checks.transactions.levels import STRICT, forbidden, level_named
from playground.checks.transactions.rw_register import analyse_registers
from playground.io import as_argument

BLANKS = (0, "")
"""What registers start with in the tests of Knossos and of Porcupine. Their files do not say so."""
LARGEST_GROUP = 20
"""The most transactions that are taken out of a proof together."""
NIL_IGNORED = "A read of null is taken for a read whose result is unknown, as in Knossos."

Access = tuple[Operation, bool, Atom, Atom]
"""An operation, whether it writes or reads, the key and the value."""


def _blank(accesses: Iterable[Access]) -> tuple[Atom, int] | None:
    """The blank that the registers seem to start with, and the line that shows it.

    Null is never read, and the blank is read before a write has completed or one of it has begun.
    """
    changed: dict[Atom, int] = {}
    written: dict[tuple[Atom, Atom], int] = {}
    early = []
    for operation, writes, key, value in accesses:
        if writes:
            changed[key] = min(changed.get(key, NEVER), end_of(operation))
            if value in BLANKS:
                written.setdefault((key, value), operation.began)
        elif value is None:
            return None
        elif value in BLANKS and operation.began < changed.get(key, NEVER):
            early.append((operation, key, value))
    found = (
        (value, end_of(operation))
        for operation, key, value in early
        if end_of(operation) < written.get((key, value), NEVER)
    )
    return next(found, None)


def _initial(accesses: Iterable[Access], terms: Terms) -> tuple[Any, list[str], Guess | None]:
    """What the registers start with, notes, and the guess if it is one. Without that, the history is illegal."""
    if terms.initial is not msgspec.UNSET:
        return terms.initial, [], None
    if (blank := _blank(accesses)) is None:
        return None, [], None
    value = abbreviate(blank[0])
    reason = f"line {blank[1]} finds it before it is written"
    if not terms.is_from_jepsen:
        return (
            None,
            [f"The initial value is null. If it is {value}, use --initial {as_argument(value)}: {reason}."],
            None,
        )
    guess = Guess(f"the initial value is {value}", False, "--initial states it")
    return blank[0], [f"The initial value is taken to be {value}, because {reason}."], guess


def _accesses(operations: list[Operation]) -> Iterator[Access]:
    for operation in operations:
        if operation.outcome == "ok" and observes(operation):
            yield operation, False, operation.key, expected(operation)
        if changes(operation):
            yield operation, True, operation.key, arguments(operation)[1]


def _ignores_nil(accesses: Iterable[Access], terms: Terms) -> bool:
    """Knossos' tests start with 0 and still read nil. In such a file, nil cannot be meant as a value."""
    if terms.ignore_nil_reads or not terms.is_from_jepsen or terms.initial != 0:
        return terms.ignore_nil_reads
    return {writes for _, writes, _, value in accesses if value is None} == {False}


def check_registers(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The models kv, register, cas-register and append."""
    for place, operation in enumerate(operations):
        if operation.f == "cas" and not isinstance(operation.argument, tuple):
            raise BadLine(operation.began, f'a cas needs "value": [old, new], not {shown(plain(operation.argument))}')
        if operation.f == "append" and not isinstance(operation.argument, str):
            raise BadLine(
                operation.began, f'an append needs a string as "value", not {shown(plain(operation.argument))}'
            )
        if operation.f == "delete":
            operations[place] = replace(operation, f="put", argument=None, result=None)
    if not terms.doubts_refusals or not any(operation.outcome == "refused" for operation in operations):
        return _check_keys(operations, terms)
    result = _check_keys(
        [
            replace(operation, outcome="fail") if operation.outcome == "refused" else operation
            for operation in operations
        ],
        terms,
    )
    if result.holds and _check_keys(operations, replace(terms, explain=False)).holds is False:
        advice = "Knossos reads a failed cas so, while in Porcupine it has found another value"
        result.guess = Guess("a cas that failed says nothing about the value", False, advice)
    return result


def _check_keys(operations: list[Operation], terms: Terms) -> HistoryResult:
    if ignores_nil := _ignores_nil(_accesses(operations), terms):
        operations = [operation for operation in operations if operation.f != "get" or operation.result is not None]
    initial, notes, guess = _initial(_accesses(operations), terms)
    if ignores_nil and not terms.ignore_nil_reads:
        guess = Guess("reads of null are ignored", False, "--ignore-nil-reads states that")
    found = check_linearizable(operations, terms.expired, terms.steps, terms.explain, element(initial), terms.fail_fast)
    counterexample = found.witness
    if ignores_nil:
        notes.append(NIL_IGNORED)
    elif (
        terms.is_from_jepsen
        and counterexample
        and counterexample.last.f == "get"
        and counterexample.last.result is None
    ):
        notes.append("Knossos accepts a read of nil at any time; --ignore-nil-reads does the same.")
    if len(found.wrong) > 1:
        notes.append(f"{counted(len(found.wrong), 'key')} are not linearizable; the earliest violation is shown.")
    if found.holds is None:
        named = [abbreviate(key) for key in found.undecided[:5] if key != NO_KEY]
        notes += [f"Undecided keys: {', '.join(named)}.", UNDECIDED] if named else [UNDECIDED]
    facts: dict[str, Any] = {"not_linearizable": found.wrong, "undecided": found.undecided}
    if counterexample:
        possible = [msgspec.Raw(value.encode()) for value in counterexample.possible]
        facts["witness"] = {"possible": possible, "prefix": counterexample.prefix, "minimal": counterexample.minimal}
    result = HistoryResult(found.holds, [proof_of(counterexample)] if counterexample else [], notes, facts)
    if (
        result.holds
        and ignores_nil
        and not any(operation.outcome != "info" and observes(operation) for operation in operations)
    ):
        return replace(result, holds=None, vacuous="no read returned a value")
    return replace(result, guess=guess if result.holds else None)


class _Registers(Specification):
    """A state has one value for each key; `...` is any value."""

    name = "copy of the registers"

    def __init__(self, keys: Iterable[Atom], initial: Any, ignore_nil_reads: bool) -> None:
        self.places = {key: place for place, key in enumerate(dict.fromkeys(keys))}
        by_key = isinstance(initial, dict)
        self.initial = tuple(element(initial.get(key_text(plain(key))) if by_key else initial) for key in self.places)
        self.unknown = (...,) * len(self.places)
        self._ignore_nil_reads = ignore_nil_reads

    def call(self, operation: Operation) -> tuple[tuple[bool, int, Atom], ...]:
        return tuple(
            (writes, self.places[key], element(value))
            for writes, key, value in steps_of(operation, WRITES)
            if writes or value is not None or not self._ignore_nil_reads
        )

    def after(self, state: Any, call: Any) -> Hashable:
        for writes, place, value in call:
            if writes or state[place] is ...:
                state = (*state[:place], value, *state[place + 1 :])
            elif state[place] != value:
                return IMPOSSIBLE
        return tuple(state)

    def only_reads(self, call: Any) -> bool:
        return not any(writes for writes, _, _ in call)

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        """Each transaction with all that may have read its writes, and theirs in turn, unless these are many."""
        calls = [self.call(operation) for operation in operations]
        readers: dict[tuple[int, Atom], list[int]] = {}
        for number, call in enumerate(calls):
            for writes, place, value in call:
                known = readers.setdefault((place, value), [])
                if not writes and known[-1:] != [number]:
                    known.append(number)
        groups = [[number] for number in range(len(calls))]
        for group in groups:
            for number in islice(group, LARGEST_GROUP):
                found = (readers[place, value] for writes, place, value in calls[number] if writes)
                later = (
                    (other for other in reversed(indexes) if end_of(operations[other]) > start_of(operations[number]))
                    for indexes in found
                )
                onlookers = {other for indexes in later for other in islice(indexes, LARGEST_GROUP + 1)}
                group += sorted(onlookers - set(group)) if len(group) <= LARGEST_GROUP else ()
        return [[operations[number] for number in group] for group in groups if len(group) <= LARGEST_GROUP]

    def lesser(self, operation: Operation) -> Iterator[Operation]:
        """The transaction without one of its reads, so that the proof need not show where that value came from."""
        steps = plain(operation.result) if operation.outcome == "ok" else []
        for place, step in enumerate(steps):
            if step[0] in READS:
                rest = as_value(steps[:place] + steps[place + 1 :])
                yield replace(operation, argument=rest, result=rest)

    def describe(self, state: Any) -> str:
        known = [
            f"{abbreviate(key)}: {abbreviate(state[place])}"
            for key, place in self.places.items()
            if state[place] is not ...
        ]
        return f"{{{', '.join(known)}}}" if 0 < len(known) <= 6 else ""


def check_multi_register(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model multi-register. Values may be written any number of times."""
    done = [operation for operation in operations if operation.outcome != "fail"]
    accesses = [
        (operation, writes, key, element(value))
        for operation in done
        for writes, key, value in steps_of(operation, WRITES)
    ]
    if not (altered := from_proofs(altered_steps(done))).holds:
        return altered
    initial, notes, guess = _initial(accesses, terms)
    asked = [key for operation in done for _, key, _ in steps_of(replace(operation, outcome="info"), WRITES)]
    registers = _Registers([key for _, _, key, _ in accesses] + asked, initial, terms.ignore_nil_reads)
    # A transaction with an unknown end whose writes nobody read may as well have done nothing.
    read = {(key, value) for _, writes, key, value in accesses if not writes}
    seen = {operation.began for operation, writes, key, value in accesses if writes and (key, value) in read}
    result = linearizable(
        registers, [operation for operation in done if operation.outcome == "ok" or operation.began in seen], terms
    )
    notes += [NIL_IGNORED] if terms.ignore_nil_reads else []
    return replace(
        result, notes=notes + result.notes, keys=len(registers.places), guess=guess if result.holds else None
    )


def check_rw_register(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model rw-register. A history passes if an order of versions is found that explains it."""
    result, reads_are_traced = analyse_registers(operations, terms)
    level = level_named(terms.consistency)
    if not result.holds or reads_are_traced or "G-single" not in forbidden(level):
        return result
    steps = terms.steps or 100_000 + 20 * len(operations)
    as_a_whole = check_multi_register(operations, replace(terms, initial=None, steps=steps))
    if as_a_whole.holds:
        return result
    if as_a_whole.holds is False and level == STRICT:
        return replace(as_a_whole, verdict=f"Not {level}", facts={"consistency": level})
    result.notes.append("No violation was found, but null is written, so some reads do not tell which write they saw.")
    return replace(result, holds=None)
