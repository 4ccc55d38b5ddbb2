"""Sends numbered orders to a Redis list, forever."""

import json
import random
import time

import redis

queue = redis.Redis(socket_timeout=2)
while True:
    number = random.randrange(10**8, 10**9)
    try:
        queue.lpush("orders", json.dumps({"number": number, "cents": 250}))
        print("accepted", number)
    except redis.RedisError:
        pass
    time.sleep(0.5)
