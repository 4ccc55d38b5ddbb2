"""`--set`: a scenario or the default cluster with other settings."""

import pytest

from playground import load_scenario
from playground.cli.main import app
from playground.config.default_cluster import showcase
from playground.config.table_conversion import validate_spec
from playground.config.variation import varied
from playground.io.errors import BadInput
from playground.scripts.files.scenario import load
from playground.scripts.files.what_if import edited


def broker_of(spec):
    return next(each for each in spec.services if each.name == "broker")


def test_settings_that_repeat_a_changed_one_follow_it():
    spec = varied(showcase(), ["raft.members=['n1','n2','n5']"])
    spec = varied(spec, ["nodes=3", "broker.num_partitions=2", "broker.client.acks=1"])
    broker = broker_of(spec)
    assert (spec.members("raft"), broker.settings.controllers, spec.work("broker").round_robin) == (("n1", "n2"), 3, 2)
    assert {broker.client_settings(name).acks for name in spec.clients} == {"1"}
    validate_spec(spec, "a saved run")


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        (["nodes=3", "broker.controllers=5"], "controllers .5. exceeds"),
        (["nodes=2"], r"the replication factor \(n = 3\) exceeds the node count \(2\)"),
        (["nodes=many"], '"nodes" must be an integer'),
        (["broker.num_partitions=0"], '"num_partitions" must be at least 1'),
        (["broker.client.acks=2"], '"acks"'),
        (["redis.members=1"], 'no service "redis"; valid services: ring, raft, broker'),
        (["ring.w"], "expects KEY=VALUE"),
    ],
)
def test_what_is_given_and_impossible_is_refused(settings, sentence):
    with pytest.raises(BadInput, match=f"^--set.*{sentence}"):
        varied(showcase(), settings)


def test_a_step_that_names_a_node_that_is_gone_is_refused_before_the_run(tmp_path):
    path = tmp_path / "mine.toml"
    path.write_text('title = "Mine"\nsteps = "kill n5"\n', encoding="utf-8")
    with pytest.raises(
        BadInput, match=r'^--set: the scenario\'s step "kill n5" cannot run with these settings: unknown node'
    ):
        edited(load(str(path)), ["nodes=3"])


def test_a_profile_does_not_draw_what_was_set():
    scenario = load("raft-leader-crash").with_profile("swarm")
    assert len({scenario.drawn_for_seed(seed).spec.disk.sync for seed in range(8)}) > 1
    assert {edited(scenario, ["disk.sync=7ms"]).drawn_for_seed(seed).spec.disk.sync for seed in range(8)} == {7_000}


@pytest.mark.slow
def test_a_saved_run_and_its_repeat_line_have_the_settings(tmp_path, capsys):
    def playground(*arguments):
        app.main([*map(str, arguments)], standalone_mode=False)
        return capsys.readouterr().out

    saved = tmp_path / "run.json"
    *_, digest, repeat = playground("run", "raft-leader-crash", "--set", "nodes=3", "--save", saved).splitlines()
    assert repeat.strip() == "repeat: playground run raft-leader-crash --set nodes=3 --seed 1"
    replayed = playground("replay", saved)
    assert (digest.split()[1] in replayed, "n3" in replayed, "n4" in replayed) == (True, True, False)
    with pytest.raises(BadInput, match='unknown node "n4"'):
        playground("why", repeat, "role(n4)")
    with pytest.raises(BadInput, match="--set applies only to scenarios"):
        playground("why", saved, "--set", "nodes=5")


def test_the_api_applies_the_settings_with_which_a_scenario_is_loaded(tmp_path):
    (tmp_path / "any.chaos").write_text("kill n1\n", encoding="utf-8")
    (tmp_path / "large.chaos").write_text("kill n7\n", encoding="utf-8")
    assert len(load_scenario("raft-leader-crash", ["nodes=3"]).spec.nodes) == 3
    for script in tmp_path.iterdir():
        assert len(load_scenario(str(script), ["nodes=7"]).spec.nodes) == 7


@pytest.mark.parametrize(
    ("settings", "words"),
    [(["ring.n=2"], 'no service "ring"'), ("nodes=3", "a list of strings"), ({"nodes": 3}, "a list of strings")],
)
def test_the_api_refuses_settings_that_could_have_no_effect(settings, words):
    with pytest.raises(BadInput, match=words):
        load_scenario("raft-leader-crash", settings)
