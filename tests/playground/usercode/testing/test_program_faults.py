"""Programs get what their servers are built to survive, and a gap in the simulator is not their bug."""

from pathlib import Path

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cli.main import _main
from playground.nemesis.profiles import DEPLOYMENTS, PROFILES
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.testing.programs.setup import Setup, scenario_of

IDLE = "import time\ntime.sleep(1e6)\n"
SAVES = f"open('state', 'w').close()\n{IDLE}"
CRASHES = ("kill", "power-loss", "restart")


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("idle.py").write_text(IDLE)
    Path("saves.py").write_text(SAVES)

    def run(*arguments, **scripts):
        for name, source in scripts.items():
            Path(f"{name}.py").write_text(source)
        return _main([*arguments]), "".join(capsys.readouterr())

    return run


def every_seed(monkeypatch, **shares):
    monkeypatch.setitem(PROFILES, DEPLOYMENTS, PROFILES[DEPLOYMENTS]._replace(**shares))


def faults_of(setup, seeds):
    scenario = scenario_of(setup, with_faults=True).with_profile(DEPLOYMENTS)
    return [
        [each.text for each in Run.of(scenario, seed).play().recording_before_settling.interventions] for seed in seeds
    ]


def drawn(scenario):
    """The names of the settings that some seed changes."""
    draws = (scenario.drawn_for_seed(seed).swarm_draw for seed in range(60))
    return {each.partition("=")[0] for draw in draws if draw for each in draw.settings}


@pytest.mark.slow
def test_a_race_crashes_servers_only_if_they_keep_something_on_disk(monkeypatch):
    every_seed(monkeypatch, race_runs=1.0)
    for script, may_crash in (("idle.py", False), ("saves.py", True)):
        runs = faults_of(Setup(servers=(script,)), range(5))
        verbs = {each.split()[0] for run in runs for each in run}
        assert ("partition" in verbs, bool(verbs & {*CRASHES})) == (True, may_crash)


@pytest.mark.slow
def test_a_race_restarts_no_program_and_cuts_no_power_of_kafka(monkeypatch):
    every_seed(monkeypatch, race_runs=1.0)
    faults = [each for run in faults_of(Setup(programs=("idle.py",), services=("kafka",)), range(8)) for each in run]
    crashed = {tuple(each.split()) for each in faults if each.startswith(CRASHES)}
    assert {verb for verb, _ in crashed} == {"kill", "restart"}
    assert {node for _, node in crashed} <= {"n1", "n2", "n3"}


@pytest.mark.slow
def test_seeds_vary_the_servers_but_neither_the_clients_nor_what_was_stated():
    setup = Setup(programs=("idle.py",), services=("kafka",))
    varied = drawn(scenario_of(setup, with_faults=True))
    assert {"network.latency", "disk.sync", "broker.broker_session_timeout"} <= varied
    assert not [each for each in varied if "client" in each or each == "nodes"]
    assert "broker.broker_session_timeout" not in drawn(scenario_of(replace(setup, real_timings=True), True))
    assert not drawn(scenario_of(setup, with_faults=True).with_profile("programs"))
    stated = "title = 't'\nchaos.profile = 'blackouts'\n[cluster]\nservices = ['program']\ndisk.sync = '2ms'\n"
    assert drawn(read_scenario(f"{stated}program.program = 'idle.py'", "s", "s.toml")) == {
        "network.latency",
        "shuffle_ties",
    }


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "names_them"), [(0.004, True), (0, False)])
def test_a_report_names_drawn_settings_only_if_the_failure_needs_them(command, monkeypatch, limit, names_them):
    every_seed(monkeypatch, varied_runs=1.0)
    source = f"""
import os, time
with open("log", "w") as log:
    while True:
        log.write("x"), log.flush()
        began = time.monotonic()
        os.fsync(log.fileno())
        assert time.monotonic() - began < {limit}
        time.sleep(1e6)
"""
    code, report = command("test", "app.py", "--jobs", "1", app=source)
    assert (code, "Settings varied by this seed" in report) == (1, names_them)
    assert _main(["run", "app-failure.toml"]) == 1


ASKS_KAFKA = """
import socket, struct
def ask():
    with socket.create_connection(("localhost", 9092)) as wire:
        wire.sendall(struct.pack(">ihhih", 10, 29, 1, 1, -1))
        assert wire.recv(1)
"""
ASKS_ZOOKEEPER = """
from kazoo.client import KazooClient
def ask():
    keeper = KazooClient("localhost:2181")
    keeper.start()
    keeper.reconfig(None, "2", None)
"""
GAPS = [(ASKS_KAFKA, "kafka", "DescribeAcls"), (ASKS_ZOOKEEPER, "zookeeper", "reconfig")]


@pytest.mark.slow
@pytest.mark.parametrize(("source", "service", "name"), GAPS, ids=["kafka", "zookeeper"])
def test_a_request_that_is_not_served_is_no_verdict_on_the_program(command, source, service, name):
    code, report = command("test", "app.py", "--service", service, "--jobs", "1", app=f"{source}ask()")
    assert (code, f"fails after sending {name}" in report) == (2, True), report


@pytest.mark.parametrize(("source", "service", "name"), GAPS, ids=["kafka", "zookeeper"])
@pytest.mark.parametrize("way", cases(slow=["sweep"], long=["test"]))
def test_nor_is_one_that_only_a_fault_brings_about(command, source, service, name, way):
    app = f"{source}import os\nif os.path.exists('state'):\n    ask()\n{SAVES}"
    system = {"kafka": "broker", "zookeeper": "keeper"}[service]
    Path("s.toml").write_text(
        f"title = 't'\nchaos.only = ['kill']\n[cluster]\nservices = ['{system}', 'program']\n"
        "clients = ['admin', 'app']\nprogram.client.app.program = 'app.py'\n"
    )
    arguments = ("app.py", "--service", service) if way == "test" else ("s.toml",)
    code, report = command(way, *arguments, "--jobs", "1", "--seeds", "12", app=app)
    assert (code, f"does not support, {name}" in report) == (2, True), report


@pytest.mark.slow
def test_nor_is_it_in_a_single_run(command):
    cluster = "[cluster]\nclients = ['admin', 'app']\nservices = ['broker', 'program']\nprogram.start = '1.5s'\n"
    Path("s.toml").write_text(f"title = 't'\nsteps = 'wait 2s'\n{cluster}program.client.app.program = 'app.py'\n")
    code, report = command("run", "s.toml", app=f"{ASKS_KAFKA}ask()")
    assert (code, "does not support, DescribeAcls" in report) == (2, True), report
