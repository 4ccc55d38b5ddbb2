"""A breakpoint pauses at the very instant, once, and changes no history."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest

from playground.cluster.session import replay
from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.scripts.files.scenario import load
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run, scenario_run


@pytest.fixture
def run() -> Iterator[LiveRun]:
    with closing(new_cluster_run(Spec(), 7, Pace(1.0))) as made:
        yield made


def hit_within(run: LiveRun, seconds: float) -> str:
    """Run as one long frame does."""
    run.paused, run.hit = False, ""
    run.advance(seconds)
    while not run.work(1.0):
        pass
    return run.hit


def test_a_condition_pauses_at_the_instant_at_which_it_becomes_true(run: LiveRun) -> None:
    run.breakpoints.add("when leader(raft)", run.session, 0)
    assert hit_within(run, 2) == f"breakpoint 1: leader(raft) is {run.session.leader('raft')}"
    assert run.paused
    assert replay(run.session.recording(), run.now - 1).leader("raft") is None
    assert hit_within(run, 1) == ""
    assert replay(run.session.recording()).world.turns == run.session.world.turns


def test_a_leader_has_changed_when_the_next_one_is_there(run: LiveRun) -> None:
    run.run_to(1_000_000)
    run.breakpoints.add("when leader(raft) changes", run.session, 0)
    [old] = run.do("kill leader(raft)").nodes
    assert hit_within(run, 2).endswith(f"changes from {old.name} to {run.session.leader('raft')}")
    assert run.now == run.session.timelines["raft"].leaderships[-1].since


def test_neither_a_jump_nor_a_deleted_breakpoint_pauses(run: LiveRun) -> None:
    run.breakpoints.add("when term(raft) changes", run.session, 0)
    run.run_to(1_000_000)
    assert (run.now, hit_within(run, 0.2)) == (1_000_000, "")
    run.breakpoints.delete("1")
    run.do("kill leader(raft)")
    assert hit_within(run, 1) == ""


def test_a_violation_pauses_at_its_instant() -> None:
    scenario = load("raft-figure-8-counting-any-term")
    with closing(scenario_run(scenario, scenario.seed, Pace(1.0))) as run:
        run.breakpoints.add("on violation", run.session, 0)
        assert hit_within(run, 60) == "breakpoint 1: an invariant is violated"
        assert run.now == run.recorder.watchers[0].violations[0].at


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("when", "break when CONDITION"),
        ("when up(n9)", "n9"),
        ("when leader(rafd) changes", 'did you mean "raft"'),
        ("when role(n1) == Leader", 'did you mean "leader"'),
    ],
)
def test_a_wrong_breakpoint_is_a_sentence(run: LiveRun, text: str, sentence: str) -> None:
    with pytest.raises(BadInput, match=sentence):
        run.breakpoints.add(text, run.session, 0)
    assert run.breakpoints.all == {}
