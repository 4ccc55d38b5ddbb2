"""Neither a fault that has ended nor a heavy load makes the final checks fail a healthy cluster."""

import pytest
from helpers.cheap_runs import bare, cheap_run, replayed_digest, unmeasured
from helpers.drawn_scripts import slowing_script
from helpers.scripted import broken, script_run
from helpers.tiers import cases

from algorithms.balancer.worker import Worker
from playground.runner import settling

SECOND = 1_000_000
OVERLOADED_BALANCER = 'set services=["balancer"]; set workload.rate=30; wait 2s'
SLOW_WORKERS = 'set services=["balancer"]; set balancer.work_time=1s; set balancer.health_checks=false'
CLOSED_LOOP = 'set services=["broker"]; set nodes=3; set workload.kind=closed; set workload.think={}; wait 600ms'


def loads_of(run):
    return [command.text for command in run.recording.interventions if command.text.startswith("load ")]


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        'set services=["ring"]; set ring.sloppy_quorum=false; limit n1 -> * 1kB/s for 5s; wait 2s',
        'set services=["raft"]; slow * -- * 60s; wait 1s',
        'set services=["raft"]; disk all slow 60s; wait 1s',
        'set services=["raft"]; slow-node all 60s; wait 1s',
        OVERLOADED_BALANCER,
        f"{SLOW_WORKERS}; set workload.rate=2; wait 1s",
        CLOSED_LOOP.format("0ms"),
        CLOSED_LOOP.format("1ms; set workload.concurrency=4"),
    ],
)
def test_a_healthy_cluster_passes_and_its_recording_replays(steps):
    run = cheap_run(steps, unmeasured).play()
    result = run.result()
    assert broken(result) == []
    assert replayed_digest(run.recording) == result.digest


@pytest.mark.slow
def test_a_load_that_a_service_copes_with_is_not_eased():
    assert loads_of(script_run('set services=["balancer"]; set workload.rate=5; wait 1s').play()) == []


@pytest.mark.slow
def test_a_worker_that_stops_working_fails_under_a_light_load_too(monkeypatch):
    finish = Worker._finish
    monkeypatch.setattr(Worker, "_finish", lambda worker: finish(worker)[:1])  # It never begins the next job.
    result = cheap_run(OVERLOADED_BALANCER, bare).play().result()
    assert [check.verdict for check in result.checks if check.name == "liveness"] == ["fail"]


@pytest.mark.slow
def test_a_backlog_that_needs_longer_than_the_check_waits_is_undecided(monkeypatch):
    monkeypatch.setattr(settling, "LONGEST_EXTENSION", SECOND)
    assert cheap_run(OVERLOADED_BALANCER, bare).play().result().outcome == "undecided"


def test_clients_resume_their_rate_when_a_low_load_ends():
    run = script_run('set services=["raft"]; at 500ms load 0.001; at 1s load 1; at 3s calm')
    run.play_to(3 * SECOND)
    sent = [operation for operation in run.operations if operation.invoked_at > SECOND]
    assert len(sent) == pytest.approx(2 * 10 * 2, rel=0.25)  # Two clients send ten a second, for two seconds.


@pytest.mark.parametrize("seed", cases(slow=[0, 1, 2, 3, 5], long=[4, *range(6, 48)]))
def test_drawn_faults_that_slow_a_cluster_down_raise_no_false_alarm(seed):
    script = slowing_script(seed)
    result = script_run(script, seed).play().result()
    assert "liveness" not in broken(result)
    if "primary_backup" not in script:  # Its backup takes over from a primary that is only slow, which is a true alarm.
        assert result.outcome == "pass", [check.detail for check in result.checks if check.verdict != "pass"]
