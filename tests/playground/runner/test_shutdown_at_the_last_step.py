"""A server that stops only after the final healing is started again, because its shutdown was the script's fault."""

import pytest

from playground.runner.run import played
from playground.scripts.files.scenario import read_file


@pytest.mark.slow
def test_a_shutdown_that_is_pending_at_the_last_step_does_not_break_liveness():
    header = 'use production\nset services=["raft"]\nset nodes=3\nset workload.rate=2\nset expect.settle=20s\n'
    # The leader cannot hand over while no follower responds, and a timed step does not wait for it.
    steps = "at 1s disk n2 full\nat 1s pause n3\nat 1.1s raft: shut down n1\nwait 1ms\n"
    run = played(read_file(header + steps, "a.chaos"))
    assert run.result().verdict == "pass"
    assert "raft" in run.session.world.node("n1").machines
