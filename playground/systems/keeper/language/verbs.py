"""Reads and writes the requests to a keeper.

A path begins with "/" and is not quoted. This distinguishes a keeper's `get /a` from a store's `get a`.
"""

import re
from functools import partial
from typing import Any

from lark import Token

from algorithms import kv
from algorithms.keeper import commands
from algorithms.keeper.commands import LONGEST_TTL, OPEN_ACL, Acl, Mode, WatchMode
from algorithms.keeper.tree.paths import why_not
from algorithms.machine import Record
from playground.io import write_duration
from playground.language import GrammarError, Words, only_flags, quote, write_key
from playground.model import Request

Flags = dict[str, tuple[Token, Any]]
PERMS = "cdrwa"
WHY_NOT = {"container": "a container is persistent and cannot be sequential"}


class Verbs(Words):
    """Builds requests from parse trees. Each method has the name of a grammar rule."""

    def znode(self, token: Token) -> Token:
        return _path(token)

    def keeper_flags(self, *parts: Any) -> Flags:
        found: Flags = {}
        rest = list(parts)
        while rest:
            token = rest.pop(0)
            name = str(token).removeprefix("--")
            if name in found:
                raise GrammarError(token, f"{token} is specified twice")
            found[name] = token, rest.pop(0) if token.type == "KEEPER_FLAG" else True
        return found

    def znode_data(self, token: Token) -> str:
        """The data as typed: 007 stays 007."""
        return self.quoted(token) if token.type == "STRING" else str(token)

    def time(self, us: int) -> Time:
        return Time(us)

    # ------------------------------------------------------------ writes

    def create(self, path: Token, data: str | None, flags: Flags) -> commands.Create:
        only_flags(flags, "create", ("ephemeral", "sequential", "container", "ttl", "acl"))
        mode = _mode(flags)
        ttl = _duration(flags, "ttl")
        _path(path, mode.sequential)
        if path == "/" and not mode.sequential:
            raise GrammarError(path, "the root always exists")
        if not mode.allows(ttl):
            raise GrammarError(
                flags["ttl"][0], f"--ttl must be at most {write_duration(LONGEST_TTL)}, not {write_duration(ttl)}"
            )
        acl = _acl(*flags["acl"]) if "acl" in flags else OPEN_ACL
        return commands.Create(str(path), data or "", mode, acl, ttl)

    def set_data(self, path: Token, data: str, flags: Flags) -> commands.SetData:
        only_flags(flags, "set", ("version",))
        return commands.SetData(str(path), data, _version(flags))

    def delete_znode(self, path: Token, flags: Flags) -> commands.Delete:
        only_flags(flags, "delete PATH", ("version",))
        if path == "/":
            raise GrammarError(path, "the root cannot be deleted")
        return commands.Delete(str(path), _version(flags))

    def check_znode(self, path: Token, flags: Flags) -> commands.Check:
        only_flags(flags, "check", ("version",))
        return commands.Check(str(path), _version(flags))

    def multi(self, *operations: Any) -> commands.Multi:
        return commands.Multi(operations)

    def set_acl(self, path: Token, flags: Flags) -> commands.SetAcl | commands.GetAcl:
        """Read the ACL, or replace it if --acl is given."""
        only_flags(flags, "acl", ("acl", "version"))
        if "acl" in flags:
            return commands.SetAcl(str(path), _acl(*flags["acl"]), _version(flags))
        if "version" in flags:
            raise GrammarError(flags["version"][0], "--version needs --acl")
        return commands.GetAcl(str(path))

    # ------------------------------------------------------------ reads and watches

    def get_data(self, path: Token, flags: Flags) -> commands.GetData:
        only_flags(flags, "get PATH", ("watch",))
        return commands.GetData(str(path), "watch" in flags)

    def exists(self, path: Token, flags: Flags) -> commands.Exists:
        only_flags(flags, "exists", ("watch",))
        return commands.Exists(str(path), "watch" in flags)

    def get_children(self, path: Token, flags: Flags) -> commands.GetChildren:
        only_flags(flags, "ls", ("watch",))
        return commands.GetChildren(str(path), "watch" in flags)

    def stat(self, path: Token) -> commands.GetStat:
        return commands.GetStat(str(path))

    def sync(self, path: Token) -> commands.Sync:
        return commands.Sync(str(path))

    def watch(self, path: Token, flags: Flags) -> commands.AddWatch:
        only_flags(flags, "watch", ("recursive",))
        mode = WatchMode.PERSISTENT_RECURSIVE if "recursive" in flags else WatchMode.PERSISTENT
        return commands.AddWatch(str(path), mode)

    def unwatch(self, path: Token) -> commands.RemoveWatches:
        return commands.RemoveWatches(str(path))

    # ------------------------------------------------------------ the session

    def auth(self, scheme: Token, *credentials: Token) -> commands.AddAuth:
        first = credentials[0]
        text = ":".join(str(credential) for credential in credentials) if first.type != "STRING" else self.quoted(first)
        if scheme != "digest":
            raise GrammarError(scheme, f'unknown authentication scheme "{scheme}"; use digest')
        if ":" not in text.strip(":"):
            raise GrammarError(first, 'credentials consist of a user and a password, like "bob:secret"')
        return commands.AddAuth(str(scheme), text)

    def reconnect(self, server: Token | None) -> commands.Reconnect:
        return commands.Reconnect(self._node(server) if server is not None else "")

    def close_session(self) -> commands.CloseSession:
        return commands.CloseSession()

    # ------------------------------------------------------------ recipes

    def lock(self, path: Token, flags: Flags) -> commands.Lock:
        only_flags(flags, "lock", ("shared", "herd", "no-guid", "timeout", "permits"))
        token, permits = flags.get("permits", (path, 1))
        if type(permits) is not int or permits < 1:
            raise GrammarError(token, "--permits must be a positive integer")
        if permits > 1 and "shared" in flags:
            raise GrammarError(token, "--shared and --permits are mutually exclusive")
        how = "shared" in flags, "herd" in flags, "no-guid" not in flags
        return commands.Lock(str(path), *how, permits, _duration(flags, "timeout"))

    def unlock(self, path: Token) -> commands.Unlock:
        return commands.Unlock(str(path))

    def stand(self, path: Token) -> commands.Elect:
        return commands.Elect(str(path))

    def resign(self, path: Token) -> commands.Resign:
        return commands.Resign(str(path))

    def enter_barrier(self, path: Token, size: int) -> commands.EnterBarrier:
        if size < 1:
            raise GrammarError(path, f"the barrier size must be at least 1, not {size}")
        return commands.EnterBarrier(str(path), size)

    def leave_barrier(self, path: Token) -> commands.LeaveBarrier:
        return commands.LeaveBarrier(str(path))

    def enqueue(self, path: Token, item: str) -> commands.Enqueue:
        return commands.Enqueue(str(path), item)

    def dequeue(self, path: Token) -> commands.Dequeue:
        return commands.Dequeue(str(path))

    def join(self, path: Token) -> commands.Join:
        return commands.Join(str(path))

    def leave(self, path: Token) -> commands.Leave:
        return commands.Leave(str(path))

    def membership(self, path: Token) -> commands.Members:
        return commands.Members(str(path))

    def guarded(self, path: Token, name: str, value: str) -> commands.Guarded:
        return commands.Guarded(str(path), name, value)

    def look(self, name: str) -> commands.Look:
        return commands.Look(name)


def _path(token: Token, sequential: bool = False) -> Token:
    """A valid path; that of a sequential znode is still without its number. Raises GrammarError."""
    if why_not(str(token), sequential):
        raise GrammarError(token, f"{why_not(str(token), sequential)}; write /a/b, or / for the root")
    return token


# ---------------------------------------------------------------- flags


def _mode(flags: Flags) -> Mode:
    clash = [flag for flag in ("ephemeral", "container", "ttl") if flag in flags]
    if len(clash) > 1:
        raise GrammarError(flags[clash[1]][0], f"a znode cannot be both --{clash[0]} and --{clash[1]}")
    sequential = "sequential" in flags
    if "container" in flags:
        if sequential:
            raise GrammarError(flags["sequential"][0], WHY_NOT["container"])
        return Mode.CONTAINER
    if "ttl" in flags:
        return Mode.PERSISTENT_SEQUENTIAL_WITH_TTL if sequential else Mode.PERSISTENT_WITH_TTL
    if "ephemeral" in flags:
        return Mode.EPHEMERAL_SEQUENTIAL if sequential else Mode.EPHEMERAL
    return Mode.PERSISTENT_SEQUENTIAL if sequential else Mode.PERSISTENT


def _version(flags: Flags) -> int:
    """The version that the znode must have; -1, which means any, if --version is not given."""
    if "version" not in flags:
        return -1
    token, value = flags["version"]
    if not isinstance(value, int) or isinstance(value, bool) or value < 0 or token.type != "KEEPER_FLAG":
        raise GrammarError(token, f"--version must be a non-negative integer, not {value}")
    return value


def _duration(flags: Flags, name: str) -> int:
    if name not in flags:
        return 0
    token, value = flags[name]
    if not isinstance(value, Time) or not value.us:
        raise GrammarError(token, f"--{name} must be a positive duration like 2s, not {getattr(value, 'us', value)}")
    return value.us


class Time:
    """The duration of a flag. It has its own type so that it is not taken for a plain number."""

    def __init__(self, us: int) -> None:
        self.us = us


def _acl(token: Token, text: Any) -> tuple[Acl, ...]:
    """`world:anyone:r,digest:bob:HASH:cdrwa`: scheme, id and letters; the id may hold colons."""
    if not isinstance(text, str):
        raise GrammarError(token, f'--acl must be quoted, like "world:anyone:r", not {getattr(text, "us", text)}')
    return tuple(_one_acl(token, entry) for entry in text.split(","))


def _one_acl(token: Token, text: str) -> Acl:
    scheme, _, rest = text.partition(":")
    who, colon, perms = rest.rpartition(":")
    if not scheme or not colon or not perms or any(letter not in PERMS for letter in perms):
        raise GrammarError(
            token,
            f'invalid ACL "{text}"; expected a scheme, an id and permissions from {PERMS}, such as "world:anyone:r"',
        )
    return Acl(scheme, who, perms)


# ---------------------------------------------------------------- as text

WORD = re.compile(r"-?(0|[1-9][0-9]*)")
"""A number that needs no quotes."""


def _value_or_done(value: kv.Value) -> kv.Value:
    return "done" if value is None else value


_request = partial(Request, answer=_value_or_done)


def _on_path(verb: str, shown: str = "") -> Request:
    """A request whose only argument is a path."""
    return _request(shown or verb, lambda command: f"{verb} {command.path}")


def _write(operation: Record) -> str:
    """Write an operation that may also be part of a multi."""
    match operation:
        case commands.Create(path, data, mode, acl, ttl):
            what = f" {_data(data)}" if data else ""
            who = f" --acl {_written(acl)}" if acl != OPEN_ACL else ""
            return f"create {path}{what}{_flags(mode)}{f' --ttl {write_duration(ttl)}' if ttl else ''}{who}"
        case commands.SetData(path, data, version):
            return f"set {path} {_data(data)}{_versioned(version)}"
        case commands.Delete(path, version):
            return f"delete {path}{_versioned(version)}"
        case commands.Check(path, version):
            return f"check {path}{_versioned(version)}"
        case _:
            raise AssertionError(f"a multi cannot hold {operation}")


def _lock(command: commands.Lock) -> str:
    said = (
        ("shared", command.shared),
        ("herd", command.herd),
        ("no-guid", not command.guid),
        (f"permits {command.permits}", command.permits > 1),
        (f"timeout {write_duration(command.timeout)}", command.timeout > 0),
    )
    return f"lock {command.path}{''.join(f' --{flag}' for flag, on in said if on)}"


def _data(text: str) -> str:
    return text if WORD.fullmatch(text) else write_key(text)


def _flags(mode: Mode) -> str:
    first = " --ephemeral" if mode.ephemeral else " --container" if mode is Mode.CONTAINER else ""
    return f"{first}{' --sequential' if mode.sequential else ''}"


def _versioned(version: int) -> str:
    return f" --version {version}" if version >= 0 else ""


def _watched(watch: bool) -> str:
    return " --watch" if watch else ""


def _recursive(mode: WatchMode) -> str:
    return " --recursive" if mode is WatchMode.PERSISTENT_RECURSIVE else ""


def _written(acl: tuple[Acl, ...]) -> str:
    return quote(",".join(f"{entry.scheme}:{entry.id}:{entry.perms}" for entry in acl))


REQUESTS: dict[type[Record], Request] = {
    commands.Create: _request("create", _write),
    commands.SetData: _request("set", _write),
    commands.GetData: _request("get PATH", lambda command: f"get {command.path}{_watched(command.watch)}"),
    commands.Delete: _request("delete PATH", _write),
    commands.Exists: _request("exists", lambda command: f"exists {command.path}{_watched(command.watch)}"),
    commands.GetStat: _on_path("stat"),
    commands.GetChildren: _request("ls", lambda command: f"ls {command.path}{_watched(command.watch)}"),
    commands.GetAcl: _on_path("acl"),
    commands.SetAcl: _request(
        "acl", lambda command: f"acl {command.path} --acl {_written(command.acl)}{_versioned(command.version)}"
    ),
    commands.Sync: _on_path("sync"),
    commands.Multi: _request(
        "multi", lambda command: f"multi {'; '.join(_write(operation) for operation in command.operations)}"
    ),
    commands.AddWatch: _request("watch", lambda command: f"watch {command.path}{_recursive(command.mode)}"),
    commands.RemoveWatches: _on_path("unwatch"),
    commands.AddAuth: _request("auth", lambda command: f"auth {command.scheme} {quote(command.auth)}"),
    commands.Reconnect: _request("reconnect", lambda command: f"reconnect {command.server}".rstrip(), "server"),
    commands.CloseSession: _request("close session", lambda command: "close session"),
    commands.Lock: _request("lock", _lock),
    commands.Unlock: _on_path("unlock"),
    commands.Elect: _on_path("elect", "elect PATH"),
    commands.Resign: _on_path("resign"),
    commands.EnterBarrier: _request("barrier enter", lambda command: f"barrier enter {command.path} {command.size}"),
    commands.LeaveBarrier: _on_path("barrier leave"),
    commands.Enqueue: _request("enqueue", lambda command: f"enqueue {command.path} {_data(command.item)}"),
    commands.Dequeue: _on_path("dequeue"),
    commands.Join: _on_path("join"),
    commands.Leave: _on_path("leave"),
    commands.Members: _on_path("membership"),
    commands.Guarded: _request(
        "guarded", lambda command: f"guarded {command.path} {write_key(command.name)} {_data(command.value)}"
    ),
    commands.Look: _request("look", lambda command: f"look {write_key(command.name)}"),
}
"""The requests in the order of the help. PATH marks verbs that other systems have, too."""
