"""A program without pytest gets the fixture's cluster, with its figures, reports and checks."""

import asyncio
import html

import pytest
import trio
from helpers.tiers import cases

from nodes.faults import Kill
from playground import BadInput, ChecksFailed, Cluster, Session, Spec, load_scenario, open_cluster, run_simulated
from playground.meters.recorder.full import FullRecorder, full_recorder_of
from playground.testing.markers import read_markers
from playground.testing.trial import Trial


async def lose_the_leader(cluster):
    await cluster.raft.put("x", 1)
    await cluster.kill(await cluster.raft.leader())
    await cluster.raft.put("x", 2)


async def lose_a_record(cluster):
    await cluster.broker.create_topic("t", replicas=1)
    await cluster.broker.produce("t", "lost")
    leader = await cluster.broker.leader("t")
    async with cluster.killed(leader):
        await cluster.do(f"wipe {leader}")


def played(body, *arguments, **settings):
    async def main():
        async with open_cluster(*arguments, **settings) as cluster:
            await body(cluster)
        return cluster

    return run_simulated(main)


def test_a_program_and_a_test_get_the_same_run(tmp_path):
    trial = Trial(*read_markers(tmp_path / "test_it.py", "open_cluster", {"seed": 7}, None, None))
    trial.run(lambda: lose_the_leader(trial.cluster))
    cluster = played(lose_the_leader, seed=7)
    assert cluster.report() == trial.cluster.report()
    assert cluster.figures("raft") == trial.cluster.figures("raft")
    assert cluster.figures("raft").served == 2


def test_a_broken_guarantee_raises_only_if_checks_are_asked_for():
    settings = {"services": ["broker"], "nodes": 4}
    assert played(lose_a_record, **settings, may_fail=["no-such-check"]).report().startswith("✗")
    with pytest.raises(ChecksFailed) as raised:
        played(lose_a_record, **settings, checks=True)
    allowed = played(lose_a_record, **settings, checks=True, may_fail=list(raised.value.checks))
    assert allowed.figures("broker").lost_writes == 1


def test_the_checkers_look_at_the_world_while_a_program_sleeps(monkeypatch):
    looks = []
    monkeypatch.setattr(FullRecorder, "look", lambda self: looks.append(self.session.world.now))
    played(lambda cluster: trio.sleep(1.09))
    assert [at // 100_000 for at in looks] == list(range(10))


def test_the_fast_mode_has_no_checker_and_no_meter(monkeypatch):
    async def body(cluster):
        await lose_the_leader(cluster)
        await cluster.do("expect leader(raft)")

    monkeypatch.delattr(FullRecorder, "__init__")
    played(body, measure=False)


@pytest.mark.parametrize("spec", cases(quick=[None], slow=["side-by-side"]))
def test_a_replay_on_demand_tells_what_measuring_from_the_start_does(spec):
    def answers(measure):
        found = []

        async def body(cluster):
            await lose_the_leader(cluster)
            found.append(cluster.figures("raft"))
            await cluster.do("isolate follower for 50ms")
            cluster.session.do("raft: get x")  # Its client has yet to take it, in this same instant.
            found.append(cluster.report())
            with pytest.raises(AssertionError) as failure:
                await cluster.do("expect outage(raft) < 1ms")
            found.append(str(failure.value))

        cluster = played(body, spec, measure=measure)
        return [*found, cluster.report(verbose=True), cluster.now, cluster.holdings("raft")]

    assert answers(measure=False) == answers(measure=True)


def test_a_fault_that_is_given_to_the_world_itself_is_replayed_too():
    async def body(cluster):
        await cluster.do("slow n1 -- n2 5ms")
        cluster.world.inject(Kill(await cluster.raft.leader()))
        await cluster.raft.put("x", 1)
        await cluster.do("heal")
        cluster.world.inject(Kill("n1"))
        cluster.figures("raft")

    assert played(body, measure=False).report(verbose=True) == played(body).report(verbose=True)


def test_a_change_that_no_replay_has_is_refused_with_its_remedy():
    async def body(cluster):
        cluster.world.end(cluster.world.node("n1"), "unplugged")
        await cluster.raft.put("x", 1)

    with pytest.raises(BadInput, match="measure=True"):
        played(body, measure=False).figures("raft")
    assert played(body).figures("raft").served == 1


def test_a_report_inside_the_block_leaves_the_run_alone():
    async def with_report(cluster):
        await lose_the_leader(cluster)
        assert "so far" in cluster.report()
        assert "kill n" in cluster.html_report()

    assert played(with_report).report(verbose=True) == played(lose_the_leader).report(verbose=True)


def test_a_notebook_gets_the_page_in_a_frame_and_a_value_stays_text():
    page = played(lambda cluster: cluster.raft.put("x", "<script>")).html_report()
    assert "&lt;script&gt;" in page
    assert "<script>" not in page
    assert html.unescape(page._repr_html_().split('"')[1]) == page


def test_one_outage_has_three_units():
    cluster = played(lose_the_leader)
    seconds = cluster.figures("raft").longest_outage
    assert seconds > 0
    assert cluster.ask("outage(raft)") == pytest.approx(seconds * 1e3)
    assert full_recorder_of(cluster.session).result().figures["raft"].longest_outage == round(seconds * 1e6)


@pytest.mark.cluster(services=["ring"], nodes=4)
async def test_a_new_node_gains_what_it_then_holds(cluster):
    keys = [f"k{number}" for number in range(30)]
    for key in keys:
        await cluster.ring.put(key, 1, w=3)
    began = cluster.now
    await cluster.do("add node")
    await cluster.sleep(3)
    (move,) = cluster.moves("ring")
    held = cluster.holdings("ring")
    own = sorted([key for key in keys if "n5" in await cluster.ring.replicas(key)])
    assert held.items["n5"] == own != []
    assert (move.gained, move.total, sum(held.counts.values())) == ({"n5": len(own)}, 90, 90)
    assert move.share == cluster.figures("ring").moved_share == pytest.approx(100 * len(own) / 90)
    assert began <= move.began < move.began + move.duration < cluster.now


@pytest.mark.cluster(services=["broker"], nodes=3, clients=2)
async def test_holdings_are_chosen_by_kind_and_group(cluster):
    broker = cluster.broker
    await broker.create_topic("t")
    async with broker.consumer("t", group="a"), broker.on("c2").consumer("t", group="b"):
        assert cluster.holdings("broker", "leaders").items[await broker.leader("t")] == ["t/0"]
        assert cluster.holdings("broker", group="b").items == {"c2": ["t/0"]}
        with pytest.raises(BadInput, match='group="a" or group="b"'):
            cluster.holdings("broker", "partitions")
        with pytest.raises(BadInput, match='no copies at the moment; it has "replicas"'):
            cluster.holdings("broker", "copies")


@pytest.mark.parametrize(
    "client", [{}, {"partition_assignment_strategy": "cooperative_sticky"}, {"group_protocol": "consumer"}]
)
def test_at_the_event_of_a_rebalance_its_holdings_and_its_one_move_are_there(client):
    async def body(cluster):
        await cluster.broker.create_topic("t", partitions=6)
        rebalances = cluster.events("broker", "rebalanced")
        for name, counts in (("c1", {"c1": 6}), ("c2", {"c1": 3, "c2": 3})):
            cluster.session.do(f"consume t --group g on {name}")
            await rebalances.receive()
            assert cluster.holdings("broker", group="g").counts == counts
        (move,) = cluster.moves("broker", "partitions")
        assert [(each.old, each.new) for each in move.hand_overs] == [("c1", "c2")] * 3
        assert (move.share, move.has_ended) == (50, True)
        assert move.duration > 0
        await cluster.kill("c2")
        assert cluster.holdings("broker", group="g").imbalance == 100

    played(body, services=["broker"], nodes=3, clients=2, broker={"client": client})


def test_a_report_says_how_long_a_request_has_waited():
    async def body(cluster):
        await cluster.sleep(1)
        await cluster.slow("c1", "n1", 0.2, one_way=True)
        await cluster.raft.get("x")

    assert ", after 20" in played(body, nodes=1).report()


async def test_a_dead_voter_keeps_its_vote(cluster):
    await cluster.sleep(1)
    await cluster.kill("n2")
    held = cluster.holdings("raft")
    assert (held.counts["n2"], held.down) == (1, ("n2",))


def test_trios_time_passes_alike_in_a_second_cluster():
    async def main():
        for _ in range(2):
            async with open_cluster(nodes=1, limit="3s") as cluster:
                await trio.sleep(2)
                assert cluster.now == 2
        return trio.current_time()

    assert run_simulated(main) == 4


@pytest.mark.parametrize("run", [trio.run, lambda main: asyncio.run(main())])
def test_another_event_loop_is_told_of_run_simulated(run):
    async def main():
        async with open_cluster():
            pass

    with pytest.raises(BadInput, match=r"playground\.run_simulated\(main\)"):
        run(main)


@pytest.mark.parametrize(
    ("mistake", "remedy"),
    [(lambda cluster: cluster.ring, 'services=["ring"]'), (lambda cluster: cluster.raft.on("c9"), "clients=3")],
)
def test_no_remedy_needs_pytest(mistake, remedy):
    with pytest.raises(BadInput) as raised:
        played(mistake)
    assert str(raised.value).endswith(f"give it {remedy}")


def test_a_bare_session_has_no_figures():
    with pytest.raises(BadInput, match="open_cluster"):
        Cluster(Session(Spec(), 1)).figures("raft")


def test_a_scenario_is_loaded_from_a_path(tmp_path):
    path = tmp_path / "mine.chaos"
    path.write_text("at 1s kill n1\n", encoding="utf-8")
    assert load_scenario(path) == load_scenario(str(path))


@pytest.mark.parametrize(
    "use",
    [
        lambda cluster: cluster.raft.get("x"),
        lambda cluster: cluster.sleep(1),
        lambda cluster: cluster.do("put x 1"),
        lambda cluster: cluster.do("wait 1s"),
        lambda cluster: cluster.until(lambda: False),
        lambda cluster: cluster.spawn("n1", trio.sleep_forever),
        lambda cluster: cluster.install("n1", trio.sleep_forever),
    ],
    ids=["request", "sleep", "command", "script", "until", "spawn", "install"],
)
def test_awaiting_a_cluster_after_its_block_is_refused(use):
    async def main():
        async with open_cluster(Spec(nodes=("n1",))) as cluster:
            pass
        with trio.fail_after(5), pytest.raises(BadInput, match="the cluster's block has ended"):
            await use(cluster)

    run_simulated(main)
