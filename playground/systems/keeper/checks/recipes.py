"""Checks barriers and queues, and finds clients that are stuck (ZooKeeper recipes and solutions).

The outcomes that clients get are compared with the committed transactions. A client is stuck if it should have
proceeded, and has since been in contact with its server for `PROGRESS_TIMEOUT`; until then the message that releases it
may be on its way.
"""

from typing import NamedTuple

from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client.state import Recipe
from algorithms.keeper.commands import Delete, Dequeue, Elect, EnterBarrier, LeaveBarrier, Lock, Multi
from algorithms.keeper.recipes.barrier import READY
from algorithms.keeper.recipes.lock import ElectionRecipe, LockRecipe, contenders
from algorithms.keeper.recipes.queue import ITEM
from algorithms.keeper.tree.paths import child_of, name_of, parent_of
from algorithms.keeper.txns import CreateSessionTxn, DeleteTxn, MultiTxn, Txn
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Failed, Ok, Record
from nodes.world import World
from playground.checks import Findings
from playground.systems.keeper.checks.contact import Contacts
from playground.systems.keeper.checks.names import BARRIERS, MOVES_ON, QUEUES
from playground.systems.keeper.checks.sequence import Sequence
from playground.systems.keeper.lookup import client_of
from playground.text import format_value

PROGRESS_TIMEOUT = 1_000_000
"""How long a client that is in contact with its server may fail to proceed (virtual us)."""

Complaint = tuple[str, str, tuple[str, ...]]
"""The check, a sentence, and the clients involved."""


class Age(NamedTuple):
    """Since when a complaint has held, and for how much of that time its clients were in contact (virtual us)."""

    since: int
    in_contact: int


class RecipeRules:
    """Checks the recipes of one service's clients, except for the holders of locks (see `locks`)."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], sequence: Sequence, findings: Findings
    ) -> None:
        self._world = world
        self._service = service
        self._clients = clients
        self._sequence = sequence
        self._findings = findings
        self._locks: dict[str, None] = {}
        self._barriers: dict[str, int] = {}
        """By path: the size of the barrier in the latest request."""
        self._contacts = Contacts(world, service, clients, sequence)
        self._looked_at = 0
        self._complaints: dict[Complaint, Age] = {}
        """The present complaints."""
        self._seen = 0
        """The number of transactions that have been processed."""
        self._client: dict[int, str] = {}
        self._removed: dict[str, list[str]] = {}
        """By client: items that it has removed from a queue but not returned yet."""
        self._dequeuing: dict[tuple[str, str], int] = {}
        """By client and path: the number of open requests for an item. All but the first are refused."""
        self._perhaps: dict[tuple[str, str], int] = {}
        """By client and path: the number of requests with an unknown outcome, each of which may remove an item."""
        self._by_hand: dict[str, None] = {}
        """Items that a client has deleted with `delete` or `multi`."""

    # ------------------------------------------------------------ commands and outcomes

    def begun(self, client: str, command: Record) -> None:
        match command:
            case Lock(path) | Elect(path):
                self._locks[path] = None
            case EnterBarrier(path, size):
                self._barriers[path] = size
            case Dequeue(path):
                self._dequeuing[client, path] = self._dequeuing.get((client, path), 0) + 1
            case Delete(path):
                self._by_hand[path] = None
            case Multi(operations):
                self._by_hand.update(
                    {operation.path: None for operation in operations if isinstance(operation, Delete)}
                )

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        match command:
            case EnterBarrier(path, size) if isinstance(outcome, Ok):
                self._entered(client, path, size)
            case LeaveBarrier(path) if isinstance(outcome, Ok):
                self._left(client, path)
            case Dequeue(path):
                self._dequeued(client, path, outcome)

    def forget(self, client: str) -> None:
        """Take a restart of the client. Its open requests may still remove items."""
        for key in [key for key in self._dequeuing if key[0] == client]:
            self._perhaps[key] = self._perhaps.get(key, 0) + min(1, self._dequeuing.pop(key))

    # ------------------------------------------------------------ barriers

    def _there(self, path: str, zxid: int) -> dict[str, int]:
        """The clients at the barrier at this zxid, with the czxid of each one's znode."""
        names = self._sequence.children(path, zxid)
        found = {name: self._sequence.held(child_of(path, name), zxid) for name in names if name != READY}
        return {
            name: version.stat.czxid.number
            for name, version in found.items()
            if version and version.stat.ephemeral_owner
        }

    def _entered(self, client: str, path: str, size: int) -> None:
        """Check that enough clients were at the barrier at some moment since this one arrived."""
        came = self._there(path, self._sequence.last).get(client)
        history = self._sequence.histories.get(path)
        if came is None or history is None:
            return  # Its session has ended, and it got the outcome late.
        moments = [came, *(zxid for zxid in history.zxids if zxid > came)]
        most = max(len(self._there(path, zxid)) for zxid in moments)
        if most < size:
            what = f"{client} entered {path}, a barrier for {size}, when at most {most} had arrived"
            self._findings.add(BARRIERS, what, (client,), f"its znode was created at {zxid_of(came)}")

    def _left(self, client: str, path: str) -> None:
        """Check that all clients that were inside with this one have left."""
        history = self._sequence.histories.get(child_of(path, client))
        if history is None:
            return
        ends = [zxid for zxid, state in zip(history.zxids, history.states, strict=True) if state is None]
        now = self._there(path, self._sequence.last)
        with_it = self._there(path, ends[-1] - 1) if ends else {}
        still = [name for name, czxid in with_it.items() if name != client and now.get(name) == czxid]
        if still:
            what = f"{client} finished leaving {path}, but {', '.join(still)} had not left"
            self._findings.add(BARRIERS, what, (client, *still))

    # ------------------------------------------------------------ queues

    def _look_at_transactions(self) -> None:
        """Find out which client has removed which item."""
        sequence = self._sequence
        for place in range(self._seen, len(sequence.txns)):
            txn = sequence.txns[place]
            if isinstance(txn.body, CreateSessionTxn):
                self._client[txn.session_id] = txn.body.client
            for path in _deleted(txn):
                before = sequence.held(path, sequence.order[place] - 1)
                if ITEM.fullmatch(name_of(path)) and path not in self._by_hand and before is not None:
                    taken = self._removed.setdefault(self._client.get(txn.session_id, ""), [])
                    taken.append(f"{parent_of(path)} {before.data}")
                    self._must_be_first(path, before.stat.czxid.number, sequence.order[place], txn)
        self._seen = len(sequence.txns)

    def _must_be_first(self, path: str, created: int, zxid: int, txn: Txn) -> None:
        """Check that a dequeue has left no older item behind. Only a dequeue's transaction is a single deletion."""
        client = self._client.get(txn.session_id, "")
        queue = parent_of(path)
        directory = self._sequence.tree.get(queue)
        if (client, queue) not in self._dequeuing or not isinstance(txn.body, DeleteTxn) or directory is None:
            return
        first = next(filter(ITEM.fullmatch, directory.children), "")
        held = self._sequence.held(child_of(queue, first), zxid) if first and first < name_of(path) else None
        if held is not None and held.stat.czxid.number < created:
            what = f"{client} took {path} at {zxid_of(zxid)}, though {first} was before it in the queue"
            self._findings.add(QUEUES, what, (client,))

    def _dequeued(self, client: str, path: str, outcome: Record) -> None:
        """Check that the client got an item exactly if it removed one, or that its outcome is unknown."""
        self._look_at_transactions()
        self._dequeuing[client, path] -= 1
        taken = self._removed.get(client, [])
        mine = [znode for znode in taken if znode.startswith(f"{path} ")]
        if isinstance(outcome, Ok):
            item = f"{path} {outcome.value}"
            if item in taken:
                taken.remove(item)
            else:
                what = f"{client} got {format_value(outcome.value)} from the queue {path}, but had not removed it"
                self._findings.add(QUEUES, what, (client,), "another client may have the same item")
        elif isinstance(outcome, Failed) and self._dequeuing[client, path]:
            pass  # The client's first request is still open; only this one was refused.
        elif isinstance(outcome, Failed):
            if len(mine) > self._perhaps.get((client, path), 0):
                what = f"{client} failed to take an item from {path}, but had removed"
                self._findings.add(
                    QUEUES, f"{what} {format_value(mine[-1].partition(' ')[2])}", (client,), outcome.reason
                )
        else:
            self._perhaps[client, path] = self._perhaps.get((client, path), 0) + 1

    # ------------------------------------------------------------ stuck clients

    def look(self) -> None:
        """Update the present complaints. Time counts for one while all clients that could end it are in contact."""
        now = self._world.now
        before = self._complaints
        in_contact = self._contacts.look()
        found = {blockage: blockage[2] for blockage in self._blocked_locks()} | self._stuck()
        self._complaints = {}
        for complaint, clients in found.items():
            since, time = before.get(complaint, Age(now, 0))
            if complaint in before and all(client in in_contact for client in clients):
                time += now - self._looked_at
            self._complaints[complaint] = Age(since, time)
        self._looked_at = now

    def check(self) -> None:
        """Report the complaints that have held for longer than `PROGRESS_TIMEOUT`. Call this at the end of a run."""
        self.look()
        for (check, sentence, nodes), age in self._complaints.items():
            if age.in_contact >= PROGRESS_TIMEOUT:
                self._findings.add(check, sentence, nodes, at=age.since)
        self._complaints = {}

    def _blocked_locks(self) -> list[Complaint]:
        """Znodes of live sessions whose clients have abandoned them, or have not noticed their turn."""
        found = []
        for path in self._locks:
            directory = self._sequence.tree.get(path)
            children = directory.children if directory is not None else ()
            for wants in (LockRecipe.rivals, ElectionRecipe.rivals):
                for place, contender in enumerate(contenders(children, *wants)):
                    why = self._why_blocked(child_of(path, contender.name), place == 0)
                    if why:
                        found.append(why)
        return found

    def _why_blocked(self, znode: str, is_first: bool) -> Complaint | None:
        stored = self._sequence.tree.get(znode)
        machine = self._owner(stored.ephemeral_owner) if stored is not None else None
        if machine is None:
            return None
        recipe = next((candidate for candidate in machine.state.recipes.values() if candidate.znode == znode), None)
        name = machine.state.name
        what = ""
        if recipe is None:
            what = f"{name} owns {znode} but neither holds the lock nor waits for it, so it blocks all others"
        elif is_first and recipe.state == "waiting":
            what = f"{name} waits with {znode}, though it is first in line"
        return (MOVES_ON, what, (name,)) if what else None

    def _owner(self, session_id: int) -> KeeperClient | None:
        """The connected client that has this session; None if there is none, so that the session will expire."""
        session = self._sequence.tree.sessions.get(session_id)
        machine = client_of(self._world, session.client, self._service) if session is not None else None
        if machine is None or not machine.state.is_up or machine.state.session_id != session_id:
            return None
        return machine

    def _stuck(self) -> dict[Complaint, tuple[str, ...]]:
        """Clients that wait at a barrier though enough have arrived, or though all have left.

        Each complaint has all clients that are at the barrier or own a znode there, since any may hold up the others.
        """
        found: dict[Complaint, tuple[str, ...]] = {}
        for path, size in self._barriers.items():
            at_it = {name: barrier for name in self._clients if (barrier := self._at_barrier(name, path)) is not None}
            waiting = tuple(name for name, recipe in at_it.items() if recipe.state == "waiting" and recipe.request_id)
            leaving = tuple(name for name, recipe in at_it.items() if recipe.state == "leaving")
            others = [
                self._owner(session_id)
                for session_id in self._sequence.tree.ephemerals
                if self._is_at(session_id, path)
            ]
            if None in others or any(recipe.state == "inside" for recipe in at_it.values()):
                continue  # A client is inside, or its znode counts until its session ends.
            everybody = (*at_it, *(client.state.name for client in others if client is not None))
            if leaving:
                what = f"{' and '.join(leaving)} cannot leave {path}, though no client is inside"
                found[BARRIERS, what, leaving] = everybody
            elif len(waiting) >= size:
                what = f"{' and '.join(waiting)} cannot enter {path}, though enough have arrived at this barrier"
                found[BARRIERS, f"{what} for {size}", waiting] = everybody
        return found

    def _at_barrier(self, client: str, path: str) -> Recipe | None:
        machine = client_of(self._world, client, self._service)
        return machine.state.recipes.get(("barrier", path)) if machine is not None and machine.state.is_up else None

    def _is_at(self, session_id: int, path: str) -> bool:
        return any(parent_of(znode) == path for znode in self._sequence.tree.ephemerals[session_id])


def _deleted(txn: Txn) -> list[str]:
    parts = txn.body.txns if isinstance(txn.body, MultiTxn) else (txn.body,)
    return [sub_txn.path for sub_txn in parts if isinstance(sub_txn, DeleteTxn)]
