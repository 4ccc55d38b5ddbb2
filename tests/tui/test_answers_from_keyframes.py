"""An answer that starts from a keyframe is that of the whole run, or says that the chain of causes starts before."""

from __future__ import annotations

from contextlib import closing
from random import Random

import pytest
from helpers.screen.started import only_forwards
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.debugger.time_travel import keyframes
from playground.debugger.time_travel.comparison import divergence
from playground.debugger.time_travel.journal import past_of
from playground.debugger.time_travel.keyframes import Keyframe, Keyframes
from playground.debugger.violations import checked, violation
from playground.debugger.why.graph import Graph
from playground.debugger.why.stretch import explained, graph_of
from playground.debugger.why.why import explain_subject, of_line, of_violation
from playground.experiments.compare.differences import CHECK
from playground.model.spec import Spec
from playground.scripts.files.scenario import load
from tui.live.keyframe_saver import LANDING, LONG_JUMP
from tui.live.pace import AUTOMATIC
from tui.live.runs import new_cluster_run, run_at_moment
from tui.screens import answers
from tui.screens.answers import Answers
from tui.screens.comparison import Pair

FAULTS = ("kill {}", "pause {}", "isolate {}", "mute {}", "slow {} -- * 80ms", "restart {}", "shut down {} --whole")
CUT = "The chain of causes starts before"


@pytest.fixture(autouse=True)
def every_run_is_long(monkeypatch):
    monkeypatch.setattr(keyframes, "FEW_TURNS", 0)


def play(run, seconds):
    """Keep a keyframe every half second, whatever the wall clock says."""
    only_forwards(run)
    for _ in range(round(2 * seconds)):
        run.run_to(run.now + SECOND // 2)
        assert run.save_keyframe()


def disturbed(spec, seed):
    rng = Random(seed)
    with closing(new_cluster_run(spec, seed, AUTOMATIC)) as run:
        play(run, 1)
        leader = run.session.timelines[spec.services[0].name].leader
        first, second = (rng.choice(FAULTS).format(node) for node in (leader or "n3", "n2"))
        for command in (first, "calm", second):
            run.do(command)
            play(run, 1.5)
    return run


def asked(run, service="raft"):
    return Answers(run.session.recording(), run.branches, service, past_of(run.session))


def explanation(answer):
    return answer[0].keywords["answer"]


def turns(answer):
    return [str(each) for each in answer.reasons if not each.aside and each.point.turn]


def faults(answer):
    return [str(each) for each in answer.reasons if not each.aside and not each.point.turn]


def assert_agrees(short, whole):
    assert short.heading.startswith(whole.heading)
    assert (short.heading == whole.heading) == (short.graph.start is None) == (short.further_back is None)
    if CUT in short.heading:
        assert turns(short) == turns(whole)[: len(turns(short))]
        return
    assert turns(short) == turns(whole)
    # Old state can lead to further faults. The heading says from when on state was traced.
    relies_on_old_state = any(each.point.at < short.graph.since and "relied" in each.text for each in whole.reasons)
    assert faults(short) == faults(whole) or relies_on_old_state


def alone(service):
    spec = showcase()
    services = tuple(each for each in spec.services if each.name == service)
    return replace(spec, services=services, workload=replace(spec.work(service), service=""), workloads=())


RUNS = cases(
    slow=[("raft", 7), ("ring", 1)], long=[(name, seed) for name in ("raft", "ring", "broker") for seed in (2, 3, 5, 9)]
)


@pytest.mark.parametrize(("service", "seed"), RUNS)
def test_an_event_has_the_chain_that_the_whole_run_gives_it(service, seed):
    run = disturbed(alone(service), seed)
    whole = Graph.of(run.session.recording())
    kinds = list({(each.rule, each.sort): each for each in run.log.lines if each.at > SECOND}.values())
    lines = Random(seed).sample(kinds, min(len(kinds), 8))
    found = [explanation(asked(run).event(line)) for line in lines]
    for line, short in zip(lines, found, strict=True):
        assert_agrees(short, of_line(whole, line))
    assert any(each.graph.start and CUT not in each.heading for each in found)


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 20)))
def test_a_role_and_a_node_have_the_chain_that_the_whole_run_gives_them(seed):
    run = disturbed(Spec(), seed)
    whole = Graph.of(run.session.recording())
    for node in run.session.spec.nodes:
        for subject in (node, f"role({node}, raft)"):
            assert_agrees(
                explanation(asked(run).why(subject)), explain_subject(whole.recording, subject, "raft", whole)
            )


@pytest.fixture
def after_a_kill():
    """Raft's leader was killed at 1 s, and three seconds have passed."""
    with closing(new_cluster_run(Spec(), 1, AUTOMATIC)) as run:
        play(run, 1)
        run.do("kill leader(raft)")
        play(run, 3)
        yield run


def test_an_old_role_is_traced_around_its_election_and_further_back_on_request(after_a_kill):
    with closing(run_at_moment(after_a_kill, after_a_kill.now - 1)) as run:
        subject = f"role({run.session.leader('raft')}, raft)"
    answer = explanation(asked(run).why(subject))
    elected = run.session.timelines["raft"].elected[-1].since
    assert (answer.graph.since, answer.graph.session.world.now) == (SECOND // 2, elected)
    whole = explain_subject(run.session.recording(), subject)
    assert list(map(str, answer.further_back().reasons)) == list(map(str, whole.reasons))


def test_a_turn_in_a_diagram_is_explained_by_what_came_before_the_diagram(after_a_kill):
    recording, kept = after_a_kill.session.recording(), after_a_kill.branches.keyframes
    graphs = graph_of(recording, kept, SECOND, 2 * SECOND).complete(), Graph.of(recording)
    timeouts = [next(each for each in graph.between(SECOND, 2 * SECOND) if each.notes) for graph in graphs]
    short, whole = (explained(graph, kept, point) for graph, point in zip(graphs, timeouts, strict=True))
    assert timeouts[0].cause is None
    assert faults(short) == faults(whole) != []


def test_a_fault_before_the_stretch_is_still_named(after_a_kill):
    kill = after_a_kill.session.interventions[0]
    answer = explanation(asked(after_a_kill).why(kill.text.split()[1]))
    assert answer.graph.since > kill.at
    assert [(each.point.at, each.text) for each in answer.reasons] == [(kill.at, kill.text)]


@pytest.mark.parametrize("fault", ["slow * -- * 80ms", "pause n1", "hold n3 -> n1"])
def test_every_arrival_of_a_stretch_has_its_sender_and_its_time_of_sending(fault):
    with closing(new_cluster_run(Spec(), 1, AUTOMATIC)) as run:
        for command in ("heal", fault, "calm"):
            run.do(command)
            play(run, 0.5)
    recording = run.session.recording()

    def arrivals(graph):
        flights = (each for each in graph.flights.values() if each.receiver and each.receiver.at >= SECOND)
        return [(each.at, each.number, each.sender.node, each.receiver.at) for each in flights]

    stretch = graph_of(recording, run.branches.keyframes, SECOND, run.now, "raft").complete()
    assert arrivals(stretch) == arrivals(Graph.of(recording))
    assert min(arrivals(stretch))[0] < stretch.since


def test_a_request_that_has_failed_hides_no_keyframe():
    session = Session(Spec(), 1)
    for command in ("get x on c1", "kill c1"):
        session.do(command)
    session.run_until(1_000)
    assert session.recording().interventions[0].reason
    assert Keyframe(session).is_part_of(session.recording().interventions)


def test_thinning_spares_the_newest_keyframes_and_those_before_the_last_command(monkeypatch):
    monkeypatch.setattr(Keyframe, "size", 1)
    monkeypatch.setattr(Keyframe, "size_before", lambda self, later: 1)
    session, kept = Session(Spec(), 1), Keyframes(budget=16)
    for at in range(1, 61):
        session.run_until(at)
        kept.add(Keyframe(session))
        if at == 41:
            session.do("kill n1")
    assert {40, 41, 58, 59, 60} <= {each.at for each in kept.kept}


def test_a_long_jump_leaves_a_keyframe_shortly_before_its_goal():
    with closing(new_cluster_run(Spec(), 1, AUTOMATIC)) as run:
        run.keyframe_saver.postpone(1e6)
        run.run_to(2 * LONG_JUMP)
    assert [each.at for each in run.branches.keyframes.kept] == [run.now - LANDING]


@pytest.mark.slow
def test_a_violation_has_the_chain_that_the_whole_run_gives_it(monkeypatch):
    monkeypatch.setattr(answers, "LOOK_BACK", 0)
    with closing(new_cluster_run(load("raft-deposed-leader-read").spec, 1, AUTOMATIC)) as run:
        play(run, 2)
        leader = run.session.leader("raft")
        for command in ("put x 1 on c2", f"partition {leader} c2 | rest", "put x 2 on c1", "get x on c2"):
            run.do(command)
            play(run, 1.5)
    recording = run.session.recording()
    short = explanation(asked(run).why("violation"))
    assert short.graph.start is not None
    assert_agrees(short, of_violation(Graph.of(recording), violation(checked(recording))))


@pytest.mark.parametrize(("service", "seed"), RUNS)
def test_two_branches_compare_as_their_whole_runs_do(service, seed):
    with closing(new_cluster_run(alone(service), seed, AUTOMATIC)) as first:
        play(first, 1.5)
        first.do(Random(seed).choice(FAULTS).format("n3"))
        play(first, 1.5)
        run = run_at_moment(first, 1_900_000)
    with closing(run):
        run.run_to(1_900_000)
        run.do("kill n1 n2")
        play(run, 1.5)
        run.update_branch()
    pair = asked(run).comparison("main", [service])[0].keywords["pair"]
    whole = Pair(*pair.sides, run.now, [service], checks_all=True)
    assert pair.live_checks
    assert pair.parting == divergence(*(side.recording for side in pair.sides), decimals=3)
    assert pair.rows == [row for row in whole.rows if not row[0].startswith(CHECK)] != []
    assert pair.same == whole.same
