"""A replicated log that is driven from each node's own prompt. Bug: entries are applied in order of arrival."""

import socket
import sys
import threading
import time

me = int(sys.argv[1])
wire = socket.socket(type=socket.SOCK_DGRAM)
wire.bind(("localhost", 7000 + me))


def apply():
    for index in range(1, 10**6):
        print(f"applied {index}: {wire.recv(99).decode()}", flush=True)


threading.Thread(target=apply).start()
time.sleep(1)
for line in sys.stdin:
    for port in (7000 + me, 7001 - me):
        wire.sendto(f"{line.strip()} from {me}".encode(), ("localhost", port))
