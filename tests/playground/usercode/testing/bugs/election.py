"""One of three peers, which elect a leader. A candidate wins without a majority once it has waited long enough."""

import json
import random
import socket
import sys
import time

me = int(sys.argv[1])
wire = socket.socket(type=socket.SOCK_DGRAM)
wire.bind(("localhost", 7000 + me))
wire.settimeout(0.5)
term, vote, role, due = 0, None, "follower", time.monotonic() + 1 + me


def send(kind, peers=(0, 1, 2)):
    for peer in set(peers) - {me}:
        wire.sendto(json.dumps([kind, term, me]).encode(), ("localhost", 7000 + peer))


while True:
    try:
        kind, its_term, sender = json.loads(wire.recv(99))
    except OSError:
        kind, its_term, sender = "silence", term, me
    if its_term > term:
        term, vote, role = its_term, None, "follower"
    if its_term == term and (kind == "beat" or (kind == "ask" and vote is None)):
        vote, role, due = sender, "follower", time.monotonic() + random.uniform(1, 2)
        send("vote", [sender] if kind == "ask" else [])
    elif its_term == term and role == "candidate" and kind in ("vote", "silence"):
        role = "leader"
        print("became leader in term", term)
    if role == "leader":
        send("beat")
    elif time.monotonic() > due:
        term, vote, role, due = term + 1, me, "candidate", time.monotonic() + random.uniform(1, 2)
        send("ask")
