"""`playground run --compare`, and a script's `compare`. The answers are held against theory."""

import json
import shlex
from xml.etree import ElementTree

import pytest
from helpers.measured import scenario_of
from helpers.releases import playground

from playground.scripts.files.compared_designs import designs_of, heading_of, read_alternatives

RAFT = 'set services=["raft"]\n'
SECOND = 1_000_000


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, options=""):
        (tmp_path / "t.chaos").write_text(text, encoding="utf-8")
        return playground("run", "t.chaos", *shlex.split(options))

    return run


def compared(run, text, options="--seeds 2"):
    ran = run(text, f"{options} --jobs 1 --json -")
    return ran.code, json.loads(ran.out)["designs"]


@pytest.mark.parametrize(
    ("texts", "designs"),
    [
        (["nodes=3,5"], ["nodes=3", "nodes=5"]),
        (["nodes = 3, 5, 3"], ["nodes=3", "nodes=5"]),
        (["ring.sloppy_quorum=true ring.sloppy_quorum=false"], ["sloppy_quorum=true", "sloppy_quorum=false"]),
        (['zones=["a", "b"],2'], ["zones=[a, b]", "zones=2"]),
        (["ring.w=1,2", "zones=1,3"], [f"ring.w={w}, zones={zones}" for w in "12" for zones in "13"]),
    ],
)
def test_values_are_read_as_people_write_them_and_combined(texts, designs):
    assert list(map(heading_of, designs_of(read_alternatives(texts, ""), ""))) == designs


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "options", "complaint"),
    [
        (
            "kill n5",
            "--compare nodes=5,3",
            'with nodes=3: the scenario\'s step "kill n5" cannot run with these settings',
        ),
        ("kill any 4 of all", "--compare nodes=5,3", "the cluster has only 3 nodes"),
        ("compare nodes=5,3\nkill n5", "", "(with nodes=3), line 2"),
        ("kill n1", "--compare nodes=5", "two or more different values"),
        ("kill n1", "--compare nodes=3,4,5,6,7 --compare zones=1,2,3,4,5", "configurations; the limit is 24"),
        ("kill n1", "--compare nodes=3,5 --seeds 1001", "at most 1,000 seeds"),
        ("kill n1", "--compare nodes=3,5 --set nodes=7", "use only one of them"),
        ("kill n1", "--compare nodes=3,5 --save run.json", "choose it with --set nodes=3"),
        ("kill n1", "--seeds 3 --save run.json", "choose it with --seed in place of --seeds"),
        ("kill n1", "--jobs 2", "require --seeds or --compare"),
        ("kill n1", "--set nodes=3,5,7", "did you mean: --compare nodes=3,5,7"),
        ("set nodes=3,5\nkill n1", "", "did you mean: compare nodes=3,5"),
        pytest.param(f"compare zones={'[' * 9_000}\nkill n1", "", "limited to 5,000 characters", id="long"),
        ("kill n1\ncompare nodes=3,5", "", "move it above line 1"),
    ],
)
def test_what_cannot_be_compared_is_refused_before_any_run(run, monkeypatch, text, options, complaint):
    monkeypatch.delattr("playground.runner.run.Run.go_on")
    ran = run(text, options)
    assert (ran.code, ran.out) == (2, "")
    assert complaint in ran.err


@pytest.mark.slow
def test_a_design_of_a_script_is_the_cluster_that_set_would_give_whichever_comes_first():
    assert scenario_of("compare nodes=3,7\nkill n1", "nodes=7").spec == scenario_of("kill n1", "nodes=7").spec


def test_a_longer_election_timeout_takes_its_upper_end_along():
    raft = scenario_of("kill n1", "raft.election_timeout_shortest=1s").spec.services[1].settings
    assert raft.election_timeout_longest == 2 * SECOND


@pytest.mark.slow
def test_it_takes_2f_plus_1_nodes_to_survive_f_and_the_worst_run_can_be_repeated(run):
    code, designs = compared(run, f"compare nodes=3,4,5\n{RAFT}kill any 2 of all\nwait 2s\nexpect outage() < 1s")
    outages = [design["figures"]["raft"]["longest_outage"] for design in designs]
    assert (code, [design["verdict"] for design in designs]) == (1, ["fail", "fail", "pass"])
    assert [outage["median"] == pytest.approx(2 * SECOND, rel=0.1) for outage in outages] == [True, True, False]
    assert {tuple(each["seed"] for each in design["runs"]) for design in designs} == {(1, 2)}
    alone = playground(*shlex.split(outages[1]["repeat"])[1:], "--json", "-")
    assert json.loads(alone.out)["figures"]["raft"]["longest_outage"] == outages[1]["worst"]


@pytest.mark.slow
def test_acks_1_saves_the_round_trip_to_the_followers_and_loses_what_an_isolated_leader_takes(run):
    text = 'set services=["broker"]\nisolate partition-leader(orders/0) for 2s\nwait 1s'
    code, designs = compared(run, text, "--compare broker.client.acks=1,all --seeds 1")
    one, every = (design["figures"]["broker"] for design in designs)
    assert one["latency_p50"]["median"] < 0.7 * every["latency_p50"]["median"]
    assert (code, one["lost_writes"]["median"] > 0, every["lost_writes"]["worst"]) == (1, True, 0)


@pytest.mark.slow
def test_a_sloppy_quorum_serves_both_sides_of_a_partition_and_a_strict_one_is_never_stale(run):
    text = 'compare ring.sloppy_quorum=true,false\nset services=["ring"]\npartition n1 n2 app1 | n3 n4 n5 app2'
    sloppy, strict = (design["figures"]["ring"] for design in compared(run, text, "--seeds 1")[1])
    assert sloppy["availability"]["worst"] > strict["availability"]["median"]
    assert sloppy["stale_reads"]["median"] > strict["stale_reads"]["worst"] == 0


@pytest.mark.slow
def test_the_files_can_be_written_again_and_a_fault_that_misses_nodes_of_one_design_is_named(run, tmp_path):
    text = f"{RAFT}partition n1 n2 | n3 n4 n5\nwait 300ms"
    options = "--compare nodes=5,7 --seeds 1 --jobs 1 --json t.json --junit t.xml --html t.html"
    assert (run(text, options).code, (ran := run(text, options)).code) == (0, 0)
    assert "nodes=7, line 2: " in ran.out
    assert len(list(ElementTree.parse(tmp_path / "t.xml").iter("testsuite"))) == 2
    assert "nodes=7" in (tmp_path / "t.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_seeds_alone_give_the_median_and_the_worst_of_the_single_runs(run):
    text = f"{RAFT}set nodes=3\nkill leader\nwait 500ms"
    alone = [json.loads(run(text, f"--seed {seed} --json -").out) for seed in (1, 2, 3)]
    _, median, worst = sorted(each["figures"]["raft"]["longest_outage"] for each in alone)
    code, (design,) = compared(run, text, "--seeds 3")
    outage = design["figures"]["raft"]["longest_outage"]
    assert (code, design["settings"], outage["median"], outage["worst"]) == (0, [], median, worst)
