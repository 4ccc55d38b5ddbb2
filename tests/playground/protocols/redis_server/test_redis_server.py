"""redis_server blocks, expires, persists and fails over as Redis does."""

import pytest
from helpers.tiers import cases
from helpers.whole_redis import NOTHING, Cluster

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario


def losses(cluster):
    return " ".join(cluster.checker.violations)


def test_a_write_of_another_client_aborts_a_transaction_that_watches_the_key():
    cluster = Cluster()
    watcher, writer = cluster.connect(), cluster.connect()
    for each in ("RPUSH list a b", "ZADD sorted 1 a 2 b", "XADD log 1-1 f a", "XADD log 2-1 f b"):
        writer(each)
    pops = ("LMPOP 1 list LEFT", "BLMPOP 0 1 list LEFT", "ZMPOP 1 sorted MIN", "BZMPOP 0 1 sorted MIN")
    for write in (*pops, "XDEL log 1-1", "XTRIM log MAXLEN 0"):
        watcher("WATCH list sorted log"), writer(write), watcher("MULTI")
        assert watcher("EXEC") is None, write
    assert writer("EXISTS list sorted") == 0
    watcher("WATCH log"), writer("XDEL log 1-1"), watcher("MULTI")
    assert watcher("EXEC") == []


# ---------------------------------------------------------------- time


def test_blocked_clients_are_served_in_order_and_time_out_in_virtual_time():
    cluster = Cluster()
    first, second, writer = cluster.connect(), cluster.connect(), cluster.connect()
    assert first("BRPOP jobs 0") is second("BLMOVE jobs taken LEFT LEFT 600") is NOTHING
    writer("LPUSH jobs a")
    assert (first.reply(), second.reply()) == ([b"jobs", b"a"], NOTHING)
    cluster.wait(599)
    assert second.reply() is NOTHING
    cluster.wait(1)
    assert second.reply() is None


def test_requests_behind_a_blocked_one_wait_for_it():
    cluster = Cluster()
    reader, writer = cluster.connect(), cluster.connect()
    writer("XADD log 1-1 f old")
    assert reader("XREAD BLOCK 0 STREAMS log $") is reader("PING") is NOTHING
    writer("XADD log 2-1 f new")
    assert (reader.reply(), reader.reply()) == ([[b"log", [[b"2-1", [b"f", b"new"]]]]], b"PONG")


def test_a_blocked_client_that_has_left_takes_no_job():
    cluster = Cluster()
    worker, writer = cluster.connect(), cluster.connect()
    worker("BRPOP jobs 0"), worker.close(), writer("LPUSH jobs a")
    assert worker.is_closed
    assert writer("LLEN jobs") == 1


def test_a_key_expires_on_time_and_only_subscribers_that_asked_hear_of_it():
    cluster = Cluster()
    redis, ear = cluster.connect(), cluster.connect()
    ear("PSUBSCRIBE *"), redis("SET k v EX 60"), redis("CONFIG SET notify-keyspace-events Ex")
    cluster.wait(59)
    assert ear.reply() is NOTHING
    cluster.wait(1)
    assert ear.reply() == [b"pmessage", b"*", b"__keyevent@0__:expired", b"k"]


def test_a_copy_of_the_world_goes_on_with_the_same_data_scripts_and_blocked_clients():
    cluster = Cluster()
    redis, worker = cluster.connect(), cluster.connect()
    name = redis("SCRIPT", "LOAD", "return redis.call('LPUSH', 'jobs', redis.call('GET', 'k'))")
    redis("SET k v"), worker("BRPOP jobs 0")
    cluster.pickle()
    assert redis("EVALSHA", name, 0) == 1
    assert worker.reply() == [b"jobs", b"v"]


# ---------------------------------------------------------------- restarts


def test_a_restart_keeps_the_data_and_the_functions_but_not_the_scripts():
    cluster = Cluster()
    redis = cluster.connect()
    redis("SELECT 3"), redis("SADD pool a b c d e f g h"), redis("SPOP pool 4"), redis("SET lease v EX 10")
    name, entry = redis("SCRIPT", "LOAD", "return 1"), redis("XADD log * f v")
    redis("FUNCTION", "LOAD", "#!lua name=own\nredis.register_function('one', function() return 1 end)")
    pool = redis("SMEMBERS pool")
    cluster.do("power-loss n1"), cluster.wait(4), cluster.do("restart n1")
    redis = cluster.connect()
    redis("SELECT 3")
    assert sorted(redis("SMEMBERS pool")) == sorted(pool)
    assert (redis("TTL lease"), redis("XRANGE log - +")[0][0], redis("FCALL one 0")) == (6, entry, 1)
    assert redis("EVALSHA", name, 0).startswith("-NOSCRIPT")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("appendfsync", "fault", "age", "can_lose"),
    [
        ("always", "power-loss", 0, False),
        ("everysec", "power-loss", 0, True),
        ("everysec", "power-loss", 1.1, False),
        ("no", "power-loss", 20, True),
        ("no", "kill", 0, False),
    ],
)
def test_appendfsync_decides_what_a_power_loss_can_take(appendfsync, fault, age, can_lose):
    lost = []
    for seed in range(4):
        cluster = Cluster(seed=seed, appendfsync=appendfsync)
        redis = cluster.connect()
        assert [redis("INCR n") for _ in range(5)] == [1, 2, 3, 4, 5]
        cluster.wait(age), cluster.do(f"{fault} n1", "restart n1")
        lost.append(cluster.connect()("GET n") != b"5")
        assert (f"appendfsync = {appendfsync} allows that" in losses(cluster)) == lost[-1]
    assert any(lost) == can_lose


@pytest.mark.slow
def test_replicas_follow_a_primary_that_has_lost_writes():
    cluster = Cluster(3, appendfsync="no")
    redis = cluster.connect()
    assert [redis("INCR n") for _ in range(20)][-1] == 20
    cluster.do("power-loss n1", "restart n1"), cluster.wait(1)
    assert cluster.connect("n2")("GET n") == cluster.connect()("GET n") != b"20"


# ---------------------------------------------------------------- fail-over


def test_without_failover_no_replica_takes_over():
    cluster = Cluster(3)
    cluster.connect()("SET k v"), cluster.do("kill n1"), cluster.wait(60)
    replica = cluster.connect("n2")
    assert (cluster.primary, replica("GET k")) == ("n1", b"v")
    assert replica("SET k w").startswith("-READONLY")


@pytest.mark.slow
def test_the_replica_with_the_most_writes_is_promoted():
    for seed in range(4):
        cluster = Cluster(3, seed, failover=True)
        cluster.do("cut n1 -- n2")
        redis = cluster.connect()
        assert (redis("SET k v"), redis("WAIT 1 0"), redis("WAIT 2 5")) == (b"OK", 1, 1)
        cluster.do("kill n1"), cluster.wait(5)
        assert (cluster.primary, losses(cluster)) == ("n3", "")


def test_an_old_primary_takes_writes_until_it_is_demoted_and_then_drops_them():
    cluster = Cluster(3, failover=True)
    old, worker, ear = cluster.connect(), cluster.connect(), cluster.connect()
    worker("BRPOP jobs 0"), ear("SUBSCRIBE news"), cluster.do("cut n1 -- n2 n3"), cluster.wait(4)
    new = cluster.connect()
    assert old("SET lock a NX") == new("SET lock b NX") == b"OK"
    assert '"SET lock a NX", which n1 acknowledged; failover = true allows that' in losses(cluster)
    cluster.do("heal"), cluster.wait(1)
    assert old("GET lock") == b"b"
    assert old("DEL lock").startswith("-READONLY")
    assert old("EVAL", "return redis.call('DEL', 'lock')", 0).startswith("-READONLY")
    assert worker.reply().startswith("-UNBLOCKED")
    assert worker.is_closed
    new("PUBLISH news hello")
    assert ear.reply() == [b"message", b"news", b"hello"]


def test_min_replicas_to_write_stops_a_primary_that_is_cut_off():
    cluster = Cluster(3, min_replicas_to_write=1)
    redis = cluster.connect()
    assert redis("SET k v") == b"OK"
    cluster.do("cut n1 -- n2 n3"), cluster.wait(1.1)
    assert redis("SET k w").startswith("-NOREPLICAS")


@pytest.mark.parametrize("seed", cases(slow=[0], long=[1, 2, 3]))
@pytest.mark.parametrize("settings", ["", "failover = true\nappendfsync = 'everysec'"])
def test_under_random_faults_the_servers_agree_in_the_end_and_the_default_loses_nothing(settings, seed):
    text = f"""title = "T"
    [cluster]
    services = ["redis_server"]
    nodes = 3
    [cluster.redis_server]
    {settings}
    [workload]
    rate = 20
    [chaos]
    duration = "8s"
    """
    failed = {each.name for each in run(read_scenario(text, "t", "t"), seed).checks if each.verdict != "pass"}
    assert failed <= ({"lost-write", "linearizable"} if settings else set())


# ---------------------------------------------------------------- client-side caching


def tracking(cluster, options=""):
    client = cluster.connect()
    client("HELLO 3")
    assert client(f"CLIENT TRACKING ON {options}") == b"OK"
    return client


def test_a_tracking_client_hears_once_that_a_key_which_it_has_read_has_changed_or_expired():
    cluster = Cluster()
    cache, writer = tracking(cluster), cluster.connect()
    writer("SET short 1 EX 5"), cache("MGET short missing")
    writer("MSET missing 1 unread 1"), writer("SET missing 2")
    assert (cache.reply(), cache.reply()) == ([b"invalidate", [b"missing"]], NOTHING)
    cluster.wait(5)
    assert cache.reply() == [b"invalidate", [b"short"]]


@pytest.mark.parametrize(
    ("options", "requests", "stale"),
    [
        ("OPTIN", ("GET a", "CLIENT CACHING YES", "MULTI", "GET b", "EXEC", "GET c"), b"b"),
        ("OPTOUT", ("CLIENT CACHING NO", "MGET a b", "GET c"), b"c"),
        ("BCAST PREFIX a NOLOOP", ("SET a 0", "GET b"), b"a"),
    ],
)
def test_the_mode_of_tracking_decides_which_keys_count(options, requests, stale):
    cluster = Cluster()
    cache = tracking(cluster, options)
    for each in requests:
        cache(each)
    cluster.connect()("MSET a 1 b 1 c 1")
    assert (cache.reply(), cache.reply()) == ([b"invalidate", [stale]], NOTHING)


def test_in_resp2_another_connection_is_told():
    cluster = Cluster()
    cache, ear = cluster.connect(), cluster.connect()
    assert cache(f"CLIENT TRACKING ON REDIRECT {ear('CLIENT ID')}") == b"OK"
    ear("SUBSCRIBE __redis__:invalidate"), cache("GET k"), cache("SET k 1")
    assert ear.reply() == [b"message", b"__redis__:invalidate", [b"k"]]


def test_a_stale_replica_that_has_campaigned_for_long_does_not_block_the_promotion():
    cluster = Cluster(3, failover=True)
    cluster.do("cut n1 -- n2")
    cluster.connect()("SET k v"), cluster.wait(30)
    cluster.do("kill n1"), cluster.wait(10)
    assert (cluster.primary, losses(cluster)) == ("n3", "")
