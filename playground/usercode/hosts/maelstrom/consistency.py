"""Checks a history by the model of its workload."""

import re
from collections.abc import Callable, Sequence
from itertools import pairwise
from math import inf
from typing import Any

import msgspec
from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.maelstrom.protocol import CONVERGENT, OWN
from playground.checks import (
    MAX_FINDINGS,
    WORST_FIRST,
    CheckResult,
    Evidence,
    Finding,
    Findings,
    Operation,
    Proof,
    Remark,
    Seen,
    as_verdict,
    check,
    linearizability_result,
    never,
    these,
    write_lines,
)
from playground.io import BadInput
from playground.usercode.hosts.maelstrom.rules.declared import declared_in
from playground.usercode.hosts.maelstrom.rules.requests import checked
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.hosts.maelstrom.workloads import json_of

CONSISTENCY = "consistency"

FAIR_TRIAL = 5
"""After so many reads of keys that were written, one of them must have found a value. Likewise for writes."""

MEANINGS = {
    "echo": "Each reply matches its request.",
    "unique-ids": "All ids are unique.",
    "broadcast": "The final reads include every acknowledged message.",
    "g-set": "The final reads include every acknowledged element.",
    "g-counter": "The final reads agree with the sum of the additions.",
    "pn-counter": "The final reads agree with the sum of the additions and subtractions.",
    "kafka": "Sends and polls agree on the message at each offset.",
}
"""By workload: what it means that its history is valid."""

Event = dict[str, Any]


def consistency(
    settings: MaelstromSettings, operations: Sequence[Operation], expired: Callable[[], bool] = never
) -> CheckResult:
    """The verdict. After the workload has ended, the latest read of each server counts as final."""
    workload = settings.workload
    if not any(operation.outcome in ("ok", "refused") for operation in operations):
        return CheckResult(CONSISTENCY, "pass", "no request succeeded", saw_nothing=True)
    if workload == OWN:
        return _by_own_model(settings, operations, expired)
    if workload == "lin-kv":
        found = replace(linearizability_result(operations, expired), name=CONSISTENCY)
        return replace(found, detail=f"{found.detail}, linearizable") if found.sign == "pass" else found
    if workload == "lock":
        return _lock(operations)
    events = [msgspec.json.decode(line) for line in write_lines(operations)]
    if workload in CONVERGENT:
        finals = {event["node"]: event for event in events if event["type"] == "ok" and _is_late(event)}
        if not finals:
            return CheckResult(CONSISTENCY, "unknown", "no server responded to a final read")
        for each in finals.values():
            each["final"] = True
    for each in events:
        del each["key"]
    levels = settings.consistency.split("+") if workload.startswith("txn") else [None]
    try:
        results = [check(events, workload, expired=expired, consistency=level) for level in levels]
    except BadInput as error:  # Requests from the console can break a model's rules, such as that values are unique.
        return CheckResult(CONSISTENCY, "unknown", str(error))
    result = min(results, key=lambda each: WORST_FIRST.index(each.holds))
    if result.holds is False:
        return CheckResult(CONSISTENCY, "fail", result.text(), tuple(map(_finding, result.proofs[:MAX_FINDINGS])))
    seen = Evidence(seen=(_values_read(operations), _writes(operations))) if workload.startswith("txn") else None
    meaning = f" {MEANINGS[workload]}" if result.holds and workload in MEANINGS else ""
    return CheckResult(CONSISTENCY, as_verdict(result.holds), result.headline + meaning, seen=seen)


def _by_own_model(
    settings: MaelstromSettings, operations: Sequence[Operation], expired: Callable[[], bool]
) -> CheckResult:
    if not declared_in(settings).has_model:
        return CheckResult(CONSISTENCY, "pass", "the workload has no `model`", saw_nothing=True)
    try:
        result = checked(settings, operations, expired)
    except BadInput as error:  # The model is the user's code too, and a search passes over what is undecided.
        finding = Finding(str(error), exception=type(error.__cause__ or error).__name__)
        return CheckResult(CONSISTENCY, "fail", str(error), (finding,))
    if result is None:
        return CheckResult(CONSISTENCY, "unknown", "a recording never starts the model's code; add --node")
    if result.holds is not False:
        return CheckResult(CONSISTENCY, as_verdict(result.holds), result.headline)
    findings = (
        replace(_finding(proof), sentence=f"the model allows no ordering of {these(len(proof.operations))}")
        for proof in result.proofs[:MAX_FINDINGS]
    )
    return CheckResult(CONSISTENCY, "fail", result.text(), tuple(findings))


def violation(settings: MaelstromSettings, operations: Sequence[Operation]) -> Finding | None:
    """The first finding of `consistency`; None if the history is legal or undecided."""
    return next(iter(consistency(settings, operations).violations), None)


def _values_read(operations: Sequence[Operation]) -> Seen:
    """The reads of transactions that found a value. Weak isolation levels allow a server that stores nothing."""
    done = [(operation, json_of(operation.result)) for operation in operations if operation.outcome == "ok"]
    found = sum(f == "r" and value not in (None, []) for _, steps in done for f, _, value in steps)
    first_write: dict[Any, float] = {}
    for each, steps in done:
        for key in (key for f, key, _ in steps if f != "r"):
            first_write[key] = min(each.ended or 0, first_write.get(key, inf))
    tried = sum(f == "r" and first_write.get(key, inf) < each.began for each, steps in done for f, key, _ in steps)
    never = Remark("no-value", "no read ever returned a written value", "check that the servers store written values")
    return Seen("value", "values read", found, if_never=never if tried >= FAIR_TRIAL else None)


def _writes(operations: Sequence[Operation]) -> Seen:
    """The transactions that have written. A server that aborts them all meets every isolation level."""
    tried = [operation for operation in operations if any(f != "r" for f, _, _ in json_of(operation.argument))]
    committed = sum(each.outcome == "ok" for each in tried)
    never = Remark(
        "no-write", "no transaction with a write ever succeeded", "check that the servers commit transactions"
    )
    return Seen(
        "write", "transactions with a write", committed, len(tried), never if len(tried) >= FAIR_TRIAL else None
    )


def _finding(proof: Proof) -> Finding:
    server = dict(proof.culprit.details).get("node")
    # The models name an operation by its line in a history's file, and a run has no such file.
    sentence = re.sub(r" (by|at|on) line \d+", "", proof.sentence)
    return Finding(sentence, proof.culprit.ended_at, (str(server),) if server else (), evidence=proof.operations)


def _is_late(event: Event) -> bool:
    return event["f"] == "read" and ("late" in event or "final" in event)


# ---------------------------------------------------------------- a lock


def _lock(operations: Sequence[Operation]) -> CheckResult:
    """Holders follow each other in the order of their tokens, and a refusal needs a possible holder."""
    found: list[Finding] = []
    releases = [operation for operation in operations if operation.f == "release"]

    def release_of(acquire: Operation, outcomes: tuple[str, ...]) -> Operation | None:
        later = (release for release in releases if release.began > acquire.began and release.client == acquire.client)
        return next((each for each in later if each.outcome in outcomes), None)

    acquires = [operation for operation in operations if operation.f == "acquire"]
    grants = sorted((acquire for acquire in acquires if acquire.outcome == "ok"), key=lambda each: each.ended or 0)
    for one, other in pairwise(grants):
        release = release_of(one, ("ok", "info"))
        got = f"{other.client} acquired the lock"
        if one.client != other.client and (release is None or release.began > (other.ended or 0)):
            found.append(Finding(f"{got} while {one.client} held it", other.ended_at, evidence=(one, other)))
        elif json_of(other.result) <= json_of(one.result):
            sentence = f"{got} with token {other.result}, but token {one.result} had already been issued"
            found.append(Finding(sentence, other.ended_at, evidence=(one, other)))
    # An acquire whose outcome is unknown may take effect at any later time.
    held = [(acquire.began, inf) for acquire in acquires if acquire.outcome == "info"]
    held += [(grant.began, getattr(release_of(grant, ("ok",)), "ended", inf)) for grant in grants]
    for each in acquires:
        if each.outcome == "refused" and not any(since < (each.ended or 0) and each.began < end for since, end in held):
            freed = [one for one in releases if one.outcome == "ok" and (one.ended or 0) < each.began][-1:]
            sentence = f"{each.client} was rejected while the lock was free"
            found.append(Finding(sentence, each.ended_at, evidence=(*freed, each)))
    findings = Findings()
    for finding in found:
        findings.add(CONSISTENCY, finding.sentence, at=finding.at)
    result = findings.result(CONSISTENCY, f"{counted(len(grants), 'holder')}, one at a time, with increasing tokens")
    return replace(result, findings=tuple(found[:MAX_FINDINGS]))
