"""A counter that writes its total to lin-kv and answers `add` at once. An overtaken write is never repaired."""

import json
import sys

me, nodes, total, ids, waiting = None, [], 0, 0, {}


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    source, body = message["src"], message["body"]
    if "in_reply_to" in body:
        if read := waiting.pop(body["in_reply_to"], None):
            read["values"].append(body.get("value", 0))
            if len(read["values"]) == len(nodes):
                send(read["client"], type="read_ok", in_reply_to=read["id"], value=sum(read["values"]))
    elif body["type"] == "init":
        me, nodes = body["node_id"], body["node_ids"]
        send(source, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "add":
        total, ids = total + body["delta"], ids + 1
        send("lin-kv", type="write", msg_id=ids, key=me, value=total)
        send(source, type="add_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "read":
        read = {"client": source, "id": body["msg_id"], "values": []}
        for node in nodes:
            ids += 1
            waiting[ids] = read
            send("lin-kv", type="read", msg_id=ids, key=node)
