"""Models of locks. All of them ask for linearizability."""

import re
from bisect import bisect
from collections.abc import Hashable, Iterable
from itertools import pairwise
from math import inf
from typing import Any

from playground.checks.drawing import abbreviate
from playground.checks.histories.history import Operation
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.model import IMPOSSIBLE, end_of, number
from playground.checks.objects import Specification, linearizable

OWN_PROCESS = re.compile(r"\w+/\d+")
"""In the histories of `playground run`, a client has a process for each request that it has under way: `c1/0`."""
OWN_NOTE = "Processes such as c1/0 and c1/1 are taken for one client, which may acquire and release twice in a row."


class Mutex(Specification):
    """Knossos' mutex: acquisitions and releases alternate. Any process may release it, as one that crashed goes on
    under a new name. The state is the last operation."""

    name = "lock"
    initial = "release"
    unknown = ""

    def __init__(self, guarded: tuple[str, ...] = ("acquire", "release")) -> None:
        self._guarded = guarded
        """The operations that cannot happen twice in a row."""

    def call(self, operation: Operation) -> Hashable:
        return operation.f

    def after(self, state: Any, call: Any) -> Hashable:
        return IMPOSSIBLE if state == call and call in self._guarded else call

    def weaker(self) -> Iterable[Specification]:
        return (Mutex((function,)) for function in self._guarded)

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        """If a free lock may be released, nothing needs an acquisition, nor the second of two releases between which
        none can come. The same holds the other way round."""
        if len(self._guarded) > 1:
            return []
        guarded = [operation for operation in operations if operation.f in self._guarded]
        begins = [operation.began for operation in guarded]
        ends = sorted(map(end_of, guarded))
        others = pairwise(
            operation for operation in operations if operation.f not in self._guarded and operation.outcome == "ok"
        )
        repeats = [
            second
            for first, second in others
            if bisect(ends, first.began) == bisect(begins, max(end_of(first), end_of(second)))
        ]
        return [[operation] for operation in guarded + repeats]

    def describe(self, state: Any) -> str:
        return {"acquire": "held", "release": "free"}.get(state, "")


class FencedLock(Specification):
    """A lock whose every acquisition returns a greater token, and a resource that accepts no write with a token below
    one that it has accepted (Burrows 2006, 2.4). Only the holder releases the lock.

    A lock that `expires` may be taken from its holder at any time, so that only the tokens count. A state has the
    holder (`...` if it is unknown), the last token granted and the last one accepted.
    """

    name = "lock"
    initial = (None, -inf, -inf)
    unknown = (..., -inf, -inf)

    def __init__(self, expires: bool) -> None:
        self._expires = expires

    def call(self, operation: Operation) -> Hashable:
        token = None
        if operation.outcome == "ok" and operation.f != "release":
            token = plain(operation.result if operation.f == "acquire" else operation.argument)
            token = number(token.get("token", token.get("fence")) if isinstance(token, dict) else token, operation)
        return operation.f, None if self._expires else self._holder(operation), token

    def _holder(self, operation: Operation) -> Hashable:
        return operation.process

    def after(self, state: Any, call: Any) -> Hashable:
        (holder, granted, accepted) = state
        (f, process, token) = call
        if f == "release":
            return (None, granted, accepted) if holder in (process, ...) else IMPOSSIBLE
        if f == "write":
            return state if token is None else IMPOSSIBLE if token < accepted else (holder, granted, token)
        if holder not in (None, ...) or (token is not None and token <= granted):
            return IMPOSSIBLE
        return process, granted if token is None else token, accepted

    def weaker(self) -> Iterable[Specification]:
        return () if self._expires else (FencedLock(expires=True),)

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        return [[operation] for operation in operations if self._expires or operation.f == "write"]

    def describe(self, state: Any) -> str:
        holder, granted, accepted = state
        parts = (
            [] if self._expires or holder is ... else ["free" if holder is None else f"held by {abbreviate(holder)}"]
        )
        parts += [f"at token {granted}"] if granted > -inf else []
        return " ".join([*parts, f"past a write with token {accepted}"] if accepted > -inf else parts)


class _ClientLock(FencedLock):
    """The lock of the playground's own workload. Its requests can be repeated, since their replies may be lost."""

    def _holder(self, operation: Operation) -> Hashable:
        return operation.client

    def after(self, state: Any, call: Any) -> Hashable:
        (holder, *tokens) = state
        (f, client, _) = call
        if f == "release" and holder != client:
            return (holder, *tokens)
        return super().after((None, *tokens) if f == "acquire" and holder == client else state, call)


def check_fenced_lock(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model fencing-lock."""
    if not all(OWN_PROCESS.fullmatch(str(operation.process)) for operation in operations):
        return linearizable(FencedLock(expires=False), operations, terms)
    result = linearizable(_ClientLock(expires=False), operations, terms)
    result.notes.append(OWN_NOTE)
    return result
