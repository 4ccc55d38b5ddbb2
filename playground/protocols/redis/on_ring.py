"""Redis' protocol in front of the ring. Redis has no siblings, so a read that finds some is an error."""

from algorithms import kv
from algorithms.machine import Record
from algorithms.ring.client import RingClient
from algorithms.ring.commands import Delete, Found, Read, Write
from playground.protocols.redis.entries import Siblings
from playground.protocols.redis.gateway import Store, redis_adapter
from playground.systems.ring import plain


def found(result: Record) -> kv.Value:
    assert isinstance(result, Found), f"A read of the ring ended with {result}."
    values = list(dict.fromkeys(kv.text_of(plain(value)) for value in result.values))
    if len(values) > 1:
        raise Siblings(values)
    return values[0] if values else None


def write(key: str, value: str | None) -> Record:
    return Delete(key) if value is None else Write(key, value)


ADAPTER = redis_adapter(Store(RingClient, Read, found, write, None))
