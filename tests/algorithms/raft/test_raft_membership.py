"""Cluster membership changes: learners, then joint consensus (paper 6; dissertation 4)."""

from __future__ import annotations

import pytest
from helpers.raft.server_talk import (
    acknowledge,
    answer_round,
    append_entries,
    cites,
    entry,
    fire,
    hear,
    leader,
    notes,
    put,
    save_own_log,
    sends,
    server,
    settle,
    settled_leader,
    told,
)

from algorithms.machine import CancelTimer, Effect, SetTimer
from algorithms.raft import rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, Configuration, Entry, RequestVoteResponse
from algorithms.replicated.changes import CLIENT_TIMEOUT
from algorithms.replicated.messages import ChangeConfiguration, ClientResponse, TransferLeadership

OLD, NEW = ("n1", "n2", "n3"), ("n1", "n4", "n5")


def ask(machine: RaftMachine, *voters: str, sequence: int = 1) -> list[Effect]:
    return hear(machine, "c1", ChangeConfiguration(sequence, voters, "admin"))


def ok(sequence: int = 1) -> ClientResponse:
    return ClientResponse(sequence, "ok", client_id="admin")


def refused(reason: str, sequence: int = 1, retriable: bool = False) -> ClientResponse:
    return ClientResponse(sequence, "refused", reason=reason, client_id="admin", retriable=retriable)


def joint(to: tuple[str, ...] = NEW) -> RaftMachine:
    """A leader that has just appended C_old,new."""
    machine = settled_leader()
    ask(machine, *to)
    for name in to:
        if name not in OLD:
            acknowledge(machine, name)
    for name in to:
        if name != "n1":
            answer_round(machine, name)
    assert machine.state.configuration == Configuration(to, OLD)
    return machine


# ---------------------------------------------------------------- learners (dissertation 4.2.1)


def test_new_servers_learn_before_they_vote() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    assert machine.state.configuration == Configuration(OLD, (), ("n4", "n5"), ("n4", "n5"))


def test_learners_are_sent_the_log() -> None:
    effects = ask(settled_leader(), *NEW)
    assert {"n4", "n5"} <= {target for target, _ in sends(effects, AppendEntries)}


def test_a_learner_with_an_empty_log_is_sent_all_of_it() -> None:
    machine = settled_leader((1, 1))
    ask(machine, *NEW)
    sent = told(hear(machine, "n4", AppendEntriesResponse(2, False, 3, 1, 0, 1)), "n4")
    assert isinstance(sent, AppendEntries)
    assert (sent.prev_log_index, len(sent.entries)) == (0, 4)


def test_learners_do_not_count() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    save_own_log(machine)
    acknowledge(machine, "n4")
    assert machine.state.commit_index == 1


def test_a_learner_that_finishes_a_round_quickly_has_caught_up() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    assert "n4 has caught up" in notes(acknowledge(machine, "n4", now=149_999))
    answer_round(machine, "n4")
    assert machine.state.configuration.old_voters == OLD


def test_a_learner_that_has_only_a_part_of_its_round_has_not_caught_up() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    assert "n4 has caught up" not in notes(acknowledge(machine, "n4", index=1))
    assert "n4 has caught up" in notes(acknowledge(machine, "n4", index=2))


def test_a_learner_that_needs_long_for_a_round_gets_another() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    hear(machine, "c1", put("a"))
    assert "starts round 2" in notes(acknowledge(machine, "n4", index=2, now=150_000))
    assert machine.state.configuration.learners == ("n4",)
    acknowledge(machine, "n4", now=160_000)
    answer_round(machine, "n4")
    assert machine.state.configuration.old_voters == OLD


def test_a_round_with_nothing_to_send_is_over_at_once() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    assert "n4 has caught up" in notes(acknowledge(machine, "n4", now=150_000))


def test_a_learner_that_is_too_slow_is_given_up_and_the_voters_stay() -> None:
    machine = settled_leader(learner_rounds=2)
    ask(machine, "n1", "n2", "n4")
    hear(machine, "c1", put("a"))
    acknowledge(machine, "n4", index=2, now=200_000)
    hear(machine, "c1", put("b", 2))
    effects = acknowledge(machine, "n4", index=3, now=400_000)
    assert told(effects, "c1") == refused("n4 did not catch up in 2 rounds")
    assert machine.state.configuration == Configuration(OLD)


def test_a_learner_that_makes_no_progress_is_given_up() -> None:
    machine = settled_leader()
    assert SetTimer("catch_up", 1_200_000, 1_200_000) in ask(machine, "n1", "n2", "n4")
    assert sends(fire(machine, "catch_up"), ClientResponse) == []
    assert told(fire(machine, "catch_up"), "c1") == refused("n4 could not be reached")
    assert machine.state.configuration == Configuration(OLD)


# ---------------------------------------------------------------- joint consensus (paper 6, dissertation 4.3)


def test_a_configuration_counts_as_soon_as_it_is_appended() -> None:
    machine = joint()
    assert machine.state.commit_index < machine.state.log.configuration_index


def test_only_a_change_of_a_single_server_may_skip_the_joint_phase() -> None:
    for voters, old_voters in ((("n1", "n2"), ()), (("n1",), OLD)):
        machine = settled_leader(single_server_changes=True)
        ask(machine, *voters)
        answer_round(machine, "n2")
        assert machine.state.configuration == Configuration(voters, old_voters)


@pytest.mark.parametrize(
    ("names", "commits"),
    [(("n2", "n3"), False), (("n4", "n5"), False), (("n2", "n4"), True)],
    ids=["old alone", "new alone", "both"],
)
def test_while_it_is_joint_a_majority_of_each_must_agree(names: tuple[str, ...], commits: bool) -> None:
    machine = joint()
    index = machine.state.log.last_index
    save_own_log(machine)
    for name in names:
        acknowledge(machine, name, index)
    assert (machine.state.commit_index >= index) is commits


@pytest.mark.parametrize(
    ("names", "wins"),
    [(("n2", "n3"), False), (("n4", "n5"), False), (("n2", "n4"), True)],
    ids=["old alone", "new alone", "both"],
)
def test_while_it_is_joint_a_candidate_needs_votes_from_both(names: tuple[str, ...], wins: bool) -> None:
    machine = server()
    entries = (Entry(1, Configuration(NEW, OLD)),)
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, entries, 0, 1))
    fire(machine, "election")
    for name in ("n1", *names):
        hear(machine, name, RequestVoteResponse(2, True))
    assert (machine.state.role == "leader") is wins


def test_when_the_joint_configuration_is_committed_the_new_one_follows() -> None:
    machine = joint()
    index = machine.state.log.last_index
    settle(machine)
    assert machine.state.log.entry(index + 1).payload == Configuration(NEW)
    assert machine.state.configuration == Configuration(NEW)


def test_when_the_new_one_is_committed_the_administrator_hears_it() -> None:
    machine = joint()
    settle(machine)
    assert told(save_own_log(machine), "c1") == ok()


def test_servers_that_are_not_in_the_new_configuration_are_left_alone() -> None:
    machine = joint()
    settle(machine)
    assert [target for target, _ in sends(fire(machine, "heartbeat"))] == ["n4", "n5"]


def test_a_leader_that_is_not_in_the_new_configuration_does_not_count_itself() -> None:
    machine = joint(("n2", "n3"))
    settle(machine)
    save_own_log(machine)
    acknowledge(machine, "n2")
    assert machine.state.log.configuration_index > machine.state.commit_index


def test_a_leader_that_is_not_in_the_new_configuration_steps_down_when_it_is_committed() -> None:
    machine = joint(("n2", "n3"))
    settle(machine)
    acknowledge(machine, "n2")
    effects = acknowledge(machine, "n3")
    assert told(effects, "c1") == ok()
    assert machine.state.role == "follower"
    fire(machine, "election")
    assert machine.state.role == "follower"


def test_a_new_leader_finishes_what_its_predecessor_began() -> None:
    machine = server(voters=OLD)
    entries = (Entry(1, Configuration(NEW, OLD)),)
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, entries, 0, 1))
    fire(machine, "election")
    for name in ("n1", "n2", "n4"):
        hear(machine, name, RequestVoteResponse(2, True))
    settle(machine)
    assert machine.state.configuration == Configuration(NEW)


def test_truncation_takes_a_configuration_back() -> None:
    machine = server((1,))
    hear(machine, "n2", AppendEntries(1, "n2", 1, 1, (Entry(1, Configuration(NEW, OLD)),), 0, 1))
    assert machine.state.configuration == Configuration(NEW, OLD)
    hear(machine, "n3", append_entries(2, (1, 1), (2,), leader_id="n3"))
    assert machine.state.configuration == Configuration(OLD)


def test_a_server_that_is_to_be_removed_still_campaigns_until_that_is_committed() -> None:
    """Dissertation 4.2.2: it may be the only server that has the entry which removes it."""
    machine = server(voters=("n1", "n2"))
    both = (Entry(1, Configuration(("n2",), ("n1", "n2"))), Entry(1, Configuration(("n2",))))
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, both, 1, 1))
    fire(machine, "election")
    assert machine.state.role == "candidate"
    hear(machine, "n1", RequestVoteResponse(2, True))
    assert machine.state.role == "candidate"
    hear(machine, "n2", RequestVoteResponse(2, True))
    assert machine.state.role == "leader"


def test_one_that_is_removed_for_good_keeps_quiet() -> None:
    machine = server(voters=("n1", "n2"))
    both = (Entry(1, Configuration(("n2",), ("n1", "n2"))), Entry(1, Configuration(("n2",))))
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, both, 2, 1))
    fire(machine, "election")
    assert machine.state.role == "follower"


# ---------------------------------------------------------------- what is refused


def test_one_change_at_a_time() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    assert told(ask(machine, "n1", "n2", sequence=2), "c1") == refused("another change is under way", 2, True)


def test_no_second_change_before_the_first_is_committed() -> None:
    machine = joint()
    settle(machine)
    assert machine.state.configuration == Configuration(NEW)
    assert told(ask(machine, *OLD, sequence=2), "c1") == refused("another change is under way", 2, True)


def test_no_change_before_an_entry_of_the_current_term_is_committed() -> None:
    """Ongaro, raft-dev, July 2015: single-server changes were unsafe without it."""
    machine = leader((1, 1))
    assert told(ask(machine, *NEW), "c1") == refused("no entry of term 2 is committed yet", retriable=True)


def test_voters_of_whom_no_majority_answers_are_refused() -> None:
    """Such a cluster could not even change its voters back."""
    machine = settled_leader()
    ask(machine, "n1", "n3")
    answer_round(machine, "n2")
    assert machine.state.configuration == Configuration(OLD)
    reason = "n3 could not be reached, and 1 of 2 voters is not a majority"
    assert told(fire(machine, "catch_up"), "c1") == refused(reason)
    assert machine.state.configuration == Configuration(OLD)


def test_who_forces_a_change_is_obeyed() -> None:
    machine = settled_leader()
    hear(machine, "c1", ChangeConfiguration(1, ("n1", "n3"), "admin", force=True))
    assert machine.state.configuration == Configuration(("n1", "n3"), OLD)


def test_an_heir_lets_learners_go_whom_nobody_makes_voters_any_more() -> None:
    machine = server(voters=OLD)
    entries = (Entry(1, Configuration(OLD, (), ("n4", "n9"), ("n4",))),)
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, entries, 0, 1))
    fire(machine, "election")
    for name in ("n1", "n2"):
        hear(machine, name, RequestVoteResponse(2, True))
    settle(machine)
    assert machine.state.configuration == Configuration(OLD, learners=("n9",))


def test_somebody_must_vote() -> None:
    assert told(ask(settled_leader()), "c1") == refused("at least one server must vote")


def test_a_retry_of_the_change_under_way_is_no_second_change() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    assert ask(machine, *NEW) == []


def test_what_is_so_already_is_done() -> None:
    assert told(ask(settled_leader(), *OLD), "c1") == ok()


def test_a_follower_changes_nothing() -> None:
    assert told(ask(server(), *NEW), "c1") == ClientResponse(1, "not_leader", client_id="admin")


def test_a_change_that_only_learned_yet_is_surely_not_done_when_its_leader_falls() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    effects = hear(machine, "n2", append_entries(5))
    assert told(effects, "c1") == ClientResponse(1, "not_leader", client_id="admin")


def test_of_a_change_that_is_appended_nobody_knows_what_becomes() -> None:
    effects = hear(joint(), "n2", append_entries(5))
    assert sends(effects, ClientResponse) == []


def test_a_removed_server_keeps_its_vote_for_others() -> None:
    """Dissertation 4.2.2: servers take votes and entries from others that are not in their own configuration."""
    machine = server(name="n9")
    assert told(hear(machine, "n2", append_entries(1, (0, 0), (1,))), "n2") == AppendEntriesResponse(1, True, 1, 1)
    assert machine.state.log.entry(1) == entry(1, 1)


def inherited(configuration, **settings):
    """A new leader of term 2, whose predecessor has appended this configuration."""
    machine = server(**settings)
    hear(machine, "n2", AppendEntries(1, "n2", 0, 0, (Entry(1, configuration),), 0, 1))
    fire(machine, "election")
    for name in ("n1", "n2", "n4"):
        hear(machine, name, RequestVoteResponse(2, True))
    return machine


@pytest.mark.parametrize("configuration", [Configuration(NEW, OLD), Configuration(("n1", "n2"))])
def test_no_change_begins_while_one_of_an_earlier_leader_is_undecided(configuration):
    machine = inherited(configuration, commit_before_change=False)
    assert told(ask(machine, "n1"), "c1") == refused("another change is under way", retriable=True)


def test_no_transfer_begins_while_the_configuration_of_an_earlier_leader_is_joint() -> None:
    answer = told(hear(inherited(Configuration(NEW, OLD)), "c1", TransferLeadership(1, "n4", "admin")), "c1")
    assert answer == refused("the configuration is being changed", retriable=True)


def test_without_commit_before_change_a_new_leader_changes_the_voters_at_once() -> None:
    machine = leader(commit_before_change=False)
    ask(machine, *NEW)
    assert machine.state.configuration.joining == ("n4", "n5")


@pytest.mark.parametrize(
    "other",
    [ChangeConfiguration(2, NEW, "admin"), ChangeConfiguration(1, NEW, "other"), ChangeConfiguration(1, OLD, "admin")],
    ids=["sequence", "client", "voters"],
)
def test_only_the_same_request_is_a_retry(other):
    machine = settled_leader()
    ask(machine, *NEW)
    assert told(hear(machine, "c1", other), "c1").retriable


def test_the_joint_phase_waits_for_every_new_server() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    acknowledge(machine, "n4")
    fire(machine, "heartbeat")
    answer_round(machine, "n4")
    assert machine.state.configuration.old_voters == ()
    acknowledge(machine, "n5")
    answer_round(machine, "n5")
    assert machine.state.configuration == Configuration(NEW, OLD)


def test_a_learner_that_makes_progress_gets_more_time() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    fire(machine, "catch_up")
    acknowledge(machine, "n4", index=1)
    assert fire(machine, "catch_up") == [SetTimer("catch_up", 1_200_000, 1_200_000)]


def test_a_change_that_is_joint_is_never_given_up() -> None:
    assert fire(joint(), "catch_up") == []


def test_the_new_configuration_does_not_follow_the_commitment_of_an_earlier_entry() -> None:
    machine = settled_leader()
    hear(machine, "c2", put("a"))
    hear(machine, "c1", ChangeConfiguration(1, ("n1", "n2"), "admin", force=True))
    save_own_log(machine)
    acknowledge(machine, "n2", index=2)
    assert machine.state.commit_index == 2
    assert machine.state.configuration == Configuration(("n1", "n2"), OLD)


def test_the_commitment_of_the_learners_neither_ends_nor_cancels_the_change() -> None:
    machine = settled_leader()
    ask(machine, *NEW)
    save_own_log(machine)
    assert sends(acknowledge(machine, "n2"), ClientResponse) == []
    assert machine.state.commit_index == machine.state.log.last_index
    assert machine.state.configuration.joining == ("n4", "n5")


def test_every_try_of_a_change_that_is_given_up_is_refused_and_so_is_a_late_one() -> None:
    machine = settled_leader()
    for _ in range(2):
        ask(machine, "n1", "n3")
    first, second = sends(fire(machine, "catch_up"), ClientResponse)
    assert first == second
    assert sends(ask(machine, "n1", "n3")) == [first]


def test_a_late_try_of_a_change_does_not_undo_the_next_one() -> None:
    machine = settled_leader()
    assert told(ask(machine, *OLD, sequence=2), "c1") == ok(2)
    assert told(ask(machine, *NEW, sequence=1), "c1") == refused("a later change of this client is done")


def test_a_late_try_of_a_change_that_is_done_does_not_undo_that_of_another_client() -> None:
    machine = settled_leader()
    ask(machine, *OLD)
    hear(machine, "c2", ChangeConfiguration(1, ("n1", "n2"), "other", force=True))
    for _ in range(2):
        settle(machine)
    assert told(ask(machine, *OLD), "c1") == ok()
    assert machine.state.configuration == Configuration(("n1", "n2"))


def test_a_client_is_asked_to_wait_on_just_before_it_would_give_up_on_a_silent_learner() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    answer_round(machine, "n4")  # That round began before the change.
    last_but_one = CLIENT_TIMEOUT - machine.state.settings.heartbeat_interval
    assert sends(fire(machine, "heartbeat", last_but_one), ClientResponse) == []
    assert told(fire(machine, "heartbeat", last_but_one + 1), "c1").status == "in_progress"
    assert sends(fire(machine, "heartbeat", CLIENT_TIMEOUT), ClientResponse) == []


def test_a_client_is_not_asked_to_wait_on_for_a_learner_that_answers() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    fire(machine, "heartbeat")
    answer_round(machine, "n4")
    assert sends(fire(machine, "heartbeat", CLIENT_TIMEOUT), ClientResponse) == []


def test_a_learner_that_finishes_a_round_quickly_has_caught_up_though_the_log_has_grown() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    hear(machine, "c2", put("a"))
    assert cites(acknowledge(machine, "n4", index=2, now=149_999), rules.CAUGHT_UP)


def test_each_round_of_a_learner_has_its_own_target_and_its_own_time() -> None:
    machine = settled_leader()
    ask(machine, "n1", "n2", "n4")
    hear(machine, "c2", put("a"))
    acknowledge(machine, "n4", index=2, now=200_000)
    hear(machine, "c2", put("b", 2))
    assert not cites(acknowledge(machine, "n4", index=2, now=210_000), rules.CAUGHT_UP)
    assert cites(acknowledge(machine, "n4", index=3, now=220_000), rules.CAUGHT_UP)


def test_the_new_voters_have_an_election_timeout_to_answer_and_no_other_change_begins_meanwhile() -> None:
    machine = settled_leader()
    assert SetTimer("catch_up", 300_000, 300_000) in ask(machine, "n1", "n2")
    assert told(ask(machine, "n1", "n3", sequence=2), "c1").retriable
    assert CancelTimer("catch_up") in answer_round(machine, "n2")


def test_a_late_try_that_asks_for_what_is_so_does_not_make_the_leader_forget_a_later_change() -> None:
    machine = settled_leader()
    for sequence in (3, 1):
        ask(machine, *OLD, sequence=sequence)
    assert told(ask(machine, *NEW, sequence=2), "c1").status == "refused"
