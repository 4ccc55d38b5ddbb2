"""Lists the nodes that a note is about.

A node may be called `a` or `no`, so a search of our own sentences would find it everywhere. The nodes of a rule's note
are therefore read from its values. Only a plain text, such as a line that a user's program prints, has to be searched.
"""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import asdict, astuple

from algorithms.machine import Note, Record, Words
from playground.cluster.event_log.common_sentences import AS_SAVED
from playground.language import words_in
from playground.model import LogLine

NOT_NODES = frozenset((
    # What users have named or stored.
    "file", "group", "groups", "instance", "instance_id", "key", "old_value", "path", "resource", "topic",
    "transactional_id", "value", "znode",
    # Words of a protocol, and parts of a sentence.
    "answer", "decision", "error", "event", "failure", "obstacle", "phase", "policy", "protocol", "reason", "recipe",
    "request", "result", "role",
))  # fmt: skip
"""The names of values whose text is no node, even if a node has the same name. A clause in one is still read."""

QUOTED = ("answer", "command", "failure", "request")
"""The names of values that quote a whole text, in which nodes may be named."""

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


def names_in_fields(line: LogLine) -> set[str]:
    """Return every value of a log line that may be the name of a node, including its writers."""
    names = {*line.node.split(), *_strings_in(line.faults)}
    if line.words is not None:
        names.update(_names_in_values(line.words.values))
    return names


def quoted_texts(line: LogLine) -> list[str]:
    """Return the parts of a log line that have no fields: a command, an error message or a program's output."""
    if line.words is None or line.words.rule.sentence == AS_SAVED.sentence:
        return [line.text]
    return [value for name, value in line.words.values.items() if name in QUOTED and isinstance(value, str)]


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


def _strings_in(value: object) -> Iterator[str]:
    """Yield the strings of a fault, whose fields are nearly all names of nodes, whatever the fields are called."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Record):
        yield from _strings_in(astuple(value))
    elif isinstance(value, tuple):
        for item in value:
            yield from _strings_in(item)
