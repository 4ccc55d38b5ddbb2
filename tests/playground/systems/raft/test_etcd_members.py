"""In `production`, members are added and removed as in etcd 3.6, with its refusals."""

from random import Random

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.raft import reconfiguration
from algorithms.raft.messages import Configuration
from algorithms.raft.reconfiguration import NOT_ENOUGH_STARTED, TOO_MANY_LEARNERS, UNHEALTHY
from algorithms.units import SECOND
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.runner.run import Run, played
from playground.scripts.files.scenario import script_scenario
from playground.systems.replicated.lookup import log_states
from tui.input.actions import add_machine


def scenario_of(steps, nodes=3, services='"raft"'):
    script = f"use production; set services=[{services}]; set nodes={nodes}; set workload.rate=2; {steps}"
    return script_scenario(script.replace("; ", "\n"), "test.chaos", "test.chaos")


def passed(steps, **cluster):
    run = Run(scenario_of(steps, **cluster)).play()
    result = run.result()
    assert result.outcome == "pass", result.failed_steps
    return run


def voters(session):
    return " ".join(session.state("raft").voters)


def refusals(run):
    return [*run.session.answers.reasons().values()]


def figures(run):
    return run.result().figures["raft"]


# ---------------------------------------------------------------- changes that are made


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "nodes", "expected"),
    [
        ("add node", 3, "n1 n2 n3 n4"),
        ("remove node n2", 3, "n1 n3"),
        ("remove node n2; add node n2", 3, "n1 n2 n3"),
        ("kill n1; wait 3s; remove node n1; add node", 3, "n2 n3 n4"),
        ("add node; add node; remove node n5; remove node n2; wait 3s", 3, "n1 n3 n4"),
        ("add node; add node; members n1 n2 n3 n4 n5", 3, "n1 n2 n3 n4 n5"),
        ("remove node n2; members n1 n3", 3, "n1 n3"),
        ("members n1 n3; remove node n2", 3, "n1 n3"),
        ("kill n3; wait 3s; add node refused; members n1 n2 n4", 3, "n1 n2 n4"),
        ("members n2; wait 3s; members n1 n3 n4 n5", 5, "n1 n3 n4 n5"),
    ],
)
def test_the_voters_are_those_that_the_steps_ask_for_in_their_order(steps, nodes, expected):
    assert voters(passed(f"{steps}; wait 4s", nodes=nodes).session) == expected


@pytest.mark.slow
@pytest.mark.parametrize("services", cases(slow=['"raft", "ring"'], long=['"ring", "raft"', '"broker", "raft"']))
def test_beside_other_services_etcd_is_asked_once_for_each_change(services):
    run = passed("add node; wait 3s; remove node n4; wait 3s; add node n4; wait 1s", services=services)
    asked = [each.text for each in run.recording_before_settling.interventions if each.text.startswith("raft:")]
    assert [text.split()[1] for text in asked] == ["add", "remove", "add"]
    assert voters(run.session) == "n1 n2 n3 n4"
    assert played(run.recording).digest == run.result().digest


@pytest.mark.slow
@pytest.mark.parametrize("services", ['"raft"', '"raft", "ring"'])
def test_the_dashboards_key_gives_a_vote_too(services):
    session = Session(scenario_of("wait 1s", services=services).spec, 1)
    session.run_until(SECOND)
    for line in add_machine(session).commands:
        session.do(line, "key")
    session.run_until(2 * SECOND)
    assert voters(session) == "n1 n2 n3 n4"


@pytest.mark.slow
@pytest.mark.cluster("production", services=["raft"], nodes=3)
async def test_a_trio_program_gets_etcds_answers(cluster):
    await cluster.kill("n3")
    await cluster.sleep(3)
    assert UNHEALTHY in (await cluster.do("add node")).reason
    await cluster.do("remove node n3")
    await cluster.do("add node n4")
    assert voters(cluster.session) == "n1 n2 n4"


@pytest.mark.slow
def test_a_removed_leader_hands_nothing_over_so_the_others_wait_for_their_election_timeout():
    run = passed("set workload.raft.rate=20; let old = leader; remove node old; wait 3s; expect leader(raft) != old")
    assert 0.8 * SECOND < figures(run).longest_outage < 2.5 * SECOND


@pytest.mark.slow
def test_a_second_member_that_never_starts_costs_the_first_its_quorum():
    run = passed("add node; kill n2; wait 5s; expect health(raft) != ok", nodes=1)
    assert refusals(run) == []
    assert figures(run).longest_outage > 4 * SECOND


@pytest.mark.slow
def test_a_change_that_needs_a_new_member_is_repeated_until_that_has_been_connected_for_five_seconds():
    steps = "add node; add node; wait 4500ms; expect voter(n2) and not voter(n3); wait 2s; expect voter(n3)"
    remarks = passed(steps, nodes=1).result().shortfalls
    assert "health-interval" in [each.topic for each in remarks]


@pytest.mark.slow
def test_a_wiped_member_starts_once_it_has_been_removed_and_added_again():
    steps = "kill n3; disk n3 wipe; wait 3s; remove node n3; add node n3; wait 1s; restart n3; wait 3s"
    passed(f"{steps}; expect voter(n3) and last(n3) > 0 and health(raft) == ok")


@pytest.mark.slow
def test_of_several_new_members_only_one_is_a_learner_at_a_time():
    counts = set()

    def observe(seen):
        if type(seen) is Turn:
            counts.update(len(state.configuration.learners) for state in log_states(run.session.world, "raft").values())

    run = Run(scenario_of("members n1 n2 n3; wait 3s; members all; wait 1s", nodes=5))
    run.session.world.add_observer(observe)
    assert voters(run.play().session) == "n1 n2 n3 n4 n5"
    assert counts == {0, 1}


# ---------------------------------------------------------------- refusals


@pytest.mark.slow
@pytest.mark.parametrize(
    ("before", "change", "nodes", "error", "culprit"),
    [
        ("kill n1; wait 3s", "add node", 3, UNHEALTHY, "n1"),
        ("isolate n3; wait 8s", "add node", 3, UNHEALTHY, "n3"),
        ("kill n3; wait 3s", "remove node n2", 3, UNHEALTHY, "n3"),
        ("members n1 n2 n3; wait 3s; kill n3; wait 3s", "members all", 4, UNHEALTHY, "n3"),
        ("kill n5; wait 3s", "members n1 n5", 5, UNHEALTHY, "n5"),
        ("add node; kill n4; add node; kill n5; wait 1s", "add node", 3, NOT_ENOUGH_STARTED, "n4, n5"),
        ("wait 1s", "remove node n1", 1, NOT_ENOUGH_STARTED, "n1"),
        (
            "members n1 n2 n3; wait 3s; kill n4; members n1 n2 n3 n4 refused; wait 1s",
            "members all",
            5,
            TOO_MANY_LEARNERS,
            "n4",
        ),
    ],
)
def test_a_refusal_has_etcds_error_names_the_culprit_and_changes_nothing(before, change, nodes, error, culprit):
    run = passed(f"{before}; {change} refused; wait 1s", nodes=nodes)
    reason = refusals(run)[0]
    assert error in reason
    assert culprit in reason.partition(error)[2]
    assert voters(run.session) == voters(passed(f"{before}; wait 1s", nodes=nodes).session)


@pytest.mark.slow
def test_five_members_of_which_one_is_down_accept_a_sixth():
    """Four are connected, which is a majority of six. Older versions of etcd wanted all."""
    assert "n6" in voters(passed("kill n5; wait 3s; add node; wait 1s", nodes=5).session)


@pytest.mark.slow
def test_a_member_without_a_quorum_cannot_remove_the_dead_one():
    run = passed("let dead = follower; kill dead; wait 10ms; remove node dead refused; wait 11s", nodes=2)
    assert len(voters(run.session).split()) == 2


# ---------------------------------------------------------------- random faults

FAULTS = (
    "kill {} for 2s",
    "kill {} for 7s",
    "pause {} for 3s",
    "isolate {} for 6s",
    "power off {} for 1s",
    "lose {} -- * 20% for 3s",
    "disk {} slow 300ms for 2s",
)


def changes_among_faults(seed, services='"raft"'):
    """Changes of members at random times, each beside a fault."""
    rng = Random(seed)
    nodes = rng.randint(3, 5)
    names = [f"n{number}" for number in range(1, nodes + 1)]
    steps = []
    for round_number in range(4):
        at = 1000 + 4000 * round_number
        victim = rng.choice(names)
        steps.append((at + rng.randint(0, 60), rng.choice(FAULTS).format(victim)))
        if rng.randint(0, 1):
            names.append(f"n{len(names) + 1}")
            change = f"add node {names[-1]}"
        else:
            change = f"remove node {rng.choice(names)}"
        steps.append((at + rng.choice((30, 30, 1500)), change))
    script = "; ".join(f"at {at}ms {command}" for at, command in sorted(steps))
    return scenario_of(f"{script}; wait 3s", nodes=nodes, services=services)


def broken_checks(scenario, seed):
    """A refused change fails the check `steps`, which is no alarm."""
    result = Run(replace(scenario, is_measured=False), seed).play().result()
    return [check.name for check in result.checks if check.verdict == "fail" and check.name != "steps"]


@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 60)))
def test_random_faults_during_changes_of_members_raise_no_false_alarm(seed):
    assert broken_checks(changes_among_faults(seed), seed) == []


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 12)))
def test_nor_do_they_beside_cassandra_and_kafka(seed):
    assert broken_checks(changes_among_faults(seed, '"ring", "raft", "broker"'), seed) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps", ["pause n2 n3; add node; wait 1s; kill n2", "kill n2 n3; wait 1s; remove node n2; wait 1s; restart n2"]
)
def test_cassandra_does_not_refuse_a_change_that_it_has_already_proposed(steps):
    assert broken_checks(scenario_of(f"{steps}; wait 10s", services='"ring"'), 1) == []


@pytest.mark.slow
def test_the_checks_catch_a_leader_that_makes_all_steps_at_once(monkeypatch):
    def at_once(state, leading, caller, request):
        if state.configuration.voters != request.voters:
            reconfiguration.membership.append_entry(state, leading, Configuration(request.voters))

    monkeypatch.setattr(reconfiguration, "reconfigure", at_once)
    assert broken_checks(scenario_of("members n1 n2 n3; wait 1s", nodes=5), 1)
