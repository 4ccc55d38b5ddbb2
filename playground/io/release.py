"""Which playground this is. Stored runs carry it, so that a later one can say why it plays them otherwise."""

import hashlib
import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import msgspec

from nodes.random_streams import RandomStream
from playground.io.escaping import brief

VERSION = "2.1.0"
PACKAGES = Path(__file__).parents[2]
SIGNATURE = "# Written by playground"
"""Begins the line that names the release in a saved scenario."""


class Release(msgspec.Struct, frozen=True):
    """A version, a hash of the simulator's code, and a sample of its random numbers.

    The code changes with every commit, and most changes leave all runs alone. Another sample means that a seed no
    longer gives the same run, which can be told without a digest.
    """

    version: str
    code: str
    random: str

    def __str__(self) -> str:
        return brief(f"{self.version}+{self.code}", 40)

    @property
    def commit(self) -> str:
        """The commit that was released; empty for code between two releases."""
        return _COMMITS.get(self.code, "")

    def is_before(self, version: str) -> bool:
        return _numbers(self.version) < _numbers(version)


# These two wrote no release into their files, and are known by their commits.
RELEASE_F575810 = Release("0.1.0", "f575810", "")
RELEASE_0BE8155 = Release("0.1.0", "0be8155", "fdad2719")

_COMMITS = {
    "f575810": "f575810",
    "0be8155": "0be8155",
    "495f7ff3": "49eb6c43",
    "a9e7f0db": "28f93e45",
    "74ca71be": "eb81e2bd",
    "3f1c09dc": "32cb93d9",
    "2b689db7": "6c4476b2",
    "ab40a17b": "c06ae8ac",
    "4e17ef44": "828a549d",
    "bd98536e": "cdfbf4b6",
    "c39ffffd": "f579b7b6",
    "26d095b9": "131a1471",
    "3b5a0956": "0795f34c8",
    "cefd8928": "2e3e60308",
    "b9a1b1f0": "9145f9b33",
    "636a2c68": "8456c2d64",
}
"""By `Release.code`."""


def this_release() -> Release:
    return Release(VERSION, _code_hash(), f"{RandomStream(1, 'sample').below(1 << 32):08x}")


def writer_of(scenario: str) -> Release | None:
    """The release that has saved a run as this scenario; None if a person wrote it."""
    found = re.search(rf"^{SIGNATURE} ([0-9]+(?:\.[0-9]+)*)(?:\+(\w+))?", scenario, re.MULTILINE)
    return Release(found[1], found[2] or "", "") if found else None


@cache
def _code_hash() -> str:
    files = (path for name in ("algorithms", "nodes", "playground") for path in (PACKAGES / name).rglob("*.py"))
    return hash_of_files(b"", sorted(files, key=Path.as_posix))[:8]


def hash_of_files(first: bytes, files: Iterable[Path]) -> str:
    """The SHA-256 of `first` and the files' contents, whatever their line endings."""
    found = hashlib.sha256(first)
    for path in files:
        found.update(path.read_bytes().replace(b"\r\n", b"\n"))
    return found.hexdigest()


def _numbers(version: str) -> list[int]:
    return [int(digits) for digits in re.findall(r"[0-9]{1,9}", version)[:3]]
