"""What the runs of a comparison leave out changes no row, and is never counted as passed."""

import pytest
from helpers.drawn_designs import drawn_row
from helpers.tiers import cases
from msgspec.structs import replace

from playground.experiments.each_fault.effects import effects_of, with_harm_checked
from playground.experiments.each_fault.table import row_of
from playground.experiments.sweeps.batch import run_seed
from playground.runner.run import Run, played
from playground.runner.shortcuts import may_end_early, needs_invariants
from playground.scripts.files.scenario import script_scenario
from playground.scripts.files.single_fault import KINDS, SingleFault

KILL = SingleFault("kill", "n1")
IN_CI = (3, 8, 28)
"""Kafka after a fail-over, a ring that stays down, and etcd with requests that fail late."""


def production(service, lines="", fault=KILL):
    script = f'use production\nset services=["{service}"]\nset nodes=3\n{lines}'
    return script_scenario(script, "t", "t", [fault.setting])


def row_and_time(scenario, fault):
    result = with_harm_checked(run_seed(scenario, 1, with_record=True), fault, scenario.spec)
    row = row_of(effects_of({fault: [result]}, scenario.spec), "")
    return (result.details.record.outcome, result.complaint, row), result.details.virtual_time


@pytest.mark.parametrize("seed", cases(slow=IN_CI, long=[seed for seed in range(170) if seed not in IN_CI]))
def test_a_run_that_ends_early_has_the_verdict_and_the_row_of_the_whole_run(seed):
    scenario, fault = drawn_row(seed)
    brief = replace(scenario, is_lean=True, brief_fault=fault if may_end_early(scenario) else None)
    row, time = row_and_time(brief, fault)
    whole_row, whole_time = row_and_time(scenario, fault)
    assert row == whole_row
    assert time < whole_time or seed not in IN_CI


def test_a_lean_run_has_the_same_figures_and_no_result_for_what_it_left_out():
    scenario = script_scenario('set services=["raft","ring"]\nset nodes=3\nkill n1\nwait 100ms', "t", "t")
    whole = played(scenario).result()
    lean = played(replace(scenario, is_lean=True)).result()
    assert [check.name for check in whole.checks if check not in lean.checks] == ["raft:lemmas", "ring:lemmas"]
    assert len(lean.checks) == len(whole.checks) - 2
    assert (lean.figures, lean.digest) == (whole.figures, "")


@pytest.mark.parametrize(
    ("script", "is_needed"),
    [
        ("kill n1", False),
        ("set unclean.leader.election.enable=true", True),
        ("power-loss n1", True),
        ('set services=["paxos"]', True),
    ],
)
def test_invariants_are_checked_where_a_design_can_break_them(script, is_needed):
    assert needs_invariants(script_scenario(f"{script}\nwait 1s", "t", "t")) == is_needed


@pytest.mark.parametrize(("lines", "may"), [("", True), ("set acks=1", False), ("expect outage(broker) < 15s", False)])
def test_a_fault_keeps_its_length_if_losses_or_goals_depend_on_that(lines, may):
    assert may_end_early(production("broker", lines)) == may


@pytest.mark.slow
def test_what_a_later_timeout_repairs_is_not_said_to_stay_down():
    settings = ("replication_factor=2", "ring.suspicion_time=3s", "ring.remove_dead_after=3s", "ring.preloaded_keys=0")
    scenario = production("ring", "".join(f"set {each}\n" for each in settings))
    figures = played(replace(scenario, is_lean=True, brief_fault=KILL)).result().figures["ring"]
    assert figures.came_back
    assert not figures.stayed_down


@pytest.mark.parametrize("kind", cases(quick=KINDS[-1:], long=KINDS[:-1]))
def test_a_zone_has_the_run_of_its_only_server_unless_clients_have_zones(kind):
    def digest(lines, fault):
        run = Run.of(script_scenario(f'set services=["raft"]\nset nodes=3\n{lines}', "t", "t", [fault.setting]))
        run.play_to(run.scenario.lines[-3].step.duration * 2)
        assert run.session.interventions
        return run.digest

    zone = SingleFault(kind, "b", is_zone=True)
    for lines in ("set zones=3", 'set zones=3\nset client_zones=["app1=b"]'):
        server = SingleFault(kind, "n2")
        is_shared = server.widest(production("raft", lines).spec) == zone
        assert is_shared == (digest(lines, zone) == digest(lines, server))
