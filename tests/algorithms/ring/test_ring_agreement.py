"""Agreement on the next epoch by single-decree Paxos ("Paxos Made Simple" 2.2)."""

from __future__ import annotations

import pytest
from helpers.ring.server_talk import booted, explained, fired, saves, sent, timers, told, told_by_all

from algorithms.machine import Cell, Saved
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import AddNode, RemoveNode
from algorithms.ring.messages import (
    Accept,
    Accepted,
    Ballot,
    ChangeRequest,
    Prepare,
    Promise,
    RingIs,
    RingResponse,
    WhichRing,
)
from algorithms.ring.proposal import Acceptor
from algorithms.ring.table import Ring
from algorithms.ring.versions import Interval, VectorClock

ADD = ChangeRequest("c1.1", 1, AddNode("n6"))
MINE = Ballot(1, "n1")
THEIRS = Ballot(2, "n2")


ADDED = VectorClock((Interval("c1.1", 1, 1),))
"""The `changes` of a table that these requests have led to."""


def grown(machine, *names: str, proposer: str = "n1") -> Ring:
    members = machine.state.ring.members
    return Ring(2, members, (*members, *(Member(name) for name in names)), proposer, changes=ADDED)


def promised(machine, *names: str, **fields):
    effects = []
    for name in names:
        message = Promise(2, MINE, True, MINE, fields.get("accepted_ballot"), fields.get("accepted"))
        effects += told(machine, name, message)
    return effects


def test_a_change_asks_every_member_for_a_promise_phase_1a() -> None:
    effects = told(booted(), "c1", ADD)
    assert [to for to, _ in sent(effects, Prepare)] == ["n1", "n2", "n3", "n4", "n5"]
    assert sent(effects, Prepare)[0][1] == Prepare(2, MINE)


def test_a_promise_is_on_disk_before_it_is_sent_phase_1b() -> None:
    effects = told(booted("n3"), "n1", Prepare(2, MINE))
    assert saves(effects) == {"acceptor": Acceptor(2, MINE)}
    assert sent(effects, Promise) == [("n1", Promise(2, MINE, True, MINE, None, None))]
    assert [type(each).__name__ for each in effects] == ["Save", "Send"]


def test_a_lower_ballot_is_refused() -> None:
    machine = booted("n3")
    told(machine, "n2", Prepare(2, THEIRS))
    effects = told(machine, "n1", Prepare(2, MINE))
    assert sent(effects, Promise) == [("n1", Promise(2, MINE, False, THEIRS, None, None))]
    assert saves(effects) == {}


def test_a_minority_of_promises_is_not_enough_phase_2a() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    assert sent(promised(machine, "n1", "n2"), Accept) == []


def test_a_promise_counts_once() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    assert sent(promised(machine, "n2", "n2", "n2"), Accept) == []


def test_a_majority_of_promises_starts_phase_2a() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    accepts = sent(promised(machine, "n1", "n2", "n3"), Accept)
    assert [to for to, _ in accepts] == ["n1", "n2", "n3", "n4", "n5"]
    assert accepts[0][1] == Accept(MINE, grown(machine, "n6"))


def test_what_was_accepted_before_is_proposed_again_phase_2a() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    other = grown(machine, "n7", proposer="n2")
    promised(machine, "n1", "n2")
    accepts = sent(promised(machine, "n3", accepted_ballot=Ballot(0, "n2"), accepted=other), Accept)
    assert accepts[0][1].ring == other


def test_an_acceptance_is_on_disk_before_it_is_sent_phase_2b() -> None:
    machine = booted("n3")
    ring = grown(machine, "n6")
    effects = told(machine, "n1", Accept(MINE, ring))
    assert saves(effects) == {"acceptor": Acceptor(2, MINE, MINE, ring)}
    assert sent(effects, Accepted) == [("n1", Accepted(2, MINE, True, MINE))]


def test_a_promise_to_a_higher_ballot_forbids_accepting_a_lower_one_phase_2b() -> None:
    machine = booted("n3")
    told(machine, "n2", Prepare(2, THEIRS))
    effects = told(machine, "n1", Accept(MINE, grown(machine, "n6")))
    assert sent(effects, Accepted) == [("n1", Accepted(2, MINE, False, THEIRS))]


def test_a_majority_of_acceptances_makes_the_ring_the_next_epoch() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    promised(machine, "n1", "n2", "n3")
    effects = []
    for name in ("n2", "n3", "n4"):
        effects += told(machine, name, Accepted(2, MINE, True, MINE))
    ring = grown(machine, "n6")
    assert saves(effects)["ring"] == ring
    assert machine.state.ring == ring
    assert [to for to, _ in sent(effects, RingIs)] == ["n2", "n3", "n4", "n5", "n6"]
    [(client, response)] = sent(effects, RingResponse)
    assert (client, response.status) == ("c1", "ok")


def test_a_late_copy_of_a_reverted_change_does_not_repeat_it() -> None:
    """The table itself lists the changes that were made, so every server recognizes the copy."""
    first, another = booted(), booted("n4")
    told(first, "c1", ADD)
    promised(first, "n1", "n2", "n3")
    for name in ("n2", "n3", "n4"):
        told(first, name, Accepted(2, MINE, True, MINE))
    added = first.state.ring
    back = Ring(3, added.members, (), "n2", changes=added.changes)
    for machine in (first, another):
        told(machine, "n2", RingIs(back))
        effects = told(machine, "c1", ADD)
        assert [response.status for _, response in sent(effects, RingResponse)] == ["ok"]
        assert sent(effects, Prepare) == []


def test_a_new_attempt_uses_a_higher_ballot_than_any_reported_one() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    told(machine, "n2", Promise(2, MINE, False, Ballot(7, "n4"), None, None))
    [(_, prepare), *_] = sent(fired(machine, "proposal", 300_000), Prepare)
    assert prepare.ballot == Ballot(8, "n1")


def test_a_change_without_a_majority_is_uncertain() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    [(_, response)] = sent(fired(machine, "proposal", 11_000_000), RingResponse)
    assert response.status == "uncertain"
    assert response.reason == "a majority of n1, n2, n3, n4, n5 did not agree in time"


def test_a_proposer_with_an_old_table_gets_the_new_one() -> None:
    machine = booted("n3")
    told(machine, "n1", RingIs(grown(machine, "n6")))
    assert sent(told(machine, "n2", Prepare(2, THEIRS)), RingIs) == [("n2", RingIs(machine.state.ring))]


def test_an_acceptor_with_an_old_table_asks_for_the_new_one() -> None:
    assert sent(told(booted("n3"), "n2", Prepare(9, THEIRS)), WhichRing) == [("n2", WhichRing(1))]


def test_an_older_ring_changes_nothing() -> None:
    machine = booted("n3")
    told(machine, "n1", RingIs(grown(machine, "n6")))
    before = machine.state.ring
    assert told(machine, "n2", RingIs(Ring(1, before.members))) == []
    assert machine.state.ring == before


def test_the_promise_survives_a_crash() -> None:
    machine = booted("n3")
    told(machine, "n2", Prepare(2, THEIRS))
    again = booted("n3", saved=Saved((Cell("acceptor", machine.state.acceptor),)))
    [(_, promise)] = sent(told(again, "n1", Prepare(2, MINE)), Promise)
    assert not promise.granted


def test_the_last_node_cannot_leave() -> None:
    machine = booted("n1", ("n1",))
    [(_, response)] = sent(told(machine, "c1", ChangeRequest("c1.1", 1, RemoveNode("n1"))), RingResponse)
    assert response.status == "refused"
    assert response.reason == "n1 is the last node of the ring and cannot be removed"


def test_a_change_that_is_already_made_succeeds_at_once() -> None:
    [(_, response)] = sent(told(booted(), "c1", ChangeRequest("c1.1", 1, AddNode("n2"))), RingResponse)
    assert response.status == "ok"


def test_a_ballot_is_on_disk_before_it_is_sent() -> None:
    effects = told(booted(), "c1", ADD)
    kinds = [type(each).__name__ for each in effects]
    assert saves(effects) == {"acceptor": Acceptor(2, MINE)}
    assert kinds.index("Save") < kinds.index("Send")


def test_a_proposer_outside_the_ring_does_not_repeat_a_ballot_either() -> None:
    machine = booted("n6")
    told(machine, "c1", ADD)
    again = booted("n6", saved=Saved((Cell("acceptor", machine.state.acceptor),)))
    [(_, prepare), *_] = sent(told(again, "c1", ChangeRequest("c1.1", 2, AddNode("n7"))), Prepare)
    assert prepare.ballot == Ballot(2, "n6")


def test_a_duplicate_change_request_is_pursued_once() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    told(machine, "c1", ADD)
    assert len(machine.state.transition.pending) == 1


def test_two_agreed_tables_of_one_epoch_raise_an_error() -> None:
    machine = booted("n3")
    told(machine, "n1", RingIs(grown(machine, "n6")))
    with pytest.raises(AssertionError, match="epoch 2 was agreed twice"):
        told(machine, "n1", RingIs(grown(booted("n3"), "n7", proposer="n0")))


def test_half_of_the_members_are_no_majority() -> None:
    machine = booted(nodes=("n1", "n2", "n3", "n4"))
    told(machine, "c1", ADD)
    assert promised(machine, "n1", "n2") == []
    assert sent(promised(machine, "n3"), Accept)
    assert told_by_all(machine, ("n1", "n2", "n2"), Accepted(2, MINE, True, MINE)) == []


def test_only_the_present_members_vote_while_a_node_joins() -> None:
    machine = booted()
    told(machine, "n2", RingIs(grown(machine, "n6", "n7")))
    effects = told(machine, "c1", ChangeRequest("c1.1", 2, AddNode("n8")))
    effects += told_by_all(machine, ("n1", "n2", "n3"), Promise(3, MINE, True, MINE, None, None))
    assert [to for to, _ in sent(effects, Prepare | Accept)] == ["n1", "n2", "n3", "n4", "n5"] * 2


def test_refusals_count_for_nothing_and_the_highest_of_them_sets_the_next_round() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    effects = told_by_all(machine, ("n2", "n3", "n4"), Promise(2, MINE, False, Ballot(7, "n5"), None, None))
    assert explained(effects, rules.OUTBID) == [{"peer": "n2", "proposer": "n5", "round": 7}]
    assert sent(effects, Accept) == []
    promised(machine, "n1", "n2", "n3")
    for name, number in (("n2", 8), ("n3", 9), ("n4", 3)):
        told(machine, name, Accepted(2, MINE, False, Ballot(number, "n5")))
    assert machine.state.ring.epoch == 1
    assert sent(fired(machine, "proposal"), Prepare)[0][1] == Prepare(2, Ballot(10, "n1"))


def test_acceptances_count_only_in_phase_2() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    assert told_by_all(machine, ("n2", "n3", "n4"), Accepted(2, MINE, True, MINE)) == []


def test_votes_without_a_proposal_change_nothing() -> None:
    assert promised(booted(), "n2") == told(booted(), "n2", Accepted(2, MINE, True, MINE)) == []


def test_of_several_accepted_rings_the_one_with_the_highest_ballot_is_proposed_phase_2a() -> None:
    machine = booted()
    told(machine, "c1", ADD)
    for name, ballot in (("n2", Ballot(1, "n4")), ("n3", Ballot(2, "n3")), ("n4", Ballot(2, "n2"))):
        ring = grown(machine, "n7", proposer=ballot.proposer)
        effects = promised(machine, name, accepted_ballot=ballot, accepted=ring)
    assert {accept for _, accept in sent(effects, Accept)} == {Accept(MINE, grown(machine, "n7", proposer="n3"))}
    assert explained(effects, rules.ADOPTED) == [{"proposer": "n3"}]


def test_a_promise_reports_and_keeps_what_was_accepted_phase_1b() -> None:
    machine = booted("n3")
    ring = grown(machine, "n6")
    told(machine, "n1", Accept(MINE, ring))
    effects = told(machine, "n2", Prepare(2, THEIRS))
    assert saves(effects) == {"acceptor": Acceptor(2, THEIRS, MINE, ring)}
    assert sent(effects, Promise) == [("n2", Promise(2, THEIRS, True, THEIRS, MINE, ring))]


def test_a_proposer_outbids_its_own_promise_and_keeps_what_it_has_accepted() -> None:
    machine = booted()
    ring = grown(machine, "n7")
    told(machine, "n2", Accept(THEIRS, ring))
    effects = told(machine, "c1", ADD)
    assert saves(effects) == {"acceptor": Acceptor(2, Ballot(3, "n1"), THEIRS, ring)}
    assert timers(effects) == {"proposal": (200_000, 600_000)}


def test_the_promised_ballot_is_granted_again_without_a_write_and_is_accepted() -> None:
    machine = booted("n3")
    first = told(machine, "n1", Prepare(2, MINE))
    assert told(machine, "n1", Prepare(2, MINE)) == first[1:]
    [(_, answer)] = sent(told(machine, "n1", Accept(MINE, grown(machine, "n6"))), Accepted)
    assert answer.granted


def test_a_refused_ring_is_not_saved() -> None:
    machine = booted("n3")
    told(machine, "n2", Prepare(2, THEIRS))
    assert saves(told(machine, "n1", Accept(Ballot(2, "n1"), grown(machine, "n6")))) == {}


@pytest.mark.parametrize(("epoch", "kind"), [(1, RingIs), (3, WhichRing)])
def test_there_is_no_vote_on_any_epoch_but_the_next(epoch: int, kind: type) -> None:
    machine = booted("n3")
    for message in (Prepare(epoch, MINE), Accept(MINE, Ring(epoch, machine.state.ring.members))):
        [effect] = told(machine, "n1", message)
        assert (effect.target, type(effect.message)) == ("n1", kind)


def test_votes_on_an_earlier_epoch_do_not_bind() -> None:
    machine = booted("n3")
    ring = grown(machine, "n6")
    told(machine, "n2", Accept(THEIRS, ring))
    told(machine, "n2", RingIs(ring))
    assert sent(told(machine, "n1", Prepare(3, MINE)), Promise) == [("n1", Promise(3, MINE, True, MINE, None, None))]
