"""Maelstrom's services: three stores of keys and values, and a source of timestamps (doc/services.md).

Each is as weak as its promise allows, so that a node which relies on more is found out. They never lose their state.
"""

from bisect import bisect
from operator import itemgetter
from typing import Any

import msgspec

from algorithms.kv import same
from algorithms.maelstrom.protocol import LIN_KV, LIN_TSO, LWW_KV, SEQ_KV, WORKLOADS, Body, ErrorCode, encode, error
from nodes.random_streams import RandomStream

STALEST = 32
"""How many writes a read of `seq-kv` may be behind."""
REPLICAS = 2
"""The replicas of `lww-kv`."""

Version = tuple[int, Any]
"""A value with the number of its write."""


def _outcome(request: Body, held: Version | None) -> tuple[Body, bool]:
    """The reply of a store that holds this version of the key, and whether the request writes."""
    kind = request["type"]
    if kind == "write" or (kind == "cas" and held is None and request.get("create_if_not_exists")):
        return {"type": f"{kind}_ok"}, True
    if held is None:
        return error(ErrorCode.KEY_DOES_NOT_EXIST, "key does not exist"), False
    if kind == "read":
        return {"type": "read_ok", "value": held[1]}, False
    if same(held[1], request.get("from")):
        return {"type": "cas_ok"}, True
    text = f"current value {encode(held[1])} is not {encode(request.get('from'))}"
    return error(ErrorCode.PRECONDITION_FAILED, text), False


def _written(request: Body) -> Any:
    return request.get("to" if request["type"] == "cas" else "value")


class Sequential:
    """All writes are in one order. A read may be up to `stalest` writes behind, but never behind its own client."""

    def __init__(self, rng: RandomStream, stalest: int) -> None:
        self._rng = rng
        self._stalest = stalest
        self._versions: dict[bytes, list[Version]] = {}
        self._writes = 0
        self._seen: dict[str, int] = {}

    def serve(self, client: str, key: bytes, request: Body) -> Body:
        versions = self._versions.setdefault(key, [])
        moment = self._writes
        if request["type"] == "read":
            moment -= self._rng.below(min(self._stalest, moment - self._seen.get(client, 0)) + 1)
        place = bisect(versions, moment, key=itemgetter(0))
        reply, writes = _outcome(request, versions[place - 1] if place else None)
        if writes:
            moment = self._writes = self._writes + 1
            versions.append((moment, _written(request)))
            del versions[: -self._stalest - 1]
        self._seen[client] = moment
        return reply


class LastWriteWins:
    """Any replica serves a request. Now and then it first takes over the key from another, if that one's is newer."""

    def __init__(self, rng: RandomStream) -> None:
        self._rng = rng
        self._replicas: list[dict[bytes, Version]] = [{} for _ in range(REPLICAS)]
        self._writes = 0

    def serve(self, client: str, key: bytes, request: Body) -> Body:
        replica, other = (self._replicas[self._rng.below(REPLICAS)] for _ in range(2))
        if key in other:
            replica[key] = max(other[key], replica.get(key, other[key]), key=itemgetter(0))
        reply, writes = _outcome(request, replica.get(key))
        if writes:
            self._writes += 1
            replica[key] = self._writes, _written(request)
        return reply


class Services:
    """All four."""

    def __init__(self, seed: int | str) -> None:
        self._stores: dict[str, Sequential | LastWriteWins] = {
            LIN_KV: Sequential(RandomStream(seed, LIN_KV), 0),
            SEQ_KV: Sequential(RandomStream(seed, SEQ_KV), STALEST),
            LWW_KV: LastWriteWins(RandomStream(seed, LWW_KV)),
        }
        self._timestamps = 0

    def serve(self, service: str, client: str, request: Body) -> Body:
        known = ("ts",) if service == LIN_TSO else tuple(WORKLOADS["lin-kv"])
        if request.get("type") not in known:
            reply = error(ErrorCode.NOT_SUPPORTED, f"{service} knows only {', '.join(known)}")
        elif service == LIN_TSO:
            reply = {"type": "ts_ok", "ts": self._timestamps}
            self._timestamps += 1
        else:
            key = msgspec.json.encode(request.get("key"), order="sorted")
            reply = self._stores[service].serve(client, key, request)
        return {**reply, "in_reply_to": request.get("msg_id")}
