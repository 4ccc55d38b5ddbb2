"""The views of ring servers and clients, for display and checks."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.ring.commands import RingCommand
from algorithms.ring.table import Ring


class Neighbour(Record, frozen=True):
    """What a node believes about another one: it is `alive`, `suspected` or `dead` (SWIM 4.2)."""

    name: str
    status: str


class HintsFor(Record, frozen=True):
    """The number of hints that a node keeps for `target`."""

    target: str
    count: int


class HotKey(Record, frozen=True):
    """A key and the requests for it that a replica has served."""

    key: str
    requests: int


class Progress(Record, frozen=True):
    """A node's progress in taking over ranges for the next epoch. A unit is a range."""

    epoch: int
    units: int
    units_done: int
    keys: int
    bytes: int
    """The keys taken over so far, and the bytes of their values."""


class RingView(Record, frozen=True):
    """A server at one moment. Counters start at each boot."""

    name: str
    ring: Ring
    keys: int
    """All keys that it holds, tombstones and strays included."""
    bytes: int
    """The bytes of their values."""
    strays: int
    """Keys that it holds but does not own, and hands on."""
    hints: tuple[HintsFor, ...]
    neighbours: tuple[Neighbour, ...]
    coordinating: int
    """Requests that it is coordinating."""
    coordinated: int
    """All requests that it has coordinated."""
    reads: int
    writes: int
    """Reads and writes of single keys that it has served as a replica."""
    requests_per_second: int
    """Reads and writes served in the last whole second."""
    hottest: tuple[HotKey, ...]
    """At most five keys, the one with the most requests first."""
    read_repairs: int
    exchanges: int
    """Comparisons with a peer that it has completed."""
    repaired: int
    """Keys that comparisons have changed here."""
    bytes_taken: int
    """Bytes of values that came from peers because ranges moved."""
    moving: Progress | None


class Asking(Record, frozen=True):
    """A client's request that has not ended. `asked_at` is the client's clock (us)."""

    request_id: int
    command: RingCommand
    asked_at: int
    tries: int
    server: str


class RingClientView(Record, frozen=True):
    """A client at one moment, with the number of requests that ended in each way."""

    name: str
    client_id: str
    outstanding: tuple[Asking, ...]
    done: int
    failed: int
    unknown: int
