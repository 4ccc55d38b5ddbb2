"""A run that a release made under random faults replays as it was.

If a correction fails this test, put it behind a setting or an edition: it changes runs that the bug did not touch.
"""

import json
from pathlib import Path

import pytest
from helpers.tiers import cases

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import read_line, read_stored
from playground.session.plugin.catalogue import BUILT_IN
from playground.session.recording import read, save

RELEASED = Path(__file__).parents[3] / "released"
LINES = {
    f"{file.parent.name}-{run}": line
    for file in sorted(RELEASED.glob("*/random-faults.json"))
    for run, line in json.loads(file.read_bytes()).items()
}
ONE_SEED = list({run.partition("@")[0]: run for run in LINES}.values())
"""A run for each release and system."""


def test_every_system_has_such_runs():
    assert {path.stem for path in (RELEASED / "random-faults").iterdir()} == set(BUILT_IN)
    assert {run.split("-")[1].split("@")[0] for run in LINES} == set(BUILT_IN)


@pytest.mark.parametrize("run", cases(slow=ONE_SEED, long=[run for run in LINES if run not in ONE_SEED]))
def test_a_run_under_random_faults_keeps_its_digest(run):
    stored = read_line(LINES[run])
    assert stored.origin.digest
    assert compare(stored) is None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "outbids"), [("28f93e45/redis-failover.json", False), ("eb81e2bd/redis.json", True)], ids=["0.3", "0.4"]
)
def test_a_fail_over_replays_by_the_rule_of_its_release_also_when_it_is_saved_again(file, outbids):
    stored = read_stored(str(RELEASED / file))
    assert stored.recording.spec.services[0].settings.outbid_refused == outbids
    assert compare(stored) is None
    assert read(save(stored.recording), "again").recording == stored.recording
