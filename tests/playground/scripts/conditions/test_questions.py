"""Each question declared by a system is answered in that system's package."""

from __future__ import annotations

from importlib import import_module

import msgspec
import pytest

from algorithms.raft.settings import RaftSettings
from playground.cluster.session import Session
from playground.language import QUESTIONS, parse_condition
from playground.language.table import BUILT_IN
from playground.model.catalogue import forms
from playground.model.spec import Spec, service_of
from playground.scripts.conditions import history_questions
from playground.scripts.conditions.evaluation import evaluate
from playground.scripts.conditions.inquiry import ANSWERS, EXTREMES


@pytest.mark.parametrize("package", [name for name, there in forms().items() if there.questions])
def test_a_package_answers_the_questions_of_its_forms_and_no_others(package: str) -> None:
    answers = import_module(f"playground.systems.{package}.language.questions").ANSWERS
    assert sorted(answers) == sorted(each.name for each in forms()[package].questions)


def test_the_other_questions_are_answered_for_any_cluster() -> None:
    general = {each.name for each in QUESTIONS if each not in BUILT_IN.of_systems}
    assert {*ANSWERS, *history_questions.ANSWERS, *EXTREMES, "count"} == general


def test_only_a_leader_that_heard_a_majority_lately_has_a_lease() -> None:
    raft = msgspec.structs.replace(service_of("raft"), settings=RaftSettings(reads="lease"))
    session = Session(Spec(services=(raft,)), 1)
    session.run_until(1_000_000)
    leader = session.leader("raft")
    assert [name for name in session.spec.nodes if evaluate(parse_condition(f"lease({name})"), session)] == [leader]
    session.do(f"isolate {leader}")
    session.run_until(1_400_000)
    assert not evaluate(parse_condition(f"lease({leader})"), session)


@pytest.mark.parametrize(
    ("fault", "peers"),
    [("kill c1", 4), ("pause n2", 3), ("cut n2 -> n1", 3), ("lose n1 -> n2 n3 100%", 2), ("pause n1", 0)],
)
def test_the_peers_of_a_node_are_the_servers_that_run_and_are_linked_to_it_both_ways(fault: str, peers: int) -> None:
    session = Session(Spec(services=(service_of("raft"),)), 1)
    session.do(fault)
    assert evaluate(parse_condition(f"peers(n1) == {peers}"), session)


def test_a_write_that_changed_nothing_or_got_no_answer_is_not_the_acknowledged_value() -> None:
    session = Session(Spec(services=(service_of("raft"),)), 1)
    for command in ("put x 1", "cas x 1 2", "cas x 1 3", "put y 4", "kill all", "put x 5"):
        session.do(command)
        session.run_until(session.world.now + 1_000_000)
    assert evaluate(parse_condition("acknowledged(x) == 2 and not acknowledged(z)"), session)
