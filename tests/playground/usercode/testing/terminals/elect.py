"""A sound election with a durable vote, under a store that never replicates.

With the argument "storm", a candidate does not reset its timer, and so starts a new term at every tick.
"""

import json
import os
import random
import socket
import sys
import time
from pathlib import Path

me, storm = int(sys.argv[1]), "storm" in sys.argv
wire = socket.socket(type=socket.SOCK_DGRAM)
wire.bind(("localhost", 7000 + me))
wire.settimeout(0.01 if storm else 0.5)
FILE = f"vote{me}"
term, vote = json.loads(Path(FILE).read_text()) if os.path.exists(FILE) else (0, None)
leading, beat, shelf = False, 0, {}


def keep(*state):
    with open(FILE + ".new", "w") as file:
        json.dump(state, file)
        file.flush()
        os.fsync(file)
        os.replace(FILE + ".new", FILE)
        os.fsync(file)
    return state


def tell(kind, others):
    for other in others - {me}:
        wire.sendto(json.dumps([kind, term, me]).encode(), ("localhost", 7000 + other))


def later():
    return time.monotonic() + random.uniform(4, 7)


due = later()
while True:
    now = time.monotonic()
    if leading and now > beat:
        beat, due = now + 0.5, later()
        tell("beat", {0, 1, 2})
    elif not leading and now > due:
        term, vote = keep(term + 1, me)
        due = due if storm else later()
        print("election for term", term)
        tell("ask", {0, 1, 2})
    try:
        data, source = wire.recvfrom(999)
    except OSError:
        continue
    kind, first, second = json.loads(data)
    if kind in ("put", "get"):
        if leading:
            shelf.update({first: second} if kind == "put" else {})  # The bug: no other node learns of it.
            wire.sendto(json.dumps(shelf.get(first)).encode(), source)
        continue
    if first > term:
        (term, vote), leading = keep(first, None), False
    if first == term and kind == "beat":
        due = later()
    elif first == term and kind == "ask" and vote in (None, second):
        (term, vote), due = keep(term, second), later()
        tell("yes", {second})
    elif first == term and kind == "yes" and not leading:
        leading = True
        print("became leader in term", term)
