"""A condition that no state of the cluster can change fails its step, with a suggestion."""

from __future__ import annotations

import pytest

from playground.cluster.session import Session
from playground.config.variation import varied
from playground.language import parse_condition
from playground.language.table import language
from playground.runner.run import Run
from playground.scripts.conditions.impossible import explain_impossible
from playground.scripts.files.scenario import read_scenario


def scenario(steps: str = "wait 1ms", services: str = '["raft", "ring", "broker", "keeper", "synod"]'):
    return read_scenario(f"title = 't'\nsteps = '''\n{steps}\n'''\n[cluster]\nservices = {services}\n", "t", "t")


@pytest.fixture(scope="module")
def session() -> Session:
    return Session(scenario().spec, 1)


@pytest.mark.parametrize(
    ("condition", "advice"),
    [
        ("role(n1) != Leader", 'did you mean "leader"?'),
        ('not (up(n1) and "leeder" == role(n1))', 'did you mean "leader"?'),
        ("role(n1, keeper) != leader", 'did you mean "leading"?'),
        ("role(n1, raft) != primary", "possible values: leader, follower, candidate, pre_candidate"),
        ("leader(raft) != n9", "possible values: n1, n2"),
        ("leader(raft) != 1", "possible values: n1, n2"),
        ("owner(x) != N1", 'did you mean "n1"?'),
        ("owner(x) != leader", 'did you mean "leader(raft)"?'),
        ("count(leader(raft)) != one", "did you mean 1?"),
        ('term(raft) != "3"', "did you mean 3?"),
        ("up(n1) != False", "did you mean false?"),
        ("up(n1) != 0", "did you mean false?"),
        ("group-state(g) != stable", 'did you mean "Stable"?'),
        ("session(c1) != expird", 'did you mean "expired"?'),
        ("answer() != faild", 'did you mean "failed"?'),
        ("not (leader(raft) > 1)", '">" compares numbers, but leader(raft) is a node'),
        ("term(raft) != leader(raft)", "term(raft) is a number, but leader(raft) is a node"),
        ("not (term(raft) + up(n1) == 1)", "a sum needs numbers"),
        ("not (count(leader) == 2)", 'did you mean "leader(raft)"?'),
        ("leader", 'always true; did you mean "leader(raft)"?'),
        ("leader != n1", 'did you mean "leader(raft)"?'),
        ("count(leader(raft))", "true even for 0"),
    ],
)
def test_a_value_that_cannot_occur_is_named_with_a_suggestion(condition: str, advice: str, session: Session) -> None:
    assert advice in explain_impossible(parse_condition(condition), session)


@pytest.mark.parametrize(
    "condition", ["value(x) != Leader", "value(x) > 3", "answer() == red", "role(n1) != looking", "old != n1"]
)
def test_a_value_that_can_occur_is_left_alone(condition: str, session: Session) -> None:
    assert explain_impossible(parse_condition(condition), session, ("old",)) == ""


def test_no_example_of_a_question_is_a_mistake() -> None:
    session = Session(varied(scenario().spec, ["capacity=100"]), 1)
    assert [
        each.name for each in language().questions if explain_impossible(parse_condition(each.example), session)
    ] == []


def failed_lines(steps: str) -> list[int]:
    run = Run(scenario(steps, '["raft", "ring"]')).play()
    return [each.line - 2 for each in run.script.claims if not each.held]


def test_every_kind_of_step_fails_and_the_run_goes_on() -> None:
    typo = "role(n1) != Leader"
    steps = f"expect {typo}\nexpect {typo} for 1ms\nwait until {typo} within 1s\nsometimes {typo}\nexpect up(n1)"
    assert failed_lines(steps) == [1, 2, 3, 4]


def test_a_node_that_a_later_step_adds_can_occur() -> None:
    assert failed_lines("expect owner(x) != n6\nadd node n6") == []


def test_two_questions_about_nodes_are_compared_by_their_nodes() -> None:
    steps = "wait until leader(raft) within 2s\nexpect leader(raft) == leader(raft)\nexpect owner(x) != owner(x)"
    assert failed_lines(steps + "\nexpect leader(raft) != follower(raft)") == [3]
