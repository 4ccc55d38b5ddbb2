"""Redis' protocol in virtual time. hiredis writes the requests and reads the replies."""

from __future__ import annotations

import hiredis
import pytest
from helpers.dialing import cluster_of, settled, warmed_up
from helpers.redis_dialogues import ask, replies, sent
from hypothesis import given
from hypothesis import strategies as st

from algorithms.binary import NULL, as_bytes, as_text
from algorithms.listing import ListKeys, page_of_keys, rank
from playground.debugger.sharing.sharing import as_scenario
from playground.protocols.redis.patterns import matches
from playground.protocols.redis.resp import RequestReader
from playground.runner.evidence import run_scenario
from playground.scripts.files.scenario import read_scenario

DIALOGUES = {
    "get a; set a 1; get a; exists a a b; del a a b; get a": [None, b"OK", b"1", 2, 1, None],
    "append a xy; append a z; strlen a; incr a; type a; ttl b": [2, 3, 3, "ERR", b"string", -2],
    "incr n; incrby n 9; decr n; incrby n 01; incrby n 9223372036854775807": [1, 10, 9, "ERR", "ERR"],
    "setnx a 1; setnx a 2; getset a 3; set b 1 xx; set a 4 nx get; getdel a": [1, 0, b"1", None, b"3", b"3"],
    r"""set "a b" "\x00\n"; set e ''; mget 'a b' e f""": [b"OK", b"OK", [b"\0\n", b"", None]],
    r"mset a* 1 ab 2 c 3; keys a\*; keys [^a]; dbsize; flushdb; scan 0": [b"OK", [b"a*"], [b"c"], 3, b"OK", [b"0", []]],
    "get; set a 1 ex 0; lpush a 1; select 1; hello 4; scan x; get a": [*["ERR"] * 4, "NOPROTO", "ERR", None],
    "multi; set a 1; exec; get a; quit; ping": ["ERR", "ERR", "EXECABORT", None, b"OK"],
    "set a 1; flushdb nonsense; get a; flushall async; get a": [b"OK", "ERR", b"1", b"OK", None],
    "set a hello; getrange a 1 -2; getrange a -1 -5; getrange b 0 9; touch a b": [b"OK", b"ell", b"", b"", 1],
    "config get maxmem*y; config get port; info keyspace; command info get": [
        [b"maxmemory", b"0", b"maxmemory-policy", b"noeviction"], "ERR", "ERR", "ERR",
    ],
    "info replication; role": [b"# Replication\r\nrole:master\r\nconnected_slaves:0\r\n", [b"master", 0, []]],
    "client setname 'a b'; hello 2 auth ann x; hello 2 x; client getname": ["ERR", "WRONGPASS", "ERR", None],
    "client setname a; multi; reset; client getname": [b"OK", "ERR", b"RESET", None],
    "*1000000000; ping": ["ERR"],
    "*1; $99999999999999; ping": ["ERR"],
    "POST / HTTP/1.1; set a 1": [],
}  # fmt: skip


@pytest.mark.parametrize("lines", DIALOGUES)
def test_commands_are_answered_as_redis_does(lines: str) -> None:
    run = warmed_up(cluster_of("raft"))
    assert ask(run, lines) == DIALOGUES[lines]
    assert settled(run) == {}


PATTERNS = {
    "[!a]": "a !", "[^a]": "b ! ] \\ -", "[b-a]": "a b", r"[\]]": "]", "[]": "", "[a": "a", "\\": "\\", "[a-]": "a ]",
    "*a*b": "ab aab", "a?": "ab",
}  # fmt: skip


@pytest.mark.parametrize("pattern", PATTERNS)
def test_patterns_match_what_they_match_in_redis(pattern: str) -> None:
    names = ["a", "b", "!", "]", "\\", "-", "ab", "aab", ""]
    assert [each for each in names if matches(pattern.encode(), each.encode())] == PATTERNS[pattern].split()


def test_a_pattern_of_many_stars_does_not_take_exponential_time() -> None:
    assert not matches(b"*a" * 120 + b"b", b"a" * 10_000)


def test_the_console_and_a_real_client_share_their_keys() -> None:
    run = warmed_up(cluster_of("paxos"))
    run.session.do("put n 41")
    run.play_to(2_200_000)
    assert ask(run, "keys *; incr n") == [[b"n"], 42]


def test_counters_at_all_ports_lose_nothing_and_their_world_can_be_copied_meanwhile() -> None:
    run = warmed_up(cluster_of("raft"))
    dials = [sent(run, "incr n; incr n; dbsize", server) for server in ("n1", "n2", "n3") * 5]
    run.play_to(2_030_000)
    copy = run.session.fork()
    assert sorted(each for dial in dials for each in replies(dial)[:2]) == list(range(1, 31))
    copy.run_until(run.session.world.now)
    assert copy.system("raft").inspection.value(copy.world, "raft", "n", None) == "30"
    assert settled(run) == {}


def test_without_a_majority_a_read_fails_and_a_write_is_uncertain() -> None:
    run = warmed_up(cluster_of("raft"))
    run.session.do("kill n2 n3")
    assert ask(run, "set a 1; get a; scan 0") == ["UNCERTAIN", "TRYAGAIN", "TRYAGAIN"]


@pytest.mark.parametrize("kind", ["raft", "paxos", "ring"])
def test_the_port_of_an_isolated_server_is_of_no_use_while_the_others_serve(kind: str) -> None:
    run = warmed_up(cluster_of(kind))
    run.session.do("isolate n1")
    run.play_to(3_000_000)
    assert ask(run, "set a 1", "n2") + ask(run, "get a", "n1") == [b"OK", "TRYAGAIN"]


def test_a_stale_read_of_a_real_client_is_caught_and_becomes_a_scenario() -> None:
    run = warmed_up(cluster_of("raft", reads="local"))
    follower = run.session.system("raft").inspection.in_role(run.session.world, "raft", "follower")[0]
    run.session.do(f"cut leader(raft) -> {follower}")
    assert ask(run, "set a 1", run.session.leader("raft")) + ask(run, "get a", follower) == [b"OK", None]
    scenario = read_scenario(as_scenario(run.recording, "A stale read"), "stale", "stale.toml")
    assert "linearizable" in settled(run)
    assert run_scenario(scenario).digest == run.digest


def test_the_ring_names_siblings_and_refuses_what_needs_consensus() -> None:
    run = warmed_up(cluster_of("ring"))
    assert ask(run, "set a mine; incr n; setnx b 1") == [b"OK", "ERR", "ERR"]
    run.session.do("put a theirs")
    run.play_to(2_200_000)
    assert ask(run, "get a; exists a; set a both; get a") == ["SIBLINGS", 1, b"OK", b"both"]
    assert settled(run) == {}


@pytest.mark.slow
@given(st.lists(st.lists(st.binary(), min_size=1), max_size=4), st.integers(1, 20))
def test_requests_are_read_however_they_are_cut(requests: list[list[bytes]], size: int) -> None:
    data, buffer, found = b"".join(hiredis.pack_command(tuple(each)) for each in requests), bytearray(), []
    reader = RequestReader(buffer)
    for start in range(0, len(data), size):
        buffer += data[start : start + size]
        found += iter(reader.take, None)
    assert (found, buffer) == (requests, b"")


@pytest.mark.slow
@given(st.lists(st.binary() | st.text(f"aé{NULL}\U0010ff80\U0010ffff").map(str.encode)).map(b"".join))
def test_any_bytes_survive_as_a_text_that_can_be_encoded(data: bytes) -> None:
    assert as_bytes(as_text(data).encode().decode()) == data
    assert NULL not in as_text(data)


@pytest.mark.slow
@given(st.sets(st.text() | st.sampled_from(["plumless", "buckeroo"])), st.integers(1, 3))
def test_pages_list_every_key_once_even_those_of_equal_rank(keys: set[str], size: int) -> None:
    found: list[str] = []
    while page := page_of_keys(ListKeys(1, rank(found[-1]) if found else 0, size), keys).keys:
        found += page
    assert sorted(found) == sorted(keys)
