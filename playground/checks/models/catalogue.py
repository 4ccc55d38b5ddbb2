"""The table of models, and how one is applied.

Histories of users' own nodes are checked as during the run. In their `kafka` histories, a poll's `offsets` say where it
starts. In a `lock` history, the processes `c1/0` and `c1/1` are both the client `c1`, which may acquire or release the
lock twice in a row.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, cast

import msgspec
from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.drawing import WITH_STEPS, abbreviate
from playground.checks.histories.edn import key_text
from playground.checks.histories.events import Remarks, event
from playground.checks.histories.history import Key, Operation, Value
from playground.checks.histories.reader import WRITES, has_keys_in_values, paired, take_keys_from_values
from playground.checks.histories.values import NO_KEY, BadLine, as_value, shown
from playground.checks.history_result import Guess, HistoryResult, OutOfTime, Terms
from playground.checks.holds import WORST_FIRST, Holds
from playground.checks.models import kafka
from playground.checks.models.bank import check_bank
from playground.checks.models.counters import check_counter
from playground.checks.models.guessing import guess, listed_steps, mark_final_reads, own_name
from playground.checks.models.locks import FencedLock, Mutex, check_fenced_lock
from playground.checks.models.long_fork import check_long_fork
from playground.checks.models.queues import check_fifo_queue, check_queue
from playground.checks.models.registers import check_multi_register, check_registers, check_rw_register
from playground.checks.models.sessions import check_sessions
from playground.checks.models.sets import check_echo, check_ids, check_set
from playground.checks.models.siblings import check_siblings
from playground.checks.models.writes import settle_results
from playground.checks.objects import linearizable
from playground.checks.transactions.analysis import READS
from playground.checks.transactions.list_append import check_lists
from playground.checks.transactions.rw_register import ASSUMPTIONS
from playground.io import BadInput, nearest

if TYPE_CHECKING:
    from playground.checks.models.own import OwnModel

LINEARIZABLE = ("Linearizable", "Not linearizable")


class Model(msgspec.Struct, frozen=True):
    """A way to check histories. `operations` are the `f`s that it knows, and `options` the `Terms` that it heeds."""

    check: Callable[[list[Operation], Terms], HistoryResult]
    operations: tuple[str, ...]
    verdicts: tuple[str, str] = ("Valid", "Not valid")
    options: tuple[str, ...] = ()
    by_key: bool = True
    """Whether `check` gets the operations of one key at a time."""


def _registers(*more: str) -> Model:
    return Model(check_registers, ("get", "put", *more), LINEARIZABLE, ("initial", "ignore_nil_reads"), by_key=False)


MODELS = {
    "kv": _registers("cas", "append", "delete"),
    "register": _registers(),
    "cas-register": _registers("cas"),
    "append": _registers("append"),
    "multi-register": Model(check_multi_register, ("txn",), LINEARIZABLE, ("initial", "ignore_nil_reads")),
    "siblings": Model(check_siblings, ("get", "put", "delete"), ("Fresh", "Stale")),
    "session": Model(check_sessions, ("get", "put"), options=("initial",), by_key=False),
    "list-append": Model(check_lists, ("txn",), options=("consistency",)),
    "rw-register": Model(check_rw_register, ("txn",), options=("consistency", "assume")),
    "set": Model(check_set, ("add", "read")),
    "set-full": Model(partial(check_set, full=True, may_repeat=False), ("add", "read"), options=("consistency",)),
    "broadcast": Model(partial(check_set, full=True), ("add", "read"), options=("consistency",)),
    "counter": Model(check_counter, ("add", "read"), options=("initial",)),
    "pn-counter": Model(partial(check_counter, eventual=True), ("add", "read"), options=("initial",)),
    "unique-ids": Model(check_ids, ("generate",)),
    "echo": Model(check_echo, ("echo",)),
    "queue": Model(check_queue, ("enqueue", "dequeue", "drain")),
    "total-queue": Model(partial(check_queue, total=True), ("enqueue", "dequeue", "drain")),
    "fifo-queue": Model(check_fifo_queue, ("enqueue", "dequeue"), LINEARIZABLE),
    "mutex": Model(partial(linearizable, Mutex()), ("acquire", "release"), LINEARIZABLE),
    "fencing-lock": Model(check_fenced_lock, ("acquire", "release", "write"), LINEARIZABLE),
    "fencing-lease": Model(
        partial(linearizable, FencedLock(expires=True)), ("acquire", "release", "write"), LINEARIZABLE
    ),
    "bank": Model(check_bank, ("read", "transfer"), options=("total_amount", "allow_negative_balances")),
    "long-fork": Model(check_long_fork, ("txn",)),
    "kafka": Model(kafka.check_kafka, kafka.OPERATIONS, options=("assume",), by_key=False),
}

OBSERVERS = frozenset(("get", "read", "cas", "dequeue", "drain", "txn"))
"""Operations whose results can be wrong. Of a model that has any, at least one must succeed."""

ALIASES = {
    "cas": "cas-register",
    "lin-kv": "cas-register",
    "txn-list-append": "list-append",
    "txn-rw-register": "rw-register",
    "g-set": "set-full",
    "g-counter": "pn-counter",
    "unordered-queue": "queue",
    "lock": "fencing-lock",
    "fenced-lock": "fencing-lock",
    "session-guarantees": "session",
}
"""Other names of the models, most of them Maelstrom's workloads."""


def check(events: Iterable[Mapping[str, Any]], model: object = None, **terms: Any) -> HistoryResult:
    """Check a history that is given as Jepsen's events: mappings with `process`, `type`, `f` and `value`.

    `model` is the name of a built-in model, or your own: a pair `(init, step)`, an object with these two functions, or
    the path of a Python file. Without one, the operations decide. `terms` are fields of `Terms`, such as `consistency`.
    Raises BadInput if the events are not a history of the model; their numbers, from 1, count as lines.
    """
    as_json = (msgspec.json.decode(msgspec.json.encode(dict(fields))) for fields in events)
    remarks = Remarks()
    own = own_model(model)
    numbered = ((number, event(number, fields, remarks)) for number, fields in enumerate(as_json, 1))
    history = paired("", numbered, None, remarks, verbatim=own is not None)
    if len(history.services) > 1:
        raise BadInput(f"The history contains several services ({', '.join(history.services)}); check one at a time.")
    result = check_operations(
        next(iter(history.services.values()), []), own or cast("str | None", model), Terms(**terms)
    )
    result.notes[:0] = history.notes
    return result


def own_model(given: object) -> OwnModel | None:
    """The user's own model, or None if `given` is None or a name other than that of a Python file. Raises BadInput."""
    if given is None or (isinstance(given, str) and not given.lower().endswith(".py")):
        return None
    from playground.checks.models.own import load_model  # The built-in models start faster without it.

    return load_model(given)


def model_named(name: str) -> str:
    """The model that has this name or alias. Raises BadInput."""
    if name not in MODELS and name not in ALIASES:
        hint = nearest(name, [*MODELS, *ALIASES]) or "."
        raise BadInput(f'Unknown model "{name}"{hint} Valid models: {", ".join(MODELS)}, or your own .py file.')
    return ALIASES.get(name, name)


def check_operations(
    operations: list[Operation], name: str | OwnModel | None, terms: Terms, keys: tuple[str, ...] = ()
) -> HistoryResult:
    """Check operations by a model, or by the one that they look like; with `keys`, only those on these keys.

    The list is changed in place, because a copy of a long history would double the memory. Raises BadInput.
    """
    if not isinstance(name, str | None):
        return _check_by_own(operations, name, terms, keys)
    notes = []
    if has_keys_in_values(operations):
        take_keys_from_values(operations)
        notes.append("Each value is taken for a pair [key, value].")
        if terms.initial is msgspec.UNSET:  # In Jepsen's tests of many keys, and so in Maelstrom's, they start absent.
            terms = replace(terms, is_from_jepsen=False)
    terms = _of_workload(name, terms)
    is_guessed = name is None
    name = guess(operations) if name is None else model_named(name)
    may_have_finals = name in ("broadcast", "pn-counter") or (is_guessed and name == "counter")
    finals = mark_final_reads(operations) if terms.lacks_marks and may_have_finals else 0
    _check_terms(name, MODELS[name], terms)
    notes += _rename(operations, name)
    notes += settle_results(operations, terms.ignore_write_results)
    operations = _on_keys(operations, keys) if keys else operations
    result = _apply(MODELS[name], operations, terms)
    if finals and name == "counter" and result.holds is False:
        name = "pn-counter"
        result = _apply(MODELS["pn-counter"], operations, terms)
        if result.holds:
            result.guess = Guess("only the final reads count, as in Maelstrom", False, "--model states the model")
    if finals and name != "counter":
        notes.append(f"The last read of each client is taken to be final: {finals:,} in all.")
    if result.guess:
        result.notes.append(f"A guess decides the verdict; {result.guess.advice}.")
    result.notes = notes + result.notes
    return _completed(result, name, MODELS[name], operations)


def _check_by_own(operations: list[Operation], own: OwnModel, terms: Terms, keys: tuple[str, ...]) -> HistoryResult:
    """Nothing is renamed or guessed here, because only the model knows what the operations mean."""
    model = Model(own.check, (), LINEARIZABLE, by_key=own.by_key)
    _check_terms(own.name, model, terms)
    if keys and not own.by_key:
        raise BadInput(f"--key needs a model whose keys are independent, and {own.name} does not set by_key = True.")
    operations = _on_keys(operations, keys) if keys else operations
    return _completed(_apply(model, operations, terms), own.name, model, operations)


def _completed(result: HistoryResult, name: str, model: Model, operations: list[Operation]) -> HistoryResult:
    """The model's result, with its headline and the operations that it is about."""
    found = {operation.key for operation in operations}
    count = result.keys if found == {NO_KEY} else len(found)
    size = counted(len(operations), "operation") + (f" on {counted(count, 'key')}" if count else "")
    headline = _headline(result, name, model.verdicts, size)
    return replace(result, model=name, headline=headline, keys=count or len(found), history=operations)


def _of_workload(name: str | None, terms: Terms) -> Terms:
    """The terms with what one of Maelstrom's workloads fixes."""
    if name == "txn-rw-register" and not terms.assume:  # Maelstrom assumes the first, and records every write.
        return replace(terms, assume=("wfr-keys", "complete-history"))
    return replace(terms, initial=None) if name == "lin-kv" and terms.initial is msgspec.UNSET else terms


def _apply(model: Model, operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model's result. A history in which it had nothing to check does not pass."""
    try:
        result = _key_by_key(model, operations, terms) if model.by_key else model.check(operations, terms)
    except OutOfTime:
        return HistoryResult(None, notes=["The time ran out; --time sets another limit."])
    if result.holds is False:
        return result
    done = [operation for operation in operations if operation.outcome in ("ok", "refused")]
    if not done:
        return replace(result, holds=None, guess=None, vacuous="no operation succeeded")
    if model is not MODELS["kafka"] and OBSERVERS & set(model.operations) and not any(map(_observes, done)):
        return replace(result, holds=None, guess=None, vacuous="nothing was read")
    return result


def _observes(operation: Operation) -> bool:
    if operation.f == "txn":
        return any(step[0] in READS for step in listed_steps(operation.result))
    return operation.f in OBSERVERS


def _headline(result: HistoryResult, name: str, verdicts: tuple[str, str], size: str) -> str:
    if result.vacuous:
        return f"Unknown, because {result.vacuous}: {size}, model {name}."
    if result.holds is None:
        return f"Unknown: {size} could not be decided, model {name}."
    verdict = result.verdict or verdicts[not result.holds]
    if result.guess:
        otherwise = "unknown" if result.guess.otherwise is None else verdicts[not result.guess.otherwise].lower()
        verdict += f" if {result.guess.clause} (a guess; {otherwise} without it)"
    return f"{verdict}: {size}, model {name}."


def _check_terms(name: str, model: Model, terms: Terms) -> None:
    for option in ("initial", "ignore_nil_reads", "consistency", "assume", "total_amount", "allow_negative_balances"):
        if getattr(terms, option) != getattr(Terms(), option) and option not in model.options:
            others = ", ".join(other for other, candidate in MODELS.items() if option in candidate.options)
            raise BadInput(f"--{option.replace('_', '-')} does not apply to the model {name}, only to {others}.")
    for assumption in terms.assume:
        known = (kafka.REBALANCES,) if name == "kafka" else tuple(ASSUMPTIONS)
        if assumption not in known:
            raise BadInput(f'Unknown assumption "{assumption}"; valid assumptions for {name}: {", ".join(known)}.')


ON_ZNODES = ("create", "exists", "stat", "ls", "acl", "sync", "multi", "watch", "elect", "join", "guarded")
"""Operations on a path by which a keeper's history is recognised."""
NO_MODEL_OF_ZNODES = (
    'this is a history of znodes, as a keeper writes it, and there is no model for those; "playground run" checks a '
    "keeper while it runs"
)


def _rename(operations: list[Operation], name: str) -> list[str]:
    """Give the operations the model's names for them. Returns a note if any had another. Raises BadLine."""
    known = MODELS[name].operations
    renamed: dict[str, str] = {}
    for place, operation in enumerate(operations):
        if operation.f not in known:
            own = renamed.get(operation.f) or own_name(operation.f, known)
            if own is None and any(op.f in ON_ZNODES and str(op.key).startswith("/") for op in operations):
                raise BadLine(operation.began, f'"f" is {shown(operation.f)}: {NO_MODEL_OF_ZNODES}')
            if own is None:
                raise BadLine(operation.began, _misfit(operation.f, name, guess(operations)))
            renamed[operation.f] = own
            is_echo = (
                own == "txn"
                and operation.f in WRITES
                and operation.outcome == "ok"
                and not listed_steps(operation.result)
            )
            operations[place] = replace(operation, f=own, result=operation.argument if is_echo else operation.result)
    return (
        [f"Operations: {', '.join(f'{f} is taken for {own}' for f, own in sorted(renamed.items()))}."]
        if renamed
        else []
    )


def _misfit(f: str, name: str, likely: str) -> str:
    """Why an operation cannot be checked by the model `name`, in a history that looks like the model `likely`."""
    known = MODELS[name].operations
    hint = f"; this looks like --model {likely}" if own_name(f, MODELS[likely].operations) else nearest(f, known)
    if not hint and not any(own_name(f, candidate.operations) for candidate in MODELS.values()):
        hint = "; no other model has it either"
    return f'"f" is {shown(f)}, but the model {name} has {", ".join(known)}{hint}'


def _on_keys(operations: list[Operation], keys: tuple[str, ...]) -> list[Operation]:
    """The operations on some keys. Of a transaction, the steps on these keys remain."""
    present: dict[str, None] = {}

    def wanted(key: Any) -> bool:
        present[key_text(key)] = None
        return key_text(key) in keys

    def narrowed(value: Any) -> Value:
        steps = []
        for step in listed_steps(value):
            if step[0] == "poll" and isinstance(step[-1], dict):
                steps.append(["poll", {key: records for key, records in step[-1].items() if wanted(key)}])
            elif step[0] == "poll" or not step[1:] or wanted(step[1]):
                steps.append(step)
        return as_value(steps or None)

    kept = []
    for operation in operations:
        if operation.key != NO_KEY or operation.f not in WITH_STEPS:
            kept += [operation] if operation.f in kafka.MOVES or wanted(operation.key) else []
        elif argument := narrowed(operation.argument):
            kept.append(replace(operation, argument=argument, result=narrowed(operation.result)))
    for key in keys:
        if key not in present:
            raise BadInput(f'No operation has the key "{key}"{nearest(key, present) or "."}')
    return kept


def _key_by_key(model: Model, operations: list[Operation], terms: Terms) -> HistoryResult:
    """The result for the first key that fails, or else for one that is undecided, or else for the first."""
    by_key: dict[Key, list[Operation]] = {}
    for operation in operations:
        by_key.setdefault(operation.key, []).append(operation)
    results: dict[Holds, list[tuple[Key, HistoryResult]]] = {holds: [] for holds in WORST_FIRST}
    for key, found in by_key.items():
        try:
            result = model.check(found, replace(terms, explain=False) if results[False] else terms)
        except OutOfTime:
            if not results[False]:
                raise
            break
        results[result.holds].append((key, result))
        if results[False] and terms.fail_fast:
            break
    worst = next(filter(None, results.values()), [(NO_KEY, HistoryResult(True))])
    key, result = next((entry for entry in worst if entry[1].guess), worst[0])
    if key != NO_KEY and not result.holds:
        more = f", the first of {len(worst):,} with this verdict" if worst[1:] else ""
        result.notes.insert(0, f"This concerns key {abbreviate(key)}{more}.")
    return result
