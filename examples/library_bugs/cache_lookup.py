"""Looks profiles up in Redis, with a deadline for each request. redis-py 4.5.1 returns somebody else's."""

import asyncio
import os
import random

import redis.asyncio as redis


async def main():
    store = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
    while True:
        user = f"user-{random.randrange(5)}"
        try:
            found = await asyncio.wait_for(store.get(user), 0.5)
            assert found in (None, f"profile of {user}"), f"{user} got {found!r}"
            if found is None:
                await asyncio.wait_for(store.set(user, f"profile of {user}"), 0.5)
            print("served", user)
        except TimeoutError, redis.RedisError:
            print("unavailable")
        await asyncio.sleep(0.1)


asyncio.run(main())
