"""Points of a node's work at which faults happen: what a `When` waits for."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Append, Effect, Erase, Event, Received, Record, Save, Send, Trim
from nodes.agenda import is_of_kind
from nodes.faults import When

Write = Save | Append | Trim | Erase


def is_reached(when: When, event: Event, effects: Sequence[Effect]) -> bool:
    """Whether a turn of the node with this event and these effects is what `when` waits for."""
    match when.trigger:
        case "receives":
            return isinstance(event, Received) and is_of_kind(event.message, when.what)
        case "sends":
            return any(isinstance(effect, Send) and is_of_kind(effect.message, when.what) for effect in effects)
        case "saves":
            return any(isinstance(effect, Save | Append) and is_write(effect, when.what) for effect in effects)
        case _:
            return False


def is_synced(when: When, synced: Sequence[Write]) -> bool:
    """Whether the disk of the node has finished a write that `when` waits for."""
    return when.trigger == "syncs" and any(is_write(write, when.what) for write in synced)


def is_write(write: Write, what: str) -> bool:
    """Whether `what` is the name of the cell or journal, one of its words, or the type of what is written there."""
    match write:
        case Save(name, value):
            records: tuple[Record, ...] = (value,)
        case Append(name, _, records):
            pass
        case _:
            return False
    return what in (name, *name.split(), *(type(record).__name__ for record in records))
