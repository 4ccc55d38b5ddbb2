"""A step with an administrative command passes only if the command takes effect, or the step ends in `refused`."""

import pytest
from helpers.cheap_runs import bare, unmeasured

from playground import open_cluster, run_simulated
from playground.debugger.sharing.as_script import as_file
from playground.live_report.ending import Ending
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file, script_scenario

RAFT = 'set services=["raft"]; set nodes=3; set workload.rate=2'
PAXOS = 'set services=["paxos"]; set nodes=3; set workload.rate=2'
RING = 'set services=["ring"]; set nodes=4; set workload.rate=2'
BROKER = 'set services=["broker"]; set nodes=4; set workload.rate=2'
ETCD = f"use production; {RAFT}"
KAFKA = f"use production; {BROKER}"
# The new etcd member would make a quorum of 3, and only 2 voters are connected. The ring has no objection.
RING_AND_ETCD = 'use production; set services=["ring", "raft"]; set nodes=3; set traffic=2; stop raft on n3; wait 2s'


def run_of(script, saving=bare):
    return Run(saving(script_scenario(script.replace("; ", "\n"), "a.chaos", "a.chaos"))).play()


def failed_lines(script, saving=bare):
    return [step.line for step in run_of(script, saving).result().failed_steps]


def slow(script, name):
    return pytest.param(script, id=name, marks=pytest.mark.slow)


@pytest.mark.parametrize(
    "script",
    [
        slow(f"{RAFT}; kill n2 n3; members n1{{}}; wait 11s", "timeout"),
        pytest.param(f"{RAFT}; pause all; members n1 n2{{}}; wait 1s", id="succeeds only after the healing"),
        pytest.param(f"{RAFT}; kill n3; every 1s for 2s transfer n3{{}}; wait 3s", id="loop"),
        slow(f"{ETCD}; set nodes=1; add node n2; kill n2; wait 3s; remove node n2{{}}; wait 11s", "no leader"),
        slow(f"{ETCD}; kill n2 n3; remove node n3{{}}; wait 11s; members n1 --force; wait 2s", "forced later"),
        slow(f"{ETCD}; kill n3; transfer n3{{}}; wait 11s", "transfer"),
        slow(f"{PAXOS}; kill n2 n3; members n1{{}}; wait 1s", "paxos"),
        slow(f"{RING}; kill all; repair{{}}; wait 1s", "repair"),
        slow(f"{RING}; kill n3 n4; add node{{}}; wait 1s", "ring without a majority"),
        slow(f"{RING_AND_ETCD}; add node{{}}; wait 2s", "second service"),
        slow(f"{BROKER}; kill n1 n2; topic create t{{}}; wait 2s", "no controller"),
        slow(f"{BROKER}; kill n1 n2; add node{{}}; wait 2s", "reassignments of a new broker"),
        slow(f"{KAFKA}; reassign orders/0 n4 n1 n2{{}}; kill n4; wait 2s", "blocked reassignment"),
        slow(f"{BROKER}; set nodes=5; cut n5 -- n2; reassign orders/1 n2 n5{{}}; wait 2s", "cut link"),
        slow('set services=["balancer"]; set nodes=3; kill n1; members n2{}; wait 3s', "balancer"),
    ],
)
def test_a_command_without_effect_fails_its_step_unless_that_ends_in_refused(script):
    line = script[: script.index("{}")].count("; ") + 1
    assert failed_lines(script.format(""), unmeasured) == [line]
    assert failed_lines(script.format(" refused")) == []


@pytest.mark.parametrize(
    "script",
    [
        pytest.param(f"{RAFT}; members n1 n2{{}}; wait 1ms", id="in flight at the last step"),
        pytest.param(f"{RAFT}; pause all; members n1 n2{{}}; wait 1s; resume all; wait 1s", id="delayed"),
        slow(f"{RAFT}; cut all -> app1; members n1 n2{{}}; wait 11s", "lost response"),
        slow(f"{RAFT}; cut all -> app1; members n1 n2{{}}; wait 3s; members n1 n2 n3 on c1; wait 1s", "undone later"),
        slow(f"{BROKER}; kill n4; reassign orders/0 n4 n1 n2{{}}; wait 1s; restart n4; wait 3s", "unblocked"),
        slow(f"{BROKER}; kill n4; reassign orders/0 n4 n1 n2{{}}; reassign orders/0 cancel; wait 1s", "cancelled"),
        slow(f"{BROKER}; add node{{}}; wait 2s", "new broker"),
        slow(f"{BROKER}; kill n1; reassign orders/0 n2 n3 n4{{}}; wait 100ms", "blocked until the failover"),
        slow(f"{KAFKA}; kill n2; reassign orders/1 n1 n3 n4{{}}; wait 100ms", "blocked until the fencing"),
    ],
)
def test_a_command_that_takes_effect_passes_its_step_unless_that_ends_in_refused(script):
    line = script[: script.index("{}")].count("; ") + 1
    assert failed_lines(script.format(""), unmeasured) == []
    assert failed_lines(script.format(" refused")) == [line]


def test_deciding_about_a_pending_command_does_not_change_the_run():
    scenario = script_scenario(f"{RAFT}; pause all; members n1 n2; wait 1s".replace("; ", "\n"), "a.chaos", "a.chaos")
    run = Run(scenario).play()
    assert run.result().failed_steps
    assert Run.of(run.recording).play().digest == run.digest


def test_a_script_that_ends_on_the_dashboard_follows_the_same_rule():
    scenario = script_scenario(f"{RAFT}; pause all; members n1 n2; wait 1s".replace("; ", "\n"), "a.chaos", "a.chaos")
    script = Run(scenario).script
    script.play()
    assert len(Ending.of(scenario, script).unmet) == 1


def test_a_toml_scenario_follows_the_same_rule():
    steps = "wait 1s\npause all\nmembers n1 n2\nwait 1s"
    text = f"title = 't'\nuse = 'side-by-side'\nsteps = '''{steps}'''\n[cluster]\nservices = ['raft']\n"
    (step,) = Run(read_file(text, "a.toml")).play().result().failed_steps
    assert "members n1 n2" in step.text


@pytest.mark.slow
def test_a_saved_request_may_repeat_a_timeout_but_an_added_step_may_not():
    script = f"# Written by playground 2.0.0; {RAFT}; at 1s kill n2 n3; at 1s {{}}; wait 11s"
    assert not failed_lines(script.format("raft: members n1 on c1"))
    assert failed_lines(script.format("members n1"))


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["kill n1 n2; add node; wait 1s", "add node; kill n5; wait 7s"])
def test_a_saved_session_passes_although_its_command_had_no_effect(steps):
    run = run_of(f"{BROKER}; {steps}")
    assert run.result().failed_steps
    for path in ("saved.chaos", "saved.toml"):
        saved = read_file(as_file(run.recording_before_settling, path), path)
        assert not Run(bare(saved)).play().result().failed_steps, path


def test_the_lines_of_a_python_test_wait_for_the_result_of_a_command():
    async def main():
        async with open_cluster("side-by-side", services=["raft"], nodes=3) as cluster:
            await cluster.do("wait 1s\nkill n2 n3\nmembers n1")

    with pytest.raises(AssertionError, match="members n1"):
        run_simulated(main)
