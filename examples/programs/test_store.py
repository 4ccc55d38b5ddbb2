"""A plain blocking test that runs in virtual time against a simulated Redis, under faults."""

import os
import time

import pytest
import redis


def until_done(operation):
    while True:
        try:
            return operation()
        except redis.RedisError:
            time.sleep(0.2)


@pytest.mark.simulated(seeds=20)
def test_a_read_sees_the_last_write():
    store = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=1)
    for number in range(10):
        until_done(lambda number=number: store.set(f"key-{number}", number))
        time.sleep(0.1)
        assert until_done(lambda number=number: store.get(f"key-{number}")) == str(number).encode()
