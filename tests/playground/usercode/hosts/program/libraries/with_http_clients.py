"""Writes and reads through a web service. The argument names the library: aiohttp, httpx or requests."""

import asyncio
import random
import sys

import aiohttp
import httpx
import requests


async def with_aiohttp(url):
    async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(1)) as session:
        await session.put(url, params={"value": 1})
        return await (await session.get(url)).json()


async def with_httpx(url):
    async with httpx.AsyncClient(timeout=1, verify=False) as client:
        await client.put(url, params={"value": 2})
        return (await client.get(url)).json()


async def with_requests(url):
    await asyncio.to_thread(requests.put, url, params={"value": 3}, timeout=1)
    return requests.get(url, timeout=1).json()


async def main(ask):
    while True:
        try:
            answer = await ask(f"http://n{random.randint(1, 3)}:8000/x")
            assert answer["at"].startswith(("2025-12-31", "2026-01-01"))
            print("done")
        except (OSError, aiohttp.ClientError, httpx.HTTPError) as error:
            print(repr(error))
        await asyncio.sleep(0.5)


asyncio.run(main(globals()[f"with_{sys.argv[1]}"]))
