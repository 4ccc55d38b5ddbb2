"""Plays the steps of one chaos script on a real cluster."""

from __future__ import annotations

import json
import os
import random
import time
from pathlib import Path

from playground.session.language import Step, parse_condition, write, write_step, write_who
from playground.session.language.steps import Let, Now, RollingRestart, StepAction, Wait, WaitUntil
from playground.session.language.values import Ask, But, Choice, InRole, Named, OnNodes, PlaceSelector, Some, Who
from real_systems import network
from real_systems.cluster import Cluster, wait_until
from real_systems.experiment import Experiment
from real_systems.figures import Fault, Timeline

SECOND = 1_000_000
LONGEST_PHASE = 3.0
"""Seconds. A random wait of up to this puts the fault at any moment between two heartbeats."""


def run(experiment: Experiment, cluster: Cluster, logs: Path) -> Timeline:
    """Run the experiment once, and leave the cluster healthy. All raw logs are kept in `logs`."""
    if unknown := experiment.settings.keys() - {"services", "nodes"} - cluster.SETTINGS:
        raise SystemExit(f"{experiment.name}: {min(unknown)} cannot be set on the real system.")
    offsets = {server: cluster.log_of(server).stat().st_size for server in cluster.servers}
    try:
        cluster.begin_run(experiment, logs)
        time.sleep(random.uniform(0, LONGEST_PHASE))
        timeline = Player(cluster).play(experiment.steps)
        written = {**timeline._asdict(), "faults": [fault._asdict() for fault in timeline.faults]}
        (logs / "timeline.json").write_text(json.dumps(written, indent=1), encoding="utf-8")
        cluster.end_run()
    finally:
        for server, offset in offsets.items():
            (logs / f"{server}.log").write_bytes(cluster.log_of(server).read_bytes()[offset:])
    return timeline


class Player:
    """Applies steps to the processes, and notes when it did what."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._names: dict[str, str] = {}
        self._faults: list[Fault] = []

    def play(self, steps: list[Step]) -> Timeline:
        began = time.time()
        for step in steps:
            self._step(step)
        return Timeline(began, time.time(), self._faults, round(os.getloadavg()[0], 1))

    def _step(self, step: Step) -> None:
        match step:
            case Wait(duration):
                time.sleep(duration / SECOND)
            case WaitUntil(condition, within) if condition == parse_condition("converged(ring)"):
                wait_until(self._cluster.has_converged, "equal replicas", within / SECOND)
            case Let(name, who):
                self._names[name] = random.choice(self._candidates(who))
            case RollingRestart((Some(Choice.ALL),)):
                for server in self._cluster.servers:
                    self._apply("shut down", server)
                    self._apply("restart", server)
                    wait_until(self._cluster.is_healthy, f"{server} to catch up")
            case Now((StepAction(OnNodes(fault, group), lasts=lasts),)):
                self._fault(fault, self._choose(group), lasts / SECOND)
            case Now((StepAction(Ask() as request, lasts=0),)):
                verb, _, name = write(request).rpartition(" ")
                self._apply(verb.removesuffix(" on"), self._names.get(name, name))
            case _:
                raise SystemExit(f"`{write_step(step)}` cannot be applied to a real system.")

    def _fault(self, fault: str, nodes: list[str], lasts: float) -> None:
        for node in nodes:
            self._apply(fault, node)
        if lasts:
            time.sleep(lasts)
            for node in nodes:
                self._apply({"kill": "restart", "pause": "resume", "isolate": "heal"}[fault], node)

    def _apply(self, verb: str, node: str) -> None:
        cluster = self._cluster
        actions = {
            "kill": cluster.kill,
            "shut down": cluster.shut_down,
            "restart": cluster.restart,
            "pause": cluster.pause,
            "resume": cluster.resume,
            "isolate": network.isolate,
            "heal": lambda _: network.heal(),
            "add consumer": cluster.add_consumer,
            "remove consumer": cluster.dismiss,
        }
        if verb not in actions:
            raise SystemExit(f"`{verb} {node}` cannot be applied to a real system.")
        began = time.time()
        actions[verb](node)
        self._faults.append(Fault(verb, node, began, time.time()))

    def _choose(self, group: tuple[Who, ...]) -> list[str]:
        chosen: list[str] = []
        for who in group:
            chosen.append(random.choice([node for node in self._candidates(who) if node not in chosen]))
        return chosen

    def _candidates(self, who: Who) -> list[str]:
        match who:
            case Named(name):
                return [self._names.get(name, name)]
            case Some(Choice.RANDOM):
                return self._cluster.servers
            case But(inner, without):
                excluded = self._candidates(without)
                return [node for node in self._candidates(inner) if node not in excluded]
            case InRole(selector, key) | PlaceSelector(selector, key):
                return self._cluster.find(selector, key)
            case _:
                raise SystemExit(f"`{write_who(who)}` cannot be found in a real system.")
