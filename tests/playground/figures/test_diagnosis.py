"""Why requests are not served, by one look at the servers and by many."""

import pytest
from helpers.measured import MS, diagnosis

from nodes.faults import Cut, FullDisk, Kill, Lose, Slow, SlowDisk, SlowNode
from playground.figures.diagnosis import Symptom, Symptoms, commonest
from playground.status.state import WHOLE

ISOLATED = tuple(Cut("c1", server) for server in ("n1", "n2", "n3"))
CUT_OFF = Symptom("c1 is cut off from every server", is_cut_off=True)

# ---------------------------------------------------------------- one look


def test_the_reads_and_the_writes_of_a_shard_are_down_apart():
    look = diagnosis(writes={"a": "too few replicas", "b": "no leader"}, reads={"b": "nobody", "c": "stale"})
    assert (look.down, look.shard_count) == (("a", "b", "c"), 5)
    assert look.of_shard("a", False, ["c1"]) == Symptom("too few replicas", is_down=True, shards=("a", "b"))
    assert look.of_shard("b", True, ["c1"]) == Symptom("nobody", is_down=True, shards=("b", "c"))
    assert look.of_shard("a", True, ["c1"]) == Symptom("")


def test_the_cause_of_the_whole_service_comes_before_that_of_a_shard_or_a_client():
    look = diagnosis(*ISOLATED, writes={"a": "no leader", WHOLE: "no controller"})
    assert look.of_shard("a", False, ["c1"]) == Symptom("no controller", is_down=True)


@pytest.mark.parametrize(
    ("faults", "down", "symptom"),
    [
        (ISOLATED, {"down": [WHOLE]}, Symptom("no quorum", is_down=True)),
        ((), {"writes": {WHOLE: "read-only"}}, Symptom("read-only")),
        ((), {"reads": {WHOLE: "no lease"}}, Symptom("no lease", is_down=True)),
        ((), {"writes": {"a": "one", "b": "two", "c": "two"}}, Symptom("two", shards=("a", "b", "c"))),
        (ISOLATED, {"down": "a"}, CUT_OFF),
        ((FullDisk("n1"),), {}, Symptom("n1 has a full disk")),
    ],
)
def test_why_a_client_gets_no_answer_at_all(faults, down, symptom):
    assert diagnosis(*faults, **down).of_service(["c1"]) == symptom


@pytest.mark.parametrize(
    ("fault", "leader", "is_sharded", "cause"),
    [
        (Cut("c1", "n2"), "n2", False, "c1 cannot reach n2, the leader"),
        (Cut("n2", "c1"), "n2", False, "c1 cannot hear n2, the leader"),
        (Cut("c1", "n2"), "n1", False, "c1 cannot reach n2"),
        (Cut("c1", "n2"), "n2", True, "c1 cannot reach n2"),
    ],
)
def test_the_leader_is_named_only_if_a_client_needs_it_and_is_cut_off_from_it(fault, leader, is_sharded, cause):
    look = diagnosis(fault, leader=leader, is_sharded=is_sharded)
    assert look.of_service(["c1"]) == Symptom(cause, is_cut_off=True)


def test_a_dead_server_or_a_dead_client_is_no_cut():
    assert diagnosis(Kill("n3"), *ISOLATED[:2]).of_service(["c1"]) == CUT_OFF
    assert diagnosis(Kill("c1")).of_service(["c1"]) == Symptom("")


@pytest.mark.parametrize("clients", [[], ["c1", "c2"], ["c2", "c1"]])
def test_a_cut_is_the_cause_only_if_all_unserved_clients_have_one(clients):
    assert diagnosis(*ISOLATED).of_service(clients) == Symptom("")


@pytest.mark.parametrize(
    ("faults", "symptom"),
    [
        ([Lose("n1", "n2", 0.5)], Symptom("the link between n1 and n2 is lossy", is_hindered=True)),
        ([Slow("n1", "n2", MS), Slow("c1", "n1", MS)], Symptom("n1's links are slow", is_hindered=True)),
        ([Slow("n1", "c2", MS), Slow("n2", "c1", MS)], Symptom("2 links are slow", is_hindered=True)),
        ([SlowDisk("n1", 50 * MS)], Symptom("n1 has a slow disk", is_hindered=True)),
        ([SlowNode("n2", 5 * MS), Kill("n3")], Symptom("n2 is slow and n3 is down", is_hindered=True)),
        ([FullDisk("n1"), SlowNode("n2", 5 * MS)], Symptom("n1 has a full disk and n2 is slow")),
        ([Kill("n3")], Symptom("n3 is down, and clients have yet to turn to another server", is_clients_turn=True)),
    ],
)
def test_each_fault_that_can_hold_up_a_request_is_named_with_its_place(faults, symptom):
    assert diagnosis(*faults).of_service(["c1"]) == symptom


def test_a_broken_link_is_named_if_nothing_else_is_wrong():
    assert diagnosis(Cut("n1", "n2")).of_service(["c1"]) == Symptom("n2 cannot hear n1")


def test_faults_differ_by_the_missing_servers_and_the_weak_links():
    looks = [diagnosis(*faults) for faults in ((), (Kill("n1"),), (Kill("n2"),), (Slow("n1", "n2", MS),))]
    assert len({each.faults for each in looks}) == 4
    assert diagnosis(Kill("c1")).faults == looks[0].faults


# ---------------------------------------------------------------- many looks


def seen(*symptoms):
    found = Symptoms()
    look = diagnosis()
    for each in symptoms:
        found.add(each, look, 0)
    return found


def down(shards, cause="no quorum"):
    return Symptom(cause, is_down=True, shards=tuple(shards))


def test_the_servers_are_to_blame_if_they_were_down_more_often_than_the_clients_were_cut_off():
    assert not seen().is_down
    assert not seen(down("a"), CUT_OFF).is_down
    blamed = seen(down("a"), *[Symptom("slow")] * 3)
    assert (blamed.is_down, blamed.main) == (True, down("a"))
    assert seen(down("a"), CUT_OFF, CUT_OFF).main == CUT_OFF


def test_the_main_symptom_has_the_commonest_cause_and_any_cause_beats_none():
    assert seen().main == seen(Symptom("")).main == Symptom("")
    rare = Symptom("x", shards=("a",))
    assert seen(*[Symptom("")] * 3, rare).main == rare
    assert seen(*[Symptom("y")] * 2, rare, *[Symptom("x")] * 2).main == Symptom("x")


@pytest.mark.parametrize(
    ("looks", "shards"),
    [
        (["ab", "ab", "ab", "a"], "ab"),
        (["ab", "ab", "a"], "a"),
        (["a", "a", "b", "c"], "a"),
        (["", "", "", "a"], ""),
        (["", "", "ab", "a"], "ab"),
    ],
)
def test_the_shards_are_those_that_were_down_in_three_of_four_looks(looks, shards):
    """A look without shards has found all of them down."""
    assert seen(*map(down, looks)).main.shards == tuple(shards)


@pytest.mark.parametrize(("later_faults", "earlier_cause"), [((Kill("n1"),), "first"), ((), "")])
def test_the_first_cause_is_told_too_if_a_further_fault_has_changed_it(later_faults, earlier_cause):
    found = seen(Symptom(""), Symptom("first"))
    for cause in ("first", "then", "then", "then"):
        found.add(Symptom(cause), diagnosis(*later_faults), 0)
    assert (found.main.cause, found.main.earlier_cause) == ("then", earlier_cause)
    assert [phase.cause for phase in found.main.phases] == (["first", "then"] if earlier_cause else [])


def test_the_commonest_text_is_the_first_of_several():
    assert [commonest("abb"), commonest("ba"), commonest("")] == ["b", "b", ""]
