"""What the machine that carries a Raft server may ask of it: to log a record, to admit a learner, to hand over, and to
shut down (dissertation 3.10)."""

import pytest
from helpers.raft.server_talk import (
    THREE,
    acknowledge,
    answer_round,
    append_entries,
    fire,
    hear,
    leader,
    put,
    sends,
    server,
    settle,
    settled_leader,
)

from algorithms import kv
from algorithms.machine import Answer, Asked, Failed, Ok, SetTimer, Terminate
from algorithms.raft.messages import AdmitLearner, AppendEntries, Configuration, Entry, TimeoutNow
from algorithms.replicated.messages import Carried, ChangeConfiguration, ClientResponse, NoOp, TransferLeadership

RECORD = Carried(NoOp())


def ask(machine, command):
    return machine.handle(Asked(7, command), 0)


def results(effects):
    return [each.result for each in effects if isinstance(each, Answer)]


def test_a_record_is_answered_with_its_index_in_the_log():
    machine = settled_leader()
    assert results(ask(machine, RECORD)) == [Ok(2)]
    assert machine.state.log.entry(2) == Entry(1, RECORD)


@pytest.mark.parametrize("command", [RECORD, AdmitLearner("n4"), TransferLeadership(0, "n2")])
def test_a_follower_refuses_what_only_a_leader_can_do(command):
    (answer,) = ask(server(), command)
    assert isinstance(answer.result, Failed)


def test_a_leader_that_hands_over_logs_no_record():
    machine = settled_leader()
    assert sends(ask(machine, TransferLeadership(0, "n2"))) == [("n2", TimeoutNow(1))]
    assert [type(each) for each in results(ask(machine, RECORD))] == [Failed]
    assert machine.state.log.last_index == 1


def test_a_second_hand_over_waits_until_the_first_has_come_to_nothing():
    machine = settled_leader()
    ask(machine, TransferLeadership(0, "n2"))
    assert ask(machine, TransferLeadership(0, "n3")) == []
    fire(machine, "transfer")
    assert sends(ask(machine, TransferLeadership(0, "n3"))) == [("n3", TimeoutNow(1))]


@pytest.mark.parametrize("end", [lambda it: fire(it, "transfer"), lambda it: hear(it, "n2", append_entries(5))])
def test_no_client_is_told_how_a_hand_over_has_ended(end):
    machine = leader((1,))
    ask(machine, TransferLeadership(0, "n2"))
    assert sends(end(machine), ClientResponse) == []


def test_an_admitted_learner_gets_the_log_and_stays_a_learner():
    machine = settled_leader()
    assert "n4" in [target for target, _ in sends(ask(machine, AdmitLearner("n4")), AppendEntries)]
    settle(machine)
    assert machine.state.configuration == Configuration(THREE, learners=("n4",))


def test_an_admitted_learner_outlasts_changes_of_the_voters():
    machine = settled_leader()
    ask(machine, AdmitLearner("n9"))
    settle(machine)
    hear(machine, "c1", ChangeConfiguration(1, ("n1", "n4"), "admin"))
    acknowledge(machine, "n4")
    answer_round(machine, "n4")
    settle(machine)
    assert machine.state.configuration == Configuration(("n1", "n4"), learners=("n9",))


# ---------------------------------------------------------------- shutting down


@pytest.mark.parametrize("make", [server, lambda: leader(voters=("n1",))], ids=["follower", "only voter"])
def test_a_server_with_nothing_or_nobody_to_hand_over_to_shuts_down_at_once(make):
    assert results(ask(make(), Terminate())) == [Ok()]


def test_a_leader_shuts_down_when_another_leads():
    machine = settled_leader()
    effects = ask(machine, Terminate())
    assert (results(effects), sends(effects)) == ([], [("n3", TimeoutNow(1))])
    assert results(hear(machine, "n3", append_entries(2, leader_id="n3"))) == [Ok()]
    assert results(hear(machine, "n3", append_entries(2, leader_id="n3"))) == []


def test_a_leader_shuts_down_after_an_election_timeout_even_if_nobody_takes_over():
    machine = settled_leader()
    assert SetTimer("shut_down", 300_000, 300_000) in ask(machine, Terminate())
    assert results(fire(machine, "shut_down")) == [Ok()]


def test_the_successor_is_the_voter_with_the_most_of_the_log():
    machine = settled_leader()
    hear(machine, "c1", put("a"))
    acknowledge(machine, "n2")
    assert machine.state.successor() == "n2"


def test_a_voter_that_has_answered_the_latest_round_goes_before_one_with_a_longer_log():
    machine = settled_leader()
    hear(machine, "c1", put("a"))
    acknowledge(machine, "n3")
    fire(machine, "heartbeat")
    answer_round(machine, "n2")
    assert machine.state.successor() == "n2"


def test_a_learner_is_no_successor():
    machine = settled_leader()
    ask(machine, AdmitLearner("n4"))
    acknowledge(machine, "n4")
    assert machine.state.successor() in ("n2", "n3")


def test_a_leader_takes_no_command_for_the_store_from_its_own_node():
    assert [type(each) for each in results(ask(settled_leader(), kv.Get("x")))] == [Failed]
