"""`open_cluster`: a cluster for a Trio program that runs without pytest."""

from __future__ import annotations

import warnings
from collections.abc import AsyncIterator
from math import inf
from pathlib import Path
from typing import Any

import trio
from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.host import SteppingClock, Stuck
from nodes.host.batches import CAN_SEED_BATCHES
from nodes.observation import Observer
from playground.config import time_to_settle
from playground.io import BadInput
from playground.model import Spec
from playground.runner import Run, check_names
from playground.scripts.files import SETTLE, Scenario
from playground.testing.cluster import Cluster
from playground.testing.markers import read_markers
from playground.testing.on_demand import OnDemandRun, can_measure_later
from playground.testing.reports import require_checks
from playground.typed_clients import block
from playground.usercode.hosts.program import TESTED_TRIO


@block
async def open_cluster(
    spec: Spec | str | Path | None = None,
    seed: int | str | None = None,
    observers: tuple[Observer, ...] = (),
    *,
    checks: bool = False,
    measure: bool = True,
    **settings: Any,
) -> AsyncIterator[Cluster]:
    """Run a cluster on Trio's clock until the end of the block. Pass a `Spec`, or a preset name and settings, as in
    `open_cluster("side-by-side", nodes=7)`. With `checks=True`, leaving the block heals all faults and runs the checks,
    which can raise ChecksFailed. `measure=False` is faster if you need no metrics or reports. If you request them
    anyway, they are computed from a replay, which raises BadInput if it diverges from the original run.

    This requires a `SteppingClock`: use `run_simulated`, or a pytest-trio fixture that returns one.
    """
    _require_virtual_clock()
    warn_of_unseeded_tasks()
    scenario, limit = _read_arguments(spec, settings)
    if not checks:
        scenario = _without_unknown_checks(scenario)
    if checks or measure or not can_measure_later(scenario.spec):
        running = Run(scenario, seed, observers=tuple(observers))
        cluster = Cluster(running.session)
    else:
        on_demand = OnDemandRun(scenario, seed, tuple(observers))
        cluster = Cluster(on_demand.session, on_demand)
    async with cluster.opened():
        with trio.move_on_after(limit) as scope:
            yield cluster
        if scope.cancelled_caught:
            raise Stuck(f"The program has reached the `limit` of its cluster at {cluster.now:g} s")
    if checks:
        require_checks(running.play())


def _require_virtual_clock() -> None:
    try:
        clock = trio.lowlevel.current_clock()
    except RuntimeError:
        remedy = "call playground.run_simulated(main) in place of asyncio.run(main()) or a notebook's `await main()`"
        raise BadInput(f"a cluster runs under Trio, in simulated time; {remedy}") from None
    if not isinstance(clock, SteppingClock):
        ways = "call playground.run_simulated(main), or in pytest use the fixture `cluster`, without autojump_clock"
        raise BadInput(f"a cluster needs its own simulated clock; {ways}")


def warn_of_unseeded_tasks() -> None:
    """Warn if a seed does not repeat a run under this version of Trio."""
    if not CAN_SEED_BATCHES:
        problem = f"the playground cannot seed the order of tasks in Trio {trio.__version__}, so runs may differ"
        warnings.warn(f"{problem}; {TESTED_TRIO}", RuntimeWarning, stacklevel=1)


def _read_arguments(spec: object, settings: dict[str, Any]) -> tuple[Scenario, float]:
    """The cluster as a scenario without steps, and its limit in seconds. Raises BadInput."""
    name = "open_cluster"
    if isinstance(spec, Spec | None) and not settings:
        spec = spec or Spec()
        scenario = Scenario.of_spec(spec, name, settle=time_to_settle(spec, SETTLE))
        return replace(scenario, is_from_python=True), inf
    if isinstance(spec, Spec):
        raise BadInput(f"open_cluster takes either a Spec or settings such as {next(iter(settings))}, not both")
    if not isinstance(spec, str | Path | None):
        raise BadInput(f'open_cluster takes a name such as "side-by-side", a file or a Spec, not {spec!r}')
    scenario, limit = read_markers(Path(name), name, {"scenario": spec} | settings, None, None, given_as="arguments")
    return scenario, limit / SECOND if "limit" in settings else inf


def _without_unknown_checks(scenario: Scenario) -> Scenario:
    """A program that asks for no checks is not refused for what its `may_fail` names."""
    known = check_names(scenario.spec)
    may_fail = tuple(name for name in scenario.expect.may_fail if name in known)
    return replace(scenario, expect=replace(scenario.expect, may_fail=may_fail))
