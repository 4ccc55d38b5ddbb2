"""Recognizes the requests with which ZooKeeper clients acquire and release locks, or win elections.

A plain ephemeral znode is held as soon as it is created. A sequential one joins a queue, and holds the lock once the
client has seen that no sibling has a lower number. Either way, the lease lasts for the session timeout.
"""

from posixpath import basename, dirname

from algorithms.keeper.commands import CloseSession, Create, Delete, GetChildren
from algorithms.keeper.messages import ChildrenAre, Created, Reply
from algorithms.machine import Record
from playground.serve import Leases

SEQUENCE_DIGITS = 10


class LockRecipes:
    """Updates a gateway's `Leases` from completed requests."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        self._queued: dict[str, str] = {}
        """The name of the client's latest sequential znode under each parent."""

    def observe(self, operation: Record, reply: Reply, session_timeout: int, now: int) -> None:
        """Process a request and its reply."""
        match operation, reply.result:
            case Create(mode=mode), Created(path) if mode.ephemeral and mode.sequential:
                self._queued[dirname(path)] = basename(path)
                self._leases.request(dirname(path), session_timeout)
            case Create(mode=mode), Created(path) if mode.ephemeral:
                self._leases.acquire(path, session_timeout, now)
            case Create(path, mode=mode), _ if mode.ephemeral and not mode.sequential:
                self._leases.request(path, session_timeout)
            case GetChildren(path), ChildrenAre(children) if self._is_first(path, children):
                self._leases.acquire(path, session_timeout, self._leases.held.get(path, now))
            case Delete(path), _ if self._queued.get(dirname(path)) == basename(path):
                del self._queued[dirname(path)]
                self._leases.release(dirname(path))
            case Delete(path), _:
                self._leases.release(path)
            case CloseSession(), _:
                self._queued.clear()
                self._leases.held.clear()

    def _is_first(self, parent: str, children: tuple[str, ...]) -> bool:
        if parent not in self._queued:
            return False
        numbered = [child for child in children if child[-SEQUENCE_DIGITS:].isdecimal()]
        first = min(numbered, key=lambda child: child[-SEQUENCE_DIGITS:], default="")
        return first == self._queued[parent]
