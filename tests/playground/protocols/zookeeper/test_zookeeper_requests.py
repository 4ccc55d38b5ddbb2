"""The requests that only ZooKeeper's Java and C clients send, in virtual time. kazoo cannot write them."""

from __future__ import annotations

import struct

import pytest
from helpers.dialing import cluster_of, replayed_digest, settled, warmed_up
from helpers.zookeeper_frames import Caller, create
from kazoo.protocol import serialization as kazoo
from kazoo.security import make_digest_acl
from msgspec.structs import replace

from playground.model.sockets import SocketClock
from playground.runner.run import Run
from playground.serve.gateway import framed
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import planted

CHECK_WATCHES, REMOVE_WATCHES, MULTI_READ = 17, 18, 22
EPHEMERALS, ALL_CHILDREN, ADD_WATCH, WHO_AM_I = 103, 104, 106, 107
CHILDREN, DATA, ANY, PERSISTENT, RECURSIVE = range(1, 6)
UNIMPLEMENTED, BAD_ARGUMENTS, NO_NODE, NO_AUTH, NODE_EXISTS, NO_WATCHER = -6, -8, -101, -102, -110, -121
EPHEMERAL = 1
END = struct.pack(">i?i", -1, True, -1)


@pytest.fixture
def run() -> Run:
    return warmed_up(cluster_of("keeper", system_znodes=True))


def jute(*fields: int | str | bytes) -> bytes:
    return b"".join(
        struct.pack(">i", each) if isinstance(each, int) else framed(each.encode()) if isinstance(each, str) else each
        for each in fields
    )


def ask(caller: Caller, code: int, *fields: int | str | bytes) -> int | bytes:
    """The error code of the reply, or else its body."""
    caller.send(framed(jute(1, code, *fields)))
    frame = caller.frame()
    header, offset = kazoo.ReplyHeader.deserialize(frame, 0)
    assert header.xid == 1, "A watch has fired."
    return header.err or frame[offset:]


def read_all(caller: Caller, *reads) -> int | list:
    body = ask(caller, MULTI_READ, *(struct.pack(">i?i", it.type, False, -1) + it.serialize() for it in reads), END)
    if isinstance(body, int):
        return body
    results, at = [], 0
    while body[at:] != END:
        code, _, error = struct.unpack_from(">i?i", body, at)
        if code == kazoo.GetData.type:
            found = kazoo.GetData.deserialize(body, at + 9)[0]
            at += 9 + len(framed(found)) + kazoo.stat_struct.size
        elif code == kazoo.GetChildren.type:
            found = kazoo.GetChildren.deserialize(body, at + 9)
            at += 9 + len(jute(0, *found))
        else:
            found, at = error, at + 13
        results.append(found)
    return results


def furnished(run: Run) -> Caller:
    owner, other = Caller(run.session), Caller(run.session)
    other.call(kazoo.Create("/secret", b"s", [make_digest_acl("a", "b", all=True)], 0))
    other.call(create("/theirs", flags=EPHEMERAL))
    for path, flags in {"/a": 0, "/a/b": 0, "/a/b/c": EPHEMERAL, "/ab": EPHEMERAL, "/z": EPHEMERAL}.items():
        owner.call(create(path, path.encode(), flags))
    return owner


def test_watches_are_checked_and_removed_by_kind(run: Run) -> None:
    caller = furnished(run)

    def kinds() -> list[int]:
        return [each for each in range(1, 6) if ask(caller, CHECK_WATCHES, "/a", each) != NO_WATCHER]

    assert kinds() == []
    caller.call(kazoo.GetData("/a", print))
    caller.call(kazoo.GetChildren("/a", print))
    ask(caller, ADD_WATCH, "/a", 1)
    assert kinds() == [CHILDREN, DATA, ANY, RECURSIVE]
    assert ask(Caller(run.session), CHECK_WATCHES, "/a", ANY) == NO_WATCHER
    removed = [ask(caller, REMOVE_WATCHES, "/a", each) for each in (DATA, DATA, PERSISTENT, RECURSIVE, 6)]
    assert removed == [b"", NO_WATCHER, NO_WATCHER, b"", UNIMPLEMENTED]
    caller.call(kazoo.SetData("/a", b"unwatched", -1))
    assert kinds() == [CHILDREN, ANY]
    Caller(run.session).call(create("/a/new"))
    assert caller.reply(kazoo.Watch)[0] == kazoo.Watch(type=4, state=3, path="/a")
    assert settled(run) == {}


def test_ephemerals_are_the_sessions_own_and_their_prefix_is_a_text(run: Run) -> None:
    caller = furnished(run)
    assert ask(caller, EPHEMERALS, "/a") == jute(2, "/a/b/c", "/ab")
    caller.call(kazoo.Delete("/ab", -1))
    assert [ask(caller, EPHEMERALS, each) for each in ("/", " ", -1)] == [jute(2, "/a/b/c", "/z")] * 3
    assert settled(run) == {}


def test_all_children_are_counted_for_those_who_may_read(run: Run) -> None:
    caller = furnished(run)
    counted = [ask(caller, ALL_CHILDREN, path) for path in ("/", "/a", "/z", "/none", "/secret")]
    assert counted == [jute(10), jute(2), jute(0), NO_NODE, NO_AUTH]
    assert settled(run) == {}


def test_each_read_of_a_multi_has_its_own_result_and_sets_no_watch(run: Run) -> None:
    caller = furnished(run)
    reads = [kazoo.GetData(path, print) for path in ("/a", "/none", "/secret")] + [kazoo.GetChildren("/a", print)]
    assert read_all(caller, *reads) == [b"/a", NO_NODE, NO_AUTH, ["b"]]
    assert ask(caller, CHECK_WATCHES, "/a", ANY) == NO_WATCHER
    assert (read_all(caller), read_all(caller, kazoo.Delete("/z", -1))) == ([], UNIMPLEMENTED)
    assert settled(run) == {}
    assert replayed_digest(run) == run.digest


def test_a_multi_cannot_multiply_a_large_znode(run: Run) -> None:
    caller = Caller(run.session)
    caller.call(create("/large", bytes(100_000)))
    assert read_all(caller, *[kazoo.GetData("/large", None)] * 1_000) == BAD_ARGUMENTS


def test_who_am_i_names_users_without_their_hashes(run: Run) -> None:
    caller = Caller(run.session)
    ask(caller, kazoo.Auth.type, 0, "digest", "ann:secret")
    assert ask(caller, WHO_AM_I) == jute(2, "ip", "127.0.0.1", "digest", "ann")


def test_the_system_znodes_cannot_be_deleted_and_survive_a_snapshot() -> None:
    run = warmed_up(cluster_of("keeper", system_znodes=True, snap_count=2, keep_transactions=1))
    caller = furnished(run)
    assert caller.call(kazoo.Delete("/zookeeper/quota", -1)) == BAD_ARGUMENTS
    assert caller.call(create("/zookeeper")) == NODE_EXISTS
    assert caller.call(kazoo.SetData("/zookeeper/config", b"x", -1)) == NO_AUTH
    caller.call(create("/zookeeper/quota/a"))
    run.session.do("restart n1")
    run.play_to(run.session.world.now + 2_000_000)
    children, stat = Caller(run.session).call(kazoo.GetChildren2("/zookeeper", None))
    assert (children, stat.cversion, stat.ctime) == (["config", "quota"], -2, 0)
    assert settled(run) == {}


def test_the_gateway_names_quotas_as_without_effect_and_sasl_as_not_served(run: Run) -> None:
    caller, gateway = Caller(run.session), run.session.world.machine("app", "keeper")
    caller.call(create("/zookeeper/quota/a"))
    caller.send(framed(jute(1, kazoo.SASL.type, "")))
    caller.frame()
    assert ([*gateway.without_effect], [*gateway.unserved]) == (["quotas"], [("sasl", False)])


def test_the_times_of_a_znode_are_unix_times(run: Run) -> None:
    run.session.feed("app", "keeper", SocketClock(1_700_000_000_000))
    caller = Caller(run.session)
    caller.call(create("/a"))
    assert [caller.call(kazoo.Exists(path, None)).ctime // 1_000 for path in ("/a", "/")] == [1_700_000_002, 0]


BUGS = {
    "count": ("_read", "state.tree.count_below(znode)", "len(znode.children)", "it had 2"),
    "ephemerals": (
        "_about_session",
        "path.startswith(operation.prefix)",
        "path == operation.prefix",
        "it had /a/b/c /ab",
    ),
    "multi": ("_read_all", "ReadFailed(read.error)", "ReadFailed(Error.NONODE)", "it existed"),
    "acl": ("_read", "not isinstance(operation, GetStat)", "False", "only others may read"),
}


@pytest.mark.parametrize("bug", BUGS)
def test_the_checks_catch_wrong_answers(run: Run, bug: str) -> None:
    function, old, new, complaint = BUGS[bug]
    caller, target = furnished(run), f"algorithms.keeper.requests:{function}"
    with planted(replace(planted_bug("clients-zxid-not-compared").mutation, target=target, old=old, new=new)):
        ask(caller, ALL_CHILDREN, "/a")
        ask(caller, EPHEMERALS, "/a")
        read_all(caller, kazoo.GetData("/secret", None))
    (found,) = settled(run).values()
    assert complaint in found
