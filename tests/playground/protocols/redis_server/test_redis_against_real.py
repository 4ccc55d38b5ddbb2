"""The same seeded commands for redis_server and for a real Redis, if one is installed."""

from __future__ import annotations

import random
import shutil
import socket
import subprocess
import time
from contextlib import ExitStack

import hiredis
import pytest
from helpers.redis_commands import COMPARED, any_command, patterns
from helpers.whole_redis import NOTHING, Cluster

from playground.protocols.redis_server import served

pytestmark = [pytest.mark.long, pytest.mark.outside]

UNORDERED = ("SMEMBERS", "SINTER")
KEYS = ("s1", "s2", "l1", "l2", "e1", "e2", "h1", "z1", "z2", "log")


def comparable(name, reply):
    """Errors count by their code. Redis promises no order for a set, also inside a transaction."""
    if isinstance(reply, str):
        return reply.split()[0]
    if isinstance(reply, list | set):
        items = [comparable("", item) for item in reply]
        return sorted(items) if name in UNORDERED else items
    return reply


class RealClient:
    """As `helpers.whole_redis.Client`."""

    def __init__(self, wire):
        self._wire, self._reader = wire, hiredis.Reader(notEnoughData=NOTHING, replyError=lambda text: f"-{text}")

    def reply(self):
        while (reply := self._reader.gets()) is NOTHING:
            self._reader.feed(self._wire.recv(1 << 16))
        return reply

    def __call__(self, *words):
        self._wire.sendall(hiredis.pack_command(words))
        return self.reply()


@pytest.fixture
def connect(tmp_path):
    if not shutil.which("redis-server") or b"v=7." not in subprocess.check_output(["redis-server", "--version"]):
        pytest.skip("Redis 7 is not installed")
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = free.getsockname()
    log = tmp_path / "log"
    options = f"--bind {address[0]} --port {address[1]} --hz 500".split()
    command = ["redis-server", *options, "--save", "", "--dir", str(tmp_path), "--logfile", str(log)]
    with subprocess.Popen(command) as server, ExitStack() as stack:
        stack.callback(server.terminate)
        while not (log.exists() and "Ready to accept" in log.read_text()):
            assert server.poll() is None, "redis-server has not started"
            time.sleep(0.05)
        yield lambda: RealClient(stack.enter_context(socket.create_connection(address, timeout=20)))


class Side:
    """A client, and a subscriber to the keyspace events of its server."""

    def __init__(self, connect, protocol, flags):
        self.client, self._listener = connect(), connect()
        self.client("HELLO", protocol), self.client("CONFIG", "SET", "notify-keyspace-events", flags)
        self._listener("PSUBSCRIBE", "__key*")

    def run(self, words):
        """The reply, and the events."""
        reply, events = comparable(words[0], self.client(*words)), []
        heard = self._listener("PING", "over")
        while heard[0] != b"pong":
            events.append(heard[2:])
            heard = self._listener.reply()
        return reply, events

    def clear(self):
        self.run(["DISCARD"]), self.run(["UNWATCH"]), self.run(["FLUSHALL"])


@pytest.mark.parametrize(("protocol", "flags"), [("2", "EAn"), ("3", "Kglzt")])
def test_replies_and_events_are_those_of_a_real_redis_also_after_restarts(connect, protocol, flags):
    """Only ours restarts, so its append-only file must bring back all that the real one still has."""
    cluster, rng, differences, choices = Cluster(), random.Random(protocol), {}, patterns(COMPARED)
    real = Side(connect, protocol, flags)
    for _ in range(10):
        ours, is_queueing = Side(cluster.connect, protocol, flags), False
        for _ in range(1_000):
            words = any_command(rng, choices)
            if is_queueing and words[0] in UNORDERED:
                continue
            if words[0] in ("XREADGROUP", "XCLAIM", "XAUTOCLAIM"):
                # Redis 7.0 creates no consumer for a command that finds nothing. We imitate 7.4, which does.
                for side in (real, ours):
                    side.run(["XGROUP", "CREATECONSUMER", "log", "g", words[3]])
            expected, found = real.run(words), ours.run(words)
            is_queueing = words[0] == "MULTI" or (is_queueing and words[0] not in ("EXEC", "DISCARD"))
            if found != expected:
                differences.setdefault(" ".join(words[: 1 + (words[0] == "EVAL")]), (words, expected, found))
                real.clear(), ours.clear()
                is_queueing = False
        real.run(["DISCARD"]), real.run(["UNWATCH"])
        cluster.do("restart n1")
    assert not differences, "\n".join(map(str, differences.values()))
    assert not cluster.checker.violations


def test_a_watch_notices_the_commands_that_a_real_one_notices(connect):
    rng, differences, sides = random.Random(1), {}, [Side(each, "2", "") for each in (connect, Cluster().connect)]
    choices = [pattern for pattern in patterns(COMPARED) if pattern[0] not in ("MULTI", "WATCH")]
    for _ in range(2_500):
        words, outcomes = any_command(rng, choices), []
        for side in sides:
            side.client("WATCH", *KEYS), side.client(*words), side.client("MULTI")
            outcomes.append(side.client("EXEC"))
        if outcomes[0] != outcomes[1]:
            differences.setdefault(words[0], (words, *outcomes))
            for side in sides:
                side.clear()
    assert not differences, "\n".join(map(str, differences.values()))


def test_the_settings_have_the_defaults_of_a_real_redis_and_read_back_as_there(connect):
    """The real server was started with another `hz`, and without an append-only file."""
    real, ours = connect(), Cluster().connect()
    names = [name for name in (*served.SETTABLE, *served.FIXED) if name not in ("hz", "appendonly")]
    assert [ours("CONFIG", "GET", name) for name in names] == [real("CONFIG", "GET", name) for name in names]
    for flags in ("KEA", "Ex", "gE$lK", "nE$", "Eg$lshzxetd", "Eq", ""):
        replies = [
            (comparable("", side("CONFIG", "SET", "notify-keyspace-events", flags)), side("CONFIG", "GET", "notify-*"))
            for side in (real, ours)
        ]
        assert replies[0] == replies[1]
