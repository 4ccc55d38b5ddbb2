"""Group membership: an ephemeral znode with the member's name (Hunt, Konar, Junqueira, Reed 2010, 2.4).

When a member's session ends, its znode disappears, and with it the membership. So a znode of this name counts only if
it belongs to the present session: one of an earlier session is about to disappear.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.client.state import Client, Recipe, Sendable, Tenancy
from algorithms.keeper.commands import Create, Delete, GetChildren, GetData, GetStat, Join, Members, Mode, Multi
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, DataIs, Reply, StatIs
from algorithms.keeper.recipes.lock import NAME
from algorithms.keeper.recipes.znodes import Directory, Reclaim, is_of_former_session, is_own
from algorithms.keeper.tree.paths import child_of, name_of
from algorithms.machine import Failed, Ok, Record


class GroupRecipe(Tenancy):
    """One client's membership."""

    name = "group"

    def begin(self, request_id: int, command: Record) -> None:
        """Join or leave."""
        if self.request_id:
            busy = Failed(f"{self.client.name} is already joining or leaving {self.path}")
            self.client.end(request_id, busy)
            return
        self.request_id = request_id
        self.znode = child_of(self.path, self.client.name)
        if isinstance(command, Join):
            self.keep()
            self._join()
        else:
            self.begin_leaving()
            self.ask(Delete(self.znode))

    def _join(self) -> None:
        self.ask(self._creation())

    def _creation(self) -> Create:
        return Create(self.znode, self.client.name, Mode.EPHEMERAL)

    def resume(self) -> None:
        """The znode that stood in the way has changed."""
        self._join()

    def replied(self, operation: Sendable, reply: Reply) -> None:
        match operation:
            case Create() if reply.error is Error.NONODE:
                Directory(self)
                self._join()
            case Create() if reply.error is Error.NODEEXISTS:
                self.ask(GetData(self.znode, watch=True))
            case Create() | Multi() if reply.error is Error.OK:
                self._joined()
            case Multi():
                self._join()
            case GetData():
                self._occupied(reply)
            case Create():
                self.fail(reply.error)
            case Delete() if reply.error in (Error.OK, Error.NONODE):
                self.end(Ok(None))
            case Delete():
                self.stay("member", reply.error)

    def _joined(self) -> None:
        self.state = "member"
        self.waits_for = ""
        self.answer(Ok(None))

    def _occupied(self, reply: Reply) -> None:
        """There is a znode of our name. Whose?

        Ours, if the reply to its creation was lost. One of our former session is replaced in one step, so that the
        group never misses this member. For another client's we wait.
        """
        found = reply.result
        if reply.error is Error.NONODE:
            self._join()
        elif not isinstance(found, DataIs):
            self.fail(reply.error)
        elif is_own(self.client, found.stat):
            self._joined()
        elif is_of_former_session(self.client, found):
            self.client.explain(rules.FORMER_SESSION, znode=self.znode)
            self.ask(Multi((Delete(self.znode), self._creation())))
        elif found.stat.ephemeral_owner:
            self.waits_for = self.znode
        else:
            self.fail(Error.NODEEXISTS)

    def unsure(self, operation: Sendable, why: str) -> None:
        """Every step may be done twice."""
        self.ask(operation)

    def give_up(self) -> None:
        """A member that has asked to join again stays one. Otherwise the znode is removed, whatever was under way."""
        if self.state == "member":
            self.forget()
            self.keep()
            self.answer(Failed(Error.OPERATIONTIMEOUT.reason))
            return
        self.may_have_left = True
        self.fail(Error.OPERATIONTIMEOUT)
        Reclaim(self, self.znode)


class MembersRecipe(Recipe):
    """Lists the members.

    The directory may hold other znodes. Only an ephemeral one is a member, and a contender for a lock is not.
    """

    name = "members"

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self._unknown: list[str] = []
        self._members: list[str] = []

    def begin(self, request_id: int, command: Record) -> None:
        assert isinstance(command, Members), f"{command} asks for no members"
        self.request_id = request_id
        self.ask(GetChildren(self.path))

    def replied(self, operation: Sendable, reply: Reply) -> None:
        """A missing directory is an empty group, and a znode deleted in the meantime is no member."""
        if reply.error not in (Error.OK, Error.NONODE):
            self.fail(reply.error)
            return
        if isinstance(operation, GetStat):
            name = name_of(operation.path)
            self._unknown.remove(name)
            if isinstance(reply.result, StatIs) and reply.result.stat.ephemeral_owner:
                self._members.append(name)
        elif isinstance(reply.result, ChildrenAre):
            self._unknown = [child for child in reply.result.children if not NAME.fullmatch(child)]
            for child in self._unknown:
                self.ask(GetStat(child_of(self.path, child)))
        if not self._unknown:
            self.end(Ok(" ".join(self._members)))
