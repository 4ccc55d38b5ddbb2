"""The recording of a program can be read without the program, and says what has changed since."""

from __future__ import annotations

import json
from importlib.metadata import version
from pathlib import Path

import pytest
from helpers.releases import playground

from playground.io.consent import RUN_PROGRAMS

SCENARIO = """title = "A program"
steps = "wait 300ms"
[cluster]
nodes = 1
services = ["w"]
[cluster.w]
kind = "{kind}"
program = "worker.py"
"""
ENDLESS = SCENARIO.format(kind="trio_program") + '[expect]\nmay_fail = ["exercised"]\n'
"""For a program that keeps running, and is checked only for crashes."""
WORKER = "import time, trio, pauses\nprint('hello from the worker')\nopen('mark', 'w')\ntime.sleep(pauses.FIRST)\n"


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def saved(tmp_path, monkeypatch):
    Path("worker.py").write_text(WORKER)
    Path("pauses.py").write_text("FIRST = 0.1\n")
    Path("unrelated.py").write_text("")
    Path("s.toml").write_text(SCENARIO.format(kind="program"))
    assert playground("run", tmp_path / "s.toml", "--save", "run.json").code == 0
    monkeypatch.delenv(RUN_PROGRAMS)
    return Path("run.json")


@pytest.mark.slow
def test_it_holds_hashes_and_versions_but_no_absolute_path(saved, tmp_path):
    origin = json.loads(saved.read_text())["origin"]
    assert (sorted(origin["files"]), origin["libraries"]["trio"]) == (["pauses.py", "worker.py"], version("trio"))
    assert tmp_path.name not in saved.read_text()


@pytest.mark.slow
@pytest.mark.parametrize(("is_missing", "why"), [(True, '"worker.py" is missing'), (False, f"set {RUN_PROGRAMS}=1")])
def test_it_shows_its_verdict_and_output_without_running_the_program(saved, is_missing, why):
    if is_missing:
        Path("worker.py").unlink()
    for command in ("replay", "why", "open"):
        ran = playground(command, saved)
        assert (ran.code, why in ran.both) == (3, True), command
        assert "verdict: pass" in ran.both
        assert "hello from the worker" in ran.both
        assert "Today's run" not in ran.both


@pytest.mark.slow
def test_a_divergence_names_the_file_and_the_library_that_have_changed(saved, monkeypatch):
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    saved.write_text(saved.read_text().replace(f'"trio": "{version("trio")}"', '"trio": "0.1"'))
    assert playground("replay", saved).code == 0
    Path("pauses.py").write_text("FIRST = 0.2\n")
    ran = playground("replay", saved)
    assert ran.code == 3
    assert f"because pauses.py has changed, and trio was 0.1 and is {version('trio')} now." in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    "code",
    [
        "import subprocess\ndef version(): return subprocess.check_output([sys.executable, '-c', 'print(7)'])",
        "from os import popen as start\ndef version(): return start('echo 7').read()",
    ],
)
def test_a_trio_program_that_starts_a_subprocess_runs_with_a_warning(code):
    Path("shell.py").write_text(f"import sys\n{code}\n")
    main = "async def main():\n    print('got', int(shell.version()))\n    await trio.sleep_forever()\ntrio.run(main)"
    Path("worker.py").write_text(f"import trio, shell\n{main}\n")
    Path("s.toml").write_text(ENDLESS)
    ran = playground("run", "s.toml", "--events")
    assert (ran.code, "got 7" in ran.out) == (0, True), ran.both
    assert "starts a subprocess (shell.py, line 3), which is not simulated" in ran.err


@pytest.mark.slow
@pytest.mark.parametrize("command", [("run", "s.toml"), ("sweep", "s.toml", "--seeds", "1", "--jobs", "1")])
def test_a_subprocess_that_only_a_library_starts_makes_the_command_begin_again(command):
    main = "async def main():\n    assert library.check_output([sys.executable, '-V'])\n    await trio.sleep_forever()"
    Path("worker.py").write_text(f"import sys, trio\nlibrary = __import__('subprocess')\n{main}\ntrio.run(main)\n")
    Path("s.toml").write_text(ENDLESS)
    ran = playground(*command)
    assert (ran.code, "a library has started a subprocess" in ran.err) == (0, True), ran.both
    Path("s.toml").write_text(ENDLESS.replace("kind =", 'runtime = "process"\nkind ='))
    ran = playground(*command)
    assert (ran.code, 'let it run unsimulated with runtime = "shared"' in ran.err) == (2, True), ran.both
