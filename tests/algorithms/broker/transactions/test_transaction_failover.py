"""A transaction coordinator takes over from another (KIP-98)."""

from __future__ import annotations

import pickle

from helpers.broker.talk import SECOND, Talk, timers
from helpers.broker.transaction_talk import (
    APP,
    PAYMENTS,
    STATE,
    Coordinator,
    errors,
    given_ids,
    markers,
)

from algorithms.broker.errors import Error
from algorithms.broker.messages import AllocateProducerIdsResponse, InitProducerIdRequest
from algorithms.broker.view import TransactionView

# ---------------------------------------------------------------- a new coordinator


def test_a_new_coordinator_completes_what_was_decided() -> None:
    talk = Coordinator().begun()
    talk.end()
    talk.set_leader(STATE, "n2", 1)
    [asked] = markers(talk.set_leader(STATE, "n1", 2, isr=("n1",)))
    assert (asked.committed, asked.producer_epoch, asked.coordinator_epoch) == (True, 1, 2)
    talk.mark(asked)
    assert talk.status == (1_000, 1, "CompleteCommit")


def test_a_new_coordinator_knows_the_open_transactions() -> None:
    talk = Coordinator().begun()
    talk.set_leader(STATE, "n2", 1)
    talk.set_leader(STATE, "n1", 2, isr=("n1",))
    assert errors(talk.end()) == [Error.NONE]


def test_a_new_coordinator_serves_no_requests_before_its_log_is_committed() -> None:
    """A decision that only it has may be lost, so it must not send markers or responses yet."""
    talk = Coordinator(isr=("n1", "n2"))
    talk.init()
    talk.replicate()
    talk.add(PAYMENTS)
    talk.replicate()
    talk.end()
    talk.set_leader(STATE, "n2", 1)
    assert markers(talk.set_leader(STATE, "n1", 2, isr=("n1", "n2"))) == []
    assert errors(talk.end()) == [Error.COORDINATOR_LOAD_IN_PROGRESS]
    assert markers(talk.at(SECOND).fire("transaction markers")) == []
    assert len(markers(talk.replicate(epoch=2))) == 1
    assert given_ids(talk.end()) == [(1_000, 1)]


def test_a_deposed_coordinator_does_not_confirm_its_last_decision() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    talk.init()
    talk.replicate()
    talk.add(PAYMENTS)
    talk.replicate()
    talk.end()
    assert errors(talk.set_leader(STATE, "n2", 1)) == [Error.NOT_COORDINATOR]


def test_completing_a_transaction_is_retried_if_it_cannot_be_written() -> None:
    talk = Coordinator(isr=("n1", "n2"), min_isr=2)
    talk.init()
    talk.replicate()
    talk.add(PAYMENTS)
    talk.replicate()
    talk.end()
    [asked] = markers(talk.replicate())
    talk.set_leader(STATE, "n1", 0, isr=("n1",), partition_epoch=1)
    talk.mark(asked)
    assert talk.status[2] == "PrepareCommit"
    talk.set_leader(STATE, "n1", 0, isr=("n1", "n2"), partition_epoch=2)
    talk.at(SECOND).fire("transaction markers")
    talk.replicate()
    assert talk.status[2] == "CompleteCommit"
    assert talk.state.transactions.markers_out == {}


def test_the_view_has_every_transactional_id() -> None:
    talk = Coordinator().begun()
    assert talk.machine.view().transactions == (TransactionView(APP, 1_000, 0, "Ongoing", (PAYMENTS,)),)


def test_the_machine_can_be_pickled_in_the_middle_of_a_transaction() -> None:
    talk = Coordinator().begun()
    [asked] = markers(talk.end())
    talk.machine = pickle.loads(pickle.dumps(talk.machine))
    talk.state = talk.machine.state
    talk.mark(asked)
    assert talk.status == (1_000, 1, "CompleteCommit")


def test_a_coordinator_that_is_deposed_while_it_loads_requests_no_marker() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    for step in (talk.init, talk.begun):
        step()
        talk.replicate()
    talk.end()
    talk.set_leader(STATE, "n1", 1, isr=("n1", "n2"))
    assert markers(talk.set_leader(STATE, "n2", 2)) == []


def test_a_coordinator_looks_for_late_transactions_from_its_election_until_it_is_deposed() -> None:
    talk = Coordinator()
    assert timers(talk.fire("transaction check")) == {"transaction check": 1_000_000}
    talk.set_leader(STATE, "n2", 1)
    assert timers(talk.fire("transaction check")) == {}
    assert timers(talk.set_leader(STATE, "n1", 2))["transaction check"] == 1_000_000


def test_the_timer_for_markers_runs_as_long_as_some_are_missing() -> None:
    talk = Coordinator().begun()
    assert "transaction markers" in timers(talk.end())
    assert "transaction markers" in timers(talk.at(1).fire("transaction markers"))


def test_producers_that_wait_for_ids_are_told_when_the_controller_refuses_a_block() -> None:
    talk = Talk()
    talk.hear("c1", InitProducerIdRequest("c1.1", 1, "", 0))
    refusal = AllocateProducerIdsResponse("n1.1", max(talk.state.asked), Error.STALE_BROKER_EPOCH)
    assert errors(talk.hear("n2", refusal)) == [Error.COORDINATOR_NOT_AVAILABLE]
