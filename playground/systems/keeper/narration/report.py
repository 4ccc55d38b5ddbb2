"""A keeper's section of a report, and what a session counts for it: sessions, transactions and guarded writes.

A guarded write counts as `overwritten` if the resource accepted it after a newer token.
"""

from collections import deque

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ResourceResponse, WriteResource
from algorithms.keeper.state import State
from algorithms.keeper.txns import CloseSessionTxn, CreateSessionTxn, Txn
from algorithms.keeper.zxid import ZERO
from algorithms.machine import Received, Record, Save, Send, counted
from algorithms.units import MS
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.health import Timeline
from playground.io import write_duration
from playground.system_api import Section
from playground.systems.keeper import lookup
from playground.systems.keeper.narration.locks import LockHistory

MOST_EXPIRED = 100


class KeeperLedger:
    """The ledger of one service. Its `observe` must be an observer of the world."""

    sees_only_servers = False
    """Only the clients know when they believe that they hold a lock."""

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self.opened = self.expired = 0
        """Counts of sessions."""
        self.last_expired: deque[int] = deque(maxlen=MOST_EXPIRED)
        """The ids of the latest sessions that have expired."""
        self.transactions = 0
        self.accepted = self.rejected = self.overwritten = 0
        """Counts of guarded writes, by the resource's decision."""
        self.locks = LockHistory(world, service)
        self._frontier = ZERO
        self._newest: dict[str, int] = {}
        """By resource: the newest token of an accepted write."""

    @property
    def leaders(self) -> dict[int, str]:
        """The leader of each epoch."""
        return {leadership.term: leadership.node for leadership in Timeline.of(self._world, self._service).elected}

    @property
    def without_leader(self) -> int:
        """The total time without a leader that could broadcast, up to now (us)."""
        return Timeline.of(self._world, self._service).seat.time_vacant(self._world.now)

    def observe(self, observation: Observation) -> None:
        self.locks.end_stopped_clients()
        if type(observation) is not Turn:
            self.locks.note_fault(observation.at)
        elif observation.service == self._service:
            machine = self._world.nodes[observation.node].machines.get(self._service)
            if isinstance(machine, KeeperMachine):
                self._turn(observation, machine.state)
            elif machine is not None:
                self.locks.read_client(observation.node, observation.at)

    def _turn(self, turn: Turn, state: State) -> None:
        committed = state.zab.state.last_committed
        if committed > self._frontier:
            for transaction in state.zab.state.log.between(self._frontier, committed):
                self._delivered(transaction.txn, turn.at)  # type: ignore[arg-type]
            self._frontier = committed
        if type(turn.event) is Received and type(turn.event.message) is WriteResource:
            self._written(turn, turn.event.message)

    def _delivered(self, txn: Txn, at: int) -> None:
        self.transactions += 1
        match txn.body:
            case CreateSessionTxn():
                self.opened += 1
            case CloseSessionTxn(_, True):
                self.expired += 1
                self.last_expired.append(txn.session_id)
                self.locks.note_expiry(txn.session_id, at)

    def _written(self, turn: Turn, request: WriteResource) -> None:
        answers = (effect.message for effect in turn.effects if isinstance(effect, Send))
        answer = next((message for message in answers if isinstance(message, ResourceResponse)), None)
        if answer is None or not any(isinstance(effect, Save) for effect in turn.effects):
            return  # A duplicate of a write does not count.
        if answer.rejected:
            self.rejected += 1
            return
        self.accepted += 1
        self.overwritten += request.token < self._newest.get(request.name, 0)
        self._newest[request.name] = max(request.token, self._newest.get(request.name, 0))


def notifications(world: World, service: str) -> int:
    """The number of watch events that running clients have received since they booted."""
    return sum(view.notifications for view in lookup.clients(world, service).values())


class KeeperFacts(Record, frozen=True):
    """The facts of one service. Times are in us."""

    leader: str
    epoch: int
    reigns: int
    without_leader: int
    transactions: int
    last_zxid: int
    znodes: int
    ephemerals: int
    sessions: int
    sessions_opened: int
    sessions_expired: int
    watches: int
    notifications: int
    guarded_accepted: int
    guarded_rejected: int
    guarded_overwritten: int
    """Writes that the resource accepted after a newer token; they overwrite newer data."""


def section_of(world: World, service: str, ledger: KeeperLedger) -> Section | None:
    """The section of `service`; None if no server is up."""
    state = lookup.furthest(world, service)
    if state is None:
        return None
    leaders = Timeline.of(world, service).state().leaders
    states = lookup.servers(world, service).values()
    facts = KeeperFacts(
        leaders[0].node if leaders else "",
        max(state.zab.state.current_epoch for state in states),
        len(ledger.leaders),
        ledger.without_leader,
        ledger.transactions,
        state.tree.last_zxid.number,
        len(state.tree),
        sum(map(len, state.tree.ephemerals.values())),
        len(state.tree.sessions),
        ledger.opened,
        ledger.expired,
        sum(len(state.watches.listed()) for state in states),
        notifications(world, service),
        ledger.accepted,
        ledger.rejected,
        ledger.overwritten,
    )
    lines = _lines(facts, str(state.tree.last_zxid))
    return Section(service, lines, facts, (lines[0], *lines[2:]))


def _lines(facts: KeeperFacts, zxid: str) -> tuple[str, ...]:
    who = f"{facts.leader} leads" if facts.leader else "no server leads"
    leaders = counted(facts.reigns, "leader")
    transactions = counted(facts.transactions, "transaction")
    sessions = counted(facts.sessions, "session")
    watches = counted(facts.watches, "watch", "watches")
    lines = (
        f"{who} at the end, in epoch {facts.epoch}; the run had {leaders}, "
        f"{write_duration(facts.without_leader // MS * MS)} without a leader, and {transactions}",
        f"{counted(facts.znodes, 'znode')}, {facts.ephemerals} of them ephemeral; {sessions} of "
        f"{facts.sessions_opened} opened, {facts.sessions_expired} expired; {watches} left, "
        f"{counted(facts.notifications, 'watch event')} received; the last zxid is {zxid}",
    )
    tried = facts.guarded_accepted + facts.guarded_rejected
    if not tried:
        return lines
    return (
        *lines,
        f"{counted(tried, 'write')} carried a fencing token; of those with an outdated token, the resource rejected "
        f"{facts.guarded_rejected} and accepted {facts.guarded_overwritten}",
    )
