"""A script and a TOML scenario can choose some services of a named cluster, in any order."""

import json
from itertools import permutations

import pytest

from playground.config.default_cluster import CLUSTERS
from playground.io.errors import BadInput
from playground.scripts.files.scenario import read_scenario, script_scenario


def script(services, *lines):
    return script_scenario("\n".join((f"set services={json.dumps(services)}", *lines, "kill n1")), "t", "t")


def toml(cluster, services, more=""):
    text = f'title = "t"\nuse = "{cluster}"\nsteps = "kill n1"\n[cluster]\nservices = {json.dumps(services)}\n{more}'
    return read_scenario(text, "t", "t")


@pytest.mark.parametrize("services", list(permutations(["raft", "ring", "broker"])), ids="-".join)
@pytest.mark.parametrize(("key", "having"), [("delete", ["ring"]), ("put", ["raft", "ring"]), ("produce", ["broker"])])
def test_a_workload_setting_goes_to_the_first_service_that_has_it(services, key, having):
    first = next(name for name in services if name in having)
    plain = script(services, f"set workload.{key}=7")
    assert plain.spec == script(services, f"set workload.{first}.{key}=7").spec
    assert any(f"applies only to {first}" in each for each in plain.remarks) == (len(having) > 1)


def test_a_workload_setting_that_no_service_has_is_refused():
    with pytest.raises(BadInput, match='a raft workload has no "delete"'):
        script(["raft", "broker"], "set workload.delete=1")


@pytest.mark.parametrize("cluster", CLUSTERS)
@pytest.mark.parametrize("services", [["raft"], ["broker", "ring"], ["paxos"], ["keeper", "raft"]], ids="-".join)
def test_toml_chooses_services_as_a_script_does(cluster, services):
    scenario = toml(cluster, services, "nodes = 3")
    scripted = script(services, f"use {cluster}", "set nodes=3")
    assert (scenario.spec, scenario.expect) == (scripted.spec, scripted.expect)
    assert [line.step for line in scenario.lines] == [line.step for line in scripted.lines]


def test_toml_can_add_a_service_with_a_name_of_its_own():
    spec = toml("production", ["raft", "second"], 'second.kind = "raft"').spec
    assert [(each.name, each.kind) for each in spec.services] == [("raft", "raft"), ("second", "raft")]


@pytest.mark.parametrize(
    ("services", "more", "sentence"),
    [([], "", "1 to 10 distinct"), (["rafft"], "", 'did you mean "raft"'), (["raft"], "ring.n = 2", "cluster.ring")],
)
def test_a_mistake_in_the_choice_is_named(services, more, sentence):
    with pytest.raises(BadInput, match=sentence):
        toml("production", services, more)
