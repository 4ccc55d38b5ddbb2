"""How a server's reply ends a command."""

from __future__ import annotations

from algorithms.keeper.commands import Exists, SetAcl, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import (
    AclIs,
    ChildrenAre,
    Created,
    DataIs,
    IdentitiesAre,
    MultiResult,
    Nothing,
    NumberIs,
    PathsAre,
    ReadFailed,
    ReadsAre,
    Reply,
    Stat,
    StatIs,
)
from algorithms.machine import Failed, Ok, Outcome, Record

STAT_START = "version "
"""How the text begins with which a stat is answered."""


def outcome_of(operation: Record, reply: Reply) -> Outcome:
    """`Ok` with the value that `commands.py` promises, or `Failed`."""
    if reply.error is not Error.OK:
        return Failed(_reason(reply))
    if isinstance(operation, Exists):
        return Ok(not reply.is_missing)
    return Ok(_value(operation, reply))


def _reason(reply: Reply) -> str:
    if isinstance(reply.result, MultiResult) and reply.result.errors:
        place = reply.result.errors.index(reply.error) + 1
        return f"{reply.error.reason} (operation {place} of the multi; none of them was applied)"
    return reply.error.reason


def _value(operation: Record, reply: Reply) -> str | int | bool | None:
    match reply.result:
        case DataIs():
            return reply.result.data
        case StatIs() if type(operation) is SetData:
            return reply.result.stat.version
        case Created(path):
            return path
        case ChildrenAre(children):
            return " ".join(children)
        case AclIs(acl):
            return " ".join(f"{entry.scheme}:{entry.id}:{entry.perms}" for entry in acl)
        case StatIs(stat) if isinstance(operation, SetAcl):
            return stat.aversion
        case StatIs(stat):
            return stat_in_words(stat)
        case MultiResult(results):
            return " ".join(_part(result) for result in results)
        case Nothing():
            return None
        case other:
            return _for_real_clients(other)


def _for_real_clients(result: ReadsAre | NumberIs | PathsAre | IdentitiesAre) -> str | int:
    match result:
        case ReadsAre(reads):
            return sum(not isinstance(read, ReadFailed) for read in reads)
        case NumberIs(number):
            return number
        case PathsAre(paths):
            return " ".join(paths)
        case IdentitiesAre(identities):
            return " ".join(map(":".join, identities))


def _part(result: Created | StatIs | Nothing) -> str:
    match result:
        case Created(path):
            return path
        case StatIs(stat):
            return f"v{stat.version}"
        case Nothing():
            return "ok"


def stat_in_words(stat: Stat) -> str:
    """`version 2, czxid 0x1_00000003, ...`"""
    owner = f", ephemeral of {stat.ephemeral_owner:#x}" if stat.ephemeral_owner else ""
    return (
        f"{STAT_START}{stat.version}, {stat.num_children} children, {stat.data_length} bytes, czxid {stat.czxid}, "
        f"mzxid {stat.mzxid}, pzxid {stat.pzxid}{owner}"
    )


def version_in(stat: str) -> int:
    """The version in a text from `stat_in_words`."""
    return int(stat.removeprefix(STAT_START).partition(",")[0])
