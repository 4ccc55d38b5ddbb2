"""Starts `playground web`, and waits for the dashboard as its page does."""

import asyncio
import re
import subprocess

import aiohttp


async def watch(address):
    site, _, token = address.partition("/?token=")
    async with asyncio.timeout(120), aiohttp.ClientSession(site, raise_for_status=True) as browser:
        page = await (await browser.get(f"/?token={token}")).text()
        await browser.get(re.search(r'src="([^"]*\.js)"', page)[1])
        async with browser.ws_connect(f"/ws/{token}?width=120&height=36", origin=site) as terminal:
            async for frame in terminal:
                if frame.type is aiohttp.WSMsgType.BINARY and b"n5" in frame.data:
                    return
    raise AssertionError("The screen has ended before it showed the cluster.")


with subprocess.Popen(["playground", "web", "--port", "0"], stdout=subprocess.PIPE, text=True) as server:
    try:
        asyncio.run(watch(re.search(r"http://\S+", server.stdout.readline())[0]))
    finally:
        server.terminate()
