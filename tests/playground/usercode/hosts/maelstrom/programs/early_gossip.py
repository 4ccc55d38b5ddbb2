"""A correct Maelstrom broadcast node. It takes 50 ms on n1 to answer `init`, and relies on what Maelstrom does:
no request is sent to any node before all nodes have answered `init` and `topology`."""

import json
import sys
import threading
import time

lock, seen, known, me = threading.Lock(), set(), {}, None


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def gossip():
    for peer, has in known.items():
        if seen - has:
            send(peer, type="gossip", values=sorted(seen))


def handle(source, body):
    global me
    kind, answer = body["type"], {}
    if kind == "init":
        time.sleep(0.05 if body["node_id"] == "n1" else 0)
    with lock:
        if kind == "init":
            me = body["node_id"]
        elif kind == "topology":
            known.update({peer: set() for peer in body["topology"][me]})
        elif kind == "broadcast":
            seen.add(body["message"])
            gossip()
        elif kind == "read":
            answer = {"messages": sorted(seen)}
        elif kind in ("gossip", "got"):
            known[source].update(body["values"])
            seen.update(body["values"])
            if kind == "gossip":
                send(source, type="got", values=body["values"])
            return
        else:
            send(source, type="error", code=10, in_reply_to=body["msg_id"])
            return
        send(source, type=f"{kind}_ok", in_reply_to=body["msg_id"], **answer)


def repeat():
    while True:
        time.sleep(0.5)
        with lock:
            gossip()


threading.Thread(target=repeat, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    threading.Thread(target=handle, args=(message["src"], message["body"])).start()
