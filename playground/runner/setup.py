"""Describes what a run has simulated, so that its report can be read without its script."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Record
from nodes.draws import typical
from playground.config.timings import cluster_line, short_timeouts
from playground.config.zones import nodes_in, zone_names
from playground.language.write import write_step
from playground.model.load import busy_clients, usual_rate
from playground.scripts.files.scenario import Scenario
from playground.system_api.registry import system_of


class RunSetup(Record, frozen=True):
    """The nodes, network and script of a run. Times are microseconds."""

    servers: tuple[str, ...]
    """The servers at the start."""
    zones: dict[str, tuple[str, ...]]
    """The servers and clients in each zone, including those that were added; empty if there are no zones."""
    latency: int
    """The typical one-way latency of a link."""
    latency_between_zones: int | None
    """The same for a link between two zones; None if it does not differ."""
    cluster: str
    """The preset and the real systems that it imitates, without advice; empty if there is no preset."""
    clients: tuple[str, ...]
    """The clients that run a workload."""
    rates: dict[str, float]
    """The requests per second that these clients send to each service with an open-loop workload."""
    question: str
    """The question in the first line of the script; empty if it has none."""
    script: str
    """A chaos script with the settings and steps of the run; empty for a scenario in TOML."""
    topics: tuple[str, ...] = ()
    """A description of each topic, if the script declares any."""


def setup_of(scenario: Scenario, nodes: Sequence[str]) -> RunSetup:
    """Describe a scenario whose cluster ends up with these `nodes`."""
    spec = scenario.spec
    network = spec.network
    rates = {}
    topics: list[str] = []
    for service in spec.services:
        topics += system_of(service.kind).inspection.declared_topics(service, spec)
        workload = spec.work(service.name)
        if workload is not None and workload.kind == "open":
            rates[service.name] = usual_rate(spec, service.name)
    return RunSetup(
        servers=spec.nodes,
        zones={zone: nodes_in(spec, zone, tuple(nodes)) for zone in zone_names(spec)},
        latency=typical(network.latency),
        latency_between_zones=typical(network.between_zones) if network.between_zones else None,
        cluster=cluster_line(spec, scenario.cluster, with_advice=False) or short_timeouts(spec),
        clients=tuple(dict.fromkeys(client for client, _ in busy_clients(spec))),
        rates=rates,
        question=scenario.question,
        script=_script(scenario) if scenario.is_script else "",
        topics=tuple(topics),
    )


def _script(scenario: Scenario) -> str:
    """Write the scenario as a script. Unlike the script's file, this includes the settings from the command line."""
    lines = [f"use {scenario.cluster}"] if scenario.cluster else []
    lines += [f"set {setting}" for setting in scenario.stated]
    lines += [write_step(line.step) for line in scenario.lines]
    return "\n".join(lines)
