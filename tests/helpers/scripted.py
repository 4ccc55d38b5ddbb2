"""Runs a chaos script that a test writes on one line."""

from playground.runner.run import Run
from playground.scripts.files.scenario import read_file


def script_run(steps, seed=1):
    """The run at time 0. `steps` are separated by semicolons."""
    return Run.of(read_file(steps.replace("; ", "\n"), "test.chaos"), seed)


def broken(result):
    """The checks that do not hold, also those that a weakness excuses."""
    return [check.name for check in result.checks if check.holds is not True]


def state_at(steps, service, seconds):
    """The state of the service that many seconds into the script, before anything is healed."""
    run = script_run(steps)
    run.play_to(int(seconds * 1_000_000))
    return run.session.state(service)


def unexplained(result):
    """The checks that do not pass, although no documented weakness explains that."""
    explained = {name for finding in result.by_design for name in finding.checks}
    return [check.name for check in result.checks if check.verdict != "pass" and check.name not in explained]
