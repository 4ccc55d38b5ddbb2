"""ZooKeeper's frames as kazoo writes and reads them, so that our codec is not compared with itself."""

from __future__ import annotations

import struct

from kazoo.protocol import serialization as kazoo
from kazoo.security import OPEN_ACL_UNSAFE

from helpers.dialing import Dial
from playground.cluster.session import Session
from playground.serve.gateway import framed


def hello(session_id: int = 0, password: bytes = bytes(16), zxid: int = 0, timeout_ms: int = 4_000) -> bytes:
    return framed(bytes(kazoo.Connect(0, zxid, timeout_ms, session_id, password, False).serialize()))


def asking(request, xid: int = 1) -> bytes:
    return framed(struct.pack(">ii", xid, request.type) + request.serialize())


def create(path: str, data: bytes | None = b"", flags: int = 0) -> kazoo.Create:
    return kazoo.Create(path, data, OPEN_ACL_UNSAFE, flags)


class Caller(Dial):
    """A client that has asked for a session. `granted` is the answer, or None if the server has hung up."""

    def __init__(self, session: Session, server: str = "n1", *resumed, **wanted) -> None:
        super().__init__(session, "keeper", server)
        self._unread = b""
        self.send(hello(*resumed, **wanted))
        answer = self.frame()
        self.granted = kazoo.Connect.deserialize(answer, 0)[0] if answer else None

    def frame(self) -> bytes:
        data = self._unread or self.read()
        end = 4 + int.from_bytes(data[:4])
        self._unread = data[end:]
        return data[4:end]

    def reply(self, kind):
        """The next frame as the result of this kind of request, or its error code."""
        frame = self.frame()
        self.header, offset = kazoo.ReplyHeader.deserialize(frame, 0)
        return self.header.err or kind.deserialize(frame, offset)

    def call(self, request):
        self.send(asking(request))
        return self.reply(request)
