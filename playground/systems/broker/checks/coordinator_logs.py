"""Reads the log of a coordinator, against which its answers and its new records are checked."""

from collections.abc import Callable, Iterator
from itertools import dropwhile
from typing import Any

from algorithms.broker.discovery import partition_of
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.machine import Append, Received, Send
from nodes.observation import Turn

Broken = Callable[[str, str, str], None]
"""Reports a finding: the node, words that continue a sentence about it, and the source of the rule."""
Receiving = dict[type, Callable[[Turn, State, Any], None]]
Answering = dict[type, Callable[[Turn, State, Any, Any], str | None]]
"""By type of request: a function of the turn, the broker, the request and its response. It returns None or, if the
response claims too much, words that follow "n1 tells c1"."""


def replica_for(state: State, key_type: str, key: str) -> Replica | None:
    """This broker's replica of the log that holds a group or a transactional id, even if it has ceased to lead it."""
    partition = partition_of(state, key_type, key)
    return state.replicas.get(partition) if partition is not None else None


def before(replica: Replica, offset: int) -> Iterator[RecordBatch]:
    """The batches that end at `offset` or earlier, newest first."""
    batches = replica.log.batches
    return (batches[place] for place in reversed(range(min(replica.log.place_of(offset), len(batches)))))


def last_record(replica: Replica, key: str, offset: int) -> tuple[Any, int]:
    """The value of the last record with this key before `offset`, and the end of its batch; None and 0 without one."""
    for batch in before(replica, offset):
        for record in reversed(batch.records):
            if record.key == key:
                return record.value, batch.next_offset
    return None, 0


def committed_when_sent(turn: Turn, replica: Replica, message: object) -> int:
    """How far the log was committed when the broker sent this message.

    A leader without followers commits a record at once, so it can take several steps in one turn.
    """
    later = dropwhile(lambda effect: type(effect) is not Send or effect.message is not message, turn.effects)
    appends = (effect for effect in later if type(effect) is Append and effect.journal == replica.log.journal)
    offsets = (batch.base_offset for append in appends for batch in append.records if isinstance(batch, RecordBatch))
    return min((replica.high_watermark, *offsets))


def received(turn: Turn) -> Any:
    """The message that a turn has received; None for other events."""
    return turn.event.message if type(turn.event) is Received else None


def has_deleted_topics(state: State) -> bool:
    """Whether this broker knows of a topic that was deleted."""
    return state.image.next_topic_id - 1 > len(state.image.topics)
