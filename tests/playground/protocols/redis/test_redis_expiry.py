"""Keys that expire, in virtual time."""

from __future__ import annotations

import pytest
from helpers.dialing import cluster_of, replayed_digest, settled, warmed_up
from helpers.redis_dialogues import ask, replies, sent

from playground.model.sockets import SocketClock
from playground.runner.run import Run

OK = b"OK"
SECOND = 1_000_000


def wait(run: Run, seconds: float) -> None:
    run.play_to(run.session.world.now + int(seconds * SECOND))


def stored(run: Run, node: str, key: str):
    return run.session.system("raft").inspection.value(run.session.world, "raft", key, node)


DIALOGUES = {
    "set a 1 ex 100; ttl a; incr a; append a 0; ttl a; set a 2; ttl a": [OK, 100, 2, 2, 100, OK, -1],
    "setex a 100 x; set a y keepttl; ttl a; getset a z; ttl a": [OK, OK, 100, b"y", -1],
    "psetex a 9000 x; persist a; persist a; ttl a; persist b; pttl b": [OK, 1, 0, -1, 0, -2],
    "set a 1; expire a 50 xx; expire a 50 gt; expire a 50 lt; expire a 9 nx; expire a 70 gt": [OK, 0, 0, 1, 0, 1],
    "set a 1; expire a 0; exists a; expire a 9; set a 1 pxat 1; get a": [OK, 1, 0, 0, OK, None],
    "set a 1; getex a ex 30; getex a; ttl a; getex a persist; ttl a": [OK, b"1", b"1", 30, b"1", -1],
    "set a 1 exat 4000000000; pexpiretime a; pexpireat a 5000000499; expiretime a": [OK, 4 * 10**12, 1, 5_000_000],
    "set a 1 ex 0; set a 1 ex 1 px 1; set a 1 ex; set a 1 keepttl ex 1; setex a x 1; get a": [*["ERR"] * 5, None],
    "set a 1 px 9223372036854775807; expire a 9223372036854776; expire a 1 nx gt; expire a 1 x": ["ERR"] * 4,
    'set a "until 1ms\\xf4\\x8f\\xbd\\xbfx"; strlen a; ttl a': [OK, 14, -1],
}


@pytest.mark.parametrize("lines", DIALOGUES)
def test_deadlines_are_set_kept_and_removed_as_in_redis(lines: str) -> None:
    run = warmed_up(cluster_of("raft", nodes=1))
    assert ask(run, lines) == DIALOGUES[lines]
    assert settled(run) == {}


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["raft", "paxos", "ring", "primary_backup"])
def test_no_command_sees_an_expired_key_and_no_check_minds(kind: str) -> None:
    run = warmed_up(cluster_of(kind))
    assert ask(run, "; ".join(f"set {key} 1 px 900" for key in "abcd") + "; set e 1 ex 60; dbsize")[-1] == 5
    wait(run, 1)
    assert ask(run, "get a; ttl b; del c; keys *; set d 2 keepttl; ttl d", "n2") == [None, -2, 0, [b"e"], OK, -1]
    assert settled(run) == {}
    assert replayed_digest(run) == run.digest


def test_a_deadline_outlives_the_leader_and_no_servers_clock_matters() -> None:
    run = warmed_up(cluster_of("raft"))
    leader = run.session.leader("raft")
    one, other = (each for each in ("n1", "n2", "n3") if each != leader)
    assert ask(run, "set lock mine nx ex 5") == [OK]
    for command in (f"skew {one} +60s", f"skew {other} -60s", f"kill {leader}"):
        run.session.do(command)
    wait(run, 3)
    assert ask(run, "set lock yours nx; ttl lock", one) + ask(run, "ttl lock", other) == [None, 2, 2]
    run.session.do(f"restart {leader}")
    wait(run, 3)
    assert len({stored(run, each, "lock") for each in (leader, one, other)} - {None}) == 1
    assert ask(run, "get lock", leader) == [None]
    wait(run, 1)
    assert [stored(run, each, "lock") for each in (leader, one, other)] == [None] * 3
    assert settled(run) == {}


def test_a_key_that_was_seen_expired_stays_gone_when_the_clock_goes_back() -> None:
    run = warmed_up(cluster_of("raft"))
    ask(run, "set a 1 ex 5")
    run.session.do("skew app +10s")
    assert ask(run, "get a") == [None]
    run.session.do("skew app -1s")
    assert ask(run, "get a") == [None]
    assert settled(run) == {}


def test_one_of_many_takes_an_expired_lock_and_readers_do_not_delete_it_again() -> None:
    run = warmed_up(cluster_of("raft"))
    ask(run, "set lock old px 100")
    wait(run, 0.2)
    ports = ("n1", "n2", "n3") * 2
    dials = [(sent(run, "get lock", each), sent(run, f"set lock {each} nx ex 60", each)) for each in ports]
    run.session.fork()  # Plans that wait can be copied.
    winners = [port for port, (_, taker) in zip(ports, dials, strict=True) if replies(taker) == [OK]]
    assert [each.encode() for each in winners] == ask(run, "get lock")
    assert [b"old"] not in [replies(reader) for reader, _ in dials]
    assert settled(run) == {}


def test_a_read_that_cannot_delete_its_expired_key_says_try_again() -> None:
    run = warmed_up(cluster_of("raft", reads="local"))
    ask(run, "set a 1 px 500")
    wait(run, 1)
    leader = run.session.leader("raft")
    run.session.do(f"kill {' '.join(each for each in ('n1', 'n2', 'n3') if each != leader)}")
    assert ask(run, "get a", leader) == ["TRYAGAIN"]


def test_the_checks_catch_a_stale_deadline() -> None:
    run = warmed_up(cluster_of("raft", reads="local"))
    leader = run.session.leader("raft")
    follower = run.session.system("raft").inspection.in_role(run.session.world, "raft", "follower")[0]
    ask(run, "set a 1 ex 100")
    wait(run, 0.2)
    run.session.do(f"cut {leader} -> {follower}")
    assert ask(run, "persist a", leader) + ask(run, "ttl a", follower) == [1, 100]
    assert "linearizable" in settled(run)


def test_siblings_expire_one_by_one() -> None:
    run = warmed_up(cluster_of("ring"))
    assert ask(run, "set a mine ex 2; expire a 9; persist a") == [OK, "ERR", "ERR"]
    run.session.do("put a theirs")
    wait(run, 0.2)
    assert ask(run, "get a; ttl a") == ["SIBLINGS", -1]
    wait(run, 2)
    assert ask(run, "get a") == [b"theirs"]
    assert settled(run) == {}


def test_absolute_times_are_unix_times() -> None:
    run = warmed_up(cluster_of("raft"))
    run.session.feed("app", "raft", SocketClock(1_700_000_000_000))
    time, _, left = ask(run, "time; set a 1 exat 1700000012; ttl a")
    assert (time[0], left) == (b"1700000002", 10)
    assert replayed_digest(run) == run.digest
