"""ZooKeeper's own error names (KeeperException.Code), each with a sentence for people."""

from __future__ import annotations

from enum import Enum


class Error(Enum):
    """Why a server refuses an operation. Only a client's own machine reports the last two.

    Messages carry the first text, so it is part of every history and stays. Where it reads badly, a second one is the
    `meaning` that people are shown.
    """

    meaning: str

    def __new__(cls, value: str, meaning: str = "") -> Error:
        """Only the first text is the value."""
        member = object.__new__(cls)
        member._value_ = value
        member.meaning = meaning or value
        return member

    OK = "done"
    NONODE = "there is no such znode"
    NODEEXISTS = "there is such a znode already", "the znode already exists"
    BADVERSION = "the znode has another version by now", "the znode has a different version"
    NOTEMPTY = "the znode has children"
    NOCHILDRENFOREPHEMERALS = "an ephemeral znode can have no children", "an ephemeral znode cannot have children"
    NOAUTH = "its ACL does not allow that to this session", "the znode's ACL does not permit this"
    INVALIDACL = "this is no ACL that a znode can have", "the ACL is not valid"
    AUTHFAILED = "the server does not accept these credentials"
    BADARGUMENTS = "these arguments make no sense", "the arguments are not valid"
    RUNTIMEINCONSISTENCY = "another operation of the same multi failed"
    NOTREADONLY = "a read-only server takes no writes", "a read-only server accepts no writes"
    NOWATCHER = "this session has no such watch"
    UNIMPLEMENTED = "this server does not know that request", "the server does not support this request"
    SESSIONMOVED = "the session is with another server by now", "the session has moved to another server"
    SESSIONEXPIRED = "the session has expired"
    CONNECTIONLOSS = "the connection was lost before the reply arrived; the change may have been made"
    OPERATIONTIMEOUT = "the operation did not finish in time"

    @property
    def reason(self) -> str:
        """Why a command has failed: `NONODE: there is no such znode`."""
        return f"{self.name}: {self.meaning}"
