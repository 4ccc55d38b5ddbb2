"""The checker of a keeper: it checks servers, sessions, watches and recipes during a run.

It only reads the world, and it is not pickled with it.
"""

from collections.abc import Callable
from functools import partial

from algorithms.keeper.commands import AddAuth, RemoveWatches, Sync, Write
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import (
    ClientRequest,
    ConnectRequest,
    ConnectResponse,
    Gone,
    Pong,
    ReadResource,
    Reply,
    SetWatches,
    WatchEvent,
    WriteResource,
)
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Received, Record, Started, counted
from nodes.observation import Booted, Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Findings, never, with_guarantees
from playground.systems.keeper.checks import bookkeeping, names
from playground.systems.keeper.checks.access import AccessRules
from playground.systems.keeper.checks.client_logs import Tapes
from playground.systems.keeper.checks.commands import Broken, CommandRules, FailureRules
from playground.systems.keeper.checks.locks import LockRules, ResourceRules
from playground.systems.keeper.checks.names import GUARANTEES, NAMES
from playground.systems.keeper.checks.outcomes import Endings
from playground.systems.keeper.checks.recipes import RecipeRules
from playground.systems.keeper.checks.servers import ServerRules
from playground.systems.keeper.checks.sessions import ReadOnlyRules, SessionRules
from playground.systems.keeper.checks.tenancies import TenancyRules
from playground.systems.keeper.checks.watches import WatchRules
from playground.systems.keeper.checks.writes import WriteRules
from playground.systems.keeper.lookup import client_of

LOOK = 100_000
"""The minimum virtual time between two comparisons of trees (us)."""
ZNODES = 200
"""A larger tree is compared less often, or that would take all the time that real clients need."""


class KeeperChecker:
    """All checks of one keeper; `world.add_observer(checker.observe)`. It reports clients' invariants to `broken`."""

    names = NAMES

    def __init__(self, world: World, service: str, clients: tuple[str, ...], broken: Broken = lambda *_: None) -> None:
        self._world = world
        self._service = service
        self._broken = broken
        self.findings = Findings(world)
        self.servers = ServerRules(world, service, self.findings)
        self.sessions = SessionRules(self.servers.sequence, self.findings)
        self.access = AccessRules(self.servers.sequence, self.findings)
        self.watches = WatchRules(self.servers.sequence, self.findings, self.access, self.servers.origins.leads)
        self.locks = LockRules(world, service, clients, self.servers.sequence, self.findings)
        self.recipes = RecipeRules(world, service, clients, self.servers.sequence, self.findings)
        self.failures = FailureRules(self.servers.sequence, self.findings)
        self.read_only = ReadOnlyRules(world, service, self.sessions, self.findings)
        self.writes = WriteRules(self.servers.sequence, self.findings)
        self.commands = CommandRules(self.servers.sequence, self.findings, broken)
        self.tenancies = TenancyRules(world, service, clients, self.servers.sequence, self.findings)
        self.resources = ResourceRules(self.findings)
        self._endings = Endings(service, clients, self._asked, self._ended)
        self._tapes = Tapes(world, service, clients, self._heard, self._sent, self._begun)
        self._clients = dict.fromkeys(clients)
        self._looked_at = -LOOK
        self._committed = 0
        """How many transactions were passed on."""
        self._answered_at: dict[str, Zxid] = {}
        """By client: the newest zxid of a reply or a pong, before which all watch events have arrived."""
        self._logging_in: dict[str, None] = {}
        """The clients that have sent nothing but logins on their present connections."""
        self._before_watches: dict[str, int] = {}
        """By client: the xid of the last of those logins. A long list of watches may leave only after their replies."""
        self._unwatched: dict[str, None] = {}
        """The paths whose watches a client was asked to remove."""

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.node in self._clients:
            if type(observation.event) is Received:
                self.servers.origins.server = observation.event.source
            self._tapes.observe(observation)
            self._endings.observe(observation)
            self.locks.client_turn(observation)
            self.failures.end_turn()
            self.read_only.client_turn(observation)
            return
        self.servers.observe(observation)
        if type(observation) is Turn:
            self._server_turn(observation)
            return
        self._tapes.observe(observation)
        self._endings.observe(observation)
        if isinstance(observation, Booted):
            self.recipes.forget(observation.node)
            self.failures.forget(observation.node)
            self.commands.forget(observation.node)
            self.resources.forget(observation.node)
            self.access.forget(observation.node)

    def _server_turn(self, turn: Turn) -> None:
        sequence = self.servers.sequence
        event = turn.event
        request = event.message if type(event) is Received else None
        if type(request) is WriteResource or type(event) is Started:
            self.locks.observe(turn)
        while self._committed < len(sequence.order):
            zxid = sequence.order[self._committed]
            txn = sequence.txns[self._committed]
            self._committed += 1
            self.writes.committed(zxid, txn)
            self.commands.committed(zxid, txn)
        if (type(request) is WriteResource or type(request) is ReadResource) and turn.service == self._service:
            self.resources.asked(turn, request)

    def _asked(self, client: str, command: Record) -> None:
        self.recipes.begun(client, command)
        self.failures.begun(client, command)
        self.commands.begun(client, self._endings.request_id)
        self.tenancies.begun(client, self._endings.request_id, command)
        if type(command) is RemoveWatches:
            self._unwatched[command.path] = None

    def _ended(self, client: str, command: Record, outcome: Record) -> None:
        self.locks.ended(client, command, outcome)
        self.recipes.ended(client, command, outcome)
        self.failures.ended(client, command, outcome)
        self.read_only.ended(client, command, outcome)
        self.commands.ended(client, self._endings.request_id, command, outcome)
        self.tenancies.ended(client, self._endings.request_id, command, outcome)
        self.resources.ended(client, command, outcome)

    def _sent(self, client: str, session_id: int, payload: Record) -> None:
        if isinstance(payload, ClientRequest):
            self.sessions.sent(client, session_id, payload)
            self.access.sent(client, payload.operation)
            if type(payload.operation) is Sync:
                self.commands.sync_sent(client, payload.xid, self.servers.newest_proposal)
        machine = client_of(self._world, client, self._service) if client in self._clients else None
        if machine is None:
            return
        if not isinstance(payload, ClientRequest) or type(payload.operation) is not AddAuth:
            self._logging_in.pop(client, None)
        elif client in self._logging_in:
            self._before_watches[client] = payload.xid
        if isinstance(payload, ClientRequest):
            self.commands.sent(machine.state, session_id, payload.xid)
            if isinstance(payload.operation, Write):
                self.writes.sent(client, session_id, payload.xid, payload.operation, self.access.credentials(client))
        elif isinstance(payload, SetWatches) and payload.relative_zxid > self._answered_at.get(client, ZERO):
            what = f"claims to have all watch events up to {payload.relative_zxid}, though no reply has said so"
            self._broken(client, what, "acknowledgements")

    def _begun(self, client: str, session_id: int, cause: Record) -> None:
        self.sessions.begun(client)
        self._logging_in[client] = None
        self._before_watches.pop(client, None)
        if isinstance(cause, ConnectRequest):
            self.sessions.resumed(client, cause)
            self.access.forget(client)
        self.commands.connected(client)
        self.watches.begun(client)
        self.access.begun(client)
        if not session_id:
            self.sessions.forget(client)
            self.watches.forget(client)

    def _heard(self, client: str, session_id: int, payload: Record) -> None:
        if isinstance(payload, ConnectResponse):
            self.servers.origins.connected(client)
        elif type(payload) is Pong:
            self._answered_at[client] = max(payload.zxid, self._answered_at.get(client, ZERO))
            self.watches.pong(client, payload.zxid.number)
        match payload:
            case Reply():
                self.commands.replied(client, payload.xid)
                request = self.sessions.answered(client, payload)
                if request is not None:
                    # A login shows nothing of the tree, and must reach the server before the watches do.
                    if not 0 < payload.xid <= self._before_watches.get(client, 0):
                        self._answered_at[client] = max(payload.zxid, self._answered_at.get(client, ZERO))
                        self.watches.reply(client, request.operation, payload)
                    self.access.reply(client, request.operation, payload)
                    if type(request.operation) is Sync and payload.error is Error.OK:
                        self.commands.sync_answered(client, payload.xid, payload.zxid.number)
                    if client not in self._clients:
                        self.locks.reply(client, session_id, request.operation, payload)
            case WatchEvent():
                self.sessions.heard(client, session_id, payload)
                self.watches.event(client, payload)
                self.access.event(client, payload, self.watches.may_be_missed(client, payload))
            case Gone("expired"):
                self.watches.forget(client)
            case _:
                self.sessions.heard(client, session_id, payload)

    def look(self, world: World) -> None:
        """Compare trees and look for stuck clients, at most every `LOOK` for each `ZNODES` znodes."""
        if world.now >= self._looked_at + LOOK * max(1, len(self.servers.sequence.tree) // ZNODES):
            self._looked_at = world.now
            self.servers.look()
            self.recipes.look()
            self.tenancies.look()
            for name in self._clients:
                self._look_at_client(name)

    def _look_at_client(self, name: str) -> None:
        machine = client_of(self._world, name, self._service)
        if machine is not None:
            timer = partial(self._world.timer, name, self._service)
            for what in bookkeeping.of_client(machine.state, timer, self._unwatched):
                self._broken(name, what, "progress")

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        self.servers.look()
        self.recipes.check()
        self.failures.check()
        self.commands.check()
        found = (self.findings.result(name, f"{GUARANTEES[name]}{self._size(name)}") for name in NAMES)
        return with_guarantees(found, GUARANTEES)

    def _size(self, name: str) -> str:
        """How much the check has covered."""
        match name:
            case names.TOTAL_ORDER:
                return f"; {counted(len(self.servers.sequence.order), 'transaction')}"
            case names.ACKNOWLEDGED:
                return f"; {counted(self.sessions.acknowledged, 'write')}"
            case names.FIFO:
                return f"; {counted(self.sessions.replies, 'reply', 'replies')}"
            case names.WATCHES:
                return f"; {counted(self.watches.events, 'event')}"
            case names.LOCKS:
                believed = self.locks.two_believers
                more = f"; {_times(believed)} a client with an expired session still believed it held one"
                return f"; granted {_times(self.locks.granted)}{more if believed else ''}"
            case names.ELECTIONS:
                return f"; won {_times(self.locks.elected)}"
            case names.FENCING:
                return f"; {counted(self.locks.guarded, 'guarded write')} accepted"
            case _:
                return ""


def _times(number: int) -> str:
    return "once" if number == 1 else f"{number:,} times"
