"""The rules of `production` for printed commands, random faults, halted services and the head start."""

import json
import shlex
from pathlib import Path

import pytest
from helpers.cheap_runs import bare, unmeasured
from helpers.releases import playground
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cli.handlers import run_progress
from playground.config.production import HEAD_START
from playground.nemesis.tally import injected
from playground.runner.run import Run
from playground.scripts.files.scenario import load
from playground.scripts.files.what_if import edited

ETCD = 'use production\nset services=["raft"]\nset nodes=3\nset workload.rate=4\n'
KAFKA = 'use production\nset services=["broker"]\nset nodes=3\nset workload.rate=2\n'


def in_toml(service, cluster="", chaos=None):
    text = f'title="t"\nuse="production"\n[cluster]\nservices=["{service}"]\nnodes=3\n{cluster}\n'
    text += f"[workload.{service}]\nrate=4\n"
    return text if chaos is None else f"{text}[chaos]\n{chaos}\n"


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def written(text):
    name = "test.toml" if text.startswith("title") else "test.chaos"
    Path(name).write_text(text, "utf-8")
    return name


def scenario_of(text, *settings, profile=None):
    return edited(load(written(text), settings).with_profile(profile), settings)


# ---------------------------------------------------------------- printed commands


def test_a_printed_command_has_only_what_the_user_has_typed():
    assert scenario_of(ETCD + "wait 1s").typed == "test.chaos"
    assert scenario_of("wait 1s", "use=production").typed == "test.chaos --set use=production"
    assert (
        scenario_of(ETCD + "wait 1s", "nodes=5", profile="leaders").typed
        == "test.chaos --profile leaders --set nodes=5"
    )


@pytest.mark.slow
def test_the_printed_command_gives_the_same_run():
    first = playground("run", written(ETCD + "wait 1s"), "--profile", "leaders", "--json", "first.json")
    _, *command = shlex.split(first.out.rpartition("repeat: ")[2].splitlines()[0])
    again = json.loads(playground(*command, "--json", "-").out)
    assert again["digest"] == json.loads(Path("first.json").read_bytes())["digest"]


# ---------------------------------------------------------------- random faults


def times_of(scenario):
    drawn = scenario.drawn_for_seed(1).swarm_draw
    return drawn.duration, drawn.gap, drawn.longest


@pytest.mark.parametrize("settings", [(), ("broker.session.timeout.ms=30000",)])
def test_a_chaos_table_has_the_scale_of_a_profile(settings):
    table = scenario_of(in_toml("broker", chaos=""), *settings)
    assert times_of(table) == times_of(scenario_of(in_toml("broker"), *settings, profile="swarm"))
    assert table.chaos.gap == table.spec.services[0].settings.broker_session_timeout
    assert table.drawn_for_seed(1).spec == table.spec


def test_a_chaos_table_keeps_the_times_that_it_states():
    scenario = scenario_of(in_toml("broker", chaos='duration="7s"\nlongest="2s"'), "broker.session.timeout.ms=30000")
    assert times_of(scenario) == (7 * SECOND, 30 * SECOND, 2 * SECOND)


@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 12)))
@pytest.mark.parametrize("profile", ["swarm", "uniform"])
def test_a_run_that_is_shorter_than_the_gap_still_has_a_fault(profile, seed):
    scenario = scenario_of(in_toml("raft", chaos='duration="200ms"\nonly=["kill", "pause"]'), profile=profile)
    assert scenario.chaos.gap == 10 * scenario.chaos.duration
    assert injected(Run.of(scenario, seed).play().recording_before_settling.interventions, scenario.spec)


# ---------------------------------------------------------------- a full disk


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "runs"),
    [
        ("disk n2 full for 2s", True),
        ("disk n2 full\nwait 2s\ndisk n2 ok", False),
        ("disk n2 full\ndisk n2 full for 2s", False),
        ("disk n2 full for 3s\nat 3.9s stop broker on n2", False),
    ],
)
def test_the_end_of_a_timed_fault_starts_only_what_that_fault_has_halted(steps, runs):
    run = Run.of(bare(scenario_of(f"{KAFKA}{steps}\nwait 5s")))
    run.play_to(5 * SECOND)
    assert ("broker" in run.session.world.node("n2").machines) == runs


@pytest.mark.slow
def test_a_random_full_disk_leaves_no_broker_halted():
    scenario = scenario_of(in_toml("broker", chaos='duration="8s"\ngap="1s"'))
    drawn = replace(scenario.drawn_for_seed(1).swarm_draw, kinds=("full-disk",))
    run = Run.of(replace(scenario, swarm_draw=drawn)).play()
    commands = [each.text for each in run.recording_before_settling.interventions]
    victim = commands[0].split()[1]
    assert commands[:3] == [f"disk {victim} full", f"disk {victim} ok", f"start broker on {victim}"]


# ---------------------------------------------------------------- the head start


@pytest.mark.parametrize("setting", ["broker.session.timeout.ms=3600000", "ring.suspicion_time=1h"])
def test_the_time_to_notice_a_failure_does_not_lengthen_the_head_start(setting):
    assert scenario_of(f"use production\nset {setting}\nwait 1s").spec.head_start == HEAD_START


@pytest.mark.slow
@pytest.mark.parametrize(
    ("service", "settings"),
    [
        ("broker", ["broker.session.timeout.ms=3600000"]),
        ("broker", ["broker.session.timeout.ms=3600000", "broker.heartbeat.interval.ms=30000"]),
        ("broker", ["broker.session.timeout.ms=3600000", "controller.quorum.fetch.timeout.ms=30000"]),
        ("ring", ["ring.suspicion_time=1h"]),
        ("raft", ["raft.election_timeout_shortest=20s", "raft.pre_vote=false"]),
    ],
)
def test_a_cluster_with_long_timeouts_is_ready_at_time_0(service, settings):
    script = KAFKA.replace("broker", service) + f"wait 1ms\nexpect health({service}) == ok\nwait 1s"
    assert Run.of(unmeasured(scenario_of(script, *settings))).play().result().verdict == "pass"


@pytest.mark.slow
def test_a_long_run_shows_its_progress_from_the_head_start_on(monkeypatch):
    monkeypatch.setattr(run_progress, "BETWEEN_LINES", 0)
    ran = playground("run", written(ETCD + "set head_start=16s\nwait 1s"), "--json", "-")
    assert json.loads(ran.out)["verdict"] == "pass"
    assert ran.both.index("of the head start left") < ran.both.index("of simulated time")
