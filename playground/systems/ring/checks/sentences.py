"""The wording of findings about a ring. A sentence names the key, the nodes and the time."""

from collections.abc import Iterable

from algorithms.placement.ring import Member
from algorithms.ring.table import Ring
from algorithms.ring.versions import Chunk, Manifest, Value, Version
from algorithms.units import SECOND
from algorithms.wording import join_with_and
from playground.checks import value_text

LONGEST = 40
"""The maximum length of a value in a sentence."""


def moment(at: int) -> str:
    """A virtual time (us) as `12.345 s`."""
    return f"{at / SECOND:.3f} s"


def names(nodes: Iterable[str]) -> str:
    """`n1, n2 and n3`, or `nobody` for an empty list."""
    return join_with_and(list(nodes)) or "nobody"


def value(what: Value) -> str:
    """A value for a sentence."""
    match what:
        case Chunk(sha256, size):
            return f"a chunk of {size:,} bytes ({sha256[:8]}…)"
        case Manifest(size=size, chunks=chunks):
            return f"a file of {size:,} bytes in {len(chunks)} chunks"
        case _:
            text = value_text(what)
            return text if len(text) <= LONGEST else f"{text[:LONGEST]}… ({len(text)} characters)"


def version(key: str, what: Version) -> str:
    """`k1 = "a"`, or `the delete of k1`."""
    return f"the delete of {key}" if what.deleted else f"{key} = {value(what.value)}"


def as_hint(cell: str) -> str:
    """` (as a hint for n3)` if this cell of a disk is a hint; empty if it is the node's own copy."""
    return f" (as a hint for {cell.split('/', 2)[1]})" if cell.startswith("hint/") else ""


def found(siblings: Iterable[Version]) -> str:
    """The result of a read: `"a" | "b"`, or `nothing`."""
    return " | ".join(value(version.value) for version in siblings if not version.deleted) or "nothing"


def values(written: Version) -> tuple[str, ...]:
    """What a read lacks that has missed this version, for `Finding.missed`."""
    return () if written.deleted else (str(written.value),)


def table(ring: Ring) -> str:
    """The members, `n1 n2 n3`, and any pending change."""
    coming = f" (changing to {_members(ring.coming)})" if ring.coming else ""
    return f"{_members(ring.members)}{coming}"


def _members(members: tuple[Member, ...]) -> str:
    return " ".join(member.name if member.weight == 1 else f"{member.name}×{member.weight:g}" for member in members)


def more(count: int) -> str:
    """The number of further findings that are not described."""
    return f" ({count - 1:,} more)" if count > 1 else ""
