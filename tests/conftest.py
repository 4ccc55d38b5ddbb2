"""Options of the whole suite; pytest reads them here only."""

from __future__ import annotations

import gc
import multiprocessing
import os
import shlex
import shutil
import signal
import sys
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest
from helpers import tiers
from helpers.xdist_workers import is_worker, one_worker_at_a_time
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

settings.register_profile("seeded", derandomize=True, deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("seeded")
"""Every run tries the same examples. Tests check results, and not the speed of the machine."""
settings.register_profile("long", settings.get_profile("seeded"), derandomize=False, max_examples=1_000)
"""For `make test-long`: more examples, and new ones each time."""

providers._get_local_constants = providers.Constants
"""Hypothesis would also draw from the constants of all modules that are imported. Its examples would then depend on
which other tests run, and each process would spend seconds on parsing those modules."""

if sys.platform == "linux":
    multiprocessing.set_start_method("fork", force=True)
"""A sweep forks only while its process has one thread, and only a fork inherits a test's patches. Results would
otherwise depend on the threads that earlier tests have left. The other start methods are tested in subprocesses."""

signal.signal(signal.SIGINT, signal.default_int_handler)
if hasattr(signal, "SIGHUP") and signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:
    signal.signal(signal.SIGHUP, lambda *_: None)
"""Tests that start in the background, or under nohup, ignore these signals, and so would every program they start."""

NEED_LINUX = ["playground/cli/test_hostile_input.py", "playground/cli/test_unwanted_ends.py"]
"""They watch processes through /proc."""
NEED_UNIX = [
    "test_install.py",
    "test_manual.py",
    "tui/test_monkey.py",
    "tui/test_terminal.py",
]
"""They use pseudo-terminals or a POSIX shell."""
collect_ignore = {"linux": [], "win32": NEED_LINUX + NEED_UNIX}.get(sys.platform, NEED_LINUX)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--accept", action="store_true", help="rewrite the expected transcripts and screenshots")
    parser.addoption("--rotation", type=int, help="run only the long seeds and sizes whose turn this number gives")
    parser.addoption("--part", default="1/1", metavar="K/N", help="run only the K-th of N parts of the files")


def pytest_configure(config: pytest.Config) -> None:
    if _names_only_files(config):
        config.option.markexpr = "not long"
    tiers.wants_long = "not long" not in config.option.markexpr


def _names_only_files(config: pytest.Config) -> bool:
    """Return whether the command names only files or tests, and no marks. Many files have only slow tests."""
    names_marks = any(argument.startswith("-m") for argument in config.invocation_params.args)
    return not names_marks and all(argument.partition("::")[0].endswith(".py") for argument in config.args)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int | None:
    """One more than there are cores, because tests of the screen and of real clients wait for much of their time."""
    if config.option.numprocesses != "auto" or "PYTEST_XDIST_AUTO_NUM_WORKERS" in os.environ:
        return None
    return 1 + (len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1)


@pytest.fixture(autouse=True, scope="session")
def _away_from_home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """What the playground keeps goes to a temporary folder, and it prints the same on every build server."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
        patch.setenv("XDG_DATA_HOME", str(tmp_path_factory.mktemp("data")))
        patch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")  # As in users' CI. The tests of consent remove it.
        for name in ("GITHUB_ACTIONS", "GITHUB_WORKSPACE", "PLAYGROUND_STORE"):
            patch.delenv(name, raising=False)
        yield


@pytest.fixture(autouse=True)
def _without_earlier_failures() -> None:
    """`playground test` begins with the failure that it has found last, which must not be another test's."""
    shutil.rmtree(Path(os.environ["XDG_STATE_HOME"], "cluster-playground", "earlier"), ignore_errors=True)


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Iterator[None]:
    """Modules and collected tests stay to the end, so the garbage collector has nothing to find among them."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.set_threshold(50_000, 5, 5)
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Iterator[None]:
    """The first worker that imports a file rewrites its asserts and compiles it, with all that it imports."""
    # All workers collect in step, so without the lock each would find the cache on the disk empty.
    with one_worker_at_a_time(collector.path) if isinstance(collector, pytest.Module) else nullcontext():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(items: list[pytest.Item], config: pytest.Config) -> Iterator[None]:
    """Tests of the screen wait for half of their time, so one worker begins with them while the others compute.

    At the end of the list, all workers would share them, and wait together.
    """
    _refuse_functions_that_ci_never_runs(items, config)
    yield
    _keep_own_share(items, config)
    if is_worker():
        screen = f"{Path(__file__).parent / 'tui'}{os.sep}"
        items.sort(key=lambda item: not str(item.path).startswith(screen))


def _keep_own_share(items: list[pytest.Item], config: pytest.Config) -> None:
    """Deselect the tests of other jobs, and the long cases of other rotations."""
    part, parts = map(int, config.option.part.split("/"))
    waiting = set()
    if config.option.rotation is not None:
        long = [item.nodeid for item in items if item.get_closest_marker("long")]
        waiting = set(long) - tiers.in_rotation(long, config.option.rotation)

    def is_own(item: pytest.Item) -> bool:
        return item.nodeid not in waiting and tiers.part_of(item.nodeid, parts) == part

    config.hook.pytest_deselected(items=[item for item in items if not is_own(item)])
    items[:] = filter(is_own, items)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """The next rotation has other seeds, so print the command that repeats each failure."""
    if config.option.rotation is not None:
        for report in terminalreporter.stats.get("failed", []):
            terminalreporter.line(f"To repeat this failure: python -m pytest -m '' {shlex.quote(report.nodeid)}")


def _refuse_functions_that_ci_never_runs(items: list[pytest.Item], config: pytest.Config) -> None:
    """Only a test that needs an install or a real server may have nothing but long cases."""
    if any("::" in argument for argument in config.args):  # Then we see only some cases of a function.
        return
    functions = {item.nodeid.partition("[")[0] for item in items}
    for item in items:
        has_no_cases = any("empty parameter set" in mark.kwargs.get("reason", "") for mark in item.iter_markers("skip"))
        if item.get_closest_marker("outside") or not (has_no_cases or item.get_closest_marker("long")):
            functions.discard(item.nodeid.partition("[")[0])
    if functions:
        raise pytest.UsageError(
            f"Give each a case that is not long, or mark it `outside`: {', '.join(sorted(functions))}"
        )


@pytest.fixture(autouse=True, scope="module")
def _survivors_are_not_visited_again() -> None:
    """What earlier files have left behind is imported modules and caches, which every full collection would walk."""
    gc.collect()
    gc.freeze()
