"""The playground in a project that has a `playground.py`, a `nodes.py` or a folder `algorithms` of its own."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.own_nodes import failures

import nodes
from playground.runner.run import played
from playground.scripts.files.scenario import load

ROOT = Path(__file__).parents[2]
PYTEST = ("-m", "pytest", "-q", "-p", "cluster_playground.pytest_plugin", "-p", "no:cacheprovider")
TESTS = "def test_mine(): pass\nasync def test_with_the_cluster(cluster): await cluster.do('put x 1')"


def python(folder, files, *arguments):
    """The playground comes after the folder on the path, as an installed package does, and before `src`."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    path = f"{ROOT}{os.pathsep}{folder / 'src'}"
    own = {"PYTHONPATH": path, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": "", "COLUMNS": "400"}
    ran = subprocess.run([sys.executable, *arguments], cwd=folder, env=os.environ | own, capture_output=True, text=True)
    return ran.stdout + ran.stderr


@pytest.mark.slow
@pytest.mark.parametrize("file", ["playground.py", "nodes.py", "algorithms/__init__.py"])
def test_the_plugin_never_runs_a_namesake_and_names_it_to_the_test_that_needs_a_cluster(tmp_path, file):
    said = python(tmp_path, {file: "open('RAN', 'w')", "test_it.py": TESTS}, *PYTEST)
    assert "1 passed, 1 error" in said, said
    assert f"{tmp_path / file.removesuffix('/__init__.py')} hides the package" in said
    assert "playground hides" not in said
    assert not (tmp_path / "RAN").exists()


@pytest.mark.slow
def test_the_modules_in_a_plain_folder_are_found_beside_ours(tmp_path):
    files = {"algorithms/sorting.py": "sort = sorted", "test_it.py": f"from algorithms.sorting import sort\n{TESTS}"}
    assert "2 passed" in python(tmp_path, files, *PYTEST)


@pytest.mark.slow
@pytest.mark.parametrize("importer", ["test_it.py", "conftest.py"])
def test_the_plugin_names_a_package_that_ours_hides(tmp_path, importer):
    said = python(
        tmp_path, {"src/algorithms/__init__.py": "MINE = 1", importer: "from algorithms import MINE"}, *PYTEST
    )
    assert f'"algorithms" of the cluster playground hides {tmp_path / "src" / "algorithms"};' in said


def test_a_program_is_told_which_file_is_in_the_way(tmp_path):
    said = python(tmp_path, {"nodes.py": "", "mine.py": "from playground.testing.cluster import run"}, "mine.py")
    assert f'ImportError: {tmp_path / "nodes.py"} hides the package "nodes"' in said


@pytest.mark.slow
def test_the_command_and_its_workers_run_beside_namesakes(tmp_path):
    files = dict.fromkeys(("nodes.py", "algorithms.py", "tui.py"), "open('RAN', 'w')")
    said = python(tmp_path, files, "-m", "playground", "sweep", "raft-leader-crash", "--seeds", "2", "--jobs", "2")
    assert "2 of 2" in said, said
    assert not (tmp_path / "RAN").exists()


NODE = """
from playground import Node
from nodes import same

class Echo(Node):
    def on_echo(self, message):
        self.reply(message, echo=same(message["echo"]))
"""
SCENARIO = """
title = "t"
steps = "wait 10ms"
[cluster]
nodes = 2
services = ["trio_program"]
trio_program.program = "server.py"
"""


@pytest.mark.slow
@pytest.mark.parametrize("name", ["echo.py", "s.toml"])
def test_a_node_and_a_trio_program_import_their_own_neighbour(tmp_path, name):
    files = {"nodes.py": "def same(value): return value", "server.py": "import nodes\nnodes.same(1)"}
    for file, text in (files | {"echo.py": f"{NODE}    workload = 'echo'\n", "s.toml": SCENARIO}).items():
        (tmp_path / file).write_text(text, encoding="utf-8")
    assert failures(played(load(str(tmp_path / name))).result()) == {}
    assert sys.modules["nodes"] is nodes
