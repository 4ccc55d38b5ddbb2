"""A power loss excuses a wrong or missing end of a transaction only if it took the decision of that transaction."""

import pytest
from helpers.scripted import broken, script_run, unexplained

from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.topics import TRANSACTIONS_TOPIC, TopicPartition
from algorithms.broker.transactions.transaction import TransactionState
from playground.checks.findings import Excuse
from playground.report.headline import headline
from playground.systems.broker.checks import final_read
from playground.systems.broker.checks.lost_decisions import lost_decision, lost_epoch, transactions_in
from playground.systems.broker.checks.power_losses import LostBatch, PowerLosses

LOG, OTHER = (TopicPartition("orders", 0), 1), (TopicPartition("orders", 1), 1)
BEFORE, AFTER = 1, 2
"""The epochs of leaders and coordinators around the power loss."""
EXCUSE = Excuse("weakness", "cause", ())


def batch(epoch, control="", producer=7):
    return RecordBatch(
        records=(KeyValue("k", "v"),),
        partition_leader_epoch=epoch,
        producer_id=producer,
        producer_epoch=3,
        is_transactional=True,
        control=control,
        coordinator_epoch=epoch,
    )


def lost_marker(control, log=LOG, producer=7):
    return LostBatch(log, batch(BEFORE, control, producer), AFTER, EXCUSE)


def lost_state(state, producer_epoch=3, log=LOG):
    value = TransactionState("app", 7, producer_epoch, state, 1, (log[0],))
    return LostBatch((TopicPartition(TRANSACTIONS_TOPIC, 0), 2), RecordBatch((KeyValue("app", value),)), AFTER, EXCUSE)


OLD, NEW = batch(BEFORE), batch(AFTER)
CASES = {
    "hangs without its marker": (lost_marker("COMMIT"), [OLD], True),
    "is aborted after its commit": (lost_marker("COMMIT"), [OLD, batch(AFTER, "ABORT")], True),
    "is committed after its abort": (lost_marker("ABORT"), [OLD, batch(AFTER, "COMMIT")], True),
    "ends the same way again": (lost_marker("COMMIT"), [OLD, batch(AFTER, "COMMIT")], False),
    "has kept its marker": (lost_marker("COMMIT"), [OLD, batch(BEFORE, "ABORT")], False),
    "began after the marker's loss": (lost_marker("COMMIT"), [NEW], False),
    "is of another producer": (lost_marker("COMMIT", producer=8), [OLD], False),
    "is in another log": (lost_marker("COMMIT", log=OTHER), [OLD], False),
    "is forgotten by its coordinator": (lost_state("Ongoing"), [OLD], True),
    "has lost its decision": (lost_state("PrepareCommit", 4), [OLD, batch(AFTER, "ABORT")], True),
    "came before the forgotten one": (lost_state("Ongoing", 4), [OLD], False),
    "came after the forgotten one": (lost_state("Ongoing"), [batch(AFTER, "ABORT"), NEW], False),
    "had ended when it was forgotten": (lost_state("Ongoing"), [OLD, batch(BEFORE, "ABORT")], False),
    "is forgotten in another log": (lost_state("Ongoing", log=OTHER), [OLD], False),
}


@pytest.mark.parametrize(("lost", "stored", "is_excused"), CASES.values(), ids=CASES)
def test_only_the_loss_of_its_own_decision_excuses_a_transaction(lost, stored, is_excused):
    losses = PowerLosses()
    losses.batches.append(lost)
    (transaction,) = transactions_in(stored)
    assert lost_decision(losses, LOG, transaction, transaction.batches[0]) == (EXCUSE if is_excused else None)


@pytest.mark.parametrize(("forgotten_epoch", "excuse"), [(3, EXCUSE), (4, None)])
def test_only_a_forgotten_epoch_excuses_a_batch_that_is_taken_for_a_retry(forgotten_epoch, excuse):
    losses = PowerLosses()
    losses.batches.append(lost_state("PrepareCommit", forgotten_epoch))
    assert lost_epoch(losses, NEW) == excuse


BLACKOUT = (
    'set services=["broker"]; set nodes=3; set broker.client.isolation_level=read_committed; '
    'set broker.client.app1.transactional_id=app; set workload.broker.transactors=["app1"]; '
    "at 2s power-loss all for 200ms; wait 1s"
)
THEN_IDLE = f"set workload.broker.until=2s; {BLACKOUT}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "seed", "check"),
    [(BLACKOUT, 5, "lost-write"), (THEN_IDLE, 3, "hanging-transaction")],
    ids=["aborted", "hanging"],
)
def test_a_lost_marker_does_harm_by_design_and_the_same_harm_fails_without_it(steps, seed, check, monkeypatch):
    result = script_run(steps, seed).play().result()
    assert unexplained(result) == []
    assert check in broken(result)
    assert ("are stuck" in headline(result)) == (check == "hanging-transaction")
    monkeypatch.setattr(final_read, "lost_decision", lambda *_: None)
    assert check in unexplained(script_run(steps, seed).play().result())


@pytest.mark.slow
def test_the_timeout_of_an_abandoned_transaction_is_awaited():
    result = script_run(THEN_IDLE).play().result()
    assert unexplained(result) == []
    assert result.virtual_time > 8_200_000  # The coordinator is back at 2.2 s, and then waits for 6 s.
