"""The wait for a first leader is not among the outages of a TOML scenario, just as in a script."""

import pytest

from playground.runner.evidence import run_scenario
from playground.scripts.files.scenario import read_scenario
from playground.system_api.registry import system_of


def figures_of(service, steps):
    settings = f"[cluster.{service}]\n{system_of(service).workloads.prerequisite}"
    cluster = f"[cluster]\nnodes = 3\nservices = ['{service}']\n{settings}\n[workload]\nrate = 20"
    scenario = read_scenario(f"title = 't'\nseed = 3\nsteps = '''{steps}'''\n{cluster}", "t", "t")
    return run_scenario(scenario).figures[service]


@pytest.mark.parametrize("service", ["raft", "paxos", "broker", "keeper", "ring"])
def test_a_run_without_faults_counts_no_outage(service):
    figures = figures_of(service, "wait 1500ms")
    assert (figures.outage_count, figures.total_outage) == (0, 0)


@pytest.mark.parametrize("time", ["0s", "1s"])
def test_the_outage_of_a_fault_counts_also_during_the_start(time):
    figures = figures_of("raft", f"at {time} kill n1 n2 for 1s\nwait 2s")
    assert (figures.outage_count, figures.total_outage) == (1, figures.longest_outage)
