"""The commands of a ring client, and their results.

A write succeeds with `Ok` and a read with `Found`. A change of members succeeds with `Ok` as soon as the new ring is
agreed; its ranges move after that. Otherwise a command ends with `Failed` (nothing was changed) or `Unknown`.
"""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.ring.versions import Chunk, Manifest, Value


class Quorum(Record, frozen=True):
    """The quorum of one request; 0 stands for the store's setting.

    The first `n` nodes of the preference list are asked, and `r` or `w` of them must answer. The number of replicas in
    the long run is always the store's N.
    """

    n: int = 0
    r: int = 0
    w: int = 0


class Read(Record, frozen=True):
    """Read `key`. The client's next write of the key replaces exactly what it has read (Dynamo 4.4)."""

    key: str
    quorum: Quorum = Quorum()


class Write(Record, frozen=True):
    """Write `key`, replacing the values that this client has seen."""

    key: str
    value: Value
    quorum: Quorum = Quorum()


class Delete(Record, frozen=True):
    """Delete the values of `key` that this client has seen."""

    key: str
    quorum: Quorum = Quorum()


class AddNode(Record, frozen=True):
    """Add `node` to the ring. With weight 1 it gets `virtual_nodes` tokens."""

    node: str
    weight: float = 1.0


class RemoveNode(Record, frozen=True):
    """Remove `node` from the ring, whether it is up or not. With `force`, at once and without copying its keys."""

    node: str
    force: bool = False


class SetWeight(Record, frozen=True):
    """Change the weight of `node`, and with it the node's share of the ring."""

    node: str
    weight: float


class RepairNodes(Record, frozen=True):
    """Let each of `nodes` compare its keys with their other replicas. Success means only that this has begun."""

    nodes: tuple[str, ...]


class PutFile(Record, frozen=True):
    """Write a file: its chunks as `file/NAME/000000` and so on, then its manifest as `file/NAME`."""

    name: str
    manifest: Manifest
    quorum: Quorum = Quorum()


class GetFile(Record, frozen=True):
    """Read a file: its manifest, then its chunks."""

    name: str
    quorum: Quorum = Quorum()


RingCommand = Read | Write | Delete | AddNode | RemoveNode | SetWeight | RepairNodes | PutFile | GetFile


class Found(Record, frozen=True):
    """The values that a read found: none if the key does not exist, several if it has siblings."""

    values: tuple[Value, ...] = ()

    @property
    def value(self) -> Value | None:
        """The only value, or None if the key does not exist, as in `Ok`. Raises ValueError if there are siblings."""
        if len(self.values) > 1:
            raise ValueError(f"concurrent writes have left the siblings {self.values!r}; choose among them in .values")
        return self.values[0] if self.values else None


class FileFound(Record, frozen=True):
    """What reading a file found. A chunk is None if it could not be read."""

    name: str
    manifest: Manifest
    chunks: tuple[Chunk | None, ...]

    @property
    def whole(self) -> bool:
        """Whether all chunks were found."""
        return self.chunks == self.manifest.chunks


FILES = "file/"


def chunk_key(name: str, number: int) -> str:
    """The key of a file's chunk; the first is number 0."""
    return f"{manifest_key(name)}/{number:06d}"


def manifest_key(name: str) -> str:
    """The key of a file's manifest. Slashes are escaped, so that a file `a/000000` is no chunk of `a`."""
    return FILES + name.replace("%", "%25").replace("/", "%2F")


def file_name(key: str) -> str:
    """The name of the file whose manifest has this key."""
    return key.removeprefix(FILES).replace("%2F", "/").replace("%25", "%")
