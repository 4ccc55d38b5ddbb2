"""A submission is confined, and its marks reach people and programs."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.own_nodes import subclass
from helpers.wrong_rafts import SOLUTIONS
from msgspec.structs import replace

from playground.cli.main import _main
from playground.config.own_code import hosting, with_node
from playground.config.sandboxing import SECRET
from playground.io.errors import BadInput
from playground.labs.grading import grade, hidden_seeds
from playground.labs.lab import Lab, PartSearch, find
from playground.labs.reports import as_gradescope, lines, summary
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.guests.guest import Input, Output
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.guests.sandbox import Sandbox, _Confined

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the limits differ on other systems")

CHATTY = subclass("Echo", "def on_echo(self, m): super().on_echo(m); self.send('n0', 'hello')")


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow
def test_all_reports_have_the_same_marks_and_the_command_repeats_the_failure(capsys, monkeypatch) -> None:
    monkeypatch.setattr(Lab, "search", lambda lab, part: PartSearch(steps=1_000))
    Path("echo.py").write_text(CHATTY, encoding="utf-8")
    assert _main(["grade", "echo-lab", ".", "--json", "--junit", "j.xml", "--gradescope", "results.json"]) == 1
    report, results = json.loads(capsys.readouterr().out), json.loads(Path("results.json").read_bytes())
    assert (report["score"], report["max_score"], results["score"]) == (50, 100, 50)
    assert [(each["status"], each["score"]) for each in results["tests"]] == [("passed", 50), ("failed", 0)]
    assert [len(each) for each in ElementTree.parse("j.xml").iter("testcase")] == [0, 1]
    (failed,) = report["parts"][1]["tests"]
    assert _main(failed["command"].split()[1:]) == 1
    assert failed["complaint"].removeprefix("targets: ") in capsys.readouterr().out


@pytest.mark.slow
def test_a_run_in_the_sandbox_has_the_history_that_the_learner_sees() -> None:
    test, path = load("raft-lab/3-persistence/1-restart"), str(SOLUTIONS / "raft.py")
    with hosting().confined(path) as admit:
        confined = run(replace(test, spec=admit(test.spec)))
    assert (confined.verdict, confined.digest) == ("pass", run(replace(test, spec=with_node(test.spec, path))).digest)


@pytest.mark.slow
def test_a_submission_that_fits_only_the_visible_seeds_fails_and_does_not_learn_the_others(monkeypatch) -> None:
    monkeypatch.setenv(SECRET, "a secret")
    source = "import random\n" + subclass("Echo", "def on_start(self): {luck: 0 for luck in %s}[random.random()]")
    test = load("echo-lab/1-correct/1-echo")
    test = replace(test, spec=with_node(test.spec, "echo.py", source % "[]"))
    lucky = [float(run(test, seed).checks[0].detail.split("Error: ")[1].split()[0]) for seed in (1, 2)]
    Path("echo.py").write_text(source % lucky, encoding="utf-8")
    (mark,) = grade(find("echo-lab"), ".", "correct")
    assert mark.complaint.startswith("under a hidden seed")
    assert not any(str(seed) in str(mark) for seed in hidden_seeds("a secret", mark.name))


def test_a_teachers_folder_is_a_lab_and_a_broken_file_earns_nothing() -> None:
    shutil.copytree(find("echo-lab").folder, "own")
    Path("echo.py").write_text("def f(:", encoding="utf-8")
    assert [(each.points, "line 1" in each.complaint) for each in grade(find("own"), ".")] == [(0, True)] * 2


def lab_of_ids(search: str) -> Lab:
    """Its submission forgets its counter in a restart, which no test of the lab has."""
    shutil.copytree(find("unique-ids-lab").folder, "own", dirs_exist_ok=True)
    Path("own/search.toml").write_text(search, encoding="utf-8")
    start, generate = "def on_start(self): self.n = 0", "self.n += 1; self.reply(m, id=[self.name, self.n])"
    Path("unique_ids.py").write_text(subclass("Node", f"{start}\ndef on_generate(self, m): {generate}"), "utf-8")
    return find("own")


@pytest.mark.slow
def test_a_failure_that_only_the_search_finds_costs_most_of_its_part_and_is_told_as_a_story() -> None:
    marks = list(grade(lab_of_ids('[cheap]\nfaults = "crash"\n[correct]\nsteps = 0'), ".", jobs=2))
    assert [bool(each.complaint) for each in marks] == [False, False, False, True]
    assert summary(marks) == "80 of 100 points (correct 66.67/66.67, cheap 13.33/33.33)"
    told = "\n".join(lines(marks[-1], marks[:-1]))
    assert "RESTARTS" in told
    assert max(map(len, told.splitlines())) <= 100


@pytest.mark.slow
def test_a_computer_that_is_too_slow_for_shrinking_gives_the_same_mark(monkeypatch) -> None:
    react = _Confined.react

    def slowly(guest, given):
        shrinks = given.line and json.loads(given.line).get("shrinking")
        return Output(end="did not return") if shrinks else react(guest, given)

    monkeypatch.setattr(_Confined, "react", slowly)
    marks = list(grade(lab_of_ids('[cheap]\nfaults = "crash"'), ".", "cheap"))
    assert summary(marks) == "13.33 of 33.33 points (cheap 13.33/33.33)"


@pytest.mark.slow
def test_code_that_ends_the_search_loses_full_marks_and_is_told_why() -> None:
    ends = "import os, sys\nif any(name.endswith('search.batch') for name in sys.modules): os._exit(0)\n"
    Path("echo.py").write_text(ends + subclass("Echo", "pass"), encoding="utf-8")
    marks = list(grade(find("echo-lab"), ".", "correct"))
    assert summary(marks) == "40 of 50 points (correct 40/50)"
    for told in ("\n".join(lines(marks[0], [])), as_gradescope(find("echo-lab"), marks)):
        assert "undecided, so its tests earn 80%" in told
        assert "the search ended its process" in told


def test_a_search_of_a_part_that_does_not_exist_is_refused() -> None:
    with pytest.raises(BadInput, match='line 1: unknown setting "chaep"'):
        list(grade(lab_of_ids("[chaep]"), "."))


@pytest.mark.slow
def test_without_a_secret_a_comment_does_not_change_the_seeds(monkeypatch) -> None:
    monkeypatch.delenv(SECRET, raising=False)
    source = "import random\n" + subclass("Echo", "def on_start(self): {%s: 0}[random.random()]")
    test = load("echo-lab/1-correct/1-echo")
    detail = run(replace(test, spec=with_node(test.spec, "echo.py", source % 2)), 1).checks[0].detail
    found = []
    for comment in ("", "\n# A comment."):
        Path("echo.py").write_text(source % detail.split("Error: ")[1].split()[0] + comment, encoding="utf-8")
        found += grade(find("echo-lab"), ".", "correct")
    assert found[0] == found[1]
    assert found[0].command.endswith(f"--seed {hidden_seeds('', 'echo')[-1]}")


def test_starting_a_lab_again_keeps_the_work() -> None:
    assert _main(["lab", "echo-lab", "mine"]) == 0
    Path("mine/echo.py").write_text("work", encoding="utf-8")
    assert _main(["lab", "echo-lab", "mine"]) == 2
    assert Path("mine/echo.py").read_text(encoding="utf-8") == "work"


ATTEMPTS = {
    "import socket; socket.socket()": "may not use socket",
    "os.system('true')": "may not use os.system",
    "os.kill(os.getppid(), 0)": "may not use os.kill",
    "open('results.json', 'w')": "may not open",
    "os.remove('echo.py')": "may not use os.remove",
    f"open({str(SOLUTIONS / 'raft.py')!r})": "may not open",
    "open('/proc/self/environ')": "may not open",
    f"os.environ[{SECRET!r}]": "KeyError",
    "bytearray(2**30)": "MemoryError",
    "os._exit(0)": "ended its process",
}


@pytest.mark.slow
def test_a_submission_cannot_reach_out(monkeypatch) -> None:
    monkeypatch.setenv(SECRET, "a secret")
    source = "import os, beside\n" + subclass("Node", "def on_start(self): exec(self.init['attempt'])")
    Path("echo.py").write_text(source, encoding="utf-8")
    Path("beside.py").touch()

    def end_of(attempt: str) -> str:
        init = {"type": "init", "node_id": "n0", "node_ids": ["n0"], "attempt": attempt}
        return sandbox.guest().react(Input(json.dumps({"src": "c0", "body": init}), 0, 0)).end

    with closing(Sandbox(Code("echo.py", source), timeout=300)) as sandbox:
        sandbox.seconds_left = float("inf")
        assert end_of("import dataclasses, decimal, heapq, json, logging, statistics, uuid") == ""
        assert {each: end for each, words in ATTEMPTS.items() if words not in (end := end_of(each))} == {}
        sandbox.timeout = 0.1
        assert "did not return" in end_of("import select; select.select([], [], [], 999)")


@pytest.mark.slow
def test_the_kernel_refuses_a_socket_without_the_audit_hook() -> None:
    code = "import socket, playground.io.sandbox as c\nc.refuse_system_calls() or exit(77)\n"
    ran = subprocess.run([sys.executable, "-c", code + "socket.socket()"], capture_output=True, text=True)
    if ran.returncode == 77:
        pytest.skip("this kernel has no seccomp filters")
    assert "PermissionError" in ran.stderr
