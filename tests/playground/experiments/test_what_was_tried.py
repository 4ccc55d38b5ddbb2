"""A sweep gives a subject what it survives, says what it has tried, and tells failures apart by their cause."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking

from algorithms.units import SECOND
from playground.checks.verdict import CheckResult, Finding
from playground.cli.main import _main
from playground.cluster.recording import Intervention, Recording
from playground.experiments.causes import cause_of, new_causes
from playground.experiments.shrinking.edits import whole_faults
from playground.language import parse, write_command
from playground.model.spec import Spec
from playground.nemesis.fault_kinds import KINDS, ending
from playground.nemesis.tally import injected
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.serve.chaos import begin_chaos, chaos_for
from playground.serve.cluster import served_scenario
from playground.system_api.registry import system_of
from playground.usercode.hosts.program.failures import which_exception
from playground.usercode.testing.programs.setup import Setup, scenario_of

CLUSTER = 'title = "t"\n[cluster]\nnodes = 3\n[workload]\nrate = 10\nuntil = "1s"\n'
PROXY = """from algorithms.maelstrom.examples import Proxy
class Mine(Proxy):
    workload = "lin-kv"
"""
COUNTS_BOOTS = """    def on_start(self):
        assert not self.load("began"), "booted twice"
        self.save("began", True)
"""


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def swept(name, text, *options):
    """The exit code, and the JSON of the one scenario."""
    Path(name).write_text(text, encoding="utf-8")
    code = _main(["sweep", name, "--jobs", "1", "--no-store", "--json", "out.json", *options])
    return code, json.loads(Path("out.json").read_bytes())["scenarios"][0]


def commands(*texts):
    return tuple(Intervention(at, each) for at, each in enumerate(texts))


# ---------------------------------------------------------------- the table


@pytest.mark.parametrize(
    ("begin", "end"),
    [
        ("power-loss n1", "restart n1"),
        ("disk n1 slow 5ms", "disk n1 ok"),
        ("slow-node n1 5ms", "slow-node n1 off"),
        ("lose n1 -> n2 50%", "heal n1 -> n2"),
        ("hold n1 -> n2", "release n1 -> n2"),
        ("partition n1 | n2", "heal"),
        ("restart n1", None),
        ("slow-node n1 off", None),
    ],
)
def test_the_table_says_which_command_ends_a_fault(begin, end):
    found = ending(parse(begin))
    assert (found and write_command(found)) == end


def test_a_fault_is_left_out_with_its_end_unless_that_ends_others_too():
    texts = "kill n1", "cut n1 -> n2", "lose n2 -> n3 50%", "restart n1", "heal", "restart n2"
    assert whole_faults(Recording(Spec(), 1, commands(*texts), 9)) == [(0, 3), (1,), (2,), (4,), (5,)]


def test_only_beginnings_of_faults_are_counted():
    texts = (
        "kill n1", "power-loss n2", "restart n1", "restart n1", "restart n2", "pause c1", "resume c1", "cut n1 -> n2",
        "partition n1 | n2", "heal", "disk n1 slow 5ms", "disk n1 ok", "drift n1 +5ppm", "drift n1 +0ppm",
    )  # fmt: skip
    once = dict.fromkeys(("kill", "power-loss", "all servers down", "bounce", "client-pause", "slow-disk", "drift"), 1)
    assert injected(commands(*texts), Spec(("n1", "n2"), ("c1",))) == {**once, "partition": 2}


# ---------------------------------------------------------------- what a subject gets


def test_a_system_gets_only_what_it_survives_unless_a_scenario_lists_more(monkeypatch):
    monkeypatch.setattr(system_of("raft").fault_model, "survives", ("pause", "lose"), raising=False)
    assert read_scenario(f"{CLUSTER}[chaos]", "t", "t").chaos.kinds == ("pause", "lose", "transfer", "members")
    assert read_scenario(f"{CLUSTER}[chaos]\nonly = ['kill']", "t", "t").chaos.kinds == ("kill",)


@pytest.mark.slow
def test_a_node_gets_crashes_only_if_it_saves_state_and_lists_no_faults(capsys):
    code, report = swept("plain.py", PROXY, "--seeds", "3")
    assert (code, "kill" in report["tried"]["never"], "partition" in report["tried"]["faults"]) == (0, True, True)
    assert capsys.readouterr().out.startswith("The code saves no state, so restarts are not tested")
    assert swept("listing.py", f'{PROXY}{COUNTS_BOOTS}    faults = "partition"\n', "--seeds", "3")[0] == 0
    assert swept("saving.py", PROXY + COUNTS_BOOTS, "--seeds", "3", "--with", "faults=partition")[0] == 0
    code, report = swept("saving.py", PROXY + COUNTS_BOOTS, "--seeds", "20", "--until-failure")
    assert (code, report["causes"][0]["cause"]) == (1, "assertions: saving.py, line 5")
    assert _main(report["causes"][0]["repeat"].split()[1:]) == 1
    assert _main(["run", "saving.py"]) == 0


@pytest.mark.slow
def test_a_single_server_that_must_answer_everything_passes_without_faults(capsys):
    assert swept("echo.py", PROXY.replace("Proxy", "Echo").replace("lin-kv", "echo"), "--seeds", "1")[0] == 0
    assert "so no faults are injected" in capsys.readouterr().out


@pytest.mark.slow
def test_all_faults_are_those_of_the_table():
    tried = swept("plain.py", PROXY, "--seeds", "8", "--with", "faults=all", "--profile", "uniform")[1]["tried"]
    assert {"kill", "partition", "drift", "failing-disk"} <= {*tried["faults"]}


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["membership", "uniform", "rounds"])
def test_the_faults_of_a_served_cluster_aim_at_what_exists_and_add_nothing(profile):
    pytest.importorskip("kio")
    run = Run(served_scenario(["broker"], None, (), print))
    run.play_to(SECOND)
    run.session.do("topic create payments --partitions 2")
    run.play_to(2 * SECOND)
    begin_chaos(run, chaos_for(run.session.spec, profile))
    run.play_to((12 if profile == "rounds" else 30) * SECOND)
    requests = [each.text for each in run.session.interventions[1:] if each.is_request]
    assert requests or profile == "rounds"
    assert all("payments/" in each or "shut" in each for each in requests), requests


@pytest.mark.slow
def test_programs_lose_all_servers_in_some_runs_and_never_start_meanwhile():
    Path("saves.py").write_text("import time\nwhile True:\n    open('f', 'w').write('x')\n    time.sleep(0.5)\n")
    scenario, most = scenario_of(Setup(programs=("saves.py",), servers=("saves.py",)), with_faults=True), 0
    for seed in range(12):
        down = set()
        for each in Run.of(scenario, seed).play().recording_before_settling.interventions:
            verb, node, *_ = *each.text.split(), ""
            if verb == "restart":
                down.remove(node)
                assert node != "saves" or len(down) <= 1
            elif verb in KINDS and KINDS[verb].end == "restart":
                down.add(node)
            most = max(most, len(down - {"saves"}))
    assert most == 3


# ---------------------------------------------------------------- empty passes


@pytest.mark.slow
def test_a_pass_names_what_was_and_was_not_injected(capsys):
    chaos = "[chaos]\nprofile = 'uniform'\nstart = '300ms'\nduration = '1s'\ngap = '100ms'\nonly = ['pause']"
    code, report = swept("s.toml", CLUSTER + chaos, "--seeds", "2", "--profile", "uniform")
    tried, printed = report["tried"], capsys.readouterr().out
    assert (code, [*tried["faults"]], tried["succeeded"] > 0) == (0, ["pause"], True)
    injected = f"faults injected: pause ({tried['faults']['pause']})"
    assert f"{injected}\n  never injected: {len(tried['never'])} other" in printed
    swept("s.toml", CLUSTER + chaos, "--seeds", "2", "--profile", "uniform", "-v")
    assert f"{injected}\n  never injected: kill, power-loss," in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (f"{CLUSTER}[chaos]\nduration = '1ms'\ngap = '60s'", "faults were requested, but none were injected"),
        (
            f"steps = '''kill all\nwait 9s'''\n{CLUSTER}[cluster.raft.client]\nrequest_timeout = '200ms'",
            "no request succeeded",
        ),
    ],
    ids=["no fault", "no work"],
)
def test_a_sweep_that_has_tried_nothing_is_unknown(capsys, text, reason):
    code, report = swept("s.toml", text, "--seeds", "2", *(["--profile", "uniform"] if "chaos" in text else []))
    assert (code, report["empty"]) == (3, reason)
    assert "? s.toml" in capsys.readouterr().out


def test_a_served_cluster_that_nobody_has_used_is_unknown(capsys):
    assert _main(["serve", "raft", "--port", "0", "--time", "0s"]) == 3
    assert "no request succeeded" in capsys.readouterr().out


# ---------------------------------------------------------------- causes


def test_a_cause_is_the_check_and_which_finding_whatever_the_sentence_says():
    sentence = "a.py has failed: KeyError: 'k7' (a.py, line 5)"
    finding = Finding(sentence, 1, which=which_exception("KeyError: 'k7' (a.py, line 5)"))
    assert cause_of(CheckResult("no-crash", "fail", sentence, (finding,))) == "no-crash: KeyError in a.py, line 5"
    assert cause_of(CheckResult("no-crash", "fail", sentence, (Finding(sentence, 1),))) == "no-crash"


def test_a_known_cause_hides_what_follows_from_it_and_nothing_else():
    assert new_causes(["no-crash: KeyError", "at-most-once", "liveness"], ["keyerror"]) == ["at-most-once"]
    assert new_causes(["liveness"], ["keyerror"]) == ["liveness"]


@pytest.mark.slow
def test_a_search_goes_past_one_bug_to_the_next(capsys, monkeypatch):
    skip_shrinking(monkeypatch)
    Path("two.py").write_text(
        "import os, time\n"
        "if os.path.exists('began'):\n"
        "    raise KeyError('restarted')\n"
        "open('began', 'w').close()\n"
        "while True:\n"
        "    before = time.monotonic()\n"
        "    time.sleep(0.05)\n"
        "    assert time.monotonic() - before < 0.06\n"
    )

    def tested(*options):
        return _main(["test", "two.py", "--jobs", "1", "--seeds", "12", *options]), capsys.readouterr().out

    code, report = tested("--keep-going")
    assert (code, "with 2 causes" in report, Path("two-failure-2.toml").exists()) == (1, True, True)
    code, report = tested("--known", "KeyError")
    assert (code, "crashed with AssertionError" in report, "crashed with KeyError" in report) == (1, True, False)
    code, report = tested("--known", "KeyError", "--known", "line 8", "--crashes-only")
    assert (code, report.count("known cause and counted as passed")) == (0, 2)


@pytest.mark.slow
def test_the_json_lists_all_weaknesses_that_could_have_done_the_harm():
    script = 'set services=["ring"]\nwait 1s\nkill n1 n2 n3\nremove node n1 --force\nwait 1500ms\n'
    _, scenario = swept("forced.chaos", script, "--seeds", "1")
    (finding,) = scenario["by_design"]
    assert "ring.sloppy_quorum=false" in [suspect["prevention"] for suspect in finding["suspects"]]
