"""A single UDP server whose clients number their writes.

`register.py durable` is correct. `register.py volatile` saves its data but not the clients' sequence numbers, so it
applies a retry again after a restart.
"""

import json
import os
import socket
import sys

state = {"data": {}, "sessions": {}}
if os.path.exists("state"):
    with open("state") as file:
        state |= json.load(file)


def save():
    with open("next", "w") as file:
        json.dump(state if sys.argv[1] == "durable" else {"data": state["data"]}, file)
        file.flush()
        os.fsync(file.fileno())
    os.replace("next", "state")
    os.fsync(os.open(".", os.O_RDONLY))


server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("localhost", 7100))
while True:
    packet, address = server.recvfrom(1_000)
    session, number, key, value = json.loads(packet)
    if value is not None and number > state["sessions"].get(session, 0):
        state["data"][key] = value
        state["sessions"][session] = number
        save()
    server.sendto(json.dumps(state["data"].get(key)).encode(), address)
