"""Commands that fakeredis gets wrong. The values are those of Redis 7.0.15, or of 7.4 for fields that expire."""

from __future__ import annotations

import json
import random
from importlib.util import find_spec
from pathlib import Path

import pytest
from helpers.redis_commands import COMPARED, OTHERS, any_command, patterns
from helpers.tiers import cases
from helpers.whole_redis import NOTHING, SERVICE, Cluster

from playground.io.errors import BadInput
from playground.protocols.redis_server import process, served

pytestmark = pytest.mark.slow

NOT_GENERATED = {"function delete", "function flush", "function load", "function restore", "himport set"}
"""Functions have a test of their own, and HIMPORT is refused."""


@pytest.fixture
def cluster():
    return Cluster()


def gateway_of(cluster):
    return cluster.world.machine("app", SERVICE)


def listening(cluster, flags):
    listener = cluster.connect()
    listener("CONFIG", "SET", "notify-keyspace-events", flags), listener("PSUBSCRIBE __keyevent@0__:*")

    def heard():
        return " ".join(message[2].decode().partition(":")[2] for message in iter(listener.reply, NOTHING))

    return heard


# ---------------------------------------------------------------- restarts


def change_a_group_in_silence(client):
    """The replies to both changes are empty."""
    for key in ("left", "claimed"):
        (
            client(f"XADD {key} 1-1 a 1"),
            client(f"XGROUP CREATE {key} g 0"),
            client(f"XREADGROUP GROUP g w STREAMS {key} >"),
        )
    client("XACK left g 1-1"), client("XDEL claimed 1-1")
    assert (client("XGROUP DELCONSUMER left g w"), client("XCLAIM claimed g w 0 1-1")) == (0, [])


def test_a_change_whose_reply_is_empty_survives_a_restart(cluster):
    change_a_group_in_silence(cluster.connect())
    cluster.do("restart n1")
    client = cluster.connect()
    assert (client("XINFO CONSUMERS left g"), client("XPENDING claimed g")[0], cluster.checker.violations) == (
        [],
        0,
        (),
    )


def test_a_change_that_is_not_in_the_log_is_a_lost_write(monkeypatch):
    ask = process.EngineProcess.ask

    def ask_without_logging_claims(engine, now, orders):
        result = ask(engine, now, orders)
        result.writes = [() if entry[0].words[0] == b"XCLAIM" else entry for entry in result.writes]
        return result

    monkeypatch.setattr(process.EngineProcess, "ask", ask_without_logging_claims)
    cluster = Cluster()
    change_a_group_in_silence(cluster.connect())
    cluster.do("restart n1"), cluster.wait(0.02)
    (violation,) = cluster.checker.violations
    assert 'n1 lacks a change of the key "claimed", which n1 did not write to its log' in violation


def test_every_command_that_writes_is_generated():
    table = json.loads(Path(find_spec("fakeredis").origin).with_name("commands.json").read_text(encoding="utf-8"))
    names = {" ".join(words[:count]).lower() for words in patterns(COMPARED, OTHERS) for count in (1, 2)}
    entries = {name: entry for name, entry in table.items() if "." not in name and not name.startswith(("ar", "v"))}
    assert {name for name, entry in entries.items() if "write" in entry["flags"]} - names <= NOT_GENERATED


@pytest.mark.parametrize("seed", cases(slow=[0], long=[1, 2, 3]))
def test_all_data_survives_restarts_and_copies_of_the_world(cluster, seed):
    """At each restart the check compares every value with the one that the log brings back."""
    rng = random.Random(seed)
    choices = [words for words in patterns(COMPARED, OTHERS) if words[0] not in ("MULTI", "FLUSHALL")]
    for _ in range(4 if seed else 1):
        client = cluster.connect()
        for _ in range(400):
            assert "playground fails" not in str(client(*any_command(rng, choices)))
        keys = sorted(client("KEYS *"))
        lasting = [key for key in keys if not 0 <= client("PTTL", key) < 1_000 and key != b"h1"]
        cluster.do("restart n1")
        assert set(lasting) <= set(cluster.connect()("KEYS *")) <= set(keys)
    assert not cluster.checker.violations
    cluster.pickle()
    assert not cluster.world.machine("n1", SERVICE).unlogged_keys()


# ---------------------------------------------------------------- events and watches

EVENTS = [
    ("SETEX a 100 1", "set expire"), ("INCR a", "incrby"), ("UNLINK a", "del"), ("MSET b 1", "set"),
    ("RENAME b c", "rename_from rename_to"), ("EXPIRE c 0", "del"), ("RPUSH l 1 2", "rpush"),
    ("RPOPLPUSH l m", "lpush rpop"), ("BLPOP l 1", "lpop del"), ("SADD s x", "sadd"), ("SADD s x", ""),
    ("XGROUP CREATE x g 0 MKSTREAM", "xgroup-create"), ("SINTERSTORE s none", "del"),
]  # fmt: skip


def test_keyspace_events_have_the_names_and_classes_of_redis(cluster):
    client, heard = cluster.connect(), listening(cluster, "EA")
    assert [(command, (client(command), heard())[1]) for command, _ in EVENTS] == EVENTS
    client("CONFIG SET notify-keyspace-events Eg"), client("HSET h f 1"), client("SET d 1"), client("EXPIRE d 100")
    assert heard() == "expire"


def test_no_event_is_published_until_its_class_is_switched_on(cluster):
    client, heard = cluster.connect(), listening(cluster, "")
    client("SETEX a 100 1"), client("SET b 1 PX 10")
    cluster.wait(0.1)
    assert (client("GET b"), heard()) == (None, "")


def test_psetex_keeps_the_milliseconds(cluster):
    client = cluster.connect()
    client("PSETEX lease 1500 me")
    assert 1_400 < client("PTTL lease") <= 1_500


def test_a_hash_goes_with_its_last_field(cluster):
    client, heard = cluster.connect(), listening(cluster, "EA")
    client("HSET h f 1 g 2"), client("HPEXPIRE h 100 FIELDS 1 f"), client("HPEXPIRE h 200 FIELDS 1 g")
    cluster.wait(0.3)
    assert (heard(), client("KEYS *")) == ("hset hexpire hexpire hexpired hexpired del", [])
    cluster.do("restart n1")
    assert cluster.connect()("KEYS *") == []


@pytest.mark.parametrize(("command", "outcome"), [("SWAPDB 0 1", None), ("SADD s x", []), ("SADD s y", None)])
def test_a_watch_notices_only_changes(cluster, command, outcome):
    client = cluster.connect()
    client("SADD s x"), client("WATCH s"), client(command), client("MULTI")
    assert client("EXEC") == outcome


# ---------------------------------------------------------------- clients and settings


def test_reset_ends_tracking_and_clients_are_listed_by_type(cluster):
    client, subscriber = cluster.connect(), cluster.connect()
    client("HELLO 3"), client("CLIENT TRACKING ON"), client("MULTI"), client("RESET"), subscriber("SUBSCRIBE news")
    assert client("CLIENT GETREDIR") == -1
    (line,) = client("CLIENT LIST TYPE pubsub").splitlines()
    assert {b"flags=P", b"sub=1"} <= set(line.split())
    assert (client("CLIENT KILL TYPE normal"), len(client("CLIENT LIST").splitlines())) == (0, 2)


def test_unsubscribing_from_nothing_is_confirmed_once(cluster):
    client = cluster.connect()
    assert (client("UNSUBSCRIBE"), client.reply()) == ([b"unsubscribe", None, 0], NOTHING)


def test_the_tested_version_of_fakeredis_is_the_one_that_the_extra_installs():
    project = (Path(__file__).parents[4] / "pyproject.toml").read_text(encoding="utf-8")
    assert f'"fakeredis=={process.FAKEREDIS}"' in project


def test_another_version_of_fakeredis_is_refused_before_it_can_fail_a_program(monkeypatch):
    installed = process.FAKEREDIS
    monkeypatch.setattr(process, "FAKEREDIS", "9.0")
    with pytest.raises(BadInput, match=f"needs fakeredis 9.0, not {installed}; to install it, run pip install"):
        process.require_libraries()


def test_a_pause_holds_requests_back_until_it_ends(cluster):
    admin, reader, writer = cluster.connect(), cluster.connect(), cluster.connect()
    admin("CLIENT PAUSE 1000 WRITE")
    assert (writer("SET k 1"), reader("GET k")) == (NOTHING, None)
    admin("CLIENT UNPAUSE")
    assert writer.reply() == b"OK"
    admin("CLIENT PAUSE 500")
    assert reader("GET k") is NOTHING
    cluster.wait(0.5)
    assert reader.reply() == b"1"


def test_idle_clients_and_those_beyond_the_limit_are_closed(cluster):
    idle, subscriber, blocked = cluster.connect(), cluster.connect(), cluster.connect()
    subscriber("SUBSCRIBE news"), blocked("BLPOP jobs 0"), idle("CONFIG SET timeout 1 maxclients 3")
    late = cluster.connect()
    assert (late("PING"), late.is_closed) == ("-ERR max number of clients reached", True)
    cluster.wait(0.9)
    assert not idle.is_closed
    cluster.wait(1.1)
    assert [client.is_closed for client in (idle, subscriber, blocked)] == [True, False, False]


def test_each_setting_is_done_or_refused_or_named_as_without_effect(cluster):
    client, gateway = cluster.connect(), gateway_of(cluster)
    for name, setting in served.SETTABLE.items():
        assert client("CONFIG", "SET", name, setting.default) == b"OK"
        assert client("CONFIG", "SET", name, "bogus").startswith("-ERR CONFIG SET failed")
    assert (gateway.without_effect, gateway.unserved) == ({}, {})
    assert client("CONFIG SET timeout 5 nonsense 1").startswith("-ERR Unknown option")
    assert client("CONFIG SET min-slaves-to-write 1").startswith("-ERR CONFIG SET failed")
    assert client("CONFIG SET requirepass secret").startswith("-ERR CONFIG SET failed")
    assert client("CONFIG GET timeout") == [b"timeout", b"0"]
    assert [name.split()[-1] for name, _ in gateway.unserved] == ["NONSENSE", "MIN-SLAVES-TO-WRITE", "REQUIREPASS"]
    assert "min_replicas_to_write" in gateway.instead["CONFIG SET MIN-SLAVES-TO-WRITE"]
    client("CONFIG SET maxmemory-policy allkeys-lru"), client("BGSAVE"), client("CLIENT NO-EVICT ON")
    (remark,) = gateway.remarks()
    assert remark.fact.endswith(": maxmemory-policy, BGSAVE, CLIENT NO-EVICT")


@pytest.mark.parametrize("command", ["SENTINEL MASTERS", "CLUSTER SLOTS"])
def test_a_client_of_sentinel_or_of_a_cluster_is_told_what_to_use(cluster, command):
    assert cluster.connect()(command).startswith("-ERR unknown command")
    gateway, name = gateway_of(cluster), command.split()[0]
    assert ([*gateway.unserved], "$REDIS_URL" in gateway.instead[name]) == ([(name, False)], True)
