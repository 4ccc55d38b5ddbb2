"""Servers that have lost something: a boot after a crash, a wiped disk, and a majority that never returns."""

import pytest
from helpers.raft.server_talk import (
    THREE,
    append_entries,
    fire,
    hear,
    is_behind,
    saved,
    server,
    settled_leader,
    terms,
    told,
    writes,
)

from algorithms.machine import Answer, Append, Asked, Failed, Ok, Save, Send, Started, Trim
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration, Entry, HardState, RequestVote, RequestVoteResponse, Snapshot
from algorithms.raft.recovery import SKIPPED_TERMS
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.messages import ChangeConfiguration
from algorithms.replicated.state_machine import Contents

SNAPSHOT = Snapshot(3, 2, Configuration(THREE), Contents())

# ---------------------------------------------------------------- a boot


def test_a_log_that_ends_exactly_with_its_snapshot_is_kept():
    machine = server()
    effects = machine.handle(Started(saved((1, 1, 2), snapshot=SNAPSHOT)), 0)
    assert (machine.state.log.first_index, terms(machine)) == (2, (1, 2))
    assert not any(isinstance(each, Append | Trim) for each in effects)


@pytest.mark.parametrize(("log", "is_cut"), [((1, 1), False), ((1, 1, 1), True)])
def test_a_discarded_log_first_loses_the_entries_that_could_pass_for_the_snapshots_continuation(log, is_cut):
    effects = server().handle(Started(saved(log, 2, snapshot=SNAPSHOT)), 0)
    cut = [Append("log", 3, (), sync=False)] * is_cut
    assert [each for each in effects if isinstance(each, Append | Trim)] == [*cut, Trim("log", 4, sync=False)]


# ---------------------------------------------------------------- a wiped disk


def wiped(entries=0):
    """A server that has lost its log after the members had changed, at index 3. It has got some entries again."""
    machine = RaftMachine("n1", Configuration(THREE), RaftSettings(pre_vote=False), joins_at=3)
    machine.handle(Started(saved((1,) * entries, term=1)), 0)
    return machine


@pytest.mark.parametrize(("entries", "role"), [(2, "follower"), (3, "candidate")])
def test_a_wiped_server_campaigns_only_once_its_log_has_the_change_of_members(entries, role):
    machine = wiped(entries)
    fire(machine, "election")
    assert machine.state.role == role


@pytest.mark.parametrize(("last_index", "is_granted"), [(2, False), (3, True)])
def test_a_wiped_server_votes_only_for_a_log_that_has_the_change_of_members(last_index, is_granted):
    effects = hear(wiped(), "n2", RequestVote(2, "n2", last_index, 1))
    assert told(effects, "n2") == RequestVoteResponse(2, is_granted)


def test_a_wiped_server_that_has_caught_up_votes_like_any_other():
    assert told(hear(wiped(3), "n2", RequestVote(3, "n2", 2, 2)), "n2").vote_granted


def test_a_wiped_server_votes_for_the_successor_that_a_leader_has_chosen():
    assert told(hear(wiped(), "n2", RequestVote(2, "n2", 2, 1, leadership_transfer=True)), "n2").vote_granted


def test_a_wiped_server_takes_entries_from_the_leader():
    machine = wiped()
    hear(machine, "n2", append_entries(1, new=(1, 1, 1)))
    assert terms(machine) == (1, 1, 1)


# ---------------------------------------------------------------- a forced recovery

FORCE = Asked(7, ChangeConfiguration(1, ("n1",), force=True))


def test_a_forced_recovery_skips_terms_and_makes_the_lost_servers_learners():
    effects = server((1, 1)).handle(FORCE, 0)
    forced = Entry(1 + SKIPPED_TERMS, Configuration(("n1",), learners=("n2", "n3")))
    assert writes(effects) == [Save("hard_state", HardState(2 + SKIPPED_TERMS, "n1")), Append("log", 3, (forced,))]
    assert is_behind(effects, Send, Append)
    assert [type(each.result) for each in effects if isinstance(each, Answer)] == [Ok]


def test_the_survivor_of_a_forced_recovery_wins_alone():
    machine = settled_leader()
    hear(machine, "n1", told(machine.handle(FORCE, 0), "n1"))
    assert (machine.state.role, machine.state.current_term) == ("leader", 2 + SKIPPED_TERMS)


def test_other_survivors_are_asked_to_vote_even_if_they_still_hear_a_leader():
    effects = server((1,)).handle(Asked(7, ChangeConfiguration(1, ("n1", "n2"), force=True)), 0)
    assert told(effects, "n2").leadership_transfer


def test_an_operator_changes_nothing_without_force():
    (answer,) = server().handle(Asked(7, ChangeConfiguration(1, ("n1",))), 0)
    assert isinstance(answer.result, Failed)
