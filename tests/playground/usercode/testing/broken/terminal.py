"""One of three programs that are started by hand: terminal.py NUMBER. The first has the data, on its disk."""

import json
import os
import socket
import sys
import threading
import time

import flaws

PORTS = (7000, 7001, 7002)
number = int(sys.argv[1])
store, lock = flaws.Store(time.monotonic()), threading.Lock()


def housekeeping():
    time.sleep(0.5)
    flaws.housekeeping()


def answer(line):
    if number:
        with socket.create_connection(("localhost", PORTS[0] if flaws.connects() else 7999), 1) as first:
            first.sendall(line)
            return first.makefile("rb").readline()
    with lock:
        fields = store.answer(json.loads(line), time.monotonic())
        with open("data.new", "w") as file:
            json.dump(store.data, file)
            file.flush()
            os.fsync(file.fileno())
        os.replace("data.new", "data.json")
        os.fsync(folder)
    return b"" if fields is None else json.dumps(fields).encode() + b"\n"


def serve(connection):
    try:
        with connection:
            connection.settimeout(1)
            if line := connection.makefile("rb").readline():
                connection.sendall(answer(line))
    except OSError:
        pass


folder = os.open(".", os.O_RDONLY)
if os.path.exists("data.json"):
    with open("data.json") as saved:
        store.data = json.load(saved)
threading.Thread(target=housekeeping, daemon=True).start()
with socket.create_server(("localhost", PORTS[number])) as listener:
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
