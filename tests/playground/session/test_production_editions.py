"""Each edition of `production` keeps the runs of its release, and the latest has the corrected rules."""

import json
import shlex
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cli.handlers import run_progress
from playground.debug.travel.as_script import as_file
from playground.io.errors import BadInput
from playground.runs.chaos.tally import injected
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import load
from playground.runs.scenarios.what_if import edited
from playground.session import editions
from playground.session.default_cluster import named_cluster
from playground.session.production import HEAD_START
from playground.session.recording import Recording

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


def what_decides(scenario):
    return scenario.spec, [line.step for line in scenario.lines], scenario.chaos, scenario.expect


# ---------------------------------------------------------------- choosing an edition


@pytest.mark.parametrize("edition", editions.PRODUCTION)
@pytest.mark.parametrize("profile", [None, "leaders"])
@pytest.mark.parametrize(
    "text",
    [
        ETCD + "set raft.election_timeout_shortest=1500ms\n#set EDITION\nkill leader",
        KAFKA + "set broker.session.timeout.ms=30000\n#set EDITION\nkill n1",
        in_toml("broker", '"broker.session.timeout.ms"=30000\n#EDITION', chaos=""),
    ],
    ids=["derived settings", "waits and head start", "chaos table"],
)
def test_an_edition_on_the_command_line_does_what_it_does_in_the_file(text, profile, edition):
    setting = f"production_edition={edition}"
    in_file = scenario_of(text.replace("#", "").replace("EDITION", setting), "nodes=5", profile=profile)
    together = scenario_of(text, setting, "nodes=5", profile=profile)
    afterwards = edited(scenario_of(text, "nodes=5", profile=profile), [setting])
    assert what_decides(together) == what_decides(afterwards) == what_decides(in_file)
    assert together.typed == afterwards.typed == in_file.typed


WITH_PROFILE = (ETCD.replace("set nodes=3\n", "") + "wait 1s", "--profile", "leaders", "--seed", 4)
WITH_TABLE = ('title="t"\nuse="production"\n[cluster]\nnodes=3\n[chaos]\nduration="2s"\n', "--seed", 5)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("run", "edition", "digest"),
    [
        (WITH_PROFILE, 1, "1e49a6acdf460bee"),
        (WITH_PROFILE, 2, "df85506288517cd6"),
        (WITH_TABLE, 1, "d9af3e0bc6efa897"),
        (WITH_TABLE, 2, "4b5e56fb17bded3a"),
    ],
)
def test_random_faults_in_an_earlier_edition_give_the_digest_that_its_release_printed(run, edition, digest):
    text, *options = run
    ran = playground("run", written(text), *options, "--set", f"production_edition={edition}", "--json", "-")
    assert json.loads(ran.out)["digest"][:16] == digest


@pytest.mark.parametrize("value", ["0", "99", "old", "[1]"])
def test_an_edition_that_does_not_exist_is_refused(value):
    with pytest.raises(BadInput, match="production_edition"):
        scenario_of(ETCD + "wait 1s", f"production_edition={value}")


@pytest.mark.slow
def test_the_printed_command_gives_the_same_run_under_a_later_default():
    """A file that changes its edition stands in for the upgrade."""
    script = ETCD + "set production_edition={}\nwait 1s"
    first = playground("run", written(script.format(2)), "--profile", "leaders", "--json", "first.json")
    written(script.format(1))
    _, *command = shlex.split(first.out.rpartition("repeat: ")[2].splitlines()[0])
    again = json.loads(playground(*command, "--json", "-").out)
    assert again["digest"] == json.loads(Path("first.json").read_bytes())["digest"]


def test_only_commands_for_production_name_an_edition():
    assert scenario_of("wait 1s", "nodes=3").typed == "test.chaos --set nodes=3"
    moved = scenario_of("wait 1s", "use=production", "production_edition=2")
    assert moved.typed == "test.chaos --set use=production --set production_edition=2"
    assert moved.spec.production_edition == 2


@pytest.mark.slow
@pytest.mark.parametrize("file", ["saved.chaos", "saved.toml"])
def test_a_saved_session_names_its_edition(file):
    spec = named_cluster("production", "the test")
    text = as_file(Recording(spec=spec, seed=1, interventions=(), until=SECOND), file)
    assert f"production_edition={editions.LATEST_PRODUCTION}" in text.replace(" ", "")
    assert scenario_of(text).spec == spec


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sweep", "run"])
@pytest.mark.parametrize("typed", ["", f" --set production_edition={editions.LATEST_PRODUCTION}"])
def test_the_name_of_a_test_has_only_what_the_user_has_typed(command, typed):
    script = written(ETCD + "set production_edition=1\nwait 10ms")
    playground(command, script, *typed.split(), "--seeds", 2, "--jobs", 1, "--junit", "tests.xml")
    assert f'<testsuite name="test.chaos{typed}"' in Path("tests.xml").read_text("utf-8")


@pytest.mark.slow
def test_the_history_of_a_sweep_names_its_edition_even_if_its_release_did_not():
    store = ("--store", "sweeps.sqlite")
    playground("sweep", written(ETCD + "wait 1s"), "--seeds", 1, "--jobs", 1, *store)
    (run,) = json.loads(playground("history", "show", *store, "--json").out)["runs"]
    assert f"--set production_edition={editions.LATEST_PRODUCTION} " in run["repeat"]
    assert run["scenario"] == "test.chaos"
    with closing(sqlite3.connect("sweeps.sqlite")) as database, database:
        database.execute("UPDATE sweeps SET version = '0.9.0+bd98536e'")
        database.execute("UPDATE runs SET scenario = 'test.chaos'")
    assert "--set production_edition=2" in playground("history", "show", *store).out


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
    ("steps", "edition", "runs"),
    [
        ("disk n2 full for 2s", 3, True),
        ("disk n2 full for 2s", 2, False),
        ("disk n2 full\nwait 2s\ndisk n2 ok", 3, False),
        ("disk n2 full\ndisk n2 full for 2s", 3, False),
        ("disk n2 full for 3s\nat 3.9s stop broker on n2", 3, False),
    ],
)
def test_the_end_of_a_timed_fault_starts_only_what_that_fault_has_halted(steps, edition, runs):
    run = Run.of(scenario_of(f"{KAFKA}{steps}\nwait 5s", f"production_edition={edition}"))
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
    assert Run.of(scenario_of(script, *settings)).play().result().verdict == "pass"


@pytest.mark.slow
def test_a_long_run_shows_its_progress_from_the_head_start_on(monkeypatch):
    monkeypatch.setattr(run_progress, "QUICK", 0)
    monkeypatch.setattr(run_progress, "BETWEEN_LINES", 0)
    ran = playground("run", written(ETCD + "set head_start=16s\nwait 1s"), "--json", "-")
    assert json.loads(ran.out)["verdict"] == "pass"
    assert ran.both.index("of the head start left") < ran.both.index("of simulated time")
