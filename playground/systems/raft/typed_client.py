"""`cluster.raft`: the client with which a test uses Raft's key-value store."""

from __future__ import annotations

from algorithms.kv import Append, CompareAndSet, Get, Put, Value
from playground.typed_clients import LEADER_WAIT, ServiceClient, checked_text, checked_value


class RaftClient(ServiceClient):
    """The client in `cluster.raft`, for a linearizable key-value store. It finds the leader automatically, and a write
    is applied only once even if it is retried.
    """

    kind = "raft"

    async def put(self, key: str, value: Value) -> None:
        """Set a key. None deletes it."""
        await self._caller.request(Put(checked_text(key, "a key"), checked_value(value)))

    async def get(self, key: str) -> Value:
        """Return the value of a key, or None if the key does not exist."""
        outcome = await self._caller.read(Get(checked_text(key, "a key")))
        value: Value = outcome.value
        return value

    async def compare_and_set(self, key: str, old: Value, new: Value) -> bool:
        """Set a key to `new` if its value is `old`, and return whether the comparison succeeded. None stands for a
        missing key.
        """
        request = CompareAndSet(checked_text(key, "a key"), checked_value(old), checked_value(new))
        outcome = await self._caller.request(request)
        return bool(outcome.value)

    async def append(self, key: str, text: str) -> None:
        """Append `text` to the string value of a key. A missing key counts as an empty string."""
        await self._caller.request(Append(checked_text(key, "a key"), checked_text(text, "the text")))

    async def leader(self, *, other_than: str | None = None, within: float = LEADER_WAIT) -> str:
        """Wait for a running leader, and return the one with the highest term. Raises TimeoutError after `within`
        seconds. A paused or partitioned leader still counts, so pass its name as `other_than` to wait for its
        successor.
        """
        return await self._leader(lambda: self._session.leader(self.service), self.service, other_than, within)


CLIENT = RaftClient
