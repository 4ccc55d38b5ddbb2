"""Access control lists (ZooKeeper programmer's guide, "ACL permissions").

An ACL protects one znode only, not those below it. `world:anyone` matches every client, `digest:user:hash` those that
have given the password. `auth` stands for all logins of the session that sets the ACL, and is replaced by them.
`ip:10.0.0.0/30` matches the clients with such an address.
"""

from __future__ import annotations

import re
from base64 import b64encode
from functools import lru_cache
from hashlib import sha1
from ipaddress import IPv4Address, IPv4Network
from zlib import crc32

from algorithms.keeper.commands import Acl
from algorithms.keeper.errors import Error

PERMISSIONS = "cdrwa"
"""Create a child, delete a child, read, write, administer (set the ACL)."""

Credentials = tuple[tuple[str, str], ...]
"""Scheme and id of everything that a session has proved."""


def digest_of(auth: str) -> str:
    """`user:password` as ACLs hold it: `user:` and the base64 of the SHA-1 of both."""
    user = auth.partition(":")[0]
    return f"{user}:{b64encode(sha1(auth.encode(), usedforsecurity=False).digest()).decode()}"


@lru_cache(maxsize=256)
def address_of(node: str) -> str:
    """The IP address of a client: 10.0.0.7 for c7. One with another kind of name is somewhere in 10.1.0.0/16.

    A name with a port is that of a real client, which is on this computer.
    """
    if ":" in node:
        return "127.0.0.1"
    numbered = re.fullmatch(r"c([0-9]{1,4})", node)
    return str(IPv4Address("10.0.0.0") + (int(numbered[1]) if numbered else 0x10000 + crc32(node.encode()) % 0x10000))


def _network(text: str) -> IPv4Network | None:
    try:
        return IPv4Network(text, strict=False)
    except ValueError:
        return None


def allows(acl: tuple[Acl, ...], permissions: str, credentials: Credentials) -> bool:
    """Whether the ACL grants the session one of these permissions.

    An empty ACL, which no client can set, permits everything (ZooKeeperServer.checkACL).
    """
    for entry in acl:
        for letter in permissions:
            if letter in entry.perms and _matches(entry, credentials):
                return True
    return not acl


def _matches(acl: Acl, credentials: Credentials) -> bool:
    if acl.scheme == "ip":
        return any(scheme == "ip" and IPv4Address(name) in (_network(acl.id) or ()) for scheme, name in credentials)
    return (acl.scheme, acl.id) == ("world", "anyone") or (acl.scheme, acl.id) in credentials


def without_passwords(acl: tuple[Acl, ...]) -> tuple[Acl, ...]:
    """The ACL for clients that may not administer the znode: without the hashes, from which passwords could be guessed
    (CVE-2019-0201)."""
    return tuple(Acl(entry.scheme, _user_of(entry), entry.perms) for entry in acl)


def _user_of(acl: Acl) -> str:
    return f"{acl.id.partition(':')[0]}:x" if acl.scheme == "digest" else acl.id


def fixed(acl: tuple[Acl, ...], credentials: Credentials) -> tuple[Acl, ...] | Error:
    """The ACL as it is stored, or the error if it is not valid."""
    found: list[Acl] = []
    for entry in acl:
        if not entry.perms or any(letter not in PERMISSIONS for letter in entry.perms):
            return Error.INVALIDACL
        if entry.scheme == "auth":
            known = [Acl(scheme, name, entry.perms) for scheme, name in credentials if scheme != "ip"]
            if not known:
                return Error.INVALIDACL
            found += known
        elif _names_somebody(entry):
            found.append(entry)
        else:
            return Error.INVALIDACL
    return tuple(dict.fromkeys(found)) if found else Error.INVALIDACL


def _names_somebody(acl: Acl) -> bool:
    if acl.scheme == "ip":
        return _network(acl.id) is not None
    return _is_digest(acl.id) if acl.scheme == "digest" else (acl.scheme, acl.id) == ("world", "anyone")


def _is_digest(text: str) -> bool:
    user, colon, password = text.partition(":")
    return bool(user and colon and password)
