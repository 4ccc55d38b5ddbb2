"""Tells what kind of code a user has named. Nothing runs here."""

from __future__ import annotations

import os
import shlex
import shutil
from collections.abc import Sequence
from typing import Literal

from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief, visible
from playground.session.own_code import hosting

Kind = Literal["class", "machine", "python-program", "other-program", "programs"]
"""All but the last are the code of one server that speaks Maelstrom's protocol. `programs` are plain Python programs:
clients of Kafka, ZooKeeper or Redis, or a cluster of their own."""

IN_WORDS: dict[Kind, str] = {
    "class": "a class",
    "machine": "a state machine",
    "python-program": "a Maelstrom program",
    "other-program": "a Maelstrom program",
}
LARGEST = 64_000_000
"""The bytes of a program in another language that are searched for words."""
INTERPRETERS = ("node", "deno", "bun", "ruby", "perl", "php", "lua", "java", "go", "cargo", "dotnet", "sh", "bash")
SERVICES = ("kafka", "zookeeper", "redis")
"""`playground serve` takes these words."""


def recognise(lines: Sequence[str], stated: str | None = None) -> Kind:
    """The kind of these files or command lines. `stated` is `node` or `programs` if the user has said which.

    Raises BadInput for code that `playground test` cannot take, with the command that can.
    """
    if stated == "programs" or not lines:
        return "programs"
    kinds = [_kind_of(line) for line in lines]
    if len(lines) == 1:
        return "python-program" if stated == "node" and kinds[0] == "programs" else kinds[0]
    for line, kind in zip(lines, kinds, strict=True):
        if kind != "programs" or stated == "node":
            alone = f"playground test {as_argument(line)}"
            raise BadInput(f"{visible(line)} is the code of every server, so it is tested alone: {alone}")
    return "programs"


def _kind_of(line: str) -> Kind:
    if kind := hosting().recognise(line):
        return kind
    files = _files_in_another_language(line)
    if files is None:
        return "programs"
    content = b"".join(map(_beginning, files)).lower()
    for system in SERVICES:
        if system.encode() in content and b"init_ok" not in content and b"maelstrom" not in content:
            serve = f"playground serve {system} --chaos leaders -- {visible(line)}"
            raise BadInput(f"only Python runs in virtual time; to give {brief(line)} real ports, run: {serve}")
    return "other-program"


def _files_in_another_language(line: str) -> list[str] | None:
    """The program's own files; None if the line starts Python, or nothing that exists."""
    try:
        first, *arguments = [line] if os.path.isfile(line) else shlex.split(line)
    except ValueError:
        return None
    if first.lower().endswith(".py") or os.path.basename(first).startswith("python"):
        return None
    if first in INTERPRETERS:
        return [word for word in arguments if os.path.isfile(word)]
    path = first if os.path.isfile(first) else shutil.which(first)
    if path is None or b"python" in _beginning(path)[:200].partition(b"\n")[0]:
        return None
    return [path] if os.access(path, os.X_OK) else None


def _beginning(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read(LARGEST)
