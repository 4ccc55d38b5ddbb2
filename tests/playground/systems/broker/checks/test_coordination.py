"""Bugs of coordinators, consumers and transactional producers are found in short runs without random faults."""

from __future__ import annotations

import pytest
from helpers.broker.checked_brokers import CheckedBrokers
from helpers.catching import finding
from msgspec.structs import replace

from algorithms.broker.commands import BeginTransaction, CommitTransaction, ProduceRecord, Transact
from algorithms.machine import Ok
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import planted
from playground.systems.broker.workload import BrokerOperations, BrokerWorkload

pytestmark = pytest.mark.slow

CLUSTER = """
[cluster]
services = ["broker"]
nodes = 3
clients = 3
[cluster.broker]
initial_topics = ["orders"]
num_partitions = 2
offsets_topic_num_partitions = 1
transaction_topic_num_partitions = 1
group_initial_rebalance_delay = "0ms"
[cluster.broker.client]
isolation_level = "read_committed"
auto_commit_interval = "100ms"
c2 = { group_id = "g", subscribe = ["orders"], process_time = "2ms" }
c3 = { group_id = "processors", subscribe = ["orders"], transactional_id = "app", enable_auto_commit = false }
[workload]
kind = "closed"
think = "100ms"
clients = ["c1", "c3"]
transactors = ["c3"]
poll = true
aborted = 30
start = "700ms"
until = "3s"
"""


def scenario(steps: str = "wait 3s", workload: str = "") -> Scenario:
    """A producer, a plain consumer, and a client that consumes in transactions."""
    return read_scenario(f'title = "t"\nsteps = """{steps}"""\n{CLUSTER}{workload}\n[expect]\nsettle = "10s"', "t", "t")


def found(check: str, target: str, old: str, new: str, played: Scenario) -> str:
    bug = replace(planted_bug("late-marker-taken").mutation, target=f"algorithms.broker.{target}", old=old, new=new)
    with planted(bug):
        return finding(check, without_unused_meters(played))


BUGS = {
    "not a valid transition": ("transactions.markers:_complete", "== PREPARE_COMMIT", "!= PREPARE_COMMIT"),
    "without a marker in": ("transactions.markers:begin_markers", "now.partitions)", "now.partitions[1:])"),
    "commit markers for": ("transactions.markers:_request_markers", "== PREPARE_COMMIT", "!= ''"),
    "for the transaction timeout": ("transactions.coordinator:on_timer", "_check_later(state)", "pass"),
    "but it is not committed": (
        "transactions.markers:_write",
        "state.clock), then)",
        "state.clock)); markers_written(state, then, Error.NONE)",
    ),
    "no committed record of that transactional id": (
        "transactions.changes:change",
        "transaction.is_pending = True",
        "transaction.is_pending = True; answer_change(state, what, Error.NONE)",
    ),
    "their record is not committed": (
        "groups.offsets:commit",
        "offsets)), then, state.commit_deadline)",
        "offsets))); state.complete(then, Error.NONE)",
    ),
    "that assignment is not committed": ("groups.membership:sync", "group.state == STABLE", "True"),
    "but its log gives": ("groups.coordinator:_replay", "group.commit(committed, batch.base_offset)", "pass"),
    "an open transaction may change it": ("groups.offsets:fetch_offsets", "request.require_stable and", "False and"),
    "no timer for the next deadline": ("groups.coordinator:_set_timer", "first < state.groups.timer_at", "False"),
    "a later commit of that client, if a late copy": ("groups.offsets:commit", "_is_overtaken(group, request)", "0"),
    "is fenced, if a late copy": ("groups.offsets:commit_in_transaction", "> request.producer_epoch", "> 1_000"),
    "if their transaction aborted": ("groups.offsets:end_transaction", "if committed else ()", ""),
    "if the open transaction aborts": ("groups.coordinator:stored_in", 'batch.control == "COMMIT"', "True"),
    "previous incarnation arrives": (
        "client.session:Session.answered",
        "response.client_id != self.client_id",
        "False",
    ),
    "it is asked to commit now": (
        "client.commits:Commits._due",
        "commit(position.processed)",
        "commit(position.consumed)",
    ),
    "OffsetFetchRequest times out": ("client.consumer:Consumer.unanswered", "self._needs_offsets = True", "pass"),
    "is rejected with NOT_COORDINATOR": (
        "client.transactions:ProducerTransactions._later",
        "in PERHAPS_DECIDED",
        "is Error.REQUEST_TIMED_OUT",
    ),
    "without the offset of its input": (
        "client.transactions:ProducerTransactions._end",
        "if self._program is None else self._program.positions",
        "",
    ),
    "before the coordinator has added it": (
        "client.transactions:ProducerTransactions._end_step",
        "= GROUP if",
        "= OFFSETS if",
    ),
}


@pytest.mark.parametrize("sentence", BUGS)
def test_an_invariant_names_the_rule_that_a_planted_bug_breaks(sentence: str) -> None:
    assert sentence in found("lemmas", *BUGS[sentence], scenario())


def test_a_decided_transaction_must_have_a_timer_for_its_markers() -> None:
    bug = "transactions.markers:_set_timer", 'state.timer("transaction markers", RETRY)', "pass"
    steps = "wait 1500ms\ncut all -- all of WriteTxnMarkersRequest\nwait 1s"
    assert "no timer to request the markers" in found("lemmas", *bug, scenario(steps))


def test_a_retried_batch_must_keep_its_records() -> None:
    bug = "client.accumulator:Accumulator.add", " or last.tries or last.has_sequence", ""
    steps = "wait 1500ms\ncut all -> c2 of ProduceResponse\nproduce orders k a on c2\nwait 1015ms\n"
    steps += "produce orders k b on c2\nwait 200ms\nheal"
    assert "with different records" in found("lemmas", *bug, scenario(steps))


def test_a_batch_that_may_be_written_must_keep_its_sequence() -> None:
    bug = "client.sender:Sender._assign_sequence", "if not batch.has_sequence:", "if True:"
    steps = "wait 1500ms\ncut all -> c1 of ProduceResponse\nwait 1500ms\nheal"
    assert "gives a new sequence" in found("lemmas", *bug, scenario(steps))


def test_a_late_marker_is_tried_while_the_next_transaction_is_open() -> None:
    with planted(planted_bug("late-marker-taken").mutation):
        assert "with an old marker, if a late copy" in finding("lemmas", scenario())


def test_a_stepwise_transaction_takes_one_operation_for_each_step() -> None:
    operations, made = BrokerOperations(BrokerWorkload(stepwise=100, records=2)), []
    for _ in range(5):
        made.append(operations.operation("transact", "k", "v"))
        operations.learn(made[-1], Ok())
    record = ProduceRecord("orders", "k", "v")
    assert made == [BeginTransaction(), record, record, CommitTransaction(), BeginTransaction()]
    assert operations.last() == CommitTransaction()


def test_a_group_must_not_skip_the_input_of_an_aborted_transaction() -> None:
    bug = "client.delivery:Delivery.rewind", "if self.is_held:", "if False:"
    assert "never processed offset" in found("processed-once", *bug, scenario())


@pytest.mark.parametrize(("lost", "is_in_doubt"), [("ProduceResponse", False), ("EndTxnResponse", True)])
def test_the_input_of_a_crashed_transaction_counts_only_if_it_asked_to_commit(lost: str, is_in_doubt: bool) -> None:
    brokers = CheckedBrokers()
    brokers.do("group g add c4 orders", 1_000)
    brokers.session.world.ask("c4", "broker", Transact((ProduceRecord("orders", "k", "first"),), poll=True))
    brokers.do(1_000, "produce orders k input on c1", 200, f"cut all -> c4 of {lost}")
    brokers.session.world.ask("c4", "broker", Transact((ProduceRecord("orders", "k", "output"),), poll=True))
    brokers.do(200, "restart c4", 100)
    assert bool(brokers._checkers[0].collector.processing.undecided) is is_in_doubt


def test_two_transactions_must_not_commit_with_the_same_input() -> None:
    bug = "client.delivery:Delivery.to_commit", "position.to_commit(offset)", "position.to_commit(offset - 1)"
    assert "twice: two transactions of c3" in found("processed-once", *bug, scenario())


@pytest.mark.parametrize("workload", ["", "stepwise = 50"])
def test_correct_code_passes_when_the_coordinator_and_the_processor_restart(workload: str) -> None:
    running = Run(
        without_unused_meters(scenario("wait 2s\nrestart coordinator(g)\nrestart c3\nwait 3s", workload)), None
    )
    for _ in running.go_on():
        pass
    assert [each.detail for each in running.result().checks if each.held is False] == []
