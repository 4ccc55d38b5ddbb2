"""Log compaction and InstallSnapshot (paper 7, Figure 13; dissertation 5)."""

from __future__ import annotations

import pytest
from helpers.raft.server_talk import (
    THREE,
    acknowledge,
    append_entries,
    fire,
    hear,
    is_behind,
    leader,
    notes,
    put,
    save_own_log,
    saved,
    sends,
    server,
    settled_leader,
    terms,
    told,
    writes,
)

from algorithms import kv
from algorithms.machine import Append, Effect, Save, Send, SetTimer, Started, Trim
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    Entry,
    InstallSnapshot,
    InstallSnapshotResponse,
    RequestVote,
    Snapshot,
)
from algorithms.raft.snapshots import decode, encode
from algorithms.replicated.messages import SavedResult, Session
from algorithms.replicated.state_machine import Contents

PAIRS = kv.Pairs((kv.Pair("x", "grüße"), kv.Pair("y", None), kv.Pair("z", 1.0)))
SESSIONS = (Session("c1.1", 3, (SavedResult(3, True), SavedResult(4, 7)), 9),)
SNAPSHOT = Snapshot(9, 2, Configuration(THREE), Contents(PAIRS, SESSIONS, ("c0.1",)))
DATA = encode(SNAPSHOT)
HALF = len(DATA) // 2


def chunk(offset: int, data: str, done: bool, term: int = 3, leader_id: str = "n2") -> InstallSnapshot:
    return InstallSnapshot(term, leader_id, 9, 2, offset, data, done, 1)


WHOLE = chunk(0, DATA, True)
FIRST, SECOND = chunk(0, DATA[:HALF], False), chunk(HALF, DATA[HALF:], True)


def answer(next_offset: int, installed: bool = False, term: int = 3) -> InstallSnapshotResponse:
    return InstallSnapshotResponse(term, 9, next_offset, installed, 1)


def compacted(**settings: object) -> RaftMachine:
    """A leader of term 2 whose log begins after a snapshot up to index 3."""
    machine = settled_leader((1, 1), snapshot_after=3, keep_entries=0, max_kept_entries=0, **settings)
    assert (machine.state.snapshot_index, machine.state.log.first_index) == (3, 4)
    return machine


# ---------------------------------------------------------------- taking one


def test_a_snapshot_is_taken_when_enough_entries_are_applied() -> None:
    machine = server((1, 1, 1), snapshot_after=2, keep_entries=0)
    effects = hear(machine, "n2", append_entries(1, (3, 1), commit=2))
    state = machine.state
    assert state.snapshot is not None
    assert (state.snapshot.last_included_index, state.snapshot.last_included_term) == (2, 1)
    assert Save("snapshot", state.snapshot, sync=False) in effects
    assert terms(machine) == (1,)


def test_the_log_is_cut_only_behind_the_snapshots_own_write() -> None:
    effects = hear(server((1, 1, 1), snapshot_after=2, keep_entries=0), "n2", append_entries(1, (3, 1), commit=2))
    kinds = [type(effect) for effect in effects]
    assert Trim("log", 3, sync=False) in effects
    assert kinds.index(Save) < kinds.index(Trim)


def test_some_entries_are_kept_for_followers_that_are_a_little_late() -> None:
    machine = server((1, 1, 1), snapshot_after=3, keep_entries=2)
    hear(machine, "n2", append_entries(1, (3, 1), commit=3))
    assert (machine.state.snapshot_index, machine.state.log.first_index) == (3, 2)


def test_with_snapshot_after_0_none_is_taken() -> None:
    machine = server((1,) * 50, snapshot_after=0)
    hear(machine, "n2", append_entries(1, (50, 1), commit=50))
    assert machine.state.snapshot is None


def test_a_server_boots_from_its_snapshot_and_the_log_behind_it() -> None:
    machine = server((2, 3), snapshot=SNAPSHOT, first=10)
    state = machine.state
    assert (state.commit_index, state.last_applied, state.log.last_index) == (9, 9, 11)
    assert state.store.snapshot() == PAIRS
    assert state.state_machine.sessions.snapshot() == SESSIONS


def test_entries_before_the_snapshot_are_kept_at_boot_too() -> None:
    machine = server((1, 2, 2, 3), snapshot=SNAPSHOT, first=7)
    assert (machine.state.log.first_index, terms(machine)) == (8, (2, 2, 3))


@pytest.mark.parametrize(("log", "first"), [((1, 1, 1), 1), ((1,) * 12, 1), ((), 4)], ids=["short", "other", "empty"])
def test_a_crash_while_a_snapshot_was_installed_is_made_good_at_boot(log: tuple[int, ...], first: int) -> None:
    machine = server()
    effects = machine.handle(Started(saved(log, 3, snapshot=SNAPSHOT, first=first)), 0)
    assert (machine.state.log.last_index, terms(machine)) == (9, ())
    assert Trim("log", 10, sync=False) in effects


# ---------------------------------------------------------------- Figure 13, receiver


def test_1_a_leader_of_an_old_term_is_refused() -> None:
    assert told(hear(server(term=5), "n2", FIRST), "n2") == InstallSnapshotResponse(5, 0, 0, False, 0)


def test_2_and_3_chunks_are_put_together_and_each_is_answered() -> None:
    machine = server(term=3)
    assert told(hear(machine, "n2", FIRST), "n2") == answer(HALF)
    assert told(hear(machine, "n2", SECOND), "n2") == answer(len(DATA), installed=True)
    assert machine.state.snapshot == SNAPSHOT


def test_3_a_chunk_that_does_not_fit_is_answered_with_where_to_go_on() -> None:
    machine = server(term=3)
    assert told(hear(machine, "n2", SECOND), "n2") == answer(0)
    hear(machine, "n2", FIRST)
    assert told(hear(machine, "n2", FIRST), "n2") == answer(HALF)


def test_5_the_snapshot_is_on_disk_before_that_is_told() -> None:
    effects = hear(server(term=3), "n2", WHOLE)
    assert writes(effects) == [Save("snapshot", SNAPSHOT)]
    assert is_behind(effects, Send, Save)


def test_6_a_log_that_has_its_last_entry_is_kept_behind_it() -> None:
    machine = server((1,) * 7 + (2, 2, 3, 3), term=3)
    effects = hear(machine, "n2", WHOLE)
    assert (machine.state.log.first_index, terms(machine)) == (10, (3, 3))
    assert "keeps the later entries" in notes(effects)


def test_7_another_log_is_discarded() -> None:
    machine = server((1,) * 12, term=3)
    effects = hear(machine, "n2", WHOLE)
    assert (machine.state.log.last_index, machine.state.log.last_term, terms(machine)) == (9, 2, ())
    assert [each for each in effects if isinstance(each, Append | Trim)] == [
        Append("log", 9, (), sync=False),
        Trim("log", 10, sync=False),
    ]


def test_8_the_state_machine_and_the_configuration_become_the_snapshots() -> None:
    machine = server((1,) * 3, term=3, voters=("n1", "n2"))
    hear(machine, "n2", WHOLE)
    assert machine.state.store.snapshot() == PAIRS
    assert machine.state.configuration == Configuration(THREE)
    assert (machine.state.commit_index, machine.state.last_applied) == (9, 9)


def test_a_snapshot_of_what_is_committed_here_already_changes_nothing() -> None:
    machine = server((2,) * 10, term=3)
    hear(machine, "n2", append_entries(3, (10, 2), commit=10))
    effects = hear(machine, "n2", WHOLE)
    assert told(effects, "n2") == answer(0, installed=True)
    assert (machine.state.last_applied, writes(effects)) == (10, [])


def test_another_leaders_snapshot_begins_anew() -> None:
    machine = server(term=3)
    hear(machine, "n2", FIRST)
    assert told(hear(machine, "n3", chunk(HALF, DATA[HALF:], True, 4, "n3")), "n3") == answer(0, term=4)
    hear(machine, "n3", chunk(0, DATA[:HALF], False, 4, "n3"))
    hear(machine, "n3", chunk(HALF, DATA[HALF:], True, 4, "n3"))
    assert machine.state.snapshot == SNAPSHOT


def test_a_late_chunk_of_an_older_snapshot_does_not_begin_anew() -> None:
    machine = server(term=3)
    hear(machine, "n2", FIRST)
    hear(machine, "n2", InstallSnapshot(3, "n2", 7, 2, 0, "{", False, 1))
    assert told(hear(machine, "n2", SECOND), "n2") == answer(len(DATA), installed=True)


def test_bytes_travel_unchanged() -> None:
    assert decode(DATA) == SNAPSHOT


# ---------------------------------------------------------------- the leader's side


def test_a_follower_that_lacks_compacted_entries_gets_the_snapshot() -> None:
    machine = compacted()
    effects = hear(machine, "n3", AppendEntriesResponse(2, False, 3, 9, 0, 1))
    sent = told(effects, "n3")
    assert sent == InstallSnapshot(2, "n1", 3, 2, 0, encode(machine.state.snapshot), True, 1)  # type: ignore[arg-type]


def sending() -> RaftMachine:
    """A leader that has just begun to send n3 a snapshot of several chunks."""
    machine = compacted(snapshot_chunk=50)
    for number in (1, 2, 3):
        hear(machine, "c1", put("a" * 3_000, number))
    save_own_log(machine)
    acknowledge(machine, "n2")
    hear(machine, "n3", AppendEntriesResponse(2, False, 6, 9, 0, 1))
    assert machine.state.leading is not None
    assert machine.state.leading.progress["n3"].transmission is not None
    return machine


def offsets(effects: list[Effect]) -> list[int]:
    """The offsets of the chunks sent to n3."""
    chunks = [message for target, message in sends(effects, InstallSnapshot) if target == "n3"]
    return [chunk.offset for chunk in chunks if isinstance(chunk, InstallSnapshot)]


def test_chunks_follow_each_other_as_far_as_the_window_goes() -> None:
    machine = sending()
    transmission = machine.state.leading.progress["n3"].transmission  # type: ignore[union-attr]
    assert transmission is not None
    assert transmission.sent == 1_000 < len(transmission.data)
    assert offsets(hear(machine, "n3", InstallSnapshotResponse(2, 6, 500, False, 1)))[0] == 1_000


def test_an_answer_that_comes_twice_does_not_set_off_two_streams() -> None:
    machine = sending()
    hear(machine, "n3", InstallSnapshotResponse(2, 6, 50, False, 1))
    assert sends(hear(machine, "n3", InstallSnapshotResponse(2, 6, 50, False, 1))) == []


def test_a_chunk_that_may_still_be_on_its_way_is_not_sent_again() -> None:
    """On a thin link, copies would only queue up and delay everything else."""
    machine = sending()
    heartbeats = [fire(machine, "heartbeat", now) for now in (50_000, 100_000, 900_000)]
    assert [offsets(each) for each in heartbeats] == [[], [], []]


def test_what_was_sent_before_a_heartbeat_that_is_answered_was_lost() -> None:
    machine = sending()
    assert "n3" in [target for target, _ in sends(fire(machine, "heartbeat", 50_000), AppendEntries)]
    answered = hear(machine, "n3", AppendEntriesResponse(2, True, 0, 2), 60_000)
    assert offsets(answered)[:2] == [0, 50]


def test_who_has_lost_what_it_had_gets_it_from_the_beginning() -> None:
    machine = sending()
    hear(machine, "n3", InstallSnapshotResponse(2, 6, 50, False, 1))
    fire(machine, "heartbeat", 50_000)
    assert offsets(hear(machine, "n3", InstallSnapshotResponse(2, 6, 0, False, 2), 60_000))[0] == 0


def test_a_leader_keeps_what_a_follower_needs_behind_the_snapshot_that_is_on_its_way() -> None:
    machine = settled_leader((1, 1), snapshot_after=3, keep_entries=0, max_kept_entries=4)
    progress = machine.state.leading.progress["n3"]  # type: ignore[union-attr]
    first = []
    for number in range(1, 13):
        hear(machine, "c1", put("a", number))
        save_own_log(machine)
        acknowledge(machine, "n2")
        first.append(machine.state.log.first_index)
    assert progress.match_index == 3
    assert first == [1, 1, 4, 4, 4, 6, 6, 6, 9, 9, 9, 12]


def test_behind_the_snapshot_comes_the_log() -> None:
    machine = compacted()
    hear(machine, "n3", AppendEntriesResponse(2, False, 3, 9, 0, 1))
    hear(machine, "c1", put("a"))
    sent = told(hear(machine, "n3", InstallSnapshotResponse(2, 3, 0, True, 1)), "n3")
    assert isinstance(sent, AppendEntries)
    assert (sent.prev_log_index, sent.prev_log_term, len(sent.entries)) == (3, 2, 1)


def test_an_installed_snapshot_counts_as_a_copy() -> None:
    machine = compacted()
    hear(machine, "n2", AppendEntriesResponse(2, False, 3, 9, 0, 1))
    hear(machine, "n2", InstallSnapshotResponse(2, 3, 0, True, 1))
    assert machine.state.leading.progress["n2"].match_index == 3  # type: ignore[union-attr]


def test_what_a_snapshot_holds_outlives_the_log() -> None:
    machine = leader(snapshot_after=2, keep_entries=0)
    hear(machine, "c1", put("a"))
    save_own_log(machine)
    acknowledge(machine, "n2")
    snapshot = machine.state.snapshot
    assert snapshot is not None
    again = server(snapshot=snapshot, first=3)
    assert again.state.store.apply(kv.Get("x")) == "a"
    assert again.state.state_machine.sessions.was_applied("c1.1", 1)


def test_the_last_entry_that_a_snapshot_covers_is_never_replaced() -> None:
    """A leader can have another one there after disks have lost what was committed."""
    machine = server(term=3, snapshot=SNAPSHOT, first=10)
    message = append_entries(3, (8, 2), (3, 3))
    assert writes(hear(machine, "n2", message)) == [Append("log", 10, message.entries[1:])]


def test_no_snapshot_is_taken_one_entry_early() -> None:
    machine = server((1, 1, 1, 1), snapshot_after=2)
    indexes = []
    for commit in (1, 2, 3, 4):
        hear(machine, "n2", append_entries(1, (4, 1), commit=commit))
        indexes.append(machine.state.snapshot_index)
    assert indexes == [0, 2, 2, 4]


def test_a_snapshot_has_the_configuration_of_its_last_entry_and_not_a_later_one() -> None:
    machine = server((1,), snapshot_after=1)
    hear(machine, "n2", AppendEntries(1, "n2", 1, 1, (Entry(1, Configuration(("n1",))),), 1, 1))
    assert machine.state.snapshot.configuration == Configuration(THREE)


@pytest.mark.parametrize(("checks", "first_index"), [(1, 2), (2, 4)])
def test_a_leader_keeps_entries_only_for_a_follower_that_it_has_heard_lately(checks, first_index):
    machine = settled_leader(snapshot_after=3, keep_entries=0, check_quorum=False)
    for _ in range(checks):
        fire(machine, "check_quorum")
    for number in (1, 2):
        hear(machine, "c1", put("a", number))
    save_own_log(machine)
    acknowledge(machine, "n2")
    assert machine.state.log.first_index == first_index


def test_a_snapshot_that_ends_at_the_commit_index_is_not_installed_again() -> None:
    machine = server(term=3, snapshot=SNAPSHOT, first=10)
    effects = hear(machine, "n2", FIRST)
    assert told(effects, "n2") == answer(0, installed=True)
    assert writes(effects) == []


def test_6_the_kept_log_is_cut_on_disk_behind_the_snapshots_own_write() -> None:
    effects = hear(server((2,) * 10, term=3), "n2", WHOLE)
    on_disk = [each for each in effects if isinstance(each, Save | Append | Trim)]
    assert on_disk == [Save("snapshot", SNAPSHOT), Trim("log", 10, sync=False)]


def test_a_chunk_puts_the_election_off() -> None:
    assert SetTimer("election", 150_000, 300_000) in hear(server(term=3), "n2", FIRST)


@pytest.mark.parametrize(("next_index", "kind"), [(3, InstallSnapshot), (4, AppendEntries)])
def test_the_snapshot_is_sent_exactly_if_it_covers_the_next_entry(next_index, kind):
    machine = compacted()
    hear(machine, "c1", put("a"))
    acknowledge(machine, "n3")
    refusal = AppendEntriesResponse(2, False, 4, 9, 0, next_index)
    assert type(told(hear(machine, "n3", refusal), "n3")) is kind


def test_a_chunk_stands_for_a_heartbeat_for_one_interval() -> None:
    machine = sending()
    assert [target for target, _ in sends(fire(machine, "heartbeat", 49_999))] == ["n2"]
    assert told(fire(machine, "heartbeat", 50_000), "n3").prev_log_index == 0


def test_no_entries_go_to_a_follower_that_is_getting_the_snapshot() -> None:
    machine = compacted()
    hear(machine, "n3", AppendEntriesResponse(2, False, 3, 9, 0, 1))
    assert [target for target, _ in sends(hear(machine, "c1", put("a")), AppendEntries, InstallSnapshot)] == ["n2"]


@pytest.mark.parametrize(("arrived", "index"), [(0, 9), (50, 6)])
def test_a_newer_snapshot_replaces_a_lost_one_only_if_nothing_of_that_has_arrived(arrived, index):
    machine = sending()
    hear(machine, "n3", InstallSnapshotResponse(2, 6, arrived, False, 1))
    for number in (4, 5, 6):
        hear(machine, "c1", put("a", number))
    save_own_log(machine)
    acknowledge(machine, "n2")
    fire(machine, "heartbeat", 50_000)
    _, first = sends(hear(machine, "n3", AppendEntriesResponse(2, True, 0, 2), 60_000), InstallSnapshot)[0]
    assert (first.last_included_index, first.offset) == (index, arrived)


def test_an_answer_that_comes_after_the_snapshot_is_installed_changes_nothing() -> None:
    assert hear(compacted(), "n3", InstallSnapshotResponse(2, 3, 0, True, 1)) == []


def test_a_server_that_has_booted_from_a_snapshot_can_pass_it_on() -> None:
    machine = leader(term=2, snapshot=SNAPSHOT, first=10)
    assert told(hear(machine, "n2", AppendEntriesResponse(3, False, 9, 1, 0, 1)), "n2").data == DATA


def test_the_answer_to_a_chunk_keeps_the_leader_in_office() -> None:
    machine = sending()
    fire(machine, "check_quorum")
    hear(machine, "n3", InstallSnapshotResponse(2, 6, 50, False, 1))
    fire(machine, "check_quorum")
    assert machine.state.role == "leader"


def test_a_follower_that_is_getting_a_snapshot_ignores_campaigns() -> None:
    machine = server(term=3)
    hear(machine, "n2", FIRST)
    assert sends(hear(machine, "n3", RequestVote(4, "n3", 9, 3))) == []


def test_a_leader_keeps_its_last_entries_even_if_every_follower_has_them() -> None:
    machine = leader((1, 1), snapshot_after=3, keep_entries=2)
    for name in ("n2", "n3"):
        acknowledge(machine, name)
    assert (machine.state.snapshot_index, machine.state.log.first_index) == (3, 2)


def test_a_follower_that_has_more_than_was_sent_again_gets_what_follows_that() -> None:
    machine = sending()
    assert offsets(hear(machine, "n3", InstallSnapshotResponse(2, 6, 2_000, False, 1)))[0] == 2_000


def test_a_snapshot_replaces_the_sessions_that_a_follower_had() -> None:
    machine = server((1,), term=3)
    hear(machine, "n2", append_entries(3, (1, 1), commit=1))
    hear(machine, "n2", WHOLE)
    assert machine.state.state_machine.sessions.snapshot() == SESSIONS
