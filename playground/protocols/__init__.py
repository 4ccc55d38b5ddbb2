"""The wire protocols through which real clients use a simulated system.

`kafka` stands in front of the broker, `zookeeper` in front of the keeper, and `redis` in front of any key-value store.
`redis_server` is a whole Redis, with lists and scripts, and a system of its own.
"""

# mypy: implicit-reexport
lazy from . import redis_server
