"""The double barrier: all clients begin together and all end together (ZooKeeper recipes, "Double Barriers").

Each client has a znode in the barrier's directory. Once enough are there, one of them creates `ready`, which opens the
round and lets all of them in. The first one to leave writes to `ready`, so that newcomers wait for the next round; the
last one deletes it.

The recipe in ZooKeeper's documentation does not tell rounds apart. A quick client that leaves and enters again is taken
for one that has not left, and then each waits for the other for ever (ZOOKEEPER-1011). So here the version of the
directory counts the rounds, and every change to a round is a multi that checks this version: it fails if the round has
changed in the meantime, and the client looks again. A `ready` whose clients have all died is deleted by the next one.
"""

from __future__ import annotations

from algorithms.keeper.client.state import Client, Sendable, Tenancy
from algorithms.keeper.commands import (
    Check,
    Create,
    Delete,
    EnterBarrier,
    GetChildren,
    GetData,
    Mode,
    Multi,
    SetData,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, DataIs, MultiResult, Reply
from algorithms.keeper.recipes.znodes import (
    Deletion,
    Directory,
    Reclaim,
    is_being_deleted,
    is_of_former_session,
    is_own,
)
from algorithms.keeper.tree.paths import child_of, name_of
from algorithms.machine import Failed, Ok, Record

READY = "ready"
RETRIABLE = (Error.BADVERSION, Error.NODEEXISTS, Error.NONODE, Error.NOTEMPTY)
"""The errors of a multi when another client was quicker."""


class BarrierRecipe(Tenancy):
    """One client at a barrier."""

    name = "barrier"

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self.size = 0
        self._mine = child_of(path, client.name)
        self._ready = child_of(path, READY)
        self._came = 0
        """The directory's version when our znode was created. A later version means that a round has begun with us."""
        self._is_late = False
        """Whether a round was open already when we came."""
        self._may_be_late = True
        """Whether every look so far has found an open round with our znode, which an earlier command has left."""
        self._round = 0
        """The directory's version in our round."""
        self._children: tuple[str, ...] = ()
        self._version = 0
        """The state of the directory when we last looked."""
        self._is_outdated = False
        """Whether a listed child has turned out to be gone. Then other clients may have come since, too."""
        self._takes_part: dict[str, bool] = {}
        """By name: whether a child is a client's ephemeral znode. Everything else in the directory is ignored."""

    def begin(self, request_id: int, command: Record) -> None:
        """Enter or leave."""
        if self.request_id:
            busy = Failed(f"{self.client.name} is already entering or leaving {self.path}")
            self.client.end(request_id, busy)
            return
        self.request_id = request_id
        self.keep()
        if not isinstance(command, EnterBarrier):
            self.begin_leaving()
            self.ask(Multi((SetData(self._ready, ""), Delete(self._mine))))
        elif self.state == "inside" and command.size > self.size:
            # `Ok` would say that the larger number of clients has entered.
            self.answer(Failed(f"{self.client.name} has entered {self.path} as a barrier for {self.size}"))
        elif self.state == "inside":
            self.answer(Ok(None))
        else:
            self.size = command.size
            self._look()

    # ------------------------------------------------------------ looking

    def _look(self) -> None:
        """List the directory, and watch it. Every step ends with this."""
        self.waits_for = self.path
        self.ask(GetChildren(self.path, watch=True))

    def resume(self) -> None:
        if self.state != "inside":
            self._look()

    def replied(self, operation: Sendable, reply: Reply) -> None:
        match operation:
            case GetChildren() if isinstance(reply.result, ChildrenAre):
                self._listed(reply.result)
            case GetChildren() if reply.error is Error.NONODE:
                Directory(self)
                self._look()
            case GetData(path):
                self._learn(name_of(path), reply)
            case Multi(operations):
                self._changed(operations, reply)
            case GetChildren():
                self.fail(reply.error)
            case Delete() if reply.error not in (Error.OK, Error.NONODE):
                self.znode = self._mine
                self.stay("inside", reply.error)
            case _:
                pass  # Our own znode is deleted, or was already.

    def _listed(self, listed: ChildrenAre) -> None:
        """Read the children that we do not know yet, and until we have entered also the one with our own name."""
        self._children = listed.children
        self._version = listed.stat.version
        self._is_outdated = False
        names = [child for child in listed.children if child != READY and not self._knows(child)]
        for child in names:
            self.ask(GetData(child_of(self.path, child)))
        if not names:
            self._decide()

    def _knows(self, name: str) -> bool:
        return name in self._takes_part and (name != name_of(self._mine) or bool(self.znode))

    def _learn(self, name: str, reply: Reply) -> None:
        """Learn what a child is. Decide once all children are known."""
        if reply.error is Error.NONODE:
            self._children = tuple(child for child in self._children if child != name)
            self._is_outdated = True
        else:
            self._takes_part[name] = isinstance(reply.result, DataIs) and reply.result.stat.ephemeral_owner != 0
        if name == name_of(self._mine) and isinstance(reply.result, DataIs):
            self._occupied(reply.result)
        if self.request_id and all(child == READY or child in self._takes_part for child in self._children):
            self._decide()

    def _occupied(self, found: DataIs) -> None:
        """There is a znode of our name. It is ours, our former session's, another client's, or persistent."""
        if is_own(self.client, found.stat) and self.client.status == "read_only" and self.state == "waiting":
            self.may_have_znode = True  # An earlier command has left it, and may have deleted it since.
            self._look()
        elif is_own(self.client, found.stat) and is_being_deleted(self.client, self._mine):
            # The others would count a znode that is about to go, and pass the barrier without this client.
            self._look()
        elif is_own(self.client, found.stat) and self._may_have_left_before():
            self._change()  # A deposed leader cannot commit this write. The look after its reply is up to date.
        elif is_own(self.client, found.stat):
            self.znode = self._mine
            self.may_have_znode = True
        elif is_of_former_session(self.client, found):
            Deletion(self.client, self._mine)
            self._look()
        elif not found.stat.ephemeral_owner:
            self.fail(Error.NODEEXISTS)

    def _may_have_left_before(self) -> bool:
        """Whether an earlier command may have left this round by a write whose reply was lost."""
        is_from_before = self.state == "waiting" and self._may_be_late and READY in self._children
        return is_from_before and self.client.has_lost_change

    # ------------------------------------------------------------ deciding

    def _decide(self) -> None:
        there = [child for child in self._children if self._takes_part.get(child)]
        is_open = READY in self._children
        self._may_be_late &= is_open and name_of(self._mine) in self._children
        if self.state == "leaving":
            self._wait_for_all(there, is_open)
        elif self.state == "waiting" and self.znode:
            self._wait_for_round(there, is_open)
        elif self.state == "waiting" and name_of(self._mine) not in self._children:
            self._come(there, is_open)

    def _come(self, there: list[str], is_open: bool) -> None:
        """Create our znode: for the next round, or to join an open one that no client has begun to leave."""
        me = Create(self._mine, self.client.name, Mode.EPHEMERAL)
        self._is_late = is_open
        if not is_open:
            self._came = self._version
            self._change(me)
        elif not there:
            self._end_round()
        elif len(there) + 1 >= self.size:
            self._came = self._version - 1
            # An empty round must stay empty, because a client that has seen it so may be about to end it.
            self._change(Check(self._ready, 0), Check(child_of(self.path, there[0])), me)

    def _wait_for_round(self, there: list[str], is_open: bool) -> None:
        """Our znode is there: enter an open round, or open one when enough clients have come."""
        if is_open and (self._is_late or self._may_be_late) and len(there) < self.size:
            # Another client has died while we were joining, so the round is no longer complete.
            self.znode = ""
            Deletion(self.client, self._mine)
            self._look()
        elif is_open and self._version > self._came:
            self.state = "inside"
            self.waits_for = ""
            self._round = self._version
            self.answer(Ok(None))
        elif is_open:
            self._change(Delete(self._ready))  # It belongs to no round.
        elif len(there) >= self.size:
            self._change(SetData(self.path, f"round {self._version + 1}"), Create(self._ready), *self._still(there))

    def _still(self, there: list[str]) -> list[Check]:
        """Checks that enough of the listed clients are still there when the round opens.

        Otherwise a client that comes after they have gone would enter without ever having met enough others. A barrier
        for two needs no check, because such a client meets this one.
        """
        if self.size <= 2:
            return []
        others = [child for child in there if child != name_of(self._mine)]
        return [Check(child_of(self.path, child)) for child in others[: self.size - 1]]

    def _wait_for_all(self, there: list[str], is_open: bool) -> None:
        """Leave when the round is over. The last client deletes `ready`."""
        if not is_open or self._version != self._round:
            self.end(Ok(None))
        elif not there:
            self._end_round()

    def _end_round(self) -> None:
        """Delete `ready`, because nobody is left. Only a list of one instant can show that."""
        if self._is_outdated:
            self._look()
        else:
            self._change(Delete(self._ready))

    def _change(self, *operations: Create | Delete | SetData | Check) -> None:
        """Do all of it, provided that the round is still the one that we have seen."""
        self.ask(Multi((Check(self.path, self._version), *operations)))

    def _changed(self, operations: tuple[Record, ...], reply: Reply) -> None:
        """Look at the result. If the clients have begun to leave the round, wait for the next change instead."""
        if self.state == "leaving" and Delete(self._mine) in operations:
            self.znode = ""
            if reply.error is not Error.OK:
                self.ask(Delete(self._mine))
            self._look()
        elif reply.error is Error.OK or reply.error in RETRIABLE:
            errors = reply.result.errors if isinstance(reply.result, MultiResult) else ()
            is_being_left = errors[1:2] == (Error.BADVERSION,) and operations[1] == Check(self._ready, 0)
            if not is_being_left:
                self._look()
        else:
            self.fail(reply.error)

    # ------------------------------------------------------------ failures

    def unsure(self, operation: Sendable, why: str) -> None:
        """A look shows what was done. Only leaving is repeated."""
        if self.state == "leaving" and isinstance(operation, Delete | Multi):
            self.ask(operation)
        else:
            self._look()

    def give_up(self) -> None:
        """Take our znode back, so that others do not count on this client."""
        self.may_have_left = True
        self.fail(Error.OPERATIONTIMEOUT)
        Reclaim(self, self._mine)
