"""`playground test` never passes what it has seen fail, says how much a pass means, and always has something to say."""

import json
import shutil
from itertools import count
from pathlib import Path
from time import monotonic

import pytest
from helpers.programs import scenario, skip_shrinking
from helpers.tiers import cases

from playground.checks.decision import decide
from playground.checks.evidence import Evidence, Remark, answered
from playground.cli.main import _main
from playground.cluster.recording import Intervention
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.testing import options, sweep
from playground.usercode.testing.failed_run import Fault
from playground.usercode.testing.plan import Plan, Scope
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.variables import with_variables
from playground.usercode.testing.recipe import decode_recipe
from playground.usercode.testing.retrial import Retrial
from playground.usercode.testing.run_report import _groups
from playground.usercode.testing.search import Examination
from playground.usercode.testing.slowness import profile_slow_run


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    """Returns the exit code, the report and the JSON."""
    shutil.copytree(Path(__file__).with_name("bugs"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)

    def run(*arguments):
        code = _main(["test", "--jobs", "1", "--json", "facts.json", *arguments])
        return code, capsys.readouterr().out, json.loads(Path("facts.json").read_text())

    yield run
    hosting.dismiss()


def raft(flaw):
    return [f"tiny_raft.py {me} {flaw}" for me in range(3)]


def app(source):
    Path("app.py").write_text(source)
    return "app.py"


# ---------------------------------------------------------------- no false pass


@pytest.mark.parametrize(
    "flaw", [pytest.param("cling", marks=pytest.mark.slow), pytest.param("hoard", marks=pytest.mark.long)]
)
def test_a_leader_that_only_adopts_a_term_is_its_leader(command, monkeypatch, flaw):
    skip_shrinking(monkeypatch)
    code, report, facts = command(*raft(flaw), "--seeds", "3")
    assert (code, facts["failures"][0]["check"]) == (1, "one-leader")
    assert "remains leader" in report
    assert _main(["run", "tiny_raft-failure.toml"]) == 1


@pytest.mark.slow
def test_a_headline_leaves_out_a_check_that_has_failed_for_a_known_cause(command):
    code, _, facts = command(*raft("cling"), "--seeds", "1", "--known", "one-leader")
    assert (code, "one-leader" in facts["checked"], "one-vote" in facts["checked"]) == (0, False, True)


SILENT_CRASH = """
import socket, sys, threading
door = socket.create_server(("127.0.0.1", 7400 + int(sys.argv[1])))
threading.Timer(0.4, lambda: open("no_such_folder/term", "w")).start()
door.accept()
"""


@pytest.mark.slow
@pytest.mark.parametrize("has_search", [True, False])
def test_a_thread_that_dies_in_the_dry_run_is_a_finding(command, monkeypatch, has_search):
    if not has_search:
        monkeypatch.setattr(Examination, "_sweep", lambda self: None)
    code, report, facts = command(f"{app(SILENT_CRASH)} 0", "app.py 1", "--seeds", "1")
    assert (code, facts["failures"][0]["check"]) == (1, "no-crash")
    assert "Traceback" in report


# ---------------------------------------------------------------- how much a pass means


@pytest.mark.slow
def test_a_pass_says_that_it_is_thin_and_that_nothing_is_saved(command):
    code, report, facts = command(*raft("forgetful"), "--seeds", "1")
    assert (code, [remark["kind"] for remark in facts["tried"]["remarks"]]) == (0, ["thin", "saves-nothing"])
    assert "1 run in 10 would be missed with 90% probability" in report


def test_a_pass_says_that_no_variables_were_found():
    plan = with_variables(Plan(setup=Setup(peers=("a", "b"))), ProgramObservations(("a", "b"), has_elections=True))
    assert [choice.flag.split()[0] for choice in plan.choices if choice.narrows] == ["--variables"]


# ---------------------------------------------------------------- an amount of work


@pytest.fixture
def _no_time(monkeypatch):
    for name, value in {"SEARCH_TIME": 0, "SWEEP_TIME": 0, "LEAST_STEPS": 1_000, "LONGEST_TIME": 1e5}.items():
        monkeypatch.setattr(options, name, value)


@pytest.mark.slow
@pytest.mark.usefixtures("_no_time")
def test_a_slow_computer_still_makes_the_least_runs(command):
    assert command(app("print('done')"))[2]["seeds"] == options.LEAST_SEEDS


@pytest.mark.slow
@pytest.mark.usefixtures("_no_time")
def test_a_node_on_a_slow_computer_gets_the_least_steps_and_seeds(command):
    code, _, facts = command("store.py", "--with", "faults=none")
    assert (code, facts["seeds"]) == (0, options.LEAST_SEEDS_OF_A_NODE)
    assert options.LEAST_STEPS <= facts["steps"] < options.STEPS


SPIN = "import threading\nthreading.Timer(99, print).start()\nwhile True:\n    pass"
POLL = "import time\nwhile True:\n    time.sleep(0.001)"
ECHO = """
import socket
wire = socket.socket(type=socket.SOCK_DGRAM)
wire.bind(("", 7000))
for number in range(10**6):
    for peer in "n1", "n2":
        wire.sendto(b"beat %d" % number, (peer, 7000))
    wire.recv(99), wire.recv(99)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "words"),
    [(SPIN, "a busy loop (server.py, line 3)"), (POLL, "1 ms (server.py, line 3)"), (ECHO, 'like "beat N"')],
    ids=["spin", "poll", "echo"],
)
def test_a_slow_run_shows_where_its_time_goes(source, words, monkeypatch):
    """Each turn takes the same time on this clock. On the real one, a busy machine makes the start take longest."""
    monkeypatch.setattr("playground.usercode.testing.slowness.monotonic", count(monotonic(), 0.0001).__next__)
    (remark,) = profile_slow_run(scenario(source, steps="wait 2s", nodes=2), 1, 1_000)
    assert words in remark.fact


TWO_BUGS = """
import os, time
if os.path.exists("started"):
    {}
with open("started", "w") as file:
    os.fsync(file)
print("working")
time.sleep(1)
"""


@pytest.mark.parametrize(
    "has_search", [pytest.param(True, marks=pytest.mark.long), pytest.param(False, marks=pytest.mark.slow)]
)
def test_an_earlier_failure_is_settled_before_the_next_bug_ends_the_search(command, monkeypatch, has_search):
    assert command(app(TWO_BUGS.format("raise KeyError")))[0] == 1
    if not has_search:  # The runs of the retrial have shown the next bug too.
        monkeypatch.setattr(Examination, "_sweep", lambda self: None)
    code, _, facts = command(app(TWO_BUGS.format("assert False")))
    assert (code, facts["earlier_failure"]) == (1, "gone")
    assert "AssertionError" in facts["failures"][0]["violation"]


def test_a_saved_failure_with_phrases_still_knows_what_was_tested():
    stored = b'{"check": "consistency", "scope": ["the workload lin-kv", "the fault kill", "the check ends"]}'
    recipe = decode_recipe(stored)
    assert recipe.scope == Scope(checks=("ends",), workloads=("lin-kv",), faults=("kill",))
    assert Retrial(recipe).decision.outcome == "undecided"


# ---------------------------------------------------------------- a short trace


def test_a_fault_of_several_nodes_counts_once():
    def pause(node, until):
        return Fault(Intervention(1, f"pause {node}"), Intervention(until, f"resume {node}"))

    faults = [pause("a", 2), pause("b", 2), pause("c", 3)]
    assert _groups(faults) == [faults[:2], faults[2:]]


RACE = """
import threading, time
count = 0
def add():
    global count
    for _ in range(40):
        before = count
        print("adding")
        count = before + 1
threads = [threading.Thread(target=add) for _ in range(2)]
[thread.start() for thread in threads], [thread.join() for thread in threads]
assert count == {}
"""


@pytest.mark.slow
@pytest.mark.parametrize(("wanted", "is_race"), [(80, True), (81, False)])
def test_thread_switches_are_shown_only_if_the_failure_needs_them(command, wanted, is_race):
    code, report, _ = command(app(RACE.format(wanted)), "--seeds", "1")
    assert (code, "thread switch" in report) == (1, is_race)


@pytest.mark.slow
def test_a_thread_that_waits_for_its_own_lock_is_named(command, monkeypatch):
    skip_shrinking(monkeypatch)
    monkeypatch.setattr(sweep, "LONG_RECOVERY_TIMEOUT", 30_000_000)
    code, report, _ = command(*raft("relock"), "--seeds", "1")
    assert (code, "a lock that the same thread holds" in report, "--patience" in report) == (1, True, False)


# ---------------------------------------------------------------- a verdict needs evidence

BRIEFLY = ("--workload", "echo", "--nodes", "1", "--steps", "60", "--seeds", "1")


@pytest.mark.parametrize(("suffix", "holds"), cases(slow=[("", True)], long=[(" wrong", False)]))
def test_the_end_of_a_thread_is_told_with_what_became_of_the_data(command, suffix, holds):
    code, report, _ = command(f"noisy_echo.py{suffix}", *BRIEFLY)
    assert code == 1
    assert ("The data checks passed: correct echo responses" in report) == holds


@pytest.mark.parametrize(
    ("suffix", "allowed", "code", "has_checked"),
    cases(
        slow=[(" wrong", ["no-crash"], 1, True)],
        long=[("", ["no-crash"], 0, True), (" wrong", ["no-crash", "consistency"], 0, False)],
    ),
)
def test_a_node_may_fail_just_the_allowed_checks(command, suffix, allowed, code, has_checked):
    found, _, facts = command(f"noisy_echo.py{suffix}", *BRIEFLY, *(f"--allow={check}" for check in allowed))
    assert (found, "echo" in facts["checked"]) == (code, has_checked)
    assert [failure["check"] for failure in facts["failures"]] == ["consistency"] * code


REDIS = "import redis\nr = redis.Redis()"
KAZOO = "from kazoo.client import KazooClient\nz = KazooClient()\nz.start()\nz.ensure_path('/jobs')"
STREAM = f"{REDIS}\nr.xgroup_create('jobs', 'g', mkstream=True)"


@pytest.mark.parametrize(
    ("start", "step", "is_fed"),
    cases(
        slow=[(REDIS, "r.set('alive', 1); r.blpop('jobs', 1)", False), (REDIS, "r.rpush('a', 1); r.lpop('a')", True)],
        long=[
            (REDIS, "r.brpop('jobs')", False),
            (REDIS, "r.get('job')", False),
            (REDIS, "r.get('stop'); r.incr('count')", True),
            (REDIS, "r.llen('jobs'); r.hgetall('job'); r.scan()", False),
            (REDIS, "r.lpop('jobs'); break", False),
            (REDIS, "r.set('a', 1); r.lpop('jobs'); break", True),
            (f"{REDIS}.pubsub()\nr.subscribe('a', 'message')", "r.get_message()", False),
            (STREAM, "r.xreadgroup('g', 'me', {'jobs': '0'}); r.xreadgroup('g', 'me', {'jobs': '>'})", False),
            (STREAM, "r.xadd('jobs', {'a': 1}); r.xreadgroup('g', 'me', {'jobs': '>'})", True),
            (KAZOO, "z.get_children('/jobs')", False),
            (KAZOO, "with z.Lock('/jobs'): pass", True),
            ("import kafka\nc = kafka.KafkaConsumer('jobs')", "c.poll(1500); break", False),
        ],
    ),
)
def test_reads_that_find_nothing_are_no_work(start, step, is_fed):
    program = app(f"import time\n{start}\nwhile True:\n    {step}\n    time.sleep(5)\n")
    plan = prepare(options.Options(programs=(program,)), "programs").plan
    assert [doubt.kind for doubt in plan.evidence.doubts[:1]] == ([] if is_fed else ["unfed"])


def test_only_runs_that_have_ended_can_accuse_the_code():
    cut_off = Evidence(seen=(answered("echo", 0, 0),), wants_work=True, doubts=(Remark("time", "the time is up"),))
    assert [gap.kind for gap in decide((), cut_off).gaps] == ["time"]
    assert [gap.kind for gap in decide((), cut_off.plus(Evidence(runs=1))).gaps] == ["time", "unanswered"]
