""" "What if": the last fault, which of them suit it, and their answers."""

import re

import pytest
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, without_frames
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.figures.history import RequestHistory
from playground.figures.record import Outage
from playground.session.default_cluster import showcase, working
from playground.session.recording import Intervention
from playground.session.spec import Spec
from playground.session.variation import varied
from playground.status.backlog import Unread
from tui.dialogs.waiting import Waiting
from tui.filming.replay import Replay
from tui.live.answering import answer_to
from tui.live.contrast import differences, sentence
from tui.live.effects import Effect
from tui.live.last_fault import last_fault
from tui.live.what_if import WhatIf, concerned, suggestions
from tui.systems.questions import FaultKind, Question

TILES = ("ring", "raft", "broker")


@pytest.mark.parametrize(
    ("commands", "kind", "servers"),
    [
        ([], FaultKind.NONE, ""),
        (["raft: get x on app1"], FaultKind.NONE, ""),
        (["kill n3", "restart n3"], FaultKind.KILL, "n3"),
        (["kill n3", "restart n3", "kill n1"], FaultKind.KILL, "n1"),
        (["kill n3", "pause n1"], FaultKind.KILLS, "n1 n3"),
        (["kill n3", "partition n1 n2 app1 | n3 n4 n5 app2", "heal"], FaultKind.PARTITION, "n1 n2"),
        (["cut n4 -- n1 n2 n3 n5"], FaultKind.PARTITION, "n4"),
        (["cut n1 -> n2"], FaultKind.LINK, "n1 n2"),
        (["slow n1 -- n2 200ms"], FaultKind.LINK, "n1 n2"),
        (["ring: add node n6 on app1", "partition n1 n6 | n2 n3 n4 n5"], FaultKind.NODE, ""),
        (["broker: consume orders --group billing on c3"], FaultKind.CONSUMER, ""),
        (["kill app1"], FaultKind.OTHER, ""),
    ],
)
def test_the_last_fault_is_the_last_command_that_broke_or_moved_something(commands, kind, servers):
    fault = last_fault([Intervention(SECOND, each) for each in commands], Spec(clients=("app1", "app2")))
    assert (fault.kind, " ".join(fault.servers)) == (kind, servers)


def test_a_setting_of_one_service_concerns_no_other_and_the_size_concerns_all_tiles():
    usual = showcase()
    assert concerned(usual, varied(usual, ["raft.pre_vote=false"]), TILES) == ["raft"]
    assert concerned(usual, varied(usual, ["nodes=7"]), TILES) == list(TILES)


# ---------------------------------------------------------------- the sentence


def effect(outage=0, is_open=False, **figures):
    usual = Effect(0, RequestHistory(6 * SECOND), 100, 0, 0, 9 * MS, None, (), 0, 0, {})
    return replace(usual, outage=Outage(0, outage * MS, is_open) if outage else None, **figures)


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        (effect(200), effect(1200), "Requests stop for 1.2 s instead of 0.2 s."),
        (effect(200), effect(6000, is_open=True), "Requests stop for at least 6.0 s instead of 0.2 s."),
        (effect(900), effect(lost_writes=1), "1 acknowledged write is lost instead of none, but requests go on"),
        (effect(), effect(latency=4 * MS), "A typical request takes 4 ms instead of 9 ms."),
        (effect(unread=[Unread("g", "p0", 0, 800 * MS, False)]), effect(), "Records are read at once instead of lying"),
        (effect(210), effect(240), "No clear difference: in both runs, requests stop for 0.2 s."),
        (effect(), effect(slow=2), "No clear difference in 6 s: both runs serve every request."),
        (effect(6000, is_open=True), effect(3000, is_open=True), "No difference in 6 s: requests stop in both runs"),
        (effect(5000), effect(2000, is_open=True), "Too soon to tell"),
        (effect(served=2), effect(served=2), "Too little to tell"),
    ],
)
def test_the_sentence_claims_only_what_the_figures_show(old, new, words):
    assert sentence(old, new, differences(old, new)).startswith(words)


# ---------------------------------------------------------------- real runs


def after(service, *commands, at=SECOND):
    """One service of the default cluster, at the instant of these commands."""
    whole = showcase()
    own = tuple(each for each in whole.services if each.name == service)
    run = Replay(replace(whole, services=own, workload=replace(whole.work(service), service=""), workloads=()), 1)
    run.session.run_until(at)
    for command in commands:
        run.session.do(command)
    run.note_branch()
    return run


def asked(run, question):
    spec = varied(run.session.spec, question.settings)
    return answer_to(question, spec, run.session, run.branches, list(run.session.timelines))


def offered(run):
    fault = last_fault(run.session.interventions, run.session.spec)
    return suggestions(run, WhatIf(run.session.spec), fault, list(run.session.timelines))


@pytest.mark.parametrize(
    "story",
    cases(
        quick=["raft; kill leader"],
        slow=["raft"],
        long=[
            "raft; kill leader; kill follower", "raft; isolate leader", "raft; cut leader -- follower",
            "ring; kill n3", "ring; kill n3 n4", "ring; cut n1 -- n3", "ring; partition n1 n2 app2 | n3 n4 n5 app1",
            "broker", "broker; kill n3", "broker; kill n3 n4", "broker; isolate n3", "broker; slow n1 -- n3 200ms",
            "ring; add node n6", "broker; add consumer",
        ],
    ),
)  # fmt: skip
def test_each_question_that_is_offered_has_an_answer_that_differs(story):
    run = after(*story.split("; "))
    questions = offered(run)
    assert questions
    for question in questions:
        found = asked(run, question)
        assert found.differences, f"What if {question.words}? {found.sentence}"
    assert run.branches.names == ["main"]


def test_raft_offers_no_other_election_timeout_after_the_death_of_a_follower():
    assert offered(after("raft", "kill follower", at=400 * MS)) == []


@pytest.mark.slow
def test_an_outage_lasts_one_election_timeout_also_if_the_fault_had_to_wait_for_the_first_leader():
    settings = ("raft.election_timeout_shortest=2s", "raft.election_timeout_longest=2100ms")
    found = asked(after("raft", "kill leader"), Question("it were 2 s", settings))
    old, new = found.effects
    assert new.since > 2 * SECOND > old.since
    assert not new.outage.is_open
    assert 1_900 * MS < new.outage.length < 2_500 * MS
    assert old.outage.until - old.since < found.telling_moment < new.outage.until - new.since


@pytest.mark.slow
async def test_a_question_leads_to_its_answer_then_to_both_runs_and_then_into_the_new_one(monkeypatch):
    monkeypatch.setattr(Waiting, "after", 600.0)
    app = without_frames(newcomer(working(Spec(), rate=20)))
    async with app.run_test(size=(80, 24)) as pilot:
        await let_pass(app, pilot, 1_200 * MS)
        answer(app, "kill leader")
        await press(pilot, "W", "enter")
        stated = re.search(r"Requests stop for (\S+) s instead of (\S+) s\.", shown(app))
        assert float(stated[1]) >= 0.4 > float(stated[2])
        await press(pilot, "W", "m", "7", "enter")
        assert "What if nodes were set to 7?" in shown(app)
        await press(pilot, "W", "1", "enter")
        assert all(words in shown(app) for words in (stated[0], "was elected", "is down", " was killed."))
        await press(pilot, "enter")
        assert app.main.run.session.spec.services[0].settings.election_timeout_shortest == 500 * MS
        assert len(app.main.run.branches.all) == 2
