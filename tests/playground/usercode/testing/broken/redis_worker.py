"""A client of Redis that says when it has read and when it has written."""

import os
import threading
import time

import flaws
import redis


def housekeeping():
    time.sleep(0.5)
    flaws.housekeeping()


threading.Thread(target=housekeeping, daemon=True).start()
address = os.environ["REDIS_URL"] if flaws.connects() else "unix:///missing.sock"  # Any port would be redirected.
server = redis.Redis.from_url(address, socket_timeout=1, socket_connect_timeout=1)
store = flaws.Store(time.monotonic())
while True:
    try:
        if not store.is_silent("read", time.monotonic()):
            print("read", server.get("x"))
        if not store.is_silent("write", time.monotonic()):
            print("wrote", server.set("x", store.count))
    except redis.RedisError:
        pass
    time.sleep(0.5)
