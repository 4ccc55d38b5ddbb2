"""A scenario opens on something to see, before its plot, and is the same run as from time 0."""

from contextlib import closing

import pytest
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.narration.opening import opening_of
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load, read_scenario
from playground.scripts.steps.script import Script
from tui.live.pace import UNLIMITED, Pace
from tui.live.runs import scenario_run_for_viewer

QUICK = ("raft-leader-crash", "paxos-happy-path", "raft-split-vote")
SLOW = ("broker-acks-1-loss",)


def played(scenario):
    script = Script(Session(scenario.spec, 1), scenario.lines, scenario.where)
    script.play()
    return script.session.interventions


def played_to(run, end):
    run.run_to(end)
    return run.now, run.session.world.turns, run.session.interventions


def test_a_scenario_opens_just_before_its_first_fault_and_knows_whom_that_strikes():
    scenario = load("raft-leader-crash")
    kill = next(each for each in played(scenario) if each.text.startswith("kill"))
    opening = opening_of(scenario, 1)
    assert (opening.at, opening.nodes["old"]) == (kill.at - 1, (kill.text.removeprefix("kill "),))


def test_a_scenario_about_the_start_opens_on_the_first_election():
    with closing(scenario_run_for_viewer(load("raft-split-vote"), 1, Pace(1.0))) as run:
        assert 0 < run.now <= 300_000
        assert any(run.session.world.in_flight())


@pytest.mark.parametrize("steps", ["wait 100ms", "wait 1s\\nput x 1\\nwait until answer() within 1s"])
def test_a_short_scenario_does_not_open_on_its_end(steps):
    with closing(
        scenario_run_for_viewer(read_scenario(f'title = "t"\nsteps = "{steps}"', "t", "t"), 1, Pace(1.0))
    ) as run:
        assert (run.now > 0, run.story.due() is not None) == (True, True)


@pytest.mark.parametrize(
    "name", cases(quick=QUICK, slow=SLOW, long=[each for each in built_in_scenarios()[::3] if each not in QUICK + SLOW])
)
def test_the_opening_changes_nothing_in_the_run(name):
    scenario = load(name)
    with closing(scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED))) as run:
        assert run.now > 0
        end = run.now + 500_000
        opened = played_to(run, end)
    with closing(scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED), from_zero=True)) as run:
        assert played_to(run, end) == opened
