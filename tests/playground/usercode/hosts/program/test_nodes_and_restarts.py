"""What the runtime of programs does across nodes, threads and restarts."""

import os
from pathlib import Path

import pytest
from helpers.platforms import needs_linux
from helpers.programs import played, printed, scenario

from playground.protocols.redis_server import server as redis_server
from playground.usercode.hosts.program import network
from playground.usercode.hosts.program.process import Refused


@pytest.fixture
def _unkind(monkeypatch):
    """What happens in some runs happens in all."""
    monkeypatch.setattr(network, "UNKIND_RUNS", 1)
    monkeypatch.setattr(network, "SPLIT_WRITES", 1)
    monkeypatch.setattr(redis_server, "SLOW_RESTARTS", 1)


def test_times_and_identities_of_files_survive_a_restart():
    server = """
    import os, time
    if not os.path.exists("old"):
        os.mkdir("old")
        time.sleep(2)
        open("new", "w").close()
    else:
        os.mkdir("other")
        print(round(os.path.getmtime("new") - os.path.getmtime("old")), os.path.samefile("old", "other"))
        os.rmdir("other")
    """
    steps = "at 5s restart n1\nat 6s restart n1\nwait 1s"
    assert printed(server, steps=steps) == ["2 False"] * 2


@pytest.mark.slow
def test_the_clocks_do_not_depend_on_the_libraries_that_were_imported_ahead():
    source = "import time\nprint(time.monotonic_ns(), time.process_time_ns())\n"
    assert printed(source) == printed(source + "if False:\n    import aiohttp, kazoo.client, redis, trio")


def test_a_run_does_not_depend_on_the_time_or_the_umask_of_a_checkout():
    digests = set()
    for changed_at, mode in (1_000, 0o644), (2_000, 0o664):
        Path("data").touch()
        os.utime("data", (changed_at, changed_at))
        os.chmod("data", mode)
        digests.add(played(scenario("import shutil; shutil.copy2('data', 'copy')"))[0].digest)
    assert len(digests) == 1


@pytest.mark.slow
@pytest.mark.parametrize(("at", "is_safe"), [("34s", False), ("36s", True)])
def test_the_kernel_writes_files_back_after_a_while(at, is_safe):
    server = """
    import pathlib, time
    files = [pathlib.Path(str(number)) for number in range(40)]
    if time.time() % 100 < 1:
        [file.write_text("data") for file in files]
    else:
        print(all(file.exists() and file.read_text() == "data" for file in files))
    """
    assert printed(server, steps=f"at {at} power-loss n1\nrestart n1\nwait 1s") == [str(is_safe)]


RACE = """import contextlib, threading
count, guard = 0, %s
def work():
    global count
    for _ in range(100):
        with guard:
            mine = count + 1
            %s
            count = mine
import socket
log, wire = open("log", "w"), socket.socketpair()
threads = [threading.Thread(target=work) for _ in range(2)]
[each.start() for each in threads], [each.join() for each in threads]
print(count)
"""


@pytest.mark.slow
@pytest.mark.parametrize("io", ["print('a', 'b')", "log.flush()", "open('x', 'w').close()", "wire[0].send(b'x')"])
def test_threads_switch_at_io_and_the_log_names_the_lines(io):
    racy = RACE % ("contextlib.nullcontext()", io)
    *notes, count, _ = (text for _, text in played(scenario(racy))[1])
    assert int(count) < 200
    assert {text.partition(":")[0] for text in notes} - {"a b"} == {"thread switch between lines 8 and 9 of server.py"}
    assert printed(RACE % ("threading.Lock()", io))[-1] == "200"


@pytest.mark.slow
def test_a_busy_loop_with_io_lets_time_pass_cheaply_and_runs_at_full_speed_after_a_wait():
    server = """
    import socket, threading, time
    threading.Thread(target=time.sleep, args=(99,), daemon=True).start()
    near, far = socket.socketpair()
    def rounds(seconds):
        count, end = 0, time.monotonic() + seconds
        while time.monotonic() < end:
            near.send(b"x"), far.recv(1)
            count += 1
        return count
    print(rounds(0.1))
    rounds(0.4)
    print(rounds(0.5))
    time.sleep(0.1)
    print(rounds(0.1))
    """
    early, late, after_a_wait = map(int, printed(server, steps="wait 2s"))
    assert late < early / 10
    assert after_a_wait > early / 2


@pytest.mark.slow
@pytest.mark.usefixtures("_unkind")
@pytest.mark.parametrize(
    ("reuses", "client_stays", "fault", "is_refused"),
    [
        (0, 99, "kill n1", True),
        (0, 99, "kill n1\nwait 61s", False),
        (0, 99, "power-loss n1", False),
        (0, 0, "kill n1", False),
        (1, 99, "kill n1", False),
    ],
)
def test_a_port_stays_in_use_at_the_end_that_has_closed_first(reuses, client_stays, fault, is_refused):
    server = f"""
    import socket
    door = socket.socket()
    door.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, {reuses})
    door.bind(("", 7))
    door.listen()
    while True:
        door.accept()[0].recv(1)
    """
    client = f"import socket, time\nwith socket.create_connection(('n1', 7)): time.sleep({client_stays})"
    output = "\n".join(printed(server, client, f"at 1s {fault}\nrestart n1\nwait 1s"))
    assert ("OSError" in output) == ("set SO_REUSEADDR" in output) == is_refused


@pytest.mark.slow
@pytest.mark.usefixtures("_unkind")
@pytest.mark.parametrize(("read", "is_cut"), [("recv(99)", True), ("makefile('rb').readline()", False)])
def test_two_writes_can_arrive_apart(read, is_cut):
    server = f"""
    import socket
    door = socket.create_server(("", 7))
    while True:
        print(len(door.accept()[0].{read}))
    """
    client = """
    import socket
    for _ in range(20):
        with socket.create_connection(("n1", 7)) as stream:
            stream.send(b"ab"), stream.send(b"c\\n")
    """
    lines = printed(server, client)
    assert ("2" in lines) == any("one recv may return part" in line for line in lines) == is_cut


@pytest.mark.slow
@pytest.mark.usefixtures("_unkind")
@pytest.mark.parametrize("copes", [True, False])
def test_redis_answers_loading_after_a_restart(copes):
    client = f"""
    import redis, time
    server = redis.Redis(retry=None, socket_timeout=0.1)
    while True:
        try:
            print(server.rpush("jobs", "x") and "pushed")
        except redis.RedisError as error:
            print(type(error).__name__)
            assert {copes} or type(error) is not redis.BusyLoadingError
        time.sleep(0.02)
    """
    lines = printed("", client, "at 200ms restart n1\nwait 2s", services='"redis_server", "program"')
    assert "BusyLoadingError" in lines
    assert (lines[-1] == "pushed") == copes
    assert any("retry the command" in line for line in lines) != copes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "client", "address"),
    [
        ("raft", "import redis; redis.Redis('cache.invalid', 7000).ping()", "cache.invalid:7000"),
        ("raft", "import redis.asyncio as r; asyncio.run(r.Redis(port=16379).ping())", "localhost:16379"),
        ("keeper", "from kazoo.client import KazooClient; KazooClient('zookeeper:32181').start()", "zookeeper:32181"),
        (
            "broker",
            "import aiokafka\nasync def main():\n"
            " async with aiokafka.AIOKafkaProducer(bootstrap_servers='k.invalid:1'): 0\n"
            "asyncio.run(main())",
            "k.invalid:1",
        ),
        ("broker", "import socket; socket.create_connection(('k.invalid', 9092))", "k.invalid:9092"),
    ],
)
def test_an_address_of_the_application_leads_to_the_simulated_system(system, client, address):
    source = f"import asyncio\n{client}\nprint('connected')"
    lines = printed("", source, "wait 3s", "start = '1500ms'", f'"{system}", "program"', nodes=3)
    assert lines == [f"nothing listens at {address}, so it leads to {system}", "connected"]


def test_other_connections_are_not_redirected():
    client = """
    import socket
    for host in "localhost", "api.invalid":
        try:
            socket.create_connection((host, 8080))
        except OSError as error:
            print(type(error).__name__)
    """
    assert printed("", client, "wait 1s", services='"raft", "program"') == ["ConnectionRefusedError", "gaierror"]


@pytest.mark.slow
@needs_linux
@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("import os; os.eventfd(0)", "uses os.eventfd"),
        ("from os import sendfile", "uses os.sendfile"),
        ("import socket; socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)", "opens a socket that"),
        ("import mmap; f = open('m', 'w+b'); f.truncate(8); memoryview(mmap.mmap(f.fileno(), 0))", "as a buffer"),
        ("import confluent_kafka", "playground serve broker --port 9092 --chaos leaders -- python server.py$"),
        ("import threading, time\nthreading.Timer(1, int).start()\nwhile True: x = 1", r"line 3.*add time.sleep"),
    ],
)
def test_a_gap_of_the_simulation_is_refused_by_name(source, words):
    with pytest.raises(Refused, match=words):
        printed(source, settings="compute_limit = '500ms'")


@needs_linux
def test_a_program_cannot_rename_the_real_computer():
    name = Path("/proc/sys/kernel/hostname").read_text().strip()  # If the guard were gone, nothing would change.
    assert "PermissionError" in printed(f"import socket; socket.sethostname({name!r})")[-1]
