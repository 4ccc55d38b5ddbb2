"""ZooKeeper's protocol, frame by frame and in virtual time."""

from __future__ import annotations

import struct

import pytest
from helpers.dialing import Dial, cluster_of, replayed_digest, settled, warmed_up
from helpers.zookeeper_frames import Caller, asking, create
from kazoo.exceptions import NoNodeError, RolledBackError, RuntimeInconsistency
from kazoo.protocol import serialization as kazoo
from msgspec.structs import replace

from playground.protocols.zookeeper.words import ALWAYS, WHILE_SERVING
from playground.runner.run import Run
from playground.serve.gateway import framed
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import planted

pytestmark = pytest.mark.slow

EPHEMERAL, SEQUENTIAL = 1, 2
NO_NODE, BAD_ARGUMENTS, UNIMPLEMENTED = -101, -8, -6


@pytest.fixture
def run() -> Run:
    return warmed_up(cluster_of("keeper"))


def word(run: Run, server: str, letters: str) -> str:
    dial = Dial(run.session, "keeper", server)
    dial.send(f"{letters}\n".encode())
    return dial.read_all().decode()


@pytest.mark.parametrize("data", [None, b"", "žluť".encode(), bytes(range(256)) * 400], ids=range(4))
def test_data_comes_back_byte_for_byte_with_its_true_length(run: Run, data: bytes | None) -> None:
    caller = Caller(run.session)
    assert caller.call(create("/a", data)) == "/a"
    found, stat = caller.call(kazoo.GetData("/a", None))
    assert (found, stat.dataLength) == (data, len(data or b""))
    assert settled(run) == {}
    assert replayed_digest(run) == run.digest


def test_replies_keep_the_order_of_a_long_pipeline_whoever_answers(run: Run) -> None:
    caller = Caller(run.session)
    requests = [create("/n", flags=SEQUENTIAL), create("no path"), kazoo.Reconfig("", "", "", -1)] * 40
    caller.send(b"".join(asking(each, xid) for xid, each in enumerate(requests)))
    expected = [each for number in range(40) for each in (f"/n{number:010d}", BAD_ARGUMENTS, UNIMPLEMENTED)]
    assert [caller.reply(each) for each in requests] == expected


def test_a_multi_that_fails_has_an_error_for_each_part(run: Run) -> None:
    caller = Caller(run.session)
    results = caller.call(kazoo.Transaction([create("/a"), kazoo.Delete("/b", -1), create("/c")]))
    assert list(map(type, results)) == [RolledBackError, NoNodeError, RuntimeInconsistency]
    assert caller.call(kazoo.Exists("/a", None)) == NO_NODE


def test_a_session_moves_with_its_ephemerals_and_learns_what_its_watch_has_missed(run: Run) -> None:
    first = Caller(run.session, "n1")
    first.call(create("/mine", flags=EPHEMERAL))
    Caller(run.session, "n2").call(kazoo.SetData("/mine", b"new", -1))
    second = Caller(run.session, "n2", first.granted.session_id, first.granted.passwd, first.header.zxid)
    assert (first.read(), first.hung_up is not None) == (b"", True)
    second.send(framed(struct.pack(">iiqi", -8, 101, first.header.zxid, 1) + framed(b"/mine") + bytes(8)))
    assert second.reply(kazoo.Watch)[0] == kazoo.Watch(type=3, state=3, path="/mine")
    assert kazoo.ReplyHeader.deserialize(second.frame(), 0)[0].xid == -8
    assert second.call(kazoo.SetData("/mine", b"", -1)).ephemeralOwner == first.granted.session_id
    assert settled(run) == {}


def test_a_silent_session_expires_and_a_wrong_password_opens_none(run: Run) -> None:
    first = Caller(run.session, timeout_ms=500)
    first.call(create("/mine", flags=EPHEMERAL))
    assert Caller(run.session, "n2", first.granted.session_id, b"x" * 16).granted.time_out == 0
    assert first.read() == b""
    assert Caller(run.session, "n2", first.granted.session_id, first.granted.passwd).granted.time_out == 0
    assert Caller(run.session).call(kazoo.Exists("/mine", None)) == NO_NODE


def test_a_lossy_link_delays_requests_and_loses_none(run: Run) -> None:
    callers = [Caller(run.session) for _ in range(3)]
    run.session.do("lose app -- n1 15%")
    run.session.do("duplicate app -- n1 30%")
    made = [each.call(create("/n", flags=SEQUENTIAL)) for each in callers * 8]
    assert made == [f"/n{number:010d}" for number in range(24)]
    assert settled(run) == {}


def test_a_frame_of_a_mebibyte_ends_its_connection(run: Run) -> None:
    caller = Caller(run.session)
    caller.send((1 << 20).to_bytes(4))
    assert (caller.read(), caller.hung_up.why) == (b"", "a frame of 1,048,576 bytes, and the limit is 1,048,575")


def test_four_letter_words_come_from_the_server_of_their_port(run: Run) -> None:
    caller = Caller(run.session)
    caller.call(create("/a", flags=EPHEMERAL))
    caller.call(kazoo.GetData("/a", print))
    answers = {each: word(run, "n1", each) for each in ALWAYS | WHILE_SERVING}
    assert (answers["isro"], answers["wchp"]) == ("rw", f"/a\n\t{caller.granted.session_id:#x}\n\n")
    assert "zk_ephemerals_count\t1\n" in answers["mntr"]
    leading = [each for each in ("n1", "n2", "n3") if "Mode: leader" in word(run, each, "srvr")]
    assert leading == [run.session.leader("keeper")]
    run.session.do("kill n2 n3")
    assert caller.read() == b""
    assert word(run, "n1", "ruok") == "imok"
    assert word(run, "n1", "stat") == "This ZooKeeper instance is not currently serving requests\n"


def contend(*names: str) -> dict[str, str]:
    run = warmed_up(cluster_of("keeper"))
    for name in names:
        caller = Caller(run.session)
        caller.call(create(f"/{name}", flags=EPHEMERAL | SEQUENTIAL))
        caller.call(kazoo.GetChildren("/", None))
    return settled(run)


def test_the_check_of_locks_catches_a_server_that_hides_a_contender_from_real_clients() -> None:
    assert contend("a__rlock__", "b__rlock__", "c__lock__", "d__lock__") == {}
    hiding = replace(
        planted_bug("clients-zxid-not-compared").mutation,
        target="algorithms.keeper.requests:_read",
        old="state.tree.children_of(znode)",
        new="state.tree.children_of(znode)[-1:]",
    )
    with planted(hiding):
        assert "holds / with /b__lock__0000000001 while" in contend("a__lock__", "b__lock__")["mutual-exclusion"]


def test_the_checks_catch_a_server_that_takes_a_real_client_back_in_time(run: Run) -> None:
    assert Caller(run.session, zxid=9 << 32).granted is None
    first = Caller(run.session).granted
    with planted(planted_bug("clients-zxid-not-compared").mutation):
        Caller(run.session, "n2", first.session_id, first.passwd, 9 << 32).call(kazoo.Exists("/", None))
    assert list(settled(run)) == ["monotone-reads"]
