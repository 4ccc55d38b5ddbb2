"""Nothing leaves the simulation in silence. The only real address here is a listener of the test's own."""

from __future__ import annotations

import socket
import sys
from pathlib import Path

import pytest
from helpers.programs import printed

from playground.io.errors import BadInput

ADVICE = ', which cannot be simulated; to test it in real time, use "playground serve"'


@pytest.fixture
def port():
    """That of a real listener, which nothing may have reached when the test ends."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


def refusal(server, **options):
    with pytest.raises(BadInput) as raised:
        printed(server, **options)
    return str(raised.value)


def test_the_loopback_is_not_the_real_one(port):
    assert printed(f"import socket\nprint(socket.socket().connect_ex(('127.0.0.1', {port})) == 0)") == ["False"]


def test_a_real_socket_ends_the_run(port):
    real = "next(each for each in object.__subclasses__() if repr(each) == \"<class '_socket.socket'>\")"
    found = refusal(f"\n{real}().connect(('127.0.0.1', {port}))")
    assert found == f"server.py on n1 uses a real socket (server.py, line 2){ADVICE}"


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux filters system calls")
def test_a_socket_in_c_ends_the_run(port):
    server = f"""
    import ctypes, struct
    c, address = ctypes.CDLL(None), struct.pack("=H", 2) + struct.pack("!H4B8x", {port}, 127, 0, 0, 1)
    c.connect(c.socket(2, 1, 0), address, len(address))
    """
    assert (
        refusal(server) == f"server.py on n1 opens a real socket or starts a process in C (server.py, line 4){ADVICE}"
    )


@pytest.mark.parametrize(
    ("code", "action"),
    [
        ("subprocess.run([sys.executable, '-c', 'open(\"mark\", \"w\")'])", "starts another process"),
        ("os.system('echo > mark')", "starts another process"),
        ("multiprocessing.Process(target=open, args=('mark', 'w')).start()", "starts another process"),
        ("sqlite3.connect('file:mark?vfs=unix', uri=True)", "lets SQLite write a real file"),
        ("_io.FileIO('mark', 'w')", "changes a real file"),
        ("ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_socket(socket.socket())", "gives a socket to OpenSSL for TLS"),
    ],
)
def test_a_program_cannot_catch_its_refusal(code, action):
    server = f"import _io, multiprocessing, os, socket, sqlite3, ssl, subprocess, sys\ntry: {code}\nexcept: pass"
    assert refusal(server) == f"server.py on n1 {action} (server.py, line 2){ADVICE}"
    assert not Path("mark").exists()


@pytest.mark.parametrize(
    ("name", "library"), [("uvloop", "uvloop"), ("confluent_kafka", "librdkafka"), ("zmq", "ZeroMQ")]
)
def test_a_library_with_its_own_io_is_missing_and_ends_a_program_that_needs_it(name, library):
    Path(f"{name}.py").write_text("print('this stand-in was imported')", encoding="utf-8")
    assert printed(f"try: import {name}\nexcept ImportError: print('without')") == ["without"]
    action = f"imports {name}, in which {library} does its own I/O"
    command = "run: playground serve broker --port 9092 --chaos leaders -- python server.py"
    advice = ADVICE.replace('use "playground serve"', command) if name == "confluent_kafka" else ADVICE
    assert refusal(f"\nimport {name}") == f"server.py on n1 {action} (server.py, line 2){advice}"


def test_such_an_import_is_not_lost_in_a_thread():
    Path("uvloop.py").touch()
    found = refusal("import threading\ndef work(): import uvloop\nthreading.Thread(target=work).start()")
    assert found.startswith("server.py on n1 imports uvloop, in which uvloop does its own I/O (server.py, line 2)")


@pytest.mark.slow
def test_a_trio_with_other_internals_is_refused_only_when_it_runs():
    # A hidden import, because the installed Trio would otherwise be loaded in advance.
    Path("trio.py").write_text("import types\n__version__ = '9.0'\nlowlevel = types.SimpleNamespace()", "utf-8")
    load = "library = __import__('tri' + 'o')\n"
    assert printed(f"{load}print(library.__version__)") == ["9.0"]
    assert "the playground does not support Trio 9.0 yet (install a version" in refusal(f"{load}library.run(print)")
