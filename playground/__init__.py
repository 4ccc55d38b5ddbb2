"""A deterministic simulator of distributed systems. This module exports the supported Python API.

    from playground import open_cluster, run_simulated

    async def main():
        async with open_cluster(seed=7) as cluster:
            await cluster.raft.put("x", 1)
            async with cluster.killed(await cluster.raft.leader()):
                assert await cluster.raft.get("x") == 1

    run_simulated(main)

Each name is imported when it is first used, so that the command starts quickly. docs/reference/api.md describes them.
The submodules are the implementation: everything that runs without the screen. Start with `cluster`, then `runner`.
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
    "open_cluster": "playground.testing.standalone:open_cluster",
    "run_simulated": "playground.testing.cluster:run",
    "Cluster": "playground.testing.cluster:Cluster",
    "RaftClient": "playground.systems.raft.typed_client:RaftClient",
    "RingClient": "playground.systems.ring.typed_client:RingClient",
    "BrokerClient": "playground.systems.broker.typed_client:BrokerClient",
    "Consumer": "playground.systems.broker.typed_consumer:Consumer",
    "TopicRecord": "playground.systems.broker.typed_consumer:TopicRecord",
    "KeeperClient": "playground.systems.keeper.typed_client:KeeperClient",
    "Value": "algorithms.kv:Value",
    "RequestError": "playground.typed_clients.service_client:RequestError",
    "RequestFailed": "playground.typed_clients.service_client:RequestFailed",
    "UnknownOutcome": "playground.typed_clients.service_client:UnknownOutcome",
    "Figures": "playground.typed_clients.figures_in_seconds:Figures",
    "EventStream": "playground.testing.events:EventStream",
    "ClusterEvent": "playground.testing.events:ClusterEvent",
    "Holdings": "playground.testing.balance:Holdings",
    "Move": "playground.testing.balance:Move",
    "HandOver": "playground.testing.balance:HandOver",
    "ChecksFailed": "playground.testing.reports:ChecksFailed",
    "Spec": "playground.model.spec:Spec",
    "service_of": "playground.model.spec:service_of",
    "serve_cluster": "playground.serve.background:serving",
    "Served": "playground.serve.background:Served",
    "check_history": "playground.checks.models:check",
    "BadInput": "playground.io.errors:BadInput",
    "Get": "algorithms.kv:Get",
    "Put": "algorithms.kv:Put",
    "CompareAndSet": "algorithms.kv:CompareAndSet",
    "Append": "algorithms.kv:Append",
    "Ok": "algorithms.machine:Ok",
    "Failed": "algorithms.machine:Failed",
    "Unknown": "algorithms.machine:Unknown",
    "Found": "algorithms.ring.commands:Found",
    "Produced": "algorithms.broker.commands:Produced",
    "Polled": "algorithms.broker.commands:Polled",
    "Node": "algorithms.maelstrom:Node",
    "ErrorCode": "algorithms.maelstrom:ErrorCode",
    "always": "algorithms.maelstrom:always",
    "in_the_end": "algorithms.maelstrom:in_the_end",
    "sometimes": "algorithms.maelstrom:sometimes",
    "Asked": "algorithms.machine:Asked",
    "Answer": "algorithms.machine:Answer",
}
"""Where each exported name is defined."""

PROVISIONAL = {
    "load_scenario": "playground.scripts.files.what_if:load_edited",
    "run_scenario": "playground.runner.evidence:run_scenario",
    "Scenario": "playground.scripts.files.scenario:Scenario",
    "RunResult": "playground.record.run_record:RunRecord",
    "result_as_json": "playground.report.json_report:as_json",
    "embed": "playground.export.film.page:embed",
    "embed_assets": "playground.export.film.page:embed_assets",
    "read_pickled_result": "playground.migrations.pickles:read_pickled_result",
    "CheckResult": "playground.checks.verdict:CheckResult",
    "Session": "playground.cluster.session:Session",
    "System": "playground.system_api.system:System",
    "Findings": "playground.checks.findings:Findings",
    "World": "nodes.world:World",
}
"""These names stay too, but they expose parts of the implementation. Only what the guides show of them is promised."""

SUPPORTING = {
    "Block": "playground.typed_clients.typed_faults:Block",
    "Body": "algorithms.maelstrom:Body",
    "Done": "playground.system_api.running:Done",
    "EventKind": "playground.testing.events:EventKind",
    "HistoryResult": "playground.checks.history_result:HistoryResult",
    "HtmlReport": "playground.testing.reports:HtmlReport",
    "Limits": "playground.serve.ports:Limits",
    "Machine": "algorithms.machine:Machine",
    "Nodes": "playground.typed_clients.typed_faults:Nodes",
    "Observation": "nodes.observation:Observation",
    "Observer": "nodes.observation:Observer",
    "Pace": "nodes.host.clock:Pace",
    "PresetSpec": "playground.model.spec:PresetSpec",
    "Record": "algorithms.machine:Record",
    "ServiceSpec": "playground.model.spec:ServiceSpec",
    "Stuck": "nodes.host.waiters:Stuck",
    "WorkloadSpec": "playground.model.workload:WorkloadSpec",
}
"""The further types that stable signatures name or raise. They stay, and their members are provisional."""

__all__ = [
    "Answer",
    "Append",
    "Asked",
    "BadInput",
    "Block",
    "Body",
    "BrokerClient",
    "CheckResult",
    "ChecksFailed",
    "Cluster",
    "ClusterEvent",
    "CompareAndSet",
    "Consumer",
    "Done",
    "ErrorCode",
    "EventKind",
    "EventStream",
    "Failed",
    "Figures",
    "Findings",
    "Found",
    "Get",
    "HandOver",
    "HistoryResult",
    "Holdings",
    "HtmlReport",
    "KeeperClient",
    "Limits",
    "Machine",
    "Move",
    "Node",
    "Nodes",
    "Observation",
    "Observer",
    "Ok",
    "Pace",
    "Polled",
    "PresetSpec",
    "Produced",
    "Put",
    "RaftClient",
    "Record",
    "RequestError",
    "RequestFailed",
    "RingClient",
    "RunResult",
    "Scenario",
    "Served",
    "ServiceSpec",
    "Session",
    "Spec",
    "Stuck",
    "System",
    "TopicRecord",
    "Unknown",
    "UnknownOutcome",
    "Value",
    "WorkloadSpec",
    "World",
    "always",
    "check_history",
    "embed",
    "embed_assets",
    "in_the_end",
    "load_scenario",
    "open_cluster",
    "read_pickled_result",
    "result_as_json",
    "run_scenario",
    "run_simulated",
    "serve_cluster",
    "service_of",
    "sometimes",
]

if TYPE_CHECKING:  # Editors and type checkers cannot follow the tables.
    from contextlib import AbstractAsyncContextManager
    from pathlib import Path

    from algorithms.broker.commands import Polled, Produced
    from algorithms.kv import Append, CompareAndSet, Get, Put, Value
    from algorithms.machine import Answer, Asked, Failed, Machine, Ok, Record, Unknown
    from algorithms.maelstrom import Body, ErrorCode, Node, always, in_the_end, sometimes
    from algorithms.ring.commands import Found
    from nodes.host.clock import Pace
    from nodes.host.waiters import Stuck
    from nodes.observation import Observation, Observer
    from nodes.world import World
    from playground.checks.findings import Findings
    from playground.checks.history_result import HistoryResult
    from playground.checks.models import check as check_history
    from playground.checks.verdict import CheckResult
    from playground.cluster.session import Session
    from playground.export.film.page import embed, embed_assets
    from playground.io.errors import BadInput
    from playground.migrations.pickles import read_pickled_result
    from playground.model.spec import PresetSpec, ServiceSpec, Spec, service_of
    from playground.model.workload import WorkloadSpec
    from playground.record.run_record import RunRecord as RunResult
    from playground.report.json_report import as_json as result_as_json
    from playground.runner.evidence import run_scenario
    from playground.scripts.files.scenario import Scenario
    from playground.scripts.files.what_if import load_edited as load_scenario
    from playground.serve.background import Served
    from playground.serve.background import serving as serve_cluster
    from playground.serve.ports import Limits
    from playground.system_api.running import Done
    from playground.system_api.system import System
    from playground.systems.broker.typed_client import BrokerClient
    from playground.systems.broker.typed_consumer import Consumer, TopicRecord
    from playground.systems.keeper.typed_client import KeeperClient
    from playground.systems.raft.typed_client import RaftClient
    from playground.systems.ring.typed_client import RingClient
    from playground.testing.balance import HandOver, Holdings, Move
    from playground.testing.cluster import Cluster as _Cluster
    from playground.testing.cluster import run as run_simulated
    from playground.testing.events import ClusterEvent, EventKind, EventStream
    from playground.testing.reports import ChecksFailed, HtmlReport
    from playground.typed_clients.figures_in_seconds import Figures
    from playground.typed_clients.service_client import RequestError, RequestFailed, UnknownOutcome
    from playground.typed_clients.typed_faults import Block, Nodes

    # The cluster finds its clients through the systems' registry, because shared code imports no system. This module
    # is above them all, so it can tell type checkers what the cluster will find.
    class Cluster(_Cluster):
        """A running cluster. Each client is on the calling task's client node."""

        raft: RaftClient
        ring: RingClient
        broker: BrokerClient
        keeper: KeeperClient

    def open_cluster(
        spec: Spec | str | Path | None = None,
        seed: int | str | None = None,
        observers: tuple[Observer, ...] = (),
        *,
        checks: bool = False,
        measure: bool = True,
        **settings: object,
    ) -> AbstractAsyncContextManager[Cluster]:
        """Run a cluster on Trio's clock until the end of the block."""
        ...

else:

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module 'playground' has no attribute {name!r}")
        module, _, original = (STABLE | PROVISIONAL | SUPPORTING)[name].partition(":")
        return getattr(import_module(module), original)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
