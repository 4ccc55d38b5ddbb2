"""The client of `terminal.py`."""

import json
import random
import socket


def ask(**request):
    with socket.create_connection(("localhost", random.choice((7000, 7001, 7002))), 1) as server:
        server.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(server.makefile("rb").readline())


def get(key):
    return ask(type="read", key=key)["value"]


def put(key, value):
    ask(type="write", key=key, value=value)
