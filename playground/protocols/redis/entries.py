"""What Redis knows of a key, as the one text that a store keeps for it.

A deadline is part of that text, as an absolute time. So it is replicated, written to disk and compared together with
its value, and no server ever looks at a clock: however late a replica applies a write, it holds what the others hold.
"""

import re
from typing import NamedTuple

from algorithms import kv
from algorithms.binary import NULL, as_bytes, as_text
from playground.io import brief
from playground.protocols.redis.resp import Refusal

DEADLINE = re.compile(rf"until (-?[0-9]{{1,20}})ms{NULL}")
"""Comes before the value, in virtual time. No client can forge it, because no bytes become `NULL`."""


class Entry(NamedTuple):
    """A key's value, and the last millisecond of its life in Unix time. Either may be None."""

    value: bytes | None = None
    deadline: int | None = None

    def at(self, now: int) -> Entry:
        """The entry as clients see it at this Unix time (ms)."""
        return ABSENT if self.deadline is not None and now > self.deadline else self


ABSENT = Entry()


def entry_of(stored: kv.Value, epoch: int) -> Entry:
    """What a store's value stands for. `epoch` is the Unix time at which virtual time began (ms)."""
    if stored is None:
        return ABSENT
    text = kv.text_of(stored)
    found = DEADLINE.match(text)
    return Entry(as_bytes(text[found.end() :]), int(found[1]) + epoch) if found else Entry(as_bytes(text))


def stored_as(entry: Entry, epoch: int) -> str | None:
    """The inverse of `entry_of`."""
    if entry.value is None:
        return None
    return ("" if entry.deadline is None else f"until {entry.deadline - epoch}ms{NULL}") + as_text(entry.value)


class Siblings(Refusal):
    """A store has several concurrent values of one key."""

    def __init__(self, values: list[str]) -> None:
        super().__init__(values)
        self.values = values

    def __str__(self) -> str:
        listed = ", ".join(ascii(brief(value)) for value in self.values)
        return f"SIBLINGS the key has {len(self.values)} concurrent values, which SET or DEL replaces: {listed}"

    def merged(self, epoch: int, now: int) -> tuple[Entry, Refusal | None]:
        """An entry that lives as long as any sibling, and the error for reading it if the living ones differ."""
        living = [each for text in self.values if (each := entry_of(text, epoch).at(now)) != ABSENT]
        if not living:
            return ABSENT, None
        deadlines = [each.deadline for each in living if each.deadline is not None]
        values = list(dict.fromkeys(as_text(each.value or b"") for each in living))
        entry = Entry(living[0].value, max(deadlines) if len(deadlines) == len(living) else None)
        return entry, Siblings(values) if len(values) > 1 else None
