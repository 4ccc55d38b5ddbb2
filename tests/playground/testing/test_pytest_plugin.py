"""The plugin, as pytest runs it in somebody else's project."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from helpers.tiers import cases
from helpers.warm import run_python

from nodes import world

PROJECT = tomllib.loads((Path(__file__).parents[3] / "pyproject.toml").read_text(encoding="utf-8"))["project"]
PLUGIN = PROJECT["entry-points"]["pytest11"]["cluster_playground"]

FRAGILE = """
import pytest, trio

@pytest.fixture
async def boots(cluster):
    found = []
    async def boot():
        found.append(cluster.now)
    await cluster.install("n2", boot)
    return found

@pytest.mark.trio
@pytest.mark.cluster(nodes=3, services=["trio_program"])
@pytest.mark.chaos(seeds=4, profile="uniform", only=["bounce", "cut"], gap="100ms", duration="1500ms")
async def test_n2_boots_once(cluster, boots, tmp_path):
    (tmp_path / "fresh").mkdir()
    await cluster.outlast_chaos()
    assert len(boots) == 1
"""

MIXED = """
import pytest, trio

pytestmark = pytest.mark.cluster(nodes=2)

class TestInAClass:
    @pytest.mark.parametrize("key", ["x", "y"])
    @pytest.mark.chaos(seeds=50, duration="100ms")
    async def test_passes(self, cluster, key, chaos_seed):
        await cluster.outlast_chaos()
        assert (cluster.nodes, cluster.session.seed, cluster.now) == (("n1", "n2"), chaos_seed, 0.1)

@pytest.mark.cluster(services=["primary_backup"])
async def test_breaks_a_check(cluster):
    for line in ("partition n1 | n2", "put x 1", "kill n1", "get x"):
        await cluster.do(line)

@pytest.mark.cluster(limit="1s")
async def test_hangs(cluster):
    await trio.Event().wait()

async def test_skips(cluster):
    pytest.skip("not today")

@pytest.mark.chaos(seeds=1, profile="swarn")
async def test_misspelt(cluster):
    pass

def test_not_async(cluster):
    pass
"""

FLAKY = """
import pytest

calls = []

@pytest.mark.trio
async def test_fails_once(cluster):
    calls.append(1)
    assert len(calls) > 1

async def test_always_fails(cluster):
    assert False
"""

UNRELATED = """
import pytest, sys

@pytest.fixture
def cluster():
    return "mine"

@pytest.mark.chaos
def test_is_left_alone(cluster):
    assert cluster == "mine"
    ours = [name for name in sys.modules if name.partition(".")[0] in ("playground", "nodes", "algorithms", "trio")]
    assert ours == []
"""

BESIDE_ASYNCIO = """
import asyncio, pytest, sniffio

pytestmark = pytest.mark.cluster(nodes=1)

@pytest.mark.asyncio
async def test_theirs():
    assert sniffio.current_async_library() == "asyncio"

@pytest.mark.anyio
async def test_theirs_on_each_backend(anyio_backend):
    assert sniffio.current_async_library() == anyio_backend

async def test_theirs_without_a_marker():
    await asyncio.sleep(0)

class TestOurs:
    @pytest.mark.parametrize("key", ["x"])
    async def test_plain(self, cluster, key):
        await cluster.raft.put(key, 1)

    @pytest.mark.anyio
    async def test_anyio(self, cluster):
        await cluster.raft.put("x", 1)

@pytest.mark.asyncio
async def test_marked(cluster):
    pass

async def test_calls_asyncio(cluster):
    await asyncio.sleep(1)

@pytest.fixture
async def filled(cluster):
    await cluster.raft.put("x", 1)

@pytest.mark.anyio
async def test_fixture(filled):
    pass
"""


def pytest_says(folder: Path, source: str, *arguments: str, is_warm: bool = True) -> str:
    """With no other plugins than those that are named, however the playground is installed."""
    (folder / "test_it.py").write_text(source, encoding="utf-8")
    environment = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": "", "COLUMNS": "200"}
    command = ["-m", "pytest", "-q", "--color=no", "--strict-markers", "-p", PLUGIN, *arguments]
    if is_warm:
        ran = run_python(*command, cwd=folder, env=environment)
    else:
        ran = subprocess.run([sys.executable, *command], cwd=folder, env=environment, capture_output=True, text=True)
    return ran.stdout + ran.stderr


@pytest.mark.slow
def test_beside_trio_and_xdist_a_failure_is_shrunk_to_its_cause_and_repeats(tmp_path: Path) -> None:
    beside = ("-p", "pytest_trio.plugin", "--chaos-shrink", "600")
    said = pytest_says(tmp_path, FRAGILE, *beside, "-p", "xdist.plugin", "-n", "1", "--junitxml", "out.xml")
    assert "1 failed, 3 skipped" in said, said
    assert re.search(r"shrunk from \d\d commands to 1:\n  at \S+ restart n2\n", said), said
    assert "repeat: pytest 'test_it.py::test_n2_boots_once[seed1]' --chaos-seed 1" in said
    assert "--chaos-seed 1" in (tmp_path / "out.xml").read_text(encoding="utf-8")
    assert "assert 2 == 1" in (tmp_path / re.findall("^page: (.*)", said, re.M)[0]).read_text(encoding="utf-8")
    again = pytest_says(tmp_path, FRAGILE, *beside, *shlex.split(re.findall("repeat that: pytest (.*)", said)[0]))
    assert "assert 2 == 1" in again


@pytest.mark.slow
def test_the_command_that_repeats_a_failure_is_relative_to_where_pytest_was_started(tmp_path: Path) -> None:
    (tmp_path / "below").mkdir()
    options = ("-p", "pytest_trio.plugin", "--rootdir", "..", "--chaos-seed", "1", "--chaos-shrink", "0")
    said = pytest_says(tmp_path / "below", FRAGILE, *options)
    assert "repeat: pytest 'test_it.py::test_n2_boots_once[seed1]' --chaos-seed 1" in said, said


@pytest.mark.slow
def test_by_itself_it_runs_checks_and_explains_tests(tmp_path: Path) -> None:
    said = pytest_says(tmp_path, MIXED, "--chaos-seeds", "2")
    assert "2 failed, 4 passed, 1 skipped, 3 errors" in said, said
    assert re.search("(?s)ChecksFailed: .*linearizable", said)
    assert "in test_hangs (test_it.py, line 20)" in said
    assert re.search('the markers of test_misspelt: .*did you mean "swarm"', said)
    assert "test_not_async uses the fixture `cluster`" in said
    assert said.count("\npage: ") == 2


@pytest.mark.slow
def test_pytest_rerunfailures_repeats_a_test_and_its_last_failure_is_explained(tmp_path: Path) -> None:
    pytest.importorskip("pytest_rerunfailures")
    said = pytest_says(tmp_path, FLAKY, "-p", "pytest_trio.plugin", "-p", "pytest_rerunfailures", "--reruns", "2")
    assert "1 failed, 1 passed, 3 rerun" in said, said
    assert said.count("\npage: ") == 1


@pytest.mark.slow
def test_a_project_that_does_not_use_it_pays_nothing_and_keeps_its_names(tmp_path: Path) -> None:
    assert "1 passed" in pytest_says(tmp_path, UNRELATED, is_warm=False)


@pytest.mark.parametrize("mode", cases(slow=["asyncio_mode=auto"], long=["asyncio_mode=strict", "anyio_mode=auto"]))
def test_beside_asyncio_and_anyio_ours_run_under_trio_and_theirs_as_without_us(mode: str, tmp_path: Path) -> None:
    pytest.importorskip("pytest_asyncio")
    beside = ("-p", "pytest_asyncio.plugin", "-p", "anyio.pytest_plugin", "-o", mode, "-rA", "--tb=short")
    said = pytest_says(tmp_path, BESIDE_ASYNCIO, *beside)
    assert re.findall(r"^(\w+) test_it.py::TestOurs", said, re.M) == ["PASSED", "PASSED"], said
    assert "test_marked asks for asyncio, but the fixture `cluster` runs under Trio; take the marker" in said
    assert "the test calls asyncio" in said
    assert "the async fixture `filled` can use `cluster` only if" in said
    without_us = ("-p", f"no:{PLUGIN}", "-o", "markers=cluster", "-k", "theirs")
    alone = pytest_says(tmp_path, BESIDE_ASYNCIO, *beside, *without_us)
    theirs = re.compile(r"^\w+ test_it.py::test_theirs\S*", re.M)
    assert sorted(theirs.findall(said)) == sorted(theirs.findall(alone)) != []


def test_the_asserts_of_the_simulator_are_not_rewritten() -> None:
    assert "@pytest_ar" not in vars(world)
