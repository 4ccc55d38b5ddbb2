"""Small programs, each of which returns what it has seen. They use only the loopback and a temporary folder."""

# ruff: noqa: SIM115 - When Python closes a file is part of what is compared.
import asyncio
import errno
import fcntl
import gzip
import io
import logging
import logging.handlers
import mmap
import os
import pathlib
import queue
import select
import shelve
import shutil
import signal
import socket
import sqlite3
import stat
import struct
import sys
import tarfile
import tempfile
import threading
import time
import zipfile

PROBES, HOME = [], "127.0.0.1"


def probe(function):
    PROBES.append(function)
    return function


def tried(f, *a):
    try:
        return f(*a)
    except OSError as e:
        return errno.errorcode.get(e.errno) or type(e).__name__
    except Exception as e:
        return f"{type(e).__name__}: {e}"[:90]


def listener(backlog=5):
    s = socket.socket()
    s.bind((HOME, 0))
    s.listen(backlog)
    return s


def pair():
    with listener() as s:
        a = socket.create_connection(s.getsockname())
        return a, s.accept()[0]


def udp():
    s = socket.socket(type=socket.SOCK_DGRAM)
    s.bind((HOME, 0))
    return s


def in_threads(work):
    threads = [threading.Thread(target=work) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def behind(f, *a):
    out = []
    threading.Thread(target=lambda: out.append(tried(f, *a)), daemon=True).start()
    time.sleep(0.1)
    return out


@probe
def clock_moves():
    a = time.time()
    sum(range(100000))
    return time.time() > a


@probe
def distinct_stamps():
    return len({time.time_ns() for _ in range(20)}) > 10


@probe
def clock_moves_over_file_write():
    a = time.perf_counter()
    pathlib.Path("w").write_text("x" * 100000)
    return time.perf_counter() > a


@probe
def sleep_oversleeps():
    a = time.time()
    time.sleep(0.25)
    return time.time() - a > 0.25


@probe
def sleep_is_never_short():
    short = 0
    for _ in range(10):
        a = time.time()
        time.sleep(0.01)
        short += time.time() - a < 0.01
    return short


@probe
def cpu_time_in_sleep():
    a = time.process_time()
    time.sleep(0.2)
    return time.process_time() - a < 0.1


@probe
def sqlite_now():
    return abs(int(sqlite3.connect(":memory:").execute("select strftime('%s','now')").fetchone()[0]) - time.time()) < 5


@probe
def real_file_is_in_the_past():
    return os.path.getmtime(__file__) <= time.time()


@probe
def rebind_without_reuseaddr():
    s = listener()
    at = s.getsockname()
    a = socket.create_connection(at)
    b = s.accept()[0]
    b.close()
    a.close()
    s.close()
    return tried(socket.socket().bind, at)


@probe
def reuseport():
    a, b = socket.socket(), socket.socket()
    for s in a, b:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
    a.bind((HOME, 0))
    return tried(b.bind, a.getsockname())


@probe
def udp_reuseaddr():
    a, b = (socket.socket(type=socket.SOCK_DGRAM) for _ in "ab")
    for s in a, b:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    a.bind((HOME, 0))
    return tried(b.bind, a.getsockname())


@probe
def one_port_two_addresses():
    a = listener()
    return tried(socket.socket().bind, ("127.0.0.2", a.getsockname()[1]))


@probe
def backlog_fills():
    s = listener(1)
    return sum(
        isinstance(c, socket.socket) for c in [tried(socket.create_connection, s.getsockname(), 0.05) for _ in range(6)]
    )


@probe
def udp_refused():
    gone = udp()
    at = gone.getsockname()
    s = udp()
    gone.close()
    s.settimeout(0.1)
    s.connect(at)
    s.send(b"x")
    return tried(s.recv, 9)


@probe
def blocking_send_takes_all():
    a, b = pair()
    behind(lambda: [None for _ in iter(lambda: b.recv(1 << 16), b"")])
    return a.send(b"x" * 200000)


@probe
def unread_200kb_fits():
    a, _b = pair()
    a.settimeout(0.2)
    return tried(a.sendall, b"x" * 200000)


@probe
def rcvtimeo():
    a, _b = pair()
    a.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20000))
    return list(behind(a.recv, 1))


@probe
def close_under_accept():
    s = listener()
    out = behind(s.accept)
    s.close()
    time.sleep(0.1)
    return list(out)


@probe
def close_under_recv():
    a, _b = pair()
    out = behind(a.recv, 1)
    a.close()
    time.sleep(0.1)
    return list(out)


@probe
def shutdown_under_recv():
    a, _b = pair()
    out = behind(a.recv, 1)
    a.shutdown(socket.SHUT_RDWR)
    time.sleep(0.1)
    return list(out)


@probe
def reset_is_told_once():
    a, b = pair()
    a.send(b"x")
    time.sleep(0.02)
    b.close()
    time.sleep(0.02)
    return [tried(a.recv, 1), tried(a.recv, 1), tried(a.send, b"x")]


@probe
def peername_after_reset():
    a, b = pair()
    a.send(b"x")
    time.sleep(0.02)
    b.close()
    time.sleep(0.02)
    return tried(lambda: a.getpeername()[0])


@probe
def write_after_close():
    a, b = pair()
    b.close()
    return [(time.sleep(0.02), tried(a.send, b"x"))[1] for _ in range(3)]


@probe
def half_close():
    a, b = pair()
    a.shutdown(socket.SHUT_WR)
    b.send(b"y")
    return b.recv(1), a.recv(1)


@probe
def send_str():
    return str(tried(pair()[0].send, "x"))[:9]


@probe
def nonblocking_connect():
    s = listener()
    a = socket.socket()
    a.setblocking(False)
    return tried(a.connect, s.getsockname())


@probe
def edge_triggered():
    a, b = pair()
    e = select.epoll()
    e.register(a, select.EPOLLIN | select.EPOLLET)
    b.send(b"xy")
    first = len(e.poll(0.1))
    a.recv(1)
    return first, len(e.poll(0.05))


@probe
def rdhup():
    a, b = pair()
    p = select.poll()
    p.register(a, select.POLLRDHUP)
    b.close()
    return len(p.poll(50))


@probe
def fcntl_nonblock():
    a, _b = pair()
    fcntl.fcntl(a, fcntl.F_SETFL, os.O_NONBLOCK)
    return list(behind(a.recv, 1))


@probe
def stale_unix_socket():
    a = socket.socket(socket.AF_UNIX)
    a.bind("u.sock")
    a.close()
    return tried(socket.socket(socket.AF_UNIX).bind, "u.sock"), stat.S_ISSOCK(os.stat("u.sock").st_mode)


@probe
def descriptor_limit():
    import resource

    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (100, before[1]))
    out = tried(lambda: len([socket.socket() for _ in range(200)]))
    resource.setrlimit(resource.RLIMIT_NOFILE, before)
    return out


@probe
def flock_excludes():
    a, b = open("l", "w"), open("l", "w")
    fcntl.flock(a, fcntl.LOCK_EX)
    return tried(fcntl.flock, b, fcntl.LOCK_EX | fcntl.LOCK_NB)


@probe
def touch_moves_mtime():
    p = pathlib.Path("beat")
    p.touch()
    a = p.stat().st_mtime
    time.sleep(0.05)
    p.touch()
    return p.stat().st_mtime > a


@probe
def folder_mtime():
    os.mkdir("d")
    a = os.path.getmtime("d")
    time.sleep(0.05)
    open("d/x", "w").close()
    return os.path.getmtime("d") > a


@probe
def folders_differ():
    os.mkdir("e")
    os.mkdir("f")
    return os.path.samefile("e", "f")


@probe
def move_folder_into_folder():
    os.makedirs("batch")
    os.makedirs("done")
    open("batch/x", "w").close()
    shutil.move("batch", "done")
    return os.listdir("done")


@probe
def listdir_is_sorted():
    os.mkdir("g")
    [open(f"g/{i:03}", "w").close() for i in range(30)]
    return os.listdir("g") == sorted(os.listdir("g"))


@probe
def unclosed_file_is_flushed():
    open("n", "w").write("abc")
    return open("n").read()


@probe
def unlinked_stays_open():
    f = open("z", "w+")
    f.write("a")
    f.flush()
    os.remove("z")
    f.seek(0)
    return f.read()


@probe
def rotating_log():
    h = logging.handlers.RotatingFileHandler("r.log", maxBytes=50, backupCount=2)
    [h.emit(logging.makeLogRecord({"msg": "x" * 20})) for _ in range(9)]
    return sorted(n for n in os.listdir() if n.startswith("r.log"))


@probe
def watched_log():
    h = logging.handlers.WatchedFileHandler("v.log")
    os.rename("v.log", "v.1")
    h.emit(logging.makeLogRecord({"msg": "x"}))
    return open("v.log").read()


@probe
def timed_log():
    h = logging.handlers.TimedRotatingFileHandler("t.log", "S")
    time.sleep(1.1)
    h.emit(logging.makeLogRecord({"msg": "x"}))
    return sum(n.startswith("t.log") for n in os.listdir())


@probe
def queue_log():
    q = queue.Queue()
    reader = logging.handlers.QueueListener(q, logging.FileHandler("q.log"))
    reader.start()
    q.put(logging.makeLogRecord({"msg": "x"}))
    reader.stop()
    return open("q.log").read()


@probe
def shelf():
    with shelve.open("s") as s:
        s["a"] = 1
    with shelve.open("s") as s:
        return s["a"]


@probe
def archives():
    with gzip.open("a.gz", "wt") as f:
        f.write("x")
    with zipfile.ZipFile("a.zip", "w") as z:
        z.write("a.gz")
    with tarfile.open("a.tar", "w") as t:
        t.add("a.zip")
    return tarfile.open("a.tar").getnames()


@probe
def sqlite_locked():
    a, b = sqlite3.connect("k.db"), sqlite3.connect("k.db", timeout=0.1)
    a.execute("create table t(x)")
    a.execute("insert into t values(1)")
    return tried(lambda: bool(b.execute("insert into t values(2)")))


@probe
def sqlite_waits_for_thread():
    a = sqlite3.connect("m.db")
    a.execute("pragma journal_mode=wal")
    a.execute("create table t(x)")
    a.execute("insert into t values(1)")
    out = behind(lambda: bool(sqlite3.connect("m.db").execute("insert into t values(2)")))
    a.commit()
    time.sleep(0.3)
    return out


@probe
def mmap_view():
    pathlib.Path("mm").write_bytes(bytes(8))
    f = open("mm", "r+b")
    return struct.unpack_from("I", mmap.mmap(f.fileno(), 0))


@probe
def new_thread_runs_first():
    ran = 0
    for _ in range(20):
        out = []
        t = threading.Thread(target=out.append, args=(1,))
        t.start()
        ran += len(out)
        t.join()
    return ran > 0


@probe
def race_across_file_io():
    pathlib.Path("count").write_text("0")

    def work():
        for _ in range(300):
            n = int(pathlib.Path("count").read_text() or 0)
            pathlib.Path("count").write_text(str(n + 1))

    in_threads(work)
    return pathlib.Path("count").read_text() != "1200"


@probe
def alarm_interrupts():
    def ring(*a):
        raise KeyError

    signal.signal(signal.SIGALRM, ring)
    signal.setitimer(0, 0.05)
    return tried(time.sleep, 1)


@probe
def blocked_signal():
    got = []
    signal.signal(signal.SIGUSR1, lambda *a: got.append(1))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    signal.raise_signal(signal.SIGUSR1)
    return got


@probe
def handler_for_sigkill():
    return tried(signal.signal, signal.SIGKILL, print)


@probe
def sigwait_exists():
    return hasattr(signal, "sigwait")


@probe
def stdout_reconfigure():
    return sys.stdout.reconfigure(line_buffering=True)


@probe
def stdin_buffer():
    return hasattr(sys.stdin.buffer, "read1")


@probe
def executor_timeout():
    async def main():
        return await asyncio.wait_for(asyncio.to_thread(lambda: (sum(range(300000)) and time.sleep(0.05)) or "done"), 1)

    return asyncio.run(main())


@probe
def temporary_files():
    with tempfile.TemporaryFile() as plain, tempfile.SpooledTemporaryFile(1) as spooled:
        return [(file.write(b"abc"), file.seek(1), file.read()) for file in (plain, spooled)]


@probe
def async_sleep_is_never_short():
    async def main():
        loop, short = asyncio.get_running_loop(), 0
        for _ in range(5):
            began = max(time.monotonic() for _ in range(300))
            await asyncio.sleep(0.01)
            short += time.monotonic() - began < 0.01
        return short, len({loop.time() for _ in range(20)}) > 10

    return asyncio.run(main())


@probe
def waits_are_never_short():
    began = max(time.monotonic() for _ in range(300))
    threading.Event().wait(0.01)
    return time.monotonic() - began >= 0.01


@probe
def spinning_uses_processor_time():
    began = time.process_time()
    while time.process_time() < began + 0.02:
        pass


@probe
def closed_socket_still_delivers():
    a, b = pair()
    out = behind(a.recv, 1)
    a.close()
    b.send(b"x")
    ended = b.recv(1)
    time.sleep(0.1)
    return ended, out


@probe
def close_under_accept_with_timeout():
    s = listener()
    s.settimeout(0.5)
    out = behind(s.accept)
    s.close()
    time.sleep(0.8)
    return out


@probe
def signal_handler_closes_the_listener():
    door = listener()
    signal.signal(signal.SIGALRM, lambda *_: door.close())
    signal.setitimer(signal.ITIMER_REAL, 0.05)
    return tried(door.accept)


@probe
def shutdown_under_accept():
    s = listener()
    out = behind(s.accept)
    s.shutdown(socket.SHUT_RDWR)
    time.sleep(0.1)
    return out


@probe
def rebind_after_the_client_closed_first():
    a, b = pair()
    at = b.getsockname()
    a.close()
    b.recv(1)
    b.close()
    time.sleep(0.05)
    return tried(socket.socket().bind, at)


@probe
def rebind_with_reuseaddr():
    with socket.create_server((HOME, 0)) as s, socket.create_connection(at := s.getsockname()):
        s.accept()[0].close()
    return tried(lambda: socket.create_server(at).close())


@probe
def asyncio_replaces_a_stale_unix_socket():
    async def main():
        (await asyncio.start_unix_server(print, "stale.sock")).close()

    with socket.socket(socket.AF_UNIX) as old:
        old.bind("stale.sock")
    return asyncio.run(main())


@probe
def copies_keep_time_and_mode():
    pathlib.Path("old").touch()
    os.utime("old", (5, 7))
    os.chmod("old", 0o600)
    shutil.copy2("old", "copy")
    return os.path.getmtime("copy"), oct(os.stat("copy").st_mode), os.stat("copy").st_uid == os.getuid()


@probe
def renamed_folder_is_the_same():
    os.makedirs("before/inner")
    first = os.stat("before/inner")
    os.rename("before", "after")
    return os.path.samestat(first, os.stat("after/inner"))


@probe
def flock_protects_a_counter():
    pathlib.Path("locked").write_text("0")

    def work():
        for _ in range(50):
            with open("locked", "r+") as file:
                fcntl.flock(file, fcntl.LOCK_EX)
                number = int(file.read())
                file.seek(0)
                file.write(str(number + 1))

    in_threads(work)
    return pathlib.Path("locked").read_text()


@probe
def threads_share_an_open_file():
    with open("shared", "wb") as file:
        in_threads(lambda: [(file.write(b"line\n"), file.flush()) for _ in range(100)])
    return os.path.getsize("shared")


@probe
def threads_share_a_buffer_of_their_own():
    with io.BufferedWriter(io.FileIO("own", "w")) as file:
        in_threads(lambda: [(file.write(b"line\n"), file.flush()) for _ in range(100)])
    return os.path.getsize("own")


@probe
def sigwait_takes_a_pending_signal():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR2])
    signal.raise_signal(signal.SIGUSR2)
    return signal.sigwait([signal.SIGUSR2]).name


@probe
def two_listeners_cannot_share_a_port():
    with socket.create_server((HOME, 0)) as s:
        return tried(socket.create_server, s.getsockname())


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    for each in PROBES:
        print(each.__name__, repr(tried(each)), flush=True)
