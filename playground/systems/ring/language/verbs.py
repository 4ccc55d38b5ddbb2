"""The requests that a ring supports in addition to those of every store, as sentences and as values."""

from __future__ import annotations

from typing import TYPE_CHECKING

from lark import Token

from algorithms.machine import Record
from playground.io import NODES, BadInput, Range
from playground.language import GrammarError, Resolution, Words, quote, write_group, write_key, write_number, write_who
from playground.model import Choice, Group, Named, Reach, Request, Several, Some, Who
from playground.systems.store import Flags, read_reach

if TYPE_CHECKING:
    from playground.system_api import Running

INPUT = "input"
"""This word, unless quoted, means the run's input file."""
WEIGHT = Range(0.001, 1_000.0)
"""Beyond this range a node would have no tokens, or nearly all."""


class Delete(Record, frozen=True):
    """Delete `key`."""

    key: str


class AddNode(Record, frozen=True):
    """Add `node` to the ring. It is created if it does not exist. An empty name means the next free one."""

    node: str
    weight: float | None = None
    """None stands for the weight that gives the node a fair share, which is usually 1."""


class RemoveNode(Record, frozen=True):
    """Remove `node` from the ring. Its process keeps running. With `force`, its keys are not copied first."""

    node: Who
    force: bool = False


class SetWeight(Record, frozen=True):
    """Give `node` `weight` times the default number of tokens."""

    node: Who
    weight: float


class RepairNodes(Record, frozen=True):
    """Let `nodes` compare their keys with the other replicas."""

    nodes: Group


class PutFile(Record, frozen=True):
    """Store the file at `path` (on this machine; empty for the run's input file) under `name`.

    A resolved request has a name and the SHA-256 of the content as 64 hex digits.
    """

    path: str
    name: str = ""
    sha256: str = ""


class GetFile(Record, frozen=True):
    """Read this file back and compare it."""

    name: str


class Verbs(Words):
    """Builds the sentences; each method is named after its rule in the grammar."""

    def delete(self, key: str, flags: Flags) -> tuple[Delete, Reach]:
        return Delete(key), read_reach(flags, "delete", "nw")

    def add_node(self, name: Token | None, flag: Token | None, weight: Token | None) -> Record:
        """Introduces the name for the rest of the sentence."""
        if name is None:
            return AddNode("", None if weight is None else _weight(weight))
        if self._names is not None and name not in self._names.nodes:
            self._names = self._names.and_nodes([str(name)])
        return AddNode(str(name), None if weight is None else _weight(weight))

    def remove_node(self, node: Who, force: Token | None = None) -> Record:
        return RemoveNode(node, force is not None)

    def add_nodes(self, count: Token) -> Record:
        return Several(AddNode(""), self._count(count, NODES, "nodes"))

    def remove_nodes(self, count: Token) -> Record:
        """Which nodes are the last ones is only known when the command is carried out."""
        return Several(RemoveNode(Named("")), self._count(count, NODES, "nodes"))

    def set_weight(self, node: Who, weight: Token) -> Record:
        return SetWeight(node, _weight(weight))

    def repair(self, nodes: Group | None) -> Record:
        return RepairNodes(nodes or (Some(Choice.ALL),))

    def put_file(self, path: str, name: str | None, sha256: Token | None) -> Record:
        return PutFile(path, name or "", sha256.split()[1] if sha256 else "")

    def get_file(self, name: str) -> Record:
        return GetFile(name)

    def bare_path(self, token: Token) -> str:
        return "" if token == INPUT else str(token)

    def quoted_path(self, token: Token) -> str:
        path = self.text_of(token)
        if not path or "\0" in path:
            raise GrammarError(token, f"{token} is not a file path")
        return path


def _weight(number: Token) -> float:
    weight = float(number)
    if weight not in WEIGHT:
        raise GrammarError(number, f"a weight must be above 0 (from {WEIGHT.least:g} to {WEIGHT.most:g}), not {number}")
    return weight


def _put_file(request: PutFile) -> str:
    digest = f" sha256 {request.sha256}" if request.sha256 else ""
    name = f" as {write_key(request.name)}" if request.name else ""
    return f"file put {quote(request.path) if request.path else INPUT}{name}{digest}"


def _add_node(request: AddNode, nodes: Resolution) -> AddNode:
    name = request.node or nodes.new_name()
    nodes.must_be_a_server(name)
    return AddNode(name, request.weight)


def _check_room(count: int, _: object, nodes: Resolution) -> None:
    present = len(nodes.servers)
    if present + count > NODES.most:
        raise BadInput(f"cannot add {count} nodes to a cluster of {present}; the limit is {NODES.most} nodes")


def _write_add_node(request: AddNode) -> str:
    weight = "" if request.weight is None else f"--weight {write_number(request.weight)}"
    return " ".join(filter(None, ("add node", request.node, weight)))


def _read_in(request: PutFile, session: Running) -> PutFile:
    """Copy the file to the session's spool, and refer to it by its digest."""
    from playground.systems.ring.language.files import ingest
    from playground.systems.ring.language.spool import spool_of

    path = request.path or session.given
    name, sha256 = ingest(path, request.sha256, spool_of(session), session.seed)
    return PutFile(path, request.name or name, sha256)


def _check_input(path: str) -> None:
    from playground.systems.ring.language.spool import check_file

    check_file(path)


def _returned(request: GetFile, outcome: Record, session: Running) -> str:
    from playground.systems.ring.language.files import returned

    return returned(request.name, outcome, session)[1]


def _is_intact(request: GetFile, outcome: Record, session: Running) -> bool:
    from playground.systems.ring.language.files import returned

    return returned(request.name, outcome, session)[0]


REQUESTS = {
    Delete: Request("delete", lambda request: f"delete {write_key(request.key)}"),
    AddNode: Request(
        "add node",
        _write_add_node,
        "node",
        _add_node,
        is_about_nodes=True,
        makes_node=True,
        is_administrative=True,
        check_count=_check_room,
    ),
    RemoveNode: Request(
        "remove node",
        lambda request: f"remove node {write_who(request.node)}{' --force' if request.force else ''}",
        "node",
        lambda request, nodes: RemoveNode(nodes.named(request.node), request.force),
        is_about_nodes=True,
        is_administrative=True,
    ),
    SetWeight: Request(
        "weight",
        lambda request: f"weight {write_who(request.node)} {write_number(request.weight)}",
        "node",
        lambda request, nodes: SetWeight(nodes.named(request.node), request.weight),
        is_about_nodes=True,
        is_administrative=True,
    ),
    RepairNodes: Request(
        "repair",
        lambda request: f"repair {write_group(request.nodes)}",
        "nodes",
        lambda request, nodes: RepairNodes(nodes.servers_only(nodes.group(request.nodes))),
        is_administrative=True,
    ),
    PutFile: Request(
        "file put", _put_file, read_in=_read_in, needs_input=lambda request: not request.path, check_input=_check_input
    ),
    GetFile: Request(
        "file get", lambda request: f"file get {write_key(request.name)}", returned=_returned, is_intact=_is_intact
    ),
}
