"""Locks and leader election: each contender creates an ephemeral sequential znode, and the lowest number wins.

Every contender watches only the one before it. If all of them watched the lock, a release would wake them all, and all
but one would find that they have to wait again: the herd effect (ZooKeeper recipes, "Locks"). `Lock.herd` shows it.
A semaphore lets the lowest few in. Any of them may leave first, so its contenders have to watch the directory. Their
names state the number of permits, and the smallest number among a contender and those before it counts.

If the reply to the creation is lost, the client does not know the name of its znode. It would create a second one and
then wait for the first, which is its own. So the name begins with a unique prefix by which the client finds it again.

The fencing token is the number of the znode's czxid. Whoever gets the lock later has created its znode later, so its
token is larger; `algorithms/keeper/resource.py` explains what tokens are for.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import takewhile
from typing import NamedTuple

from algorithms.keeper import rules
from algorithms.keeper.client.state import Client, Sendable, Tenancy
from algorithms.keeper.commands import (
    Create,
    Delete,
    Elect,
    GetChildren,
    GetData,
    GetStat,
    Lock,
    Mode,
    Resign,
    Sync,
    Unlock,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, Created, DataIs, Reply, StatIs
from algorithms.keeper.recipes.znodes import Deletion, Directory, Sweep, is_own
from algorithms.keeper.tree.paths import child_of, name_of, number_of
from algorithms.machine import Failed, Ok, Record

NAME = re.compile(r"(?:.+\.\d+\.-?\d+-)?(?:([1-9]\d{0,17})-permits-)?(lock|read|n)-\d{10,}")
"""A contender's name: perhaps its client, life and request, perhaps its permits, what it wants, and its number."""


class Contender(NamedTuple):
    """A place in the queue for a lock, or in an election. `wants` is the `word` of its recipe, or `read`."""

    number: int
    name: str
    wants: str
    permits: int


def contenders(children: Iterable[str], *wants: str) -> list[Contender]:
    """The children that want one of these, the lowest number first. Other znodes do not block anybody (kazoo #309)."""
    found = (match for match in map(NAME.fullmatch, children) if match and match[2] in wants)
    return sorted(Contender(number_of(match[0]), match[0], match[2], int(match[1] or 1)) for match in found)


class LockRecipe(Tenancy):
    """One client's place in the queue for a lock."""

    name = "lock"
    inside = "held"
    word = "lock"
    rivals: tuple[str, ...] = ("lock", "read")
    """What contenders want that may block this one."""

    def __init__(self, client: Client, path: str, number: int, command: Lock | Elect) -> None:
        super().__init__(client, path)
        self.shared = isinstance(command, Lock) and command.shared
        self.permits = command.permits if isinstance(command, Lock) else 1
        self.herd = isinstance(command, Lock) and (command.herd or self.permits > 1)
        self.guid = f"{client.name}.{client.life}.{number}-" if not isinstance(command, Lock) or command.guid else ""
        self.finding = False
        """Whether the reply to the creation was lost, so that the znode has to be found."""
        self.strangers: dict[str, None] = {}
        """Persistent znodes with a contender's name. They belong to no session, so they would block the lock for
        ever."""

    @property
    def prefix(self) -> str:
        """The name of the znode without its number."""
        permits = f"{self.permits}-permits-" if self.permits > 1 else ""
        return f"{self.guid}{permits}{'read' if self.shared else self.word}-"

    def begin(self, request_id: int, command: Record) -> None:
        """Lock or unlock."""
        if isinstance(command, Unlock | Resign):
            self._unlock(request_id)
        elif self.request_id:
            self.client.end(request_id, Failed(f"{self.client.name} is already waiting for {self.path}"))
        elif isinstance(command, Lock) and not self._satisfies(command):
            # `Ok` would tell a client that only shares the lock that it has it in another mode.
            mode = "shared" if self.shared else f"as one of {self.permits} permits"
            self.client.end(request_id, Failed(f"{self.client.name} has {self.path} {mode}, and must unlock it first"))
        elif self.state == self.inside:
            self.client.end(request_id, Ok(self.token))
        else:
            self.request_id = request_id
            self.keep()
            if not self.znode:
                self._create()

    def _satisfies(self, command: Lock) -> bool:
        """Whether this place in the queue keeps out everybody whom the command wants to keep out."""
        is_exclusive = not self.shared and self.permits == 1
        return is_exclusive or (self.shared == command.shared and self.permits <= command.permits)

    # ------------------------------------------------------------ the znode

    def _create(self) -> None:
        self.ask(Create(child_of(self.path, self.prefix), self.client.name, Mode.EPHEMERAL_SEQUENTIAL))

    def replied(self, operation: Sendable, reply: Reply) -> None:
        match operation:
            case Create():
                self._created(reply)
            case Delete() if reply.error in (Error.OK, Error.NONODE):
                self.znode = ""
                self.end(Ok(None))
            case Delete():
                self._not_deleted(reply.error)
            case GetChildren() if self.state == "waiting":
                self._children(reply)
            case GetData() if self.state == "waiting":
                self._predecessor(operation.path, reply)
            case GetStat() if self.state == "waiting":
                self._found(reply)
            case _:
                pass  # A sync, or a look at the directory that was under way when the client began to leave.

    def unsure(self, operation: Sendable, why: str) -> None:
        """To delete again does no harm. A creation may have been done: look for the znode by its prefix."""
        if isinstance(operation, Delete):
            self.ask(operation)
        elif self.guid:
            self.finding = True
            # The leader may have the znode and this server not yet, so wait for everything under way first.
            self.ask(Sync(self.path))
            self._look()
        else:
            self.client.explain(rules.LOCK_WITHOUT_GUID, path=self.path)
            self._create()

    def sync_before(self, operation: Sendable) -> Sync | None:
        return Sync(self.path) if self.finding and isinstance(operation, GetChildren) else None

    def _created(self, reply: Reply) -> None:
        if reply.error is Error.NONODE:
            Directory(self)
            self._create()
        elif isinstance(reply.result, Created):
            self._queue(reply.result.path, reply.result.stat.czxid.number)
        else:
            self.fail(reply.error)

    def _queue(self, znode: str, token: int) -> None:
        """The znode exists, and with it the place in the queue."""
        self.znode = znode
        self.token = token
        self.finding = False
        self._look()

    def _look(self) -> None:
        self.ask(GetChildren(self.path, watch=self.herd and not self.finding))

    def _children(self, reply: Reply) -> None:
        children = reply.result.children if isinstance(reply.result, ChildrenAre) else ()
        if reply.error not in (Error.OK, Error.NONODE):
            self.fail(reply.error)
        elif self.finding:
            self._find(children)
        else:
            self._decide(children)

    def _find(self, children: tuple[str, ...]) -> None:
        """Look for the znode by its prefix; if it is not there, the creation was not done."""
        mine = next((child for child in children if child.startswith(self.prefix)), None)
        if mine is None:
            self.finding = False
            self._create()
        else:
            self.client.explain(rules.LOCK_GUID, znode=mine)
            self.znode = child_of(self.path, mine)
            self.ask(GetStat(self.znode))

    def _found(self, reply: Reply) -> None:
        if isinstance(reply.result, StatIs) and is_own(self.client, reply.result.stat):
            self._queue(self.znode, reply.result.stat.czxid.number)
        else:
            self.finding = False
            self._create()

    # ------------------------------------------------------------ waiting

    def _decide(self, children: tuple[str, ...]) -> None:
        """Take the lock if no contender before this one blocks it; else watch the nearest one that does."""
        mine = name_of(self.znode)
        queue = contenders(children, *self.rivals)
        before = [
            contender for contender in takewhile(lambda entry: entry.name != mine, queue) if self._blocks(contender)
        ]
        permits = min((self.permits, *(contender.permits for contender in before)))
        if mine not in children:
            gone = self.znode
            self.znode = ""
            self.end(Failed(f"the znode {gone}, its place in the queue, was deleted"))
        elif len(before) < permits:
            self._enter()
        else:
            predecessors = [child_of(self.path, contender.name) for contender in before[-permits:]]
            self.waits_for = self.path if self.herd else predecessors[-1]
            for predecessor in predecessors:
                self.ask(GetData(predecessor, watch=not self.herd))

    def _blocks(self, other: Contender) -> bool:
        """Whether `other` has to leave first. Readers do not block readers, and persistent znodes block nobody."""
        return other.name not in self.strangers and not (self.shared and other.wants == "read")

    def _predecessor(self, path: str, reply: Reply) -> None:
        """The predecessor may be no contender at all, or may have left before it could be watched."""
        if isinstance(reply.result, DataIs) and not reply.result.stat.ephemeral_owner:
            self.strangers[name_of(path)] = None
            self._look()
        elif reply.error is Error.NONODE and path == self.waits_for:
            self.waits_for = ""
            self._look()
        elif reply.error not in (Error.OK, Error.NONODE):
            self.fail(reply.error)

    def resume(self) -> None:
        """The predecessor has left, which need not mean that it held the lock: look again."""
        if self.state != self.inside and self.znode:
            self._look()

    def _enter(self) -> None:
        self.state = self.inside
        self.waits_for = ""
        rule = rules.LOCK if self.permits == 1 else rules.PERMIT
        self.client.explain(rule, path=self.path, znode=self.znode, count=self.permits, token=self.token)
        self.answer(Ok(self.token))

    # ------------------------------------------------------------ leaving

    def _unlock(self, request_id: int) -> None:
        if self.state == "leaving":
            self.client.end(request_id, Failed(f"{self.client.name} is already leaving {self.path}"))
            return
        if self.request_id:
            waiting = self.request_id
            self.request_id = request_id
            self.client.end(waiting, Failed(f"{self.client.name} stopped waiting for {self.path}"))
        self.request_id = request_id
        self.begin_leaving()
        if self.znode:
            self.ask(Delete(self.znode))
        else:
            self.end(Ok(None))

    def _not_deleted(self, error: Error) -> None:
        """The server refuses to delete the znode, so this client keeps its place, and blocks those after it."""
        if error is Error.NOTREADONLY:
            # A listing from this server would be outdated, so the holder stays as it was.
            self.stay(self.left_state, error)
        else:
            self.stay("waiting", error)
            self._look()

    def give_up(self) -> None:
        """`forget` deletes the znode in any case. That undoes a lock, and may yet carry out an unlock."""
        self.may_have_left = True
        self.fail(Error.OPERATIONTIMEOUT)

    def session_lost(self) -> None:
        """The znode is gone with the session."""
        self.znode = ""
        self.finding = False
        super().session_lost()

    def forget(self) -> None:
        """Delete the znode too, even one whose creation is still under way."""
        sweep = Sweep(self.client, self.path, self.prefix if self.guid else "")
        for pending in self.client.requests.sent:
            if pending.asker is self and isinstance(pending.operation, Create):
                pending.asker = sweep
        super().forget()
        if self.finding:
            sweep.search()
        if self.znode:
            Deletion(self.client, self.znode)


class ElectionRecipe(LockRecipe):
    """One client's candidacy: the contender with the lowest number leads (ZooKeeper recipes, "Leader Election")."""

    name = "election"
    inside = "leading"
    word = "n"
    rivals = ("n",)
