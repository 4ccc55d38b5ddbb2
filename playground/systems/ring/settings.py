"""Refuses settings of a ring that contradict each other. Errors state the place and the reason."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from algorithms.machine import Record
from algorithms.placement.hashing import hash_named
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.settings import RingSettings
from playground.io import NODES, SOME, TIME_OR_NONE, Range, Ranges, brief, nearest
from playground.system_api import Variable

if TYPE_CHECKING:
    from playground.io import Table

RANGES: Ranges = {
    **dict.fromkeys(("n", "r", "w"), NODES),
    "virtual_nodes": Range(1, 1_000),
    **dict.fromkeys(("hint_lifetime", "tombstone_grace", "remove_dead_after"), TIME_OR_NONE),
    **dict.fromkeys(("replica_timeout", "read_timeout", "speculative_retry"), TIME_OR_NONE),
    **dict.fromkeys(("speculative_retry_min", "speculative_retry_max"), TIME_OR_NONE),
    "speculative_percentile": Range(0, 100),
    "allocate_tokens_for": Range(0, NODES.most),
    "buckets": Range(1, 10_000),
    "transfer_chunk": SOME,
    "preloaded_keys": Range(0, 10_000),
}
CLIENT_RANGES: Ranges = {"chunks_at_once": Range(1, 1_000), "busy_backoff": TIME_OR_NONE}

TOKENS = re.compile(r"([^\s=]+)=((?: *[0-9]{1,2}(?:\.[0-9]{1,9})?(?= |$))+) *")
KEY_NAME = re.compile(r"[\w-]{1,64}")

VARIABLES = (
    Variable("n", "replicas (N)", "Number of nodes that store each key.", flag="--n"),
    Variable(
        "r", "read quorum (R)", "Replicas that must respond to a read. Reads can be stale unless R + W > N.", flag="--r"
    ),
    Variable("w", "write quorum (W)", "Replicas that must persist a write before it is acknowledged.", flag="--w"),
    Variable("virtual_nodes", "tokens", "Tokens (virtual nodes) per node. More tokens spread keys more evenly."),
)


def check(table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
    """Raise BadInput if such a ring, or such a client, is impossible on these nodes."""
    if isinstance(settings, RingClientSettings) and settings.coordinator not in (None, *nodes):
        name = settings.coordinator or ""
        raise table.wrong("coordinator", f'"coordinator": unknown node "{name}"{_nearest(name, nodes)}')
    if not isinstance(settings, RingSettings):
        return
    try:
        hash_named(settings.hash)
    except ValueError as error:
        raise table.wrong("hash", str(error)) from None
    # Unlike n, replication_factor also adjusts the quorums.
    remedy = f"set {table.path[-1]}.replication_factor={len(nodes)}"
    check_reach(table, settings.n, settings.r, settings.w, nodes, remedy)
    _check_zones(table, settings.zones, nodes)
    _check_tokens(table, settings.initial_tokens)
    _check_key_names(table, settings.preloaded_names)


def check_reach(table: Table, n: int, r: int, w: int, nodes: tuple[str, ...], remedy: str = "reduce n") -> None:
    """Check the quorums. If there are too few nodes, the error is reported for n, and ends with `remedy`."""
    if n > len(nodes):
        sentence = f"the replication factor (n = {n}) exceeds the node count ({len(nodes)}); {remedy}"
        raise table.wrong("n", sentence) if "n" in table.values else _above(table).wrong("nodes", sentence)
    for name, count, what in (("r", r, "read"), ("w", w, "write")):
        if count > n:
            key = name if name in table.values else "n"
            raise table.wrong(key, f"the {what} quorum ({name} = {count}) exceeds the replication factor (n = {n})")


def _above(table: Table) -> Table:
    """The enclosing table, for error messages."""
    return type(table)({}, table.where, table.source, table.path[:-1])


def _check_zones(table: Table, zones: tuple[str, ...], nodes: tuple[str, ...]) -> None:
    seen: dict[str, None] = {}
    for entry in zones:
        node, sign, zone = entry.partition("=")
        if not (sign and zone):
            raise table.wrong("zones", f'invalid entry "{entry}"; expected NODE=ZONE, such as "{nodes[0]}=east"')
        if node not in nodes:
            raise table.wrong("zones", f'"{entry}": unknown node "{node}"{_nearest(node, nodes)}')
        if node in seen:
            raise table.wrong("zones", f"{node} is assigned to more than one zone")
        seen[node] = None


def _check_tokens(table: Table, entries: tuple[str, ...]) -> None:
    """An entry may name any node, since it may be added later."""
    owners: dict[float, str] = {}
    for entry in entries:
        if not (match := TOKENS.fullmatch(entry)):
            sentence = f'invalid entry "{entry}"; expected a node and percentages below 100, such as "n1=0 37.5"'
            raise table.wrong("initial_tokens", sentence)
        if match[1] in owners.values():
            raise table.wrong("initial_tokens", f"{match[1]} has two entries; list all its tokens in one entry")
        for percent in map(float, match[2].split()):
            if percent in owners:
                raise table.wrong("initial_tokens", f'"{entry}": {owners[percent]} already has a token at {percent:g}')
            owners[percent] = match[1]


def _check_key_names(table: Table, names: tuple[str, ...]) -> None:
    for name in names:
        if not KEY_NAME.fullmatch(name):
            sentence = f'invalid key "{brief(name)}"; expected 1 to 64 letters, digits, "_" or "-", such as "egg"'
            raise table.wrong("preloaded_names", sentence)


def _nearest(word: str, nodes: tuple[str, ...]) -> str:
    return nearest(word, nodes) or f"; valid nodes: {', '.join(nodes)}"
