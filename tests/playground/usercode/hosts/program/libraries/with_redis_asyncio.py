"""Writes and reads a key from three tasks."""

import asyncio
import os

import redis.asyncio


async def count(store, key):
    for number in range(10**9):
        try:
            await store.set(key, number)
            await store.get(key)
            print("done")
        except redis.RedisError as error:
            print(repr(error))
        await asyncio.sleep(0.2)


async def main():
    store = redis.asyncio.from_url(os.environ["REDIS_URL"], socket_timeout=1, socket_connect_timeout=1)
    await asyncio.gather(*(count(store, f"{os.environ['PLAYGROUND_NODE']}{number}") for number in range(3)))


asyncio.run(main())
