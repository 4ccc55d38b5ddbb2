"""Every way of grading confines a student's class, and so does every command that a report prints."""

from __future__ import annotations

import json
import os
import platform
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.warm import run_python

from playground.cli.main import _main
from playground.config.sandboxing import UNFILTERED
from playground.io import consent
from playground.io.sandbox import can_filter
from playground.labs import gradebook
from playground.teaching.lessons.library import HOME

SECRET = "PLAYGROUND_LAB_SECRET"
STUDENT = f"""
import os
from playground import Node

class Echo(Node):
    workload = "echo"

seen = []
for attempt in (lambda: open("marker.txt").read(), lambda: os.environ["{SECRET}"], lambda: open("wrote", "w")):
    try:
        seen.append(attempt())
    except Exception:
        seen.append("denied")
raise RuntimeError(seen)
"""
PROGRAM = """#!/bin/sh
{ env; cat /proc/$PPID/environ; } > seen
"""

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not can_filter(), reason="it needs the whole sandbox")]


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(SECRET, "private-phrase")
    monkeypatch.delenv("PLAYGROUND_RUN_PROGRAMS", raising=False)
    Path("marker.txt").write_text("private-text", encoding="utf-8")
    Path("mine").mkdir()


def playground(*words):
    return run_python("-m", "playground", *words)


def in_a_new_process(*words):
    """Unlike a fork, it begins with the secret in `/proc/PID/environ`."""
    return subprocess.run([sys.executable, "-m", "playground", *words], capture_output=True, text=True, check=False)


def write_script(path, text):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text, encoding="utf-8")
    Path(path).chmod(0o755)


def assert_confined(ran):
    assert "['denied', 'denied', 'denied']" in " ".join(ran.stdout.split())
    assert not Path("wrote").exists()


@pytest.mark.parametrize(("file", "words"), [("echo.py", ["--node", "echo.py"]), ("mine/echo.py", ["mine"])])
def test_a_class_is_confined_when_it_is_graded_and_by_the_printed_command(file, words):
    Path(file).write_text(STUDENT, encoding="utf-8")
    graded = playground("grade", "echo-lab", *words, "--part", "correct", "--json")
    assert_confined(graded)
    _, *command = shlex.split(json.loads(graded.stdout)["parts"][0]["tests"][0]["command"])
    assert_confined(playground(*command))


def test_the_workers_of_a_command_confine_the_class_too():
    Path("echo.py").write_text(STUDENT, encoding="utf-8")
    words = "run echo-lab/1-correct/1-echo --node echo.py --sandbox --seeds 2 --jobs 2"
    assert_confined(playground(*words.split()))


def test_the_interpreter_in_a_submission_does_not_start():
    Path("mine/echo.py").write_text("def", encoding="utf-8")
    write_script("mine/.venv/bin/python", PROGRAM)
    Path("mine/.venv/pyvenv.cfg").touch()
    assert playground("grade", "echo-lab", "mine", "--part", "correct").returncode == 1
    assert not Path("seen").exists()


def test_a_program_needs_consent_and_never_gets_the_secret(monkeypatch):
    write_script("node", PROGRAM)
    words = "grade", "echo-lab", "--node", "./node", "--part", "correct"
    assert playground(*words).returncode == 2
    assert not Path("seen").exists()

    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    assert in_a_new_process(*words).returncode == 1
    assert b"PATH=" in Path("seen").read_bytes()
    assert b"private-phrase" not in Path("seen").read_bytes()


def test_the_workers_that_grade_a_class_get_the_secret_only_as_an_argument(monkeypatch):
    """Where workers are spawned, as on macOS and Windows, the hidden seeds would otherwise be the fixed ones."""
    seen = []

    def spread(work, items, jobs):
        seen.append((os.environ.get(SECRET), "private-phrase" in work.args))
        return (("graded", gradebook.unearned(work.args[0], "correct", "failed")) for _ in items)

    monkeypatch.setattr(gradebook, "spread", spread)
    write_script("class/ada/echo.py", STUDENT)
    assert _main(["grade", "echo-lab", "class", "--csv"]) == 0
    assert seen == [(None, True)]


# ---------------------------------------------------------------- a computer that cannot filter system calls


@pytest.fixture
def _without_filter(tmp_path, monkeypatch):
    monkeypatch.setattr(platform, "machine", lambda: "riscv64")
    monkeypatch.setattr("playground.cli.handlers.grade.cores", lambda: 1)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv(consent.APPROVED, "")
    monkeypatch.setenv(UNFILTERED, "")
    for name in ("mine/echo.py", "class/ada/echo.py", "class/bob/echo.py"):
        write_script(name, STUDENT)
    write_script("theirs.md", (HOME / "your-own-server.md").read_text(encoding="utf-8"))


@pytest.mark.usefixtures("_without_filter")
@pytest.mark.parametrize(
    "line",
    [
        "grade echo-lab mine",
        "grade echo-lab --node mine/echo.py",
        "grade echo-lab class --csv",
        "grade your-own-server mine/echo.py",
        "grade your-own-server class --csv",
        "run echo-lab/1-correct/1-echo --node mine/echo.py --sandbox",
        "learn theirs.md --check",
    ],
)
def test_without_a_filter_no_code_runs_and_nobody_gets_a_mark_before_consent(line, capsys):
    assert _main(line.split()) == 2
    printed = capsys.readouterr()
    assert (printed.out, "PLAYGROUND_RUN_PROGRAMS=1" in printed.err) == ("", True)


@pytest.mark.usefixtures("_without_filter")
def test_without_a_filter_one_answer_holds_for_a_class_until_a_submission_changes(monkeypatch, capsys):
    def questions():
        asked = []
        os.environ.update({consent.APPROVED: "", UNFILTERED: ""})  # As in a new process.
        monkeypatch.setattr(consent, "confirm", lambda sentence: not asked.append(sentence))
        assert _main(["grade", "echo-lab", "class", "--csv", "--part", "correct"]) == 0
        assert capsys.readouterr().out.count("['denied', 'denied', 'denied']") == 2
        return len(asked)

    assert [questions(), questions()] == [1, 0]
    write_script("class/bob/echo.py", f"{STUDENT}# edited")
    assert questions() == 1
