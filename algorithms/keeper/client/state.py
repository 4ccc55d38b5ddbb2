"""What one client knows: its session, the requests under way, and the recipes that it follows.

A recipe is a small program over the session: it sends an operation, waits for the reply or for a watch, and sends the
next one. All that it knows is in its fields, so that a whole world with its clients can be copied and resumed.
"""

from __future__ import annotations

from collections import deque

from algorithms.channels.channels import Channels
from algorithms.keeper import rules
from algorithms.keeper.client.watches import ClientWatches
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.commands import (
    AddAuth,
    AddWatch,
    CloseSession,
    Create,
    Delete,
    Multi,
    Read,
    RemoveWatches,
    Sync,
    Write,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ConnectRequest, ReadResource, Reply, WatchEvent, WriteResource
from algorithms.keeper.view import RecipeView
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import (
    Answer,
    CancelTimer,
    Effect,
    Explaining,
    Failed,
    Ok,
    Outcome,
    Record,
    SetTimer,
    Unknown,
)

Sendable = Write | Read | AddWatch | RemoveWatches | AddAuth | CloseSession
"""The commands that are one operation of the session."""

# ---------------------------------------------------------------- requests


class ReplyHandler:
    """Whatever waits for the replies to its operations. This one ignores them."""

    @property
    def needs_quorum(self) -> bool:
        """Whether its operations wait while the client is at a read-only server, which has old data and refuses
        writes."""
        return False

    def sending(self, operation: Sendable) -> None:
        """The operation is being sent to a server with a quorum."""

    def replied(self, operation: Sendable, reply: Reply) -> None:
        """The server has replied."""

    def unsure(self, operation: Sendable, why: str) -> None:
        """The connection broke before the reply: the change may have been made. (Reads are simply sent again.)"""

    def sync_before(self, operation: Sendable) -> Sync | None:
        """The sync that went directly before this read, if the read searches for the result of a lost change."""
        return None


class Pending:
    """One operation until its reply. `xid` is 0 until it is sent.

    `for_connection`: it concerns one connection only, and is not sent again on the next.
    """

    __slots__ = ("asker", "for_connection", "operation", "over", "xid")

    def __init__(self, operation: Sendable, asker: ReplyHandler, for_connection: bool = False) -> None:
        self.operation = operation
        self.asker = asker
        self.for_connection = for_connection
        self.xid = 0
        self.over = False
        """Whether its asker has stopped waiting. The reply may still come."""


class Requests:
    """The operations of one client: those waiting for a connection, and those sent, in order."""

    def __init__(self) -> None:
        self.waiting: deque[Pending] = deque()
        self.sent: deque[Pending] = deque()

    def add(self, operation: Sendable, asker: ReplyHandler) -> Pending:
        """Send `operation` after everything added before."""
        pending = Pending(operation, asker)
        self.waiting.append(pending)
        return pending

    def next(self, xid: int, read_only: bool = False) -> Pending | None:
        """Take the next operation to send, which gets the number `xid`.

        For a `read_only` server, those that need a quorum are passed over and keep their places.
        """
        place = 0
        while place < len(self.waiting):
            pending = self.waiting[place]
            if read_only and not pending.over and pending.asker.needs_quorum:
                # A read-only server may list znodes that are long gone, and the recipe would act on them.
                place += 1
                continue
            del self.waiting[place]
            if not pending.over:
                pending.xid = xid
                self.sent.append(pending)
                return pending
        return None

    def answered(self, xid: int) -> Pending:
        """Take the operation with a reply. Replies come in order, so it is the oldest one sent."""
        assert self.sent, f"a reply to {xid}, and no request is under way"
        assert self.sent[0].xid == xid, f"a reply to {xid}, and {self.sent[0].xid} is the oldest request"
        return self.sent.popleft()

    def __len__(self) -> int:
        return sum(not request.over for request in (*self.waiting, *self.sent))


# ---------------------------------------------------------------- recipes


class Recipe(ReplyHandler):
    """The base of all recipes. `request_id` is the command that it works on; 0 while it only holds something."""

    name = ""

    def __init__(self, client: Client, path: str) -> None:
        self.client = client
        self.path = path
        self.request_id = 0
        self.state = "waiting"
        self.znode = ""
        self.waits_for = ""
        """The path whose watch resumes the recipe."""
        self.token = 0

    def view(self) -> RecipeView:
        """The recipe as onlookers see it."""
        return RecipeView(self.name, self.path, self.state, self.znode, self.waits_for, self.token)

    # ------------------------------------------------------------ what happens to it

    def begin(self, request_id: int, command: Record) -> None:
        """Start working on a command: take the lock, release it, ..."""
        raise NotImplementedError

    def resume(self) -> None:
        """The watched znode has changed."""

    def notified(self, event: WatchEvent) -> None:
        """A watch of this client has fired, perhaps one of another recipe."""
        if event.path == self.waits_for:
            self.waits_for = ""
            self.resume()

    def give_up(self) -> None:
        """The command has taken too long. A change that was sent may still be made."""
        why = Error.OPERATIONTIMEOUT.reason
        sent = [request for request in self.client.requests.sent if request.asker is self and not request.over]
        may_be_done = any(isinstance(request.operation, Create | Delete) for request in sent)
        self.end(Unknown(why) if may_be_done else Failed(why))

    def session_lost(self) -> None:
        """The session has ended, and everything that the recipe held with it."""
        if self.request_id:
            self.fail(Error.SESSIONEXPIRED)
        else:
            self.client.explain(rules.LOST_WITH_SESSION, recipe=self.name, path=self.path)
            self.forget()

    # ------------------------------------------------------------ what it does

    def ask(self, operation: Sendable) -> None:
        """Send an operation, whose reply comes to `replied`."""
        self.client.requests.add(operation, self)

    def answer(self, outcome: Outcome) -> None:
        """End the command, and keep what the recipe holds."""
        request_id = self.request_id
        self.request_id = 0
        if request_id:
            self.client.end(request_id, outcome)

    def end(self, outcome: Outcome) -> None:
        """End the command and the recipe, which then holds nothing."""
        self.forget()
        self.answer(outcome)

    def fail(self, error: Error) -> None:
        """End the command and the recipe with an error."""
        self.end(Failed(error.reason))

    def keep(self) -> None:
        """Have the client find the recipe under its name and path."""
        self.client.recipes[self.name, self.path] = self

    def forget(self) -> None:
        """Undo `keep`, and ignore the replies that are still to come."""
        if self.client.recipes.get((self.name, self.path)) is self:
            del self.client.recipes[self.name, self.path]
        for pending in (*self.client.requests.waiting, *self.client.requests.sent):
            if pending.asker is self:
                pending.over = True


class Tenancy(Recipe):
    """A recipe that keeps an ephemeral znode until the client leaves: a lock, an election, a barrier or a group."""

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self.may_have_znode = False
        self.left_state = ""
        """The state from which it has begun to leave."""
        self.left_session = 0
        """The session in which it has begun to leave."""
        self.may_have_left = False
        """Whether the command under way gives the znode up, and may have done so."""

    @property
    def needs_quorum(self) -> bool:
        """Once its znode may exist, only a server with a quorum can tell whether it does, or remove it.

        A client that is inside may be refused its first attempt to leave, as it then simply stays.
        """
        may_stay = self.state == "leaving" and self.left_state != "waiting" and not self.may_have_left
        return self.may_have_znode and not may_stay

    def begin_leaving(self) -> None:
        self.left_state = self.state
        self.left_session = self.client.session_id
        self.state = "leaving"

    def sending(self, operation: Sendable) -> None:
        if isinstance(operation, Create | Delete | Multi):
            self.may_have_znode = True
            self.may_have_left |= self.state == "leaving"

    def fail(self, error: Error) -> None:
        """`Failed` promises that nothing has changed, so a command that may have left ends as `Unknown`."""
        if self.state == "leaving" and self.may_have_left:
            self.end(Unknown(error.reason))
        else:
            super().fail(error)

    def stay(self, state: str, error: Error) -> None:
        """The server has refused to delete the znode, so the client remains in `state`.

        A command that was to begin anew after this one cannot. If it has replaced this recipe in the client's table,
        this one was not told when its session ended, and the znode with it.
        """
        if self.left_session not in (0, self.client.session_id):
            self.end(Ok(None))
            return
        self.state = state
        self.may_have_left = False
        self.answer(Failed(error.reason))
        successor = self.client.recipes.get((self.name, self.path))
        if successor is not None and successor is not self:
            successor.fail(error)
        self.keep()


# ---------------------------------------------------------------- the whole


class Client(Explaining):
    """One client. `status` is `KeeperClientView.state`."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: KeeperClientSettings, resource_node: str) -> None:
        self.name = name
        self.servers = servers
        """In the order in which it tries them."""
        self.settings = settings
        self.resource_node = resource_node
        self.life = 0
        # The connection.
        self.channels = Channels(name, label="client")
        self.attempts = 1 if settings.server else 0
        """How many servers it has tried."""
        self.status = "connecting"
        self.server = ""
        self.connection = 0
        self.probes: dict[str, int] = {}
        """By server: the connection on which a read-only client has asked whether it has a quorum."""
        self.heard_at = 0
        self.sent_at = 0
        # The session.
        self.session_id = 0
        self.had_session = False
        self.password = ""
        self.timeout = settings.session_timeout
        self.xid = 0
        self.last_zxid = ZERO
        """The newest state that it has seen."""
        self.notified_up_to = ZERO
        """Every watch event up to here has arrived. After a single event, others of the same zxid may still be lost
        with the connection, so this may be older than `last_zxid`."""
        self.has_lost_change = False
        """Whether the session's last change has lost its reply, so that it may be newer than `last_zxid`."""
        self.auths: dict[AddAuth, None] = {}
        self.is_setting_watches = False
        """Whether the server may not have received the SetWatches of this connection yet."""
        self.has_pinged_ahead = False
        """Whether a ping has left outside of the order in that time, so that it may have overtaken the watches."""
        self.watches = ClientWatches()
        self.notifications = 0
        # What it was asked for.
        self.requests = Requests()
        self.commands: dict[int, Pending | Record] = {}
        """The commands under way; one that is a single operation, as its `Pending`."""
        self.recipes: dict[tuple[str, str], Recipe] = {}
        """By name and path: the recipes that are under way or hold something."""
        self.working: dict[int, Recipe] = {}
        """By command: the recipe that works on it."""
        self.resource_requests: dict[int, WriteResource | ReadResource] = {}
        """By command: what the resource outside of the keeper was asked."""
        self.sequence = 0
        """Numbers those."""
        self.done = self.failed = self.unknown = 0
        # The turn under way.
        self.now = 0
        self.effects: list[Effect] = []

    @property
    def is_up(self) -> bool:
        """Whether a server serves this client, as far as it knows."""
        return self.status in ("connected", "read_only")

    @property
    def next_server(self) -> str:
        return self.servers[self.attempts % len(self.servers)]

    @property
    def connect_timeout(self) -> int:
        """How long one attempt to connect may take (us)."""
        timeout = self.timeout if self.session_id else self.settings.session_timeout
        return self.settings.connect_timeout or timeout // len(self.servers)

    def see(self, zxid: Zxid) -> None:
        """The server has applied `zxid`, and has sent the events up to it, unless it answers a repeated login."""
        self.last_zxid = max(self.last_zxid, zxid)
        if self.requests.sent and self.requests.sent[0].for_connection:
            return  # The login went ahead of the watches, so their missed events are still to come.
        self.notified_up_to = max(self.notified_up_to, zxid)
        self.is_setting_watches = self.has_pinged_ahead = False

    def see_pong(self, zxid: Zxid) -> None:
        """As `see`. But if the ping may have overtaken the watches, their missed events may still be to come."""
        if self.has_pinged_ahead:
            self.last_zxid = max(self.last_zxid, zxid)
        else:
            self.see(zxid)

    # ------------------------------------------------------------ acting

    def set_timer(self, name: str, shortest: int, longest: int = 0) -> None:
        """Set a timer, in us."""
        self.effects.append(SetTimer(name, shortest, max(shortest, longest)))

    def cancel(self, timer: str) -> None:
        self.effects.append(CancelTimer(timer))

    def ask_to_connect(self, request: ConnectRequest) -> None:
        """Send the first message of a connection, and wait for the answer."""
        self.channels.send(self.server, self.connection, request)
        self.set_timer("connect", self.connect_timeout)

    def back_off(self) -> None:
        """Wait before the next attempt to connect."""
        self.set_timer("retry", self.settings.backoff_shortest, self.settings.backoff_longest)

    def send(self, message: Record) -> None:
        """Send to the server."""
        self.sent_at = self.now
        self.channels.send(self.server, self.connection, message, at_once=True)

    def end(self, request_id: int, outcome: Outcome) -> None:
        """End a command, unless it has ended already."""
        if request_id in self.working:
            self.cancel(f"wait {request_id}")
        if self.commands.pop(request_id, None) is None:
            return
        self.resource_requests.pop(request_id, None)
        self.working.pop(request_id, None)
        self.cancel(f"deadline {request_id}")
        match outcome:
            case Ok():
                self.done += 1
            case Failed():
                self.failed += 1
            case Unknown():
                self.unknown += 1
        self.effects.append(Answer(request_id, outcome))
