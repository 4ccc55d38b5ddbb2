"""A server's variables at one moment, and what they mean in Raft.

An update may be half done while a thread waits for `fsync` or is interrupted at I/O, or while a lock in the holder or
in its module is held. For Raft's checks, a lock stops counting once it has been held for 100 ms and the server sends a
message.
"""

import re
from collections import Counter, deque
from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import zip_longest
from typing import Any, NamedTuple

from playground.usercode.hosts.variables.copies import Fields, value_of
from playground.usercode.hosts.variables.names import (
    APPLIED,
    BOOKKEEPING,
    COMMIT,
    LEADER,
    LOG,
    PAYLOAD,
    ROLE,
    ROLE_WORD,
    TERM,
    VOTE,
    normal,
)

WORD = re.compile(r"(?:(?<!\w)-(?=\d))?\w+")
"""A word, or a number with its sign."""
SYMBOL = re.compile(r"""\w+|[^\s'"]""")
"""What counts in two texts of one format. Python and JSON write different quotes."""
CLOCK = 1e9
"""A larger float is a Unix time, which each server may take for itself."""

_value_of = lru_cache(maxsize=256)(value_of)


class VariableSnapshot(NamedTuple):
    """`holder` says where the variables are, as in `the Node object`."""

    holder: str = ""
    meanings: Mapping[str, str] = {}
    """The dotted names of Raft's variables, by the keys of `NAMES`. It is empty for another algorithm."""
    copies: Mapping[str, str] = {}
    """By dotted name."""
    is_midway: bool = False
    """Whether a thread may be in the middle of an update, so that the variables need not fit together."""
    is_locked: bool = False
    """Whether a lock is held. A user's rule need not hold then, for however long that lasts."""

    def after(
        self,
        holder: str,
        meanings: Mapping[str, str],
        changes: Iterable[tuple[str, str]],
        is_midway: bool,
        is_locked: bool = False,
    ) -> VariableSnapshot:
        kept = self.copies if holder == self.holder else {}
        copies = {name: copy for name, copy in {**kept, **dict(changes)}.items() if copy}
        return VariableSnapshot(holder, meanings, copies, is_midway, is_locked)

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


def are_same(one: object, other: object, is_whole_entry: bool = True) -> bool:
    """Whether two entries of logs, or two parts of entries, may be the same.

    An entry changes its form on its way: a tuple arrives as a list, an object as a dict, and a number comes back from a
    file as text. A leader may also keep further fields in a whole entry, such as the client's address.
    """
    if one == other:
        return True
    one = _plain(one)
    other = _plain(other)
    if isinstance(one, list) and isinstance(other, list):
        may_have_more = is_whole_entry and min(len(one), len(other)) > 1  # Both have a term and a command.
        pairs = enumerate(zip_longest(one, other))
        return all(_agree(*pair, is_optional=may_have_more and place > 1) for place, pair in pairs)
    if isinstance(one, dict) and isinstance(other, dict) and (one.keys() <= other.keys() or other.keys() < one.keys()):
        shared = one.keys() & other.keys()
        required = {name for name in shared if PAYLOAD.search(name)}
        may_have_more = is_whole_entry and len(shared) > 1
        return all(
            _agree(one.get(name), other.get(name), is_optional=may_have_more and name not in required)
            for name in one | other
        )
    if isinstance(one, str) and isinstance(other, str):
        return SYMBOL.findall(one) == SYMBOL.findall(other)
    if not is_whole_entry and Counter(_words(one)) != Counter(_words(other)):
        return False
    return _is_within(one, other) or _is_within(other, one)


def _agree(one: object, other: object, is_optional: bool) -> bool:
    """Compares one field of two entries. Protobuf leaves out a field that is 0."""
    mine = _words(one)
    theirs = _words(other)
    if {*mine, *theirs} <= {"0"} or (is_optional and not (mine and theirs)):
        return True
    return are_same(one, other, is_whole_entry=False)


def _is_within(part: object, whole: object) -> bool:
    """For values of different forms, whose fields may come in any order. The words of one field stay together."""
    fields = _texts(part)
    text = " ".join(_texts(whole))
    if not fields:
        return not text
    return Counter(_words(part)) <= Counter(_words(whole)) and all(f" {field} " in f" {text} " for field in fields)


def _plain(value: Any) -> Any:
    """A record as a dict without its bookkeeping, a sequence as a list, and bytes as text."""
    if isinstance(value, Fields) or hasattr(value, "_asdict"):
        value = vars(value) if isinstance(value, Fields) else value._asdict()
    if isinstance(value, dict):
        fields = {normal(str(name)): item for name, item in value.items()}
        return {name: item for name, item in fields.items() if not BOOKKEEPING.search(name)}
    if isinstance(value, bytes):
        return value.decode(errors="backslashreplace")
    return list(value) if isinstance(value, tuple) else value


def _texts(value: Any) -> list[str]:
    """The words of each text or number in the value. Flags and times are left out."""
    value = _plain(value)
    if isinstance(value, dict | list):
        return [text for item in (value.values() if isinstance(value, dict) else value) for text in _texts(item)]
    if type(value) is float and value < CLOCK:
        value = f"{value:g}"  # Protobuf rounds it.
    words = WORD.findall(str(value)) if type(value) in (str, int) else []
    return [" ".join(words)] if words else []


def _words(value: Any) -> list[str]:
    return " ".join(_texts(value)).split()
