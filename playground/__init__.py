"""A deterministic simulator of distributed systems. This module exports the supported Python API.

    from playground import Get, Ok, Put, open_cluster, run_simulated

    async def main():
        async with open_cluster(seed=7) as cluster:
            await cluster.call("raft", Put("x", 1))
            await cluster.do("kill leader(raft)")
            assert await cluster.call("raft", Get("x")) == Ok(1)

    run_simulated(main)

Each name is imported when it is first used, so that the command starts quickly. docs/reference/api.md describes them.
The submodules are the implementation: everything that runs without the screen. Start with `session`, then read `runs`.
Nothing here imports Textual.
"""

from __future__ import annotations

import os
from importlib import import_module
from typing import TYPE_CHECKING

from cluster_playground import prepare_imports
from cluster_playground.clashes import require_ours

prepare_imports()
require_ours(os.path.dirname(os.path.dirname(__file__)))

STABLE = {
    "open_cluster": "playground.runs.playing.async_cluster:open_cluster",
    "run_simulated": "playground.runs.playing.async_cluster:run",
    "Cluster": "playground.runs.playing.async_cluster:Cluster",
    "Spec": "playground.session.spec:Spec",
    "service_of": "playground.session.spec:service_of",
    "serve_cluster": "playground.serving.background:serving",
    "Served": "playground.serving.background:Served",
    "check_history": "playground.checks.models:check",
    "BadInput": "playground.io.errors:BadInput",
    "Get": "algorithms.kv:Get",
    "Put": "algorithms.kv:Put",
    "CompareAndSet": "algorithms.kv:CompareAndSet",
    "Append": "algorithms.kv:Append",
    "Ok": "algorithms.machine:Ok",
    "Failed": "algorithms.machine:Failed",
    "Unknown": "algorithms.machine:Unknown",
    "Node": "algorithms.maelstrom:Node",
    "ErrorCode": "algorithms.maelstrom:ErrorCode",
    "always": "algorithms.maelstrom:always",
    "in_the_end": "algorithms.maelstrom:in_the_end",
    "sometimes": "algorithms.maelstrom:sometimes",
    "Asked": "algorithms.machine:Asked",
    "Answer": "algorithms.machine:Answer",
}
"""Where each exported name is defined. Later releases only add to what these offer."""

PROVISIONAL = {
    "load_scenario": "playground.runs.scenarios.what_if:load_edited",
    "run_scenario": "playground.runs.playing.evidence:run_scenario",
    "Scenario": "playground.runs.scenarios.scenario:Scenario",
    "RunResult": "playground.runs.playing.result:RunResult",
    "CheckResult": "playground.checks.verdict:CheckResult",
    "Session": "playground.session.session:Session",
    "System": "playground.session.plugin.system:System",
    "Findings": "playground.checks.findings:Findings",
    "World": "nodes.world:World",
}
"""These names stay too, but they expose parts of the implementation. Only what the guides show of them is promised."""

__all__ = [
    "Answer",
    "Append",
    "Asked",
    "BadInput",
    "CheckResult",
    "Cluster",
    "CompareAndSet",
    "ErrorCode",
    "Failed",
    "Findings",
    "Get",
    "Node",
    "Ok",
    "Put",
    "RunResult",
    "Scenario",
    "Served",
    "Session",
    "Spec",
    "System",
    "Unknown",
    "World",
    "always",
    "check_history",
    "in_the_end",
    "load_scenario",
    "open_cluster",
    "run_scenario",
    "run_simulated",
    "serve_cluster",
    "service_of",
    "sometimes",
]

if TYPE_CHECKING:  # Editors and type checkers cannot follow the tables.
    from algorithms.kv import Append, CompareAndSet, Get, Put
    from algorithms.machine import Answer, Asked, Failed, Ok, Unknown
    from algorithms.maelstrom import ErrorCode, Node, always, in_the_end, sometimes
    from nodes.world import World
    from playground.checks.findings import Findings
    from playground.checks.models import check as check_history
    from playground.checks.verdict import CheckResult
    from playground.io.errors import BadInput
    from playground.runs.playing.async_cluster import Cluster, open_cluster
    from playground.runs.playing.async_cluster import run as run_simulated
    from playground.runs.playing.evidence import run_scenario
    from playground.runs.playing.result import RunResult
    from playground.runs.scenarios.scenario import Scenario
    from playground.runs.scenarios.what_if import load_edited as load_scenario
    from playground.serving.background import Served
    from playground.serving.background import serving as serve_cluster
    from playground.session.plugin.system import System
    from playground.session.session import Session
    from playground.session.spec import Spec, service_of

else:

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module 'playground' has no attribute {name!r}")
        module, _, original = (STABLE | PROVISIONAL)[name].partition(":")
        return getattr(import_module(module), original)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
