"""Real libraries run unmodified under random faults, and a seed repeats their run in any process."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tomllib
from collections import Counter
from pathlib import Path

import pytest
import tomli_w
from helpers.programs import failures, played

from playground.runs.scenarios.scenario import load, read_scenario

SCENARIOS = sorted((Path(__file__).parent / "libraries").glob("*.toml"))


@pytest.mark.long
@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_a_library_works_under_random_faults_with_one_digest_in_three_processes(path):
    result, notes = played(load(str(path)), seed=3)
    assert [each.detail for each in result.checks if each.verdict != "pass"] == []
    done = Counter(node for node, text in notes if text == "done")
    assert len(done) >= 2
    for hash_seed in ("1", "2"):
        command = [sys.executable, "-m", "playground", "run", path.name, "--seed", "3"]
        variables = os.environ | {"PYTHONHASHSEED": hash_seed}
        ran = subprocess.run(command, cwd=path.parent, env=variables, capture_output=True, text=True)
        assert re.findall(r"digest (\w+)", ran.stdout) == [result.digest], ran.stdout + ran.stderr


@pytest.mark.long
@pytest.mark.parametrize("example", ["early_commit", "fencing", "idempotence"])
@pytest.mark.parametrize("script", ["broken.py", "fixed.py"])
def test_an_example_for_real_clients_runs_unchanged_in_virtual_time(example, script):
    path = Path(__file__).parents[4] / "examples" / "clients" / example / "faults.toml"
    tables = tomllib.loads(path.read_text(encoding="utf-8"))
    tables["steps"] += "wait 20s\n"
    tables["cluster"]["services"].append("program")
    tables["cluster"] |= {"clients": ["c1", "app"], "program": {"client": {"app": {"program": script}}}}
    assert bool(failures(read_scenario(tomli_w.dumps(tables), example, str(path)))) == (script == "broken.py")
