"""Batches and pipelines (dissertation 10.2): how much is in flight to a follower, and how losses are repaired."""

from __future__ import annotations

from helpers.raft.server_talk import (
    acknowledge,
    entry,
    fire,
    hear,
    leader,
    put,
    save_own_log,
    sends,
    settled_leader,
    told,
)

from algorithms.machine import Effect
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import Progress
from algorithms.replicated.window import size_of


def write(machine: RaftMachine, count: int) -> list[Effect]:
    return [effect for number in range(count) for effect in hear(machine, "c1", put("a", number + 1))]


def batches(effects: list[Effect], target: str) -> list[tuple[int, int]]:
    """(prev_log_index, how many entries) of each AppendEntries to `target`."""
    to = [message for name, message in sends(effects, AppendEntries) if name == target]
    return [(each.prev_log_index, len(each.entries)) for each in to if isinstance(each, AppendEntries)]


def test_entries_follow_each_other_without_waiting() -> None:
    assert batches(write(settled_leader(), 3), "n2") == [(1, 1), (2, 1), (3, 1)]


def test_the_window_is_bounded_and_what_waits_goes_out_in_batches() -> None:
    machine = settled_leader(max_in_flight=2, max_batch=3)
    assert batches(write(machine, 7), "n2") == [(1, 1), (2, 1)]
    assert batches(acknowledge(machine, "n2", 2), "n2") == [(3, 3)]
    assert batches(acknowledge(machine, "n2", 6), "n2") == [(6, 2)]


def test_one_follower_does_not_wait_for_another() -> None:
    machine = settled_leader(max_in_flight=1)
    write(machine, 2)
    assert batches(acknowledge(machine, "n2", 2), "n2") == [(2, 1)]


def test_before_it_is_known_where_the_logs_agree_one_message_at_a_time_asks() -> None:
    machine = leader((1, 1))
    assert batches(write(machine, 2), "n2") == []
    assert batches(acknowledge(machine, "n2", 3), "n2") == [(3, 2)]


def test_a_heartbeat_finds_out_what_was_lost() -> None:
    machine = settled_leader()
    write(machine, 3)
    assert (4, 0) in batches(fire(machine, "heartbeat"), "n2")
    refusal = AppendEntriesResponse(1, False, 4, 2, 0, 2)
    assert batches(hear(machine, "n2", refusal), "n2") == [(1, 3)]


def test_a_heartbeat_finds_out_that_only_answers_were_lost() -> None:
    machine = settled_leader(max_in_flight=1)
    write(machine, 1)
    fire(machine, "heartbeat")
    hear(machine, "n2", AppendEntriesResponse(1, True, 2, 2))
    assert batches(hear(machine, "c1", put("b", 2)), "n2") == [(2, 1)]


def test_an_answer_that_comes_late_or_twice_takes_nothing_back() -> None:
    machine = settled_leader()
    write(machine, 3)
    acknowledge(machine, "n2", 4)
    acknowledge(machine, "n2", 2)
    progress = machine.state.leading.progress["n2"]  # type: ignore[union-attr]
    assert (progress.match_index, progress.next_index) == (4, 5)


def test_a_follower_that_has_forgotten_what_it_acknowledged_gets_it_again() -> None:
    """No disk may lie, but after one has, the cluster should still make progress."""
    machine = settled_leader((1, 1))
    fire(machine, "heartbeat")
    assert batches(hear(machine, "n2", AppendEntriesResponse(2, False, 3, 2, 0, 1)), "n2") == [(0, 3)]


def test_equal_messages_are_one_value() -> None:
    """Records are frozen, so followers may share them, which saves most of a heartbeat's cost."""
    effects = fire(settled_leader(), "heartbeat")
    assert told(effects, "n2") is told(effects, "n3")


def test_a_batch_is_filled_to_its_last_byte_and_no_further() -> None:
    two = size_of(entry(1, 1)) + size_of(entry(2, 1))
    for max_batch_bytes, count in ((two, 2), (two - 1, 1), (1, 1)):
        machine = leader((1, 1, 1), max_batch_bytes=max_batch_bytes)
        assert batches(hear(machine, "n2", AppendEntriesResponse(2, False, 3, 1, 0, 1)), "n2") == [(0, count)]


def test_an_entry_that_is_larger_than_the_window_waits_until_nothing_else_is_in_flight() -> None:
    machine = settled_leader()
    write(machine, 1)
    assert batches(hear(machine, "c1", put("a" * 5_000, 2)), "n2") == []
    assert batches(acknowledge(machine, "n2", 2), "n2") == [(2, 1)]


def test_a_batch_that_is_used_again_has_the_latest_round_and_commit_index() -> None:
    machine = settled_leader(max_in_flight=1)
    write(machine, 2)
    acknowledge(machine, "n2", 2)
    fire(machine, "heartbeat")
    assert told(acknowledge(machine, "n3", 2), "n3").round == 2

    machine = settled_leader(max_in_flight=1)
    write(machine, 2)
    assert told(acknowledge(machine, "n2", 2), "n2").leader_commit == 1
    assert told(acknowledge(machine, "n3", 2), "n3").leader_commit == 2


def test_a_batch_is_not_used_again_if_the_log_has_grown_since() -> None:
    machine = leader((1,))
    refusal = AppendEntriesResponse(2, False, 1, 1, 0, 1)
    assert batches(hear(machine, "n2", refusal), "n2") == [(0, 2)]
    write(machine, 1)
    assert batches(hear(machine, "n3", refusal), "n3") == [(0, 3)]


def test_a_probe_whose_entries_were_lost_is_ended_by_the_answer_to_a_heartbeat() -> None:
    machine = leader()
    fire(machine, "heartbeat")
    assert batches(acknowledge(machine, "n2", 0), "n2") == [(0, 1)]


def test_a_batch_is_not_used_again_for_a_follower_whose_window_has_no_room_for_it() -> None:
    machine = settled_leader()
    hear(machine, "c1", put("a" * 600, 1))
    acknowledge(machine, "n2")
    save_own_log(machine)
    effects = hear(machine, "c1", put("b" * 600, 2))
    assert (batches(effects, "n2"), batches(effects, "n3")) == ([(2, 1)], [])


def test_an_acknowledgement_of_the_next_entry_moves_next_index_past_it() -> None:
    """Messages from before a refusal may still arrive."""
    progress = Progress(3, RaftSettings())
    progress.accepted(2, now=0)
    progress.accepted(3, now=0)
    assert progress.next_index == 4


def test_followers_at_the_same_index_share_one_batch() -> None:
    effects = write(settled_leader(), 1)
    assert told(effects, "n2") is told(effects, "n3")
