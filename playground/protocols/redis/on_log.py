"""Redis' protocol in front of a store on a replicated log. A deleted key is one whose value is null."""

from operator import attrgetter

from algorithms import kv
from algorithms.replicated.client import LogClient
from playground.protocols.redis.gateway import Store, redis_adapter

ADAPTER = redis_adapter(Store(LogClient, kv.Get, attrgetter("value"), kv.Put, kv.CompareAndSet))
