"""The schedule search of a user's class finds bugs, injects only what the node survives, and reports only real runs."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from functools import partial
from itertools import product
from pathlib import Path

import pytest
from helpers.own_bugs import CORRECT, source_of
from helpers.own_nodes import subclass
from helpers.tiers import cases
from msgspec.structs import replace

from playground.checks.decision import decide
from playground.cli.main import _main
from playground.config.own_code import hosting
from playground.experiments.own_nodes import Searched, search_node
from playground.runner.run import played
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.search import searching
from playground.usercode.hosts.maelstrom.search.clients import READ, WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.consistency_check import finish
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.guests import BareGuest, SharedCode
from playground.usercode.hosts.maelstrom.search.moves import moves_of
from playground.usercode.hosts.maelstrom.search.plan import Plan, Setting, Tolerance
from playground.usercode.hosts.maelstrom.search.realization import replay_in_simulator
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.testing.preparation import prepare_scenario

RELAY = """
from algorithms.maelstrom import Node

class Store(Node):
    def on_start(self):
        self.store = {}

    def on_message(self, message):
        request = message.get("request", message)
        if self.name != self.nodes[0]:
            self.send(self.nodes[0], "relay", request=request)
        elif request["type"] == "read":
            self.reply(request, value=self.store.get(request["key"]))
        elif request["type"] == "write":
            self.store[request["key"]] = request["value"]
            self.reply(request)
"""
"""It is right unless a message arrives twice."""
STALE = (
    RELAY.replace("self.name != self.nodes[0]", "False")
    + """
    def on_start(self):
        self.store = {}
        self.send(self.nodes[0], "hello")
"""
)
"""Each server has its own data. They talk, so that nobody takes this for the code of a single server."""
TICKING = subclass(
    "Node",
    """
def on_start(self):
    self.fired = []
    self.set_timer("short", 0.1)
    self.set_timer("long", 0.3, 0.5)
def on_timer(self, name):
    self.fired.append((name, self.now))
    self.send(self.peers[0], "tick")
def on_write(self, message):
    self.reply(message)
    self.save("a", message["value"])
    self.save("b", message["value"])
    self.send(self.peers[0], "saved")
def on_read(self, message):
    self.reply(message, value=self.load("b"))
""",
)
ALL = ("lose", "reorder", "duplicate", "pause", "power-loss")


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


def written(source: str, name: str = "node.py") -> str:
    Path(name).write_text(source, encoding="utf-8")
    return name


def searched(source: str, steps: int = 20_000, **options) -> Searched:
    return search_node(prepare_scenario(written(source)).scenario, steps, **options)


def cluster_of(source: str, *kinds: str) -> Cluster:
    settings = MaelstromSettings("lin-kv", node="node.py", duplicates="never")
    plan = Plan("maelstrom", settings, Tolerance.of(kinds), (("n0", "n1", "n2"),), ("{}",), True, 1_000_000)
    cluster = Cluster(plan, Setting(plan.clusters[0], "{}", 1), partial(BareGuest, SharedCode("node.py", source)))
    cluster.start()
    return cluster


def fired(cluster: Cluster, node: str) -> list[tuple[str, float]]:
    return cluster.hosts[node].server.guest.subject().fired


# ---------------------------------------------------------------- steps


def test_a_timer_may_be_late_but_is_never_early_nor_ahead_of_an_earlier_one_of_its_server() -> None:
    cluster = cluster_of(TICKING, *ALL)
    assert not cluster.fire("n0", "long")
    assert cluster.fire("n0", "short")
    assert cluster.fire("n0", "long")
    assert cluster.fire("n1", "short")
    assert fired(cluster, "n0") == [("short", 0.1), ("long", 0.3)]
    assert fired(cluster, "n1") == [("short", 0.3001)]


def test_no_timer_is_late_for_a_node_that_survives_no_pauses() -> None:
    cluster = cluster_of(TICKING, "halves")
    assert cluster.fire("n0", "long")
    assert [at for _, at in fired(cluster, "n1")] == [pytest.approx(0.1, abs=0.001)]


@pytest.mark.parametrize(
    ("kinds", "possible"),
    [
        ((), [False, True, False, True]),
        (("lose",), [True, False, False, False]),
        (("reorder",), [True, True, False, False]),
        (("duplicate",), [False, True, True, True]),
        (("reorder", "duplicate"), [True, True, True, True]),
    ],
)
def test_messages_overtake_and_repeat_only_if_the_node_survives_that(kinds: tuple[str, ...], possible: list) -> None:
    cluster = cluster_of(TICKING, *kinds)
    for value in (101, 102):
        cluster.ask("n0", Request(WRITE, 0, value))
    first, second = cluster.links["n0", "n1"]
    assert [cluster.deliver(each) for each in (second, first, first, second)] == possible


def test_servers_without_a_disk_keep_a_majority_up() -> None:
    cluster = cluster_of(RELAY, "kill")
    assert [cluster.restart(each) for each in ("n0", "n0", "n1")] == [True, True, False]


@pytest.mark.parametrize("spared", [0, 1])
def test_a_stalled_disk_holds_messages_back_and_loses_its_writes_here_and_in_the_simulator(spared: int) -> None:
    cluster = cluster_of(TICKING, *ALL)
    cluster.stall("n0")
    cluster.ask("n0", Request(WRITE, 0, 101))
    cluster.restart("n0", spared)
    cluster.ask("n0", Request(READ, 0, 102))
    assert not cluster.links
    with pytest.raises(Broken):
        finish(cluster)
    run = replay_in_simulator(load(written(TICKING)).spec, cluster.plan, cluster.setting, moves_of(cluster))
    assert run.is_broken("consistency")
    assert len(run.session.world.node("n0").disk.saved("maelstrom").cells) == spared


# ---------------------------------------------------------------- searches


@pytest.mark.slow
def test_a_failure_is_short_is_told_with_its_copy_and_fails_in_a_replay() -> None:
    failure = searched(RELAY).failure
    story = "\n".join(failure.story)
    assert (failure.check, failure.steps <= 7) == ("consistency", True)
    assert re.search(
        r"n0 receives relay\(request=write \d+\) from n\d AGAIN \(a duplicate from step \d\):\s+store", story
    )
    assert len(re.findall(r"Steps? \d", story)) >= 2
    assert played(failure.recording).is_broken("consistency")


@pytest.mark.slow
@pytest.mark.parametrize("faults", ["none", "partition", "partition+reorder+pause"])
def test_a_node_gets_only_the_faults_that_it_lists(faults: str) -> None:
    found = searched(f"{RELAY}\n    faults = {faults!r}", 600)
    assert (found.failure, found.evidence.doubts, found.counts["copied"]) == (None, (), 0)
    assert "copied message" not in dict(found.evidence.faults)


@pytest.mark.slow
def test_the_result_does_not_depend_on_comments() -> None:
    one, other = searched(STALE), searched(f"# import random, max_log\n{STALE}")
    assert (one.steps, one.failure.story) == (other.steps, other.failure.story)


@pytest.mark.slow
def test_a_pass_gives_no_tick_to_a_check_that_saw_nothing() -> None:
    found = searched(source_of("register"), 500)
    assert {seen.kind for seen in found.evidence.seen} == {"request", "peer-message", "liveness"}


@pytest.mark.slow
def test_a_node_that_refuses_everything_does_not_pass() -> None:
    assert _main(["explore", written(subclass("Node", "pass")), "--steps", "300", "--jobs", "1"]) == 3


@pytest.mark.slow
def test_lives_share_no_global_variable() -> None:
    source = "SEEN = []\n" + subclass("Node", "def on_start(self):\n    assert not SEEN\n    SEEN.append(1)")
    found = searched(source, 300)
    assert (found.failure, found.evidence.doubts) == (None, ())


def test_an_exception_is_told_with_its_line() -> None:
    failure = searched(subclass("Node", "def on_read(self, message):\n    self.missing")).failure
    assert (failure.check, failure.steps, failure.story[-1]) == ("no-crash", 1, "    line 4, in on_read: self.missing")


def test_a_failure_that_the_simulator_does_not_repeat_is_not_the_users(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        searching,
        "replay_in_simulator",
        lambda spec, plan, setting, moves: replay_in_simulator(spec, plan, setting, ()),
    )
    found = searched(STALE, 1_000)
    assert found.failure is None
    assert "the simulator did not reproduce a failure of consistency" in found.evidence.doubts[0].fact


@pytest.mark.slow
def test_a_node_that_reads_max_log_gets_small_ones() -> None:
    failure = searched(subclass("Node", 'def on_start(self):\n    assert self.init.get("max_log", 9) > 3')).failure
    assert failure.check == "assertions"


def test_a_node_may_inherit_from_a_neighbouring_file() -> None:
    written(STALE, "base.py")
    assert searched("from base import Store\nclass Mine(Store):\n    pass").failure.check == "consistency"


@pytest.mark.slow
def test_a_machine_may_take_its_records_from_a_neighbouring_file() -> None:
    written(source_of("single_decree"), "base.py")
    found = searched("from base import Server\nclass Mine(Server):\n    pass", 300)
    assert (found.failure, found.evidence.succeeded > 0) == (None, True)


@pytest.mark.slow
def test_a_sandbox_and_other_processes_find_the_same() -> None:
    here, spread = searched(STALE), searched(STALE, jobs=2)
    scenario = prepare_scenario("node.py").scenario
    with hosting().confined("node.py") as admit:
        confined = search_node(replace(scenario, spec=admit(scenario.spec)))
    assert here.failure.story == spread.failure.story == confined.failure.story


@pytest.mark.slow
def test_workers_that_are_spawned_find_the_same() -> None:
    start = (
        "import multiprocessing, sys; multiprocessing.set_start_method('spawn'); from playground.cli.main import _main"
    )
    ran = subprocess.run(
        [sys.executable, "-c", f"{start}; sys.exit(_main(['explore', '{written(STALE)}', '--jobs', '2', '--json']))"],
        capture_output=True,
    )
    assert json.loads(ran.stdout)["story"] == list(searched(STALE).failure.unfolded)


QUICK = (
    "register/no-write-back",
    "shared_log/refused-swap-counts",
    "lock_server/token-not-saved",
)
HARDER = (
    "viewstamped/longest-log-wins",
    "viewstamped/gap-in-log",
    "multi_paxos/first-value-adopted",
    "multi_paxos/promise-not-saved",
    "two_phase/vote-not-saved",
    "lease/never-runs-out",
    "counter/counted-twice",
    "single_decree/accepts-any-ballot",
)
"""`tests/bench/own_raft.py --others` searches for all of `own_bugs.BUGS`."""


@pytest.mark.parametrize("name", cases(slow=QUICK, long=HARDER))
def test_the_bugs_of_many_algorithms_are_found_and_told_in_100_columns(name: str) -> None:
    found = searched(source_of(name), 1_000_000)
    assert found.evidence.doubts == ()
    assert max(map(len, (*found.failure.story, *found.failure.unfolded))) <= 100


@pytest.mark.parametrize(
    ("name", "steps"),
    cases(slow=product(("raft", "lock_server", "single_decree"), [1_000]), long=product(CORRECT, [5_000])),
)
def test_a_correct_node_passes_and_serves(name: str, steps: int) -> None:
    found = searched(source_of(name), steps)
    gaps = [gap.fact for gap in decide((), found.evidence).gaps]
    assert (found.failure, gaps) == (None, [])


# ---------------------------------------------------------------- commands


def test_explore_saves_a_run_that_needs_no_code(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["explore", written(STALE), "--jobs", "1"]) == 1
    Path("node.py").unlink()
    (saved,) = Path("state").rglob("node-*.json")
    assert saved.name in capsys.readouterr().err
    _main(["replay", str(saved)])
    assert "✗ consistency" in capsys.readouterr().out


def test_a_sweep_reports_the_failure_of_the_search_as_its_run(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["sweep", written(STALE), "--jobs", "1", "--no-store", "--json", "out.json"]) == 1
    (run,) = json.loads(Path("out.json").read_text(encoding="utf-8"))["runs"]
    assert "REPLIES to" in capsys.readouterr().out
    assert "consistency" in run["checks"]


@pytest.mark.parametrize(
    "run", [(), pytest.param(("--profile", "rounds", "--seed", "1", "--check", "consistency"), marks=pytest.mark.slow)]
)
def test_shrink_writes_the_run_of_the_search(run: tuple[str, ...], capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["shrink", written(STALE), *run, "--to", "small.toml"]) == 0
    assert "REPLIES to" in capsys.readouterr().err
    assert len(load("small.toml").lines) <= 5
    assert _main(["run", "small.toml", "--node", "node.py"]) == 1
    assert "✗ consistency" in capsys.readouterr().out


def test_a_report_gives_no_tick_to_a_check_that_saw_nothing(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "maelstrom-echo", "--with", "time=200ms", "-v"]) == 0
    said = capsys.readouterr().out
    assert re.search(r"- one-leader +no leader with a term was observed; .*`role`", said)
    assert "checks passed, 3 had no data" in said


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["node.py", "--crashes", "1"], "--crashes applies only to a model"),
        (["synod", "--steps", "5"], "--steps applies only to your"),
    ],
)
def test_an_option_of_the_other_kind_is_refused(
    words: list[str], said: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _main(["explore", *words]) == 2
    assert said in capsys.readouterr().err
