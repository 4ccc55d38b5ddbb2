"""The table of models, which of them a history looks like, and how one is applied."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any

import msgspec
from msgspec.structs import replace

from playground.checks.drawing import WITH_STEPS, counted, short
from playground.checks.models import kafka, logs
from playground.checks.models.counters import judge_counter
from playground.checks.models.locks import FencedLock, Mutex, judge_fenced_lock
from playground.checks.models.queues import judge_fifo_queue, judge_queue
from playground.checks.models.registers import judge_multi_register, judge_registers, judge_rw_register
from playground.checks.models.sessions import judge_sessions
from playground.checks.models.sets import judge_echo, judge_ids, judge_set
from playground.checks.models.siblings import judge_siblings, looks_like_siblings
from playground.checks.objects import linearizable
from playground.checks.ruling import OutOfTime, Ruling, Terms
from playground.checks.transactions.list_append import judge_lists
from playground.checks.transactions.rw_register import ASSUMPTIONS
from playground.errors import BadInput, nearest
from playground.histories.edn import key_text
from playground.histories.formats import BadLine, event, shown
from playground.histories.history import Compound, Key, Operation, Value
from playground.histories.reader import (
    FINAL,
    NO_KEY,
    WRITES,
    as_value,
    has_keys_in_values,
    paired,
    plain,
    take_keys_from_values,
)

LINEARIZABLE = ("Linearizable", "Not linearizable")


class Model(msgspec.Struct, frozen=True):
    """A way to judge histories. `operations` are the `f`s that it knows, and `options` the `Terms` that it heeds."""

    judge: Callable[[list[Operation], Terms], Ruling]
    operations: tuple[str, ...]
    verdicts: tuple[str, str] = ("Valid", "Not valid")
    options: tuple[str, ...] = ()
    by_key: bool = True
    """Whether `judge` gets the operations of one key at a time."""


def _registers(*more: str) -> Model:
    return Model(judge_registers, ("get", "put", *more), LINEARIZABLE, ("initial", "ignore_nil_reads"), by_key=False)


MODELS = {
    "kv": _registers("cas", "append", "delete"),
    "register": _registers(),
    "cas-register": _registers("cas"),
    "append": _registers("append"),
    "multi-register": Model(judge_multi_register, ("txn",), LINEARIZABLE, ("initial", "ignore_nil_reads")),
    "siblings": Model(judge_siblings, ("get", "put", "delete"), ("Fresh", "Stale")),
    "session": Model(judge_sessions, ("get", "put"), options=("initial",), by_key=False),
    "list-append": Model(judge_lists, ("txn",), options=("consistency",)),
    "rw-register": Model(judge_rw_register, ("txn",), options=("consistency", "assume")),
    "set": Model(judge_set, ("add", "read")),
    "set-full": Model(partial(judge_set, full=True, may_repeat=False), ("add", "read"), options=("consistency",)),
    "broadcast": Model(partial(judge_set, full=True), ("add", "read"), options=("consistency",)),
    "counter": Model(judge_counter, ("add", "read"), options=("initial",)),
    "pn-counter": Model(partial(judge_counter, eventual=True), ("add", "read"), options=("initial",)),
    "unique-ids": Model(judge_ids, ("generate",)),
    "echo": Model(judge_echo, ("echo",)),
    "queue": Model(judge_queue, ("enqueue", "dequeue", "drain")),
    "total-queue": Model(partial(judge_queue, total=True), ("enqueue", "dequeue", "drain")),
    "fifo-queue": Model(judge_fifo_queue, ("enqueue", "dequeue"), LINEARIZABLE),
    "mutex": Model(partial(linearizable, Mutex()), ("acquire", "release"), LINEARIZABLE),
    "fencing-lock": Model(judge_fenced_lock, ("acquire", "release", "write"), LINEARIZABLE),
    "fencing-lease": Model(
        partial(linearizable, FencedLock(expires=True)), ("acquire", "release", "write"), LINEARIZABLE
    ),
    "kafka": Model(kafka.judge_kafka, kafka.OPERATIONS, options=("assume",), by_key=False),
}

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

SYNONYMS = (
    ("get", "read", "r", "final-read"),
    ("put", "write", "w", "set"),
    ("add", "broadcast", "inc", "incr", "increment"),
    ("acquire", "lock"),
    ("release", "unlock"),
    ("txn", "read", "write", "append", "r", "w"),
)
"""Names of operations that stand for whichever of them a model knows."""


def check(events: Iterable[Mapping[str, Any]], model: str | None = None, **terms: Any) -> Ruling:
    """Judge a history that is given as Jepsen's events: mappings with `process`, `type`, `f` and `value`.

    `terms` are fields of `Terms`, such as `consistency` or `initial`. Without a model, the operations decide. Raises
    BadInput if the events are not a history of the model; their numbers, from 1, count as lines.
    """
    as_json = (msgspec.json.decode(msgspec.json.encode(dict(each))) for each in events)
    history = paired("", ((number, event(number, each)) for number, each in enumerate(as_json, 1)))
    if len(history.services) > 1:
        raise BadInput(f"The events are of several services ({', '.join(history.services)}); check one at a time.")
    return rule(next(iter(history.services.values()), []), model, Terms(**terms))


def model_named(name: str) -> str:
    """The model that has this name or alias. Raises BadInput."""
    if name not in MODELS and name not in ALIASES:
        hint = nearest(name, [*MODELS, *ALIASES]) or "."
        raise BadInput(f'There is no model "{name}"{hint} There are {", ".join(MODELS)}.')
    return ALIASES.get(name, name)


def rule(operations: list[Operation], name: str | None, terms: Terms, keys: tuple[str, ...] = ()) -> Ruling:
    """Judge operations by a model, or by the one that they look like; with `keys`, only those on these keys.

    The list is changed in place, because a copy of a long history would double the memory. Raises BadInput.
    """
    notes = []
    if has_keys_in_values(operations):
        take_keys_from_values(operations)
        notes.append("Each value is taken for a pair [key, value].")
    if name == "txn-rw-register" and not terms.assume:  # Maelstrom assumes the first, and records every write.
        terms = replace(terms, assume=("wfr-keys", "complete-history"))
    name = guess(operations) if name is None else model_named(name)
    model = MODELS[name]
    _check_terms(name, terms)
    notes += _rename(operations, name)
    operations = _on_keys(operations, keys) if keys else operations
    try:
        ruling = _key_by_key(model, operations, terms) if model.by_key else model.judge(operations, terms)
    except OutOfTime:
        ruling = Ruling(None, notes=["The time ran out; --timeout SECONDS sets another limit."])
    found = {each.key for each in operations}
    count = ruling.keys if found == {NO_KEY} else len(found)
    size = counted(len(operations), "operation") + (f" on {counted(count, 'key')}" if count else "")
    if ruling.holds is None:
        headline = f"Unknown: {size} could not be decided, model {name}."
    else:
        headline = f"{ruling.verdict or model.verdicts[not ruling.holds]}: {size}, model {name}."
    return replace(
        ruling, model=name, headline=headline, keys=count or len(found), history=operations, notes=notes + ruling.notes
    )


def _check_terms(name: str, terms: Terms) -> None:
    for option in ("initial", "ignore_nil_reads", "consistency", "assume"):
        if getattr(terms, option) != getattr(Terms(), option) and option not in MODELS[name].options:
            others = ", ".join(other for other, model in MODELS.items() if option in model.options)
            raise BadInput(f"--{option.replace('_', '-')} does not apply to the model {name}, only to {others}.")
    for each in terms.assume:
        known = (kafka.REBALANCES,) if name == "kafka" else tuple(ASSUMPTIONS)
        if each not in known:
            raise BadInput(f'There is no assumption "{each}"; the model {name} has {", ".join(known)}.')


def _own_name(f: str, known: tuple[str, ...]) -> str | None:
    """What a model calls an operation; None if it has no such operation."""
    groups = SYNONYMS[-1:] if known == ("txn",) else SYNONYMS[:-1]
    return next((name for group in ((f,), *groups) if f in group for name in group if name in known), None)


def _rename(operations: list[Operation], name: str) -> list[str]:
    """Give the operations the model's names for them. Returns a note if any had another. Raises BadLine."""
    known = MODELS[name].operations
    renamed: dict[str, str] = {}
    for place, each in enumerate(operations):
        if each.f not in known:
            own = renamed.get(each.f) or _own_name(each.f, known)
            if own is None:
                raise BadLine(each.began, _misfit(each.f, name, guess(operations)))
            renamed[each.f] = own
            has_steps = own == "txn" and each.f in WRITES and each.outcome == "ok"  # The result of a write is not kept.
            operations[place] = replace(each, f=own, result=each.argument if has_steps else each.result)
    return (
        [f"Operations: {', '.join(f'{f} is taken for {own}' for f, own in sorted(renamed.items()))}."]
        if renamed
        else []
    )


def _misfit(f: str, name: str, likely: str) -> str:
    """Why an operation cannot be judged by the model `name`, in a history that looks like the model `likely`."""
    known = MODELS[name].operations
    hint = f"; this looks like --model {likely}" if _own_name(f, MODELS[likely].operations) else nearest(f, known)
    if not hint and not any(_own_name(f, each.operations) for each in MODELS.values()):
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
        for step in _steps(value):
            if step[0] == "poll" and isinstance(step[-1], dict):
                steps.append(["poll", {key: records for key, records in step[-1].items() if wanted(key)}])
            elif step[0] == "poll" or not step[1:] or wanted(step[1]):
                steps.append(step)
        return as_value(steps or None)

    kept = []
    for each in operations:
        if each.key != NO_KEY or each.f not in WITH_STEPS:
            kept += [each] if each.f in kafka.MOVES or wanted(each.key) else []
        elif argument := narrowed(each.argument):
            kept.append(replace(each, argument=argument, result=narrowed(each.result)))
    for key in keys:
        if key not in present:
            raise BadInput(f'No operation has the key "{key}"{nearest(key, present) or "."}')
    return kept


def _key_by_key(model: Model, operations: list[Operation], terms: Terms) -> Ruling:
    """The ruling on the first key that fails, or else on one that is undecided, or else on the first."""
    by_key: dict[Key, list[Operation]] = {}
    for each in operations:
        by_key.setdefault(each.key, []).append(each)
    rulings: dict[bool | None, list[tuple[Key, Ruling]]] = {False: [], None: [], True: []}
    for key, found in by_key.items():
        ruling = model.judge(found, replace(terms, explain=False) if rulings[False] else terms)
        rulings[ruling.holds].append((key, ruling))
        if rulings[False] and terms.fail_fast:
            break
    worst = rulings[False] or rulings[None] or rulings[True] or [(NO_KEY, Ruling(True))]
    key, ruling = worst[0]
    if key != NO_KEY and not ruling.holds:
        more = f", the first of {len(worst):,} with this verdict" if worst[1:] else ""
        ruling.notes.insert(0, f"This concerns key {short(key)}{more}.")
    return ruling


# ---------------------------------------------------------------- guessing


def guess(operations: list[Operation]) -> str:
    """The model that a history looks like."""
    fs = {each.f for each in operations}
    if fs & {"send", "poll", *logs.OWN_SENDS}:
        return "kafka"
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
    if any(_own_name(f, ("add",)) for f in fs):
        return _of_adds(operations)
    if fs & {"read", "write"} and fs <= {"read", "write", "cas"}:
        return "cas-register" if "cas" in fs else "register"
    return "siblings" if looks_like_siblings(operations) else "kv"


def _steps(value: Any) -> list[list[Any]]:
    found = plain(value)
    return [step for step in found if isinstance(step, list) and step] if isinstance(found, list) else []


def _is_transaction(operation: Operation) -> bool:
    """Some of Jepsen's workloads call a transaction `read` or `write`, after its steps."""
    return any(len(step) == 3 and step[0] in SYNONYMS[-1] for step in _steps(operation.argument))


def _of_transactions(operations: list[Operation]) -> str:
    written: set[str] = set()
    for each in operations:
        for step in _steps(each.argument):
            if step[0] in ("send", "poll"):
                return "kafka"
            if step[0] == "append":
                return "list-append"
            if step[0] == "write" or repr((each.key, step)) in written:
                return "multi-register"
            if step[0] == "w" and each.outcome != "fail":
                written.add(repr((each.key, step)))
    has_lists = not written and any(isinstance(step[-1], list) for each in operations for step in _steps(each.result))
    return "list-append" if has_lists else "rw-register"


def _of_adds(operations: list[Operation]) -> str:
    reads = [each for each in operations if each.result is not None and _own_name(each.f, ("read",))]
    if not reads:
        return "set-full" if len({each.argument for each in operations}) == len(operations) else "counter"
    if isinstance(reads[0].result, Compound):
        return "set-full"
    return "pn-counter" if any(FINAL in each.details for each in reads) else "counter"
