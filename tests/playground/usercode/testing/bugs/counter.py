"""A Maelstrom counter with its shares in a store. Each `add` takes a lock of its own, which is a bug."""

import asyncio
import itertools
import json
import sys

numbers, waiting, tasks, init = itertools.count(1), {}, set(), {}
shared_lock = asyncio.Lock()


def send(dest, **body):
    print(json.dumps({"src": init["node_id"], "dest": dest, "body": body}), flush=True)


async def store(**body):
    number = next(numbers)
    waiting[number] = asyncio.get_running_loop().create_future()
    send("lin-kv", msg_id=number, **body)
    return (await waiting[number]).get("value", 0)


async def serve(client, request):
    reply = {"type": f"{request['type']}_ok", "in_reply_to": request["msg_id"]}
    if request["type"] == "init":
        init.update(request)
    elif request["type"] == "add":
        async with asyncio.Lock():
            share = await store(type="read", key=init["node_id"])
            await store(type="write", key=init["node_id"], value=share + request["delta"])
    else:
        reply["value"] = sum([await store(type="read", key=node) for node in init["node_ids"]])
    send(client, **reply)


async def main():
    while line := await asyncio.to_thread(sys.stdin.readline):
        message = json.loads(line)
        if "in_reply_to" in message["body"]:
            waiting.pop(message["body"]["in_reply_to"]).set_result(message["body"])
        else:
            tasks.add(asyncio.create_task(serve(message["src"], message["body"])))


asyncio.run(main())
