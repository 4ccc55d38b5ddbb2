"""A sweep without `--profile` mixes profiles, and every run of it can be repeated."""

from __future__ import annotations

import json
import shlex
from collections import Counter
from itertools import count
from pathlib import Path

import pytest
from helpers.tiers import cases

from playground.cli.main import _main
from playground.experiments.sweeps.batch import run_profile, run_seed
from playground.experiments.sweeps.behaviour import Reach
from playground.experiments.sweeps.mix import FIRST_AHEAD, FIXED, Mix, profiles_to_mix
from playground.scripts.files.scenario import load, read_scenario

SMALL = 'title = "t"\n[cluster]\nnodes = 1\n[workload]\nrate = 5\n[chaos]\nstart = "200ms"\nduration = "300ms"\n'
FAILING = SMALL.replace("[cluster]", 'steps = "wait until value(x) == 1 within 1ms"\n[cluster]')


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    Path("small.toml").write_text(SMALL, encoding="utf-8")
    Path("failing.toml").write_text(FAILING, encoding="utf-8")


def swept(arguments, code=0):
    assert _main(f"sweep {arguments} --json out.json".split()) == code
    return json.loads(Path("out.json").read_bytes())


def mixed(text):
    return profiles_to_mix(read_scenario(text, "t", "t"))


@pytest.mark.slow
def test_each_failure_prints_the_command_that_repeats_it_and_the_store_keeps_that(capsys):
    report = swept("failing.toml --seeds 5 --jobs 1", 1)
    printed = capsys.readouterr().out
    assert report["scenarios"][0]["profiles"] == {"": 1, "outages": 1, "recovery": 1, "retries": 1, "rounds": 1}
    for each in report["runs"]:
        assert each["scenario"] == "failing.toml"
        assert f"repeat: {each['repeat']}\n" in printed
        assert _main([*shlex.split(each["repeat"])[1:], "--json", "-"]) == 1
        assert json.loads(capsys.readouterr().out)["digest"] == each["digest"]
    assert _main(["history", "show", "--json"]) == 0
    assert json.loads(capsys.readouterr().out) == report


@pytest.mark.slow
def test_a_seed_under_two_profiles_is_not_taken_for_a_flaky_run():
    for seeds in ("1..2", "2..3", "1..2"):
        swept(f"small.toml --seeds {seeds} --jobs 1")
    assert _main(["history", "flaky"]) == 0


@pytest.mark.slow
def test_a_profile_that_is_asked_for_is_the_only_one():
    runs = swept("small.toml --seeds 3 --jobs 1 --profile calm")["runs"]
    assert [each["repeat"] for each in runs] == [f"playground run small.toml --profile calm --seed {n}" for n in "123"]


@pytest.mark.parametrize("seeds", cases(slow=[FIRST_AHEAD + 4], long=[40]))
def test_the_runs_do_not_depend_on_the_number_of_workers(seeds):
    one, three = (swept(f"small.toml --seeds {seeds} --jobs {jobs}")["runs"] for jobs in (1, 3))
    assert [(each["repeat"], each["digest"]) for each in one] == [(each["repeat"], each["digest"]) for each in three]


def test_measuring_a_run_does_not_change_it():
    result, reach = run_profile(load("small.toml"), 1, "")
    assert result.digest == run_seed(load("small.toml"), 1).digest
    assert len(reach.behaviours) > 5


@pytest.mark.parametrize(
    "text",
    [
        SMALL.partition("[chaos]")[0],
        f'{SMALL}profile = "calm"',
        f'{SMALL}[expect]\nfails = ["linearizable"]\nbecause = "b"',
        SMALL.replace("[cluster]", 'steps = "expect up(n1)"\n[cluster]'),
        SMALL.replace("[cluster]", 'steps = "wait 1s\\nwait until up(n1) within 1s"\n[cluster]'),
        SMALL.replace("nodes = 1", 'services = ["maelstrom"]\nmaelstrom.availability = 100'),
    ],
)
def test_a_scenario_whose_verdict_depends_on_its_own_faults_is_not_mixed(text):
    assert mixed(text) == ("",)


def test_a_mix_keeps_the_cluster_that_the_file_states_and_adds_no_other_faults():
    uniform = f'{SMALL}profile = "uniform"\n'
    assert mixed(uniform) == ("", "rounds", "swarm,fixed=nodes", "recovery", "retries", "outages")
    drawn = (read_scenario(uniform, "t", "t").with_profile(each).drawn_for_seed(1) for each in mixed(uniform)[1:])
    assert {each.spec.nodes for each in drawn} == {("n1",)}
    assert mixed(f'{uniform}only = ["duplicate"]') == ("", "recovery", "outages")


def shares(reach_of, seeds=400):
    mix, chosen = Mix(load("small.toml"), ("", "recovery"), 0), Counter()
    for seed in range(seeds):
        chosen[profile := mix.chosen.popleft()] += 1
        mix.learn(seed, profile, reach_of(profile))
    return chosen["recovery"] / seeds


def test_new_behaviour_earns_more_of_the_work_but_never_all():
    fresh = count()
    most = 1 - FIXED / 2
    assert most - 0.05 < shares(lambda profile: Reach((next(fresh) if profile else -1,), 100)) <= most


def test_profiles_that_find_nothing_new_get_equal_work_and_not_equal_seeds():
    assert shares(lambda profile: Reach((), 100 if profile else 400)) == pytest.approx(0.8, abs=0.03)


def test_every_profile_gets_runs_and_rounds_get_the_most():
    scenario = load("raft-random-chaos")
    mix, chosen = Mix(scenario, profiles_to_mix(scenario), 0), Counter()
    for seed in range(30):
        chosen[profile := mix.chosen.popleft()] += 1
        mix.learn(seed, profile, Reach((), 100))
    assert {*chosen} == {*profiles_to_mix(scenario)}
    assert chosen.most_common(1)[0][0] == "rounds"


def test_the_choices_do_not_depend_on_the_order_in_which_results_arrive():
    def chosen(order):
        mix = Mix(load("small.toml"), ("", "recovery"), 0)
        first = [*mix.chosen]
        for seed in order:
            mix.learn(seed, first[seed], Reach((seed % 5, seed), 100 + 50 * seed))
        return mix.chosen

    assert chosen(range(FIRST_AHEAD)) == chosen(range(FIRST_AHEAD)[::-1])
