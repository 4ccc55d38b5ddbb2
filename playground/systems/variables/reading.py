"""A server's variables at one moment, and what they mean in Raft."""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from playground.systems.variables.copies import Fields, value_of
from playground.systems.variables.names import (
    APPLIED,
    BOOKKEEPING,
    COMMIT,
    LEADER,
    LOG,
    ROLE,
    ROLE_WORD,
    TERM,
    VOTE,
    normal,
)

_value_of = lru_cache(maxsize=256)(value_of)


class Reading(NamedTuple):
    """`holder` says where the variables are, as in `the Node object`."""

    holder: str = ""
    meanings: Mapping[str, str] = {}
    """The dotted names of Raft's variables, by the keys of `NAMES`. It is empty for another algorithm."""
    copies: Mapping[str, str] = {}
    """By dotted name."""
    is_midway: bool = False
    """Whether a thread may be in the middle of an update, so that the variables need not fit together."""

    def after(
        self, holder: str, meanings: Mapping[str, str], changes: Iterable[tuple[str, str]], is_midway: bool
    ) -> Reading:
        kept = self.copies if holder == self.holder else {}
        copies = {name: copy for name, copy in {**kept, **dict(changes)}.items() if copy}
        return Reading(holder, meanings, copies, is_midway)

    def value(self, meaning: str) -> Any:
        """None if the server has no such variable. The value is shared, so do not change it."""
        return _value_of(self.copies.get(self.meanings.get(meaning, ""), "null"))

    def variables(self) -> dict[str, Any]:
        """All values for people to read, by the last parts of their names."""
        values = {name: _value_of(copy) for name, copy in self.copies.items() if name != ROLE_WORD}
        role = {self.meanings[ROLE]: self.role} if self.role and self.meanings else {}
        return {name.rpartition(".")[2]: value for name, value in (role | values | role).items()}

    @property
    def role(self) -> str:
        return self.copies.get(ROLE_WORD, "").strip('"')

    @property
    def term(self) -> int | None:
        return term if type(term := self.value(TERM)) is int else None

    @property
    def leads(self) -> bool:
        return self.role == LEADER and self.term is not None

    @property
    def vote(self) -> str:
        """Whom it has voted for, in a form that survives JSON; empty if it names nobody."""
        vote = self.value(VOTE)
        return "" if vote == -1 or isinstance(vote, dict) else ":".join(_words(vote))

    @property
    def commit(self) -> int | None:
        """As the server counts. What it has applied is committed too."""
        return commit if type(commit := self.value(COMMIT if COMMIT in self.meanings else APPLIED)) is int else None

    @property
    def log(self) -> list[Any] | None:
        """None unless it is a sequence, or a dict whose keys count from 0 or 1."""
        log = self.value(LOG)
        if not isinstance(log, dict):
            return list(log) if isinstance(log, list | deque) else None
        entries = {str(key): entry for key, entry in log.items()}
        keys = [str(place + ("0" not in entries)) for place in range(len(entries))]
        return [entries[key] for key in keys] if entries.keys() == {*keys} else None

    @property
    def has_dummy_entry(self) -> bool:
        """Whether the log begins with an entry of no real term, so that the real ones count from 1."""
        return any(not any(word.strip("0").isdigit() for word in _words(entry)) for entry in (self.log or [])[:1])


def are_same(one: object, other: object) -> bool:
    """Whether two entries of logs may be the same one.

    An entry changes its form on its way: a tuple arrives as a list, an object as a dict, and a number comes back from a
    file as text. A leader may also keep more in it, such as the client's address. So only the words in them count.
    """
    if one == other:
        return True
    mine, theirs = Counter(_words(one)), Counter(_words(other))
    return mine <= theirs or theirs <= mine


def _words(value: Any) -> Iterator[str]:
    if isinstance(value, Fields) or hasattr(value, "_asdict"):
        value = vars(value) if isinstance(value, Fields) else value._asdict()
    if isinstance(value, dict):
        value = [item for name, item in value.items() if not BOOKKEEPING.search(normal(str(name)))]
    if isinstance(value, list | tuple):
        for item in value:
            yield from _words(item)
    elif type(value) in (str, int):
        yield from re.findall(r"\w+", str(value))
