"""All that a restart must bring back, in a form that does not depend on how the data came about."""

import hashlib

from fakeredis.model import Hash, XStream, ZSet

from playground.protocols.redis_server.engine.data import Data


def contents(data: Data) -> dict[bytes, bytes]:
    """As `Result.contents`. It changes nothing, so it does not even let fields expire."""
    items = ((db, key, keyspace.peek(key)) for db, keyspace in data.keyspaces.items() for key in keyspace._dict)
    values = ((db, key, item.expireat, _plain(item.value, data.now)) for db, key, item in items if item is not None)
    return {
        b"%d %b" % (db, key): hashlib.sha1(repr((expiry, value)).encode()).digest()
        for db, key, expiry, value in values
        if value != []
    }


def _plain(value: object, now: int) -> object:
    match value:
        case bytes() | list():
            return value
        case Hash():
            fields = ((field, text, value._expirations.get(field)) for field, text in value._values.items())
            return sorted(field for field in fields if field[2] is None or field[2] >= now // 1_000)
        case ZSet():
            return sorted(value.items())
        case XStream():
            groups = sorted(value._groups.items())
            read = [(name, group.last_delivered_key, sorted(group.pel.items())) for name, group in groups]
            return list(value), value.last_id, read, [sorted(group.consumers) for _, group in groups]
    return (sorted(value),)  # type: ignore[call-overload]
