"""What a picture shows of a server's attributes, read by the names and shapes that people usually give them.

The attributes may be live objects, or their plain copies in a found run. Nothing here decides a verdict, so a wrong
guess costs only a picture, and whatever is not recognised is still listed as text.
"""

import re
from collections import deque
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from algorithms.maelstrom.protocol import WORKLOADS
from playground.io import visible
from playground.usercode.hosts.maelstrom.search.values import Writer, text
from playground.usercode.hosts.variables import names as raft
from playground.usercode.hosts.variables.names import NAMES, normal

TAIL = 70
"""Entries at the end of a log. The widest screen shows fewer."""
REQUESTS = frozenset(kind for requests in WORKLOADS.values() for kind in requests)

# A picture may guess more boldly than a check, so it knows a few more names.
TERM = (*NAMES[raft.TERM], "t", "epoch", "view", "ballot")
PHASE = ("role", "state", "phase", "status", "mode")
COMMIT = (*NAMES[raft.COMMIT], *NAMES[raft.APPLIED])
BASE = NAMES[raft.BASE]
VOTES = NAMES[raft.VOTES]
VOTED_FOR = NAMES[raft.VOTE]
INDEX = ("index", "idx")


class LogEntry(NamedTuple):
    term: int | None
    words: str


class LogTail(NamedTuple):
    """The last entries of a list of `length`. `base` and `commit` are as the server counts them."""

    entries: tuple[LogEntry, ...] = ()
    length: int = 0
    base: int = 0
    commit: int | None = None

    def at(self, index: int) -> LogEntry | None:
        """The entry with this index, counted from 1, if it is among the last ones."""
        return self.entries[index - self.length - 1] if 0 <= self.length - index < len(self.entries) else None

    def counted_from(self, new: LogTail) -> LogTail:
        """The same with entries counted from 1, so that `length` is the last index and `base` the last one dropped.

        People count from 0 or from 1, with or without a dummy entry in front. The log of a `new` server tells which:
        whatever numbers it has mean "nothing yet".
        """
        real = max(0, self.length - new.length)
        base = self.base - new.base
        commit = None if self.commit is None else self.commit - (new.commit or 0)
        return LogTail(self.entries[max(0, len(self.entries) - real) :], base + real, base, commit)


class Portrait(NamedTuple):
    """One server. `values` are all its attributes as text, except for the `log`."""

    values: Mapping[str, str] = {}
    log: LogTail | None = None
    votes: tuple[str, ...] | int | None = None
    """Who has voted for it, or only how many have."""
    voted_for: str = ""
    phase: str = ""
    """The word in an attribute such as `state`, in lower case."""


class _AsTold(Writer):
    """For the attributes in a story. They are plain already, and a second pass would quote their numeric keys."""

    def plain(self, value: Any, depth: int = 0) -> Any:
        return value


def portrait_of(attributes: Mapping[str, Any], workload: str, are_told: bool = False) -> Portrait:
    """A bounded copy, which later turns do not change."""
    writer = (_AsTold if are_told else Writer)(WORKLOADS.get(workload, {}), shows_keys=True)
    name = _named({name: name for name in attributes}, NAMES[raft.LOG])
    plain = {other: writer.plain(value) for other, value in attributes.items() if other != name}
    log = _log(attributes[name], plain, writer) if name else None
    if name and log is None:
        plain[name] = writer.plain(attributes[name])
    values = {visible(other): visible(text(value)) for other, value in plain.items()}
    phase = _named({other: value for other, value in values.items() if value.isidentifier()}, PHASE) or ""
    return Portrait(values, log, _votes(_named(plain, VOTES)), text(_named(plain, VOTED_FOR)), phase.lower())


def _named(fields: Mapping[str, Any], names: Sequence[str], kind: type | None = None) -> Any:
    """The value with the first of these names, if any. With a `kind`, values of other types do not count."""
    known = {normal(name): value for name, value in fields.items() if kind in (None, type(value))}
    return next((known[name] for name in names if name in known), None)


def _votes(value: Any) -> tuple[str, ...] | int | None:
    if value is None or type(value) is int:
        return value
    granted = [name for name, vote in value.items() if vote] if isinstance(value, dict) else value
    return tuple(dict.fromkeys(re.findall(r"\w+", text(granted))))


def _log(log: Any, others: Mapping[str, Any], writer: Writer) -> LogTail | None:
    """None unless it is a list, or an object with one called `entries`."""
    inside = log if isinstance(log, dict) else getattr(log, "__dict__", {})
    fields = {**others, **{str(name): value for name, value in inside.items()}}
    whole = _named(fields, ("entries",)) if inside else log
    if not isinstance(whole, list | tuple | deque):
        return None
    entries = [writer.plain(entry) for entry in list(whole)[-TAIL:]]
    base = _named(fields, BASE, int)
    if base is None:
        base = _named(_named(fields, ("snapshot",), dict) or {}, (*INDEX, *BASE), int)
    place = _place_of_term([entry for entry in entries if isinstance(entry, list)], _named(fields, TERM, int))
    tail = tuple(_entry(entry, place, writer) for entry in entries)
    return LogTail(tail, len(whole), base or 0, _named(fields, COMMIT, int))


def _place_of_term(entries: Sequence[list[Any]], newest: int | None) -> int | None:
    """Where tuples have their term. Of several numbers, it is the one that neither counts up nor exceeds `newest`."""
    columns = enumerate(zip(*entries, strict=False))
    numbers = {place: column for place, column in columns if all(type(value) is int for value in column)}

    def doubts(place: int) -> tuple[bool, bool]:
        counts_up = all(later == earlier + 1 for earlier, later in pairwise(numbers[place]))
        return newest is not None and max(numbers[place]) > newest, counts_up

    return min(numbers, key=doubts, default=None)


def _entry(entry: Any, place: int | None, writer: Writer) -> LogEntry:
    """An entry is called after the client's request in it, if there is one."""
    if isinstance(entry, dict):
        term = _named(entry, TERM, int)
        parts = [writer.request(entry), *(part for name, part in entry.items() if normal(name) not in (*TERM, *INDEX))]
    elif isinstance(entry, list):
        term = None if place is None else entry[place]
        parts = [part for at, part in enumerate(entry) if at != place]
    else:
        term = None
        parts = [entry]
    words = [text(part) for part in parts if part not in (None, "", {}, [])]
    request = next((part for part in words if part.partition(" ")[0] in REQUESTS), "")
    return LogEntry(term, visible(request or " ".join(words) or "no-op"))
