"""A step that fails on a rejection says how to accept it. Only a saved session accepts a late rejection by itself."""

import pytest
from helpers.cheap_runs import bare

from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario

CASSANDRA = 'use production; set services=["ring"]; set workload.rate=4; set ring.preloaded_keys=60'
KEEPER = 'set services=["keeper"]'
END_OF_LINE = 'end the line in "refused"'


def result_of(script):
    return Run(bare(script_scenario(script.replace("; ", "\n"), "a.chaos", "a.chaos"))).play().result()


@pytest.mark.parametrize(
    ("script", "remedy"),
    [
        (f"{KEEPER}; delete /absent{{}}; wait 1ms", END_OF_LINE),
        (f"{KEEPER}; delete /absent{{}} then kill n1; wait 1ms", 'put "refused" after this command'),
        ('set services=["raft"]; add node n1{}; wait 1ms', END_OF_LINE),
        pytest.param(f"{CASSANDRA}; add node{{}}; kill n6; wait 25s", END_OF_LINE, marks=pytest.mark.slow),
        pytest.param(f"{CASSANDRA}; kill n5; remove node n2{{}}; wait 2s", END_OF_LINE, marks=pytest.mark.slow),
    ],
)
def test_the_remedy_that_a_rejected_step_states_makes_it_pass(script, remedy):
    (step,) = result_of(script.format("")).failed_steps
    assert step.detail.endswith(remedy)
    assert result_of(script.format(" refused")).failed_steps == ()


@pytest.mark.parametrize("steps", ["create /new 1 refused", "expect not up(n1)"])
def test_another_failure_does_not_suggest_the_word(steps):
    (step,) = result_of(f"{KEEPER}; {steps}; wait 1ms").failed_steps
    assert "refused" not in step.detail


SAVED = f"# Written by playground 2.0.0; {KEEPER}"
REQUEST = "keeper: delete /absent on c1"


def test_a_saved_session_passes_and_reports_a_request_that_is_rejected_after_its_end():
    result = result_of(f"{SAVED}; at 1s {REQUEST}; wait 1ms")
    assert result.verdict == "pass"
    assert [request.outcome for request in result.not_done] == ["refused"]


def test_a_saved_session_passes_and_reports_a_trigger_that_has_not_fired():
    steps = "at 1s when n1 saves snapshot kill n1; wait 1ms"
    result = result_of(f"{SAVED}; {steps}")
    assert (result.verdict, [warning.kind for warning in result.shortfalls]) == ("pass", ["unfired"])
    assert result_of(f"{KEEPER}; {steps}").verdict == "fail"


@pytest.mark.parametrize(
    "script",
    [
        f"{SAVED}; at 1s {REQUEST}; wait 1s",
        f"{SAVED}; at 1s delete /absent; wait 1ms",
        f"{SAVED}; after 1s {REQUEST}; wait 1ms",
        f"{SAVED}; at 1s {REQUEST}; expect up(n1); wait 1ms",
        f"{KEEPER}; at 1s {REQUEST}; wait 1ms",
    ],
)
def test_any_other_rejection_fails_its_step(script):
    assert len(result_of(script).failed_steps) == 1
