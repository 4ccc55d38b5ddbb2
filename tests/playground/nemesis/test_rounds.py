"""The profile `rounds`: what ends a round, what it reads, and when it gives up on a majority."""

from __future__ import annotations

from itertools import pairwise

import pytest

from algorithms.machine import Note, Received, Send
from algorithms.raft.messages import TimeoutNow
from algorithms.units import SECOND
from nodes.observation import Turn
from playground.nemesis.rounds import Rounds
from playground.nemesis.steps import Steps
from playground.runner.run import Run
from playground.scripts.files.scenario import load, read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug


def scenario(chaos="", duration="3s", workload=""):
    text = f'title = "t"\n[cluster]\nnodes = 3\nclients = 2\n[workload]\n{workload}\n[chaos]\n{chaos}\n'
    return read_scenario(f'{text}duration = "{duration}"', "t", "t").with_profile("rounds")


def turn(node, rule):
    message = TimeoutNow(*[1] * len(TimeoutNow.__struct_fields__))
    return Turn(0, node, "raft", Received("n2", message), (Note("", rule=rule), Send("n3", message)))


def weight_of(steps, *turns):
    steps.begin_round()
    for each in turns:
        steps.observe(each)
    return steps.weight


def test_a_step_counts_once_in_a_round_and_less_the_more_rounds_have_had_it():
    steps = Steps(scenario().spec)
    usual = [weight_of(steps, turn("n1", "usual"), turn("n2", "usual")) for _ in range(20)]
    assert usual[0] == 1
    assert all(later < earlier for earlier, later in pairwise(usual))
    assert weight_of(steps, turn("n1", "rare")) == 4
    assert (steps.latest.node, steps.sent(steps.latest)) == ("n1", ["TimeoutNow"])


def test_the_unusual_step_of_a_client_ends_no_round_but_marks_the_client():
    steps = Steps(scenario().spec)
    assert (weight_of(steps, turn("c1", "rare")), steps.asking) == (0, "c1")


def test_the_cluster_gets_no_time_to_heal_between_rounds(monkeypatch):
    monkeypatch.setattr(Rounds, "_stage_races", lambda _: iter(()))
    monkeypatch.setattr(Rounds, "_leave_alone", Rounds._partition)
    running = Run(scenario('only = ["halves"]'), 1).play()
    verbs = [each.text.split()[0] for each in running.result().faults]
    assert ("partition", "partition") in pairwise(verbs)
    assert {*verbs} == {"partition", "heal"}


@pytest.mark.slow
def test_clients_read_what_they_have_appended():
    """The workload itself never reads those keys."""
    operations = Run(scenario('only = ["delay"]', workload="append = 20"), 1).play().operations
    appended = {each.key for each in operations if (each.f, each.outcome) == ("append", "ok")}
    assert appended & {each.key for each in operations if (each.f, each.outcome) == ("get", "ok")}


def test_the_load_is_light_unless_the_scenario_states_one():
    drawn = load("raft-random-chaos").with_profile("rounds").drawn_for_seed(1).spec.work("raft")
    assert (drawn.kind, drawn.concurrency <= 3, drawn.keys <= 4) == ("closed", True, True)
    assert scenario().drawn_for_seed(1).spec.work("raft") == scenario().spec.work("raft")


@pytest.mark.slow
@pytest.mark.parametrize(("bug", "verdict"), [(None, "pass"), ("deaf-leader-stays", "fail")])
def test_a_healthy_majority_must_serve_although_the_leader_hears_nothing(monkeypatch, bug, verdict):
    def deafen_the_leader(rounds):
        yield from rounds._injector.wait(SECOND // 2)
        yield from rounds._leave_a_core()
        rounds._injector.until = 0

    monkeypatch.setattr(Rounds, "play", deafen_the_leader)
    monkeypatch.setattr(Rounds, "_minority", lambda rounds, leader: (leader,))
    monkeypatch.setattr("playground.nemesis.injector.Injector.permits", lambda _, *verbs: tuple({"cut"} & {*verbs}))
    source = scenario('only = ["kill", "cut"]\nfixed = ["settings"]', "12s")
    with with_bug(bug):
        (liveness,) = (each for each in Run(source, 1).play().result().checks if each.name == "liveness")
    assert (liveness.verdict, "served no client" in liveness.detail) == (verdict, bug is not None)


def test_no_majority_is_put_to_the_test_beside_the_faults_of_steps():
    def core(steps):
        text = f'title = "t"\nsteps = "{steps}"\n[workload]\n[chaos]\nonly = ["kill"]\nfixed = ["settings"]'
        return read_scenario(text, "t", "t").with_profile("rounds").drawn_for_seed(1).swarm_draw.core

    assert (core(""), core("kill n1")) == (6 * SECOND, 0)
