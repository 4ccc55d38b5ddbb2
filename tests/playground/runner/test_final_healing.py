"""The final healing waits while data moves or a timeout runs, but not for a stall and not for ever."""

import pytest
from helpers.cheap_runs import bare, cheap_run, lean, unmeasured
from helpers.scripted import broken, script_run

from algorithms.ring import handoff, range_transfer
from playground.io.errors import BadInput
from playground.runner import easing, settling
from playground.runner.run import played
from playground.runner.settling import LONGEST_EXTENSION, Deadline
from playground.systems.broker.system import SYSTEM as BROKER

SECOND = 1_000_000
SLOW_JOIN = "set expect.settle=2s; set ring.transfer_rate=400; ring: add node n6; wait 100ms"
"""The healing begins at 1.1 s, and n6 needs more than 2 s for its keys."""


def checked(steps, saving=unmeasured):
    return cheap_run(steps, saving).play().result()


def test_only_a_new_low_of_a_backlog_puts_the_deadline_off():
    deadline = Deadline(at=10, longest_pause=5)
    for now, size in [(6, 100), (7, 100), (8, 120), (9, 100)]:
        deadline.observe({"join": size}, now)
    assert deadline.at == 10
    deadline.observe({"join": 99}, 9)
    assert deadline.at == 14


def test_endless_progress_gains_a_bounded_time():
    deadline = Deadline(at=5 * SECOND, longest_pause=2 * SECOND)
    for second in range(1_000):
        deadline.observe({"join": 1_000 - second}, second * SECOND)
    assert deadline.at == 5 * SECOND + LONGEST_EXTENSION


@pytest.mark.slow
def test_a_slow_join_is_awaited():
    result = checked(SLOW_JOIN)
    assert broken(result) == []
    assert result.virtual_time > 3_100_000


@pytest.mark.slow
def test_a_join_that_outlasts_the_bound_does_not_pass(monkeypatch):
    monkeypatch.setattr(settling, "LONGEST_EXTENSION", SECOND // 2)
    result = checked(SLOW_JOIN)
    assert "liveness" in broken(result)
    assert 3_600_000 <= result.virtual_time < 4 * SECOND  # The consumers' backlog adds a little to `settle`.


@pytest.mark.slow
def test_a_join_that_stalls_fails(monkeypatch):
    """The planted bug: the new node gets all its keys, and never says so."""
    monkeypatch.setattr(range_transfer, "_report", lambda state, moving: state.set_timer("moving", SECOND))
    result = checked(SLOW_JOIN)
    (liveness,) = (check for check in result.checks if check.name == "liveness")
    assert liveness.verdict == "fail"
    assert "ranges are still moving" in liveness.detail
    assert result.virtual_time < 15 * SECOND


@pytest.mark.slow
def test_a_replica_that_catches_up_slowly_is_awaited(monkeypatch):
    steps = (
        'set services=["broker"]; set expect.settle=2s; set broker.replica_fetch_max_bytes=100; '
        'set broker.retention_bytes=0; set network.latency="20ms"; set workload.broker.rate=30; kill n2; wait 10s'
    )
    monkeypatch.setattr(type(BROKER.checking), "repair_time", lambda *_: 0)
    assert "liveness" not in broken(checked(steps, lean))
    monkeypatch.setattr(type(BROKER.checking), "backlog", lambda *_: {})
    (liveness,) = (check for check in checked(steps, bare).checks if check.name == "liveness")
    assert "replicas in sync" in liveness.detail


@pytest.mark.parametrize("time", ["60s", '"60s"'])
def test_a_script_can_ask_for_more_time(time):
    assert script_run(f"set expect.settle={time}; kill n2").scenario.expect.settle == 60 * SECOND


@pytest.mark.parametrize("time", ["soon", "60", "-1s"])
def test_a_time_to_settle_must_be_a_time(time):
    with pytest.raises(BadInput, match=r"test.chaos, line 1: .*settle"):
        script_run(f"set expect.settle={time}; kill n2")


@pytest.mark.slow
@pytest.mark.parametrize("cluster", ["side-by-side", "production"])
def test_a_restart_that_heals_one_service_is_no_fault_for_another(cluster):
    services = 'set services=["ring","broker","raft","keeper"]; set nodes=3'
    run = script_run(f"use {cluster}; {services}; at 1s isolate n1; at 1.5s broker: shut down n1; wait 100ms").play()
    healing = run.recording.interventions[len(run.recording_before_settling.interventions) :]
    assert "restart n1" in [command.text for command in healing]
    assert run.result().outcome == "pass"


@pytest.mark.slow
@pytest.mark.parametrize("service", ["raft", "paxos"])
def test_clients_whose_servers_were_all_replaced_get_the_present_ones(service):
    """After the restart, the removed server does not know who leads."""
    cluster = f'set services=["{service}"]; set nodes=1; set expect.settle=1s'
    run = script_run(f"{cluster}; add node n2; members n2; wait 1s; restart n1 app1; wait 100ms").play()
    result = run.result()
    assert f"{service}: endpoints n2 on app1" in [command.text for command in run.recording.interventions]
    assert broken(result) == []
    assert played(run.recording).digest == result.digest


ENDLESS_HINTS = "set ring.sloppy_quorum=false; set ring.replica_timeout=1ms; set ring.hint_interval=2s; wait 1s"
"""No replica answers in time, so healthy writes leave hints."""


@pytest.mark.slow
@pytest.mark.parametrize("services", ['["ring"]', '["ring","broker"]'])
def test_hints_of_healthy_writes_fail_no_ring_whatever_runs_beside_it(services):
    assert broken(checked(f"set services={services}; {ENDLESS_HINTS}")) == []


@pytest.mark.slow
def test_only_the_hints_from_before_the_overtime_must_be_delivered(monkeypatch):
    monkeypatch.setattr(easing, "_set_load", lambda session, factor: None)
    monkeypatch.setattr(easing, "is_noticeable", lambda session, service: False)
    assert broken(checked(f'set services=["ring"]; {ENDLESS_HINTS}')) == []


@pytest.mark.slow
def test_without_anti_entropy_replicas_may_differ_until_their_hints_are_due():
    steps = 'set services=["ring"]; set ring.anti_entropy=false; set ring.hint_interval=30s; kill n2; wait 1s'
    assert broken(checked(steps)) == []


@pytest.mark.slow
def test_hints_that_are_never_delivered_fail_after_the_overtime_too(monkeypatch):
    monkeypatch.setattr(handoff, "_send_if_due", lambda state, target: None)
    assert "liveness" in broken(checked(f'set services=["ring"]; {ENDLESS_HINTS}'))


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    [
        "ring.hint_interval=12s",
        "raft.election_timeout_shortest=12s",
        "paxos.election_timeout_longest=14s; set paxos.election_timeout_shortest=12s",
        "keeper.finalize_wait=12s",
        "broker.replica_fetch_timeout=12s",
        "broker.group_initial_rebalance_delay=12s",
    ],
)
def test_a_long_timeout_is_awaited_unless_the_script_demands_a_quick_recovery(settings):
    service = settings.partition(".")[0]
    cluster = f'set services=["{service}"]; set nodes=3; set workload.rate=3; set {settings}'
    steps = f"{cluster}; at 1500ms isolate n1; isolate n2; wait 2s"
    assert "liveness" not in broken(checked(steps, bare))
    assert "liveness" in broken(checked(f"set expect.settle=4s; {steps}", bare))
