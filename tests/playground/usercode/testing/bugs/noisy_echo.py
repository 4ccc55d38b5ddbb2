"""A Maelstrom program whose threads raise after they have answered. Its argument is added to each echo."""

import json
import sys
import threading


def handle(message):
    body = message["body"]
    echo = body.get("echo", "") + "".join(sys.argv[1:])
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": echo}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": answer}), flush=True)
    return body["node_id"]


for line in sys.stdin:
    threading.Thread(target=handle, args=(json.loads(line),)).start()
