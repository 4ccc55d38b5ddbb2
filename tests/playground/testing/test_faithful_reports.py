"""Reports, metrics and conditions describe the run that the program saw, or raise an error."""

from contextlib import suppress
from pathlib import Path

import pytest
from helpers.tiers import cases

from nodes.faults import Kill
from playground import BadInput, ChecksFailed, Session, open_cluster, run_simulated
from playground.testing.markers import read_markers
from playground.testing.trial import Trial

QUERIES = {
    "report": lambda cluster: cluster.report(),
    "html_report": lambda cluster: cluster.html_report(),
    "markdown_report": lambda cluster: cluster.markdown_report(),
    "report_data": lambda cluster: cluster.report_data(),
    "figures": lambda cluster: cluster.figures("raft"),
    "holdings": lambda cluster: cluster.holdings("raft"),
    "moves": lambda cluster: cluster.moves("raft"),
    "metric": lambda cluster: cluster.ask("stale-reads(raft)"),
    "check": lambda cluster: cluster.ask("broken(linearizable)"),
    "traffic": lambda cluster: cluster.ask("bytes(raft)"),
}


def played(body, **settings):
    async def main():
        async with open_cluster(nodes=3, **settings) as cluster:
            await body(cluster)
        return cluster

    return run_simulated(main)


async def corrupt(cluster):
    await cluster.raft.put("x", 1)
    values = cluster.machine(await cluster.raft.leader(), "raft").state.state_machine.store._values
    values["x"] = 666
    return values


async def corrupt_read_and_restore(cluster):
    values = await corrupt(cluster)
    assert await cluster.raft.get("x") == 666
    values["x"] = 1


def test_a_corrupt_read_fails_the_report_by_default():
    cluster = played(corrupt_read_and_restore)
    assert cluster.ask("broken(linearizable)") is True
    assert "✗ linearizable" in cluster.report()
    assert "666" in cluster.html_report()
    assert "666" in cluster.markdown_report()


def test_a_corrupt_read_fails_a_test_with_the_fixture():
    trial = Trial(*read_markers(Path(__file__), "test", {"nodes": 3}, None, None))
    with pytest.raises(ChecksFailed) as raised:
        trial.run(lambda: corrupt_read_and_restore(trial.cluster))
    assert "linearizable" in raised.value.checks
    assert trial.cluster.ask("broken(linearizable)") is True


@pytest.mark.parametrize("query", QUERIES)
@pytest.mark.parametrize(("body", "difference"), [(corrupt, "state of n"), (corrupt_read_and_restore, "responses")])
def test_the_fast_mode_rejects_a_replay_that_diverges(body, difference, query):
    cluster = played(body, measure=False)
    for _ in range(2):
        with pytest.raises(BadInput, match=f"{difference}.*measure=True"):
            QUERIES[query](cluster)


def test_the_default_mode_simulates_the_run_once(monkeypatch):
    cluster = played(lambda cluster: cluster.raft.put("x", 1))
    monkeypatch.delattr(Session, "__init__")
    assert cluster.figures("raft").served == 1
    assert cluster.report().startswith("✓")


def test_the_fast_mode_can_stop_between_any_two_events_of_an_instant():
    async def body(cluster):
        await cluster.raft.put("x", 1)
        cluster.session.do("raft: put x 2")
        for step in range(60):
            cluster.world.step()
            cluster.figures("raft")
            if step == 30:
                cluster.world.inject(Kill("n1"))

    assert played(body, measure=False, network={"latency": "1ms"}).report().startswith("✓")


@pytest.mark.parametrize("service", cases(slow=["raft", "ring", "paxos", "broker", "keeper"]))
def test_inspecting_a_machine_does_not_count_as_changing_it(service):
    async def body(cluster):
        for line in ("wait 500ms", "kill n1 for 300ms", "add node\nwait 300ms"):
            with suppress(BadInput):  # Some systems have fixed members.
                await cluster.do(line)
            cluster.report()
            for node in cluster.current_nodes:
                cluster.machine(node, service).view()
            cluster.figures(service)

    played(body, services=[service], workload={"rate": 20}, measure=False).report()


@pytest.mark.slow
@pytest.mark.parametrize("measure", [True, False])
def test_a_stored_file_is_not_read_again(measure, tmp_path, monkeypatch):
    async def body(cluster):
        path = Path("a.txt")
        for version in ("first", "second"):
            path.write_text(version * 500, "utf-8")
            await cluster.do(f'file put "{path}" as {version}')
        path.unlink()

    monkeypatch.chdir(tmp_path)
    cluster = played(body, services=["ring"], measure=measure)
    monkeypatch.chdir(tmp_path.parent)
    assert max(cluster.holdings("ring").counts.values()) == 4
    assert cluster.ask("messages(ring)") > 0
    assert cluster.report().startswith("✓")
    assert "a.txt" in cluster.html_report()
