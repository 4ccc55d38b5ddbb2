"""Questions about the run so far give what an observer from the start would have counted."""

from __future__ import annotations

import pytest
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import parse_condition
from playground.language.validity import checks_of, names_of
from playground.language.write import write_condition
from playground.model.spec import Spec
from playground.runner.run import Run
from playground.scripts.conditions.evaluation import evaluate
from playground.scripts.files.scenario import load


def holds(session: Session, text: str) -> bool:
    return evaluate(parse_condition(text), session)


def test_a_late_question_counts_from_the_beginning_and_a_fork_counts_for_itself() -> None:
    session = Session(Spec(), 1)
    session.run_until(1_000_000)
    session.do("isolate follower(raft)")
    assert holds(session, "faults() == 1")
    fork = session.fork()
    fork.do("heal")
    fork.do("kill follower(raft)")
    for each in (session, fork):
        each.run_until(2_000_000)
        assert holds(each, f"messages(raft) == {each.world.messages}")
    assert holds(session, "faults() == 1 and lost(cut) > 19 and lost(dead) == 0")
    assert holds(fork, "faults() == 2 and lost(dead) == 20")


def test_the_rate_forgets_after_a_second_and_the_latency_does_not() -> None:
    session = Session(Spec(), 1)
    session.run_until(1_000_000)
    session.do("put x 1")
    assert holds(session, "not latency(raft, p50)")
    session.run_until(1_500_000)
    assert holds(session, "rate(raft) == 1 and requests(c1) == 1")
    session.run_until(2_500_000)
    assert holds(session, "rate(raft) == 0 and latency(raft, p100) > 5ms and latency(raft, p0) < 20ms")


@pytest.mark.parametrize(
    "name", cases(slow=["broker-leader-crash", "ring-join", "keeper-leader-crash"], long=["broker-transaction"])
)
def test_no_check_is_broken_in_the_middle_of_a_sound_run(name: str) -> None:
    run, asked_at = Run(load(name)), 0
    for now in run.go_on():
        if now > asked_at + 300_000:
            asked_at = now
            assert [check for check in checks_of(run.scenario.spec) if run.is_broken(check)] == []


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        ("broken(linearisable)", "linearizable"),
        ("bytes(raft, AppendEntry)", "AppendEntries"),
        ("keys(n1, rft)", "raft"),
    ],
)
def test_a_wrong_name_is_refused_when_the_question_is_read(text: str, hint: str) -> None:
    with pytest.raises(BadInput, match=f'did you mean "{hint}"'):
        parse_condition(text, names=names_of(Spec()))


def test_amounts_keep_their_units() -> None:
    text = "latency(raft, p99) < 1.5s and bytes(raft) > 64kB and lost(full queue) == 0"
    assert write_condition(parse_condition(text)) == text
