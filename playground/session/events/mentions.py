"""Lists the nodes that a note is about.

A node may be called `a` or `no`, so a search of our own sentences would find it everywhere. The nodes of a rule's note
are therefore read from its values. Only a plain text, such as a line that a user's program prints, has to be searched.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import asdict

from algorithms.machine import Note, Record, Words
from playground.session.events.log_line import LogLine
from playground.session.language.names import words_in

NOT_NODES = frozenset((
    # What users have named or stored.
    "file", "group", "groups", "instance", "instance_id", "key", "old_value", "path", "resource", "topic",
    "transactional_id", "value", "znode",
    # Words of a protocol, and parts of a sentence.
    "answer", "decision", "error", "event", "failure", "obstacle", "phase", "policy", "protocol", "reason", "recipe",
    "request", "result", "role",
))  # fmt: skip
"""The names of values whose text is no node, even if a node has the same name. A clause in one is still read."""

FUNCTION_WORDS = frozenset((
    "a", "after", "all", "an", "and", "any", "are", "as", "at", "be", "before", "but", "by", "for", "from", "has",
    "have", "if", "in", "is", "it", "its", "no", "not", "of", "on", "or", "so", "than", "that", "the", "this", "to",
    "up", "was", "with",
))  # fmt: skip
"""Words that any English sentence may have. In a plain text they are not taken for a node's name."""


def mentioned_nodes(note: Note | LogLine, nodes: Sequence[str]) -> list[str]:
    """The `nodes` that a note or a line of the event log is about, in their order.

    Its writer is among them only if a value names it too.
    """
    if note.words is None:
        return nodes_in_plain_text(note.text, nodes)
    names = set(_names_in_values(note.words.values))
    return [node for node in nodes if node in names]


def nodes_in_plain_text(text: str, nodes: Sequence[str]) -> list[str]:
    """The `nodes` that a text without fields names. Use it only for what plug-ins and users have written."""
    words = set(words_in(text)) - FUNCTION_WORDS
    return [node for node in nodes if node in words]


def _names_in_values(values: Mapping[str, object]) -> Iterator[str]:
    for name, value in values.items():
        if isinstance(value, Words):
            yield from _names_in_values(value.values)
        elif name not in NOT_NODES:
            yield from _names_in(value)


def _names_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Record):  # Such as a ballot, which has its proposer.
        yield from _names_in_values(asdict(value))
    elif isinstance(value, tuple):
        for item in value:
            yield from _names_in(item)
