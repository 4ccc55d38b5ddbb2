"""What the checks make of blind writes, and of replicas that only an operator would repair."""

from __future__ import annotations

import pytest

from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario

RING = 'use production\nset services=["ring"]\nset nodes=3\nset workload.ring.keys=2\nset ring.preloaded_keys=9\n'


def result_of(steps):
    return Run(script_scenario(RING + steps, "test.chaos", "test.chaos")).play().result()


def test_a_blind_write_loses_nothing_that_it_replaces():
    result = result_of("set workload.ring.rate=50\nwait 1s")
    assert result.held
    assert (result.figures["ring"].lost_writes, result.figures["ring"].stale_reads) == (0, 0)


def test_a_write_that_loses_to_an_earlier_one_is_lost():
    result = result_of("skew app1 +5s\nwait 1s")
    assert result.figures["ring"].lost_writes
    assert [name for finding in result.by_design for name in finding.unaccepted] == ["acknowledged-writes"]


@pytest.mark.slow
def test_a_run_ends_although_a_wiped_replica_stays_behind():
    result = result_of("kill n2\ndisk n2 wipe\nrestart n2\nwait 1s")
    assert result.outcome == "pass"
    assert "replicas-converge" in result.excused
