"""Tries out what a broker would do with a late copy of an old request.

A link may deliver any request again, but a random copy seldom arrives in the moment in which it does harm. So some old
requests are given to a spare copy of the broker, and the invariants are checked on that. The run does not change.
"""

from collections import deque
from copy import copy
from enum import Enum
from typing import Any

from algorithms.broker.changes import Changes
from algorithms.broker.discovery import GROUP, TRANSACTION, partition_of
from algorithms.broker.messages import (
    AddPartitionsToTxnRequest,
    ConsumerGroupHeartbeatRequest,
    EndTxnRequest,
    HeartbeatRequest,
    InitProducerIdRequest,
    OffsetCommitRequest,
    SyncGroupRequest,
    TxnOffsetCommitRequest,
    WriteTxnMarkersRequest,
)
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Received, Record

TRIED = (
    InitProducerIdRequest,
    OffsetCommitRequest,
    TxnOffsetCommitRequest,
    EndTxnRequest,
    AddPartitionsToTxnRequest,
    SyncGroupRequest,
    HeartbeatRequest,
    ConsumerGroupHeartbeatRequest,
)
RECENT = 7
"""How many of the latest requests of each type are kept, besides the first."""
EARLY_TRIALS = 18
"""After this many trials, only one opportunity in `LATER_PAUSE` is used."""
EARLY_MARKERS = 8
"""After this many writes, only one in `LATER_PAUSE` gets a late copy of a marker."""
LATER_PAUSE = 16
SHARED = ("connections", "image", "quorum", "raft", "active", "fetchers", "parked", "effects", "replicas", "_complete")
"""The parts of a broker that are not copied: these requests do not change them, or the spare gets others."""


class LateCopies:
    """Keeps some old requests of one service, and chooses among them in turn."""

    def __init__(self) -> None:
        self._kept: dict[type, list[Received]] = {request_type: [] for request_type in (*TRIED, WriteTxnMarkersRequest)}
        self._opportunities = self._trials = self._turn = self._writes = 0

    def keep(self, event: Received) -> None:
        """Take a request that a broker has received."""
        kept = self._kept.get(type(event.message))
        if kept is not None and getattr(event.message, "transactional_id", None) != "":
            kept.append(event)
            del kept[1:-RECENT]

    def choose(self, brokers: list[State]) -> tuple[State, Received] | None:
        """An old request, and a spare copy of a broker that would handle it now."""
        self._opportunities += 1
        if self._trials >= EARLY_TRIALS and self._opportunities % LATER_PAUSE:
            return None
        for _ in TRIED:
            self._turn += 1
            cycle, kind = divmod(self._turn, len(TRIED))
            for event in self._candidates(TRIED[kind], is_old=cycle % 2 == 1):
                for state in brokers:
                    if partitions := _affected(state, event.message):
                        self._trials += 1
                        return spare_of(state, partitions), event
        return None

    def marker(self, state: State) -> tuple[State, Received] | None:
        """A late copy of a marker. It matters only for a moment: when the broker has taken records of a transaction."""
        self._writes += 1
        if self._writes <= EARLY_MARKERS or not self._writes % LATER_PAUSE:
            return self.latest(state, WriteTxnMarkersRequest)
        return None

    def latest(self, state: State, kind: type) -> tuple[State, Received] | None:
        """The latest request of this type that concerns the broker, and a spare copy of that."""
        for event in reversed(self._kept[kind]):
            if partitions := _affected(state, event.message):
                return spare_of(state, partitions), event
        return None

    def _candidates(self, kind: type, is_old: bool) -> list[Received]:
        """The first request is often of an earlier generation or epoch, and the last of the previous transaction.

        A commit of offsets is of interest when a later one has overtaken it.
        """
        kept = self._kept[kind]
        if is_old:
            return kept
        return kept[1:] if kind is OffsetCommitRequest else kept[::-1]


def _affected(state: State, request: Any) -> list[TopicPartition]:
    """The logs of this broker to which the request may write. A marker matters only where a transaction is open."""
    if isinstance(request, WriteTxnMarkersRequest):
        led = filter(None, map(state.leading, request.partitions))
        return [replica.partition for replica in led if replica.producers.is_open(request.producer_id)]
    if isinstance(request, InitProducerIdRequest | EndTxnRequest | AddPartitionsToTxnRequest):
        partition = partition_of(state, TRANSACTION, request.transactional_id)
    else:
        partition = partition_of(state, GROUP, request.group)
    return [partition] if partition is not None and state.leading(partition) else []


def spare_of(state: State, partitions: list[TopicPartition]) -> State:
    """A copy of the broker that holds only these partitions."""
    spare = copy(state)
    vars(spare).update({name: _cloned(value) for name, value in vars(state).items() if name not in SHARED})
    spare.effects = []
    spare.replicas = {partition: _cloned(state.replicas[partition]) for partition in partitions}
    return spare


def _cloned(value: Any) -> Any:
    """A deep copy that shares whatever is immutable. That makes it far cheaper than `deepcopy` or a pickle."""
    if value is None or isinstance(value, (int, str, tuple, Record, float, bytes, Enum)):
        return value
    if isinstance(value, dict):
        return {key: _cloned(item) for key, item in value.items()}
    if isinstance(value, list):
        return value.copy() if value and isinstance(value[0], (int, Record)) else [_cloned(item) for item in value]
    if isinstance(value, (deque, set)):
        return value.copy()
    if isinstance(value, Changes):
        return Changes()  # No observer follows a spare.
    twin = object.__new__(type(value))
    for name in getattr(value, "__slots__", None) or vars(value):
        object.__setattr__(twin, name, _cloned(getattr(value, name)))
    return twin
