"""A Maelstrom program with a thread. n0 has the data, and the others pass requests on to it."""

import json
import sys
import threading
import time

import flaws


def say(source, target, body):
    print(json.dumps({"src": source, "dest": target, "body": body}), flush=True)


def housekeeping():
    time.sleep(0.5)
    flaws.housekeeping()


threading.Thread(target=housekeeping, daemon=True).start()
store = flaws.Store(time.monotonic())
for line in sys.stdin:
    message = json.loads(line)
    name, body = message["dest"], message["body"]
    if body["type"] == "init":
        say(name, message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
    elif name != "n0":
        if flaws.connects():
            say(message["src"], "n0", body)
    elif body["type"] in ("read", "write") and (fields := store.answer(body, time.monotonic())) is not None:
        say(name, message["src"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **fields})
