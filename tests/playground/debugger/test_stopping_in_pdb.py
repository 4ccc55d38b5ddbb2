"""`--pdb` and `breakpoint()` stop in the user's code, in a class and in a program alike."""

from __future__ import annotations

import io
import sys
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario
from msgspec.structs import replace

from nodes.observation import Turn
from playground.cluster.debugging import with_breakpoints
from playground.cluster.session import replay
from playground.config.own_code import hosting
from playground.debugger.stopping import Step, stop_in_run, stop_in_story
from playground.io.errors import BadInput
from playground.runner.evidence import run_scenario as run
from playground.runner.run import played

CLASS = """from playground import Node
class Mine(Node):
    def on_echo(self, m):
        text = m["echo"]
        %s
        self.reply(m, echo=text)
"""
PROGRAM = """import json, sys, threading
def send(m, **more): print(json.dumps({"dest": m["src"], "body": {"in_reply_to": m["body"]["msg_id"], **more}}))
def on_echo(m):
    text = m["body"]["echo"]
    %s
    send(m, type="echo_ok", echo=text)
send(json.loads(input()), type="init_ok")
for line in sys.stdin:
    threading.Thread(target=on_echo, args=[json.loads(line)]).start()
"""
STEPS = "wait 10ms; maelstrom: rpc n0 echo first; wait 10ms; maelstrom: rpc n1 echo second; wait 10ms"


@pytest.fixture(params=[CLASS, PROGRAM], ids=["class", "program"])
def with_line(request, tmp_path: Path, monkeypatch):
    """Makes a scenario whose handler starts in line 4, and has this as line 5."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTHONBREAKPOINT", raising=False)

    def make(line: str):
        Path("mine.py").write_text(request.param % line, encoding="utf-8")
        plain = scenario("echo", None, "nodes=2,rate=0", STEPS)
        return replace(plain, spec=hosting().with_node(plain.spec, "mine.py"))

    return make


@pytest.fixture
def typing(monkeypatch):
    return lambda *commands: monkeypatch.setattr(sys, "stdin", io.StringIO("".join(f"{line}\n" for line in commands)))


@pytest.mark.slow
def test_it_stops_on_the_handlers_first_line_before_the_finding(with_line, typing, capsys) -> None:
    running = played(with_line("assert text != 'second'"))
    (finding, *_), tracer = (
        next(check for check in running.result().checks if check.violations).violations,
        sys.gettrace(),
    )
    typing("n", "p text", "q")
    stop_in_run(running.recording, finding, "")
    shown = capsys.readouterr().out
    assert "── n1 at 0.02" in shown
    assert (
        shown.index("mine.py(4)on_echo()")
        < shown.index("mine.py(5)on_echo()")
        < shown.index("'second'\n(Pdb) 'second'")
    )
    assert sys.gettrace() is tracer


@pytest.mark.slow
def test_it_stops_at_a_time_or_a_numbered_step_and_shows_what_is_printed(with_line, typing, capsys) -> None:
    recording = played(with_line("print('got', text, file=__import__('sys').stderr)")).recording
    typing("n", "n", "c")
    stop_in_run(recording, None, "n0@0.005")
    shown = capsys.readouterr().out
    assert "got first" in shown
    seen = []
    replay(recording, observers=(seen.append,))
    at = next(turn.at for turn in seen if type(turn) is Turn and turn.node == "n0" and turn.at >= 5_000)
    assert f"n0 at {at / 1e6:.6f}" in shown
    steps = [Step(at, "n0", "echo", 1, "c1 asks n0"), Step(at + 5_000, "n1", "echo", 2)]
    typing("q")
    stop_in_story(recording, steps, "1")
    assert "step 1: c1 asks n0\n> " in capsys.readouterr().out
    with pytest.raises(BadInput, match="such as 1, 2"):
        stop_in_story(recording, steps, "3")


@pytest.mark.slow
def test_a_breakpoint_stops_a_single_run_and_changes_nothing_in_it(with_line, typing, capsys) -> None:
    found = with_line("breakpoint()")
    passed = run(found)
    remarks = [remark for check in passed.checks if check.seen for remark in check.seen.remarks]
    assert "a breakpoint (mine.py, line 5) was skipped" in remarks[0].fact
    typing(*["p text", "c"] * 1_000)  # The final healing makes further requests.
    with with_breakpoints():
        stopped = run(found)
    assert (failures(stopped), stopped.digest) == ({}, passed.digest)
    shown = capsys.readouterr().out
    assert "(Pdb) 'first'" in shown
    assert "(Pdb) 'second'" in shown


@pytest.mark.slow
def test_leaving_ends_the_run_even_if_the_code_catches_everything(with_line, typing) -> None:
    found = with_line("with __import__('contextlib').suppress(BaseException): breakpoint(); len(text)")
    typing("q")
    with with_breakpoints(), pytest.raises(KeyboardInterrupt):
        run(found)


@pytest.mark.slow
@pytest.mark.parametrize("chosen", ["0", "builtins.int"])
def test_the_variable_chooses_what_a_breakpoint_does(with_line, monkeypatch, chosen: str) -> None:
    monkeypatch.setenv("PYTHONBREAKPOINT", chosen)
    found = with_line(f"assert breakpoint() == {None if chosen == '0' else 0}")
    with with_breakpoints() as visit:
        assert failures(run(found)) == {}
    assert not visit.has_stopped
