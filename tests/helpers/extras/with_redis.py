"""A correct program that needs Redis' scripts, for its lock, and the events of its keyspace."""

import os

import redis

store = redis.Redis.from_url(os.environ["REDIS_URL"])
with store.lock("report", timeout=10) as lock:
    lock.extend(1)

store.config_set("notify-keyspace-events", "EA")
listener = store.pubsub()
listener.psubscribe("__keyevent@0__:*")
listener.get_message(timeout=1)
store.set("lease", "me", ex=100)
heard = [each["channel"] for each in iter(lambda: listener.get_message(timeout=0.1), None)]
assert heard == [b"__keyevent@0__:set", b"__keyevent@0__:expire"], heard
