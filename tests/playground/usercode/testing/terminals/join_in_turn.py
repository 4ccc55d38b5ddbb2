"""Each member greets the earlier ones, and then listens. Started by hand, one after the other, it always works."""

import socket
import sys

me = int(sys.argv[1])
for earlier in range(me):
    for step in (b"where", b"join", b"keys"):
        with socket.create_connection(("localhost", 7000 + (me - 1 - earlier))) as peer:
            peer.sendall(step)
            peer.recv(9)
door = socket.create_server(("localhost", 7000 + me))
print("member", me, "has joined")
while True:
    with door.accept()[0] as guest:
        guest.sendall(guest.recv(9))
