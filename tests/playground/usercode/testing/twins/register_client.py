"""The client of `register.py`. It sends one request at a time, and retries it once after 200 ms."""

import itertools
import json
import socket
import threading
import uuid

SESSION = uuid.uuid4().hex
numbers = itertools.count(1)
lock = threading.Lock()


def call(key, value):
    with lock, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as link:
        request = json.dumps([SESSION, next(numbers), key, value]).encode()
        link.settimeout(0.2)
        link.sendto(request, ("localhost", 7100))
        try:
            return json.loads(link.recv(1_000))
        except TimeoutError:
            link.sendto(request, ("localhost", 7100))
            return json.loads(link.recv(1_000))


def get(key):
    return call(key, None)


def put(key, value):
    call(key, value)
