"""`playground sweep` and `playground history`: the same results on any workers, kept however the sweep ends."""

from __future__ import annotations

import json
import math
import os
import signal
import socket
import sqlite3
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from playground.cli.habits import read_seconds
from playground.cli.handlers.many_runs import read_seeds
from playground.cli.main import _main
from playground.experiments.sweeps.batch import pack, run_batch, version
from playground.experiments.sweeps.progress import SweepProgress
from playground.io.errors import BUG, BadInput
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load

Capture = pytest.CaptureFixture[str]

GOOD = 'title = "Good"\nsteps = "wait 1ms"\n[cluster]\nnodes = 3\n'
BAD = 'title = "Bad"\nsteps = """\nwait 1ms\nexpect value(x) == "<5%>"\n"""\n[cluster]\nnodes = 1\n'
OWN = 'title = "Own"\n[cluster]\nnodes = 1\nservices = ["trio_program"]\ntrio_program.program = "own.py"\n'
IN_THE_WORKER = OWN + 'trio_program.runtime = "shared"\n[expect]\nmay_fail = ["exercised"]\n'
DIES_ONCE = "import os\ntry: os.mkdir('died')\nexcept OSError: pass\nelse: os._exit(9)"


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    for name, text in {"good.toml": GOOD, "bad.toml": BAD, "own.toml": OWN, "worker.toml": IN_THE_WORKER}.items():
        Path(name).write_text(text, encoding="utf-8")


def playground(line: str) -> int:
    return _main(line.split())


def swept(arguments: str, code: int = 0) -> dict[str, Any]:
    assert playground(f"sweep {arguments} --json out.json") == code
    return json.loads(Path("out.json").read_bytes())


def digests(report: dict[str, Any]) -> dict[int, str]:
    return {each["seed"]: each["digest"] for each in report["runs"] if each["scenario"] == "good.toml"}


# ---------------------------------------------------------------- workers


@pytest.mark.slow
@pytest.mark.parametrize("jobs", [1, 3])
def test_every_seed_has_the_digest_of_a_single_run(jobs: int) -> None:
    alone = {seed: run(load("good.toml"), seed).digest for seed in range(-2, 10)}
    assert digests(swept(f"good.toml --seeds -2..9 --jobs {jobs}")) == alone


@pytest.mark.slow
def test_a_sweep_over_dask_equals_the_local_one_although_a_worker_dies() -> None:
    Path("own.py").write_text(DIES_ONCE, encoding="utf-8")
    command = [sys.executable, "-m", "playground", "sweep", "good.toml", "worker.toml", "--seeds", "12"]
    ran = subprocess.run([*command, "--dask", "local", "--jobs", "2", "--json", "-"], capture_output=True, timeout=600)
    assert ran.returncode == 0, ran.stderr
    report = json.loads(ran.stdout)
    assert (report["workers"], len(report["runs"])) == ("2 Dask workers", 24)
    assert digests(report) == digests(swept("good.toml --seeds 12 --jobs 1"))
    assert b"has died or left; rerunning its seeds" in ran.stderr


@pytest.mark.slow
def test_a_local_dask_cluster_serves_nobody_without_its_key() -> None:
    from distributed import Client

    from playground.experiments.sweeps.dask_workers import DaskWorkers

    with DaskWorkers("local", 1) as workers:
        scheduler = workers._client.scheduler_info()
        (worker,) = scheduler["workers"].values()
        addresses = scheduler["address"], *scheduler["workers"], worker["nanny"]
        assert all(address.startswith("tls://") for address in addresses)
        with pytest.raises(OSError):  # noqa: PT011 - Dask reports a closed connection or a timeout.
            Client(scheduler["address"].replace("tls", "tcp"), timeout=1, set_as_default=False)
        with closing(HTTPConnection("127.0.0.1", scheduler["services"]["dashboard"])) as connection:
            connection.request("GET", "/json/identity.json")
            assert connection.getresponse().status == 404


@pytest.mark.slow
@pytest.mark.parametrize("survivor", ["server", "client"])
def test_a_closed_connection_of_a_local_dask_cluster_does_not_break_another(survivor: str) -> None:
    from playground.experiments.sweeps.dask_workers import LocalSecurity

    security = LocalSecurity.temporary()
    server = security.get_listen_args("scheduler")["ssl_context"]
    client = security.get_connection_args("worker")["ssl_context"]

    def connect(stack: ExitStack) -> list[ssl.SSLSocket]:
        """Return the survivor's end and its peer's, with nothing left to read."""
        one, other = socket.socketpair()
        with ThreadPoolExecutor(1) as pool:
            accepting = pool.submit(server.wrap_socket, one, server_side=True)
            connected = stack.enter_context(client.wrap_socket(other))
            ends = [stack.enter_context(accepting.result()), connected]
        for end in ends:
            end.setblocking(False)
            with pytest.raises(ssl.SSLWantReadError):
                end.recv(1)
        return ends if survivor == "server" else ends[::-1]

    with ExitStack() as stack:
        healthy, _ = connect(stack)
        abandoned, peer = connect(stack)
        peer.close()  # As Dask does, without a close_notify.
        with suppress(OSError):
            abandoned.recv(1)
        with pytest.raises(ssl.SSLWantReadError):
            healthy.recv(1)


def test_a_worker_with_another_version_is_refused() -> None:
    with pytest.raises(BadInput, match=r"has the playground \S+, and this is 0\.0\.1"):
        run_batch(b"", range(1), "0.0.1")


@pytest.mark.slow
def test_a_worker_draws_the_same_cluster_for_programs_and_refuses_other_ones(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("own.py").write_text("print(1)", encoding="utf-8")
    scenario = load("own.toml").with_profile("calm")
    packed, plain, digest = pack(scenario), pack(load("own.toml")), run(scenario, 1).digest
    monkeypatch.delenv("PLAYGROUND_APPROVED_PROGRAMS")
    assert run_batch(packed, range(1, 2), version())[0].digest == digest
    Path("own.py").write_text("print(2)", encoding="utf-8")
    with pytest.raises(BadInput, match="does not have the same programs"):
        run_batch(plain, range(1), version())


@pytest.mark.slow
def test_the_seeds_of_a_dead_process_are_run_again(capsys: Capture) -> None:
    Path("own.py").write_text(DIES_ONCE, encoding="utf-8")
    assert [each["seed"] for each in swept("worker.toml --seeds 6 --jobs 2")["runs"]] == [1, 2, 3, 4, 5, 6]
    assert "a sweep worker died" in capsys.readouterr().err


@pytest.mark.slow
def test_a_seed_that_kills_every_worker_is_an_error_and_spoils_no_other() -> None:
    Path("own.py").write_text("import os; os._exit(9)", encoding="utf-8")
    runs = swept("good.toml worker.toml --seeds 2 --jobs 2", BUG)["runs"]
    assert [each["verdict"] for each in runs] == ["pass", "pass", "error", "error"]


# ---------------------------------------------------------------- ends


def test_a_sweep_stops_at_the_first_failure() -> None:
    report = swept("good.toml bad.toml --until-failure --jobs 1", 1)
    assert (report["state"], len(report["runs"])) == ("stopped at a failure", 2)


def test_a_sweep_without_a_last_seed_stops_at_its_time_limit() -> None:
    assert swept("good.toml --time 1ms --jobs 1")["state"] == "stopped at its time limit"


@pytest.mark.slow
def test_ctrl_c_keeps_what_is_known(capsys: Capture) -> None:
    command = [sys.executable, "-m", "playground", "sweep", "bad.toml", "--seeds", "0..999999999999", "--jobs", "2"]
    with subprocess.Popen([*command, "--json", "out.json"], stdout=subprocess.PIPE, text=True) as running:
        assert "seed" in running.stdout.readline()
        running.send_signal(signal.SIGINT)
        running.communicate(timeout=600)
    report = json.loads(Path("out.json").read_bytes())
    assert (running.returncode, report["state"], report["runs"][0]["checks"]) == (130, "interrupted", ["steps"])
    assert playground("history show --json") == 0
    assert json.loads(capsys.readouterr().out) == report


@pytest.mark.slow
def test_a_sweep_fails_if_a_sometimes_step_holds_under_no_seed() -> None:
    steps = "sometimes leader(raft) == n1\\nsometimes term(raft) > 99\\nwait 500ms"
    Path("rare.toml").write_text(GOOD.replace("wait 1ms", steps), encoding="utf-8")
    report = swept("rare.toml --seeds 8 --jobs 1 --junit out.xml --html out.html", 1)
    assert {len(each["missed"]) for each in report["runs"]} == {1, 2}
    assert report["scenarios"][0]["never"] == ["sometimes term(raft) > 99"]
    assert ElementTree.parse("out.xml").getroot().get("failures") == "1"


def test_the_progress_estimates_the_earlier_end() -> None:
    by_seeds, by_time = SweepProgress(10_000, math.inf), SweepProgress(math.inf, 60)
    by_seeds.done = by_time.done = 1_000
    assert by_seeds.words(20) == "1,000/10,000 seeds, 0 failed, 50.0/s, 3 min 0 s left"
    assert by_time.words(20) == "1,000 seeds, 0 failed, 50.0/s, 40 s left"


def test_seeds_and_times_are_read_as_people_write_them() -> None:
    assert [read_seeds("0..9"), read_seeds("3"), read_seeds("3", 7)] == [range(10), range(1, 4), range(7, 10)]
    assert [read_seconds(each) for each in ("10m", "10min", "1h30m", "1.5s")] == [600, 600, 5_400, 1.5]


@pytest.mark.parametrize(
    "options",
    ["--seeds 9..1", "--seeds x", "--seeds 1..2 --from 3", "--time 10", "--time 0s", "--dask lokal", "--store ."],
)
def test_a_bad_option_is_one_sentence(options: str, capsys: Capture) -> None:
    assert playground(f"sweep good.toml {options}") == 2
    assert len(capsys.readouterr().err.splitlines()) == 1


# ---------------------------------------------------------------- for build servers


@pytest.mark.slow
def test_junit_has_a_test_for_each_seed() -> None:
    for _ in range(2):
        assert playground("sweep good.toml bad.toml --seeds 2 --jobs 1 --junit out.xml") == 1
    root = ElementTree.parse("out.xml").getroot()
    assert (root.get("tests"), root.get("failures"), len(root.findall("*/testcase"))) == ("4", "2", 4)
    failure = root.find("testsuite[@name='bad.toml']/testcase[@name='seed 2']/failure")
    assert '"<5%>"' in failure.get("message")
    assert failure.text.endswith("repeat: playground run bad.toml --seed 2")


def test_github_gets_an_annotation_at_the_step_that_failed(capsys: Capture, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    playground("sweep bad.toml --seeds 1")
    (line,) = (each for each in capsys.readouterr().out.splitlines() if each.startswith("::"))
    assert line.startswith("::error file=bad.toml,line=4,title=bad%3A seed 1::steps: ")
    assert "<5%25>" in line
    assert line.endswith("%0Arepeat: playground run bad.toml --seed 1")


@pytest.mark.slow
def test_the_first_failure_becomes_a_scenario_that_fails_too() -> None:
    Path("own.py").write_text("1 / 0", encoding="utf-8")
    assert playground("sweep own.toml --until-failure --jobs 1 --shrink small.toml") == 1
    assert playground("run small.toml") == 1


# ---------------------------------------------------------------- the store


def test_the_history_lists_sweeps_and_their_runs(capsys: Capture) -> None:
    assert playground("history") == 0
    swept("good.toml --seeds 1 --no-store")
    assert not os.path.exists("state")
    digest = digests(swept("good.toml --seeds 4..5 --jobs 1"))[5]
    capsys.readouterr()
    assert playground("history") == playground("history show 1") == 0
    lines = [each.split() for each in capsys.readouterr().out.splitlines()]
    assert lines[1][3:7] == ["good.toml", "4..5", "2", "0"]
    assert ["5", "pass", digest[:16]] in [each[:3] for each in lines]
    assert playground("history show 2") == 2


@pytest.mark.slow
def test_a_run_that_depends_on_the_world_outside_is_flaky_and_an_edited_one_is_not(capsys: Capture) -> None:
    for script, code in (("1", 0), ("2", 0), ("len(os.listdir())", 1)):
        Path("own.py").write_text(f"import os, time; time.sleep({script})", encoding="utf-8")
        for _ in range(2):
            os.mkdir(str(len(os.listdir())))
            assert playground("sweep worker.toml --seeds 1 --store s.db") == 0
        assert playground("history --store s.db flaky") == code
    assert "✗ 1 of 3 repeated runs had different digests" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize("damage", ["text", "pages", "PRAGMA user_version = 2", "PRAGMA application_id = 0"])
def test_a_store_that_cannot_be_used_is_left_alone(damage: str, capsys: Capture) -> None:
    swept("good.toml --seeds 1 --store s.db")
    path = Path("s.db")
    if damage.startswith("PRAGMA"):
        with closing(sqlite3.connect(path)) as connection:
            connection.execute(damage)
    else:
        path.write_bytes(b"my notes" if damage == "text" else path.read_bytes()[:-4096] + b"\xff" * 4096)
    before = path.read_bytes()
    assert playground("sweep good.toml --store s.db") == playground("history --store s.db") == 2
    assert capsys.readouterr().err.count("was not modified") == 2
    assert path.read_bytes() == before
