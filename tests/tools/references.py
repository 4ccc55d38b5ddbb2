"""Compares every model of `playground check` with a reference that tries everything, on small generated histories.

Run alone: python tests/tools/references.py [--histories 100000] [CASE ...].
The tests compare 2,000 histories of each model.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import combinations, pairwise, permutations
from random import Random
from typing import Any, NamedTuple

from helpers.histories import Call, State, Workload, as_edn, carry_out, simulated, transactions

from playground.checks.models import check

Before = Callable[[Call, Call], bool]
Step = Callable[[Any, Call], Any]
"""The state after a call, or None if the call cannot have had its result."""


def in_real_time(one: Call, other: Call) -> bool:
    return one.ended < other.began


def in_a_session(one: Call, other: Call) -> bool:
    return one.process == other.process and one.ended < other.began


def unordered(one: Call, other: Call) -> bool:
    return False


def step(state: State, call: Call) -> State | None:
    after, result = carry_out(state, call)
    if call.f == "txn":  # An empty list is read as null or as [].
        return after if call.outcome == "info" or str(result) == str(call.result).replace("[]", "None") else None
    return after if call.outcome == "info" or result == call.result else None


def some_order(step: Step = step, before: Before = in_real_time, initial: Any = None) -> Callable[[list[Call]], bool]:
    """The reference that tries every order of the acknowledged calls and any of the unknown ones."""

    def explains(calls: list[Call], state: Any) -> bool:
        return all(each.outcome == "info" for each in calls) or any(
            (after := step(state, each)) is not None and explains([x for x in calls if x is not each], after)
            for each in calls
            if not any(before(other, each) for other in calls)
        )

    return lambda calls: explains([each for each in calls if each.outcome != "fail"], initial or {})


def from_a_snapshot(states: list[State], call: Call) -> list[State] | None:
    """Snapshot isolation: read any earlier state, unless a key to be written has changed since."""
    written = [key for f, key, _ in call.value if f != "r"]
    fits = (
        all(each.get(key) == states[-1].get(key) for key in written) and step(each, call) is not None for each in states
    )
    return [*states, carry_out(states[-1], call)[0]] if any(fits) else None


def lock(owned: bool, exclusive: bool, fenced: bool) -> Step:
    def step(state: State, call: Call) -> State | None:
        holder = call.process if owned else "anyone"
        if exclusive and call.f != "write" and state.get("holder") != (None if call.f == "acquire" else holder):
            return None
        if fenced and call.outcome == "ok" and call.f != "release":
            if call.result < state.get(call.f, 0) + (call.f == "acquire"):
                return None
            state = state | {call.f: call.result}
        return state if call.f == "write" else state | {"holder": holder if call.f == "acquire" else None}

    return step


def done(calls: list[Call], f: str, outcomes: str = "ok") -> list[Call]:
    return [each for each in calls if each.f == f and each.outcome in outcomes]


def possible_adds(calls: list[Call], read: Call) -> Iterator[list[Any]]:
    """The values of each set of adds that a read may have seen."""
    adds = [each for each in done(calls, "add", "ok info") if each.began < read.ended]
    for count in range(len(adds) + 1):
        for seen in combinations(adds, count):
            if all(each in seen for each in adds if each.ended < read.began):
                yield [each.value for each in seen]


def at_the_end(reference: Callable[[list[Call], Call], bool]) -> Callable[[list[Call]], bool | None]:
    return lambda calls: reference(calls, done(calls, "read")[-1]) if done(calls, "read") else None


def is_the_set(calls: list[Call], read: Call) -> bool:
    return set(read.result or ()) in map(set, possible_adds(calls, read))


def keeps_all(calls: list[Call], last: Call, repeats: int = 1) -> bool:
    return is_the_set(calls, last) and all(
        read.result.count(value) <= repeats
        and any(value in adds for adds in possible_adds(calls, read))
        and (value in (last.result or ()) or not in_real_time(read, last))
        for read in done(calls, "read")
        for value in read.result or ()
    )


def is_within_bounds(calls: list[Call]) -> bool:
    sums = {read: [sum(each) for each in possible_adds(calls, read)] for read in done(calls, "read")}
    return all(min(found) <= (read.result or 0) <= max(found) for read, found in sums.items())


def deliveries(calls: list[Call]) -> list[tuple[Call, Any]]:
    single = [(each, each.result) for each in done(calls, "dequeue") if each.result is not None]
    return single + [(each, value) for each in done(calls, "drain") for value in each.result]


def is_a_queue(calls: list[Call]) -> bool:
    """Tries every way to give each delivery an enqueue of its own."""
    out, drains = deliveries(calls), [] if done(calls, "drain", "info") else done(calls, "drain")
    due = {each for each in done(calls, "enqueue") for drain in drains if in_real_time(each, drain)}
    return any(
        all(
            source.value == value and source.began < call.ended
            for source, (call, value) in zip(sources, out, strict=True)
        )
        and len(due - set(sources)) <= len(done(calls, "dequeue", "info"))
        for sources in permutations(done(calls, "enqueue", "ok info"), len(out))
    )


def delivers_all(calls: list[Call]) -> bool:
    out, sent = deliveries(calls), done(calls, "enqueue", "ok info")
    return all(any(each.value == value and each.began < call.ended for each in sent) for call, value in out) and all(
        any(each.value == value for _, value in out) for each in done(calls, "enqueue")
    )


def keeps_sessions(calls: list[Call]) -> bool:
    """Tries every order of the writes: it follows causality, and each read returns the last write in its past."""
    reads, writes = done(calls, "get"), done(calls, "put", "ok info")
    past = {each: {other for other in reads + writes if in_a_session(other, each)} for each in reads + writes}
    for read in reads:
        past[read] |= {each for each in writes if (each.key, each.value) == (read.key, read.result)}
    for through in past:
        for known in past.values():
            known |= past[through] if through in known else set()
    return not any(each in past[each] for each in past) and any(
        not any(later in past[earlier] for earlier, later in combinations(order, 2))
        and all(
            [None, *(x.value for x in order if x in past[read] and x.key == read.key)][-1] == read.result
            for read in reads
        )
        for order in permutations(writes)
    )


def is_regular(calls: list[Call]) -> bool:
    def is_fresh(get: Call) -> bool:
        ends = [x.ended for x in done(calls, "put", "ok info") if x.value == get.result and x.began < get.ended]
        newer = [each.began for each in done(calls, "put") if in_real_time(each, get)]
        return any(all(began < end for began in newer) for end in ([0] if get.result is None else ends))

    return all(map(is_fresh, done(calls, "get")))


def is_a_log(calls: list[Call]) -> bool | None:
    """Compares every two records that clients saw."""
    sent = [(each, *each.result[0][2]) for each in done(calls, "send")]
    polled = [(each, *record) for each in done(calls, "poll") for record in each.result[0][1]["x"]]
    senders = {each.value[0][2]: each for each in done(calls, "send", "ok info")}
    offsets = {value: offset for _, offset, value in sent + polled}
    for process in {each.process for each in calls}:
        unanswered = [each.began for each in done(calls, "poll", "info") if each.process == process]
        for (one, low, _), (other, high, _) in pairwise(each for each in polled if each[0].process == process):
            may_move = any(one.began < began < other.began for began in unanswered)
            if not may_move and (high <= low or any(low < offset < high for offset in offsets.values())):
                return False
    is_valid = (
        all((one[1] == other[1]) == (one[2] == other[2]) for one, other in combinations(sent + polled, 2))
        and all(value in senders and not in_real_time(poll, senders[value]) for poll, _, value in polled)
        and all(offsets[a] < offsets[b] for a in offsets for b in offsets if in_a_session(senders[a], senders[b]))
        and (not done(calls, "poll", "ok fail info") or {each[2] for each in sent} <= {each[2] for each in polled})
    )
    return is_valid and (True if done(calls, "poll") and offsets else None)


def keeps_the_total(calls: list[Call]) -> bool:
    reads = [each.result.values() for each in done(calls, "read")]
    return all(sum(balances) == 10 and min(balances) >= 0 for balances in reads)


def has_no_fork(calls: list[Call]) -> bool | None:
    """Compares every two reads of a group."""
    reads = [{key: value for _, key, value in each.result} for each in done(calls, "txn") if each.value[0][0] == "r"]
    pairs = [(one, other) for one, other in combinations(reads, 2) if one.keys() == other.keys()]
    agree = (any(all(a[key] in (None, b[key]) for key in a) for a, b in permutations(pair)) for pair in pairs)
    return all(agree) if pairs else None


def transfers(rng: Random, fresh: int) -> tuple[Any, ...]:
    source, target = rng.sample("ab", 2)
    return rng.choice((("read", None, "bank"), ("transfer", {"from": source, "to": target, "amount": 3}, "bank")))


def forks(rng: Random, fresh: int) -> tuple[Any, ...]:
    """Of every eight transactions, the first two write a key each, and the others read both."""
    first = (fresh - 1) // 8 * 8 + 1
    return "txn", [["w", fresh, 1]] if fresh < first + 2 else [["r", key, None] for key in (first, first + 1)]


def one_of(*fs: str, values: Callable[[Random, int], Any] = lambda rng, fresh: fresh, keys: str = "") -> Workload:
    def workload(rng: Random, fresh: int) -> tuple[Any, ...]:
        f, value = rng.choice(fs), values(rng, fresh)
        special = {"cas": [values(rng, fresh), value], "send": [["send", "x", value]], "poll": [["poll"]]}
        value = value if f in ("put", "append", "add", "enqueue", "write", "echo") else special.get(f)
        return f, value, rng.choice(keys) if keys else None

    return workload


def letters(rng: Random, fresh: int) -> str:
    return rng.choice("ab")


def names(rng: Random, fresh: int) -> str:
    return f"v{fresh}"


class Case(NamedTuple):
    """A model on some terms, its reference, and histories of up to `size` calls."""

    model: str
    workload: Workload
    reference: Callable[[list[Call]], bool | None]
    terms: dict[str, Any] = {}  # noqa: RUF012 - never changed
    size: int = 7


LISTS, SETS = transactions("append"), one_of("add", "read", values=names)
SUMS = one_of("add", "read", values=lambda rng, fresh: rng.randint(-2, 5))
QUEUES = one_of("enqueue", "enqueue", "dequeue", "dequeue", "drain", values=names)
LOCKS = one_of("acquire", "release", "write", values=lambda rng, fresh: fresh // 3 + rng.randint(1, 2))

CASES = {
    "kv": Case("kv", one_of("get", "get", "put", "cas", "append", values=letters, keys="xxy"), some_order()),
    "register": Case("register", one_of("get", "put"), some_order(), size=9),
    "cas-register": Case("cas-register", one_of("get", "put", "cas", values=letters), some_order(), size=9),
    "append": Case("append", one_of("get", "append", values=letters), some_order()),
    "multi-register": Case("multi-register", transactions("w", values=2), some_order()),
    "siblings": Case("siblings", one_of("get", "put"), is_regular),
    "session": Case("session", one_of("get", "get", "put", keys="xxy"), keeps_sessions, size=9),
    "list-append": Case("list-append", LISTS, some_order(), size=6),
    "serializable": Case("list-append", LISTS, some_order(before=unordered), {"consistency": "serializable"}, size=5),
    "strong-session": Case(
        "list-append", LISTS, some_order(before=in_a_session), {"consistency": "strong-session-serializable"}, size=5
    ),
    "snapshot": Case(
        "list-append",
        LISTS,
        some_order(from_a_snapshot, unordered, [{}]),
        {"consistency": "snapshot-isolation"},
        4,
    ),
    "register-snapshot": Case(
        "rw-register",
        transactions("w"),
        some_order(from_a_snapshot, unordered, [{}]),
        {"consistency": "snapshot-isolation", "assume": ("wfr-keys", "complete-history")},
        4,
    ),
    "register-serial": Case(
        "rw-register",
        transactions("w"),
        some_order(before=unordered),
        {"consistency": "serializable", "assume": ("wfr-keys", "complete-history")},
        6,
    ),
    "rw-register": Case("rw-register", transactions("w"), some_order(), size=5),
    "assumed-order": Case(
        "rw-register",
        transactions("w"),
        some_order(),
        {"assume": ("wfr-keys", "linearizable-keys", "complete-history")},
        5,
    ),
    "set": Case("set", SETS, at_the_end(is_the_set)),
    "set-full": Case("set-full", SETS, at_the_end(keeps_all)),
    "broadcast": Case("broadcast", SETS, at_the_end(lambda calls, last: keeps_all(calls, last, repeats=2))),
    "counter": Case("counter", SUMS, is_within_bounds),
    "pn-counter": Case(
        "pn-counter", SUMS, at_the_end(lambda calls, last: (last.result or 0) in map(sum, possible_adds(calls, last)))
    ),
    "unique-ids": Case(
        "unique-ids",
        one_of("generate"),
        lambda calls: all(a.result != b.result for a, b in combinations(done(calls, "generate"), 2)),
    ),
    "echo": Case("echo", one_of("echo"), some_order(), size=4),
    "queue": Case("queue", QUEUES, is_a_queue),
    "total-queue": Case("total-queue", QUEUES, delivers_all),
    "fifo-queue": Case(
        "fifo-queue",
        one_of("enqueue", "dequeue", values=lambda rng, fresh: rng.choice("abcdef")),
        some_order(),
        size=8,
    ),
    "mutex": Case("mutex", one_of("acquire", "release"), some_order(lock(owned=False, exclusive=True, fenced=False))),
    "fencing-lock": Case("fencing-lock", LOCKS, some_order(lock(owned=True, exclusive=True, fenced=True))),
    "fencing-lease": Case("fencing-lease", LOCKS, some_order(lock(owned=True, exclusive=False, fenced=True))),
    "bank": Case("bank", transfers, keeps_the_total, {"total_amount": 10}),
    "long-fork": Case("long-fork", forks, has_no_fork, size=8),
    "kafka": Case("kafka", one_of("send", "poll"), is_a_log),
}


def is_vacuous(model: str, calls: list[Call]) -> bool:
    """Whether nothing succeeded whose result could have been wrong."""
    succeeded = [each for each in calls if each.outcome == "ok"]
    if model in ("set-full", "broadcast") and not any(each.result for each in succeeded):
        return True
    only_writes = (each.f == "txn" and all(step[0] != "r" for step in each.value) for each in succeeded)
    return all(
        blind or each.f in ("put", "append", "add", "enqueue", "transfer")
        for each, blind in zip(succeeded, only_writes, strict=True)
    )


def compare(name: str, histories: int) -> Counter[str]:
    """How many histories were valid, not valid or undecided. Raises AssertionError at a disagreement."""
    case, counts = CASES[name], Counter[str]()
    rng = Random(name)
    for _ in range(histories):
        calls, events = simulated(rng, case.workload, rng.randint(3, case.size), rng.randint(2, 4), faulty=0.4)
        result, expected = check(events, case.model, **case.terms), case.reference(calls)
        expected = None if expected and is_vacuous(case.model, calls) else expected
        may_be_incomplete = name == "rw-register" and result.holds is None and "never written" in result.text()
        assert result.holds == expected or may_be_incomplete, "\n".join(
            (f"The reference says {expected} and the model {result.holds}.", *map(as_edn, events), result.text())
        )
        assert (result.holds is False) == ("<- cannot be placed" in result.text())
        counts[{True: "valid", False: "not valid", None: "undecided"}[result.holds]] += 1
    return counts


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--histories", type=int, default=100_000)
    arguments.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    chosen = arguments.parse_args()
    for name in chosen.cases or CASES:
        counts = sorted(compare(name, chosen.histories).items(), reverse=True)
        print(f"{name:19}{', '.join(f'{count:,} {word}' for word, count in counts)}", flush=True)


if __name__ == "__main__":
    main()
