"""A stored run that depended on a bug opens with what it saved, and names the correction.

Release 828a549d wrote `watched-ring.json` with `playground run watched-ring.chaos --save`. Its checkers changed it.
"""

from pathlib import Path

import pytest
from helpers.releases import playground

from playground.debug.stored.loading import playable
from playground.debug.travel.sharing import read_stored

CORRECTED = Path(__file__).parents[3] / "released" / "corrected"

pytestmark = pytest.mark.slow


def test_a_run_that_its_checkers_changed_keeps_its_results_and_commands():
    path = str(CORRECTED / "watched-ring.json")
    stored = read_stored(path)
    run, (sentence, *account) = playable(path)
    assert "the order in which keys are handed over" in sentence
    assert "the file was changed" not in sentence
    assert run.interventions == stored.recording.interventions
    assert {"verdict: pass", f"saved digest {stored.origin.digest}"} <= {line.strip() for line in account}


def test_its_script_is_now_saved_as_a_run_that_repeats(tmp_path):
    assert playground("run", CORRECTED / "watched-ring.chaos", "--save", tmp_path / "run.json").code == 0
    assert playable(str(tmp_path / "run.json")).saved_run == ()
