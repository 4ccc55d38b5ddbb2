"""A long computation is no crash, and an endless loop still ends. The limits are scaled down."""

import builtins
from pathlib import Path

import pytest
from helpers import own_nodes, programs
from helpers.releases import playground

from playground.io import long_computations
from playground.io.notices import listening
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.hosts.maelstrom.guests import long_turns, python_program, supervision
from playground.usercode.hosts.program import compute_time

pytestmark = pytest.mark.slow

USUAL = 0.2
"""Processor seconds. They include the start of a program, which takes several times as many on a busy computer."""
COMPUTE = f"""
import resource
def compute():
    used = lambda: sum(resource.getrusage(getattr(resource, "RUSAGE_THREAD", resource.RUSAGE_SELF))[:2])
    spent = 0
    while spent < {2 * USUAL}: start = used(); sum(range(50_000)); spent += min(0.01, used() - start)
def spin(log=(1, 2), index=0):
    while index < len(log): index += log[index] == 1
"""
"""`compute` counts what the limits count: the time of its own thread, in the kernel too. That clock leaps when a
virtual machine is held up, and a loop that ended with such a leap would escape the limit."""
IDS = """
from playground import Node
class Ids(Node):
    workload = "unique-ids"
    count = 0
    def on_generate(self, message):
        self.count += 1
        if self.count == 25 and self.name == "n0": {}()
        self.reply(message, id=[self.name, self.count])
"""
ONCE = """
import builtins
def once():
    if not hasattr(builtins, "was_slow"): builtins.was_slow = True; compute()
"""
ECHO = """
import json, sys
{}
for line in sys.stdin:
    got = json.loads(line)
    body = dict(got["body"], type=got["body"]["type"] + "_ok", in_reply_to=got["body"]["msg_id"])
    if body["type"] == "echo_ok": {}
    print(json.dumps(dict(src=got["dest"], dest=got["src"], body=body)), flush=True)
"""
pytest.importorskip("resource")


@pytest.fixture(autouse=True)
def _short_limits(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(long_computations.VARIABLE, "1")
    monkeypatch.setattr(supervision, "TURN", USUAL)
    monkeypatch.setattr(long_turns, "_endless", set())
    for module in (compute_time, python_program):
        monkeypatch.setattr(module, "COMPUTE_LIMIT", round(USUAL * 1e6))
    monkeypatch.setattr(compute_time, "_loops", {})
    monkeypatch.setattr(compute_time, "_long_computations", set())


@pytest.mark.parametrize(("work", "failure"), [("compute", None), ("spin", "no return after 1 s of processor time")])
def test_a_class_gets_the_long_limit(work, failure):
    source = own_nodes.subclass("Echo", f"def on_start(self): {work}()") + COMPUTE
    found = own_nodes.failures(own_nodes.verdict(own_nodes.scenario("echo", source)))
    assert failure in found["no-crash"] if failure else found == {}


def test_a_plain_program_gets_the_long_limit():
    settings = f"compute_limit = '{USUAL}s'"
    assert programs.printed(f"{COMPUTE}\ncompute(); print('done')", settings=settings) == ["done"]
    (found,) = programs.failures(programs.scenario(f"{COMPUTE}\nspin()", settings=settings))
    assert "EndlessTurn: it has run for 1 s without waiting (server.py, line 8)" in found


def test_a_lowered_compute_limit_is_final(monkeypatch):
    monkeypatch.setattr(compute_time, "COMPUTE_LIMIT", 5_000_000)
    (found,) = programs.failures(programs.scenario(f"{COMPUTE}\ncompute()", settings=f"compute_limit = '{USUAL}s'"))
    assert f"it has run for {USUAL} s without waiting" in found


def test_a_maelstrom_program_that_computes_for_long_when_it_starts_gets_real_time():
    """It is not run, since a verdict in real time depends on the computer's load."""
    Path("node.py").write_text(COMPUTE + ECHO.format("compute()", "pass"))
    heard = []
    with listening(heard.append):
        spec = hosting.with_node(own_nodes.scenario("echo").spec, "node.py")
    assert hosting.is_real_time(spec)
    assert "when it starts. It therefore runs in real time" in heard[-1]


@pytest.mark.parametrize(
    ("handler", "code", "words"),
    [
        ("body['in_reply_to'] > 2 or compute()", 0, "That may be a long computation"),
        ("spin()", 1, "EndlessTurn: it has run for 1 s without waiting"),
    ],
)
def test_a_maelstrom_program_gets_the_long_limit(handler, code, words):
    Path("node.py").write_text(COMPUTE + ECHO.format("", handler))
    effort = ("--node-count", 1, "--time-limit", 1, "--rate", 3)
    ran = playground("maelstrom", "test", "-w", "echo", "--bin", "node.py", *effort)
    assert (ran.code, words in ran.both) == (code, True), ran.both


@pytest.mark.parametrize(("work", "code"), [("compute", 0), ("spin", 1)])
def test_a_loop_that_only_the_search_reaches_gets_a_second_look(monkeypatch, work, code):
    programs.skip_shrinking(monkeypatch)
    Path("ids.py").write_text(COMPUTE + IDS.format(work))
    ran = playground("test", "ids.py", "--steps", 20, "--seeds", 1, "--jobs", 1)
    assert (ran.code, "Possible infinite loop" in ran.err) == (code, True), ran.both
    assert ("was only a long computation" in ran.err) == (code == 0)


def test_a_loop_that_exceeds_the_usual_limit_only_once_is_a_long_computation():
    """So it is with one that takes about as long as the limit. A mark stands in for the computer's load."""
    Path("ids.py").write_text(COMPUTE + ONCE + IDS.format("once"))
    try:
        ran = playground("test", "ids.py", "--steps", 20, "--seeds", 1, "--jobs", 1)
    finally:
        vars(builtins).pop("was_slow", None)
    assert (ran.code, "was only a long computation" in ran.err) == (0, True), ran.both


def test_a_wrong_long_limit_is_refused_in_one_sentence(monkeypatch):
    monkeypatch.setenv(long_computations.VARIABLE, "long")
    Path("ids.py").write_text(IDS.format("int"))
    ran = playground("test", "ids.py")
    assert (ran.code, ran.err.count("\n"), "must be a positive integer" in ran.err) == (2, 1, True)
