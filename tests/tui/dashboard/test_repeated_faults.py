"""The console, the story, the events, the timeline and Why agree on whether a command has changed anything."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched

from playground.debugger.why.graph import Graph
from playground.debugger.why.summary import fault_words
from playground.model.spec import Spec
from playground.narration.console import answer_to
from playground.scripts.hints.situation import Situation

FAULTS = (
    "cut n1 n2", "cut n1 -> n2 of AppendEntries", "isolate n1", "mute n1", "deafen n1", "partition n1", "kill n1",
    "lose n1 -> n2 5%", "disk n1 full", "disk n1 slow 9ms", "disk n1 lie", "drift n1 +5ppm", "slow-node n1 1ms",
    "pause n1", "stop raft on n1",
)  # fmt: skip
REPAIRS = (
    *(("slow n1 -- n2 5ms", each) for each in ("heal", "heal n1", "slow n1 -- n2 off")),
    *((f"disk n1 {each}", "disk n1 ok") for each in ("full", "fail", "unreadable")),
    ("limit n1 -> n2 9kB/s", "limit n1 -> n2 off"),
    ("hold n1 -> n2 of AppendEntries", "release n1 -> n2"),
    ("partition n1", "partition n1 | n2 | n3"),
)


@pytest.fixture
def run():
    with closing(Watched(Spec())) as watched:
        yield watched.run


def is_told(run, line):
    """The answers of all who may tell of it."""
    session = run.session
    run.run_to(run.now + 1)
    answer = answer_to(Situation(session, "raft", session.world.names, run.watched), line, run.do)
    return {
        not answer.is_void,
        any(each.at == run.now and not each.service for each in run.monitor.story),
        any(each.at == run.now and not each.service for each in run.log.lines),
        any(at == run.now and not service for at, _, service in run.log.marks),
        any(each.at == run.now for each in Graph.of(session.recording()).faults),
    }


@pytest.mark.parametrize(("first", "second"), [*((each, "calm") for each in FAULTS), *REPAIRS])
def test_a_command_is_told_only_the_first_time(run, first, second):
    assert is_told(run, first) == {True}
    assert first not in FAULTS or is_told(run, first) == {False}
    assert [is_told(run, second) for _ in range(2)] == [{True}, {False}]


@pytest.mark.parametrize("half", ["n1 -> n2", "n2 -> n1"])
def test_a_cut_that_was_half_there_is_told_whole(run, half):
    assert is_told(run, f"cut {half}") == is_told(run, "cut n1 n2") == {True}
    told = [each.text for each in run.monitor.story if not each.service][-1]
    assert told == fault_words(Graph.of(run.session.recording()).faults[-1], ()) == "Cut the link between n1 and n2."
