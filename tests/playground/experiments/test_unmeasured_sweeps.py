"""A sweep omits the meters that it would not read, and gets the same results."""

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from playground.experiments.sweeps.batch import run_profile
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.language import parse_step
from playground.model.line import Line
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load, script_scenario

RANDOM = [f"{system}-random-chaos" for system in ("raft", "ring", "broker")]


def stored(scenario, seed):
    """Return everything of a seed that a sweep stores or sums up."""
    result, reach = run_profile(scenario, seed, "")
    return result._replace(cpu_seconds=0, details=result.details._replace(record=None)), reach


def with_step(text):
    scenario = replace(load("raft-random-chaos"), chaos=None)
    return replace(scenario, lines=(Line(1, parse_step("wait 1s")), Line(2, parse_step(text))))


@pytest.mark.parametrize(
    "name", cases(slow=RANDOM[:1], long=[name for name in built_in_scenarios() if name != RANDOM[0]])
)
def test_a_seed_has_the_same_result_without_meters(name):
    scenario = load(name)
    lean = without_unused_meters(scenario)
    assert name not in RANDOM or not lean.is_measured
    assert stored(lean, 3) == stored(scenario, 3)


@pytest.mark.parametrize(
    ("step", "is_measured"),
    [("expect term(raft) > 99", False), ("expect not outage(raft) < 1s", True), ("show availability(raft)", True)],
)
def test_the_meters_stay_if_a_step_reads_them(step, is_measured):
    scenario = with_step(step)
    assert without_unused_meters(scenario).is_measured == is_measured
    assert stored(without_unused_meters(scenario), 1) == stored(scenario, 1)


def test_a_script_keeps_its_meters_for_the_table_of_the_sweep():
    assert without_unused_meters(script_scenario("wait 1s", "a", "a.chaos", ())).is_measured
