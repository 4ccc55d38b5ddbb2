"""Checks the guarantees of a client's session (Hunt, Konar, Junqueira, Reed 2010, section 2.3).

Replies arrive in the order of the requests, a session never sees an older state after a newer one, every acknowledged
write is a committed transaction, and every read matches the tree at its zxid.
"""

from msgspec.structs import replace

from algorithms.channels.segment import Segment
from algorithms.keeper.commands import (
    Check,
    Create,
    Delete,
    Elect,
    Exists,
    GetAcl,
    GetAllChildrenNumber,
    GetChildren,
    GetData,
    GetEphemerals,
    GetStat,
    Guarded,
    Lock,
    Multi,
    MultiRead,
    SetAcl,
    SetData,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import (
    AclIs,
    ChildrenAre,
    ClientRequest,
    ConnectRequest,
    ConnectResponse,
    Created,
    DataIs,
    MultiResult,
    NumberIs,
    PathsAre,
    Pong,
    ReadFailed,
    ReadsAre,
    Reply,
    StatIs,
    WatchEvent,
    WriteResource,
)
from algorithms.keeper.tree.acl import without_passwords
from algorithms.keeper.tree.paths import ROOT, parent_of
from algorithms.keeper.txns import ErrorTxn
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Asked, Invoke, Ok, Record, Send, TimerFired
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.keeper.checks.names import ACKNOWLEDGED, FIFO, LINEARIZABLE, MONOTONE, READ_ONLY, READS
from playground.systems.keeper.checks.sequence import Sequence, ZnodeVersion, name_hash
from playground.systems.keeper.lookup import client_of
from playground.text import format_value

WRITES = Create | Delete | SetData | SetAcl | Multi
READING = GetData | Exists | GetStat | GetChildren | GetAcl | GetAllChildrenNumber


def single_reads(operation: Record, reply: Reply) -> list[tuple[READING, Reply]]:
    """The reads of one znode each that an operation consists of, each with the reply that it would get alone."""
    if not (isinstance(operation, MultiRead) and isinstance(reply.result, ReadsAre)):
        return [(operation, reply)] if isinstance(operation, READING) else []
    replies = (
        Reply(reply.xid, reply.zxid, result.error) if isinstance(result, ReadFailed) else replace(reply, result=result)
        for result in reply.result.results
    )
    return list(zip(operation.operations, replies, strict=False))


class ClientSession:
    """One client's open requests on its present connection, and the newest zxid that it has seen."""

    __slots__ = ("open", "read_only", "seen", "session_id", "xid")

    def __init__(self) -> None:
        self.open: list[tuple[ClientRequest, int]] = []
        """Open requests, each with the newest write that any client knew to be done when the request was sent."""
        self.seen = 0
        self.session_id = 0
        self.xid = 0
        self.read_only = False


class SessionRules:
    """Checks the sessions of one service's clients."""

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence = sequence
        self._findings = findings
        self._clients: dict[str, ClientSession] = {}
        self._newest = 0
        """The newest write that was acknowledged to any client."""
        self.replies = self.acknowledged = 0

    def of(self, client: str) -> ClientSession:
        return self._clients.get(client) or self._clients.setdefault(client, ClientSession())

    def begun(self, client: str) -> None:
        """Take a new connection, or the end of one. Requests on the old one will not be answered."""
        self.of(client).open.clear()
        self.of(client).read_only = False

    def forget(self, client: str) -> None:
        """The client asks for a new session. A read-only one may get the id of its last, since each server counts
        those by itself."""
        self.of(client).session_id = 0

    def resumed(self, client: str, request: ConnectRequest) -> None:
        """Take a real client's word for what its session has seen on earlier connections."""
        known = self.of(client)
        known.session_id = request.session_id
        known.seen = request.last_zxid_seen.number

    def sent(self, client: str, session_id: int, request: ClientRequest) -> None:
        """Take a request of the client."""
        known = self.of(client)
        self._session(known, session_id)
        if request.xid <= known.xid:
            self._findings.add(FIFO, f"{client} sent request {request.xid} after request {known.xid}", (client,))
        known.xid = max(known.xid, request.xid)
        known.open.append((request, self._newest))

    def _session(self, known: ClientSession, session_id: int) -> None:
        """A new session starts without a history."""
        if session_id and session_id != known.session_id:
            known.session_id = session_id
            known.seen = 0
            known.xid = 0

    def heard(self, client: str, session_id: int, payload: Record) -> None:
        """Take a payload that the client received, except for replies, which `answered` takes."""
        known = self.of(client)
        match payload:
            case ConnectResponse(new_id, _, _, read_only):
                self._session(known, new_id)
                known.read_only = read_only
            case Pong(zxid) | WatchEvent(_, _, zxid):
                known.seen = max(known.seen, zxid.number)

    def answered(self, client: str, reply: Reply) -> ClientRequest | None:
        """Check a reply, and return its request; None if there is no such request."""
        known = self.of(client)
        self.replies += 1
        zxid = reply.zxid.number
        if zxid < known.seen:
            what = f"{client} got a reply at {reply.zxid}"
            self._findings.add(
                MONOTONE, f"{what} after it had seen {zxid_of(known.seen)} in the same session", (client,)
            )
        known.seen = max(known.seen, zxid)
        if not known.open or known.open[0][0].xid != reply.xid:
            expected = f"the reply to {known.open[0][0].xid}" if known.open else "no reply"
            self._findings.add(
                FIFO, f"{client} got the reply to request {reply.xid}, but expected {expected}", (client,)
            )
            return None
        request, newest = known.open.pop(0)
        if isinstance(request.operation, WRITES) and reply.error is Error.OK:
            self._write(client, known, request, reply)
            self._in_real_time(client, newest, reply)
        elif isinstance(request.operation, Create | Delete | SetData):
            self._refused(client, request.operation, reply)
        elif isinstance(request.operation, GetEphemerals) and isinstance(reply.result, PathsAre):
            self._ephemerals(client, request.operation.prefix, reply.result.paths, zxid)
        else:
            for read, its_reply in single_reads(request.operation, reply):
                self._read(client, read, its_reply)
        return request

    # ------------------------------------------------------------ writes

    def _write(self, client: str, known: ClientSession, request: ClientRequest, reply: Reply) -> None:
        self.acknowledged += 1
        txn = self._sequence.txn(reply.zxid.number)
        mine = txn is not None and (txn.session_id, txn.xid) == (known.session_id, request.xid)
        if not mine or (txn is not None and isinstance(txn.body, ErrorTxn)):
            what = f"request {request.xid} of {client} succeeded at {reply.zxid}"
            there = f"that transaction is {format_value(txn.body)}" if txn else "there is no such transaction"
            self._findings.add(ACKNOWLEDGED, f"{what}, but {there}", (client,))
            return
        results = reply.result.results if isinstance(reply.result, MultiResult) else (reply.result,)
        operations = request.operation.operations if isinstance(request.operation, Multi) else (request.operation,)
        for operation, result in zip(operations, results, strict=False):
            if not isinstance(operation, Check | Delete) and isinstance(result, Created | StatIs):
                path = result.path if isinstance(result, Created) else getattr(operation, "path", "")
                held = self._sequence.held(path, reply.zxid.number)
                if len(operations) == 1 and (held is None or held.stat != result.stat):
                    self._findings.add(
                        READS,
                        f"{client} got {format_value(result)} at {reply.zxid}, but the tree had {format_value(held)}",
                        (client,),
                    )

    def _in_real_time(self, client: str, newest: int, reply: Reply) -> None:
        """Check that writes are linearizable. Hunt et al. call it A-linearizability, because reads may be old."""
        if reply.zxid.number <= newest:
            what = f"a write of {client} took effect at {reply.zxid}, but was sent after"
            self._findings.add(LINEARIZABLE, f"{what} {zxid_of(newest)} had been acknowledged", (client,))
        self._newest = max(self._newest, reply.zxid.number)

    def _refused(self, client: str, operation: Create | Delete | SetData, reply: Reply) -> None:
        """Check that a write failed for a true reason. A failed write is a transaction, too, and has a zxid."""
        zxid = reply.zxid.number
        held = self._sequence.held(operation.path, zxid)
        above = self._sequence.held(parent_of(operation.path), zxid) if operation.path != ROOT else None
        match reply.error:
            case Error.NONODE:
                wrong = (above if isinstance(operation, Create) else held) is not None
            case Error.NODEEXISTS:
                wrong = held is None and not (isinstance(operation, Create) and operation.mode.sequential)
            case Error.BADVERSION:
                wrong = held is None or held.stat.version == getattr(operation, "version", -1)
            case Error.NOTEMPTY:
                wrong = held is None or not held.children
            case Error.NOCHILDRENFOREPHEMERALS:
                wrong = above is None or not above.stat.ephemeral_owner
            case _:
                wrong = False
        if wrong:
            what = f"{client} got {reply.error.name} for {operation.path} at {reply.zxid}"
            there = f"had {format_value(held.stat)}" if held is not None else "did not have it"
            self._findings.add(READS, f"{what}, but the tree {there}", (client,))

    # ------------------------------------------------------------ reads

    def _read(self, client: str, operation: READING, reply: Reply) -> None:
        held = self._sequence.held(operation.path, reply.zxid.number)
        if reply.zxid.number > self._sequence.last:
            wrong = "no server has delivered that zxid yet"
        elif reply.error is Error.NONODE or reply.is_missing:
            wrong = "it existed" if held is not None else ""
        elif reply.error is not Error.OK:
            return
        elif held is None:
            wrong = "it did not exist"
        elif isinstance(reply.result, ChildrenAre) and sum(map(name_hash, reply.result.children)) != held.children:
            wrong = f"its children were {' '.join(self._sequence.children(operation.path, reply.zxid.number))}"
        elif isinstance(reply.result, NumberIs):
            number = self._sequence.count_below(operation.path, reply.zxid.number)
            wrong = f"it had {number}" if number != reply.result.number else ""
        else:
            wrong = _difference(reply.result, held)
        if wrong:
            what = f"{client} read {operation.path} at {reply.zxid} as {_described(reply)}"
            self._findings.add(READS, f"{what}: {wrong}", (client,))

    def _ephemerals(self, client: str, prefix: str, paths: tuple[str, ...], zxid: int) -> None:
        owned = [
            path for path in self._sequence.ephemerals(self.of(client).session_id, zxid) if path.startswith(prefix)
        ]
        if list(paths) != owned:
            what = f"{client} read its ephemerals at {zxid_of(zxid)} as {' '.join(paths) or 'none'}"
            self._findings.add(READS, f"{what}: it had {' '.join(owned) or 'none'}", (client,))


def _difference(result: Record, held: ZnodeVersion) -> str:
    match result:
        case DataIs(data, stat) if data != held.data or stat != held.stat:
            return f"it held {format_value(held.data)} in version {held.stat.version}"
        case AclIs(acl, _) if acl not in (held.acl, without_passwords(held.acl)):
            return f"its ACL was {format_value(held.acl)}"
        case ChildrenAre(_, stat) | AclIs(_, stat) | StatIs(stat) if stat != held.stat:
            return f"its stat was {format_value(held.stat)}"
        case _:
            return ""


def _described(reply: Reply) -> str:
    match reply.result:
        case DataIs(data, stat):
            return f"{format_value(data)} in version {stat.version}"
        case ChildrenAre(children, _):
            return " ".join(children) or "childless"
        case NumberIs(number):
            return f"having {number} znodes below it"
        case _:
            return "missing" if reply.is_missing or reply.error is Error.NONODE else "existing"


PINGS = 4
"""After this many ping timers a client must have asked another server. A deadline would blame it for a pause."""


class ReadOnlyRules:
    """Checks what clients do while their server is read-only.

    Such a server has old data and keeps no session alive, so another client may long hold the lock. Whether a server is
    read-only follows from its answer to the client's request to connect.
    """

    def __init__(self, world: World, service: str, sessions: SessionRules, findings: Findings) -> None:
        self._world = world
        self._service = service
        self._sessions = sessions
        self._findings = findings
        self._pings: dict[str, int] = {}
        """By client: its ping timers at a read-only server since it last turned to another one."""
        self._tokens: dict[tuple[str, type, str], object] = {}
        """By client, command and path: the token that it was granted last."""

    def client_turn(self, turn: Turn) -> None:
        """Take any turn of a client."""
        name = turn.node
        if turn.service != self._service:
            return
        machine = client_of(self._world, name, self._service) if self._sessions.of(name).read_only else None
        if machine is None:
            self._pings.pop(name, None)
            return
        client = machine.state
        sends = [effect for effect in turn.effects if type(effect) is Send]
        if client.settings.checks_before_guarded_write and _begins_guarded_write(turn, sends):
            what = f"{name} wrote under its lock while its server {client.server} was read-only"
            self._findings.add(READ_ONLY, what, (name, client.server))
        if any(type(send.message) is Segment and send.target != client.server for send in sends):
            self._pings.pop(name, None)
        elif turn.event == TimerFired("ping") and len(client.servers) > 1:
            self._pings[name] = self._pings.get(name, 0) + 1
            if self._pings[name] == PINGS:
                what = f"{name} stays at the read-only server {client.server} and asks no other server for a quorum"
                self._findings.add(READ_ONLY, what, (name, client.server))

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        if isinstance(command, Lock | Elect) and isinstance(outcome, Ok):
            key = client, type(command), command.path
            if self._sessions.of(client).read_only and self._tokens.get(key) != outcome.value:
                what = f"{client} took {command.path} although its server was read-only"
                self._findings.add(READ_ONLY, what, (client,))
            self._tokens[key] = outcome.value


def _begins_guarded_write(turn: Turn, sends: list[Send]) -> bool:
    """A write that began earlier may be sent again."""
    begun = (event for event in (turn.event, *turn.effects) if isinstance(event, Asked | Invoke))
    return any(type(event.command) is Guarded for event in begun) and any(
        type(send.message) is WriteResource for send in sends
    )
