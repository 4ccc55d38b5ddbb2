"""`cluster.ring`: the client with which a test uses the ring's key-value store."""

from __future__ import annotations

from algorithms.kv import Get, Put, Value
from playground.io import NODES, BadInput
from playground.systems.ring import lookup
from playground.systems.ring.language.verbs import Delete
from playground.typed_clients import ServiceClient, checked_number, checked_text, checked_value


class RingClient(ServiceClient):
    """The client in `cluster.ring`, for a key-value store with quorum reads and writes. With vector clocks (the
    default), a write replaces only the versions that its client node has seen.
    """

    kind = "ring"

    async def put(self, key: str, value: Value, *, w: int | None = None) -> None:
        """Set a key, and wait until `w` nodes have stored it. None is stored like any value."""
        await self._caller.request(Put(checked_text(key, "a key"), checked_value(value)), w=_quorum(w, "w"))

    async def get(self, key: str, *, r: int | None = None) -> Value:
        """Read a key from `r` nodes, and return its value, or None if it has none. Raises ValueError if there are
        siblings.
        """
        __tracebackhide__ = True
        values = await self.get_all(key, r=r)
        if len(values) > 1:
            raise ValueError(f"concurrent writes of {key!r} have left the siblings {values!r}; read them with get_all")
        return values[0] if values else None

    async def get_all(self, key: str, *, r: int | None = None) -> list[Value]:
        """Return all values of a key: none, one, or several siblings left by concurrent writes."""
        found = await self._caller.read(Get(checked_text(key, "a key")), r=_quorum(r, "r"))
        return list(found.values)

    async def delete(self, key: str, *, w: int | None = None) -> None:
        """Delete a key, and wait until `w` nodes have stored the deletion."""
        await self._caller.request(Delete(checked_text(key, "a key")), w=_quorum(w, "w"))

    async def replicas(self, key: str) -> list[str]:
        """Return the nodes that should store a key (its preference list), starting with its owner, whether or not they
        are up.
        """
        await self._host.sleep(0)  # At time 0, the servers have yet to boot.
        state = lookup.newest(self._session.world, self.service)
        if state is None:
            raise BadInput(f"no server of {self.service} is up, so the nodes of {key!r} are unknown")
        return list(state.preference_list(checked_text(key, "a key")))


def _quorum(count: int | None, what: str) -> int:
    """In a request, 0 stands for the ring's own setting."""
    return 0 if count is None else checked_number(count, what, NODES)


CLIENT = RingClient
