"""What balancers and their clients say is true, and pools and limits hold."""

from __future__ import annotations

import pytest

from algorithms.machine import Rule
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

RUNS = {
    "pools": ("members n3 n4\nwait 50ms\nmembers n3\nwait 50ms\nrestart c1\nwait 50ms\nmembers n4\nwait 50ms", ""),
    "slow workers": ("get a\nwait 1s", 'work_time = "200ms"\ntry_timeout = "90ms"\nretries = 5'),
    "dead workers": ("kill n3 n4\nget a\nwait 2s\nget a\nwait 100ms", 'try_timeout = "50ms"'),
    "full queues": ("get a\n" * 8 + "wait 200ms", "queue_limit = 1"),
    "backoff": ("get a\n" * 4 + "wait 1900ms", 'work_time = "200ms"\ntry_timeout = "90ms"\nretry_backoff = "400ms"'),
}
"""By name: the steps, and the settings."""

BUGS = [
    ("pools", "balancer:Balancer._change_pool", '"pool", pool)', '"pool", pool, False)', "pool-holds"),
    ("pools", "balancer:Balancer._change_pool", "version < self.versions.get(client, version)",
     "version.number < self.versions.get(client, version).number", "pool-holds"),
    ("pools", "client:BalancerClient._on_response", "if not awaited:", "if True:", "answers-are-true"),
    ("pools", "client:BalancerClient._start", "next_life(saved, self._now)", "1", "answers-are-true"),
    ("slow workers", "balancer:Balancer._answer",
     " or worker != request.tried[-1] or not request.awaits(answer.job.attempt)", "", "answers-are-true"),
    ("backoff", "balancer:Pending.awaits", " and not self.is_backing_off", "", "answers-are-true"),
    ("backoff", "balancer:Balancer._back_off", "self.effects.append(SetTimer(TRY + request.id, 0, limit))", "pass",
     "no-silent-loss"),
    ("dead workers", "balancer:Balancer._time_out", "timed_out = True", "timed_out = False", "answers-are-true"),
    ("dead workers", "balancer:Balancer._try", " if self._is_healthy(name)]", "]", "pool-holds"),
    ("dead workers", "balancer:Balancer._retry", "> self.settings.retries", "> 3", "limits-hold"),
    ("full queues", "worker:Worker._accept", "self.limit <= len", "self.limit < len", "limits-hold"),
]  # fmt: skip
"""The run, a function, a piece of it, what replaces that, and the check that fails."""


def failures(run: str) -> set[str]:
    steps, settings = RUNS[run]
    text = f'title = "t"\nsteps = """\nwait 50ms\n{steps}\n"""\n[cluster]\nservices = ["balancer"]\nnodes = 4\n'
    text += f"clients = 1\n[cluster.balancer]\nbalancers = 2\n{settings}"
    checks = Run(read_scenario(text, "t", "t")).play().result().checks
    return {each.name for each in checks if each.verdict == "fail"} - {"steps"}  # Some requests are meant to fail.


@pytest.mark.parametrize("run", RUNS)
def test_correct_balancers_keep_their_promises(run: str) -> None:
    assert not failures(run)


@pytest.mark.parametrize(("run", "function", "old", "new", "check"), BUGS)
def test_a_planted_bug_breaks_a_promise(run: str, function: str, old: str, new: str, check: str) -> None:
    with planted(Mutation("m", "", "", "", Rule("", ""), f"algorithms.balancer.{function}", old, new, ())):
        assert check in failures(run)
