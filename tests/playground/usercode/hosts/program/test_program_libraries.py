"""Real libraries run unmodified under random faults, and a seed repeats their run in any process."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest
from helpers.programs import played
from helpers.tiers import cases

from playground.scripts.files.scenario import load

FOLDER = Path(__file__).parent / "libraries"
CHEAPEST = FOLDER / "kademlia.toml"
OTHERS = sorted({*FOLDER.glob("*.toml")} - {CHEAPEST})


@pytest.mark.parametrize("path", cases(slow=[CHEAPEST], long=OTHERS), ids=lambda path: path.stem)
def test_a_library_works_under_random_faults_with_one_digest_in_two_processes(path):
    result, notes = played(load(str(path)), seed=3)
    assert [each.detail for each in result.checks if each.verdict != "pass"] == []
    done = Counter(node for node, text in notes if text == "done")
    assert len(done) >= 2
    command = [sys.executable, "-m", "playground", "run", path.name, "--seed", "3"]
    variables = os.environ | {"PYTHONHASHSEED": "1"}
    ran = subprocess.run(command, cwd=path.parent, env=variables, capture_output=True, text=True)
    assert re.findall(r"digest (\w+)", ran.stdout) == [result.digest], ran.stdout + ran.stderr
