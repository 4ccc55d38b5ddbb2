"""Plays a run with a planted bug only until the check that should notice has done so."""

from __future__ import annotations

from playground.runner.run import Run

BETWEEN_QUESTIONS = 500_000
"""Microseconds of virtual time."""


def finding(check, scenario, seed=None):
    """What this check says once it is broken in some service; empty if it holds to the end of the run."""
    running, asked_at = Run(scenario, seed), 0
    for now in running.go_on():
        if now >= asked_at + BETWEEN_QUESTIONS:
            asked_at = now
            if running.is_broken(check):
                break
    results = [each for each in running.result().checks if each.name.rpartition(":")[2] == check]
    assert results, f"The run has no check {check}."
    return "\n".join(each.detail for each in results if each.held is False)


def first_finding(check, scenario, seeds):
    """The `finding` of the first seed that has one."""
    return next(filter(None, (finding(check, scenario, seed) for seed in seeds)), "")
