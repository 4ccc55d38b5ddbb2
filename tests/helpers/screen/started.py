"""Clusters that have finished starting. Each starts once in a process, and every test gets a copy of its own."""

from __future__ import annotations

import json
from contextlib import closing
from math import inf

from playground.config.default_cluster import showcase
from playground.config.variation import varied
from playground.model.spec import Spec
from tui.live.keyframe_saver import restore
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, Pace
from tui.live.runs import new_cluster_run, run_until_ready

_KEYFRAMES = {}


def reduced(spec: Spec, *services: str) -> Spec:
    """The cluster with only these services. Of the default cluster's cost, the broker has 40%, and each other 15%."""
    return varied(spec, [f"services={json.dumps(services)}"])


def showing(*services: str) -> Spec:
    """The default cluster with only these services, or else with the three whose tiles it shows at first."""
    return reduced(showcase(), *services or ("ring", "raft", "broker"))


def at_work(spec: Spec, seed: int = 1, pace: Pace = AUTOMATIC, paused: bool = True, then: int = 0) -> LiveRun:
    """What `new_cluster_run` and `run_until_ready` give, `then` microseconds later."""
    key = repr(spec), seed, then
    if key not in _KEYFRAMES:
        with closing(new_cluster_run(spec, seed, pace, defers_host=True)) as first:
            run_until_ready(first)
            first.run_to(first.now + then)
            assert first.save_keyframe()
            _KEYFRAMES[key] = first.branches.keyframes.kept[-1]
    session, log, monitor = restore(_KEYFRAMES[key])
    session.kept = {}
    run = LiveRun(session, log, pace, paused, monitor)
    run_until_ready(run)
    return run


def only_forwards(run: LiveRun) -> LiveRun:
    """The run, without the keyframes that it would keep for going back."""
    run.keyframe_saver.postpone(inf)
    return run


def unsaved(run: LiveRun) -> LiveRun:
    """The run, without the archive that only saving needs. It takes a tenth of the time."""
    run.log.archive = None
    return run
