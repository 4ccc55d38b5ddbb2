"""The balancer's commands, questions and checks in a session."""

from __future__ import annotations

import pytest

from playground.cluster.session import Session
from playground.experiments.hunt import Method, hunt
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.runner.run import Run
from playground.scripts.conditions.inquiry import Inquiry
from playground.scripts.files.scenario import load, script_scenario
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.systems.balancer.checks.checker import BalancerChecker
from playground.systems.balancer.holders import _pool

SECOND = 1_000_000


def after(*commands: str) -> Session:
    session = Session(Spec(services=(service_of("balancer"),)), 1)
    for command in commands:
        session.do(command)
        session.run_until(session.world.now + SECOND)
    return session


@pytest.mark.parametrize(
    ("question", "subject", "expected"),
    [
        ("answer", "c1", "n3"),
        ("served", "n3", 2),
        ("served", "balancer", 3),
        ("queued", "balancer", 0),
        ("queued", "n2", None),
        ("healthy", "n2", False),
        ("healthy", "n3", True),
        ("healthy", "n4", False),
        ("retries", "balancer", 0),
        ("imbalance", "balancer", 133),
    ],
)
def test_questions_count_the_work_of_dead_workers_too(question: str, subject: str, expected: object) -> None:
    session = after("members n2 n3", "get x", "kill n2", "get x", "get x")
    assert Inquiry(session).answer(question, [subject]) == expected


def test_errors_are_the_requests_that_a_balancer_has_given_up() -> None:
    inquiry = Inquiry(after("members n2", "get x", "kill n2", "get x", "get x", "restart n1"))
    assert [inquiry.answer("errors", [subject]) for subject in ("n1", "balancer", "n2")] == [2, 2, 0]


@pytest.mark.parametrize(
    ("command", "words"),
    [("members n1", "at least one worker"), ("put x 1", "get, members"), ("get x --r 2", "no --n")],
)
def test_what_a_balancer_cannot_do_is_refused(command: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        after(command)


@pytest.mark.slow
def test_the_fault_schedule_catches_a_request_that_is_answered_twice() -> None:
    assert hunt(planted_bug("answered-request-forgotten"), Method(range(1, 6), "balancer-random-chaos")).checks == (
        "answered-once",
    )


def test_a_checker_that_starts_late_finds_nothing_wrong_with_what_it_missed() -> None:
    session = Session(load("balancer-scale-out").spec, 1)
    for step, command in enumerate(("duplicate n1 -- * 50%", "pause n1 n2"), 1):
        session.do(command)
        session.run_until(step * SECOND)
    checker = BalancerChecker(session.world, "balancer")
    session.world.add_observer(checker.observe)
    session.do("calm")
    session.run_until(3 * SECOND)
    assert checker.violations == ()


@pytest.mark.slow
@pytest.mark.parametrize("services", ['"balancer"', '"ring", "balancer"'])
def test_the_pool_follows_added_and_removed_nodes_whatever_else_runs(services: str) -> None:
    script = f"set services=[{services}]\nadd node\nwait 500ms\nremove node n3\nwait 500ms"
    world = Run(script_scenario(script, "test.chaos", "test.chaos")).play().session.world
    assert {"n3", "n6"}.intersection(_pool(world, "balancer")) == {"n6"}
