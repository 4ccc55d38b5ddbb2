"""Scenarios with one thing changed: a story proves a rule only if it ends differently without it."""

from __future__ import annotations

import pytest

from algorithms.keeper.recipes.lock import LockRecipe
from playground.cluster import recording
from playground.record.run_record import RunRecord
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.scripts.files.built_in import source_of
from playground.scripts.files.scenario import load, read_scenario

pytestmark = pytest.mark.slow


def changed(name: str, old: str, new: str) -> RunRecord:
    source = source_of(name)
    assert old in source
    return run(read_scenario(source.replace(old, new), name, name))


def failed(result: RunRecord) -> list[str]:
    return [check.name for check in result.checks if check.verdict != "pass"]


@pytest.mark.parametrize("service", ["raft", "paxos"])
def test_without_their_own_channel_heartbeats_come_too_late(service: str) -> None:
    result = changed("heartbeats-on-their-own-channel", f"{service}.heartbeat_channel = true", "")
    assert "for 6s (false after" in result.checks[-1].detail


@pytest.mark.parametrize("service", ["raft", "paxos", "keeper"])
def test_a_leader_that_just_stops_is_replaced_later(service: str) -> None:
    assert failed(changed("leaders-shut-down", f"{service}: shut down", f"stop {service} on")) == ["steps"]


def test_a_lease_does_not_survive_a_jump_of_the_monotonic_clock() -> None:
    assert "leases-exclusive" in failed(changed("raft-lease-on-the-monotonic-clock", "-1.95s", "-1.95s --monotonic"))


@pytest.mark.parametrize("name", ["raft-lease-on-the-wall-clock", "raft-lease-on-the-monotonic-clock"])
def test_the_leases_of_paxos_depend_on_their_clock_as_rafts_do(name: str) -> None:
    source = source_of(name).replace("[cluster.raft]", '[cluster.raft]\nkind = "paxos"')
    assert failed(run(read_scenario(source, name, name))) == []


def test_a_preset_log_of_raft_is_committed_and_read_as_well() -> None:
    services = 'services = ["paxos"]'
    assert failed(changed("paxos-inherited-log", services, f'{services}\npaxos.kind = "raft"')) == []


def test_a_recording_keeps_the_commands_of_a_preset() -> None:
    recorded = Run(load("paxos-inherited-log")).recording
    assert recording.load(recording.save(recorded), "file") == recorded


@pytest.mark.parametrize("name", ["raft-forced-recovery", "paxos-forced-recovery"])
def test_a_forced_recovery_loses_what_the_survivor_missed_and_warns_of_it(name: str) -> None:
    source = source_of(name).replace("kill n2 n3", "isolate n1\nwait 1s\nput x 9\nwait 1s\nkill n2 n3\nheal")
    source = source.replace("put y 2", "get x\nwait until answer() == 1 within 2s\nput y 2")
    result = run(read_scenario(source, name, name))
    assert "linearizable" in failed(result)
    assert [each.startswith("forced recovery: whatever n2 and n3") for each in result.warnings] == [True]


def test_while_a_quorum_is_left_force_is_an_ordinary_change() -> None:
    assert changed("raft-forced-recovery", "kill n2 n3", "kill n3").warnings == ()


def test_a_third_holder_of_two_permits_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LockRecipe, "_blocks", lambda self, other: other.number > 0)
    checks = run(load("keeper-semaphore")).checks
    assert any(check.verdict == "fail" and "3 holders" in check.detail for check in checks)


def test_a_group_may_commit_the_offset_that_it_has_sought_back_to() -> None:
    back = "seek orders/0 1 on c2\ngroup g commit on c2\n"
    assert failed(changed("broker-seek-and-delete-records", "seek orders/0 1 on c2\n", back)) == []


def test_whole_segments_that_were_deleted_on_request_are_not_lost() -> None:
    result = changed(
        "broker-seek-and-delete-records",
        "[cluster]",
        "[cluster]\nbroker.segment_bytes = 64\nbroker.client.batch_size = 64",
    )
    assert failed(result) == []
