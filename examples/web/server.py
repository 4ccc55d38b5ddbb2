"""A key-value store over HTTP, served by Hypercorn. It saves its values twice a second, which is not often enough.

It is an ordinary program: python server.py FOLDER
"""

import json
import sys
from pathlib import Path

import trio
from hypercorn.config import Config
from hypercorn.trio import serve

FILE = Path(sys.argv[1], "values.json")
MENDED = "--save-first" in sys.argv
values = json.loads(FILE.read_text()) if FILE.exists() else {}


def save():
    FILE.write_text(json.dumps(values))


async def app(scope, receive, send):
    while scope["type"] == "lifespan":
        await send({"type": (await receive())["type"] + ".complete"})
    body, message = b"", {"more_body": True}
    while message.get("more_body"):
        message = await receive()
        body += message.get("body", b"")
    if message["type"] == "http.disconnect":
        return
    if scope["method"] == "PUT":
        values[scope["path"]] = json.loads(body)
        if MENDED:
            save()
    answer = json.dumps(values.get(scope["path"])).encode()
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": answer})


async def main():
    async with trio.open_nursery() as nursery:
        nursery.start_soon(serve, app, Config.from_mapping(bind="0.0.0.0:8000"))
        while True:
            await trio.sleep(0.5)
            save()


if __name__ == "__main__":
    trio.run(main)
