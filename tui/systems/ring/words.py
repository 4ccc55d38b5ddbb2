"""Values, commands and results of the ring store in words."""

from __future__ import annotations

from algorithms.machine import Record, counted
from algorithms.ring.commands import (
    AddNode,
    Delete,
    Found,
    GetFile,
    PutFile,
    Read,
    RemoveNode,
    RepairNodes,
    RingCommand,
    SetWeight,
    Write,
)
from algorithms.ring.versions import Chunk, Manifest, Value, Versions
from playground.systems.ring import unpadded
from tui.drawing.words import size_words

LONGEST = 24
"""The most characters of one value."""


def value_as_typed(value: Value) -> str:
    """The value as it is typed, shortened if it is long."""
    match value := unpadded(value):
        case Chunk(sha256, size):
            return f"chunk {sha256[:8]} of {size_words(size)}"
        case Manifest(size=size, chunks=chunks):
            return f"file of {size_words(size)} in {counted(len(chunks), 'chunk')}"
        case str() if len(value) > LONGEST:
            return f'"{value[:LONGEST]}…" ({size_words(len(value.encode()))})'
        case str():
            return f'"{value}"'
        case None:
            return "null"
        case _:
            return str(value)


def command_words(command: RingCommand) -> str:
    """The command as it is typed."""
    match command:
        case Read(key):
            return f"get {key}"
        case Write(key, value):
            return f"put {key} {value_as_typed(value)}"
        case Delete(key):
            return f"delete {key}"
        case AddNode(node, weight):
            return f"add node {node}" + (f" --weight {weight:g}" if weight != 1 else "")
        case RemoveNode(node, force):
            return f"remove node {node}" + (" --force" if force else "")
        case SetWeight(node, weight):
            return f"weight {node} {weight:g}"
        case RepairNodes(nodes):
            return f"repair {' '.join(nodes)}"
        case PutFile(name):
            return f"file put {name}"
        case GetFile(name):
            return f"file get {name}"


def sibling_words(versions: Versions) -> tuple[str, ...]:
    """The values of the siblings, in the order of their dots."""
    return tuple("deleted" if sibling.deleted else value_as_typed(sibling.value) for sibling in versions.siblings)


def result_words(outcome: Record) -> str:
    """The result of a read; empty if all systems have such results."""
    match outcome:
        case Found(()):
            return "nothing found"
        case Found((value,)):
            return f"found {value_as_typed(value)}"
        case Found(values):
            return f"found {counted(len(values), 'sibling')}: {' | '.join(map(value_as_typed, values))}"
        case _:
            return ""
