"""How pytest runs a test with a cluster, and what follows a failure: shrinking, a page, and the way to repeat it.

Each attempt at a smaller schedule is a whole run of the test, with its setup and teardown, so its fixtures are fresh.
"""

import inspect
import re
import time
import zlib
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from _pytest.runner import runtestprotocol  # Not public, but what every plugin that repeats a test relies on.

from algorithms.machine import counted
from playground.cluster import keep_new
from playground.experiments.shrinking import stretches
from playground.io import BadInput, as_argument, read_text, state_folder
from playground.language import parse_step
from playground.model import At
from playground.testing import other_plugins, properties
from playground.testing.markers import read_markers
from playground.testing.repeat_command import repeat_command
from playground.testing.trial import CheckedCluster, Schedule, Trial

MOST_LINES = 30
"""The most lines of a schedule in the terminal."""


class Attempt(NamedTuple):
    """The arguments of the next `Trial` of a test."""

    schedule: Schedule | None = None
    observed: bool = False


ATTEMPT = pytest.StashKey[Attempt]()
TRIAL = pytest.StashKey[Trial]()
FAILED = pytest.StashKey[dict[str, int]]()
"""By test, without its seed: the seed under which it has failed."""
HAS_RUN = pytest.StashKey[bool]()
"""Set after a test's first setup. From then on pytest-trio may have wrapped its function."""


def set_up(item: pytest.Function, seed: int | None) -> CheckedCluster:
    """The value of the fixture `cluster`."""
    if (earlier := item.config.stash.get(FAILED, {}).get(_without_seed(item))) is not None:
        pytest.skip(f"{item.originalname} has already failed under seed {earlier}")
    try:
        item.stash[TRIAL] = _trial(item, seed)
    except BadInput as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    if properties.is_property(item):
        properties.prepare(item)
    elif item.get_closest_marker("trio") and HAS_RUN not in item.stash:
        item.add_marker(pytest.mark.trio(run=partial(_run_for_pytest_trio, item)), append=False)
    item.stash[HAS_RUN] = True
    return item.stash[TRIAL].cluster


def _trial(item: pytest.Function, seed: int | None) -> Trial:
    if HAS_RUN not in item.stash and not inspect.iscoroutinefunction(properties.body_of(item)):
        raise BadInput(f'{item.originalname} uses the fixture `cluster`, so it must be a plain "async def"')
    other_plugins.refuse_asyncio(item)
    settings: dict[str, Any] = {}
    for marker in reversed(list(item.iter_markers("cluster"))):
        settings |= dict(zip(("scenario",), marker.args, strict=False), **marker.kwargs)
    chaos = item.get_closest_marker("chaos")
    path = item.config.option.chaos_schedule
    faults = chaos.kwargs if chaos else None
    scenario, limit = read_markers(item.path, item.originalname, settings, faults, seed, project=item.config.rootpath)
    given = _read_schedule(item.config.invocation_params.dir / path) if path and chaos else None
    return Trial(scenario, limit, *item.stash.get(ATTEMPT, Attempt(given)))


def _read_schedule(path: Path) -> Schedule:
    lines = {number: line for number, line in enumerate(read_text(path).splitlines(), 1) if line.split("#")[0].strip()}
    for number, line in lines.items():
        if not isinstance(parse_step(line, str(path), number), At):
            raise BadInput(f'{path}, line {number}: each line of a schedule has its time, as in "at 1s kill n1"')
    return tuple(lines.values())


def _without_seed(item: pytest.Function) -> str:
    return re.sub(r"(?<=[\[-])seed-?\d+(?=[\]-])", "", item.nodeid) if item.get_closest_marker("chaos") else item.nodeid


def call(item: pytest.Function) -> None:
    __tracebackhide__ = True
    other_plugins.refuse_second_trio(item)
    arguments = {name: item.funcargs[name] for name in inspect.signature(item.obj).parameters if name in item.funcargs}
    if not properties.is_property(item):
        item.stash[TRIAL].run(partial(item.obj, **arguments))
    elif ATTEMPT in item.stash:
        properties.repeat_last_example(item, arguments, item.stash[TRIAL])
    else:
        properties.try_examples(item, arguments, partial(_next_trial, item))


def _next_trial(item: pytest.Function) -> Trial:
    """A trial like the item's present one, which it replaces. The last one is that of the example that is reported."""
    item.stash[TRIAL] = item.stash[TRIAL].fresh()
    return item.stash[TRIAL]


def _run_for_pytest_trio(item: pytest.Item, test: Callable[[], Awaitable[object]], clock: object, **rest: Any) -> None:
    """In place of `trio.run`. `test` includes the async fixtures, so they can use the cluster."""
    __tracebackhide__ = True
    if clock is not None:
        pytest.fail("the fixture `cluster` has its own simulated clock; leave out the other one", pytrace=False)
    item.stash[TRIAL].run(test, **rest)


def run_and_report(item: pytest.Function, following: pytest.Item | None) -> None:
    """What pytest does for every test, with a section added to the report of a failure."""
    if _run_with_reruns(item, following):
        return
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    reports = runtestprotocol(item, log=False, nextitem=following)
    trial = _take_trial(item)
    try:
        for report in reports:
            _explain(report, item, following, trial)
    finally:  # Ctrl-C while it shrinks must not hide the failure.
        for report in reports:
            item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)


def _run_with_reruns(item: pytest.Function, following: pytest.Item | None) -> bool:
    """Let pytest-rerunfailures run the test, if it wants to. pytest itself asks only one plugin, which is this one."""
    plugins = item.config.pluginmanager
    reruns: Any = plugins.get_plugin("rerunfailures") or plugins.get_plugin("pytest_rerunfailures")
    if reruns is None:
        return False
    plugins.register(listener := LastFailure(item, following))
    try:
        return bool(reruns.pytest_runtest_protocol(item=item, nextitem=following))
    finally:
        plugins.unregister(listener)
        _take_trial(item)


class LastFailure:
    """Explains a test that pytest-rerunfailures gives up on. That plugin reports an attempt after its teardown."""

    def __init__(self, item: pytest.Function, following: pytest.Item | None) -> None:
        self._item = item
        self._following = following

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        try:
            _explain(report, self._item, self._following, self._item.stash.get(TRIAL, None))
        except KeyboardInterrupt:  # It must not hide the failure.
            self._item.session.shouldstop = "Ctrl-C while a failure was being shrunk"


def _explain(
    report: pytest.TestReport, item: pytest.Function, following: pytest.Item | None, trial: Trial | None
) -> None:
    if report.when == "setup" and report.failed and trial is not None:
        for advice in other_plugins.advice_on_setup(item):
            _add_section(report, advice)
    if report.when == "call" and report.failed and trial is not None and trial.failure:
        _add_section(report, "\n".join(ScheduleShrinker(item, following, trial).lines()))
        item.config.stash.setdefault(FAILED, {})[_without_seed(item)] = trial.scenario.seed


def _take_trial(item: pytest.Item) -> Trial | None:
    """pytest keeps every item to the end, and must not keep a world with each."""
    if (trial := item.stash.get(TRIAL, None)) is not None:
        del item.stash[TRIAL]
    return trial


def _add_section(report: pytest.TestReport, text: str) -> None:
    """As part of the traceback where that is possible, so that JUnit files have it too."""
    if add := getattr(report.longrepr, "addsection", None):
        add("cluster playground", text)
    else:
        report.sections.append(("cluster playground", text))


class ScheduleShrinker:
    """Finds out how little of its fault schedule the `first` trial of a test needs to fail in the same way."""

    def __init__(self, item: pytest.Function, following: pytest.Item | None, first: Trial) -> None:
        self._item = item
        self._following = following
        self._first = first
        self._end = time.monotonic() + item.config.option.chaos_shrink
        self._repeat = repeat_command(item, first.scenario.seed)

    def lines(self) -> Iterator[str]:
        """The section of the report."""
        first = self._first
        given = self._item.config.option.chaos_schedule
        chaos = first.scenario.chaos
        swarm_draw = first.scenario.swarm_draw
        if advice := list(other_plugins.advice_on_error(first.error)):
            yield from advice
            return
        yield f"seed {first.scenario.seed}{f', profile {chaos.profile}' if chaos else ''}"
        yield from (f"chosen at random: {line}" for line in (swarm_draw.lines() if swarm_draw else ()))
        yield f"repeat: {self._repeat}{f' --chaos-schedule {as_argument(given)}' if given else ''}"
        if self._item.config.getoption("usepdb", False):  # Every attempt would open the debugger.
            return
        schedule = self._shrunk() if first.schedule and self._again(first.schedule) else None
        last = self._again(first.schedule if given and schedule is None else schedule, observed=True)
        if last is None and properties.is_property(self._item):
            yield "there is no page, because the example does not fail by itself; it may draw values while it runs"
            return
        if last is None:
            yield "a second run did not fail in the same way: the test depends on something besides its seed"
            return
        if chaos is not None:
            yield from self._schedule_lines(last.schedule)
        try:
            yield from self._write(last, schedule)
        except (OSError, BadInput) as error:
            yield f"the page cannot be written: {error}"

    def _again(self, schedule: Schedule | None, observed: bool = False) -> Trial | None:
        """Run the test again. Returns the trial if it fails in the same way."""
        self._item.stash[ATTEMPT] = Attempt(schedule, observed)
        option = self._item.config.option
        # Nobody reads these tracebacks, and pytest's own take long.
        style = option.tbstyle
        option.tbstyle = "native"
        try:
            runtestprotocol(self._item, log=False, nextitem=self._following)
        finally:
            option.tbstyle = style
            del self._item.stash[ATTEMPT]
        trial = _take_trial(self._item)
        return trial if trial is not None and trial.failure == self._first.failure else None

    def _shrunk(self) -> Schedule:
        """Leave out all faults, then each half, each quarter and so on, until no single one can go."""
        best = self._first.schedule
        before = None

        def count() -> int:
            return len(best)

        while best != before:
            before = best
            for span in stretches(count):
                if time.monotonic() >= self._end:
                    return best
                if trial := self._again(best[: span.start] + best[span.stop :]):
                    best = trial.schedule
        return best

    def _schedule_lines(self, schedule: Schedule) -> Iterator[str]:
        if not schedule:
            yield "it fails without any of the random faults"
            return
        early = " (--chaos-shrink gives it more time)" if time.monotonic() >= self._end else ""
        yield f"schedule, shrunk from {counted(len(self._first.schedule), 'command')} to {len(schedule)}{early}:"
        yield from (f"  {line}" for line in schedule[:MOST_LINES])
        if len(schedule) > MOST_LINES:
            yield f"  and {len(schedule) - MOST_LINES} more"

    def _write(self, trial: Trial, schedule: Schedule | None) -> Iterator[str]:
        repeat = self._repeat
        if schedule is not None:
            path = self._save(".txt", "".join(f"{line}\n" for line in schedule).encode())
            repeat += f" --chaos-schedule {as_argument(path)}"
            yield f"repeat that: {repeat}"
        yield f"page: {self._save('.html', trial.page(repeat))}"

    def _save(self, suffix: str, content: bytes) -> str:
        """Save a file that is named after the test, and return its path for display. Raises BadInput."""
        name = re.sub(r"\W+", "-", self._item.name)[:100].strip("-")
        path = keep_new(self._folder(), f"{name}-{zlib.crc32(self._item.nodeid.encode()):08x}", suffix, content)
        here = self._item.config.invocation_params.dir
        return str(path.relative_to(here) if path.is_relative_to(here) else path)

    def _folder(self) -> Path:
        config = self._item.config
        if config.option.chaos_reports:
            return Path(config.invocation_params.dir, config.option.chaos_reports)
        return config.cache.mkdir("chaos") if hasattr(config, "cache") else state_folder() / "chaos"
