"""A run that is made only for its recording omits the checkers and meters, and records what a full run does."""

import pytest
from helpers.counted_work import counted_calls
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cli.handlers.causes import as_json, explain, traced
from playground.cluster import Session
from playground.io import BadInput
from playground.meters import FullRecorder
from playground.meters.recorder.service import ServiceRecorder
from playground.runner import played, recording_of
from playground.scripts.files import load
from playground.scripts.files.scenario import script_scenario

RAFT = 'set services=["raft"]\nset nodes=3\nset workload.rate=5\nwait 400ms\n'
FAILOVER = "kill leader for 400ms\nwait 400ms"
WITHOUT_METERS = {
    "a fault": FAILOVER,
    "expectations": "kill n1\nexpect outage(raft) < 1s\nwait 100ms\nshow latency(raft, p99)\nexpect up(n1)",
    "an expectation delays a timed step": "kill n1 for 300ms\nexpect lost-writes() == 0\nat 500ms pause n2",
    "waiting for a state": "kill leader\nwait until leader(raft) within 2s\nexpect up(n2) for 50ms\nrestart all",
    "sometimes": "sometimes not up(n3)\nevery 50ms for 200ms: put x 1\nwait 10ms",
    "a rejected request": "kill n1 n2\nput x 1\nlet one = random\npause one for 10ms",
}
WITH_METERS = {
    "wait until": "kill n1 n2\nwait until outage(raft) > 200ms within 2s\nrestart n1",
    "expect for": "kill n1 n2\nexpect outage(raft) < 200ms for 2s\nrestart n1",
    "sometimes": "sometimes outage(raft) > 100ms\nkill n1 n2\nwait 500ms",
}
IN_CI = ("broker-acks-1-loss", "maelstrom-echo", "file-on-three-nodes", "primary-backup-random-chaos")
LONG = ("raft-random-chaos", "broker-random-chaos", "keeper-recipes", "cure-overload", "rolling-restart", "add-node")


def raft_script(steps):
    return script_scenario(RAFT + steps, "t", "t")


@pytest.mark.parametrize("name", WITHOUT_METERS)
def test_a_script_is_recorded_in_one_run_without_checkers_and_meters(name):
    scenario = raft_script(WITHOUT_METERS[name])
    with counted_calls(Session.__init__, FullRecorder._attach_checkers, ServiceRecorder.__init__) as calls:
        recording = recording_of(scenario)
    assert calls == {Session.__init__: 1}
    assert recording == played(scenario).recording


@pytest.mark.parametrize("name", WITH_METERS)
def test_a_script_that_waits_for_a_metric_is_recorded_in_one_run_with_meters(name):
    scenario = raft_script(WITH_METERS[name])
    with counted_calls(Session.__init__, ServiceRecorder.__init__) as calls:
        recording = recording_of(scenario)
    assert calls == {Session.__init__: 1, ServiceRecorder.__init__: 1}
    assert recording == played(scenario).recording


@pytest.mark.parametrize("name", cases(slow=IN_CI, long=LONG))
def test_a_built_in_scenario_has_the_recording_of_its_full_run(name):
    scenario = load(name)
    assert recording_of(scenario) == played(scenario).recording


def test_an_unknown_check_is_rejected_as_in_a_full_run():
    scenario = raft_script("wait 1ms")
    with pytest.raises(BadInput, match="unknown check"):
        recording_of(replace(scenario, expect=replace(scenario.expect, fails=("nonsense",))))


@pytest.mark.parametrize("subject", cases(quick=["leader()"], slow=["role(n1)", "n2.last_term", "up(n1)", "n3", "#20"]))
def test_why_simulates_a_script_twice_and_explains_it_like_its_recording(subject):
    scenario = raft_script(FAILOVER)
    expected = explain(played(scenario).recording, subject, None)
    with counted_calls(Session.__init__) as calls:
        explanation = explain(scenario, subject, None)
    assert as_json(explanation) == as_json(expected)
    assert calls[Session.__init__] == 2


@pytest.mark.slow
def test_why_explains_a_metric_of_a_script_like_that_of_its_recording():
    scenario = raft_script(WITH_METERS["wait until"])
    expected = explain(played(scenario).recording, "faults()", None)
    assert as_json(explain(scenario, "faults()", None)) == as_json(expected)


def test_trace_simulates_a_script_twice_and_measures_nothing():
    with counted_calls(Session.__init__, ServiceRecorder.__init__) as calls:
        traced(raft_script(FAILOVER), "svg", None, None, "")
    assert calls == {Session.__init__: 2}
