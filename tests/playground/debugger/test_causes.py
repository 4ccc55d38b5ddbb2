"""The graph of a run, and what is read from it. Claims about causes are tried on the whole world."""

from __future__ import annotations

import json
import re
from functools import cache, partial
from random import Random
from xml.etree import ElementTree

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.machine import Received
from playground.cli.handlers.causes import blamed, explain
from playground.cluster.recording import Intervention, Recording
from playground.cluster.session import Session, replay
from playground.debugger.sharing.sharing import recorded
from playground.debugger.time_travel.keyframes import Keyframe
from playground.debugger.violations import checked, violation
from playground.debugger.why.chains import chain
from playground.debugger.why.diagram import SHIVIZ, Diagram, as_perfetto, as_shiviz, as_svg
from playground.debugger.why.evidence import decision, supporting_receipts
from playground.debugger.why.graph import Flight, Graph, Point, clocks
from playground.debugger.why.why import explain_subject
from playground.experiments.blame import blame
from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.scripts.files.scenario import load

CRASHES = [
    "raft-leader-crash",
    "paxos-leader-crash",
    "keeper-leader-crash",
    "broker-leader-crash",
    "ring-flapping-node",
]
SECOND = 1_000_000


@cache
def graph_of(name: str) -> Graph:
    """Without processor time, through which any two messages for one node would influence each other."""
    scenario = load(name)
    run = recorded(replace(scenario, spec=replace(scenario.spec, service_time=0)))
    return Graph.of(run.up_to(min(run.until, 3 * SECOND)))


def after(*commands: str) -> Recording:
    """Five Raft servers, led by n3, a second after these commands."""
    return Recording(Spec(), 1, tuple(Intervention(SECOND, each) for each in commands), 2 * SECOND)


@pytest.mark.parametrize("name", cases(slow=CRASHES[:2], long=CRASHES[2:]))
def test_every_message_and_timer_has_the_turn_that_made_it(name: str) -> None:
    graph = graph_of(name)
    receipts = [each for each in graph.points if each.turn and type(each.turn.event) is Received]
    resets = [each for each in receipts if not each.received]  # No turn sends these, but the end of a process does.
    assert all(each.cause in graph.faults for each in resets)
    assert list(graph.flights) == sorted(graph.flights)
    assert len(graph.flights) + len(resets) == graph.session.world.messages
    for each in graph.points:
        if each.received:
            assert (each.cause.node, each.received.message) == (each.turn.event.source, each.turn.event.message)
        if each.timer:
            assert each.timer in [getattr(effect, "name", "") for effect in each.cause.turn.effects]
    for each in Random(1).sample(graph.points, 15):
        assert {reason.point for reason in chain(graph, each) if reason.point.turn and not reason.aside} <= graph.past(
            each
        )


def test_a_graph_from_a_keyframe_is_the_end_of_the_whole_one() -> None:
    run = after("kill n3")
    late = Graph.of(run, Keyframe(replay(run, SECOND // 2)))
    assert list(map(str, late.between(SECOND, run.until))) == list(map(str, Graph.of(run).between(SECOND, run.until)))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "fate"),
    [
        ("kill n3", "n3 sent no further AppendEntries because it was down"),
        ("pause n3", "n3 sent no further AppendEntries because it was paused"),
        ("mute n3", "lost (the link is cut)"),
        ("partition n3 | n1 n2 n4 n5", "lost (the network is partitioned)"),
        ("lose n3 -> n1 n2 n4 n5 100%", "lost (lost in transit)"),
        ("slow n3 -> n1 n2 n4 n5 5s", "still in flight"),
    ],
)
def test_a_timeout_is_explained_by_what_became_of_the_heartbeats(command: str, fate: str) -> None:
    *_, absence, root = explain_subject(after(command, "cut c1 -> n1"), "term(n1)").reasons
    assert absence.text.endswith(fate)
    assert root.text == command


def test_an_election_names_the_votes_of_its_majority() -> None:
    reasons = explain_subject(after("kill n3"), "leader(raft)").reasons
    assert ["also depends on" in each.text for each in reasons[:4]] == [False, True, True, False]
    assert len({each.flights[0].sender.node for each in reasons[:3]}) == 3


def still_happens(graph: Graph, point: Point, withheld: Flight) -> bool:
    run = graph.recording.up_to(point.at)
    given = sorted(
        (*run.interventions, Intervention(withheld.at, f"drop #{withheld.number}")), key=lambda each: each.at
    )
    others = Graph.of(replace(run, interventions=tuple(given))).between(point.at, point.at)
    return decision(point.turn.effects) in [decision(each.turn.effects) for each in others if each.turn]


@pytest.mark.parametrize("count", cases(slow=[3], long=[8]))
@pytest.mark.parametrize(
    "name", ["raft-random-chaos", "paxos-random-chaos", "keeper-random-chaos", "ring-strict-chaos"]
)
def test_a_decision_needs_its_evidence_and_nothing_outside_its_past(name: str, count: int) -> None:
    graph = Graph.of(Recording(replace(load(name).spec, service_time=0), 1, (), SECOND + count * 70_000))
    rng, tried = Random(1), 0
    for point in rng.sample(graph.points, len(graph.points)):
        named = [each[0].received for each in supporting_receipts(point) if len(each) == 1]
        if not (named := [each for each in named if each.sender.node != each.target]):
            continue
        assert not still_happens(graph, point, named[0]), str(point)
        # Only a node's last turn: in a later one, the absence of the message could become a cause of its own.
        past, last = graph.past(point), {each.node: each for each in graph.points[: point.number]}
        outside = [each.received for each in last.values() if each not in past and each.received]
        outside = [each for each in outside if each.sender.node != each.target]
        assert not outside or still_happens(graph, point, outside[0]), str(point)
        if (tried := tried + 1) == count:
            break
    assert tried == count


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subject", "complaint"),
    [
        ("#999999", "message #999999 not found"),
        ("n9", 'unknown node "n9"'),
        ("n1.comit_index", "commit_index"),
        ("rol(n1)", "role"),
        ("role(n9)", "n9"),
        ("3", "does not refer to anything"),
        ("violation", "no check failed"),
    ],
)
def test_a_subject_that_does_not_exist_gets_a_sentence(subject: str, complaint: str) -> None:
    with pytest.raises(BadInput, match=complaint):
        explain(after(), subject, None)


def test_a_stale_read_leads_back_to_the_partition() -> None:
    texts = [each.text for each in explain(load("raft-deposed-leader-read"), "violation", None).reasons]
    assert "from its local state" in texts[1]
    assert texts[-1].startswith("partition")


# ---------------------------------------------------------------- diagrams


def test_vector_clocks_order_exactly_what_happened_before() -> None:
    graph = Graph.of(after().up_to(200_000))
    vectors = {point: vector for point, _, vector in clocks(graph.points)}
    for point, vector in vectors.items():
        assert graph.past(point) == {
            each for each, own in vectors.items() if own[each.node] <= vector.get(each.node, 0)
        }
        assert graph.future(point, SECOND) == {each for each in vectors if point in graph.past(each)}


def test_each_format_has_every_message_or_turn() -> None:
    diagram = Diagram(Graph.of(after("kill n3", 'put "<&" 1')), SECOND, 2 * SECOND)
    assert len(ElementTree.fromstring(as_svg(diagram)).findall("{*}g")) == len(diagram.flights)
    turns = sum(each.turn is not None for each in diagram.points)
    assert len(re.findall(SHIVIZ.replace("?<", "?P<"), as_shiviz(diagram))) == turns
    phases = [each["ph"] for each in json.loads(as_perfetto(diagram))["traceEvents"]]
    assert (phases.count("X"), phases.count("s")) == (turns, phases.count("f"))


def test_words_choose_nodes_kinds_and_keys() -> None:
    shown = partial(Diagram, Graph.of(after("put apple 1")), 0, 2 * SECOND)
    assert {(each.kind, each.target) for each in shown("n1,requestvote").flights} == {("RequestVote", "n1")}
    assert {each.kind for each in shown("apple -ClientRequest").flights} == {"AppendEntries"}


# ---------------------------------------------------------------- blame


def test_wilson_intervals_are_those_of_the_tables() -> None:
    assert blame.FailureRate(0, 0, 81, 263).interval == pytest.approx((0.2553, 0.3662), abs=1e-4)
    assert blame.FailureRate(0, 0, 0, 20).interval == pytest.approx((0, 0.1611), abs=1e-4)


def test_bisection_finds_a_step_among_many_turns() -> None:
    found = blame.odds(blame.Case(after(), 0, ""), range(50_000), False, 200, partial(map, lambda f: f.at >= 777))
    before, later = blame.jump(found)
    assert before.at < 777 <= later.at <= before.at + blame.FEW_TURNS


@pytest.mark.slow
def test_only_commands_that_the_violation_needs_are_causes() -> None:
    running = checked(load("raft-deposed-leader-read"))
    case = blame.Case(running.recording_before_settling, SECOND, violation(running).name)
    outcomes = zip(case.run.interventions, map(blame.still_fails, blame.without_each_command(case)), strict=True)
    found = [command.text for command, still_fails in outcomes if still_fails is False]
    assert found == ["partition n3 c2 | n1 n2 n4 n5", "raft: put x 2 on c1", "raft: get x on c2"]


@pytest.mark.parametrize(
    ("bug", "scenario", "root"),
    cases(
        slow=[("late-accept-taken", "paxos-late-accept", "slow n1")],
        long=[
            ("read-without-asking", "raft-deposed-leader-read-index", "partition"),
            ("old-term-committed", "raft-figure-8", "kill n1"),
            ("backups-not-awaited", "primary-backup-synchronous-crash", "cut n1"),
            ("uncommitted-end-kept", "keeper-minority-proposal-truncated", "(partition|cut|isolate)"),
        ],
    ),
)
def test_blame_finds_the_fault_that_brings_a_planted_bug_out(bug: str, scenario: str, root: str) -> None:
    # With these bugs, an invariant fails even without the fault.
    later = {
        "old-term-committed": "leader-completeness",
        "read-without-asking": "linearizable",
        "backups-not-awaited": "lost-write",
    }
    check = later.get(bug, "")
    odds, _, causes = "\n".join(blamed(load(scenario), check, bug, 96, 1)).partition("without one command at a time")
    assert re.search(rf"\d  {root}", odds)
    assert re.search(rf"\d  {root}", causes)


def test_a_client_has_a_lane_only_if_it_takes_part_or_is_asked_for():
    session = Session(Spec(nodes=("n1", "n2", "n3"), clients=("c1", "c2", "c3")), 1)
    session.do("kill n3")
    session.run_until(1_000_000)
    session.do("put x 1 on c2")
    session.run_until(1_050_000)
    graph = Graph.of(session.recording())
    assert Diagram(graph, 900_000, 1_050_000, "").rows == ["n1", "n2", "n3", "c2"]
    assert Diagram(graph, 900_000, 1_050_000, "c3 -n1").rows == ["n2", "n3", "c3"]
