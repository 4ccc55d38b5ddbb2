"""Signs and their meanings, for the legend in help.

A pane lists the signs that it can show. The legend has those that are found in its rows, as they are drawn there.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from rich.style import Style

from tui.capture.log_excerpt import SORTS
from tui.drawing.glyphs import Glyphs, Kind, Role
from tui.drawing.paper import Row

Explained = tuple[str, Style, str]
"""A sign as it is on the screen, its style there, and its meaning."""


class Sign(NamedTuple):
    """`pattern` is a regular expression."""

    pattern: str
    meaning: str


def glyph(character: str, meaning: str) -> Sign:
    """A sign of one character. In the ASCII set, where it can be a letter, it must not be part of a word."""
    escaped = re.escape(character)
    return Sign(rf"(?<![\w.]){escaped}(?![^\W\d])(?<!\w(?=\d))" if character.isascii() else escaped, meaning)


def count(character: str, meaning: str) -> Sign:
    """A character that a number follows."""
    return Sign(rf"(?<!\w){re.escape(character)}\d[\d,]*k?", meaning)


def found_in(rows: Sequence[Row], signs: Iterable[Sign]) -> list[Explained]:
    """The first occurrence of each sign that occurs at all."""
    texts = ["".join(char or " " for char in chars) for chars, _ in rows]
    found = []
    for pattern, meaning in signs:
        for text, (_, styles) in zip(texts, rows, strict=True):
            if match := re.search(pattern, text):
                found.append((match[0], styles[match.start()], meaning))
                break
    return found


# ---------------------------------------------------------------- signs that all systems share

ROLES = {
    Role.PRE_CANDIDATE: "a pre-candidate, which asks whether it could win an election",
    Role.LEARNER: "a learner, which gets the log but does not vote",
    Role.JOINING: "a node that is joining",
    Role.LEAVING: "a node that is leaving",
    Role.OUTSIDE: "a node that owns no keys",
    Role.FENCED: "a fenced server, which the controller has shut out",
    Role.STOPPING: "a server that is shutting down",
    Role.STOPPED: "a server that has shut down",
    Role.PREPARING: "a proposer that collects promises",
    Role.PROPOSING: "a proposer that asks the acceptors to accept its value",
    Role.BACKING_OFF: "a proposer that waits before it tries again",
    Role.DECIDED: "a node that has learned the chosen value",
    Role.OUTSIDER: "a node that is no member",
    Role.LOOKING: "a server that is looking for a leader",
    Role.PROSPECTIVE: "an elected leader that is not established yet",
    Role.LEADING: "a leader",
    Role.SYNCHRONISING: "a server that is catching up",
    Role.FOLLOWING: "a follower",
    Role.OBSERVING: "an observer, which follows but does not vote",
    Role.READ_ONLY: "a server that only answers reads",
    Role.ROUTING: "a node that routes requests",
    Role.UNHEALTHY: "a worker that fails its health checks",
    Role.OTHER: "a node that is up",
    Role.DOWN: "a node that is down",
}
"""Any other role is explained by its name."""

KINDS = {
    Kind.APPEND: "log entries for a follower",
    Kind.BEAT: "a heartbeat",
    Kind.ACK: "an acknowledgement",
    Kind.REFUSAL: "a refusal",
    Kind.VOTE_REQUEST: "a request for a vote",
    Kind.VOTE: "a vote that is granted",
    Kind.NO_VOTE: "a vote that is denied",
    Kind.CLIENT: "a client's request",
    Kind.ANSWER: "an answer to a client",
    Kind.STORE: "a write to a replica",
    Kind.STORED: "a replica's acknowledgement of a write",
    Kind.HINT: "a write that is kept for a node that cannot be reached",
    Kind.FETCH: "a request to read",
    Kind.FETCHED: "the answer to a read",
    Kind.COMPARE: "replicas that compare their data",
    Kind.KEYS: "keys that move to another node",
    Kind.TABLE: "the table of who owns which keys",
    Kind.PRODUCE: "a producer's records",
    Kind.PRODUCED: "the answer to a producer",
    Kind.RECORDS: "fetched records",
    Kind.PULL: "a follower's request for records",
    Kind.GROUP: "a message of a consumer group",
    Kind.PREPARE: "a request to promise a ballot",
    Kind.ACCEPT: "a request to accept a value",
    Kind.NOTIFICATION: "a vote in the election of a leader",
    Kind.EPOCH: "the agreement on a new epoch",
    Kind.SYNC: "what a follower needs to catch up",
    Kind.SEGMENT: "a connection's own acknowledgement or reset",
    Kind.OTHER: "a message",
    Kind.LOST: "a message that was lost here",
}
"""Any other kind is explained by its name."""


VALUES = Sign(r"(?<![\w.])c\d+\.\d+(\.\d+)?\b", "a value that a client wrote: its name and a running number")


def of_roles(roles: Iterable[Role], glyphs: Glyphs) -> Iterator[Sign]:
    """The roles of nodes, and the marks of trouble beside them."""
    for role in dict.fromkeys(roles):
        yield glyph(glyphs.roles[role], ROLES.get(role) or _with_article(role.value))
    if glyphs.braille:  # In the ASCII set these two cannot be told from a border or a bracket.
        yield glyph(glyphs.frozen, "a node whose process is paused")
        yield glyph(glyphs.isolated, "a node that is cut off from all other servers")


def of_kinds(kinds: Iterable[Kind], glyphs: Glyphs) -> Iterator[Sign]:
    """Messages."""
    for kind in dict.fromkeys(kinds):
        yield glyph(glyphs.kinds[kind], KINDS.get(kind) or f"{_with_article(kind.value)} message")


def of_events(glyphs: Glyphs) -> Iterator[Sign]:
    """The sorts of events."""
    return (glyph(glyphs.sorts[sort], f"event: {meaning}") for sort, meaning in SORTS.items())


def of_requests(glyphs: Glyphs) -> Iterator[Sign]:
    """The numbers beside a client."""
    yield count(glyphs.good, "requests of a client that were answered")
    yield count(glyphs.ellipsis, "requests that still wait for an answer")
    if glyphs.braille:  # In the ASCII set it looks like the name of a node.
        yield count(glyphs.kinds[Kind.REFUSAL], "requests that failed, and were certainly not done")
    yield count("?", "requests whose outcome is unknown")


def of_selection(glyphs: Glyphs) -> Sign:
    """The mark before a row."""
    return glyph(glyphs.pointer, "the selected node or item")


def _with_article(noun: str) -> str:
    return f"{'an' if noun[0] in 'aeiou' else 'a'} {noun}"
