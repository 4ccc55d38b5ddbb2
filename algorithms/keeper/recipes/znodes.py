"""The znodes of recipes: whose they are, and how they are created and cleaned up.

The reply to a creation can be lost, or arrive after the command has timed out. The znode would then block a lock, or
count as a member, until the session ends. So a recipe that gives up on a creation hands it over to an object that waits
for the outcome and deletes the znode.
"""

from __future__ import annotations

from algorithms.keeper.client.state import Client, Recipe, ReplyHandler, Sendable, Tenancy
from algorithms.keeper.commands import Check, Create, Delete, GetChildren, GetData, Mode, Multi, Sync
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, Created, DataIs, Reply, Stat
from algorithms.keeper.tree.paths import ROOT, child_of, parent_of

# ---------------------------------------------------------------- whose is it?


def is_own(client: Client, stat: Stat) -> bool:
    """Whether a znode belongs to the client's present session."""
    return stat.ephemeral_owner == client.session_id


def is_of_former_session(client: Client, found: DataIs) -> bool:
    """Whether this client created an ephemeral znode in an earlier session.

    The znode holds its client's name. It disappears with the earlier session, so a client must not rely on it
    (KAFKA-7165).
    """
    owner = found.stat.ephemeral_owner
    return bool(owner) and not is_own(client, found.stat) and found.data == client.name


# ---------------------------------------------------------------- deleting


class CleanUp(ReplyHandler):
    """Removes what a recipe has left behind. Nobody else will while the session lives, so it must not be refused."""

    @property
    def needs_quorum(self) -> bool:
        return True


class Deletion(CleanUp):
    """Deletes a znode, whatever becomes of the connection. To delete twice does no harm."""

    __slots__ = ("client",)

    def __init__(self, client: Client, znode: str) -> None:
        self.client = client
        client.requests.add(Delete(znode), self)

    def unsure(self, operation: Sendable, why: str) -> None:
        self.client.requests.add(operation, self)


def is_being_deleted(client: Client, znode: str) -> bool:
    """Whether a `Deletion` of the znode has no reply yet.

    A read may find the znode meanwhile: it was sent earlier, or it was sent again first after a lost connection.
    """
    under_way = (*client.requests.sent, *client.requests.waiting)
    return any(isinstance(request.asker, Deletion) and request.operation == Delete(znode) for request in under_way)


class Confirmation(CleanUp):
    """Makes sure that a search which has found nothing was not answered by a deposed leader.

    Such a leader still answers a sync, although it lacks what its successor has committed. But it cannot commit a
    write. So this sends a write that changes nothing, and searches again if the connection ends before the reply.
    """

    __slots__ = ("search",)

    def __init__(self, search: Reclaim | Sweep) -> None:
        self.search = search
        search.client.requests.add(Multi((Check(search.path),)), self)

    def unsure(self, operation: Sendable, why: str) -> None:
        self.search.search()


class Reclaim(CleanUp):
    """Deletes a znode with a known name if a creation that was given up has made it after all."""

    __slots__ = ("client", "may_exist", "path", "recipe")

    def __init__(self, recipe: Tenancy, znode: str) -> None:
        self.client = recipe.client
        self.path = znode
        self.may_exist = recipe.may_have_znode
        self.recipe = recipe.name, recipe.path
        self.search()

    def search(self) -> None:
        """Read the znode. The leader may have the creation and this server not yet, so sync first."""
        self.client.requests.add(Sync(self.path), self)
        self.client.requests.add(GetData(self.path), self)

    def sync_before(self, operation: Sendable) -> Sync | None:
        return Sync(self.path) if isinstance(operation, GetData) else None

    def replied(self, operation: Sendable, reply: Reply) -> None:
        if not isinstance(operation, GetData):
            return
        if not (isinstance(reply.result, DataIs) and is_own(self.client, reply.result.stat)):
            if self.may_exist and self.client.has_lost_change:
                Confirmation(self)
        elif self.recipe not in self.client.recipes:  # Otherwise a later command uses the znode by now.
            Deletion(self.client, operation.path)


class Sweep(CleanUp):
    """Deletes a sequential znode of a creation that was given up.

    Its number is unknown until the reply arrives. If the reply is lost, the directory is searched for a name that
    begins with `prefix`; an empty prefix could be anybody's, and the znode stays until the session ends.
    """

    __slots__ = ("client", "path", "prefix")

    def __init__(self, client: Client, path: str, prefix: str) -> None:
        self.client = client
        self.path = path
        self.prefix = prefix

    def replied(self, operation: Sendable, reply: Reply) -> None:
        if isinstance(reply.result, Created):
            Deletion(self.client, reply.result.path)
        elif isinstance(operation, GetChildren):
            children = reply.result.children if isinstance(reply.result, ChildrenAre) else ()
            mine = [name for name in children if name.startswith(self.prefix)]
            for name in mine:
                Deletion(self.client, child_of(self.path, name))
            if not mine and self.client.has_lost_change:
                Confirmation(self)

    def unsure(self, operation: Sendable, why: str) -> None:
        self.search()

    def search(self) -> None:
        """Look for the znode in the directory."""
        if self.prefix:
            self.client.requests.add(Sync(self.path), self)
            self.client.requests.add(GetChildren(self.path), self)

    def sync_before(self, operation: Sendable) -> Sync | None:
        return Sync(self.path) if isinstance(operation, GetChildren) else None


# ---------------------------------------------------------------- creating


class Directory(ReplyHandler):
    """Creates a recipe's directory with its ancestors, and ends the recipe if that fails.

    An error for an ancestor proves nothing yet: a client that may not create a znode gets NOAUTH even if the znode is
    there. What counts is whether the directory itself exists in the end.
    """

    __slots__ = ("error", "recipe")

    def __init__(self, recipe: Recipe) -> None:
        self.recipe = recipe
        self.error = Error.OK
        """The first error of an uninterrupted series; the later ones follow from it."""
        path = recipe.path
        paths = []
        while path != ROOT:
            paths.append(path)
            path = parent_of(path)
        for ancestor in reversed(paths):
            recipe.client.requests.add(Create(ancestor, mode=Mode.PERSISTENT), self)

    def replied(self, operation: Sendable, reply: Reply) -> None:
        exists = reply.error in (Error.OK, Error.NODEEXISTS)
        self.error = Error.OK if exists else self.error if self.error is not Error.OK else reply.error
        assert isinstance(operation, Create), f"{operation} creates no directory"
        if operation.path == self.recipe.path and not exists and self.recipe.request_id:
            self.recipe.fail(self.error)
