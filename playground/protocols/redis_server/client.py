"""The simulated client, for the console, scenarios and workloads. It has one request under way."""

import json
from collections import deque

from algorithms import kv
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Failed,
    Microseconds,
    Ok,
    Received,
    Record,
    Send,
    SetTimer,
    TimerFired,
    Unknown,
)
from algorithms.units import MS
from playground.protocols.redis import inline_words
from playground.protocols.redis_server.messages import Call, NotPrimary, Position, Reply, Request
from playground.protocols.redis_server.views import RedisClientView
from playground.serve import ProtocolError

TIMEOUT = "timeout"
SWAP = b"""
if (redis.call('GET', KEYS[1]) or 'null') ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2])
return 1"""
"""The compare-and-set. `put` stores values as JSON, so that a number stays a number."""


class RedisClientSettings(Record, frozen=True):
    timeout: Microseconds = 500 * MS
    """After this time the outcome of a request is unknown, and the next one goes to another server."""


def words_of(command: Record) -> list[bytes]:
    """Raises ProtocolError."""
    match command:
        case kv.Get(key):
            return [b"GET", key.encode()]
        case kv.Put(key, value):
            return [b"SET", key.encode(), json.dumps(value).encode()]
        case kv.CompareAndSet(key, old, new):
            return [b"EVAL", SWAP, b"1", key.encode(), json.dumps(old).encode(), json.dumps(new).encode()]
        case Call(line) if line.strip():
            return inline_words(line.strip().encode())
    raise ProtocolError("there is no command")


def outcome_of(command: Record, data: bytes) -> Record:
    """The outcome of a command with this reply."""
    text = take_text(deque([data]))
    if data.startswith(b"-"):
        return Failed(text or "")
    match command:
        case kv.Get() if text is not None:
            return Ok(_stored_value(text))
        case kv.CompareAndSet():
            return Ok(text == "1")
        case Call():
            return Ok(int(data[1:]) if data.startswith(b":") else text)
    return Ok()


def _stored_value(text: str) -> kv.Value:
    try:
        value = json.loads(text)
    except ValueError, RecursionError:
        return text
    return text if isinstance(value, list | dict) else value


def take_text(rest: deque[bytes]) -> str | None:
    """Take one value of RESP2. An array is written as in `[a, b]`."""
    line, _, after = rest.pop().partition(b"\r\n")
    mark = line[:1]
    word = line[1:]
    size = int(word) if mark in (b"$", b"*") else 0
    rest.append(after[size + 2 :] if mark == b"$" and size >= 0 else after)
    if size < 0:
        return None
    if mark == b"*":
        return f"[{', '.join(take_text(rest) or 'nil' for _ in range(size))}]"
    return (after[:size] if mark == b"$" else word).decode(errors="replace")


class RedisClient:
    """It stays with a server for as long as that answers as the primary, as a client with an open connection does."""

    def __init__(self, nodes: tuple[str, ...], settings: RedisClientSettings) -> None:
        self.acknowledged: list[Position] = []
        """The writes whose replies have arrived in the last turn."""
        self._nodes = nodes
        self._timeout = settings.timeout
        self._server = nodes[0]
        self._queue = deque[Asked]()
        self._number = self._done = 0
        self._effects: list[Effect] = []

    def view(self) -> RedisClientView:
        return RedisClientView(server=self._server, done=self._done, waiting=len(self._queue))

    def handle(self, event: Event, now: int) -> list[Effect]:
        self._effects = []
        self.acknowledged = []
        match event:
            case Asked():
                self._queue.append(event)
                if len(self._queue) == 1:
                    self._begin(now)
            case Received(_, Reply(self._number, data, written)) if self._queue:
                self.acknowledged += [written] if written else []
                self._done += 1
                self._end(outcome_of(self._queue[0].command, data), now)
            case Received(_, NotPrimary(self._number, primary)) if self._queue:
                self._server = primary
                self._send(now)
            case TimerFired():
                silent = self._server
                place = self._nodes.index(silent) + 1 if silent in self._nodes else 0
                self._server = self._nodes[place % len(self._nodes)]
                self._end(Unknown(f"{silent} did not answer in time"), now)
        return self._effects

    def _begin(self, now: int) -> None:
        self._effects.append(SetTimer(TIMEOUT, self._timeout, self._timeout))
        self._send(now)

    def _send(self, now: int) -> None:
        self._number = max(self._number + 1, now)
        try:
            words = words_of(self._queue[0].command)
        except ProtocolError as error:
            self._end(Failed(str(error)), now)
        else:
            self._effects.append(Send(self._server, Request(self._number, tuple(words))))

    def _end(self, outcome: Record, now: int) -> None:
        self._effects += [CancelTimer(TIMEOUT), Answer(self._queue.popleft().request_id, outcome)]
        if self._queue:
            self._begin(now)
