"""The requests that a client makes by itself in each workload, and how they are written in a history.

The table [workload] decides when a client asks, and for which key. Its share `get` is that of reads, `cas` that of
compare-and-set (in `kafka`, of requests about committed offsets), and the rest writes.
"""

from collections.abc import Mapping
from typing import Any

import msgspec

from algorithms.machine import Failed, Ok, Record, Unknown
from algorithms.maelstrom.protocol import Body, Message, Rpc
from nodes.random_streams import RandomStream
from playground.checks import Argument, Compound, Details, Key, OperationTranslator, Value, without_result
from playground.io import WHOLE
from playground.model import Operations, WorkloadSpec
from playground.usercode.hosts.maelstrom.keys import ActiveKeys
from playground.usercode.hosts.maelstrom.rules.declared import requests_of
from playground.usercode.hosts.maelstrom.rules.requests import content_of, drawn
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings


class Draw(Record, frozen=True):
    """Asks a client for a request of its workload. `key` is counted from 0, and below `keys`."""

    f: str
    key: int
    keys: int


class Draws(Operations):
    """Leaves the details to the client, which knows the workload."""

    def __init__(self, workload: WorkloadSpec) -> None:
        self._keys = workload.keys

    def operation(self, f: str, key: str, value: str) -> Record:
        return Draw(f, int(key[1:]) - 1, self._keys)


def request(requests: Mapping[str, Rpc], kind: str, *values: Any) -> Body:
    """The body of one of these requests, with these values for its fields."""
    return {"type": kind, **dict(zip(requests[kind].fields, values, strict=True))}


class Generator:
    """The requests of one life of one client. It writes `first`, `first + step` and so on, and no other client does."""

    def __init__(self, settings: MaelstromSettings, keys: ActiveKeys, rng: RandomStream, first: int, step: int) -> None:
        self._keys = keys
        self._settings = settings
        self._workload = settings.workload
        self._rng = rng
        self._value = first - step
        self._step = step
        self._seen: dict[str, Any] = {}
        """By key: the value that was read or written last."""
        self._positions: dict[str, int] = {}
        """By log: the offset after the last one that was polled."""
        self.may_hold_lock = False

    def draw(self, draw: Draw, now: int) -> Body:
        """The next request at local time `now` (us)."""
        return request(requests_of(self._settings), *self._choose(draw, now))

    def _unique(self) -> int:
        self._value += self._step
        return self._value

    def _choose(self, draw: Draw, now: int) -> tuple[Any, ...]:
        match self._workload:
            case "own":
                return drawn(self._settings, self._rng.below, self._unique)
            case "echo":
                return "echo", f"Please echo {self._unique()}"
            case "unique-ids":
                return ("generate",)
            case "lock":
                return ("release" if self.may_hold_lock else "acquire",)
            case "kafka":
                return self._of_logs(draw, now)
            case "lin-kv":
                return self._of_registers(draw)
            case "txn-list-append" | "txn-rw-register":
                others = [self._rng.below(draw.keys) for _ in range(self._rng.below(self._settings.max_txn_length))]
                return "txn", [self._step_of_transaction(slot, draw.keys, now) for slot in (draw.key, *others)]
            case _ if draw.f == "get":
                return ("read",)
            case "g-counter" | "pn-counter":
                return "add", self._rng.below(5) if self._workload == "g-counter" else self._rng.below(10) - 5
            case _:
                return "add" if self._workload == "g-set" else "broadcast", self._unique()

    def _of_registers(self, draw: Draw) -> tuple[Any, ...]:
        if draw.f == "cas":
            return "cas", draw.key, self._seen.get(str(draw.key)) or 0, self._unique()
        return ("read", draw.key) if draw.f == "get" else ("write", draw.key, self._unique())

    def _of_logs(self, draw: Draw, now: int) -> tuple[Any, ...]:
        keys = dict.fromkeys(str(self._keys.key((draw.key + more) % draw.keys, draw.keys, now)) for more in range(3))
        self._positions = {
            key: at
            for key, at in self._positions.items()
            if not (key.isdecimal() and self._keys.is_retired(int(key), draw.keys, now))
        }
        if draw.f == "get":
            return "poll", {key: self._positions.get(key, 0) for key in keys}
        if draw.f != "cas":
            return "send", str(self._keys.key_to_write(draw.key, draw.keys, now)), self._unique()
        if self._positions and self._rng.below(3):
            return "commit_offsets", {key: position - 1 for key, position in self._positions.items()}
        return "list_committed_offsets", list(keys)

    def _step_of_transaction(self, slot: int, slots: int, now: int) -> tuple[str, int, int | None]:
        if self._rng.below(2):
            return "r", self._keys.key(slot, slots, now), None
        key = self._keys.key_to_write(slot, slots, now)
        return "append" if self._workload == "txn-list-append" else "w", key, self._unique()

    def learn(self, body: Body, outcome: Record) -> None:
        """Take the outcome of a request."""
        if self._workload == "own":
            return
        if body["type"] == "acquire":
            self.may_hold_lock |= not isinstance(outcome, Failed) and not is_refusal(outcome)
        elif isinstance(outcome, Failed | Unknown):
            return
        elif body["type"] == "release":
            self.may_hold_lock = False
        elif body["type"] == "poll":
            self._positions |= positions_after(json_of(outcome))
        elif self._workload == "lin-kv" and not is_refusal(outcome):
            self._seen[str(body["key"])] = body.get("to", body.get("value", json_of(outcome)))


def positions_after(polled: dict[str, list[list[Any]]]) -> dict[str, int]:
    """Where a reader goes on in each log that had something."""
    return {key: max(offset for offset, _ in pairs) + 1 for key, pairs in polled.items() if pairs}


# ---------------------------------------------------------------- histories


def value_of(found: Any) -> Value:
    """JSON as a value that a history and a digest can hold."""
    if isinstance(found, str | float | None) or found in WHOLE:
        value: Value = found
        return value
    return Compound(msgspec.json.encode(found, order="sorted").decode())


def json_of(value: object) -> Any:
    """The inverse of `value_of`, also for a value in an `Ok`."""
    if isinstance(value, Compound):
        return msgspec.json.decode(value.text)
    return value.value if isinstance(value, Ok) else value


def is_refusal(outcome: Record) -> bool:
    """Whether a `cas` found another value, or an `acquire` another holder."""
    return isinstance(outcome, Ok) and outcome.value is False


class Request(Record, frozen=True):
    """An operation of a client. Its result is `Ok`, or a `Compound` for a list or an object.

    Once the workload has ended, `phase` is `late` while the servers converge, and then `final`.
    """

    message: Message
    phase: str = ""


class OwnRequest(Request, frozen=True):
    """One of the user's own types. Its name means nothing to us, even if a workload has a request of that name."""


class MaelstromTranslator(OperationTranslator):
    """Writes operations as Maelstrom's own histories have them; those of `lin-kv`, as those of any store."""

    def call(self, command: Record) -> tuple[str, Key, Argument] | None:
        if isinstance(command, OwnRequest):
            body = command.message.body
            return body["type"], body.get("key", ""), value_of(content_of(body, but=("key",)))
        match command.message.body if isinstance(command, Request) else None:
            case {"type": "read", "key": key}:
                return "get", key, None
            case {"type": "write", "key": key, "value": value}:
                return "put", key, value_of(value)
            case {"type": "cas", "key": key, "from": old, "to": new}:
                return "cas", key, (value_of(old), value_of(new))
            case {"type": "send", "key": key, "msg": value}:
                return "send", "", value_of([["send", key, value]])
            case {"type": "poll"}:
                return "poll", "", value_of([["poll"]])
            case {"type": kind, **fields}:
                return kind, "", value_of(next(iter(fields.values()), None))
            case _:
                return None

    def outcome(self, command: Record, result: Record) -> tuple[str, Value]:
        assert isinstance(command, Request), "Nothing else begins an operation."
        if isinstance(result, Failed | Unknown):
            return without_result(result), None
        match None if isinstance(command, OwnRequest) else command.message.body:
            case {"type": "cas" | "acquire"} if is_refusal(result):
                return "refused", None
            case {"type": "cas"}:
                return "ok", None
            case {"type": "send", "key": key, "msg": value}:
                return "ok", value_of([["send", key, [json_of(result), value]]])
            case {"type": "poll"}:
                return "ok", value_of([["poll", json_of(result)]])
            case {"type": "echo"} if result == Ok():
                return "ok", Compound("null")  # A history repeats the argument where there is no result.
            case _:
                return "ok", result if isinstance(result, Compound) else json_of(result)

    def details(self, command: Record, result: Record, message: Record) -> Details:
        assert isinstance(command, Request), "Nothing else begins an operation."
        body = command.message.body
        offsets = (("offsets", value_of(body["offsets"])),) if body["type"] == "poll" and "offsets" in body else ()
        return (*offsets, (command.phase, True)) if command.phase else offsets
