"""Stops a program before it reaches the real network, another process or a real file that it could change."""

from __future__ import annotations

import _socket
import _thread
import ctypes
import ctypes.util
import errno
import faulthandler
import os
import platform
import re
import signal
import ssl
import subprocess
import sys
import time
import traceback
from _socket import AF_INET, AF_INET6
from collections.abc import Sequence
from contextlib import suppress
from multiprocessing.process import BaseProcess
from types import ModuleType
from typing import Any, NoReturn

from playground.io import sandbox
from playground.io.sandbox import CHANGING, FILE_EVENTS, HARMLESS_DATABASE, PROCESS_EVENTS
from playground.usercode.hosts.program.calls import Imported, Launch
from playground.usercode.hosts.program.runtime import sqlite
from playground.usercode.hosts.program.runtime.ending import NotSimulated, refuse
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import after_import, failure, replace

PROCESS = "starts another process"
REMEDIES = {
    "celery": 'add "--pool solo" or "--pool threads" to the worker',
    "rq": 'use rq.SimpleWorker, as in "rq worker --worker-class rq.SimpleWorker", without its scheduler',
    "huey": 'add "--worker-type thread" to the consumer',
    "dramatiq": "start a dramatiq.Worker in a script of your own",
    "taskiq": "await taskiq.api.run_receiver_task(broker) in a script of your own",
    "saq": 'leave out "--workers"',
    "uvicorn": "leave out --workers and --reload",
    "hypercorn": 'add "--workers 0"',
    "gunicorn": "run the application with uvicorn, or with its framework's own server",
    "django": 'add "--noreload"',
    "apscheduler": "use its ThreadPoolExecutor",
    "concurrent": "use a ThreadPoolExecutor",
}
"""By the package whose code starts a process: the option with which it does not."""


def refuse_process() -> NoReturn:
    """End the run. The remedy is that of the innermost library, unless the program's own code is further in."""
    frames = (frame for frame, _ in traceback.walk_stack(sys._getframe()))
    packages = (str(frame.f_globals.get("__name__")).partition(".")[0] for frame in frames)
    passed = ("playground", "billiard", "multiprocessing", "subprocess", "os")
    caller = next((package for package in packages if package not in passed), "")
    refuse(PROCESS, remedy=REMEDIES.get(caller, ""), needs_another_process=True)


if sys.platform == "linux":
    import resource

WITH_OWN_IO = {
    "uvloop": "uvloop", "winloop": "winloop", "confluent_kafka": "librdkafka", "grpc_tools": "protoc", "zmq": "ZeroMQ",
    "gevent": "gevent", "eventlet": "eventlet", "pycares": "c-ares", "pycurl": "libcurl", "curl_cffi": "libcurl",
    "psycopg2": "libpq", "psycopg": "libpq", "MySQLdb": "MySQL's client", "pyodbc": "ODBC", "pylibmc": "libmemcached",
    "pulsar": "Pulsar's client", "granian": "Granian", "lmdb": "LMDB", "plyvel": "LevelDB", "rocksdb": "RocksDB",
    "rocksdict": "RocksDB", "duckdb": "DuckDB", "apsw": "SQLite", "_gdbm": "gdbm", "_dbm": "ndbm",
}  # fmt: skip
"""By module: the library in it whose sockets, event loop or files are beyond Python's reach."""

EVENTS = {
    **dict.fromkeys(PROCESS_EVENTS, PROCESS),
    **dict.fromkeys(("socket.__new__", "socket.connect", "socket.bind", "socket.sendto"), "uses a real socket"),
    **dict.fromkeys(("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"), "asks a real name server"),
    **dict.fromkeys(("os.kill", "os.killpg"), "sends a real signal"),
    "syslog.syslog": "writes to the real system log",
}
"""By audit event (PEP 578): what it means. These are reached only by code that has got past the stand-ins."""
OWN_FILE_SYSTEM = re.compile(r"^file:.*[?&]vfs=(?!memdb)")


class Gate:
    """The first finder of modules."""

    clients: tuple[str, ...] = ()

    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> None:
        if name in WITH_OWN_IO:
            raise NotSimulated(name, WITH_OWN_IO[name])
        if name in Gate.clients:
            SCHEDULER.calls.append(Imported(name))


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    if event in EVENTS:
        _refuse_event(event)


def _refuse_event(event: str) -> None:
    if EVENTS[event] == PROCESS:
        refuse_process()
    refuse(EVENTS[event])


def _audit_with_files(event: str, arguments: tuple[Any, ...]) -> None:
    if event in EVENTS:
        _refuse_event(event)
    elif event in FILE_EVENTS or (event == "open" and arguments[2] & CHANGING and not isinstance(arguments[0], int)):
        refuse("changes a real file")
    elif event == "sqlite3.connect":
        name = os.fsdecode(arguments[0])
        if (not sqlite.take_over() or OWN_FILE_SYSTEM.search(name)) and not HARMLESS_DATABASE.search(name):
            refuse("lets SQLite write a real file")


def _find_library(name: str) -> str | None:
    """The real function asks other programs. Trio calls it when it is imported."""
    for file in (f"lib{name}.so", *(f"lib{name}.so.{version}" for version in range(12))):
        with suppress(OSError):
            ctypes.CDLL(file)
            return file
    return None


def _not_permitted(*arguments: object) -> NoReturn:
    raise failure(errno.EPERM)


def _without_reloader(reloader: ModuleType) -> None:
    """Flask's `debug=True` starts a process only to notice changes of the source, which a run does not have."""
    vars(reloader)["run_with_reloader"] = lambda serve, *arguments, **options: serve()


def install() -> None:
    for owner, name in (_socket, "sethostname"), (time, "clock_settime"), (time, "clock_settime_ns"):
        replace(owner, name, _not_permitted)  # As root, these would change the real computer.
    sys.meta_path.insert(0, Gate)
    after_import("werkzeug._reloader", _without_reloader)
    replace(subprocess.Popen, "__init__", lambda *arguments, **options: refuse_process())
    replace(BaseProcess, "start", lambda process: refuse_process())
    replace(subprocess.Popen, "__del__", lambda self: None)
    replace(sys.modules.get("_posixsubprocess"), "fork_exec", lambda *arguments: refuse_process())
    replace(_thread, "start_joinable_thread", lambda *arguments, **options: refuse("starts a thread past `threading`"))
    replace(ssl.SSLContext, "wrap_socket", lambda *arguments, **options: refuse("gives a socket to OpenSSL for TLS"))
    if sys.platform == "linux":
        replace(ctypes.util, "find_library", _find_library)
    # These would start `uname` and `file`.
    replace(vars(platform)["_Processor"], "get", staticmethod(platform.machine))
    replace(platform, "_syscmd_file", lambda *arguments: "")


def begin(launch: Launch) -> None:
    """The warm parent must be able to fork, so only a program's own process gets the audit hook."""
    sys.dont_write_bytecode = True
    Gate.clients = launch.clients
    _trap_system_calls()
    sys.addaudithook(_audit if launch.is_for_trio else _audit_with_files)


def _trap_system_calls() -> None:
    """Let Linux end the process when any code in C opens a socket for the Internet or starts a program.

    The stack of the thread is printed first. The C library tries local sockets to look up users, so those only fail.
    """

    def rules(column: int) -> list[sandbox.Instruction]:
        trap = sandbox.TRAP
        if_equal = sandbox.IF_EQUAL
        starting = [sandbox.CALLS[each][column] for each in ("execve", "execveat")]
        return [
            *(each for number in starting for each in ((if_equal, 0, 1, number), trap)),
            (if_equal, 0, 6, sandbox.CALLS["socket"][column]),
            (sandbox.LOAD, 0, 0, 16),  # The first argument, which is the family.
            *((if_equal, 0, 1, AF_INET), trap, (if_equal, 0, 1, AF_INET6), trap),
            sandbox.REFUSE,
        ]

    if sys.platform == "linux":
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        faulthandler.register(signal.SIGSYS, 2, all_threads=False, chain=True)
        sandbox.filter_system_calls(rules)
