"""Linearizable reads without the log: ReadIndex and leases (dissertation 6.4)."""

from __future__ import annotations

import pytest
from helpers.raft.server_talk import (
    acknowledge,
    append_entries,
    fire,
    get,
    hear,
    leader,
    put,
    save_own_log,
    sends,
    server,
    settled_leader,
    told,
)

from algorithms.machine import Record
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, InstallSnapshot, RequestVote, TimeoutNow
from algorithms.replicated.messages import ChangeConfiguration, ClientResponse, TransferLeadership


def answered(value: str | None, sequence: int = 1) -> ClientResponse:
    return ClientResponse(sequence, "ok", value, client_id="c1.1")


def with_x(**settings: object) -> RaftMachine:
    """A leader in whose store x is "a"."""
    machine = settled_leader(**settings)
    hear(machine, "c9", put("a", client_id="c9.1"))
    save_own_log(machine)
    acknowledge(machine, "n2")
    acknowledge(machine, "n3")
    return machine


# ---------------------------------------------------------------- ReadIndex


@pytest.mark.parametrize(
    "late", [AppendEntries(0, "n1", 9, 0, (), 0, 70), InstallSnapshot(0, "n1", 9, 0, 0, "", False, 70)]
)
def test_the_refusal_of_a_term_that_the_leader_led_earlier_confirms_nothing(late: Record) -> None:
    machine = with_x()
    hear(machine, "c1", get())
    refusal = told(hear(server(name="n2", term=machine.state.current_term), "n1", late), "n1")
    assert hear(machine, "n2", refusal) == []


def test_a_read_is_answered_when_a_majority_has_answered_a_round_that_began_after_it_came() -> None:
    machine = with_x()
    asked = hear(machine, "c1", get())
    assert [target for target, _ in sends(asked, AppendEntries)] == ["n2", "n3"]
    assert sends(asked, ClientResponse) == []
    assert told(acknowledge(machine, "n2"), "c1") == answered("a")
    assert machine.state.log.last_index == 2


def test_reads_that_come_meanwhile_share_the_next_round() -> None:
    machine = with_x()
    hear(machine, "c1", get(1))
    assert sends(hear(machine, "c1", get(2))) == []
    assert sends(hear(machine, "c1", get(3))) == []
    effects = acknowledge(machine, "n2")
    assert told(effects, "c1") == answered("a", 1)
    assert len(sends(effects, AppendEntries)) == 2
    later = acknowledge(machine, "n3")
    assert sends(later, ClientResponse) == [("c1", answered("a", 2)), ("c1", answered("a", 3))]


def test_a_refusal_for_the_logs_sake_still_confirms_the_leader() -> None:
    machine = with_x()
    hear(machine, "c1", get())
    number = machine.state.leading.round  # type: ignore[union-attr]
    effects = hear(machine, "n2", AppendEntriesResponse(1, False, 2, number, 0, 1))
    assert ("c1", answered("a")) in sends(effects)


def test_a_lost_round_is_made_up_for_by_the_next_heartbeat() -> None:
    machine = with_x()
    hear(machine, "c1", get())
    fire(machine, "heartbeat")
    assert told(acknowledge(machine, "n3"), "c1") == answered("a")


def test_no_read_before_an_entry_of_the_current_term_is_committed() -> None:
    machine = leader((1, 1))
    assert sends(hear(machine, "c1", get())) == []
    save_own_log(machine)
    acknowledge(machine, "n2")
    assert told(acknowledge(machine, "n3"), "c1") == answered("2:1")


def test_reads_are_turned_away_when_leadership_is_lost() -> None:
    machine = with_x()
    hear(machine, "c1", get())
    effects = hear(machine, "n2", append_entries(5))
    assert told(effects, "c1") == ClientResponse(1, "not_leader", client_id="c1.1")


def test_a_lonely_voter_needs_nobodys_word() -> None:
    machine = leader(voters=("n1",))
    save_own_log(machine)
    assert told(hear(machine, "c1", get()), "c1") == answered(None)


# ---------------------------------------------------------------- leases


def leased(**settings: object) -> RaftMachine:
    """A leader with a lease that began at 1 s."""
    machine = with_x(reads="lease", **settings)
    fire(machine, "heartbeat", now=1_000_000)
    acknowledge(machine, "n2", now=1_010_000)
    return machine


def test_under_a_lease_a_read_is_answered_at_once() -> None:
    assert told(hear(leased(), "c1", get(), now=1_129_999), "c1") == answered("a")


def test_a_lease_lasts_the_shortest_election_timeout_less_the_drift_from_the_rounds_beginning() -> None:
    effects = hear(leased(), "c1", get(), now=1_130_000)
    assert sends(effects, ClientResponse) == []
    assert len(sends(effects, AppendEntries)) == 2


def test_the_bound_on_drift_shortens_it() -> None:
    assert sends(hear(leased(lease_drift_bound=100_000), "c1", get(), now=1_050_000), ClientResponse) == []


def test_a_clock_that_is_set_back_has_no_lease() -> None:
    assert sends(hear(leased(), "c1", get(), now=900_000), ClientResponse) == []


def test_a_leader_that_has_told_a_successor_to_campaign_has_no_lease_any_more() -> None:
    machine = leased()
    assert sends(hear(machine, "c1", TransferLeadership(1, "n2"), now=1_020_000), TimeoutNow) != []
    fire(machine, "transfer", now=1_030_000)
    assert sends(hear(machine, "c1", get(), now=1_040_000), ClientResponse) == []


def test_who_has_just_booted_may_have_forgotten_a_promise_to_keep_still() -> None:
    request = RequestVote(1, "n2", 0, 0)
    assert sends(hear(server(reads="lease"), "n2", request, now=149_999)) == []
    assert sends(hear(server(reads="lease"), "n2", request, now=150_000)) != []
    assert sends(hear(server(), "n2", request, now=0)) != []


# ---------------------------------------------------------------- through the log, and without asking


def test_a_read_through_the_log_is_an_entry() -> None:
    machine = with_x(reads="log")
    hear(machine, "c1", get())
    assert machine.state.log.last_index == 3
    save_own_log(machine)
    assert told(acknowledge(machine, "n2"), "c1") == answered("a")


def test_a_local_read_asks_nobody_not_even_whether_it_leads() -> None:
    machine = server((1, 1), reads="local")
    hear(machine, "n2", append_entries(1, (2, 1), commit=1))
    assert told(hear(machine, "c1", get()), "c1") == answered("1:1")


def answer_to_a_vote(now, leader_id=None, voted_for=None, transfer=False, **settings):
    """n2 has led term 1 until time 0. A late answer brings the voter into term 2, in which n3 asks for its vote."""
    voter = server(**{"reads": "lease", **settings})
    hear(voter, "n2", append_entries(1))
    hear(voter, "n3", AppendEntriesResponse(2, False, 0, 0))
    if leader_id:
        hear(voter, leader_id, append_entries(2, leader_id=leader_id))
    if voted_for:
        hear(voter, voted_for, RequestVote(2, voted_for, 0, 0, leadership_transfer=True))
    return told(hear(voter, "n3", RequestVote(2, "n3", 0, 0, leadership_transfer=transfer), now), "n3").vote_granted


def test_a_newer_term_does_not_release_a_voter_from_the_lease_of_the_last_leader() -> None:
    assert not answer_to_a_vote(now=149_999)
    assert answer_to_a_vote(now=150_000)


@pytest.mark.parametrize(
    "unbound",
    [
        {"reads": "read_index"},
        {"leader_stickiness": False},
        {"transfer": True},
        {"leader_id": "n3"},
        {"voted_for": "n3"},
    ],
    ids=str,
)
def test_a_voter_on_which_no_lease_can_rest_votes_at_once(unbound):
    assert answer_to_a_vote(now=0, **unbound)


def test_a_change_of_the_members_ends_the_lease() -> None:
    machine = leased()
    hear(machine, "c2", ChangeConfiguration(1, ("n1", "n2", "n4"), "admin"), now=1_020_000)
    assert sends(hear(machine, "c1", get(), now=1_020_000), ClientResponse) == []


def test_a_lonely_voter_renews_its_lease_by_itself() -> None:
    machine = leader(voters=("n1",), reads="lease")
    fire(machine, "heartbeat", now=1_000_000)
    assert machine.state.leading.reads.lease_began == 1_000_000


@pytest.mark.parametrize(("clock", "is_answered"), [("monotonic", False), ("wall", True)])
def test_only_a_lease_on_the_wall_clock_is_revived_when_that_is_set_back(clock, is_answered):
    machine = leased(lease_clock=clock)
    machine.wall_offset = -1_000_000
    assert bool(sends(hear(machine, "c1", get(), now=2_000_000), ClientResponse)) is is_answered


def test_a_held_read_is_turned_away_too_when_leadership_is_lost() -> None:
    machine = leader()
    hear(machine, "c1", get())
    assert told(hear(machine, "n2", append_entries(5)), "c1").status == "not_leader"


def test_a_held_read_is_not_released_by_the_commitment_of_earlier_terms_alone() -> None:
    machine = leader((1, 1), commit_only_current_term=False)
    hear(machine, "c1", get())
    acknowledge(machine, "n2", 2)
    assert machine.state.commit_index == 2
    assert sends(acknowledge(machine, "n2", 2), ClientResponse) == []


def test_no_further_round_begins_for_a_read_whose_round_is_under_way() -> None:
    machine = with_x()
    hear(machine, "c1", get(1))
    hear(machine, "c1", get(2))
    fire(machine, "heartbeat")
    effects = hear(machine, "n2", AppendEntriesResponse(1, True, 2, 2))
    assert sends(effects) == [("c1", answered("a", 1))]


def test_a_round_from_before_a_change_of_the_members_gives_no_lease() -> None:
    machine = with_x(reads="lease")
    fire(machine, "heartbeat", now=1_000_000)
    hear(machine, "c2", ChangeConfiguration(1, ("n1", "n2", "n4"), "admin"), now=1_000_000)
    acknowledge(machine, "n2", now=1_010_000)
    assert machine.state.leading.reads.lease_began is None
