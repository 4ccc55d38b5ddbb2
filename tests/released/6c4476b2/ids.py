"""A Maelstrom program for unique-ids whose servers all count from 1."""
import json
import sys

for count, line in enumerate(sys.stdin):
    got = json.loads(line)
    body = {"type": got["body"]["type"] + "_ok", "in_reply_to": got["body"]["msg_id"], "id": count}
    print(json.dumps({"src": got["dest"], "dest": got["src"], "body": body}), flush=True)
