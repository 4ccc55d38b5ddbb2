"""Generated requests, frequent snapshots, and a restart of all servers. Kafka and the Redis server have their own."""

from __future__ import annotations

import pickle
import random

import hiredis
import pytest
from helpers.dialing import Dial, cluster_of, replayed_digest, settled, warmed_up
from helpers.redis_dialogues import replies
from helpers.zookeeper_frames import Caller
from kazoo.protocol import serialization as kazoo
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

pytestmark = pytest.mark.slow

VALUES = (b"", b"7", b"-0", b"1.5", b"null", b'"x"', b"\xff\x00\r\n", "é\U0010ffff".encode(), b"x" * 2_000)


def restart_all(run) -> None:
    run.session.do("restart n1 n2 n3")
    run.play_to(run.session.world.now + 2_000_000)


def must_repeat(run, service: str) -> None:
    world = run.session.world
    assert pickle.loads(pickle.dumps(world)).view("n1", service) == world.view("n1", service)
    assert (settled(run), replayed_digest(run)) == ({}, run.digest)


@pytest.mark.parametrize(
    ("store", "settings"),
    [("raft", {"snapshot_after": 3}), ("paxos", {"snapshot_after": 3}), ("ring", {}), ("primary_backup", {})],
)
def test_the_keys_of_redis_clients(store: str, settings: dict) -> None:
    run, chance = warmed_up(cluster_of(store, **settings)), random.Random(store)

    def ask(commands) -> list:
        dial = Dial(run.session, store)
        dial.send(b"".join(map(hiredis.pack_command, commands)))
        return replies(dial)

    def any_write() -> tuple:
        key, value = chance.choice(VALUES[:-1]), chance.choice(VALUES)
        return chance.choice((("SET", key, value), ("SETEX", key, 900, value), ("APPEND", key, value), ("DEL", key)))

    ask(any_write() for _ in range(30))
    reads = [(verb, key) for key in VALUES[:-1] for verb in ("GET", "PEXPIRETIME")]
    before = ask(reads)
    restart_all(run)
    assert ask(reads) == before
    assert sum(isinstance(reply, bytes) for reply in before) > 2
    must_repeat(run, store)


def test_the_znodes_of_zookeeper_clients() -> None:
    run, chance = warmed_up(cluster_of("keeper", snap_count=3, keep_transactions=1)), random.Random(1)
    caller, paths = Caller(run.session), [""]
    acls = ([], [make_digest_acl("a", "b", all=True)], [make_acl("ip", "10.0.0.0/8", read=True)])
    for step in range(30):
        path, value, acl = chance.choice(paths), chance.choice((*VALUES, None)), OPEN_ACL_UNSAFE + chance.choice(acls)
        if step % 3 and path:
            caller.call(chance.choice((kazoo.SetData(path, value, -1), kazoo.SetACL(path, acl, -1))))
        else:
            paths.append(caller.call(kazoo.Create(f"{path}/é{step}", value, acl, chance.choice((0, 2)))))

    def everything() -> list:
        reader = Caller(run.session)
        return [(reader.call(kazoo.GetData(path, None)), reader.call(kazoo.GetACL(path))) for path in paths[1:]]

    before = everything()
    restart_all(run)
    assert everything() == before
    assert not any(isinstance(reply, int) for pair in before for reply in pair)
    must_repeat(run, "keeper")
