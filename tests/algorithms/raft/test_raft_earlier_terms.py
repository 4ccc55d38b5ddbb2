"""A message from an earlier term or round changes nothing (paper 5.1; dissertation 6.4).

Each case is a server that lacks just one message for a decision. So a case cannot pass because the old message would
have been too little in any case.
"""

from collections.abc import Callable
from typing import NamedTuple, get_args

import pytest
from helpers.raft.memory import memory
from helpers.raft.server_talk import (
    THREE,
    acknowledge,
    answer_round,
    append_entries,
    candidate,
    fire,
    get,
    hear,
    leader,
    save_own_log,
    sends,
    server,
    settled_leader,
    writes,
)
from msgspec.structs import replace

from algorithms.machine import Record, SetTimer
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import (
    AppendEntriesResponse,
    Configuration,
    InstallSnapshot,
    InstallSnapshotResponse,
    LogSaved,
    Message,
    RequestVote,
    RequestVoteResponse,
    Snapshot,
    TimeoutNow,
)
from algorithms.raft.snapshots import encode
from algorithms.replicated.messages import ChangeConfiguration, ClientResponse, KeepAlive
from algorithms.replicated.state_machine import Contents


class Case(NamedTuple):
    machine: RaftMachine
    message: Record
    has_decided: Callable[[], bool]
    source: str = "n2"


def sending_a_snapshot(**settings):
    """A leader of term 2 that sends n2 its snapshot, which ends at index 3."""
    machine = leader((1, 1), snapshot_after=3, keep_entries=0, max_kept_entries=0, **settings)
    save_own_log(machine)
    acknowledge(machine, "n3")
    fire(machine, "heartbeat")
    assert machine.state.leading.progress["n2"].transmission is not None
    return machine


def last_vote():
    machine = candidate(term=1)
    return Case(machine, RequestVoteResponse(2, True), lambda: machine.state.role == "leader")


def own_vote():
    machine = server(term=1, voters=("n1",))
    fire(machine, "election")
    return Case(machine, RequestVoteResponse(2, True), lambda: machine.state.role == "leader", source="n1")


def last_pre_vote():
    machine = server(term=1, pre_vote=True)
    fire(machine, "election")
    return Case(machine, RequestVoteResponse(2, True, pre_vote=True), lambda: machine.state.role == "candidate")


def last_acknowledgement():
    machine = leader((1, 1))
    save_own_log(machine)
    return Case(machine, AppendEntriesResponse(2, True, 3, 1), lambda: machine.state.commit_index == 3)


def refusal_of_entries():
    machine = leader((1, 1))
    progress = machine.state.leading.progress["n2"]
    return Case(machine, AppendEntriesResponse(2, False, 2, 1, 0, 1), lambda: progress.next_index == 1)


def own_disk():
    machine = leader((1, 1))
    acknowledge(machine, "n2")
    return Case(machine, LogSaved(2, 3), lambda: machine.state.commit_index == 3, source="n1")


def installed_snapshot():
    machine = sending_a_snapshot()
    progress = machine.state.leading.progress["n2"]
    return Case(machine, InstallSnapshotResponse(2, 3, 0, True, 2), lambda: progress.match_index == 3)


def answer_to_a_keep_alive():
    machine = leader((1,))
    progress = machine.state.leading.progress["n2"]
    return Case(machine, KeepAlive(2), lambda: progress.unheard == 0)


def keep_alive():
    machine = server()
    hear(machine, "n2", append_entries(2), now=-1_000_000)
    return Case(machine, KeepAlive(2), lambda: machine.state.heard_at == 0)


def request_for_a_vote():
    machine = server(term=2)
    return Case(machine, RequestVote(2, "n2", 0, 0), lambda: machine.state.voted_for == "n2")


def entries_of_the_known_leader():
    machine = server()
    hear(machine, "n2", append_entries(2))
    return Case(machine, append_entries(2, new=(1,), commit=1), lambda: machine.state.commit_index == 1)


def whole_snapshot():
    machine = server(term=2)
    data = encode(Snapshot(9, 1, Configuration(THREE), Contents()))
    return Case(machine, InstallSnapshot(2, "n2", 9, 1, 0, data, True, 1), lambda: machine.state.commit_index == 9)


def timeout_now():
    machine = server(term=2)
    return Case(machine, TimeoutNow(2), lambda: machine.state.role == "candidate")


CASES = [
    last_vote,
    own_vote,
    last_pre_vote,
    last_acknowledgement,
    refusal_of_entries,
    own_disk,
    installed_snapshot,
    answer_to_a_keep_alive,
    keep_alive,
    request_for_a_vote,
    entries_of_the_known_leader,
    whole_snapshot,
    timeout_now,
]


def test_every_message_with_a_term_has_a_case():
    with_a_term = {kind for kind in get_args(Message) if "term" in kind.__struct_fields__}
    assert {type(make().message) for make in CASES} == with_a_term


@pytest.mark.parametrize("make", CASES)
def test_a_message_of_the_term_before_changes_nothing_where_one_of_this_term_decides(make):
    machine, message, has_decided, source = make()
    hear(machine, "n9", KeepAlive(-1))  # Any turn sets the server's clock.
    before = memory(machine)

    effects = hear(machine, source, replace(message, term=message.term - 1))
    assert memory(machine) == before
    assert writes(effects) == []
    assert not any(isinstance(each, SetTimer) for each in effects)
    assert not has_decided()

    hear(machine, source, message)
    assert has_decided()


# ---------------------------------------------------------------- earlier campaigns of the same term


def test_a_vote_that_comes_after_the_candidate_has_given_up_does_not_count_as_a_pre_vote():
    machine = server(pre_vote=True)
    fire(machine, "election")
    hear(machine, "n2", RequestVoteResponse(1, True, pre_vote=True))
    fire(machine, "election")
    hear(machine, "n2", RequestVoteResponse(1, True))
    assert machine.state.role == "pre_candidate"
    hear(machine, "n2", RequestVoteResponse(2, True, pre_vote=True))
    assert machine.state.role == "candidate"


def test_a_pre_vote_that_comes_after_the_campaign_has_begun_does_not_count_as_a_vote():
    machine = candidate()
    for term in (1, 2):
        assert hear(machine, "n2", RequestVoteResponse(term, True, pre_vote=True)) == []
    hear(machine, "n2", RequestVoteResponse(1, True))
    assert machine.state.role == "leader"


def test_votes_that_come_after_another_has_won_make_no_second_leader():
    machine = candidate()
    hear(machine, "n3", append_entries(1, leader_id="n3"))
    for name in THREE:
        hear(machine, name, RequestVoteResponse(1, True))
    assert (machine.state.role, machine.state.leader) == ("follower", "n3")


def test_a_vote_that_comes_after_the_victory_does_not_begin_the_leadership_again():
    assert hear(leader(), "n3", RequestVoteResponse(1, True)) == []


@pytest.mark.parametrize(
    "late", [AppendEntriesResponse(1, True, 1, 1), InstallSnapshotResponse(1, 1, 0, True, 1), LogSaved(1, 1)]
)
def test_answers_to_a_leader_that_has_stepped_down_within_its_term_change_nothing(late):
    machine = leader()
    fire(machine, "check_quorum")
    before = memory(machine)
    assert hear(machine, "n2", late) == []
    assert memory(machine) == before


# ---------------------------------------------------------------- earlier rounds


def answer_of_n2(kind, round):
    if kind is AppendEntriesResponse:
        return AppendEntriesResponse(2, True, 0, round)
    return InstallSnapshotResponse(2, 3, 0, False, round)


WITH_A_ROUND = [AppendEntriesResponse, InstallSnapshotResponse]


def test_every_reply_with_a_round_is_tried_with_an_earlier_one():
    replies = [kind for kind in get_args(Message) if kind.__name__.endswith("Response")]
    assert [kind for kind in replies if "round" in kind.__struct_fields__] == WITH_A_ROUND


@pytest.mark.parametrize("kind", WITH_A_ROUND)
def test_an_answer_to_the_round_before_a_read_does_not_confirm_it(kind):
    machine = sending_a_snapshot()
    earlier = machine.state.leading.round
    hear(machine, "c1", get())
    assert sends(hear(machine, "n2", answer_of_n2(kind, earlier)), ClientResponse) == []
    assert len(sends(hear(machine, "n2", answer_of_n2(kind, earlier + 1)), ClientResponse)) == 1


@pytest.mark.parametrize("kind", WITH_A_ROUND)
def test_an_answer_to_the_round_before_a_change_does_not_show_that_a_new_voter_is_up(kind):
    machine = sending_a_snapshot()
    earlier = machine.state.leading.round
    hear(machine, "c1", ChangeConfiguration(1, ("n1", "n2"), "admin"))
    hear(machine, "n2", answer_of_n2(kind, earlier))
    assert machine.state.configuration == Configuration(THREE)
    hear(machine, "n2", answer_of_n2(kind, earlier + 1))
    assert machine.state.configuration == Configuration(("n1", "n2"), THREE)


@pytest.mark.parametrize("kind", WITH_A_ROUND)
def test_a_late_answer_does_not_take_back_the_round_that_a_follower_has_answered(kind):
    machine = sending_a_snapshot()
    for round in (2, 1):
        hear(machine, "n2", answer_of_n2(kind, round))
    assert machine.state.confirmed_round() == 2


def test_a_lease_begins_with_the_round_that_was_answered_and_not_with_the_latest():
    machine = settled_leader(reads="lease")
    fire(machine, "heartbeat", now=1_000_000)
    fire(machine, "heartbeat", now=2_000_000)
    hear(machine, "n2", AppendEntriesResponse(1, True, 1, 2), now=2_000_000)
    assert machine.state.leading.reads.lease_began == 1_000_000
    answer_round(machine, "n2", now=2_010_000)
    assert machine.state.leading.reads.lease_began == 2_000_000


def test_the_refusal_of_an_earlier_probe_does_not_move_the_next_one():
    machine = leader((1, 1, 1), fast_backup=False)
    progress = machine.state.leading.progress["n2"]
    for _ in range(2):
        effects = hear(machine, "n2", AppendEntriesResponse(2, False, 3, 1, 0, 3))
        assert progress.next_index == 3
    assert effects == []
    hear(machine, "n2", AppendEntriesResponse(2, False, 2, 1, 0, 2))
    assert progress.next_index == 2


def test_a_refusal_that_an_acknowledgement_of_its_round_has_overtaken_changes_nothing():
    machine = settled_leader((1, 1))
    progress = machine.state.leading.progress["n2"]
    assert hear(machine, "n2", AppendEntriesResponse(2, False, 3, 1, 0, 1)) == []
    assert not progress.probing
    hear(machine, "n2", AppendEntriesResponse(2, False, 3, 2, 0, 1))
    assert (progress.probing, progress.next_index) == (True, 1)


def test_the_answer_to_an_earlier_snapshot_does_not_end_the_one_on_its_way():
    machine = sending_a_snapshot()
    progress = machine.state.leading.progress["n2"]
    hear(machine, "n2", InstallSnapshotResponse(2, 2, 0, True, 1))
    assert progress.match_index == 0
    assert progress.transmission is not None
    hear(machine, "n2", InstallSnapshotResponse(2, 3, 0, True, 1))
    assert (progress.match_index, progress.transmission) == (3, None)


def test_the_refusal_of_an_earlier_leadership_does_not_end_a_campaign_in_the_same_term():
    machine = candidate(term=1)
    assert hear(machine, "n2", AppendEntriesResponse(2, False, 0, 0)) == []
    assert machine.state.role == "candidate"


def test_the_refusal_of_an_earlier_leadership_does_not_repeat_a_probe_from_the_first_entry():
    machine = leader(term=1)
    assert hear(machine, "n2", AppendEntriesResponse(2, False, 0, 0)) == []
