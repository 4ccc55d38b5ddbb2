"""Whatever one client sends, nothing raises, no check fails, and the client beside it is served."""

from __future__ import annotations

import struct
from collections.abc import Iterator

import hiredis
import pytest
from helpers.dialing import Dial, cluster_of, settled, warmed_up
from helpers.tiers import cases
from helpers.zookeeper_frames import Caller, asking, create, hello
from hypothesis import given, settings
from hypothesis import strategies as st
from kazoo.protocol import serialization as kazoo
from kazoo.security import make_acl

from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.facts import OWN_COMMANDS
from playground.protocols.zookeeper.protocol import Op
from playground.serve.gateway import framed

KAZOO = hello(timeout_ms=400) + b"".join(map(asking, (
    kazoo.Auth(0, "digest", "a:b"),
    kazoo.Transaction([create("/a", b"x", 1), kazoo.CheckVersion("/a", 0)]),
    kazoo.GetChildren2("/a", print),
    kazoo.SetACL("/a", [make_acl("ip", "127.0.0.1", all=True)], -1),
    kazoo.Close,
)))  # fmt: skip
REDIS_PY = b"".join(map(hiredis.pack_command, (
    ("HELLO", 3), ("CLIENT", "SETINFO", "LIB-NAME", "redis-py"), ("SET", "a", 1, "NX"), ("SCAN", 0, "MATCH", "[a]*"),
)))  # fmt: skip

PATH, ONE, END = framed(b"/zookeeper"), struct.pack(">i", 1), struct.pack(">i?i", -1, True, -1)
JAVA = hello(timeout_ms=400) + b"".join(framed(struct.pack(">ii", 1, code) + body) for code, body in (
    (Op.MULTI_READ, struct.pack(">i?i", Op.GET_DATA, False, -1) + PATH + b"\1" + END),
    (Op.CHECK_WATCHES, PATH + ONE), (Op.REMOVE_WATCHES, PATH + ONE), (Op.GET_EPHEMERALS, PATH),
    (Op.GET_ALL_CHILDREN_NUMBER, PATH), (Op.WHO_AM_I, b""),
))  # fmt: skip
EXPIRY = b"set a 1 px 1 get\r\nexpire a 9 gt\r\ngetex a pxat 1\r\nconfig get [m-s]*\r\n"
HANDSHAKES = {
    "kazoo": ("keeper", KAZOO),
    "java": ("keeper", JAVA),
    "redis-py": ("raft", REDIS_PY),
    "expiry": ("raft", EXPIRY),
}


def survives(kind: str, attacks: list[bytes]) -> None:
    of_keeper = {"max_session_timeout": 10**9, "system_znodes": True}
    run = warmed_up(cluster_of(kind, nodes=1, **(of_keeper if kind == "keeper" else {})))
    bystander = Caller(run.session, timeout_ms=10**6) if kind == "keeper" else Dial(run.session, kind)
    for attack in attacks:
        hostile = Dial(run.session, kind)
        hostile.send(attack)
        hostile.read_all()
        assert hostile.hung_up is not None
    if kind == "keeper":
        assert bystander.call(create("/bystander")) == "/bystander"
    else:
        bystander.send(b"set bystander 1\r\nget bystander\r\n")
        assert bystander.read_all() == b"+OK\r\n$1\r\n1\r\n"
    assert settled(run) == {}


@pytest.mark.parametrize("client", cases(slow=["expiry", "kazoo", "java", "redis-py"]))
def test_any_request_of_a_pipeline_may_meet_any_fault(client: str) -> None:
    kind, requests = HANDSHAKES[client]
    run = warmed_up(cluster_of(kind, nodes=1))
    words = run.session.system(kind).load_adapter().vocabulary
    for request in ("any", *words.requests):
        for fault in (f"fail-next % {min(words.errors)}", "reset-next %", "cut-next %", "delay-next % 10ms"):
            run.session.do(f"""{kind}: {fault.replace("%", f'"{request}"')} 2""")
            talk = Dial(run.session, kind)
            talk.send(requests)
            talk.read_all()
            assert talk.hung_up is not None
            run.session.do(f"{kind}: heal-wire")
    assert settled(run) == {}


def damaged(data: bytes, first: int) -> Iterator[bytes]:
    """Cut or changed at every third byte, which hits each number and each length of ZooKeeper's frames."""
    for place in range(first, len(data), 3):
        yield data[:place]
        for other in (0xFF, data[place] ^ 1):
            yield data[:place] + bytes([other]) + data[place + 1 :]


@pytest.mark.parametrize("first", cases(slow=[0], long=[1, 2]))
@pytest.mark.parametrize(("kind", "handshake"), HANDSHAKES.values(), ids=HANDSHAKES.keys())
def test_a_handshake_may_be_cut_or_changed_anywhere(kind: str, handshake: bytes, first: int) -> None:
    survives(kind, list(damaged(handshake, first)))


numbers = st.sampled_from([-1, 0, 1, 2, 3, 5, 31, 2**31 - 1, -(2**31)]).map(struct.Struct(">i").pack)
texts = (st.sampled_from([b"/a", b"/a/", b"/a/b", b"a", b"world", b"anyone", b"/\xff"]) | st.binary()).map(framed)
fields = st.lists(numbers | texts | st.binary(max_size=2), max_size=6).map(b"".join)
frames = st.builds(
    lambda code, path, rest: framed(struct.pack(">ii", 1, code) + path + rest + bytes(24)),
    st.sampled_from(Op),
    texts | st.just(b""),
    fields,
)


@pytest.mark.slow
@settings(max_examples=40)
@given(st.lists(frames | st.binary(), max_size=8), st.binary())
def test_any_frames_of_a_session_are_survived(parts: list[bytes], noise: bytes) -> None:
    survives("keeper", [hello() + b"".join(parts), noise, framed(noise)])


words = st.sampled_from([
    b"a", b"0", b"-1", b"9" * 19, b"NX", b"GET", b"MATCH", b"COUNT", b"[z-a", b"SETNAME", b"EX", b"PXAT", b"GT",
    b"KEEPTTL", b"AUTH", b"1",
])  # fmt: skip
verbs = st.sampled_from([*COMMANDS, *OWN_COMMANDS])
commands = st.builds(
    lambda verb, rest: hiredis.pack_command((verb, *rest)), verbs, st.lists(words | st.binary(), max_size=4)
)


@pytest.mark.slow
@settings(max_examples=40)
@given(st.lists(commands, max_size=8), st.binary())
def test_any_commands_are_survived(parts: list[bytes], noise: bytes) -> None:
    survives("raft", [b"".join(parts), noise + b"\n"])
