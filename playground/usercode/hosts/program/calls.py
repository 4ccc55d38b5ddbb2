"""What a program and its machine tell each other. Both sides import this module, so it imports little.

A stream is a TCP connection to another node. Those that the program opens have odd numbers, and those that it accepts
have even ones. Times are microseconds.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Literal, NamedTuple

import msgspec

from algorithms.machine import Record

# The `rule` of the notes that hold a program's output.
STDOUT = "program.stdout"
STDERR = "program.stderr"

LONGEST_LINE = 2_000
"""Characters. The rest of a line of output is dropped."""

# The levels of `Print`.
INFO = "info"
WARNING = "warning"
ERROR = "error"
HANDLING = "handling"

CAUGHT = "caught"
"""The `level` of the note for a `Caught`."""

WINDOW = 65_536
"""Bytes of a stream that one side may pass on before the other has made `Room`."""

TIME_WAIT = 60_000_000
"""For how long Linux remembers a connection at the end that has closed it first."""

NEXT_TERMINAL = 10_000
"""How long a person takes to start the next program."""

COMPUTE_LIMIT = 5_000_000
"""The usual `Launch.compute_limit`, in microseconds."""
EPOCH = 1_767_225_600_000_000
"""What a correct wall clock shows when a run begins: the start of 2026."""

FOLDER = 0
"""In place of the number of a file: a folder."""
NOTHING = -1
"""In place of the number of a file: a name that has been removed."""

Value = str | int | float | bool | None


class Launch(NamedTuple):
    """What a node runs at each boot; without `arguments`, nothing."""

    node: str
    arguments: tuple[str, ...]
    timeout: int = 0
    """After this time a request is cancelled. It is 0 on servers, which get no requests."""
    variables: tuple[str, ...] = ()
    """As in `NAME=value`."""
    service: str = ""
    seed: str = ""
    folder: str = ""
    """Where `-m` looks for a module first."""
    addresses: Mapping[str, str] = {}
    """By node: its IP address."""
    aliases: Mapping[str, str] = {}
    """By a further host name: its node."""
    served: Mapping[int, str] = {}
    """By port: the simulated system that `servers` offer there."""
    servers: tuple[str, ...] = ()
    libraries: tuple[str, ...] = ()
    """The modules that are imported ahead of the program."""
    clients: tuple[str, ...] = ()
    """The libraries whose import is reported."""
    command: tuple[str, str, str] | None = None
    """If the first argument is a command: its module and function, or else its script."""
    start: int = 0
    restart: int = 0
    shuffle_tasks: bool = False
    compute_limit: int = 0
    real_connections: bool = False
    is_for_trio: bool = False
    """Whether the service is a `trio_program`. Its requests run under Trio, whose clock starts at 0; it starts in the
    turn of the boot; its packets wait for its disk; and other nodes reach the ports of its loopback."""
    is_piped: bool = False
    """Whether its standard input and output are pipes to the machine, as `Piped`."""
    compiled: Mapping[bytes, bytes] = {}
    """By the content of one of the program's files: its code as `marshal` writes it."""
    one_host: bool = False
    """Whether all programs seem to share one computer, so that they reach each other at `localhost`."""
    input: bytes = b""
    """The content of the file after `<`."""
    typed: tuple[str, ...] = ()
    """The templates of the lines that are typed after that."""
    is_writer: bool = False
    typing_start: int = 0
    write_gap: int = 0
    after: tuple[str, ...] = ()
    """The nodes before this one in the setting `in_turn`."""
    ports_of_clients: Mapping[str, int] = {}
    """By a client library: the port in `served` at which its protocol is spoken."""
    servers_have_programs: bool = False
    holder: str = ""
    """What has the variables that the program reports, as in the setting `variables`; empty if it reports none."""
    wanted: tuple[str, ...] = ()
    """The names of the variables that it reports besides Raft's."""
    is_traced: bool = False
    """Whether it reports each `Protobuf`, and where it has `Spun`."""
    has_switches: bool = True
    """Whether its threads may be interrupted at I/O. A failure that also occurs without that is no race."""
    tells_caught: bool = False
    """Whether it reports what it has `Caught`."""

    @property
    def has_terminal(self) -> bool:
        """Whether lines of the standard input arrive one by one, and it never ends."""
        return self.one_host or bool(self.typed)


def script_of(arguments: tuple[str, ...]) -> str:
    """What messages call the program with this command line: `server.py`, or the name of a module."""
    return arguments[1] if arguments[0] == "-m" else os.path.basename(arguments[0])


class Files(NamedTuple):
    """What programs have written on a node. A path is relative if it is inside the folder in which they start."""

    names: dict[str, int]
    """By path: the number of its file, `FOLDER` or `NOTHING`."""
    contents: dict[int, bytearray]
    inodes: Mapping[int | str, Inode] = {}
    """By `Inode.of`."""


# ---------------------------------------------------------------- changes of files, which the disk keeps


class Renamed(Record, frozen=True):
    """These paths change at once, as in `Files.names`."""

    names: tuple[tuple[str, int], ...]


class Wrote(Record, frozen=True):
    """Bytes were written to a file."""

    file: int
    offset: int
    data: bytes


class Resized(Record, frozen=True):
    """A file was cut off, or filled up with zeros."""

    file: int
    size: int


class Flushed(Record, frozen=True):
    """The earlier changes of this file's content survive a power loss."""

    file: int


class Inode(Record, frozen=True):
    """What `os.stat` says from now on `of` the file with this number, or of the folder with this path."""

    of: int | str
    number: int
    mode: int
    changed_at: int


Change = Renamed | Wrote | Resized | Flushed | Inode


def change_content(content: bytearray, change: Wrote | Resized) -> None:
    """Carry out a change. A gap before new bytes is filled with zeros."""
    start = change.offset if isinstance(change, Wrote) else change.size
    content += bytes(max(0, start - len(content)))
    if isinstance(change, Wrote):
        content[start : start + len(change.data)] = change.data
    else:
        del content[start:]


# ---------------------------------------------------------------- in both directions


class Message(msgspec.Struct, tag=True, array_like=True, gc=False):
    """A call of the program, or news for it."""


class Bytes(Message):
    """The next bytes of a stream."""

    stream: int
    data: bytes


class End(Message):
    """No more bytes follow in this direction."""

    stream: int


class Room(Message):
    """So many more bytes may be passed on."""

    stream: int
    size: int


class Packet(Message):
    """A datagram between the own `port` and a port of another node."""

    port: int
    node: str
    peer_port: int
    data: bytes


class Sync(Message):
    """Asks to make the changes so far durable. It comes back when they are."""

    number: int


class Piped(Message):
    """The next bytes of the standard input, or of the standard output of a program that `is_piped`."""

    data: bytes


# ---------------------------------------------------------------- calls of the program


class Port(Message):
    """Opens a port to other nodes, or closes it."""

    port: int
    is_tcp: bool
    is_open: bool
    lingers: bool = False
    """Whether its connections keep it in use after they have ended, as they do without `SO_REUSEADDR`."""


class Hidden(Message):
    """The program listens at this port of its loopback, which no other real computer could reach."""

    port: int


class Used(Message):
    """The program has bound an address, or tried to reach one. Each is told once."""

    host: str
    port: int
    is_tcp: bool
    is_bound: bool


class Connect(Message):
    """Opens a stream from the own `port`."""

    stream: int
    port: int
    node: str
    peer_port: int


class Close(Message):
    """Closes a stream, in an orderly way or with a reset."""

    stream: int
    is_reset: bool


class SetKeepAlive(Message):
    """Switches TCP's keep-alive on for a stream, or off if `idle` is 0."""

    stream: int
    idle: int
    interval: int
    count: int


class Store(Message):
    """Passes a change to the disk."""

    change: Change


class Print(Message):
    """One line of output.

    `level` is that of its logger, and empty for a plain `print`. A traceback, and a line that quotes an exception, are
    an `ERROR`. Any other line that is written while an exception is being handled has the level `HANDLING`.
    """

    rule: str
    line: str
    level: str = ""
    task: int = 0
    """Tells the program's threads and tasks apart."""


class Caught(Message):
    """An exception has reached the program's own code. `failure` is like that of `Exit`."""

    failure: str


class Imported(Message):
    """The program imports one of `Launch.clients`."""

    library: str


class StoodIn(Message):
    """The program has imported a library, and got the runtime's stand-in for it."""

    library: str


class Offer(Message):
    """The commands for which a client's script has functions."""

    functions: tuple[str, ...]


class Reply(Message):
    """Ends a request. `value` is the result, or the reason why there is none."""

    request_id: int
    outcome: Literal["Ok", "Failed", "Unknown"]
    value: Value


class Exit(Message):
    """The program has ended. `failure` says what ended it, unless all went well."""

    failure: str
    may_be_early: bool = False
    """Whether it has given up on purpose after reading the time of day, as when a lease has not run out yet."""


Casualty = Literal["thread", "task", "gRPC handler", "gRPC callback"]


class Raised(Message):
    """An exception has ended a thread, or a task whose result nobody reads. The program lives on.

    `failure` is like that of `Exit`. It `is_own` if it has passed through the program's own code. It
    `is_network` if it, or what has caused it, is how a peer's absence shows: a socket's error, a timeout or EOFError.
    """

    what: Casualty
    failure: str
    is_own: bool
    is_network: bool
    own_frames: tuple[tuple[str, int, str], ...] = ()
    """The file, the line and the function of each call in the program's own code, the innermost last."""


class Timeout(Message):
    """The program waits for so long at most, at a `place` like ` (server.py, line 5)`, or sleeps for so long.

    Of all timeouts between two powers of two, only those are told that are longer than the earlier ones.
    """

    duration: int
    place: str
    is_own: bool


class Switched(Message):
    """Other threads run while this one does I/O in its `line`. `next_line` is 0 if it is unknown."""

    thread: str
    file: str
    line: int
    next_line: int

    @property
    def sentence(self) -> str:
        where = f"between lines {self.line} and {self.next_line}" if self.next_line else f"in line {self.line}"
        return f"thread switch {where} of {self.file}: {self.thread} is interrupted"


class Spun(Message):
    """In a run that is traced: time has had to pass for a loop at this `place`, which never waits."""

    place: str


class Variables(Message):
    """The arguments of `variables.reading.Reading.after`."""

    holder: str
    meanings: dict[str, str]
    changes: list[tuple[str, str]]
    is_midway: bool
    is_locked: bool


class Protobuf(Message):
    """The program has serialized a message for gRPC, whose fields are `text`."""

    body: bytes
    text: str


class Redirected(Message):
    """Nothing listens at an `address` like `kafka:29092`, so it leads to the simulated system of this usual `port`."""

    address: str
    port: int


class StillInUse(Message):
    """The program could not bind a port, because an earlier connection is in TIME_WAIT."""

    port: int


class Reading(Message):
    """The program waits for a line from its terminal."""


class Opened(Message):
    """The program has opened a file of its node. If it `writes`, it has a `place` like ` (server.py, line 5)`."""

    file: int
    name: str
    place: str
    reads: bool
    writes: bool
    is_log: bool = False
    """Whether a logging library has opened it."""


class Unread(Message):
    """The program polls, and will act on its latest input when it next wakes up."""


class Waiting(Message):
    """Answers `Where`: a place like `server.py, line 5` for each thread and task that waits in the program's code."""

    places: tuple[str, ...]
    deadlocks: tuple[str, ...] = ()
    """The places at which a thread or a task waits for a lock that it holds itself."""


class Drained(Message):
    """The response to `Drain`: the writes that were still in the buffers of open files."""

    writes: tuple[Store, ...]


class PassedOver(Message):
    """The program has reached a breakpoint at this `place` for the first time, and was not told to `Debug`."""

    place: str


class Prompt(Message):
    """The debugger shows a text and wants a command. It comes alone, and the answer is `Typed`."""

    text: str


class Refuse(Message):
    """The program has tried something that cannot be simulated, which ends the run. `reason` follows its name."""

    reason: str
    remedy: str = ""
    needs_another_process: bool = False
    library: str = ""
    """The module that cannot be imported, if that is the reason."""


# ---------------------------------------------------------------- news for the program


class Accepted(Message):
    """Another node has opened a stream to a listening port."""

    stream: int
    port: int
    node: str
    peer_port: int


class Connected(Message):
    """The stream that the program has asked for is open."""

    stream: int


class Broken(Message):
    """A stream has failed with this `errno`."""

    stream: int
    error: int


class Host(Message):
    """A node has been added to the cluster."""

    node: str
    address: str


class Neighbours(Message):
    """With `one_host`: the addresses that programs have bound, each as host, port, whether it is for TCP, and node."""

    ports: tuple[tuple[str, int, bool, str], ...]


class TimeWait(Message):
    """A connection of an earlier process keeps a port in use `until` this time since the boot."""

    port: int
    until: int


class Request(Message):
    """Asks to call a function of a client's script."""

    request_id: int
    function: str
    arguments: tuple[Value, ...]


class Terminated(Message):
    """The program gets SIGTERM."""


class Where(Message):
    """Asks where the program waits. It comes alone, and the program does not notice it."""


class Drain(Message):
    """Requests that the program's file buffers be flushed. It comes alone, and only after a dry run has ended."""


class Debug(Message):
    """Breakpoints stop the program from now on. If this `stops`, so does its next line, or its handler of a message."""

    stops: bool
    message_type: str


class Typed(Message):
    """A command for the debugger."""

    command: str


Both = Bytes | End | Room | Packet | Sync | Piped
Report = Print | Imported | Offer | Reply | Exit | Raised | Timeout | Unread | Waiting | PassedOver | Prompt | Refuse
Incident = Variables | Protobuf | Reading | Opened | Switched | Spun | Redirected | StillInUse | Caught | Drained
Call = Both | Incident | Port | Hidden | Used | Connect | Close | SetKeepAlive | Store | StoodIn | Report
Inspection = Where | Drain | Debug | Typed
News = Both | Accepted | Connected | Broken | Host | Neighbours | TimeWait | Request | Terminated | Inspection

Question = tuple[int, int, list[News]]
"""The time since the node's boot, its wall clock, and what has happened."""
Result = tuple[int | None, list[Call]]
"""When the program's next timeout runs out, in the time since the boot, and what it has done."""

encode = msgspec.msgpack.Encoder().encode
decode_question = msgspec.msgpack.Decoder(Question).decode
decode_result = msgspec.msgpack.Decoder(Result).decode
