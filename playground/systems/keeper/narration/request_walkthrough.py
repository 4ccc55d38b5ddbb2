"""Tells a request of a keeper's client: its server, the leader, Zab's quorum, the reply, and the watches that fire."""

from collections.abc import Sequence

from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client.state import Pending
from algorithms.keeper.commands import Create, Delete, Exists, GetChildren, GetData, Multi, SetAcl, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.forwarding import ForwardedRequest
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ClientRequest, Reply, WatchEvent
from algorithms.keeper.txns import ErrorTxn, Txn
from algorithms.keeper.zab.messages import Ack, Commit, Diff, Inform, Propose, Transaction
from algorithms.keeper.zab.state import State
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Ok, Received, Record, Send
from nodes.observation import Turn
from nodes.world import World
from playground.system_api import Following, Reaction, Remark, Tone, Tracer, Trail, shown
from playground.systems.keeper.lookup import carried, zxid_words
from playground.systems.keeper.narration.fault_walkthrough.walk import KeeperReaction
from playground.systems.replicated import Logs, QuorumWrite

Write = Create | SetData | Delete | SetAcl | Multi
Read = GetData | Exists | GetChildren

SAMPLE = "/x"


class ZabLogs(Logs):
    """A place is a zxid as one number. The client's session and its `xid` name the request."""

    machine = KeeperMachine
    appends = "logs the {noun} as {place}"
    sent_with = " as a PROPOSAL"
    confirmed_with = " with an ACK"
    announcement = "It sends COMMIT to its followers."

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self.identity = (0, 0)
        self.server = ""
        """The server that the request was sent to."""

    def _state(self, node: str) -> State:
        state: State = self.trail.machine(node).state.zab.state
        return state

    def is_ours(self, record: Record | None) -> bool:
        """Whether this is the forwarded request, or its transaction."""
        inner = record.txn if isinstance(record, Transaction) else record
        is_sent = self.identity != (0, 0)
        return is_sent and isinstance(inner, Txn | ForwardedRequest) and (inner.session_id, inner.xid) == self.identity

    def is_of_connection(self, source: str, target: str, payload: Record | None) -> bool:
        """Whether this is the client's request, or its server's reply."""
        is_between = {source, target} == {self.trail.client, self.server}
        return is_between and isinstance(payload, ClientRequest | Reply) and payload.xid == self.identity[1]

    def look_at_client(self, noun: str) -> None:
        """Tell when the client sends the request, or why it cannot."""
        trail = self.trail
        client = self.trail.client
        state = trail.machine(client).state
        pending = state.commands.get(trail.request_id)
        if not isinstance(pending, Pending):
            return
        if not pending.xid:
            text = f"{client} has no connection, so the {noun} waits until a server has accepted its session."
            trail.tell_once("unconnected", text, client, tone="waiting")
        elif pending.xid != self.identity[1]:
            self.identity = (state.session_id, pending.xid)
            self.server = state.server
            trail.tell(f"{client} sends the {noun} to {self.server}, which hosts its session.", client, self.server)

    def places(self, node: str) -> tuple[int, ...]:
        return tuple(
            transaction.zxid.number for transaction in self._state(node).log.transactions if self.is_ours(transaction)
        )

    def committed(self, node: str) -> int:
        return self._state(node).last_committed.number

    def leadership(self, node: str) -> str:
        leading = self._state(node).leading
        return f"epoch {leading.epoch}" if leading is not None and self._state(node).phase == "broadcast" else ""

    def confirmed(self, leader: str, place: int) -> Sequence[str]:
        state = self._state(leader)
        acked = state.leading.voters_acked(leader, state.voters) if state.leading is not None else {}
        return [name for name, zxid in acked.items() if zxid.number >= place]

    def voters(self, node: str) -> Sequence[str]:
        return self._state(node).voters

    def name(self, place: int) -> str:
        return f"transaction {zxid_words(zxid_of(place))}"


def _label(command: Write) -> str:
    match command:
        case Create(path, data) | SetData(path, data):
            return f"{shown(path)}={shown(data)}" if data else shown(path)
        case Delete(path) | SetAcl(path):
            return f"{'delete' if isinstance(command, Delete) else 'acl'} {shown(path)}"
        case _:
            return "multi"


def _sent(turn: Turn) -> list[tuple[str, Record | None]]:
    return [(effect.target, carried(effect.message)) for effect in turn.effects if type(effect) is Send]


class WriteTracer(Tracer):
    """A change of the tree."""

    def __init__(self, trail: Trail, command: Write) -> None:
        super().__init__(trail)
        self.key = getattr(command, "path", "")
        self.label = _label(command)
        self._logs = ZabLogs(trail)
        self._write = QuorumWrite(self._logs, self.label, "applies it")
        self._watchers: dict[str, bool] = {}
        """By client whose watch has fired: whether the event has arrived."""
        self._is_invalid = False
        """Its transaction is then no write, and the quorum's part is not told."""

    def take(self, turn: Turn) -> None:
        machine = self.trail.machine(turn.node)
        if turn.node == self.trail.client:
            self._logs.look_at_client("write")
        if isinstance(machine, KeeperClient) and type(turn.event) is Received:
            self._notified(turn.node, turn.event)
        elif isinstance(machine, KeeperMachine) and not self._is_invalid:
            self._write.take(turn)
            self.index = self._write.place
            for target, payload in _sent(turn):
                self._sends(turn.node, target, payload)

    def _sends(self, node: str, target: str, payload: Record | None) -> None:
        logs = self._logs
        trail = self.trail
        if isinstance(payload, ForwardedRequest) and logs.is_ours(payload):
            text = f"Only the leader orders writes, so {node} forwards it to {target}."
            trail.tell_once("forwarded", text, node, target)
        elif isinstance(payload, Propose) and logs.is_ours(payload.transaction):
            txn = payload.transaction.txn
            if isinstance(txn, Txn) and isinstance(txn.body, ErrorTxn):
                self._is_invalid = True
                self._write = QuorumWrite(logs, self.label, "")
                text = f"{node} has found the request invalid: that transaction only carries the error to the client."
                trail.tell_once("invalid", text, node, tone="waiting")
        elif self._is_event(payload):
            self._watchers.setdefault(target, False)
        elif logs.is_of_connection(node, target, payload) and node != self._write.leader and self._write.is_committed:
            then = "and only then responds" if trail.can_write(node) else "but cannot write to its disk"
            trail.tell_once("replies", f"{node} learns of the commit, applies the write, {then}.", node)

    def _is_event(self, payload: Record | None) -> bool:
        """A client that reconnects gets the events that it has missed, under the zxid of whatever came last."""
        if not isinstance(payload, WatchEvent) or payload.zxid.number != self.index or not self._write.is_committed:
            return False
        return not self.key or self.key.startswith(payload.path)

    def _notified(self, client: str, event: Received) -> None:
        payload = carried(event.message)
        if isinstance(payload, WatchEvent) and self._is_event(payload):
            self._watchers[client] = True
            text = f'{client}\'s watch on {shown(payload.path)} fires: {event.source} tells it "{payload.event.value}".'
            self.trail.tell_once(("watch", client), f"{text} The event carries no data.", client, event.source)

    def carried(self, source: str, target: str, message: Record) -> str | None:
        logs = self._logs
        write = self._write
        payload = carried(message)
        if logs.is_of_connection(source, target, payload):
            return "reply" if isinstance(payload, Reply) else self.label
        match payload:
            case Propose(transaction) | Inform(transaction) if logs.is_ours(transaction):
                return self.label
            case Diff(transactions) if any(map(logs.is_ours, transactions)):
                return self.label
            case Ack(zxid) if zxid.number == self.index and not write.is_committed:
                return "ACK"
            case Commit(zxid) if zxid.number == self.index:
                return "COMMIT"
            case WatchEvent() if self._is_event(payload):
                return "watch"
            case _:
                return self.label if logs.is_ours(payload) else None

    def success(self, outcome: Record) -> tuple[str, str]:
        return "ok", self._write.guarantee()

    def assurance(self) -> Tone:
        return "good" if self._write.guarantee() else "plain"

    def loss(self) -> str:
        return self._write.loss()

    def holders(self) -> tuple[str, ...]:
        return self._write.holders()

    def remarks(self) -> Sequence[Remark]:
        notified = [Remark(name, "watch fired", "good") for name, has_arrived in self._watchers.items() if has_arrived]
        return [*self._write.remarks(), *notified]

    def ahead(self) -> Sequence[str]:
        return () if self._is_invalid else self._write.ahead()

    def unfinished(self) -> str:
        waiting = next((name for name, has_arrived in self._watchers.items() if not has_arrived), "")
        return self._write.unfinished() or (f"The event for {waiting}'s watch has not arrived." if waiting else "")


class ReadTracer(Tracer):
    """A read, which the client's server answers from its own tree."""

    is_write = False

    def __init__(self, trail: Trail, command: Read) -> None:
        super().__init__(trail)
        self.key = command.path
        self.label = f"{shown(command.path)}?"
        self._command = command
        self._logs = ZabLogs(trail)
        newest = max(trail.running(KeeperMachine), key=self._logs.committed, default="")
        self._newest = (newest, self._logs.committed(newest), self._found(newest)) if newest else ("", 0, None)

    def _found(self, node: str) -> object:
        """What tells two states of the znode apart."""
        znode = self.trail.machine(node).state.tree.get(self.key)
        return znode and (znode.mzxid, znode.pzxid)

    def take(self, turn: Turn) -> None:
        node = turn.node
        logs = self._logs
        if node == self.trail.client:
            logs.look_at_client("read")
        elif replies := [payload for target, payload in _sent(turn) if logs.is_of_connection(node, target, payload)]:
            proper = (Error.OK, Error.NONODE) if isinstance(self._command, Exists) else (Error.OK,)
            watches = self._command.watch and isinstance(replies[0], Reply) and replies[0].error in proper
            watch = ", and sets a watch for the next change" if watches else ""
            text = f"{node} responds from its own tree, without asking another server{watch}."
            self.trail.tell_once(("answers", node), text, node)
            newest, zxid, found = self._newest
            if logs.committed(node) < zxid and self._found(node) != found:
                text = f"That tree is stale: {newest} had applied a newer change of {shown(self.key)} before the read."
                self.is_doubtful = True  # The keeper promises no more, so this is no failure.
                self.trail.tell_once(("stale", node), text, node, tone="waiting")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        payload = carried(message)
        if not self._logs.is_of_connection(source, target, payload):
            return None
        return "reply" if isinstance(payload, Reply) else self.label

    def success(self, outcome: Record) -> tuple[str, str]:
        return shown(outcome.value if isinstance(outcome, Ok) else None), ""


class KeeperFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer | None:
        if isinstance(trail.command, Write):
            return WriteTracer(trail, trail.command)
        return ReadTracer(trail, trail.command) if isinstance(trail.command, Read) else None

    def reaction(self, trail: Trail) -> Reaction:
        return KeeperReaction(trail)

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        """The read sets a watch, which the next write fires."""
        machines = (world.machine(name, service) for name in world.names)
        exists = any(isinstance(machine, KeeperMachine) and machine.state.tree.get(SAMPLE) for machine in machines)
        if is_write:
            return f"{'set' if exists else 'create'} {SAMPLE} {number}"
        return f"{'get' if exists else 'exists'} {SAMPLE} --watch"


FOLLOWING = KeeperFollowing()
