"""The same random requests for the keeper and for Debian's ZooKeeper, if that is installed."""

from __future__ import annotations

import random
import shutil
import socket
import subprocess
from pathlib import Path

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.protocol.states import ZnodeStat
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

from playground.serve.background import serving

pytestmark = [pytest.mark.long, pytest.mark.outside]

JAR = Path("/usr/share/java/zookeeper.jar")
SEEDS, STEPS = 6, 300
OWNER = make_digest_acl("u", "p", all=True)
ACLS = [
    *[OPEN_ACL_UNSAFE] * 8,
    OPEN_ACL_UNSAFE * 2,
    [OWNER],
    [OWNER, make_acl("world", "anyone", read=True)],
    [make_acl("auth", "", all=True)],
    [make_acl("ip", "127.0.0.0/8", all=True)],
    [make_acl("world", "me", all=True)],
    [make_acl("world", "anyone", admin=True, delete=True)],
]
READS = ("get", "exists", "get_children", "get_acls")
KINDS = (*READS, *["create"] * 3, *["delete"] * 2, "set", "set_acls", "multi", "multi")


@pytest.fixture(scope="module")
def real(tmp_path_factory):
    if not JAR.exists() or not shutil.which("java"):
        pytest.skip("ZooKeeper is not installed")
    folder = tmp_path_factory.mktemp("zookeeper")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    settings = f"dataDir={folder}\nclientPort={port}\nclientPortAddress=127.0.0.1\ntickTime=2000\n"
    (folder / "zoo.cfg").write_text(settings + "admin.enableServer=false\nforceSync=no\n")
    command = ["java", "-cp", JAR, "org.apache.zookeeper.server.ZooKeeperServerMain", folder / "zoo.cfg"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            yield f"127.0.0.1:{port}"
        finally:
            server.kill()


def comparable(value):
    """Without the times, zxids and session ids, in which two servers always differ."""
    if isinstance(value, ZnodeStat):
        versions = value.version, value.cversion, value.aversion
        is_unchanged = value.czxid == value.mzxid, value.czxid == value.pzxid
        return *versions, *is_unchanged, bool(value.ephemeralOwner), value.dataLength, value.numChildren
    if isinstance(value, Exception):
        return type(value).__name__
    if isinstance(value, list) and all(isinstance(each, str) for each in value):
        return sorted(value)
    return [comparable(each) for each in value] if type(value) in (list, tuple) else value


class Player:
    """Two clients, of which the second has a password, and the requests of one seed."""

    def __init__(self, hosts: str, seed: int) -> None:
        self.hosts, self.random, self.root = hosts, random.Random(seed), f"/s{seed}"
        self.clients = [self.connect(0), self.connect(1)]
        self.events: list[list[tuple[str, str]]] = [[], []]
        self.watchers = [lambda it, seen=seen: it.path and seen.append((it.type, it.path)) for seen in self.events]
        self.clients[0].create(self.root)

    def connect(self, number: int) -> KazooClient:
        client = KazooClient(self.hosts, timeout=30, auth_data=[("digest", "u:p")] if number else None)
        client.start(120)
        return client

    def arguments(self, kind: str) -> tuple:
        choice = self.random.choice
        path = self.root + "".join(f"/{choice('ab')}" for _ in range(choice([1, 1, 2, 2, 3])))
        data, version, acl = choice([b"", b"x", b"\xff" * 300]), choice([-1, -1, -1, 0, 1, 2, -2]), choice(ACLS)
        is_ephemeral, is_sequential = self.random.random() < 0.2, self.random.random() < 0.1
        rest = {"create": (data, acl, is_ephemeral, is_sequential), "set_acls": (acl, version)}
        rest |= dict.fromkeys(("set", "set_data"), (data, version)) | dict.fromkeys(("delete", "check"), (version,))
        return path, *rest.get(kind, ())

    def request(self, number: int, kind: str):
        client = self.clients[number]
        if kind == "reconnect":
            client.stop()
            client.close()
            self.clients[number] = self.connect(number)
            return None
        if kind == "multi":
            transaction = client.transaction()
            for each in self.random.choices(("create", "create", "delete", "set_data", "check"), k=3):
                getattr(transaction, each)(*self.arguments(each))
            return transaction.commit()
        is_watched = kind in READS[:3] and self.random.random() < 0.5
        return getattr(client, kind)(*self.arguments(kind), **{"watch": self.watchers[number]} if is_watched else {})

    def step(self):
        for each in self.clients:
            each.sync(self.root)
        number = self.random.randrange(2)
        kind = "reconnect" if self.random.random() < 0.01 else self.random.choice(KINDS)
        try:
            return number, kind, comparable(self.request(number, kind))
        except KazooException as error:
            return number, kind, comparable(error)

    def play(self) -> list:
        answers = [self.step() for _ in range(STEPS)]
        for each in self.clients:
            each.sync(self.root)
        for each in self.clients:
            each.handler.stop()  # It first calls the watchers that are due.
            each.handler.start()
        events = [list(each) for each in self.events]
        for each in self.clients:
            each.stop()
            each.close()
        return [*answers, events]


def test_random_requests_get_the_replies_of_a_real_server(real) -> None:
    with serving("keeper", nodes=1) as served:
        for seed in range(SEEDS):
            assert Player(served.hosts("keeper"), seed).play() == Player(real, seed).play(), f"seed {seed}"
        assert served.finish().verdict == "pass"
