"""What people call the variables of Raft. Names are compared in their `normal` form, and an earlier one wins."""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

AUTO = "auto"
"""In place of the name of the class, module or dict that has the variables: look for it."""
NOWHERE = "none"
"""In place of that name: read nothing."""

TERM = "term"
ROLE = "role"
VOTE = "vote"
LOG = "log"
COMMIT = "commit index"
APPLIED = "last applied"
BASE = "snapshot index"
VOTES = "votes"
NEXT = "next index"
MATCH = "match index"
NAMES = {
    TERM: ("currentterm", "term", "curterm", "currterm", "termnumber", "termnum", "termid", "electionterm"),
    ROLE: ("role", "currentrole", "state", "currentstate", "status", "type", "mode", "isleader", "leading", "leader"),
    VOTE: (
        "votedfor", "votefor", "votedforid", "votedfornode", "votedid", "votednode", "votedcandidate", "votedto",
        "lastvote", "vote", "voted", "hasvoted",
    ),
    LOG: ("log", "logs", "logentries", "entries", "logtable", "loglist"),
    COMMIT: (
        "commitindex", "commitidx", "commitlength", "commitlen", "committedindex", "commitedindex", "lastcommitindex",
        "lastcommittedindex", "commit", "committed", "lastcommitted",
    ),
    APPLIED: ("lastapplied", "lastappliedindex", "appliedindex", "applied"),
    BASE: (
        "base", "logbase", "baseindex", "snapshotindex", "lastincludedindex", "lastsnapshotindex", "snapshotlastindex",
        "snapindex", "logoffset", "offset", "logstart", "firstindex", "startindex",
    ),
    VOTES: ("votes", "votesreceived", "votesgranted", "receivedvotes", "grantedvotes", "voters", "votecount"),
    NEXT: ("nextindex", "sentlength"),
    MATCH: ("matchindex", "ackedlength"),
}  # fmt: skip
"""By meaning. The last three are only shown."""
ESSENTIAL = (TERM, ROLE, VOTE, LOG, COMMIT)
PROGRESS_OF_PEERS = (NEXT, MATCH)

LEADER = "leader"
CANDIDATE = "candidate"
FOLLOWER = "follower"
ROLES = (LEADER, CANDIDATE, FOLLOWER, "precandidate")
ROLE_WORD = "(role)"
"""Stands among the names of the variables, for the role as one of `ROLES`."""

BOOKKEEPING = re.compile(r"^(is|num)?(ack|commit|appl|replica|vote|count|status|state)|time|edat$")
"""The fields of a log's entry that may differ between servers that have the same entry."""
PAYLOAD = re.compile(r"command|cmd|^op|key|val|data")
"""The fields that hold its command. Others may be filled in only at the leader."""


@lru_cache(maxsize=4_096)
def normal(name: str) -> str:
    """`_Node__current_term`, `currentTerm` and `my_current_term` all become `currentterm`."""
    return re.sub(r"^(my|raft|node|server)(?=.)", "", name.rpartition("__")[2].replace("_", "").lower())


@lru_cache(maxsize=4_096)
def role_called(word: str) -> str:
    """The role for a word such as `LEADER`, `STATE_LEADER` or `LeaderState`; empty for any other word."""
    role = re.sub(r"state|role|status|[\W_]", "", normal(word))
    return role if role in ROLES else ""


def may_be_raft(sources: Iterable[str]) -> bool:
    """Whether the code could have a term at all. A search starts thousands of servers, and should not look in vain."""
    return any(TERM in source.lower() for source in sources)


class Hints(NamedTuple):
    """What the user has said about variables that the table does not know."""

    holder: str = AUTO
    meanings: Mapping[str, str] = {}
    """By the program's own name."""
    roles: Mapping[str, str] = {}
    """By the program's own value, as text."""


def read_hints(text: str) -> Hints:
    """Of a text like `Server,term=mandat,leader=2`. Raises ValueError."""
    keys = {meaning.split()[0]: meaning for meaning in ESSENTIAL}
    parts = [[word.strip() for word in part.split("=", 1)] for part in text.split(",") if part.strip()]
    holders = [part[0] for part in parts if len(part) == 1]
    pairs = [part for part in parts if len(part) == 2]
    if len(holders) > 1 or not all(value and key in (*keys, LEADER, CANDIDATE) for key, value in pairs):
        raise ValueError(f"takes one name, and KEY=NAME for any of {', '.join(keys)}, {LEADER} and {CANDIDATE}")
    meanings = {name: keys[key] for key, name in pairs if key in keys}
    return Hints(next(iter(holders), AUTO), meanings, {value: key for key, value in pairs if key not in keys})


COLUMNS = ("variable", "names, the preferred one first")


def rows() -> Iterable[tuple[str, str]]:
    """For the reference."""
    return ((meaning, ", ".join(known)) for meaning, known in NAMES.items())
