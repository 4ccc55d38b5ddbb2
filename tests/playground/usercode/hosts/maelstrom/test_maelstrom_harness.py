"""The clients, the network and the command line treat a node as Maelstrom does, and never cause a failure."""

from __future__ import annotations

import json
from itertools import combinations, pairwise
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario, subclass, verdict
from msgspec.structs import replace

from nodes.faults import Constant, Uniform
from playground.cli.main import _main
from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import Session, replay
from playground.debugger.sharing.sharing import as_scenario
from playground.experiments.sweeps.batch import identity, pack, run_batch, version
from playground.language import write_step
from playground.nemesis.nemesis import Nemesis
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load, read_scenario
from playground.testing.markers import read_markers
from playground.usercode.hosts.maelstrom.report import lives

SECOND = 1_000_000
TWICE = "duplicate c1 c2 c3 services -- all 100%; duplicate all -- all 100%; wait 1s"
REGISTER = subclass(
    "Node",
    """
    workload, faults = "lin-kv", "none"
    def on_message(self, m):
        self.fail(m, 10) if m["type"] == "cas" else self.forward(m, "lin-kv")
    """,
)


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return tmp_path


def servers_by_client(running: Run) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for each in running.operations:
        found.setdefault(each.process.partition("/")[0], set()).add(dict(each.details)["node"])
    return found


# ---------------------------------------------------------------- clients


def test_each_server_has_a_client_that_stays_with_it_to_the_final_read() -> None:
    running = played(scenario("g-counter", changes="nodes=4"))
    assert servers_by_client(running) == {"c1": {"n0"}, "c2": {"n1"}, "c3": {"n2"}, "c4": {"n3"}}


def test_clients_ask_any_server_on_request() -> None:
    assert servers_by_client(played(scenario("g-counter", changes="server=any")))["c2"] == {"n0", "n1", "n2"}


def test_slow_replies_do_not_lower_the_rate_and_a_client_waits_for_each() -> None:
    running = played(scenario("echo", changes="time=10s,concurrency=2,rate=20,latency=20ms"))
    assert 190 < len(running.operations) < 210
    assert {each.process for each in running.operations} == {"c1/0", "c2/0"}


@pytest.mark.slow
@pytest.mark.parametrize("workload", ["g-counter", "txn-list-append", "lin-kv"])
def test_no_link_repeats_a_request_even_if_it_is_forwarded_or_for_a_service(workload: str) -> None:
    steps = f"reorder all services -- all services 50% within 200ms; {TWICE}"
    assert failures(run(scenario(workload, changes="nodes=3,rate=100,keys=1", steps=steps))) == {}


def test_a_failure_names_the_requests_that_were_repeated_on_request() -> None:
    detail = failures(run(scenario("txn-list-append", changes="nodes=3,duplicates=possible", steps=TWICE)))
    assert """c1's request {"type":"txn",""" in detail["consistency"]
    assert "was delivered twice to n0" in detail["consistency"]


@pytest.mark.slow
def test_a_recording_without_the_settings_keeps_its_clients_also_as_a_scenario() -> None:
    first = played(scenario("g-counter", changes="server=any,duplicates=possible", steps=TWICE))
    stored = json.loads(recording.save(first.recording))
    service = stored["spec"]["services"][0]
    del service["settings"]["duplicates"], service["client"]["server"]
    old, digest = recording.load(json.dumps(stored).encode(), "old"), Digest()
    replay(old, observers=(digest.observe,))
    assert digest.hexdigest() == first.digest
    assert read_scenario(as_scenario(old, "Old"), "old", "old.toml").spec == first.scenario.spec


@pytest.mark.slow
def test_a_register_without_cas_is_told_how_to_leave_it_out() -> None:
    assert "--with cas=0" in verdict(scenario("lin-kv", REGISTER, "rate=100")).gaps[0].advice
    assert failures(verdict(scenario("lin-kv", REGISTER, "rate=100,cas=0"))) == {}


def test_a_request_that_never_succeeds_in_a_few_attempts_is_no_pass() -> None:
    result = verdict(scenario("g-counter", subclass("Counter", "def on_add(self, m): pass")))
    assert result.gaps[0].fact.startswith("no add ever succeeded")


@pytest.mark.slow
def test_commits_that_are_dropped_fail() -> None:
    source = subclass("Logs", "def on_commit_offsets(self, m): self.reply(m)")
    assert "lost-commit" in failures(run(scenario("kafka", source, "nodes=1,rate=200")))["consistency"]


@pytest.mark.slow
def test_after_the_time_for_recovery_a_wrong_read_gets_no_second_chance() -> None:
    body = "def on_read(self, m): self.reply(m, value=getattr(self, 'last', 0)); self.last = sum(self.everything())"
    source = subclass("Counter", body)
    assert failures(run(scenario("g-counter", source))) == {}
    assert "wrong-count" in failures(run(scenario("g-counter", source, "recovery=1s")))["consistency"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "verdicts"),
    [
        ("self.fail(m, 11)", {"availability": "unknown", "liveness": "fail"}),
        (
            "[self.cancel_timer('t') for _ in range(10_001)]",
            dict.fromkeys(("protocol", "availability", "liveness"), "unknown"),
        ),
        ("self.reply(m, echo=0)", {"consistency": "fail"}),
    ],
)
def test_a_computer_that_was_too_slow_once_excuses_only_what_it_can_cause(body: str, verdicts: dict[str, str]) -> None:
    running = Run(scenario("echo", subclass("Echo", f"def on_echo(self, m): {body}")))
    lives(running.session.world, "maelstrom")[0].slowdown = 5.0
    list(running.go_on())
    result = running.result()
    assert {each.name: each.verdict for each in result.checks if each.verdict != "pass"} == verdicts
    assert result.is_undecided == ("fail" not in verdicts.values())


# ---------------------------------------------------------------- partitions


def test_partitions_and_pauses_take_turns_and_last_the_interval_on_average() -> None:
    lines = list(Nemesis(10 * SECOND).lines(1, ("a", "b", "c"), 0, 4_000 * SECOND))
    lengths = [later.step.at - earlier.step.at for earlier, later in pairwise(lines)]
    assert [write_step(each.step).endswith("heal") for each in lines] == [False, True] * (len(lines) // 2)
    assert 9 * SECOND < sum(lengths) / len(lengths) < 11 * SECOND
    assert 19 * SECOND < max(lengths) <= 20 * SECOND


@pytest.mark.parametrize("nodes", [2, 3, 4, 5, 7])
def test_every_partition_cuts_servers_and_no_client_and_healing_keeps_the_latency(nodes: int) -> None:
    found = scenario("echo", changes=f"nodes={nodes},time=60s,faults=partition,nemesis_interval=2s,server_latency=50ms")
    session = Session(found.spec, 1)
    link = session.world.network.link
    for partition, heal in zip(*[iter(found.fault_schedule(1))] * 2, strict=True):
        for body in partition.step.actions:
            session.do(body.command)
        assert any(link(a, b).blocked or link(b, a).blocked for a, b in combinations(found.spec.nodes, 2))
        assert not any(link(client, each).blocked for client in found.spec.clients for each in found.spec.nodes)
        for body in heal.step.actions:
            session.do(body.command)
        assert link("n0", "n1").latency == link("services", "n1").latency == Constant(50_000)
        assert link("c1", "n0").latency == Uniform(1_000, 3_000)


# ---------------------------------------------------------------- Maelstrom's command line


def maelstrom_test(flags: str, capsys) -> tuple[int, str]:
    code = _main(["maelstrom", "test", *flags.split()])
    return code, "".join(capsys.readouterr())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("base", "flags", "changes"),
    [
        ("Echo", "-w echo --nodes n1 --log-stderr --no-ssh", "nodes=n1,concurrency=1,time=1s,rate=5,"),
        (
            "UniqueIds",
            "-w unique-ids --node-count 3 --availability total --nemesis partition",
            "interval=10000ms,availability=100",
        ),
        ("GrowOnlySet", "-w broadcast --topology tree --latency 10 --latency-dist uniform", "server_latency=0ms..20ms"),
        ("Counter", "-w pn-counter --node-count 2 --rate 20.5 --availability 0.995", "availability=99.5,recovery=10s"),
        ("Logs", "-w kafka --node-count 2 --concurrency 2n --rate 200", "concurrency=4,"),
        (
            "Proxy",
            "--node-count 3 --concurrency 4n --rate 50 --latency 200 --with cas=0",
            "keys=2,timeout=2000ms,cas=0",
        ),
        (
            "Transactions",
            "-w txn-rw-register --consistency-models read-committed,serializable",
            "committed+serializable",
        ),
    ],
)
def test_maelstroms_flags_become_a_run_that_can_be_repeated(base: str, flags: str, changes: str, here, capsys) -> None:
    Path("a.py").write_text(subclass(base, "pass"), encoding="utf-8")
    code, report = maelstrom_test(f"--bin a.py --time-limit 1 {flags}", capsys)
    digest, repeat = (next(each for each in report.splitlines() if word in each) for word in ("digest", "repeat:"))
    assert (code, changes in repeat) == (0, True)
    assert _main(repeat.replace("'", "").split()[2:]) == 0
    assert digest in capsys.readouterr().out


def test_several_tests_have_seeds_of_their_own_and_end_with_the_first_failure(here, capsys) -> None:
    Path("good.py").write_text(subclass("Echo", "pass"), encoding="utf-8")
    Path("bad.py").write_text(subclass("Echo", "def on_echo(self, m): self.reply(m, echo=0)"), encoding="utf-8")
    found = [
        maelstrom_test(f"-w echo --bin {each} --time-limit 1 --test-count 3", capsys) for each in ("good.py", "bad.py")
    ]
    assert [(code, report.count("repeat:"), report.split()[-1]) for code, report in found] == [(0, 3, "3"), (1, 1, "1")]


def test_an_undecided_test_has_a_mark_and_an_exit_code_of_its_own(here, capsys) -> None:
    Path("a.py").write_text(subclass("Counter", "def on_add(self, m): pass"), encoding="utf-8")
    code, report = maelstrom_test("-w g-counter --bin a.py --node-count 2 --time-limit 1 --rate 50", capsys)
    assert (code, report[0]) == (3, "?")


@pytest.mark.parametrize(
    ("flags", "words"),
    [
        ("--concurrency 2m", "such as 10 or 2n"),
        ("--node-count 50 --concurrency 2n", "between 1 and 99"),
        ("--nemesis partitions", 'did you mean "partition"'),
        ("--nemesis partition --nemesis-interval nan", "must be numbers"),
        ("--availability 50", "from 0 to 1"),
        ("--nodes a=b", "invalid node name"),
        ("-w txn-list-append --consistency-models serialisable", 'did you mean "serializable"'),
    ],
)
def test_a_bad_flag_is_one_sentence(flags: str, words: str, capsys) -> None:
    code, report = maelstrom_test(f"--bin cat {flags}", capsys)
    assert (code, len(report.splitlines()), words in report) == (2, 1, True)


# ---------------------------------------------------------------- pytest and Dask


@pytest.mark.parametrize(
    ("stated", "workload"),
    [({}, "lin-kv"), ({"services": ["maelstrom"]}, "lin-kv"), ({"maelstrom": {"workload": "echo"}}, "echo")],
)
def test_a_marker_with_a_node_gets_its_service_and_the_workload_of_the_class(stated, workload: str, tmp_path) -> None:
    (tmp_path / "a.py").write_text(REGISTER, encoding="utf-8")
    spec = read_markers(tmp_path / "test_a.py", "test_a", {"node": "a.py", "nodes": 3, **stated}, None, None)[0].spec
    assert (spec.services[0].settings.workload, len(spec.clients)) == (workload, 3)


@pytest.mark.slow
def test_a_dask_worker_runs_a_node_and_its_package_as_they_are_now(here) -> None:
    dask_workers = pytest.importorskip("playground.experiments.sweeps.dask_workers")
    from playground.usercode.hosts.maelstrom.guests.guest import ADMITTED

    Path("echo_parts").mkdir()
    verdicts, identities = [], set()
    for sweep, (own, imported) in enumerate([("", ""), (" + '!'", ""), ("", ""), ("", " + '!'")]):
        Path("echo_parts/__init__.py").write_text(f"def answer(m): return m['echo']{imported}", encoding="utf-8")
        body = f"workload = 'echo'\ndef on_echo(self, m): self.reply(m, echo=answer(m){own})"
        Path("a.py").write_text("from echo_parts import answer\n" + subclass("Node", body), encoding="utf-8")
        of_the_worker, found = dict(ADMITTED), load("a.py")
        ADMITTED.update(of_the_worker)  # The sweep loads the file in another process.
        found = replace(found, lines=scenario("echo").lines, chaos=None)
        verdicts += [
            each.verdict for each in dask_workers.afresh(str(sweep), run_batch, pack(found), range(1), version())
        ]
        identities.add(identity(found))
    assert (verdicts, len(identities)) == (["pass", "fail", "pass", "fail"], 3)
