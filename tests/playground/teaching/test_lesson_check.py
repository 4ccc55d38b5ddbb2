"""`learn --check` finds each kind of untruth that is planted in a lesson."""

from __future__ import annotations

import re

import pytest
from helpers.lesson_texts import AIM, ASK, COUNTER, ELECT, lesson
from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.teaching.lessons.check import prove


def test_a_true_lesson_passes() -> None:
    proof = prove(lesson(ELECT + "```claim\nleader(raft)\n```\n" + ASK + COUNTER + AIM))
    assert (proof.flaws, proof.seeds) == ([], [3, 4, 5, 6, 7])
    assert proof.seen == ["Will n1 be up? -> no", "Stop n2. -> reached", "if n2 is killed -> yes"]


def test_a_misconception_needs_no_counter_and_the_report_says_what_happened() -> None:
    proof = prove(lesson(ASK), seeds=1)
    assert proof.ok
    assert '"yes" is true in no run; what happened is "no"' in proof.report()


def test_the_condition_that_is_suggested_for_otherwise_makes_the_question_true() -> None:
    question = "```predict\nStored?\n- yes {value(x) == 1}\n- no {otherwise}\n```\n"
    body = f"{ELECT}{question}```run\nkill all\nput x 1\nwait 5s\n```\n"
    (flaw,) = prove(lesson(body), seeds=1).flaws
    suggested = flaw.sentence.partition("such as ")[2]
    assert prove(lesson(body.replace("{otherwise}", suggested)), seeds=1).ok


BROKERS = '[cluster]\nnodes = 3\nservices = ["broker"]\n'
TOPIC = "```setup\nwait 1s\ntopic create t --partitions 1 --replicas 3\nwait 1s\n```\nLook.\n"


def test_a_question_without_a_true_option_gets_the_values_the_pending_request_and_a_wait_that_works() -> None:
    question = "```predict\nStored?\n- yes {value(x) == 1}\n- no {answer() == unknown or answer() == failed}\n```\n"
    body = f"{ELECT}{question}```run\nkill all\nput x 1\nwait 1ms\n```\n"
    proof = prove(lesson(body))
    (flaw,) = proof.flaws
    request, wait = re.findall("`(.+?)`", flaw.sentence)
    assert "put x 1" in request
    assert "value(x) is " in flaw.sentence
    assert "answer() is " in flaw.sentence
    assert '"nothing"' not in proof.report()
    assert prove(lesson(body.replace("wait 1ms", wait)), seeds=1).ok


def test_a_question_without_a_true_option_gets_a_condition_that_is_true() -> None:
    question = "```predict\nStored?\n- yes {value(x) == 1}\n- no {answer() == 7}\n```\n"
    body = f"{ELECT}{question}```run\nkill all\nput x 1\nwait 5s\n```\n"
    (flaw,) = prove(lesson(body), seeds=1).flaws
    (suggested,) = re.findall(r"\{.+\}", flaw.sentence)
    assert prove(lesson(body.replace("{answer() == 7}", suggested)), seeds=1).ok


@pytest.mark.slow
def test_nodes_that_are_compared_with_a_number_get_one_flaw_with_a_term_that_counts_them() -> None:
    body = f"{TOPIC}```claim\nisr(t/0) == 3\n```\n"
    (flaw,) = prove(lesson(body, BROKERS)).flaws
    (suggested,) = re.findall('"(.+)"', flaw.sentence)
    assert "isr(t/0) is n" in flaw.sentence
    assert prove(lesson(body.replace("isr(t/0)", suggested), BROKERS), seeds=1).ok


def test_a_role_that_only_a_partition_has_gets_the_selector_that_works() -> None:
    body = f"{TOPIC}```run\nkill follower\n```\n"
    with pytest.raises(BadInput, match=r"did you mean partition-follower\(TOPIC/N\)"):
        lesson(body, BROKERS)
    assert prove(lesson(body.replace("follower", "partition-follower(t/0)"), BROKERS), seeds=1).ok


UNCHANGED = ASK.replace("kill n1", "kill n4")


def test_a_question_whose_answer_never_changes_gets_advice_and_fails_only_in_a_built_in_lesson() -> None:
    proof = prove(lesson(UNCHANGED), seeds=1)
    assert (proof.ok, len(proof.advice)) == (True, 1)
    assert not prove(replace(lesson(UNCHANGED), is_trusted=True), seeds=1).ok


@pytest.mark.parametrize("later", ["kill follower", "get x", "```\nNext.\n```run\nheal"])
def test_a_request_that_a_script_would_wait_for_gets_advice_with_a_wait_that_works(later: str) -> None:
    body = f"{ELECT}```run\nput x 1\n{later}\nwait 1s\n```\nSo.\n"
    proof = prove(lesson(body), seeds=2)
    (advice,) = proof.advice
    _, request, wait = re.findall("`(.+?)`", advice.sentence)
    assert proof.ok
    assert "put x 1" in request
    assert not prove(lesson(body.replace("put x 1", f"put x 1\n{wait}")), seeds=1).advice


def test_a_request_may_stay_pending_after_a_wait_for_a_condition() -> None:
    steps = "put x 1\nwait until up(n1) within 1s\nkill follower\nwait 1s"
    assert not prove(lesson(f"{ELECT}```run\n{steps}\n```\nSo.\n"), seeds=1).advice


def test_requests_for_different_keys_may_overlap() -> None:
    assert not prove(lesson(f"{ELECT}```run\nput x 1\nput y 2\nwait 1s\nheal\n```\nSo.\n"), seeds=1).advice


PLANTS = {
    "an untrue claim": (ELECT + "```claim\nup(n1) and not up(n2)\n```\n", "line 11: up(n1) and not up(n2): n2 is up"),
    "an expectation that is not met": ("```run\nkill n1\nexpect up(n1)\n```\nSo.\n", "line 9: expect up(n1)"),
    "a wait that is in vain": ("```run\nwait until not up(n1) within 1s\n```\nSo.\n", "line 8"),
    "a command that cannot be carried out": ("```run\nkill leader(raft)\n```\nSo.\n", "currently has no leader"),
    "a question with two right answers": (ASK.replace("{up(n1)}", "{up(n3)}"), "2 right"),
    "a question without a right answer": (ASK.replace("not up(n1)", "not up(n2)"), "0 right"),
    "a setup that fails": ("```setup\nexpect not up(n1)\n```\nSo.\n", "line 8: expect not up(n1)"),
    "a later setup that fails": (ELECT + "```setup\nexpect not up(n1)\n```\nSo.\n", "line 11: expect not up(n1)"),
    "a counter-run that changes nothing": (ASK + COUNTER.replace("n2", "n1"), '"yes" is true in no run'),
    "an answer that only otherwise gives": (UNCHANGED.replace("{up(n1)}", "{otherwise}"), "the same answer before"),
    "an answer that comes too early": (ELECT + UNCHANGED.replace("wait 10ms", "put x 1"), "is still pending"),
    "a constant": (ASK.replace("{up(n1)}", "{up(n1) and 1 == 2}"), '"1 == 2" is a constant'),
    "a tautology": ("```claim\nup(n1) or not up(n1)\n```\n", "is a constant"),
    "a solution that misses its goal": (AIM.replace("kill n2", "kill n4"), "does not reach it: n2 is up"),
    "a solution over the budget": (AIM.replace("hint First.", "faults 0"), "breaks its rules"),
    "a goal that is reached already": (AIM.replace("not up(n2)", "up(n1)"), "already reached at the start"),
    "a node to show that is not there": ("```show\nnode leader(raft)\n```\n", "is not there"),
    "a moment to show that is to come": ("```show\nmoment 1s\n```\n", "is not in the past"),
}


@pytest.mark.parametrize("plant", PLANTS)
def test_the_checker_finds(plant: str) -> None:
    body, told = PLANTS[plant]
    proof = prove(lesson(body), seeds=1)
    assert not proof.ok
    assert told in proof.report()


@pytest.mark.parametrize("text", ["null", "", "1.5", "two", "²"])
def test_a_number_that_is_none_is_refused_with_its_line(text: str) -> None:
    for body in (AIM.replace("hint First.", f"faults {text}"), ASK + COUNTER.replace("kill n2", f"seed {text}")):
        with pytest.raises(BadInput, match=f'line \\d+.*expected an integer, not "{text}"'):
            lesson(body)


def test_what_is_true_by_luck_fails_under_another_seed() -> None:
    claims = (lesson(f"{ELECT}```claim\nleader(raft) == n{number}\n```\n") for number in range(1, 6))
    lucky = next(each for each in claims if prove(each, seeds=1).ok)
    assert {seed for flaw in prove(lucky).flaws for seed in flaw.seeds} & {4, 5, 6, 7}


def test_a_hunt_must_need_its_bug() -> None:
    hunt = lesson(AIM.replace("and up(n3)", "or broken(election-safety)"), 'plant = "vote-not-saved"\n')
    assert "without the bug too" in prove(hunt, seeds=1).report()
