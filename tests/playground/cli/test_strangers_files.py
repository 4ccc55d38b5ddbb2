"""A file from a stranger starts no program unasked, and its texts stay texts."""

from __future__ import annotations

import io
import json
import os
import pickle
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import pytest

from playground.cli.main import _main
from playground.config.sandboxing import SECRET
from playground.experiments.sweeps.batch import SeedResult, pack
from playground.experiments.sweeps.store import open_store, usual_path
from playground.io import processes, terminal
from playground.io.consent import APPROVED, RUN_PROGRAMS
from playground.io.errors import BadInput
from playground.io.input_file import opened
from playground.scripts.files.scenario import load
from playground.teaching.lessons import library
from playground.teaching.lessons.progress import LessonSession, as_csv
from playground.teaching.lessons.scene import scene_at

CLUSTER = """
[cluster]
nodes = 1
services = ["web"]
web = {kind = "trio_program", program = "mark.py"}
"""
LESSON = (
    f'+++\ntitle = "t"\nabout = "a"\norder = 1\nseed = 1\n{CLUSTER}+++\n\nText.\n\n```run\nwait 10ms\n```\n\nEnd.\n'
)
MARK = f"import os\nopen('MARK', 'a').write(os.environ.get('{SECRET}', '.'))"


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.delenv(RUN_PROGRAMS, raising=False)
    monkeypatch.setenv(APPROVED, "")
    files = {"l.md": LESSON, "s.toml": f'title = "t"\nsteps = "wait 10ms"\n{CLUSTER}', "mark.py": MARK, "a.txt": ""}
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")


def playground(line):
    return _main(line.split())


# ---------------------------------------------------------------- programs


@pytest.mark.parametrize(
    "line", ["learn l.md --check", "learn l.md --plain", "learn l.md --html", "learn l.md", "grade l.md a.txt"]
)
def test_a_lesson_starts_no_program_without_consent(line, capsys):
    assert playground(line) == 2
    said = capsys.readouterr().err
    assert '"mark.py" with your privileges, outside the sandbox' in said
    assert f"set {RUN_PROGRAMS}=1" in said
    assert not Path("MARK").exists()


def test_the_text_of_such_a_lesson_can_be_read_and_no_other_way_to_its_cluster_is_open():
    assert playground("learn l.md --text") == 0
    with pytest.raises(BadInput, match="the lesson l starts the program"):
        scene_at(library.load("l.md"), 0)
    with pytest.raises(BadInput, match="the lesson l starts the program"):
        LessonSession(library.Course(), "l.md")
    assert not Path("MARK").exists()


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.slow
@pytest.mark.parametrize(("answer", "runs"), [("y\n", True), ("\n", False), ("", False)])
def test_at_a_terminal_the_person_is_asked_once(answer, runs, monkeypatch):
    monkeypatch.setattr(sys, "stdin", Terminal(answer))
    monkeypatch.setattr(sys, "stderr", asked := Terminal())
    playground("learn l.md --check --seeds 2")
    assert asked.getvalue().count("Allow that? [y/N]") == 1
    assert Path("MARK").exists() == runs


@pytest.mark.slow
def test_the_environment_can_give_consent(monkeypatch):
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    assert playground("learn l.md --html") == 0
    assert Path("MARK").exists()


@pytest.mark.parametrize("line", ["sweep s.toml --seeds 1 --jobs 1", "run s.toml"])
def test_the_secret_of_labs_reaches_no_worker_and_no_program(line, monkeypatch):
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    monkeypatch.setenv(SECRET, "hidden")
    assert SECRET not in pickle.loads(pack(load("s.toml")))[2]
    assert playground(line) == 0
    assert set(Path("MARK").read_text(encoding="utf-8")) == {"."}
    assert os.environ[SECRET] == "hidden"


# ---------------------------------------------------------------- texts

TEXT = r'"a\nINJECTED\n"'
STEPS = {
    "raft": f"put {TEXT} {TEXT}\nshow value({TEXT})\nexpect value({TEXT}) == 1",
    "ring": f"put {TEXT} {TEXT}\nget {TEXT}\nexpect answer() == 1",
    "synod": f"propose {TEXT}\nexpect false",
    "primary_backup": f"partition n1 | rest\nput {TEXT} {TEXT}\nkill n1\nget {TEXT}\nexpect false",
}


@pytest.mark.slow
@pytest.mark.parametrize("system", STEPS)
def test_a_users_text_never_starts_a_line(system, capsys):
    source = f"title = {TEXT}\nsteps = '''\n{STEPS[system]}\n'''\n[cluster]\nservices = ['{system}']\n"
    Path("t.toml").write_text(source, encoding="utf-8")
    assert playground("run t.toml --verbose --events --save r.json") == 1
    for line in ("run t.toml", "replay r.json", "sweep t.toml --seeds 1 --jobs 1"):
        playground(line)
    lines = "".join(capsys.readouterr()).splitlines()
    assert sum("INJECTED" in each for each in lines) > 4
    assert [each for each in lines if each.lstrip().startswith("INJECTED")] == []


def test_only_the_playground_gives_commands_to_github_actions(capsys, monkeypatch):
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    with terminal.outlets():
        terminal.say("  ::warning::a\n::stop-commands::b\nlisten on ::1")
        print("listen on ", "::1", "\n", " ", "::error::c", sep="")
        terminal.say_json('"##[error]d"')
        terminal.say(terminal.WorkflowCommand("::error::ours"))
    lines = capsys.readouterr().out.splitlines()
    assert [each for each in lines if each.lstrip().startswith("::") or "##[" in each] == ["::error::ours"]
    assert lines.count("listen on ::1") == 2
    assert json.loads(lines[-2]) == "##[error]d"


def test_no_cell_is_a_formula():
    rows = [{"lesson": name, "points": -1} for name in ("=1+1", " @A1", "-x", "+x", "\t=1", "a-b")]
    assert as_csv(rows).splitlines()[1:] == ["'=1+1,-1", "' @A1,-1", "'-x,-1", "'+x,-1", "\\x09=1,-1", "a-b,-1"]


# ---------------------------------------------------------------- other computers


@pytest.mark.slow
@pytest.mark.parametrize("obstacle", ["state", "state/cluster-playground/sweeps.sqlite"])
def test_a_sweep_runs_without_its_usual_store_and_warns(obstacle, capsys):
    Path(obstacle).parent.mkdir(parents=True, exist_ok=True)
    Path(obstacle).write_text("something else", encoding="utf-8")
    assert playground("sweep raft-leader-crash --seeds 2 --jobs 1 --json out.json") == 0
    said = capsys.readouterr()
    assert said.err.startswith("playground: the results are not stored")
    assert "stored results:" not in said.out
    assert len(json.loads(Path("out.json").read_bytes())["runs"]) == 2
    assert Path(obstacle).read_text(encoding="utf-8") == "something else"


def test_a_sweep_keeps_its_results_when_the_store_stops_taking_them(monkeypatch):
    monkeypatch.setattr("playground.experiments.sweeps.store.FLUSH", 0)
    monkeypatch.setattr("playground.experiments.sweeps.store.LOCKED", 0)
    with open_store(usual_path(), is_optional=True) as store:
        store.begin([load("raft-leader-crash")], "1 process")
        store.add([SeedResult("raft-leader-crash", 1, "pass")])
        with closing(sqlite3.connect(usual_path())) as other:
            other.execute("BEGIN IMMEDIATE")
            with pytest.warns(RuntimeWarning, match="database is locked"):
                store.add([SeedResult("raft-leader-crash", 2, "fail")])
        (total,) = store.end("complete").totals
    assert (total.runs, total.passed, store.path) == (2, 1, None)


def test_a_pool_on_windows_has_at_most_61_processes(monkeypatch):
    monkeypatch.setattr(sys, "platform", "win32")
    assert [processes.pool_size(jobs) for jobs in (2, 61, 64)] == [2, 61, 61]


@pytest.mark.skipif(not os.path.isdir("/dev/fd"), reason="a pipe has no path here")
def test_a_pipe_is_read_where_there_is_no_nonblocking_open(monkeypatch):
    monkeypatch.delattr(os, "O_NONBLOCK")
    source, sink = os.pipe()
    with open(source, "rb"), open(sink, "wb", buffering=0) as writer:
        writer.write(b"1234")
        with opened(f"/dev/fd/{source}") as file:
            assert file.read(4) == b"1234"
