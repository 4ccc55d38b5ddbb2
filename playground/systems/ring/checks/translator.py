"""Translates a ring's requests for histories and for display.

A read returns all siblings; this module does not choose between them.
"""

import msgspec

from algorithms import kv
from algorithms.machine import Ok, Record
from algorithms.ring.commands import Delete, FileFound, Found, GetFile, PutFile, Read, Write
from algorithms.ring.messages import RingResponse
from algorithms.ring.versions import Chunk, Manifest, Value, Version
from playground import checks


class RingTranslator(checks.OperationTranslator):
    """The result of a get is the list of the siblings' values, which is empty if nothing was found."""

    def call(self, command: Record) -> tuple[str, checks.Key, checks.Argument] | None:
        match command:
            case Read(key):
                return "get", key, None
            case Write(key, value):
                return "put", key, plain(value)
            case Delete(key):
                return "delete", key, None
            case PutFile(name, manifest):
                return "file-put", name, plain(manifest)
            case GetFile(name):
                return "file-get", name, None
            case _:
                return None

    def outcome(self, command: Record, result: Record) -> tuple[str, checks.Value]:
        match result:
            case Ok():
                return "ok", None
            case Found(values):
                return "ok", checks.Compound(msgspec.json.encode([plain(value) for value in values]).decode())
            case FileFound():
                return "ok", result.whole
            case _:
                return checks.without_result(result), None

    def details(self, command: Record, result: Record, message: Record) -> checks.Details:
        """The names of the versions that a get found, tombstones included."""
        if not isinstance(message, RingResponse) or not isinstance(command, Read):
            return ()
        names = [f"{version.dot.actor}/{version.dot.counter}" for version in message.versions.siblings]
        return (("versions", checks.Compound(msgspec.json.encode(names).decode())),)


def answer(outcome: Record) -> kv.Value:
    match outcome:
        case Found(values):
            return told(values)
        case FileFound():
            return "whole" if outcome.whole else "missing"
        case _:
            raise AssertionError(f"a request to a ring ended with {outcome}")


def told(values: tuple[Value, ...]) -> kv.Value:
    """A single value unchanged, several joined by `|`, None if there is none."""
    if len(values) <= 1:
        return plain(values[0]) if values else None
    return "|".join(kv.text_of(plain(value)) for value in values)


def value_text(version: Version) -> str:
    """Return the version's value as text, without quotes. A tombstone has an empty text."""
    return kv.text_of(plain(version.value))


def plain(value: Value) -> str | int | float | bool | None:
    """The value, or a description if it is part of a file."""
    match value:
        case Chunk(sha256, size):
            return f"{size} bytes, SHA-256 {sha256}"
        case Manifest(size, sha256, chunks):
            return f"{size} bytes in {len(chunks)} chunks, SHA-256 {sha256}"
        case _:
            return value
