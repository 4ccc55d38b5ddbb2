"""Files stored on a ring: reading them from this machine, and checking that they come back intact.

A recording identifies the content by its digest, so a replay with different content is refused. Nothing that comes back
is trusted: every chunk is read from the spool by its digest and hashed, and so is the whole file.
"""

from __future__ import annotations

import hashlib
from os.path import expanduser
from pathlib import PurePath
from random import Random
from typing import TYPE_CHECKING

from algorithms.machine import Failed, Record, Unknown
from algorithms.ring.commands import FileFound
from algorithms.ring.versions import Manifest
from playground.io import BadInput, visible, write_bytes
from playground.systems.ring.language.spool import Spool, spool_of

if TYPE_CHECKING:
    from playground.system_api import Running

MADE = "input"
"""The name of the generated file."""

SIZE = 300_000

WORDS = (
    "node", "ring", "token", "key", "range", "owner", "replica", "hint", "quorum", "clock", "epoch", "member", "chunk",
    "gossip", "repair", "sibling", "tombstone", "tree", "leaves", "joins", "moves", "waits", "reads", "writes", "holds",
    "keeps", "finds", "asks", "tells", "counts", "one", "two", "three", "many", "every", "another",
)  # fmt: skip

# ---------------------------------------------------------------- on the way in


def ingest(path: str, sha256: str, spool: Spool, seed: int | str) -> tuple[str, str]:
    """Copy the file to the spool, and return its name and its digest. Raises BadInput if that is not `sha256`.

    Without a path the file is generated from the seed; without `sha256` any content will do.
    """
    if sha256 in spool:  # A replay shares the original run's spool, and the file may have changed since.
        manifest = spool.manifest(sha256)
    elif path:
        manifest = spool.take(expanduser(path))
    else:
        manifest = spool.take_bytes(made_file(seed))
    if sha256 not in ("", manifest.sha256):
        raise BadInput(_another(path, sha256, manifest))
    return visible(PurePath(path).name) or MADE, manifest.sha256


def _another(path: str, sha256: str, manifest: Manifest) -> str:
    what = path or "the file generated from the seed"
    return f"{what} has changed since it was stored: its SHA-256 is {manifest.sha256}, expected {sha256}"


def made_file(seed: int | str) -> bytes:
    """The generated input file: numbered lines of words, so that all chunks differ.

    Only `random()` is used, which gives the same numbers in every version of Python.
    """
    rng = Random(f"{seed}:file")
    lines: list[bytes] = []
    size = 0
    while size < SIZE:
        words = " ".join(WORDS[int(rng.random() * len(WORDS))] for _ in range(12))
        line = f"{len(lines) + 1:05d} {words}.\n".encode()
        lines.append(line)
        size += len(line)
    return b"".join(lines)


# ---------------------------------------------------------------- on the way back


def returned(name: str, outcome: Record, session: Running) -> tuple[bool, str]:
    """`verify` with a cache, because a condition may ask for the same outcome many times."""
    spool = spool_of(session)
    if (name, outcome) not in spool.verified:
        spool.verified[name, outcome] = verify(name, outcome, spool)
    return spool.verified[name, outcome]


def verify(name: str, outcome: Record, spool: Spool) -> tuple[bool, str]:
    """Whether the file was read back unchanged, and a sentence about it."""
    match outcome:
        case FileFound(_, manifest):
            trouble = _trouble(outcome, spool)
            ended = trouble or f"came back whole, SHA-256 {manifest.sha256}"
            return not trouble, f"{name}: {_count(len(manifest.chunks))}, {write_bytes(manifest.size)}, {ended}"
        case Failed(reason) | Unknown(reason):
            return False, f"{name}: did not come back: {reason}"
        case _:
            return False, f"{name}: did not come back"


def _count(chunks: int) -> str:
    return "1 chunk" if chunks == 1 else f"{chunks} chunks"


def _trouble(outcome: FileFound, spool: Spool) -> str:
    """What is wrong with the file; empty if it is intact."""
    manifest = outcome.manifest
    if missing := [number for number, chunk in enumerate(outcome.chunks, 1) if chunk is None]:
        return f"{len(missing)} of them did not come back (the first is number {missing[0]})"
    whole = hashlib.sha256()
    for number, (chunk, wanted) in enumerate(zip(outcome.chunks, manifest.chunks, strict=True), 1):
        piece = spool.read(chunk) if chunk is not None and chunk == wanted else None
        if piece is None:
            return f"chunk {number} does not match the manifest"
        whole.update(piece)
    same = whole.hexdigest() == manifest.sha256
    return "" if same else f"but the assembled file does not match the manifest (SHA-256 {whole.hexdigest()})"
