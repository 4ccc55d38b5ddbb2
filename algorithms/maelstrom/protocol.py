"""Maelstrom's protocol: JSON messages, error codes, and the requests of each workload (doc/protocol.md, workloads.md).

A node reads and writes lines like `{"src": "c1", "dest": "n0", "body": {"type": "echo", "msg_id": 1, "echo": "hi"}}`.
The services `timer`, `disk` and `status` and the workloads `lock` and `election` are the playground's additions.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import IntEnum
from typing import Any, NamedTuple

import msgspec

from algorithms.machine import Record

Body = dict[str, Any]

MALFORMED = (ValueError, msgspec.DecodeError, RecursionError)
"""What reading a stranger's JSON can raise."""

ADDRESSING = ("type", "src", "msg_id", "in_reply_to")
"""The fields of a message that say nothing about an algorithm."""

OPERATOR = "c0"
"""The sender of `init`, `topology` and `members`. Its messages do not cross the network."""

TIMER = "timer"
DISK = "disk"
STATUS = "status"
LOCAL_SERVICES = (TIMER, DISK, STATUS)
"""Services on the node itself."""

LIN_KV = "lin-kv"
SEQ_KV = "seq-kv"
LWW_KV = "lww-kv"
LIN_TSO = "lin-tso"
SHARED_SERVICES = (LIN_KV, SEQ_KV, LWW_KV, LIN_TSO)
"""Services across the network."""


def encode(value: object) -> str:
    """The value as one line of JSON."""
    return msgspec.json.encode(value).decode()


class Message(Record, frozen=True):
    """A body on the network, as JSON text.

    `src` and `dest` are empty unless they differ from the ends of the link: a service has no node of its own, and a
    server may pass on a request in the client's name.
    """

    type_name: str
    text: str
    src: str = ""
    dest: str = ""

    @classmethod
    def of(cls, body: Body, src: str = "", dest: str = "") -> Message:
        """The message with this body."""
        return cls(str(body.get("type", "")), encode(body), src, dest)

    @property
    def body(self) -> Body:
        """A new copy of the body."""
        found: Body = msgspec.json.decode(self.text)
        return found


class Numbered(Message, frozen=True):
    """A request that must not be delivered twice. A link's copy has the same `number`, and a retry another."""

    number: int = 0


class ErrorCode(IntEnum):
    """The `code` of an `error` message. Codes from 1000 up are available for your own errors."""

    TIMEOUT = 0
    NODE_NOT_FOUND = 1
    NOT_SUPPORTED = 10
    TEMPORARILY_UNAVAILABLE = 11
    MALFORMED_REQUEST = 12
    CRASH = 13
    ABORT = 14
    KEY_DOES_NOT_EXIST = 20
    KEY_ALREADY_EXISTS = 21
    PRECONDITION_FAILED = 22
    TXN_CONFLICT = 30


DEFINITE = tuple(code for code in ErrorCode if code not in (ErrorCode.TIMEOUT, ErrorCode.CRASH))
"""These codes promise that the request was not done and will not be. After any other code its outcome is unknown."""


def error(code: int, text: str) -> Body:
    """The body of an error."""
    return {"type": "error", "code": code, "text": text}


class Rpc(NamedTuple):
    """A request's fields, and the field `result` of its reply, which has the type `schema`. Some replies have none."""

    fields: tuple[str, ...] = ()
    result: str = ""
    schema: Any = Any


_COUNTER = {"add": Rpc(("delta",)), "read": Rpc((), "value", int)}

WORKLOADS: Mapping[str, Mapping[str, Rpc]] = {
    "echo": {"echo": Rpc(("echo",), "echo")},
    "unique-ids": {"generate": Rpc((), "id")},
    "broadcast": {"broadcast": Rpc(("message",)), "read": Rpc((), "messages", list | None)},
    "g-set": {"add": Rpc(("element",)), "read": Rpc((), "value", list | None)},
    "g-counter": _COUNTER,
    "pn-counter": _COUNTER,
    "kafka": {
        "send": Rpc(("key", "msg"), "offset", int),
        "poll": Rpc(("offsets",), "msgs", dict[str, list[tuple[int, Any]] | None]),
        "commit_offsets": Rpc(("offsets",)),
        "list_committed_offsets": Rpc(("keys",), "offsets", dict[str, int]),
    },
    "lin-kv": {"read": Rpc(("key",), "value"), "write": Rpc(("key", "value")), "cas": Rpc(("key", "from", "to"))},
    "txn-list-append": {"txn": Rpc(("txn",), "txn", list[tuple[str, Any, Any]])},
    "txn-rw-register": {"txn": Rpc(("txn",), "txn", list[tuple[str, Any, Any]])},
    "lock": {"acquire": Rpc((), "token", int), "release": Rpc()},
    "election": {},
}
"""The requests of each workload, by type. The reply to `echo` has the type `echo_ok`, and so on.

As in Maelstrom, `null` will do for an empty list, because that is how Go writes one.
"""

OWN = "own"
"""The workload whose requests a class or a lab brings."""

INDEPENDENT = ("unique-ids", "echo")
"""Workloads that each server can serve on its own."""

CONVERGENT = ("broadcast", "g-set", "g-counter", "pn-counter")
"""Workloads whose reads may be stale, as long as every server has everything in the end."""
