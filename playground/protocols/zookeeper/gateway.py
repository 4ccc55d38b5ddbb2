"""The gateway of ZooKeeper clients. Each TCP connection is one channel to the server of its port.

It only translates. Sessions, pings, retries and the choice of another server are the real client's business, so a
session moves or expires just as it would with ZooKeeper.
"""

from collections import Counter, deque
from functools import partial

from algorithms.channels.channels import Arrived, Channels, Happened
from algorithms.channels.segment import Segment
from algorithms.keeper.client.replies import outcome_of
from algorithms.keeper.client.session import CHANGES
from algorithms.keeper.commands import CloseSession, Create, GetData, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, ClientRequest, ConnectResponse, Gone, Ping, Pong, Reply, WatchEvent
from algorithms.keeper.status import Status, StatusRequest
from algorithms.keeper.view import KeeperClientView
from algorithms.keeper.zxid import ZERO
from algorithms.machine import Answer, Failed, Invoke, Ok, Outcome, Record, Unknown
from playground.health import SLOW_THRESHOLD
from playground.io import write_duration
from playground.model import SocketOpened
from playground.protocols.zookeeper import protocol, words
from playground.protocols.zookeeper.jute import Reader
from playground.protocols.zookeeper.leases import LockRecipes
from playground.protocols.zookeeper.protocol import Declined, Op, Request
from playground.protocols.zookeeper.served import NOTES
from playground.serve import LENGTH, Connection, Gateway, Slot
from playground.system_api import Adapter, Vocabulary
from playground.systems.keeper import BARRIERS, FENCING, MOVES_ON, REAL_TIMINGS

KINDS = {
    op.value: "create" if op.name.startswith("CREATE") else NOTES[op][0].removesuffix("2")
    for op in Op
    if op not in (Op.PING, Op.SET_WATCHES, Op.SET_WATCHES_2, Op.ERROR)
}
"""What faults at the wire call each request, as in `getChildren`. The variants of a request share its name."""
RECONFIG = 16
"""The code of the one request of ZooKeeper's clients that is not served."""
SHORTEST_SESSION = REAL_TIMINGS.settings["min_session_timeout"]
TELLING = 200
"""A request that begins with the same bytes as a failed one, this many at most, is its retry."""
RETRY = 5_000_000
"""A client without a session that was turned away is taken to be the one that asks next, if that is this soon (us)."""


class KeeperConnection(Connection):
    """Its first request asks for a session, or is a four-letter `word`."""

    def __init__(self, opened: SocketOpened) -> None:
        super().__init__(opened)
        self.peer = f"{self.server}:{self.number}"
        self.channel = 0
        self.word = ""
        self.session_id: int | None = None
        """The session that it has or asks for; 0 asks for a new one."""
        self.asked_at = 0
        self.takes_requests = True
        """Not while it waits for its session, nor after it has asked for the session's end."""
        self.requests: dict[int, tuple[Request, Slot]] = {}
        """The requests under way, by the number that the server knows them by."""
        self.pings: deque[int] = deque()
        """The client's xid for each ping under way."""


class KeeperGateway(Gateway[KeeperConnection]):
    """All ZooKeeper clients of one client node."""

    most_under_way = 32

    def __init__(self, name: str, servers: tuple[str, ...], settings: Record) -> None:
        super().__init__(name)
        self._all_channels = Channels(name, label="client")
        self._locks = LockRecipes(self.leases)
        self._xid = 0
        self._ended: Counter[type] = Counter()
        self._notifications = 0
        self._waiting: dict[int, tuple[int, int]] = {}
        """By session that has no server, or 0: since when, and when it last lost one or was turned away."""

    @property
    def _channels(self) -> Channels:
        self._all_channels.begin_turn(self.now, self.effects)
        return self._all_channels

    def view(self) -> KeeperClientView:
        """All its clients as one."""
        served = [connection for connection in self.connections.values() if connection.timeout]
        servers = " ".join(sorted({each.server for each in served}))
        return KeeperClientView(
            self.name, "connected" if served else "closed", 0, servers, 0, ZERO, self.now,
            sum(len(each.requests) for each in served), (), (), self._notifications,
            self._ended[Ok], self._ended[Failed], self._ended[Unknown],
        )  # fmt: skip

    def accept(self, opened: SocketOpened) -> KeeperConnection:
        return KeeperConnection(opened)

    def is_busy(self, connection: KeeperConnection) -> bool:
        return not connection.takes_requests or len(connection.slots) + len(connection.pings) >= self.most_under_way

    def on_close(self, connection: KeeperConnection) -> None:
        self._channels.close(connection.peer, connection.channel)
        if connection.progress.is_broken and connection.session_id is not None:
            self._waiting[connection.session_id] = self._waits_since(connection), self.now
        for number, (request, _) in connection.requests.items():
            is_change = isinstance(request.operation, CHANGES)
            self._end(number, Unknown(Error.CONNECTIONLOSS.reason) if is_change else Failed("the connection was lost"))

    def _waits_since(self, connection: KeeperConnection) -> int:
        """A client keeps its requests to itself until it has a session, so only its attempts show that it waits."""
        since = self.now if connection.timeout else connection.asked_at
        first, last = self._waiting.pop(connection.session_id or 0, (since, since))
        return first if connection.session_id or connection.asked_at - last <= RETRY else since

    # ------------------------------------------------------------ from a client

    def take(self, connection: KeeperConnection) -> bool:
        start = connection.buffer[:LENGTH]
        if not connection.channel and len(start) == LENGTH and start.isalpha():
            connection.word = start.decode()
            self._open(connection, StatusRequest())
        elif (frame := connection.frame(protocol.LONGEST_FRAME)) is None:
            return False
        elif connection.channel:
            self._request(connection, Reader(frame))
        else:
            request = protocol.read_connect(Reader(frame), self.name)
            connection.session_id = request.session_id
            connection.asked_at = self.now
            self._open(connection, request)
        return True

    def _open(self, connection: KeeperConnection, first: Record) -> None:
        connection.channel = self._channels.connect(connection.peer)
        connection.takes_requests = False
        self.expect(connection)
        self._send(connection, first)

    def _request(self, connection: KeeperConnection, read: Reader) -> None:
        xid = read.integer()
        code = read.integer()
        if code in (Op.SET_WATCHES, Op.SET_WATCHES_2):
            self._send(connection, protocol.read_watches(code, read))
            code = Op.PING  # The server does not answer this; its pong says that the watches are set.
        if code == Op.PING:
            connection.pings.append(xid)
            self._send(connection, Ping())
            return
        if code == Op.SASL:
            self.lacks("sasl", instead="there are no accounts; connect without SASL")
        kind = KINDS.get(code, "")
        content = read.peek(TELLING)
        if not self.admit(connection, kind, lambda error: protocol.frame(xid, 0, Error[error]), content=content):
            return
        try:
            request = protocol.read_request(xid, code, read)
        except Declined as declined:
            if code == RECONFIG:
                self.lacks("reconfig")
            self.reply(connection, self.expect(connection), protocol.frame(xid, 0, declined.error))
            return
        if isinstance(request.operation, Create) and request.operation.path.startswith("/zookeeper/quota/"):
            self.without_effect["quotas"] = None
        # The keeper's xids grow throughout a session, which may outlive this gateway. Clients use theirs again.
        self._xid = max(self._xid + 1, self.now)
        connection.requests[self._xid] = request, self.expect(connection)
        connection.takes_requests = not isinstance(request.operation, CloseSession)
        self.effects.append(Invoke(self._xid, request.operation))
        self._send(connection, ClientRequest(self._xid, request.operation))

    def _send(self, connection: KeeperConnection, message: Record) -> None:
        self._channels.send(connection.peer, connection.channel, message, at_once=True)

    # ------------------------------------------------------------ from a server

    def on_message(self, source: str, message: Record) -> None:
        assert isinstance(message, Segment), f"{source} sent a keeper's gateway {message}"
        self._take_events(self._channels.receive(source, message))

    def on_timer(self, timer: str) -> None:
        self._take_events(self._channels.on_timer(timer))

    def _take_events(self, happened: list[Happened]) -> None:
        for each in happened:
            if connection := self.connections.get(int(each.peer.partition(":")[2])):
                self._from_server(connection, each.payload if isinstance(each, Arrived) else Gone(each.why))

    def _from_server(self, connection: KeeperConnection, message: Record) -> None:
        match message:
            case Reply():
                self._replied(connection, message)
            case WatchEvent():
                self._notifications += 1
                self.write(connection, protocol.event_frame(message))
            case Pong(zxid):
                self.write(connection, protocol.frame(connection.pings.popleft(), zxid.number))
                self.resume(connection)
            case ConnectResponse(refused=""):
                self._connected(connection, message)
            case Status():
                self.write(connection, words.answer(connection.word, message).encode())
                self.close(connection)
            case _:
                connection.progress.is_broken = True
                self.close(connection)  # ZooKeeper, too, gives no reason when it turns a client away.

    def _connected(self, connection: KeeperConnection, response: ConnectResponse) -> None:
        """Without a session id, the response says that the session has expired."""
        waited = self.now - self._waits_since(connection)
        session_id = response.session_id or connection.session_id
        if waited >= SLOW_THRESHOLD and session_id:
            self.experiences[f"session {session_id:#x}"].note_wait(waited)
        connection.timeout = response.timeout
        connection.takes_requests = True
        if response.session_id:
            connection.session_id = response.session_id
            connection.client = f"session {response.session_id:#x}"
            if response.timeout < SHORTEST_SESSION:
                own = write_duration(response.timeout)
                least = write_duration(SHORTEST_SESSION)
                what = f"a session timeout of {own}, and ZooKeeper would raise it to {least}"
                self.experiences[connection.client].unreal_timeout = what
        self.reply(connection, connection.slots[0], protocol.connect_frame(response))
        if not response.session_id:
            self.close(connection)

    def _replied(self, connection: KeeperConnection, reply: Reply) -> None:
        request, slot = connection.requests.pop(reply.xid)
        self._end(reply.xid, outcome_of(request.operation, reply))
        self._note_result(request.operation, reply)
        self._locks.observe(request.operation, reply, connection.timeout, self.now)
        self.reply(connection, slot, protocol.reply_frame(request, reply, self.epoch))
        if isinstance(request.operation, CloseSession) or reply.error is Error.AUTHFAILED:
            self.close(connection)

    def _note_result(self, operation: Record, reply: Reply) -> None:
        """A queue is a directory. A worker also creates znodes while it is idle, so that is no sign of a job."""
        intake = self.intake
        if isinstance(reply.result, ChildrenAre):
            intake.poll = "getChildren"
            intake.has_job |= bool(reply.result.children)
        elif reply.error is Error.NONODE:
            intake.empty_read = "read of a znode"
        elif not isinstance(operation, CloseSession):
            intake.has_data = True
            intake.has_job |= isinstance(operation, GetData | SetData)

    def _end(self, number: int, outcome: Outcome) -> None:
        self._ended[type(outcome)] += 1
        self.effects.append(Answer(number, outcome))


ADAPTER = Adapter(
    "ZooKeeper",
    2181,
    partial(partial, KeeperGateway),
    "echo srvr | nc {host} {port}",
    timed=(MOVES_ON, BARRIERS, FENCING),
    settings={"max_session_timeout": 40_000_000, "read_only_mode": True, "system_znodes": True},
    vocabulary=Vocabulary(
        dict.fromkeys(KINDS.values()), [error.name for error in protocol.CODES if error is not Error.OK]
    ),
    variables={"ZOOKEEPER_HOSTS": "{addresses}"},
)
