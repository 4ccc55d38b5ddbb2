"""The form in which a Redis command is given to the gateway: steps that read a key, write it, or change it.

Plans wait inside a world, so their functions are named ones, which can be pickled.
"""

import re
from collections.abc import Callable, Sequence
from enum import Enum, auto
from functools import partial
from operator import itemgetter
from typing import NamedTuple

from algorithms.binary import as_text
from playground.io import brief
from playground.protocols.redis.entries import Entry
from playground.protocols.redis.resp import Refusal, Reply

INTEGER = re.compile(rb"0|-?[1-9][0-9]{0,18}")
INTEGERS = range(-(1 << 63), 1 << 63)
ALL = 1 << 32
"""More keys than any store has."""

Changed = tuple[Entry, Reply]
"""A key's entry after a step, and the step's reply."""
Change = Callable[[Entry, int], Changed]
"""Gets a key's entry, which has not expired, and the Unix time (ms). It may raise Refusal."""


class Access(Enum):
    """What a step needs of the store."""

    READ = auto()
    WRITE = auto()
    """The old value does not matter."""
    REPLACE = auto()
    """Only the reply or the deadline depends on the old entry."""
    UPDATE = auto()
    """The new value depends on it, so nothing may be written in between."""


class Step(NamedTuple):
    """What a command does with one key."""

    key: bytes
    access: Access
    change: Change
    shows_value: bool = False
    """Whether it only reads, and wants to know more than whether and how long the key exists."""


class Plan(NamedTuple):
    """A command. `reply` gets the replies of its steps."""

    steps: Sequence[Step]
    reply: Callable[[list[Reply]], Reply] = itemgetter(0)


class Listing(NamedTuple):
    """A command that needs a page of keys first. `plan` gets those that match, and the cursor of the next page."""

    plan: Callable[[list[bytes], int], Plan]
    pattern: bytes = b"*"
    cursor: int = 0
    size: int = ALL


def on_key(key: bytes, access: Access, change: Callable[..., Changed], *arguments: object) -> Plan:
    """A plan of one step, whose `change` gets these arguments before the entry and the time."""
    return Plan([Step(key, access, partial(change, *arguments))])


def integer(word: bytes) -> int:
    """The word as Redis reads numbers. Raises Refusal."""
    if not INTEGER.fullmatch(word) or int(word) not in INTEGERS:
        raise Refusal("ERR value is not an integer or out of range")
    return int(word)


def quoted(word: bytes) -> str:
    """A client's word for an error message."""
    return ascii(brief(as_text(word[:200])))
