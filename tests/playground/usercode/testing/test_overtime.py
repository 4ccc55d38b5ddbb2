"""The time limit does not turn a seed that is about to fail into a pass.

The clock stands still, and jumps when the second seed reaches a given virtual time.
"""

from pathlib import Path
from time import monotonic

import pytest

from playground.io import deadline
from playground.scripts.files.scenario import read_scenario
from playground.usercode.testing.coverage import untried_faults
from playground.usercode.testing.options import Options, limits_of
from playground.usercode.testing.overtime import BacklogFile
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.preparation import Experiment
from playground.usercode.testing.search import Examination

SECOND = 1_000_000
WORKER = """
import itertools, time
print("sent a")
for second in itertools.count():
    if str(second) == open("delay").read():
        print("done a")
    time.sleep(1)
"""
SCENARIO = """
title = 't'
steps = 'wait 40s'
[cluster]
nodes = 1
services = ['program']
[cluster.program]
program = 'app.py'
acknowledged = 'sent (\\S+)'
processed = 'done (\\S+)'
patience = '30s'
"""
LIMIT = 1_000
IN_OVERTIME = LIMIT + 100
"""Later than the time for confirming a failure would end without an extension."""
TOO_LATE = LIMIT + 1_000


@pytest.mark.parametrize(("last_seed", "untried"), [(2, 2), (4, 1), (5, 0)])
def test_a_short_search_names_the_targeted_faults_that_it_did_not_reach(tmp_path, monkeypatch, last_seed, untried):
    monkeypatch.chdir(tmp_path)
    Path("app.py").write_text(WORKER)
    scenario = read_scenario(SCENARIO, "s", "s.toml").with_profile("leases")
    experiment = Experiment("app.py", Plan().with_setup(has_consumers=True), scenario)
    assert len(untried_faults(experiment, range(1, last_seed + 1))) == untried


@pytest.mark.slow
@pytest.mark.parametrize(
    ("delay", "virtual_second", "jump", "exit_code"),
    [
        pytest.param(None, 5, IN_OVERTIME, 1, id="lost-and-finished"),
        pytest.param(None, 25, TOO_LATE, 3, id="overdue-and-abandoned"),
        pytest.param(10, 5, IN_OVERTIME, 0, id="late-but-correct"),
        pytest.param(10, 5, TOO_LATE, 0, id="slow-and-abandoned"),
        pytest.param(0, 25, IN_OVERTIME, 0, id="nothing-outstanding"),
    ],
)
def test_the_verdict_depends_on_the_backlog_at_the_deadline(
    tmp_path, monkeypatch, delay, virtual_second, jump, exit_code
):
    monkeypatch.chdir(tmp_path)
    Path("app.py").write_text(WORKER)
    Path("delay").write_text("0")
    start = monotonic()
    monkeypatch.setattr(deadline, "monotonic", lambda: start)
    monkeypatch.setattr("playground.experiments.sweeps.sweep.MOST_SEEDS", 1)
    attach = BacklogFile.attach

    def let_time_expire(seen):
        if seen.at >= virtual_second * SECOND:
            monkeypatch.setattr(deadline, "monotonic", lambda: start + jump)

    def attach_with_clock(file, run):
        attach(file, run)
        if str(run.session.world.seed) == "2":
            Path("delay").write_text(str(delay))
            run.session.world.add_observer(let_time_expire)

    monkeypatch.setattr(BacklogFile, "attach", attach_with_clock)
    experiment = Experiment("app.py", Plan(checks=("at-least-once",)), read_scenario(SCENARIO, "s", "s.toml"))
    examination = Examination(experiment, limits_of(Options(time=LIMIT, jobs=1, seeds=3), True, "")).run()
    assert examination.exit_code == exit_code
    assert examination.sweep.tried == (2 if exit_code == 1 else 1)
