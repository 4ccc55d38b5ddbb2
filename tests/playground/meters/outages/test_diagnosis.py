"""What a look at the servers shows, and the words for it."""

import pytest
from helpers.measured import MS, diagnosis

from nodes.faults import Cut, Kill, Lose, Slow, SlowDisk, SlowNode
from playground.health.cause_words import in_words
from playground.health.causes import Cause, Missing, Reason, common_cause
from playground.health.state import WHOLE
from playground.record.measured.diagnosis import MOST_DIAGNOSES, Diagnoses, Diagnosis

ISOLATED = tuple(Cut("c1", server) for server in ("n1", "n2", "n3"))


def test_a_plug_in_gives_its_own_clauses_for_the_reads_and_the_writes_of_a_shard():
    look = diagnosis(writes={"a": "too few {replicas}", "b": "no leader"}, reads={"b": "nobody"})
    causes = [in_words(look.of_servers(*part)) for part in (("a", False), ("b", True), ("a", True))]
    assert causes == ["too few {replicas}", "nobody", ""]


def test_the_cause_of_the_whole_service_comes_before_that_of_a_shard():
    look = diagnosis(writes={"a": "no leader", WHOLE: "no controller"})
    assert in_words(look.of_servers("a", False)) == "no controller"


@pytest.mark.parametrize(
    ("faults", "leader", "reason"),
    [
        (ISOLATED, "", Reason.CLIENT_CUT_OFF),
        ((Kill("n3"), *ISOLATED[:2]), "", Reason.CLIENT_CUT_OFF),
        ((Cut("n3", "n1"), Cut("n3", "n2"), *ISOLATED[:2]), "", Reason.CLIENT_CUT_OFF),
        ((Cut("c1", "n2"),), "n2", Reason.LEADER_OUT_OF_REACH),
        ((Cut("n2", "c1"),), "n2", Reason.LEADER_OUT_OF_REACH),
        ((Cut("c1", "n2"),), "n1", None),
        ((Kill("c1"),), "n1", None),
    ],
)
def test_a_client_is_cut_off_only_from_servers_that_it_needs(faults, leader, reason):
    cause = diagnosis(*faults, leader=leader, is_sharded=False).of_clients(["c1"], WHOLE)
    assert (cause and cause.reason) is reason


@pytest.mark.parametrize("clients", [[], ["c1", "c2"], ["c2", "c1"]])
def test_a_cut_is_the_cause_only_if_all_unserved_clients_have_one(clients):
    assert diagnosis(*ISOLATED).of_clients(clients, WHOLE) is None


@pytest.mark.parametrize(
    "fault", [Lose("n1", "n2", 0.5), Slow("c1", "n1", MS), SlowDisk("n1", 50 * MS), SlowNode("n2", MS), Cut("n1", "n2")]
)
def test_a_fault_that_takes_no_server_out_of_the_count_changes_no_diagnosis(fault):
    assert diagnosis(fault) == diagnosis()


def test_each_diagnosis_holds_until_the_next_that_differs():
    first, second = diagnosis(down="a"), diagnosis()
    history = Diagnoses()
    assert [history.add(*each) for each in ((first, 10), (diagnosis(down="a"), 20), (second, 30))] == [1, 0, 1]
    assert list(history.between(5, 40)) == [
        (range(5, 10), Diagnosis()),
        (range(10, 30), first),
        (range(30, 40), second),
    ]


def test_a_time_whose_diagnosis_is_forgotten_has_no_cause():
    history = Diagnoses()
    looks = diagnosis(down="a"), diagnosis(down="b")
    for at in range(MOST_DIAGNOSES + 1):
        history.add(looks[at % 2], at)
    assert list(history.between(0, 2)) == [(range(2), Diagnosis())]


def test_shards_with_one_reason_share_the_nodes_that_they_miss():
    n1, n2, n3 = (Missing(name, "down") for name in ("n1", "n2", "n3"))
    causes = [Cause(Reason.NO_REPLICA, (n3,)), Cause(Reason.NOT_FENCED, (n2,)), Cause(Reason.NOT_FENCED, (n1,))]
    assert common_cause(causes) == Cause(Reason.NOT_FENCED, (n1, n2))


@pytest.mark.parametrize("reason", Reason)
def test_each_reason_has_a_clause_that_ends_with_its_timeout(reason):
    assert in_words(Cause(reason, (Missing("n1", "down"),), timeout="t: 1 s")).endswith(" (t: 1 s)")
