"""Unintended ends of a run: by a bug of the playground, or by a signal."""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from nodes.observation import Observation, Turn
from playground.cli.main import _main
from playground.io.errors import BUG, EXIT_INTERRUPTED

ROOT = Path(__file__).parents[3]
COMMAND = [sys.executable, "-m", "playground"]

HOUR = 'title = "Long"\nsteps = "wait 60min"\n[workload]\nrate = 10\nuntil = "60min"\n'
STORY = 'title = "Good"\nsteps = """\nwait until leader(raft) within 2s\nput x 1\n"""\n'


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An empty working folder with a scenario; saved files go there as well."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    (tmp_path / "good.toml").write_text(STORY, encoding="utf-8")


# ---------------------------------------------------------------- bugs


def test_a_machine_that_breaks_is_reported_with_seed_and_time(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    from algorithms.raft.machine import RaftMachine

    def broken(self: RaftMachine, event: object, now: int) -> list[object]:
        raise RuntimeError("planted")

    monkeypatch.setattr(RaftMachine, "handle", broken)
    assert _main(["run", "good.toml", "--seed", "6"]) == BUG
    error = capsys.readouterr().err
    assert "The raft machine of n1 failed at 0.000000 s (seed 6)" in error
    assert "playground run good.toml --seed 6" in error
    assert _main(["sweep", "good.toml", "--seeds", "1", "--jobs", "1"]) == BUG
    assert "repeat: playground run good.toml --seed 1" in capsys.readouterr().out


LOOK_ON = [
    "playground.checks.histories.history.HistoryRecorder.observe",
    "playground.systems.raft.checks.safety.RaftInvariants.observe",
]


@pytest.mark.slow
@pytest.mark.parametrize("place", LOOK_ON)
def test_whoever_looks_on_and_breaks_ends_the_run_like_a_machine_and_the_replay_shows_it_again(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, place: str
) -> None:
    def broken(self: object, observation: Observation) -> None:
        if isinstance(observation, Turn) and observation.at > 150_000:
            raise KeyError("c1")

    monkeypatch.setattr(place, broken)
    assert _main(["run", "good.toml", "--seed", "6"]) == BUG
    first, again, _ = capsys.readouterr().err.splitlines()
    assert re.search(r"KeyError: 'c1' in nodes/world.py, line \d+, at 0\.1\d+ s \(seed 6\)$", first)
    replay = shlex.split(again.removeprefix("To replay the run: playground "))
    assert _main(replay) == BUG
    assert f"{first}\n{again}\n" in capsys.readouterr().err  # The saved record comes before them.
    assert _main(["sweep", "good.toml", "--seeds", "2", "--jobs", "2"]) == BUG
    out = capsys.readouterr().out
    assert out.count("KeyError: 'c1'") == out.count("To replay the run: playground replay ") == 2


@pytest.mark.slow
def test_a_bug_in_a_lesson_that_is_checked_is_reported_like_any_other(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("playground.teaching.lessons.scene.evaluate", lambda *_: {}["planted"])
    assert _main(["learn", "raft-election", "--check"]) == BUG
    assert "To replay the run: playground replay " in capsys.readouterr().err


# ---------------------------------------------------------------- signals


@pytest.mark.slow
def test_ctrl_c_ends_a_run_with_the_partial_report(tmp_path: Path) -> None:
    long = tmp_path / "long.toml"
    long.write_text(HOUR, encoding="utf-8")
    running = subprocess.Popen(
        [*COMMAND, "run", str(long), "--json", "-"],
        cwd=ROOT,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    interrupt_when_busy(running)
    out, error = running.communicate(timeout=60)
    (notice,) = error.splitlines()  # An hour is announced, and Ctrl-C adds nothing.
    assert (running.returncode, "of CPU time" in notice) == (EXIT_INTERRUPTED, True)
    report = json.loads(out)
    assert report["verdict"] == "undecided"
    assert {check["verdict"] for check in report["checks"]} == {"pass", "unknown"}
    assert 0 < report["virtual_seconds"] < 3600


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_a_sweep_takes_its_workers_along(number: int) -> None:
    command = [*COMMAND, "sweep", "raft-random-chaos", "--jobs", "2"]
    running = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    wait_for_workers(running, 2)
    running.send_signal(number)
    _, error = running.communicate(
        timeout=60
    )  # The pipes are closed when the last worker has ended, because workers inherit them.
    assert (running.returncode, error) == (EXIT_INTERRUPTED if number == signal.SIGINT else -number, "")


@pytest.mark.slow
def test_a_worker_that_is_killed_is_one_sentence() -> None:
    command = [*COMMAND, "museum", "run", "raft", "--jobs", "2"]
    running = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    os.kill(wait_for_workers(running, 2)[0], signal.SIGKILL)
    _, error = running.communicate(timeout=60)
    assert running.returncode == 2
    assert error == "playground: a sweep worker was killed, possibly because it ran out of memory; try --jobs 1\n"


def wait_for_workers(running: subprocess.Popen[str], count: int) -> list[int]:
    """Wait for `count` workers, and return their process ids."""
    children = Path(f"/proc/{running.pid}/task/{running.pid}/children")
    if not children.exists():
        pytest.skip("this system does not tell a process's children")
    while len(found := children.read_text(encoding="ascii").split()) < count:
        assert running.poll() is None
        time.sleep(0.01)
    return [int(each) for each in found]


def interrupt_when_busy(running: subprocess.Popen[str]) -> None:
    """Press Ctrl-C once the program has used enough processor time to be in the middle of its run."""
    statistics = Path(f"/proc/{running.pid}/stat")
    if not statistics.exists():
        pytest.skip("this system does not tell how busy a process is")
    tick = os.sysconf("SC_CLK_TCK")
    while running.poll() is None:
        fields = statistics.read_text(encoding="utf-8").rpartition(")")[2].split()
        if (int(fields[11]) + int(fields[12])) / tick > 2:
            running.send_signal(signal.SIGINT)
            return
        time.sleep(0.01)
    pytest.fail("the run was over before it could be interrupted")
