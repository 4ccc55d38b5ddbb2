"""An old name can be called as it was, not only imported. The releases up to 1.3.0 wrote `tests/surface/*.calls`."""

from __future__ import annotations

import pytest
from helpers.released_names import SURFACE, is_retired, place_of
from helpers.signatures import found_at, misfit
from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.random_streams import RandomStream
from playground import Scenario
from playground.extras.own_code.failed_run import failure_of
from playground.runs.chaos.drawing import as_stated
from playground.runs.chaos.profiles import Chaos
from playground.runs.chaos.schedule import random_faults
from playground.runs.scenario import load, read_scenario
from playground.runs.script import Script
from playground.session.session import Session

LISTS = sorted(SURFACE.glob("*.calls"))


@pytest.mark.slow
@pytest.mark.parametrize("path", LISTS, ids=lambda path: path.stem)
def test_every_released_call_fits_todays_signature(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    assert len(lines) > 20
    promised = [line for line in lines if not is_retired(place_of(line))]
    assert [why for why in map(misfit, promised) if why] == []


@pytest.mark.parametrize("parameters", ["key", "key, value, ttl", "name, value", "value, key", "key, value=..."])
def test_a_call_that_no_longer_fits_is_noticed(parameters):
    assert misfit("playground:Put(key, value)") is None
    assert misfit(f"playground:Put({parameters})")


def test_a_scenario_takes_its_draws_by_their_old_name():
    drawn = as_stated(Chaos())
    scenario = load("raft-leader-crash")
    fields = {name: getattr(scenario, name) for name in Scenario.__struct_fields__ if name != "swarm_draw"}
    assert Scenario(**fields, climate=drawn) == replace(scenario, climate=drawn) == replace(scenario, swarm_draw=drawn)


def commands_under(faults, spec):
    session = Session(spec, 1)
    Script(session, (), "test", schedule=faults).play()
    return [each.text for each in session.recording().interventions]


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["swarm", "recovery", "programs"])
def test_the_old_classes_of_fault_schedules_inject_what_todays_function_does(profile):
    spec, chaos = load("raft-random-chaos").spec, Chaos(duration=SECOND, kinds=("kill", "pause"), profile=profile)
    old = found_at("playground.runs.chaos.swarm:Swarm")(chaos, as_stated(chaos), 1, spec, ())
    if profile == "recovery":
        old = found_at("playground.runs.chaos.sequences:FaultSequences")(chaos, old, spec)
    elif profile == "programs":
        old = found_at("playground.runs.chaos.programs:ProgramFaults")(chaos, 1, spec)
    commands = commands_under(old, spec)
    assert commands == commands_under(random_faults(chaos, 1, spec), spec)
    assert commands or profile == "programs"  # This cluster has no program to aim at.


def test_the_old_fault_generator_hands_out_a_fault_with_its_end():
    generator = found_at("playground.runs.chaos.schedule:FaultGenerator")
    faults = generator(Chaos(kinds=("pause",)), RandomStream(1, "test"), ("n1", "n2"), (), "raft", ())
    assert [each.command.fault for each in faults.fault(faults.chaos.start + faults.gap())] == ["pause", "resume"]


STALE_READ = """
title = "A deposed leader answers a read, beside a fault that does not matter"
steps = '''
wait until leader(raft) within 2s
put x 1
wait 100ms
skew n1 1ms
let old = leader(raft)
partition old c1 | rest
wait until leader(raft) and leader(raft) != old within 2s
put x 2 on c2
wait until answer(c2) within 2s
get x on c1
wait 100ms
'''
[cluster]
nodes = 3
clients = 2
[cluster.raft]
reads = "local"
check_quorum = false
"""


@pytest.mark.slow
def test_the_old_shrinker_of_programs_drops_a_fault_that_does_not_matter():
    found = failure_of(read_scenario(STALE_READ, "stale", "stale.toml"), 1)
    failure = found_at("playground.testing.programs.shrinking:Failure")(*found[:4])
    shrinker = found_at("playground.testing.programs.shrinking:ProgramShrinker")(failure, 0, 600)
    assert shrinker.shrink() is shrinker.best
    before, after = ({each.text.split()[0] for each in one.run.interventions} for one in (failure, shrinker.best))
    assert (before - after >= {"skew"}, "partition" in after, shrinker.best.check.name) == (True, True, "linearizable")
