"""What a server and its engine tell each other. Times are Unix times in microseconds."""

from typing import Literal

import msgspec

from algorithms.redis_server.messages import Command, Entry


class Order(msgspec.Struct, tag=True, array_like=True, gc=False):
    """Something for the engine to do."""


class Run(Order):
    """A request of a client. The first one of a `connection` opens it."""

    connection: int
    peer: str
    words: list[bytes]
    is_early: bool = False
    """Whether it arrives while the server is still loading its data."""


class Close(Order):
    """The connection has ended. Its requests that have not begun are dropped."""

    connection: int


class Load(Order):
    """Carry out entries of the log. With `is_whole` they replace all data."""

    entries: list[Entry]
    is_whole: bool


class Role(Order):
    """The server's place in replication. `replicas` has the number of entries that each has confirmed."""

    primary: str
    is_primary: bool
    has_enough_replicas: bool
    replicas: dict[str, int]


class Describe(Order):
    """Return the `contents` as they are, and do nothing else."""


class Output(msgspec.Struct, array_like=True, gc=False):
    """Bytes for a client. Each request gets exactly one `reply`, which may be empty.

    `offset` is the length of the log with the request's writes; 0 if it has changed no data.
    """

    connection: int
    kind: Literal["reply", "push", "close"]
    data: bytes = b""
    offset: int = 0


class Result(msgspec.Struct, array_like=True, gc=False):
    """`writes` are the new entries of the log. At `due` a key expires or a blocked client times out."""

    outputs: list[Output] = []
    writes: list[tuple[Command, ...]] = []
    due: int | None = None
    blocked: int = 0
    contents: dict[bytes, bytes] = {}
    """By the number of its database and a key, as in `0 jobs`: a hash of all that the log must bring back."""


Orders = list[Run | Close | Load | Role | Describe]

encode = msgspec.msgpack.Encoder().encode
decode_question = msgspec.msgpack.Decoder(tuple[int, Orders]).decode
decode_result = msgspec.msgpack.Decoder(Result).decode
