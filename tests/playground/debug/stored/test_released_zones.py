"""A run with a service's own zones or racks replays by the rule of the release that stored it.

Each JSON file in tests/released/zones has the lines that its release's `playground share` gave for the scenarios there.
"""

import json
from pathlib import Path

import pytest

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import as_scenario, read_line
from playground.io.release import SIGNATURE
from playground.runs.scenarios.scenario import read_scenario
from playground.session.recording import read, save

FOLDER = Path(__file__).parents[3] / "released" / "zones"
LINES = {file.stem: json.loads(file.read_bytes()) for file in sorted(FOLDER.glob("*.json"))}
RUNS = [(release, name) for release in LINES for name in LINES[release]]


@pytest.mark.parametrize("name", ["racks", "racks-of-members", "zones", "zones-of-members"])
def test_the_two_rules_give_different_runs(name):
    assert len({read_line(lines[name]).origin.digest for lines in LINES.values()}) == 2


@pytest.mark.slow
@pytest.mark.parametrize(("release", "name"), RUNS)
def test_a_run_keeps_its_digest(release, name):
    assert compare(read_line(LINES[release][name])) is None


@pytest.mark.parametrize(("release", "version"), [("6c4476b2", 6), ("c06ae8ac", 1)])
def test_a_run_keeps_its_rule_when_it_is_saved_again(release, version):
    """A release that knows only one rule must refuse the file, and not play another run."""
    recording = read_line(LINES[release]["zones"]).recording
    content = save(recording)
    assert (read(content, "again").recording, json.loads(content)["version"]) == (recording, version)
    assert read_scenario(as_scenario(recording, "t"), "t", "t.toml").spec == recording.spec


@pytest.mark.parametrize(
    ("signature", "edition"),
    [(f"{SIGNATURE} 0.6.0+2b689db7", 1), (f"{SIGNATURE} 0.7.0+ab40a17b", 2), ("# By hand", 2)],
)
def test_a_saved_scenario_has_the_rule_of_its_writer(signature, edition):
    source = (FOLDER / "racks.toml").read_text("utf-8")
    assert read_scenario(f"{signature}\n{source}", "t", "t.toml").spec.zone_edition == edition
