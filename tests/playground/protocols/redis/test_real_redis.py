"""The same commands for the playground and for a real redis-server, if Redis 7.0 is installed."""

from __future__ import annotations

import random
import shutil
import subprocess
import time
from collections.abc import Iterator

import hiredis
import pytest
import redis
from helpers.dialing import Dial, cluster_of, settled, warmed_up

from playground.model.sockets import SocketClock

pytestmark = [pytest.mark.long, pytest.mark.outside]

KEYS = ["a", "b"] * 6 + ["", "a!b", "axb", "k[", "a-", "\\", "]", "^"]
VALUES = ["1", "-1", "hello", "", str(2**63 - 1), str(-(2**63))]
TIMES = ["900000000", "4000000000000", "0", "-1", "x", "01", str(2**63 - 1), str(-(2**63))]
"""No key expires while the test runs, in whichever unit."""


@pytest.fixture
def real(tmp_path_factory) -> Iterator[redis.UnixDomainSocketConnection]:
    if not shutil.which("redis-server") or b"v=7.0." not in subprocess.check_output(["redis-server", "--version"]):
        pytest.skip("Redis 7.0 is not installed")
    folder = tmp_path_factory.mktemp("r")
    options = ["--port", "0", "--unixsocket", str(folder / "s"), "--save", "", "--dir", str(folder)]
    with subprocess.Popen(["redis-server", *options], stdout=subprocess.DEVNULL) as server:
        try:
            connection = redis.UnixDomainSocketConnection(str(folder / "s"), socket_timeout=120, protocol=2)
            while not (folder / "s").exists() and server.poll() is None:
                time.sleep(0.05)
            yield connection
            connection.disconnect()
        finally:
            server.terminate()


def any_command(rng: random.Random) -> list[str]:
    key, value, when = rng.choice(KEYS), rng.choice(VALUES), rng.choice(TIMES)
    options = [
        ["NX"],
        ["xx"],
        ["GET"],
        ["KEEPTTL"],
        ["PERSIST"],
        *([each, when] for each in ("EX", "PX", "EXAT", "PXAT")),
    ]
    some = [word for each in rng.choices(options, k=rng.randrange(3)) for word in each]
    conditions = rng.choices(["NX", "XX", "GT", "LT", "x"], k=rng.randrange(3))
    return rng.choice([
        ["SET", key, value, *some],
        ["GETEX", key, *some],
        [rng.choice(["SETEX", "PSETEX"]), key, when, value],
        [rng.choice(["EXPIREAT", "PEXPIREAT"]), key, when, *conditions],
        [rng.choice(["EXPIRE", "PEXPIRE"]), key, when],
        [rng.choice(["GET", "PERSIST", "STRLEN", "TYPE", "INCR", "GETDEL", "DEL", "TOUCH", "FLUSHDB"]), key],
        [rng.choice(["APPEND", "GETSET", "SETNX", "INCRBY", "DECRBY", "MSET", "MGET", "EXISTS"]), key, value],
        ["GETRANGE", key, str(rng.randint(-7, 7)), str(rng.randint(-7, 7))],
        ["KEYS", "".join(rng.choices("abx!*?[[]]^-\\k*", k=rng.randrange(7)))],
    ])  # fmt: skip


def test_random_commands_get_the_replies_of_a_real_server(real) -> None:
    run, rng = warmed_up(cluster_of("raft", nodes=1)), random.Random(1)
    run.session.feed("app", "raft", SocketClock(int(time.time() * 1_000)))
    dial, reader = Dial(run.session, "raft"), hiredis.Reader(replyError=lambda text: text.removeprefix("ERR "))
    for _ in range(3_000):
        command = any_command(rng)
        dial.send(hiredis.pack_command(tuple(command)))
        reader.feed(dial.read())
        real.send_packed_command([hiredis.pack_command(tuple(command))])
        ours = reader.gets()
        try:
            theirs = real.read_response()
        except redis.ResponseError as error:
            theirs = str(error)
        if command[0] == "KEYS":
            ours, theirs = sorted(ours), sorted(theirs)
        assert ours == theirs, command
    assert settled(run) == {}
