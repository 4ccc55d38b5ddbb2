"""A write that may have reached a disk is never reported as failed."""

from __future__ import annotations

from algorithms.machine import Rule
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

SCENARIO = '''
title = "The coordinator stores a write, and reaches no other replica"
steps = """
wait 1s
partition n1 | n2 | n3
put k "a" on c1
wait 6s
"""
[cluster]
services = ["ring"]
nodes = 3
'''


def failures():
    checks = Run(read_scenario(SCENARIO, "t", "t")).play().result().checks
    return next(each for each in checks if each.name == "failures-are-true")


def test_a_write_that_timed_out_on_a_replica_must_not_be_called_failed():
    assert failures().verdict == "pass"
    with planted(
        Mutation("m", "", "", "", Rule("", ""), "algorithms.ring.writes:give_up", '"uncertain"', '"refused"', ())
    ):
        found = failures()
    assert found.verdict == "fail"
    assert 'c1 reported that k = "a" had failed, but n' in found.detail
