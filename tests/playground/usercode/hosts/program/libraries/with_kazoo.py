"""Counts in Redis under a lock in ZooKeeper."""

import os
import time

import redis
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

keeper = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=3, connection_retry={"max_tries": -1, "max_delay": 1})
store = redis.Redis("localhost", 6379, socket_timeout=1, socket_connect_timeout=1)
keeper.start(timeout=60)
lock = keeper.Lock("/counter")
while True:
    try:
        with lock:
            value = int(store.get("counter") or 0)
            time.sleep(0.1)
            store.set("counter", value + 1)
            print("done")
    except (KazooException, redis.RedisError) as error:
        print(repr(error))
        time.sleep(0.5)
