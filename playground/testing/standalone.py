"""`open_cluster`: a cluster for a Trio program that runs without pytest."""

from __future__ import annotations

import warnings
from collections.abc import AsyncIterator
from math import inf
from pathlib import Path
from typing import Any

import trio

from algorithms.units import SECOND
from nodes.host import SteppingClock, Stuck
from nodes.host.batches import CAN_SEED_BATCHES
from nodes.observation import Observer
from playground.extras.hosts.program.failures import TESTED_TRIO
from playground.io.errors import BadInput
from playground.runs.playing.async_cluster import Cluster
from playground.runs.playing.blocks import block
from playground.session.session import Session
from playground.session.spec import Spec
from playground.testing.markers import read_markers


@block
async def open_cluster(
    spec: Spec | str | Path | None = None,
    seed: int | str | None = None,
    observers: tuple[Observer, ...] = (),
    **settings: Any,
) -> AsyncIterator[Cluster]:
    """Start a cluster that uses Trio's time until the end of the block. It takes a `Spec`, or the arguments of the
    marker `cluster`, as in `open_cluster("side-by-side", nodes=7)`. It has no random faults, checks or figures, and
    no `limit` unless you give one.

    This requires a `SteppingClock`: use `run_simulated`, or a pytest-trio fixture that returns one.
    """
    if not isinstance(trio.lowlevel.current_clock(), SteppingClock):
        ways = "use the fixture `cluster` in pytest, without autojump_clock, or else playground.run_simulated(main)"
        raise BadInput(f"a cluster needs its own virtual clock; {ways}")
    warn_of_unseeded_tasks()
    chosen, usual_seed, limit = _read_arguments(spec, settings)
    cluster = Cluster(Session(chosen, usual_seed if seed is None else seed, observers))
    async with cluster.opened():
        with trio.move_on_at(limit) as scope:
            yield cluster
        if scope.cancelled_caught:
            raise Stuck(f"The program has reached the `limit` of its cluster at {cluster.now:g} s")


def warn_of_unseeded_tasks() -> None:
    """Warn if a seed does not repeat a run under this version of Trio."""
    if not CAN_SEED_BATCHES:
        problem = f"the playground cannot seed the order of tasks in Trio {trio.__version__}, so runs may differ"
        warnings.warn(f"{problem}; {TESTED_TRIO}", RuntimeWarning, stacklevel=1)


def _read_arguments(spec: object, settings: dict[str, Any]) -> tuple[Spec, int | str, float]:
    """The cluster, its seed unless one is given, and its limit in seconds. Raises BadInput."""
    if isinstance(spec, Spec | None) and not settings:
        return spec or Spec(), 1, inf
    if isinstance(spec, Spec):
        raise BadInput(f"open_cluster takes either a Spec or settings such as {next(iter(settings))}, not both")
    if not isinstance(spec, str | Path | None):
        raise BadInput(f'open_cluster takes a name such as "side-by-side", a file or a Spec, not {spec!r}')
    name = "open_cluster"
    scenario, limit = read_markers(Path(name), name, {"scenario": spec} | settings, None, None, given_as="arguments")
    return scenario.spec, scenario.seed, limit / SECOND if "limit" in settings else inf
