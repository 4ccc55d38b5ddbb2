"""A Maelstrom program with tasks. n0 has the data, and the others pass requests on to it."""

import asyncio
import json
import sys

import flaws


def say(source, target, body):
    print(json.dumps({"src": source, "dest": target, "body": body}), flush=True)


async def housekeeping():
    await asyncio.sleep(0.5)
    flaws.housekeeping()


async def main():
    loop = asyncio.get_running_loop()
    store, tasks = flaws.Store(loop.time()), [asyncio.create_task(housekeeping())]
    while tasks and (line := await loop.run_in_executor(None, sys.stdin.readline)):
        message = json.loads(line)
        name, body = message["dest"], message["body"]
        if body["type"] == "init":
            say(name, message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
        elif name != "n0":
            if flaws.connects():
                say(message["src"], "n0", body)
        elif body["type"] in ("read", "write") and (fields := store.answer(body, loop.time())) is not None:
            say(name, message["src"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **fields})


asyncio.run(main())
