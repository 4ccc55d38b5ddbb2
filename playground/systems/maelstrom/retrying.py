"""What clients demand of a cluster without faults, and how they go on asking until it serves them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from algorithms.machine import Failed, Record, Unknown
from algorithms.maelstrom.protocol import encode
from algorithms.units import MS, SECOND
from playground.checks.histories.history import Operation
from playground.systems.maelstrom.workloads import is_refusal, json_of

FIRST_WAIT, LONGEST_WAIT = 125 * MS, 2 * SECOND
LONGEST_TIMER = 60 * SECOND
"""A timer beyond this is not waited for in full. It is hardly meant to bring a cluster back."""
MOST_KEYS = 3
"""For each type of request."""

Words = tuple[str | int | float, ...]


def attempts(servers: Sequence[str], first: str) -> Iterator[tuple[str, int, int]]:
    """Whom to ask next, how long to wait for its reply at most, and how long to rest then (us). It never ends.

    One server is asked at a time, and the waits grow, so that the requests do not keep each other from succeeding.
    """
    place, wait = servers.index(first), FIRST_WAIT
    *others, last = *servers[place:], *servers[:place]
    while True:
        for server in others:
            yield server, wait, 0
        yield last, wait, wait
        wait = min(2 * wait, LONGEST_WAIT)


def allowance(longest_timer: int) -> int:
    """The time that servers get on top of the scenario's, because their timers have to run out first (us)."""
    return 2 * min(longest_timer, LONGEST_TIMER)


class Demand(NamedTuple):
    """A request that must succeed. `part` is the step of a transaction, or the JSON of a request about offsets."""

    request: str
    key: Any = None
    part: str = ""

    def __str__(self) -> str:
        return f'"{self.request}"{"" if self.key is None else f" of the key {encode(self.key)}"}'

    def words(self, value: int) -> Words:
        """As the command `rpc` takes them. Nobody else writes `value`."""
        fields: dict[str, Words] = {
            "read": (self.key,),
            "write": (self.key, value),
            "cas": (self.key, 0, value),
            "send": (self.key, value),
            "txn": (encode([[self.part, self.key, None if self.part == "r" else value]]),),
            "echo": (f"Please echo {value}",),
            "broadcast": (value,),
            "add": (1 if self.part else value,),
        }
        return self.request, *fields.get(self.request, (self.part,) if self.part else ())

    def is_met_by(self, outcome: Record) -> bool:
        """A `cas` may find another value, but a lock must be granted."""
        if isinstance(outcome, Failed | Unknown):
            return False
        return self.request != "acquire" or not is_refusal(outcome)


def demands_of(workload: str, operations: Iterable[Operation]) -> list[Demand]:
    """Each type of request that has succeeded, for the keys with which it did so last.

    The reads of sets and counters are left out, because the end of a run demands them of every server.
    """
    by_type: dict[tuple[str, str], dict[Any, Demand]] = {}
    for operation in operations:
        for demand in _like(workload, operation) if operation.outcome in ("ok", "refused") else ():
            latest = by_type.setdefault((demand.request, demand.part if workload != "kafka" else ""), {})
            latest.pop(demand.key, None)
            latest[demand.key] = demand
    return [demand for latest in by_type.values() for demand in [*latest.values()][-MOST_KEYS:]]


def _like(workload: str, operation: Operation) -> list[Demand]:
    argument = json_of(operation.argument)
    match operation.f:
        case "get" | "put" | "cas":
            return [Demand({"get": "read", "put": "write"}.get(operation.f, "cas"), operation.key)]
        case "txn":
            return [Demand("txn", key, action) for action, key, _ in argument]
        case "send":
            return [Demand("send", argument[0][1])]
        case "poll":
            return [Demand("poll", part=encode(json_of(dict(operation.details)["offsets"])))]
        case "commit_offsets" | "list_committed_offsets":
            return [Demand(operation.f, part=encode(argument))]
        case "add":
            return [Demand("add", part="delta" if workload.endswith("counter") else "")]
        case "echo" | "generate" | "broadcast" | "acquire":
            return [Demand(operation.f)]
        case _:
            return []


def possible_holders(operations: Iterable[Operation]) -> dict[str, str]:
    """The clients that may hold a lock, each with the server that has granted it, if one has."""
    holders: dict[str, str] = {}
    for operation in operations:
        if operation.f == "acquire" and operation.outcome in ("ok", "info"):
            holders[operation.client] = str(dict(operation.details).get("node", ""))
        elif operation.f == "release" and operation.outcome == "ok":
            holders.pop(operation.client, None)
    return holders
