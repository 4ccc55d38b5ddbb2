"""A Raft cluster has not recovered while a change of members is stuck."""

from __future__ import annotations

from algorithms.machine import Rule
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

SCENARIO = """
title = "t"
steps = "wait until leader(raft) within 2s\\nmembers n1 n2 n3\\nwait 500ms"
[expect]
settle = "1s"
"""


def liveness():
    checks = Run(read_scenario(SCENARIO, "t", "t")).play().result().checks
    return next(each for each in checks if each.name == "liveness")


def test_a_joint_configuration_that_never_ends_fails_liveness():
    assert liveness().verdict == "pass"
    target = "algorithms.raft.membership:after_commit"
    with planted(Mutation("stays", "", "", "", Rule("", ""), target, "if configuration.old_voters:", "if False:", ())):
        found = liveness()
    assert found.verdict == "fail"
    assert found.detail.endswith("has not finished a membership change")
