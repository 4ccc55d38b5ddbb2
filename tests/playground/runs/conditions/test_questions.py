"""Each question declared by a system is answered in that system's package."""

from __future__ import annotations

from importlib import import_module

import msgspec
import pytest

from algorithms.raft.settings import RaftSettings
from playground.runs.conditions import history_questions
from playground.runs.conditions.evaluation import evaluate
from playground.runs.conditions.inquiry import ANSWERS, EXTREMES
from playground.session.language import QUESTIONS, parse_condition
from playground.session.language.table import OF_SYSTEMS
from playground.session.plugin.catalogue import forms
from playground.session.session import Session
from playground.session.spec import Spec, service_of


@pytest.mark.parametrize("package", [name for name, there in forms().items() if there.questions])
def test_a_package_answers_the_questions_of_its_forms_and_no_others(package: str) -> None:
    answers = import_module(f"playground.systems.{package}.language.questions").ANSWERS
    assert sorted(answers) == sorted(each.name for each in forms()[package].questions)


def test_the_other_questions_are_answered_for_any_cluster() -> None:
    general = {each.name for each in QUESTIONS if each not in OF_SYSTEMS}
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
