"""A comparison shows its table early, and leaves out the services that it does not touch."""

import json
import re
from pathlib import Path

import pytest
from helpers.measured import scenario_of
from helpers.releases import playground

from playground.experiments import experiment
from playground.experiments.sweeps import batch
from playground.experiments.sweeps.progress import CURSOR_UP, ERASE_LINE
from playground.experiments.sweeps.untouched import untouched_services, without_services
from playground.io.terminal import Outlet

OF_RAFT = "compare raft.pre_vote=true,false\nwait 10ms"
ONLY_RAFT = f'set services=["raft"]\nset nodes=1\n{OF_RAFT}'


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, options):
        Path("t.chaos").write_text(text, encoding="utf-8")
        return playground("run", "t.chaos", "--jobs", "1", *options.split())

    return run


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setattr(Outlet, "isatty", lambda _: True)
    monkeypatch.setattr("rich.console.detect_legacy_windows", lambda: False)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "40")
    monkeypatch.setenv("LINES", "3")


def test_a_terminal_gets_a_table_after_the_first_seed_which_fits_its_window_and_is_erased(run, terminal):
    ran = run(ONLY_RAFT, "--seeds 2")
    headline, rest = re.findall(r"([^\r\n]*)\n", ran.err.replace(ERASE_LINE, ""))
    assert headline == "So far, after 1 of 2 seeds: t.chaos"
    assert rest.endswith("more lines")
    assert ran.err.count(CURSOR_UP + ERASE_LINE) == 2
    assert "with 2 seeds each" in ran.out


def test_a_pipe_gets_only_the_last_table(run):
    ran = run(ONLY_RAFT, "--seeds 2")
    assert (ran.out.count("t.chaos"), ran.err) == (1, "")


def test_ctrl_c_leaves_the_table_of_the_finished_seeds(run, terminal, monkeypatch):
    def interrupted(scenario, seed, **options):
        if seed > 1:
            raise KeyboardInterrupt
        return batch.run_seed(scenario, seed, **options)

    monkeypatch.setattr(experiment, "run_seed", interrupted)
    ran = run(ONLY_RAFT, "--seeds 2")
    assert ran.code == 130
    assert "with 1 seed each" in ran.out


@pytest.mark.parametrize(
    ("setting", "script", "untouched"),
    [
        ("raft.pre_vote=false", "kill leader", "ring broker"),
        ("workload.ring.keys=1", "set nodes=3\npartition n1 | rest for 1s", "raft broker"),
        ("acks=1", "use production\nkill n1", "ring raft"),
        ("acks=1", "kill random but leader", "ring"),
        ("acks=1", "kill owner(x)", "raft"),
        ("acks=1", "set ring.w=1\nkill n1", "raft"),
        ("nodes=3", "kill n1", ""),
        ("acks=1", 'set network.latency="200ms"\nkill n1', ""),
        ("acks=1", "set capacity=100\nkill n1", ""),
        ("acks=1", "kill n1\nwipe n1", ""),
        ("acks=1", "add node", ""),
        ("acks=1", "kill n1\nexpect outage() < 1s", ""),
    ],
)
def test_a_service_is_left_out_only_if_it_can_neither_fail_nor_change_the_others(setting, script, untouched):
    assert untouched_services([scenario_of(script), scenario_of(script, setting)]) == untouched.split()


@pytest.mark.slow
def test_the_ring_has_as_many_stale_reads_without_the_other_services():
    whole = scenario_of("kill n1\nwait 2s", "ring.r=1")
    alone = without_services(whole, ["raft", "broker"])
    counts = [batch.run_seed(scenario, 3).details.figures["ring"].stale_reads for scenario in (whole, alone)]
    assert counts[0] == counts[1] > 0


@pytest.mark.slow
def test_a_table_names_what_was_left_out_and_json_has_everything(run):
    assert "Not simulated: ring and broker" in run(OF_RAFT, "--seeds 1").out
    designs = json.loads(run(OF_RAFT, "--seeds 1 --json -").out)["designs"]
    assert {"ring", "raft", "broker"} <= set(designs[0]["figures"])


@pytest.mark.slow
def test_a_failure_counts_only_if_the_whole_cluster_has_it(run, monkeypatch):
    def failing_alone(scenario, seed, **options):
        result = batch.run_seed(scenario, seed, **options)
        return result._replace(verdict="error") if len(scenario.spec.services) == 1 else result

    monkeypatch.setattr(experiment, "run_seed", failing_alone)
    ran = run(OF_RAFT, "--seeds 1")
    assert ran.code == 0
    assert "Not simulated" not in ran.out
