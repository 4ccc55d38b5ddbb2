"""`playground serve -- COMMAND`, scripts on standard input, the fixture `served_cluster`, and the examples."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.dialing import settled
from helpers.tiers import cases
from helpers.warm import run_python

from playground.cli.main import app
from playground.io.errors import BadInput
from playground.nemesis.profiles import PROFILES
from playground.runner.run import Run
from playground.serve.chaos import begin_chaos, chaos_for
from playground.serve.cluster import served_scenario
from playground.serve.server import warm_up

EXAMPLES = Path(__file__).parents[3] / "examples/clients"

PING = """
import os, socket, sys, time
def ping():
    with socket.create_connection(os.environ["PLAYGROUND_RAFT_HOSTS"].split(",")[0].split(":")) as store:
        store.sendall(b"PING\\r\\n")
        print(store.recv(100).decode().strip())
"""


def serve(*words: object) -> tuple[int, dict, str]:
    ran = run_python("-m", "playground", "serve", "--json", *words)
    assert "Traceback" not in ran.stderr, ran.stderr
    return ran.returncode, json.loads(ran.stdout.splitlines()[-1]), ran.stderr


def failed(report: dict) -> list[str]:
    return [each["name"] for each in report["checks"] if each["verdict"] != "pass"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "failures"), [("ping()", []), ("ping(); sys.exit(7)", ["program"]), ("pass", ["connected"])]
)
def test_the_run_fails_if_the_program_does_or_never_connects(program: str, failures: list[str]) -> None:
    code, report, output = serve("raft", "--", sys.executable, "-Sc", PING + program)
    assert (code, failed(report), "+PONG" in output) == (int(bool(failures)), failures, "ping" in program)


@pytest.mark.slow
def test_a_program_that_outlasts_the_time_is_stopped_and_fails() -> None:
    code, report, _ = serve(
        "raft-leader-crash", "--time", "50ms", "--", sys.executable, "-Sc", PING + "time.sleep(999)"
    )
    assert (code, failed(report)) == (1, ["connected", "program"])


@pytest.mark.slow
def test_the_steps_of_a_scenario_wait_for_a_program_that_starts_slowly(tmp_path: Path) -> None:
    scenario = tmp_path / "late.toml"
    scenario.write_text('title = "t"\nsteps = "at 400ms kill n1"\n[cluster]\nnodes = 3\n')
    code, report, _ = serve(scenario, "--", sys.executable, "-Sc", PING + "time.sleep(0.6); ping()")
    assert (code, failed(report)) == (0, [])


@pytest.mark.slow
def test_random_faults_strike_while_the_program_runs_and_are_healed() -> None:
    code, report, _ = serve("raft", "--chaos", "leaders", "--", sys.executable, "-Sc", PING + "ping(); time.sleep(5)")
    assert (code, "victims: leader" in report["drawn"][0], "warnings" in report) == (0, True, False)


@pytest.mark.parametrize("profile", cases(slow=[name for name, each in PROFILES.items() if not each.is_for_programs]))
def test_the_random_faults_of_any_profile_alone_fail_no_check(profile: str) -> None:
    run = Run(served_scenario(["broker", "keeper", "raft"], None, (), print))
    warm_up(run)
    begin_chaos(run, chaos_for(run.session.spec, profile))
    run.play_to(12_000_000)
    assert run.session.interventions
    assert settled(run) == {}


@pytest.mark.parametrize(
    ("words", "sentence"),
    [
        ("raft --", "expected a command after"),
        ("raft -- no-such-program", "was not found"),
        ("raft --chaos laeders", 'did you mean "leaders"'),
        ("raft --chaos-for 1s", "requires --chaos"),
    ],
)
def test_a_mistake_is_refused_before_anything_starts(words: str, sentence: str) -> None:
    with pytest.raises(BadInput, match=sentence):
        app.main(["serve", *words.split()], standalone_mode=False)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no SIGTERM")
def test_each_mistyped_or_refused_fault_on_standard_input_fails_the_run() -> None:
    wrong = ["kil n1", "kill n9", "kill owner(x)", "raft: fail-next SET NOPE", "when n1 sends Nothing kill it"]
    command = [sys.executable, "-m", "playground", "serve", "raft", "--port", "0", "--json"]
    with subprocess.Popen(command, text=True, **dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)) as it:
        try:
            for line in wrong:
                print(line, file=it.stdin, flush=True)
                assert it.stderr.readline().startswith("playground: ")
        finally:
            it.terminate()
        report = json.loads(it.communicate()[0].splitlines()[-1])
    assert (it.returncode, failed(report)) == (1, ["commands"])
    assert report["checks"][-1]["detail"].startswith("5 commands could not be carried out: kil n1 (")


TESTS = """
import os, socket, pytest

def say(address, line):
    with socket.create_connection(address) as store:
        store.sendall(line + b"\\r\\n")
        return store.recv(100)

@pytest.mark.served_cluster("raft", nodes=1)
def test_good(served_cluster):
    served_cluster.do("raft: fail-next SET LOADING")
    assert os.environ["REDIS_URL"] == "redis://" + served_cluster.hosts("raft")

@pytest.mark.served_cluster("raft", settings={"raft.reads": "local"})
def test_stale(served_cluster):
    addresses, behind = served_cluster.addresses("raft"), served_cluster.ask("follower(raft)")[0]
    served_cluster.do(f"isolate {behind}")
    assert say(addresses[served_cluster.ask("leader(raft)")], b"SET x 1") == b"+OK\\r\\n"
    assert say(addresses[behind], b"GET x") == b"$-1\\r\\n"

@pytest.mark.served_cluster("raft", chaos="leaders")
def test_idle(served_cluster):
    pass

@pytest.mark.served_cluster("raft", chaos="leaders", may_fail=["exercised"])
def test_idle_on_purpose(served_cluster):
    pass

@pytest.mark.served_cluster("rfat")
def test_mistyped(served_cluster):
    pass
"""


@pytest.mark.slow
def test_the_fixture_checks_the_cluster_at_teardown(tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(TESTS)
    plugins = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": "cluster_playground.pytest_plugin"}
    output = run_python("-m", "pytest", "-q", cwd=tmp_path, env=os.environ | plugins).stdout
    assert "4 passed, 3 warnings, 3 errors" in output, output
    assert "ERROR at teardown of test_idle _" in output
    assert "exercised: no request succeeded" in output
    assert "ERROR at teardown of test_stale" in output
    assert "linearizable: " in output
    assert output.count("UntestedWarning: No client connected") == 2
    assert 'UntestedWarning: "raft: fail-next SET" was still waiting for 1 request' in output
    assert 'did you mean "raft"' in output


SHARED = """
@pytest.fixture(scope="module")
def shared(served_cluster_factory):
    with served_cluster_factory("raft", settings={"raft.reads": "local"}, %s) as served:
        yield served

def test_write(shared):
    shared.behind = shared.ask("follower(raft)")[0]
    shared.do(f"isolate {shared.behind}")
    assert say(shared.addresses("raft")[shared.ask("leader(raft)")], b"SET x 1") == b"+OK\\r\\n"

def test_stale_read(shared):
    assert say(shared.addresses("raft")[shared.behind], b"GET x") == b"$-1\\r\\n"
"""


@pytest.mark.slow
def test_a_module_shares_a_cluster_that_may_fail_a_check(tmp_path: Path) -> None:
    for name, option in (("allowed", 'may_fail=["linearizable"]'), ("checked", "")):
        (tmp_path / f"test_{name}.py").write_text(TESTS.partition("@pytest")[0] + SHARED % option)
    plugins = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": "cluster_playground.pytest_plugin"}
    output = run_python("-m", "pytest", "-q", cwd=tmp_path, env=os.environ | plugins).stdout
    assert "4 passed, 1 error" in output, output
    assert "ERROR test_checked.py::test_stale_read" in output


@pytest.mark.parametrize(
    ("folder", "program", "failures"),
    cases(
        slow=[("idempotence", "broken.py", ["duplicate"])],
        long=[
            ("idempotence", "fixed.py", []),
            ("idempotence", "broken.js", ["duplicate"]),
            ("idempotence", "fixed.js", []),
            ("early_commit", "broken.py", ["program"]),
            ("early_commit", "fixed.py", []),
            ("fencing", "broken.py", ["program"]),
            ("fencing", "fixed.py", []),
        ],
    ),
)
def test_an_example_fails_until_it_is_fixed(folder: str, program: str, failures: list[str]) -> None:
    is_js = program.endswith(".js")
    has_kafkajs = ["node", "-e", "require('kafkajs')"]
    if is_js and (not shutil.which("node") or subprocess.run(has_kafkajs, capture_output=True).returncode):
        pytest.skip("kafkajs (NODE_PATH) is not installed")
    command = "node" if is_js else sys.executable, EXAMPLES / folder / program
    code, report, _ = serve(EXAMPLES / folder / "faults.toml", "--time", "2min", "--", *command)
    assert (code, failed(report)) == (int(bool(failures)), failures)
