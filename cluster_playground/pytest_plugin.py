"""What pytest loads in every project that has the playground installed: options, markers and fixtures.

It imports the simulator only when a test asks for `cluster` or `served_cluster` or is marked `simulated`, and only if
no module of the project has the name of one of our packages: `import playground` would run a user's `playground.py`.
"""

from __future__ import annotations

import inspect
import re
import sys
from typing import TYPE_CHECKING, Any, cast

import pytest

from cluster_playground.clashes import PACKAGES, clash, hidden_modules

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterator
    from contextlib import AbstractContextManager

    from playground import Cluster
    from playground.serve import Served

USUAL_SEEDS = 20
MARKERS = (
    "cluster(scenario=None, seed=1, workload=None, may_fail=(), settle='5s', limit='10min', **settings): what the "
    "fixture `cluster` is made of, such as 'side-by-side'; the settings are those of a scenario's table [cluster]",
    f"chaos(seeds={USUAL_SEEDS}, profile='swarm', **settings): run the test under random faults for each seed; "
    "the settings are those of a scenario's table [chaos]",
    "served_cluster(*systems_or_scenario, nodes=3, settings={}, chaos='', seed=1, real_timings=False, may_fail=()): "
    "what the fixture `served_cluster` serves, as for `playground serve`",
    f"simulated(*programs, seeds={USUAL_SEEDS}, **settings): run this plain test in simulated time under faults, with "
    "its real client libraries; the settings are the options of `playground test`",
)


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    add = parser.getgroup("chaos", "random faults of the cluster playground").addoption
    add("--chaos-seeds", type=int, metavar="N", help="run each chaos test under the seeds 1 to N")
    add("--chaos-seed", type=int, metavar="K", help="run under this seed only")
    add("--chaos-schedule", metavar="FILE", help="with --chaos-seed: play these faults instead of random ones")
    add("--chaos-shrink", type=float, default=30, metavar="SECONDS", help="time for shrinking a failure (default: 30)")
    add("--chaos-reports", metavar="FOLDER", help="where the pages of failures go (default: pytest's cache)")
    _keep_asserts(pluginmanager.rewrite_hook)


def _keep_asserts(hook: object) -> None:
    """pytest rewrites the asserts of all packages that come with a plugin, and has no public way to decline.

    That would compile the whole simulator again and slow down its asserts.
    """
    marked: set[str] = getattr(hook, "_must_rewrite", set())
    marked -= {*PACKAGES, "cluster_playground"}
    getattr(hook, "_marked_for_rewrite_cache", {}).clear()


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(_BeforeAnyio())
    for marker in MARKERS:
        config.addinivalue_line("markers", marker)
    if config.option.chaos_seeds is not None and config.option.chaos_seeds < 1:
        raise pytest.UsageError(f"--chaos-seeds takes a number above 0, not {config.option.chaos_seeds}")
    if config.option.chaos_schedule and config.option.chaos_seed is None:
        raise pytest.UsageError("--chaos-schedule needs the --chaos-seed under which it was found")


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Name the project's modules that ours hide. A warning would fail the projects that turn warnings into errors."""
    for sentence in hidden_modules():
        terminalreporter.write_line(sentence, yellow=True)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_load_initial_conftests() -> Generator[None, Any]:
    """Name them also if a conftest.py cannot be imported, since pytest then ends without a summary."""
    outcome = yield
    if outcome.excinfo:
        sys.stderr.writelines(f"{sentence}\n" for sentence in hidden_modules())


@pytest.fixture
def chaos_seed(request: pytest.FixtureRequest) -> int | None:
    """The seed of a chaos test. For other tests it is that of `--chaos-seed`, or None."""
    seed: int | None = getattr(request, "param", request.config.option.chaos_seed)
    return seed


@pytest.fixture
def cluster(request: pytest.FixtureRequest, chaos_seed: int | None) -> Cluster:
    """A simulated cluster for an async test, which runs under Trio in virtual time. Its checks judge the test too."""
    if sentence := clash():
        pytest.fail(sentence, pytrace=False)
    from playground.testing import set_up

    return cast("Cluster", set_up(request.node, chaos_seed))


@pytest.fixture
def served_cluster(request: pytest.FixtureRequest) -> Iterator[Served]:
    """A simulated cluster with TCP ports for real clients. At teardown it is healed and checked."""
    if sentence := clash():
        pytest.fail(sentence, pytrace=False)
    from playground.testing import served_for

    yield from served_for(request.node)


@pytest.fixture(scope="session")
def served_cluster_factory(pytestconfig: pytest.Config) -> Callable[..., AbstractContextManager[Served]]:
    """For a cluster that a module or a session shares: `with served_cluster_factory("kafka") as served: yield served`
    in your own fixture. It takes the arguments of the marker `served_cluster`."""
    if sentence := clash():
        pytest.fail(sentence, pytrace=False)
    from playground.testing import factory_for

    return factory_for(pytestconfig)


def _is_ours(item: pytest.Item | pytest.Metafunc) -> bool:
    """Other projects have their own `cluster` and `chaos`. Only this fixture `cluster` brings `chaos_seed` along."""
    return {"cluster", "chaos_seed"} <= {*getattr(item, "fixturenames", ())}


def _simulated(item: pytest.Item) -> pytest.Mark | None:
    """The marker, unless the project has registered one of that name for itself."""
    marker = item.get_closest_marker("simulated")
    registered = item.config.getini("markers") if marker else ()
    return None if any(re.match(r"\s*simulated\b", line) and line not in MARKERS for line in registered) else marker


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Each seed is a test of its own, so it has fresh fixtures and pytest-xdist can spread them."""
    marker = metafunc.definition.get_closest_marker("chaos")
    option = metafunc.config.option
    if marker is None or not (_is_ours(metafunc) or {"seeds", "profile"} & {*marker.kwargs}):
        return
    name = metafunc.definition.name
    seeds = option.chaos_seeds or marker.kwargs.get("seeds", USUAL_SEEDS)
    if not _is_ours(metafunc):
        pytest.fail(f"{name} is marked chaos, so it needs the playground's fixture `cluster`", pytrace=False)
    seeds = range(1, seeds + 1) if type(seeds) is int else seeds
    if marker.args or not isinstance(seeds, range | list | tuple) or {*map(type, seeds)} != {int}:
        pytest.fail(f"{name}: write the seeds as in chaos(seeds=50) or chaos(seeds=[7, 19])", pytrace=False)
    chosen = list(dict.fromkeys(seeds)) if option.chaos_seed is None else [option.chaos_seed]
    metafunc.parametrize("chaos_seed", chosen, indirect=True, ids="seed{}".format)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_pycollect_makeitem() -> Generator[None, Any]:
    """Take the tests with a cluster back from the plugins that claim async tests."""
    outcome = yield
    items = None if outcome.excinfo else outcome.get_result()
    if isinstance(items, list) and items and all(map(_is_ours, items)) and not clash():
        from playground.testing import for_trio

        outcome.force_result(for_trio(items))


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a simulated test, a property with a cluster, or an async test with one unless pytest-trio has wrapped it."""
    __tracebackhide__ = True
    if (marker := _simulated(pyfuncitem)) is not None:
        if sentence := clash():
            pytest.fail(sentence, pytrace=False)
        from playground.testing import call_as_program

        call_as_program(pyfuncitem, marker)
        return True
    is_property = hasattr(pyfuncitem.obj, "hypothesis")
    if not _is_ours(pyfuncitem) or not (is_property or inspect.iscoroutinefunction(pyfuncitem.obj)):
        return None
    from playground.testing import call

    call(pyfuncitem)
    return True


class _BeforeAnyio:
    """That hook as a plugin of its own. anyio's is `tryfirst` too, and of those pytest calls the newest first."""

    pytest_pyfunc_call = staticmethod(pytest_pyfunc_call)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
    """Explain a failure before it is reported."""
    if not _is_ours(item) or not isinstance(item, pytest.Function) or clash():
        return None
    from playground.testing import run_and_report

    run_and_report(item, nextitem)
    return True
