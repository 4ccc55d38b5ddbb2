"""A client of a replicated log as onlookers see it."""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.messages import ChangeConfiguration, TransferLeadership

Asking = kv.Command | ChangeConfiguration | TransferLeadership
"""The commands of such a client."""


def words(command: Asking) -> str:
    """The command as a person would type it: `put x 1`."""
    match command:
        case kv.Get():
            return f"get {command.key}"
        case kv.Put():
            return f"put {command.key} {command.value}"
        case kv.CompareAndSet():
            return f"cas {command.key} {'null' if command.old is None else command.old} {command.new}"
        case kv.Append():
            return f"append {command.key} {command.value}"
        case ChangeConfiguration(adds=node) if node:
            return f"add node {node}"
        case ChangeConfiguration(removes=node) if node:
            return f"remove node {node}"
        case ChangeConfiguration(voters=voters, force=force):
            return f"members {' '.join(voters)}{' --force' if force else ''}"
        case TransferLeadership(target=target):
            return f"transfer {target}"


class Outstanding(Record, frozen=True):
    """A request that has not ended. `asked_at` is by the client's own clock."""

    request_id: int
    command: Asking
    asked_at: int
    tries: int
    server: str
    """The server of the last try."""
    backing_off: bool
    """Whether the last try was answered and the next one has to wait."""
    unanswered: tuple[str, ...]
    """The server of each try without an answer. While there is one, the command may have been applied."""


class LogClientView(Record, frozen=True):
    """A client. `done`, `failed` and `unknown` count the requests that ended so."""

    name: str
    client_id: str
    believed_leader: str | None
    outstanding: tuple[Outstanding, ...]
    done: int
    failed: int
    unknown: int
