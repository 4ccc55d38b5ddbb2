"""What clients demand of a cluster without faults, and how they go on asking until it serves them."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import count
from random import Random
from typing import Any, NamedTuple

from algorithms.machine import Failed, Record, Unknown
from algorithms.maelstrom.protocol import OWN, ErrorCode, encode
from algorithms.units import MS, SECOND
from playground.checks import Operation
from playground.usercode.hosts.maelstrom.rules.declared import declared_in
from playground.usercode.hosts.maelstrom.rules.requests import drawn
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.hosts.maelstrom.workloads import is_refusal, json_of

ERROR_START = "error {}"
"""How the reason of an outcome begins, with the code of the reply."""

FIRST_WAIT = 125 * MS
LONGEST_WAIT = 2 * SECOND
LONGEST_TIMER = 60 * SECOND
"""A timer beyond this is not waited for in full. It is hardly meant to bring a cluster back."""
MOST_KEYS = 4
"""For each type of request."""

Words = tuple[str | int | float, ...]


def attempts(servers: Sequence[str], first: str) -> Iterator[tuple[str, int, int]]:
    """Whom to ask next, how long to wait for its reply at most, and how long to rest then (us). It never ends.

    One server is asked at a time, and the waits grow, so that the requests do not keep each other from succeeding.
    """
    place = servers.index(first)
    wait = FIRST_WAIT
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

    def words(self, settings: MaelstromSettings, value: int) -> Words:
        """As the command `rpc` takes them. Nobody else writes `value`."""
        if settings.workload == OWN:
            return own_words(settings, self.request, value, self.key)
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


def is_served(workload: str, request: str, outcome: Record) -> bool:
    """A `cas` may find another value, but a lock must be granted. In a workload of the user's own, an error may be the
    right answer, unless it says to try again."""
    if isinstance(outcome, Failed):
        unavailable = ERROR_START.format(ErrorCode.TEMPORARILY_UNAVAILABLE.value)
        return workload == OWN and not outcome.reason.startswith(f"{unavailable} ")
    return not isinstance(outcome, Unknown) and not (
        workload == "lock" and request == "acquire" and is_refusal(outcome)
    )


def own_words(settings: MaelstromSettings, request: str, value: int, key: Any = None) -> Words:
    """A request of the user's own workload, which depends only on the arguments. With no type, it has a random one."""
    request, *values = drawn(settings, Random(value).randrange, count(value, 100_000).__next__, request)
    fields = declared_in(settings).requests[request]
    if isinstance(keys := fields.get("key"), list) and key in keys:
        values[[*fields].index("key")] = key
    return request, *values


def demands_of(workload: str, operations: Iterable[Operation]) -> list[Demand]:
    """Each type of request that has succeeded, for the keys with which it did so last.

    The reads of sets and counters are left out, because the end of a run demands them of every server.
    """
    by_type: dict[tuple[str, str], dict[Any, Demand]] = {}
    for operation in operations:
        for demand in _like(workload, operation) if operation.outcome in ("ok", "refused") else ():
            latest = by_type.setdefault((demand.request, demand.part if demand.request == "txn" else ""), {})
            latest.pop(demand.key, None)
            latest[demand.key] = demand
    return [demand for latest in by_type.values() for demand in [*latest.values()][-MOST_KEYS:]]


def _like(workload: str, operation: Operation) -> list[Demand]:
    if workload == OWN:
        return [Demand(operation.f, None if operation.key == "" else operation.key)]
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
