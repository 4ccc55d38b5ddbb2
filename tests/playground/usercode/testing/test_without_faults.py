"""What fails without a fault is reported first, and is never blamed on one."""

import json
import shutil
from pathlib import Path

import pytest
from helpers.own_nodes import subclass
from helpers.tiers import cases

from playground.cli.main import _main
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.hosts.maelstrom.search import searching
from playground.usercode.testing.search import Examination

DEAD_TASKS = ("dead_task.py 0", "dead_task.py 1", "dead_task.py 2")
COUNTER = """
workload = "g-counter"
faults = "bounce"
def on_start(self):
    self.total, self.requests = self.load("total", 0), 0
    if self.load("started"):
        {after_a_restart}
    self.save("started", True)
def on_add(self, message):
    self.requests += 1
    self.total += message["delta"]
    self.save("total", self.total)
    {add}
def on_read(self, message):
    {read}
"""
SOUND = {"add": "self.reply(message)", "read": "self.reply(message, value=self.total)"}
CRASH, LOSS = "raise KeyError('restarted')", "self.total = 0"
LATE_CRASH = {"add": "self.reply(message, n=1 // (self.requests < 16))"}


@pytest.fixture
def report(tmp_path, monkeypatch, capsys):
    """Tests the code, which must fail, and returns the JSON."""
    shutil.copy(Path(__file__).with_name("bugs") / "dead_task.py", tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))

    def run(*arguments):
        assert _main(["test", *arguments, "--seeds", "1", "--jobs", "1", "--json", "-"]) == 1
        out, said = capsys.readouterr()
        return json.loads(out) | {"said": said}

    yield run
    hosting.dismiss()


def counter(after_a_restart, **flaws):
    Path("counter.py").write_text(subclass("Node", COUNTER.format(after_a_restart=after_a_restart, **SOUND | flaws)))
    return "counter.py", "--nodes", "1", "--steps", "2000"


def story(failure):
    return "\n".join(failure["story"])


@pytest.mark.slow
def test_shrinking_keeps_no_fault_that_only_makes_the_run_long_enough(report, monkeypatch):
    monkeypatch.setattr(Examination, "_look_without_faults", lambda self: None)
    (failure,) = report(*DEAD_TASKS)["failures"]
    assert "The failure occurs without any faults." in story(failure)


@pytest.mark.slow
def test_a_failure_that_nothing_has_shrunk_is_not_blamed_on_its_faults(report, monkeypatch):
    monkeypatch.setattr("playground.usercode.testing.sweep.shrunk", lambda failure, *limits: failure)
    found = report(*DEAD_TASKS)
    (failure,) = found["failures"]
    assert "The failure occurs without any faults." in story(failure)
    assert not found["lesser_failures"]


@pytest.mark.slow
def test_reads_that_are_never_answered_come_before_a_crash_that_needs_a_fault(report):
    found = report(*counter(CRASH, read="pass"))
    (failure,) = found["failures"]
    assert failure["check"] == "liveness"
    assert "The failure occurs without any faults." in story(failure)
    assert "n0 receives read" in story(failure)
    assert [lesser["check"] for lesser in found["lesser_failures"]] == ["no-crash"]


@pytest.mark.parametrize(("after_a_restart", "in_full"), cases(slow=[(LOSS, ["consistency"])], long=[(CRASH, [])]))
def test_only_a_worse_failure_follows_it_in_full(report, monkeypatch, after_a_restart, in_full):
    monkeypatch.setattr(searching, "OF_A_CLASS", (5_000, 3_000))  # A crash after 16 requests has no short trace.
    found = report(*counter(after_a_restart, **LATE_CRASH))
    first, *others = found["failures"]
    assert "ZeroDivisionError" in first["violation"]
    assert [other["check"] for other in others] == in_full
    assert all(Path(failure["saved"]).is_file() for failure in found["failures"])


@pytest.mark.slow
def test_a_request_that_never_succeeds_is_mentioned_even_if_no_check_demands_it(report):
    assert "Even without faults, no add ever succeeded" in report(*counter(CRASH, add="pass"))["said"]


@pytest.mark.slow
def test_a_failure_that_needs_a_fault_stands_alone_if_all_else_works(report):
    found = report(*counter(LOSS))
    assert ([failure["check"] for failure in found["failures"]], found["lesser_failures"]) == (["consistency"], [])
    assert "fails only with a restart." in found["said"]


BLOCKING = """
import json, sys, threading
for line in sys.stdin:
    source, me, body = (json.loads(line)[field] for field in ("src", "dest", "body"))
    if body["type"] == "init":
        print(json.dumps({"src": me, "dest": source, "body": {"type": "init_ok", "in_reply_to": body["msg_id"]}}))
    else:
        print(json.dumps({"src": me, "dest": "lin-tso", "body": {"type": "ts", "msg_id": 1}}))
        if not threading.Event().wait(20):  # Only this loop could read the reply.
            raise RuntimeError("no reply")
"""


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 6)))
def test_its_trace_does_not_suggest_that_a_service_was_slow(report, seed):
    Path("ids.py").write_text(BLOCKING)
    flags = "--workload", "unique-ids", "--with", "faults=delay+pause", "--steps", "20", "--seed", str(seed)
    (failure,) = report("ids.py", *flags)["failures"]
    assert "receives ts_ok" in story(failure)


RECOVERING = """
import os, time
if os.path.exists("began"):
    print("recovered, but forgetful")
open("began", "w").close()
time.sleep(1000)
"""
WITH_A_RESTART = """
title = "A restart"
steps = "at 4s restart app\\nwait 1s"
cluster = {services = ["raft"], nodes = 1, clients = ["app"]}
"""


@pytest.mark.slow
def test_a_property_may_rely_on_a_fault_in_the_users_own_scenario(report):
    Path("app.py").write_text(RECOVERING)
    Path("restart.toml").write_text(WITH_A_RESTART)
    found = report("app.py", "--scenario", "restart.toml", "--eventually", "recovered", "--never", "forgetful")
    assert [failure["check"] for failure in (*found["failures"], *found["lesser_failures"])] == ["always"]
