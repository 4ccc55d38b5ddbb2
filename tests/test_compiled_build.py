"""The compiled build is the same program. `make test-fast` runs all tests with it."""

from __future__ import annotations

import ast
import os
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest
from tools.compiled import COMPILED, ROOT, Module

from nodes import is_compiled
from playground.system_api.planted_bugs.catalogue import all_planted_bugs

FORKED = """
from playground.cluster.digest import Digest
from playground.scripts.files.scenario import load
from playground.cluster.session import Session
from playground.debugger.time_travel.keyframes import Keyframe

session = Session(load("keeper-random-chaos").spec, 1)
session.run_until(1_000_000)
for each in (session.fork(), Keyframe(session).restore()[0], session):
    digest = Digest()
    each.world.add_observer(digest.observe)
    each.do("restart n1")
    each.run_until(1_500_000)
    print(digest.hexdigest())
"""


def digests_in(tree: Path) -> list[str]:
    """Of a fork, of a keyframe and of their original, with the code of this tree."""
    env = {**os.environ, "PYTHONPATH": str(tree)}
    return subprocess.check_output([sys.executable, "-c", FORKED], cwd=tree, env=env, text=True).split()


def lines_of_functions(file: Path) -> set[tuple[str, int]]:
    tree = ast.parse(file.read_text(encoding="utf-8"))
    return {(each.name, each.lineno) for each in ast.walk(tree) if isinstance(each, ast.FunctionDef)}


@pytest.mark.parametrize("path", COMPILED)
def test_a_prepared_module_has_its_functions_on_the_lines_that_tracebacks_will_show(path: str, tmp_path: Path) -> None:
    (tmp_path / path).parent.mkdir(parents=True)
    Module(path).write(tmp_path)
    added = lines_of_functions(tmp_path / path) - lines_of_functions(ROOT / path)
    assert {name for name, _ in added} <= {"__init__"}


def test_no_bug_of_the_museum_is_planted_in_a_compiled_module() -> None:
    modules = {each.mutation.target.partition(":")[0] for each in all_planted_bugs().values()}
    assert {f"{name.replace('.', '/')}.py" for name in modules}.intersection(COMPILED) == set()


@pytest.mark.slow
def test_the_version_says_which_build_runs() -> None:
    version = subprocess.check_output([sys.executable, "-m", "playground", "--version"], cwd=ROOT, text=True)
    assert version.endswith("(compiled)\n" if is_compiled() else "(pure Python)\n")


@pytest.mark.long
@pytest.mark.outside
@pytest.mark.skipif(not shutil.which("cc") or not find_spec("setuptools"), reason="needs cc and setuptools")
def test_the_compiled_build_forks_and_gives_the_digests_of_the_pure_one(tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-P", ROOT / "tests" / "tools" / "compiled.py", tmp_path], check=True)
    assert "(compiled)" in subprocess.check_output([tmp_path / "playground", "--version"], text=True)
    assert digests_in(tmp_path / "fast") == digests_in(ROOT)[:1] * 3
