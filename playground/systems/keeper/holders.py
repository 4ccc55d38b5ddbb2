"""Which clients have a session and hold the locks, according to the keeper's leader."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.recipes.lock import Contender, ElectionRecipe, LockRecipe, contenders
from algorithms.keeper.state import State
from algorithms.keeper.tree.paths import name_of, parent_of
from nodes.observation import Turn
from playground.health import Belongings, Held, Holders, Holding, Shares, counts_of
from playground.systems.keeper.lookup import client_of_session, first_in
from playground.systems.keeper.narration.report import KeeperLedger

if TYPE_CHECKING:
    from playground.cluster import Session

Owners = dict[str, tuple[str, ...]]


class KeeperHolders(Holders):
    """A session that has just expired has no holder, while one that its client has closed is left out.

    Without a leader nothing changes hands, so the last leader's word stands.
    """

    changes_with_faults = False

    def __init__(self, session: Session, service: str) -> None:
        ledger = session.ledgers[service]
        assert isinstance(ledger, KeeperLedger), "A keeper has its own ledger."
        self._ledger = ledger
        self._timeline = session.timelines[service]
        self._zxid: object = None
        self._sessions: Owners = {}
        self._locks: Owners = {}
        self._belongings: dict[str, Belongings] = {}

    def notices(self, turn: Turn) -> bool:
        if turn.node != self._timeline.seat.leader:
            return False
        machine = self._timeline.servers.world.machine(turn.node, turn.service)
        if not isinstance(machine, KeeperMachine) or machine.state.tree.last_zxid == self._zxid:
            return False
        tree = machine.state.tree
        self._zxid = tree.last_zxid
        before = self._sessions, self._locks, self._belongings
        expired: Owners = {
            str(session_id): () for session_id in self._ledger.last_expired if self._sessions.get(str(session_id))
        }
        self._sessions = expired | {str(session.session_id): (session.client,) for session in tree.sessions.values()}
        free: Owners = {path: () for path in self._locks if self._locks[path] or tree.get(path) is not None}
        queues = _Queues(machine.state)
        self._locks = free | _held_locks(machine.state, queues)
        self._belongings = {str(key): _belongings(queues, own) for key, own in tree.ephemerals.items() if own}
        return (self._sessions, self._locks, self._belongings) != before

    def holdings(self) -> Iterator[Holding]:
        clients = self._timeline.servers.clients
        if quorums := self._timeline.memory:
            voters, _ = quorums[0]
            yield Holding.of_members(Held.VOTES, voters)
        sessions = Shares(Held.SESSIONS, counts_of(clients, self._sessions))
        yield Holding(sessions, self._sessions, belongings=self._belongings)
        yield Holding.of(Held.LOCKS, clients, self._locks)

    def workers_behind(self, server: str, is_read: bool) -> Collection[str]:
        """Each server answers reads alone, and passes writes on to the leader."""
        return (server,) if is_read else {server, self._timeline.leader or server}


class _Queues:
    """The contenders for the locks and elections of one tree. Each queue is read once, however many wait in it."""

    def __init__(self, state: State) -> None:
        self._tree = state.tree
        self._read: dict[tuple[str, tuple[str, ...]], list[Contender]] = {}

    def at(self, path: str, rivals: tuple[str, ...]) -> list[Contender]:
        """Return the contenders at `path` that want one of `rivals`, in order."""
        if (path, rivals) not in self._read:
            directory = self._tree.get(path)
            self._read[path, rivals] = contenders(directory.children, *rivals) if directory else []
        return self._read[path, rivals]

    def has_turn(self, path: str, own: Contender) -> bool:
        """Whether this contender holds the lock, perhaps with other readers or as one of several permits."""
        rivals = LockRecipe.rivals if own.wants in LockRecipe.rivals else ElectionRecipe.rivals
        blockers = 0
        for contender in self.at(path, rivals):
            if contender >= own or blockers >= own.permits:
                break
            if contender.wants != "read" or own.wants != "read":
                blockers += 1
        return blockers < own.permits

    def is_shared(self, path: str) -> bool:
        """A semaphore or a read lock can have several holders, so it does not pass from one to the next."""
        queue = self.at(path, LockRecipe.rivals)
        return bool(queue) and (queue[0].permits > 1 or queue[0].wants == "read")


def _belongings(queues: _Queues, ephemerals: Iterable[str]) -> Belongings:
    locks = []
    awaited = []
    others = []
    for path in sorted(ephemerals):
        match contenders([name_of(path)], *LockRecipe.rivals, *ElectionRecipe.rivals):
            case [own] if queues.has_turn(parent_of(path), own):
                locks.append(parent_of(path))
            case [_]:
                awaited.append(parent_of(path))
            case _:
                others.append(path)
    return Belongings(tuple(locks), tuple(awaited), tuple(others))


def _held_locks(state: State, queues: _Queues) -> Owners:
    """A leadership in an election counts as a lock, since it is the same recipe."""
    parents = {path.rpartition("/")[0] or "/" for paths in state.tree.ephemerals.values() for path in paths}
    firsts = {path: first_in(state, path) for path in sorted(parents) if not queues.is_shared(path)}
    return {path: (client_of_session(state, first.ephemeral_owner),) for path, first in firsts.items() if first}
