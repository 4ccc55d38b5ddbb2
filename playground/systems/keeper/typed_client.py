"""`cluster.keeper`: the client with which a test uses the keeper's znodes and locks."""

from __future__ import annotations

from collections.abc import AsyncIterator

from algorithms.keeper import commands
from algorithms.keeper.client.replies import version_in
from algorithms.keeper.commands import Mode
from algorithms.keeper.tree.paths import ROOT, why_not
from algorithms.keeper.view import RecipeView
from algorithms.units import MS, SECOND
from playground.io import COUNT, BadInput
from playground.language import LONGEST_WORD, PATH
from playground.systems.keeper import lookup
from playground.typed_clients import (
    LEADER_WAIT,
    RequestError,
    RequestFailed,
    ServiceClient,
    block,
    checked_number,
    checked_text,
    microseconds,
)

MODES = {
    (False, False): Mode.PERSISTENT,
    (False, True): Mode.PERSISTENT_SEQUENTIAL,
    (True, False): Mode.EPHEMERAL,
    (True, True): Mode.EPHEMERAL_SEQUENTIAL,
}
"""By whether a znode is ephemeral, and whether it is sequential."""

LONGEST_TRY = 4 * SECOND
"""How long a lock with `timeout=0` waits for the servers to tell whether it is free."""


class KeeperClient(ServiceClient):
    """The client in `cluster.keeper`, for the keeper (modelled on ZooKeeper). Each client node has one session, and
    reads from one server. A rejected request raises RequestFailed with ZooKeeper's error code, such as `NONODE`,
    `NODEEXISTS`, `BADVERSION` or `NOTEMPTY`.
    """

    kind = "keeper"

    async def create(self, path: str, data: str = "", *, ephemeral: bool = False, sequential: bool = False) -> str:
        """Create a znode below an existing one. Returns its path, which ends in ten digits if it is `sequential`."""
        if path == ROOT and not sequential:
            raise BadInput("the root always exists, so it cannot be created")
        mode = MODES[bool(ephemeral), bool(sequential)]
        request = commands.Create(_path(path, sequential), checked_text(data, "the data"), mode)
        outcome = await self._caller.request(request)
        return str(outcome.value)

    async def get(self, path: str) -> str:
        """Return the data of a znode."""
        outcome = await self._caller.read(commands.GetData(_path(path)))
        return str(outcome.value)

    async def set(self, path: str, data: str, *, version: int | None = None) -> int:
        """Replace the data of a znode, and return its new version. If `version` is given, the znode must have that
        version.
        """
        request = commands.SetData(_path(path), checked_text(data, "the data"), _version(version))
        outcome = await self._caller.request(request)
        return int(outcome.value)

    async def version(self, path: str) -> int:
        """Return the version of a znode, which counts the updates to its data. For a conditional `set`, read the
        version before the data.
        """
        outcome = await self._caller.read(commands.GetStat(_path(path)))
        return version_in(outcome.value)

    async def delete(self, path: str, *, version: int | None = None) -> None:
        """Delete a znode that has no children. If `version` is given, the znode must have that version."""
        if path == ROOT:
            raise BadInput("the root cannot be deleted")
        await self._caller.request(commands.Delete(_path(path), _version(version)))

    async def exists(self, path: str) -> bool:
        """Whether there is a znode at this path."""
        outcome = await self._caller.read(commands.Exists(_path(path)))
        return bool(outcome.value)

    async def children(self, path: str) -> list[str]:
        """The names of a znode's children, sorted."""
        outcome = await self._caller.read(commands.GetChildren(_path(path)))
        return str(outcome.value).split()

    async def sync(self) -> None:
        """Let this client's server catch up with the leader, so that the next read sees what others have written."""
        await self._caller.read(commands.Sync(ROOT))

    async def close_session(self) -> None:
        """End the session, which deletes its ephemeral znodes and frees its locks. The next request opens a new one."""
        await self._caller.request(commands.CloseSession())

    async def lock(self, path: str, *, timeout: float | None = None) -> int:
        """Acquire a lock, creating its path if necessary, and return its fencing token, which increases with each
        holder. Raises RequestFailed after `timeout` seconds (default: 30), or with `timeout=0` as soon as it finds that
        the lock is held.
        """
        wait = 0 if timeout is None else max(1, microseconds(timeout, "timeout"))
        is_try = timeout == 0
        await self._caught_up()
        self._refuse_second_contender(_path(path))
        request_id = self._caller.send(commands.Lock(_path(path), timeout=LONGEST_TRY if is_try else wait))
        try:
            if is_try:
                await self._leave_if_blocked(_path(path), request_id)
            outcome = await self._caller.success(request_id)
        except RequestError:
            raise  # The client has left the queue by itself.
        except BaseException:
            # A cancelled task must not get the lock later, when nobody is there to release it.
            self._caller.send(commands.Unlock(_path(path)))
            raise
        return int(outcome.value)

    async def _leave_if_blocked(self, path: str, request_id: int) -> None:
        """Wait until the request for a lock has ended, and make it fail if another contender is before it."""
        while request_id not in self._session.world.outcomes:
            contender = self._contender(path)
            if contender is not None and contender.waits_for:
                await self._caller.outcome(self._caller.send(commands.Unlock(path)))
                # Its turn may have come just before it left, so the request's own outcome does not count.
                await self._caller.outcome(request_id)
                raise RequestFailed(f"lock {path}", "OPERATIONTIMEOUT: another client holds the lock or waits for it")
            await self._host.sleep(MS)

    async def unlock(self, path: str) -> None:
        """Release a lock. Raises RequestFailed if this client does not hold it."""
        await self._caller.request(commands.Unlock(_path(path)))

    @block
    async def locked(self, path: str, *, timeout: float | None = None) -> AsyncIterator[int]:
        """Hold a lock for the duration of the block, and yield its fencing token. The block keeps running even if the
        session expires.
        """
        token = await self.lock(path, timeout=timeout)
        try:
            yield token
        finally:
            # Sent before any wait, so that a cancelled task releases the lock too.
            request_id = self._caller.send(commands.Unlock(_path(path))) if self._token(path) == token else None
        if request_id is not None and not self._caller.is_paused:
            # A failure is no error here: the client goes on trying, and the lock ends with the session at the latest.
            await self._caller.outcome(request_id)

    async def leader(self, *, other_than: str | None = None, within: float = LEADER_WAIT) -> str:
        """Wait for a server that leads the ensemble, and return it. Raises TimeoutError."""
        return await self._leader(lambda: self._session.leader(self.service), self.service, other_than, within)

    async def _caught_up(self) -> None:
        """Wait until the client machine has taken all earlier requests, such as the unlock of a cancelled task."""
        await self._host.sleep(0)
        world = self._session.world
        world.run_until(world.now)
        while world.node(self.node).inbox:
            await self._host.sleep(MS)

    def _token(self, path: str) -> int | None:
        """The token of the lock that this client node holds or waits for; None if it does neither."""
        contender = self._contender(path)
        return contender.token if contender else None

    def _contender(self, path: str) -> RecipeView | None:
        view = lookup.clients(self._session.world, self.service).get(self.node)
        locks = (recipe for recipe in view.recipes if recipe.recipe == "lock") if view else ()
        return next((lock for lock in locks if lock.path == path and lock.state != "leaving"), None)

    def _refuse_second_contender(self, path: str) -> None:
        """The client machine grants a lock that it holds once more, so two tasks on one node would both be inside."""
        if self._token(path) is not None:
            remedy = 'give each contender its own node, as in cluster.keeper.on("c2")'
            raise BadInput(f"{self.node} already holds or waits for {path}; {remedy}")


def _path(path: object, sequential: bool = False) -> str:
    """Raises BadInput for a path that ZooKeeper refuses, or that a line of a script cannot hold."""
    text = checked_text(path, "a path")
    if len(text) > LONGEST_WORD:
        raise BadInput(f"a path has {LONGEST_WORD:,} characters at most, not {len(text):,}")
    if mistake := why_not(text, sequential):
        raise BadInput(mistake)
    if not PATH.fullmatch(text):
        raise BadInput(f"{text!r} is no path here: leave out spaces, quotes, parentheses, and a final , or ;")
    return text


def _version(version: int | None) -> int:
    """In a request, -1 stands for any version."""
    return -1 if version is None else checked_number(version, "version", COUNT)


CLIENT = KeeperClient
