"""The typed clients take and return plain values, and tell a certain failure from an unknown outcome."""

import enum
import math
import random

import pytest
import trio
from helpers.tiers import cases
from hypothesis import example, given, settings
from hypothesis import strategies as st

from playground import BadInput, RequestFailed, UnknownOutcome, open_cluster, run_simulated
from playground.language import parse

VALUES = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-(2**63), 2**63 - 1),
    st.floats(allow_nan=False, allow_infinity=False),
    st.text(),
)
AWKWARD = ["a#b", "007", "", " ", "null", 'say "hi"\n', "on c1", "/a", "\x00é😀", None, True, 1, 1.0, 1e300, -(2**63)]


def assert_recorded_unchanged(cluster):
    """A replay parses the recorded lines, so they must give the requests that were sent."""
    recorded = [parse(each.text) for each in cluster.session.interventions if each.is_request]
    assert repr(recorded) == repr(list(cluster.session.answers.requests.values()))


@pytest.mark.parametrize("service", ["raft", "ring"])
@pytest.mark.cluster(nodes=3, services=["raft", "ring"])
@settings(max_examples=2)
@given(pairs=st.dictionaries(st.text(), VALUES))
@example(pairs={str(value): value for value in AWKWARD})
async def test_a_value_comes_back_with_its_type(cluster, service, pairs):
    store = getattr(cluster, service)
    for key, value in pairs.items():
        assert await store.get(key) is None  # No earlier example has left anything.
        await store.put(key, value)
        assert repr(await store.get(key)) == repr(value)
    assert_recorded_unchanged(cluster)


@pytest.mark.cluster(nodes=3, services=["broker", "keeper"])
async def test_a_text_comes_back_from_a_topic_and_from_a_znode(cluster):
    texts = [each for each in AWKWARD if isinstance(each, str)]
    await cluster.broker.create_topic("007")
    written = [await cluster.broker.produce("007", text, key=text) for text in texts]
    written.append(await cluster.broker.produce("007", None))
    assert [each.value for each in written] == [*texts, None]
    assert await cluster.broker.fetch("007") == written
    for text in texts:
        path = await cluster.keeper.create("/a#b-", text, sequential=True)
        assert await cluster.keeper.get(path) == text
    assert_recorded_unchanged(cluster)


@pytest.mark.cluster(nodes=1)
async def test_a_key_and_a_value_may_be_longer_than_a_typed_line(cluster):
    await cluster.raft.put("k" * 70_000, 'a"' * 35_000)
    assert await cluster.raft.get("k" * 70_000) == 'a"' * 35_000
    assert_recorded_unchanged(cluster)


@pytest.mark.cluster(nodes=3, services=["raft", "ring", "keeper", "broker"])
async def test_a_read_whose_client_dies_has_failed(cluster):
    async def fails(read, argument):
        with pytest.raises(RequestFailed, match="c1 went down"):
            await read(argument)

    await cluster.broker.create_topic("x")
    keeper = cluster.keeper
    async with trio.open_nursery() as nursery:
        for read in (cluster.raft.get, cluster.ring.get, cluster.broker.fetch):
            nursery.start_soon(fails, read, "x")
        for read in (keeper.get, keeper.version, keeper.exists, keeper.children):
            nursery.start_soon(fails, read, "/")
        await trio.sleep(0.0005)
        await cluster.kill("c1")


@pytest.mark.filterwarnings("error")
@pytest.mark.cluster(nodes=1, services=["keeper", "broker"])
async def test_a_block_that_is_thrown_away_at_once_warns(cluster):
    for make, argument in ((cluster.killed, "n1"), (cluster.keeper.locked, "/a"), (cluster.broker.consumer, "t")):
        with pytest.warns(RuntimeWarning, match=f"{argument}.*async with") as caught:
            make(argument)
        assert caught[0].filename == __file__
    async with cluster.paused("n1"):
        pass


@pytest.mark.filterwarnings("error")
@pytest.mark.cluster(nodes=1, services=["keeper"])
async def test_a_test_may_prepare_more_blocks_than_it_enters(cluster):
    table = {"kill": cluster.killed("n1"), "lock": cluster.keeper.locked("/a")}
    table.pop("kill")
    async with [cluster.killed("n1"), cluster.paused("n1")][1]:
        assert cluster.world.node("n1").up


def test_a_test_that_enters_none_of_its_blocks_is_warned_once():
    async def main():
        async with open_cluster(nodes=1) as cluster:
            return [cluster.killed("n1"), cluster.paused("n1")]

    with pytest.warns(RuntimeWarning, match="kill n1.*async with") as caught:
        run_simulated(main)
    assert [each.filename for each in caught] == [__file__]


class Colour(enum.StrEnum):
    RED = "red"


@pytest.mark.cluster(nodes=1)
async def test_what_a_recording_cannot_hold_is_refused_before_it_is_sent(cluster):
    refusals = [(b"a", "decode"), ([1], "json.dumps"), (math.nan, "finite"), (2**63, "whole"), ("\ud800", "surrogate")]
    for value, sentence in refusals:
        with pytest.raises(BadInput, match=sentence):
            await cluster.raft.put("x", value)
    with pytest.raises(BadInput, match="a key must be a str, not 7"):
        await cluster.raft.get(7)
    assert cluster.session.interventions == []
    await cluster.raft.put("x", Colour.RED)
    assert type(await cluster.raft.get("x")) is str


@pytest.mark.cluster(nodes=1)
async def test_a_missing_service_or_client_node_names_the_marker(cluster):
    with pytest.raises(BadInput, match=r'services=\["broker"\]'):
        _ = cluster.broker
    with pytest.raises(BadInput, match="clients=3"):
        cluster.raft.on("c2")
    assert not hasattr(cluster, "rafft")


@pytest.mark.cluster(nodes=3, clients=3)
async def test_only_one_compare_and_set_takes_a_lock(cluster):
    holders = []

    async def contend(node):
        if await cluster.raft.on(node).compare_and_set("lock", None, node):
            holders.append(node)

    async with trio.open_nursery() as nursery:
        for node in cluster.clients:
            nursery.start_soon(contend, node)
    assert holders == [await cluster.raft.get("lock")]


@pytest.mark.cluster(nodes=3, clients=2)
async def test_a_spawned_task_uses_the_client_of_its_node(cluster):
    nodes = []

    async def note():
        nodes.append(cluster.raft.node)

    await cluster.spawn("c2", note)
    await cluster.spawn("n1", note)
    await cluster.sleep(0.01)
    assert nodes == ["c2", "c1"]


@pytest.mark.cluster(nodes=3)
async def test_an_unanswered_write_is_unknown_and_an_unanswered_read_has_failed(cluster):
    await cluster.raft.put("x", 1)
    async with cluster.disconnected(cluster.nodes, "c1", one_way=True):
        with pytest.raises(UnknownOutcome, match="raft: put x 2 on c1"):
            await cluster.raft.put("x", 2)
        with pytest.raises(RequestFailed):
            await cluster.raft.get("x")
    assert await cluster.raft.get("x") == 2


@pytest.mark.cluster(nodes=1)
async def test_time_passes_when_a_dead_client_node_refuses(cluster):
    async with cluster.killed("c1"):
        with pytest.raises(RequestFailed, match="c1 is down"):
            await cluster.raft.put("x", 1)
    assert cluster.now > 0


@pytest.mark.cluster(nodes=3)
async def test_a_leader_is_waited_for(cluster):
    old = await cluster.raft.leader()
    async with cluster.isolated(old):
        assert await cluster.raft.leader(other_than=old) != old
    async with cluster.killed(*cluster.nodes):
        with pytest.raises(TimeoutError, match=r"raft had no leader within 0\.5 s"):
            await cluster.raft.leader(within=0.5)


@pytest.mark.cluster(nodes=3)
async def test_an_answer_has_the_kind_that_is_asked_for(cluster):
    with pytest.raises(AssertionError, match="no str"):
        cluster.ask("leader(raft)", str)
    assert await cluster.raft.leader() == cluster.ask("leader(raft)", str)
    assert type(cluster.ask("term(raft)", float)) is float


@pytest.mark.cluster(services=["ring"], clients=2)
async def test_blind_writes_are_siblings_until_a_reader_replaces_them(cluster):
    ann, bob = cluster.ring, cluster.ring.on("c2")
    assert len(set(await ann.replicas("cart"))) == 3
    await ann.put("cart", "milk")
    await bob.put("cart", "eggs", w=3)
    with pytest.raises(ValueError, match="get_all"):
        await ann.get("cart")
    assert sorted(await ann.get_all("cart")) == ["eggs", "milk"]
    await ann.put("cart", "both")
    assert await bob.get("cart", r=3) == "both"
    await bob.delete("cart")
    assert await ann.get_all("cart") == []


# ---------------------------------------------------------------- the keeper

KEEPER = pytest.mark.cluster(services=["keeper"], nodes=3, clients=2)


@KEEPER
async def test_a_znode_changes_only_at_its_version(cluster):
    keeper = cluster.keeper
    await keeper.create("/a", "0")
    assert await keeper.set("/a", "1", version=0) == await keeper.version("/a") == 1
    with pytest.raises(RequestFailed, match="BADVERSION"):
        await keeper.delete("/a", version=0)
    await keeper.delete("/a")
    assert not await keeper.exists("/a")
    with pytest.raises(BadInput, match="spaces"):
        await keeper.create("/a b")


@KEEPER
async def test_an_ephemeral_znode_ends_with_its_session(cluster):
    owner, other = cluster.keeper, cluster.keeper.on("c2")
    await owner.create("/workers")
    await owner.create("/workers/a", ephemeral=True)
    await other.sync()
    assert await other.children("/workers") == ["a"]
    await owner.close_session()
    await other.sync()
    assert await other.children("/workers") == []


@KEEPER
async def test_a_lock_has_one_holder_and_a_cancelled_task_gives_it_up(cluster):
    ann, bob = cluster.keeper, cluster.keeper.on("c2")
    with trio.move_on_after(2):
        async with ann.locked("/lock") as first:
            with pytest.raises(BadInput, match="its own node"):
                await ann.lock("/lock")
            with pytest.raises(RequestFailed):
                await bob.lock("/lock", timeout=0.2)
            with trio.move_on_after(0.2):
                await bob.lock("/lock")
            await trio.sleep_forever()
    # Neither the cancelled holder nor the cancelled contender is in the way.
    async with ann.locked("/lock", timeout=0.5) as second:
        assert second > first
    assert await ann.children("/lock") == []


@KEEPER
async def test_a_timeout_of_zero_takes_a_free_lock_and_does_not_wait_for_a_held_one(cluster):
    ann, bob = cluster.keeper, cluster.keeper.on("c2")
    await bob.sync()
    async with ann.locked("/lock", timeout=0) as first:
        with trio.fail_after(0.2), pytest.raises(RequestFailed, match="another client"):
            await bob.lock("/lock", timeout=0)
        assert len(await bob.children("/lock")) == 1
    assert await bob.lock("/lock", timeout=0) > first


# ---------------------------------------------------------------- the broker

MANUAL = {"client": {"enable_auto_commit": False}}


async def produce(cluster, values, partitions=1):
    await cluster.broker.create_topic("jobs", partitions=partitions)
    for number, value in enumerate(values):
        await cluster.broker.produce("jobs", value, partition=number % partitions)


def values_of(records):
    return "".join(each.value for each in records)


@pytest.mark.cluster(services=["broker"], nodes=3, broker={"client": {"max_poll_records": 2}})
async def test_a_fetch_reads_to_the_end_after_a_fail_over(cluster):
    await produce(cluster, "abcd")
    with pytest.raises(RequestFailed, match="TOPIC_ALREADY_EXISTS"):
        await cluster.broker.create_topic("jobs")
    old = await cluster.broker.leader("jobs")
    async with cluster.killed(old):
        assert values_of(await cluster.broker.fetch("jobs", offset=1)) == "bcd"
        assert await cluster.broker.leader("jobs") != old


@pytest.mark.cluster(services=["broker"], nodes=3, clients=2, broker=MANUAL)
async def test_what_was_not_committed_is_read_again(cluster):
    await produce(cluster, "abcde")
    async with cluster.broker.consumer("jobs", group="g") as consumer:
        assert values_of(await consumer.take(2)) == "ab"
        await consumer.commit()
        assert await cluster.broker.committed("g", "jobs") == 2
        assert values_of(await consumer.poll(max_records=1)) == "c"
    async with cluster.broker.on("c2").consumer("jobs", group="g") as successor:
        with pytest.raises(TimeoutError, match="3 of 4"):
            await successor.take(4, within=0.2)
        assert values_of(await successor.poll()) == "cde"
        assert await successor.poll(0.1) == []


@pytest.mark.cluster(services=["broker"], nodes=3, broker={"client": {"process_time": "40ms", "max_poll_records": 2}})
async def test_closing_commits_just_what_was_returned(cluster):
    await produce(cluster, "abcde")
    async with cluster.broker.consumer("jobs", group="g") as consumer:
        await cluster.sleep(1)  # Automatic commits are due meanwhile.
        assert not await cluster.broker.committed("g", "jobs")
        await consumer.take(3)
    assert await cluster.broker.committed("g", "jobs") == 3
    async with cluster.broker.consumer("jobs", group="g") as consumer:
        assert values_of(await consumer.take(2)) == "de"
        await consumer.commit()
        assert await cluster.broker.committed("g", "jobs") == 5
    assert cluster.figures("broker").read_twice == 0
    with pytest.raises(BadInput, match="closed"):
        await consumer.poll()


@pytest.mark.cluster(services=["broker"], nodes=3, clients=2, broker=MANUAL)
async def test_members_share_the_records_and_a_killed_one_ends(cluster):
    await produce(cluster, "abcd", partitions=2)
    async with (
        cluster.broker.consumer("jobs", group="g") as one,
        cluster.broker.on("c2").consumer("jobs", group="g") as other,
    ):
        assert sorted(values_of([*await one.take(2), *await other.take(2)])) == list("abcd")
        assert sorted(one.assignment + other.assignment) == [("jobs", 0), ("jobs", 1)]
        async with cluster.killed("c2"):
            pass
        with pytest.raises(RequestFailed, match="ended with the process of c2"):
            await other.poll()


@pytest.mark.parametrize("seed", cases(quick=[1], long=range(2, 8)))
@pytest.mark.parametrize(
    "client",
    [{}, {"group_protocol": "consumer"}, {"partition_assignment_strategy": "cooperative_sticky"}],
    ids=["eager", "consumer", "cooperative"],
)
def test_members_that_come_and_go_get_each_record_once(client, seed):
    rng = random.Random(seed)
    got = []

    async def member(broker):
        await trio.sleep(rng.random())
        async with broker.consumer("jobs", group="g") as consumer:
            for _ in range(4):
                got.extend(await consumer.poll(0.1, max_records=1))
                await trio.sleep(rng.random())

    async def main():
        async with open_cluster(
            services=["broker"], nodes=1, clients=3, seed=seed, broker={"client": client}
        ) as cluster:
            await produce(cluster, "abcdefghijklmno", partitions=3)
            async with trio.open_nursery() as nursery:
                for node in cluster.clients:
                    nursery.start_soon(member, cluster.broker.on(node))
            async with cluster.broker.consumer("jobs", group="g") as last:
                while records := await last.poll():
                    got.extend(records)
            assert_recorded_unchanged(cluster)

    run_simulated(main)
    assert sorted(values_of(got)) == list("abcdefghijklmno")


@pytest.mark.cluster(services=["broker"], nodes=3)
async def test_a_second_consumer_on_a_node_ends_the_first(cluster):
    await produce(cluster, "a")
    async with cluster.broker.consumer("jobs") as first, cluster.broker.consumer("jobs") as second:
        with pytest.raises(RequestFailed, match="a client node has only one"):
            await first.poll()
        assert values_of(await second.poll()) == "a"


@pytest.mark.slow
@pytest.mark.cluster("production")
async def test_a_consumer_in_production_gets_what_is_produced_once_its_block_has_begun(cluster):
    await produce(cluster, "a")
    async with cluster.broker.consumer("jobs", group="g") as consumer:
        async with cluster.slowed("app1", "*", 0.01):
            await cluster.broker.produce("jobs", "b")
        assert values_of(await consumer.take(1)) == "b"
