"""What a user sees of a failing test: only their own lines, Hypothesis's smallest example, and a shrunk schedule."""

import re
from pathlib import Path

import pytest
from helpers.manual import ONLY_OUR_PLUGIN, run
from msgspec.structs import replace

from playground import BadInput
from playground.testing.markers import read_markers
from playground.testing.tracebacks import without_our_frames
from playground.testing.trial import Trial

TESTS = """
import pytest, trio
from hypothesis import assume, given, settings, strategies as st

pytestmark = pytest.mark.cluster(nodes=1)

async def test_mistyped(cluster):
    await cluster.do("kil n1")

async def test_unanswered_in_a_task(cluster):
    async with cluster.killed("n1"), trio.open_nursery() as nursery:
        nursery.start_soon(write, cluster)

async def write(cluster):
    await cluster.raft.put("x", 1)

# To draw a number, Hypothesis would first search all our modules for constants, which takes seconds.
@settings(database=None, derandomize=True)
@given(first=st.booleans(), second=st.booleans())
async def test_property(cluster, first, second):
    assume(first or not second)
    assert cluster.now == 0
    await cluster.sleep(0.001)
    assert not first

@pytest.fixture
def helper(cluster):
    return cluster

@given(number=st.integers())
async def test_stale_fixture(cluster, helper, number):
    pass

@pytest.mark.cluster(nodes=3)
@pytest.mark.chaos(seeds=[1], profile="uniform", only=["bounce"], gap="100ms", duration="400ms")
async def test_shrunk(cluster):
    async with cluster.slowed("n1", "n2", 0.01):
        await cluster.outlast_chaos()
    assert all(cluster.world.node(each).life == 1 for each in cluster.nodes)
"""


@pytest.mark.slow
def test_a_report_has_the_users_lines_the_smallest_example_and_the_smallest_schedule(tmp_path):
    (tmp_path / "test_own.py").write_text(TESTS, encoding="utf-8")
    output = run("pytest -q --tb=short test_own.py", tmp_path, warm=False, **ONLY_OUR_PLUGIN).stdout
    assert "4 failed, 1 error" in output, output
    assert set(re.findall(r"^(\S+):\d+: in ", output, re.MULTILINE)) == {"test_own.py"}
    assert re.search(r"first=True,\nE +second=False,", output)
    assert "the fixture `helper` cannot use it" in output
    assert re.search(r"shrunk from \d+ commands to 1:\n  at \S+ (kill|restart) n\d\n", output)
    assert output.count("\npage: ") == 4


@pytest.mark.slow
def test_a_failure_on_a_cluster_with_a_head_start_has_a_page():
    scenario, limit = read_markers(Path(__file__), "a", {"scenario": "production", "nodes": 3}, None, None)
    spec = replace(scenario.spec, head_start=100_000)
    trial = Trial(replace(scenario, spec=spec), limit, observed=True)

    async def fails():
        raise LookupError("the user's own")

    with pytest.raises(LookupError):
        trial.run(fails)
    assert b"LookupError" in trial.page("pytest")


@pytest.mark.parametrize(("kind", "frames"), [(BadInput, 1), (KeyError, 2)])
def test_our_frames_stay_only_for_a_bug_of_the_playground(kind, frames):
    exec("def fail(kind): raise kind()", ours := {"__name__": "playground.somewhere"})
    with pytest.raises(kind) as raised:
        ours["fail"](kind)
    without_our_frames(ExceptionGroup("tasks", [raised.value]))
    assert len(pytest.ExceptionInfo.from_exception(raised.value).traceback) == frames
