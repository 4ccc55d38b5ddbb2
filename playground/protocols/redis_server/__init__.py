"""A whole Redis: fakeredis carries out the commands, and `algorithms.redis_server` keeps and replicates the writes.

    program -> gateway -> TCP on a link -> server -> engine (a process of its own: fakeredis and Lua)
    console -> client  -> a message     ->   |
                                             +-> append-only file, replicas

Only the engine's process imports fakeredis and lupa.

Start with `server`, which joins these parts.
"""

# mypy: implicit-reexport
lazy from .messages import PORT, NotPrimary, Reply, Request
lazy from .server import RedisServer
lazy from .views import RedisView, described
