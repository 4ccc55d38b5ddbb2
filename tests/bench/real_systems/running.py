"""Plays the steps of one chaos script on a real cluster, with the meaning that they have in the simulator.

The simulator's own code says which faults a command consists of, and what ends one of several that overlap. A step
waits for the end of the faults above it, unless it begins with `at`. A shutdown is waited for, and its `for` counts
from the end of the process.
"""

from __future__ import annotations

import json
import os
import random
import time
from pathlib import Path

from msgspec.structs import replace

from algorithms.units import SECOND
from nodes import faults
from playground.cluster.commands.standing_faults import StandingFault, StandingFaults
from playground.config.production import REAL_GRACE
from playground.language import faults_of, parse_condition, write_command, write_step, write_who
from playground.model.requests import as_node_shutdown
from playground.model.steps import At, Let, Now, RollingRestart, Step, StepAction, Wait, WaitUntil
from playground.model.values import (
    Ask,
    But,
    Choice,
    Command,
    Group,
    InRole,
    Named,
    OnLinks,
    OnNodes,
    PlaceSelector,
    Some,
    Who,
    names_in,
)
from real_systems import network
from real_systems.cluster import APPLICATION, Cluster, Stuck, wait_until
from real_systems.experiment import Experiment
from real_systems.figures import Fault, Timeline

SEVERAL = (Some(Choice.REST), Some(Choice.ALL), Some(Choice.EVERYONE))
"""The selectors that mean all their candidates."""


def run(experiment: Experiment, cluster: Cluster, logs: Path) -> Timeline:
    """Run the experiment once, and leave the cluster healthy. All raw logs are kept in `logs`."""
    steps = [line.step for line in experiment.scenario().lines]
    offsets = {server: cluster.log_of(server).stat().st_size for server in cluster.servers}
    try:
        cluster.begin_run(experiment, logs)
        time.sleep(random.uniform(0, cluster.PERIOD))  # Otherwise each run would meet the timers in the same phase.
        timeline = Player(cluster).play(steps)
        written = {**timeline._asdict(), "faults": [fault._asdict() for fault in timeline.faults]}
        (logs / "timeline.json").write_text(json.dumps(written, indent=1), encoding="utf-8")
        cluster.end_run()
    finally:
        added = dict.fromkeys(cluster.servers, 0)
        for server, offset in (added | offsets).items():
            (logs / f"{server}.log").write_bytes(cluster.log_of(server).read_bytes()[offset:])
    return timeline


class Player:
    """Applies steps to the processes and links, and notes when it did what."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._nodes = [*cluster.servers, *network.CLIENT_NODES]
        self._began = time.time()
        self._names: dict[str, str] = {}
        self._faults: list[Fault] = []
        self._standing = StandingFaults()
        self._ends: dict[StandingFault, float] = {}
        """The faults with a duration, and when it is over."""
        self._cuts: set[network.Link] = set()
        self._losses: dict[network.Link, float] = {}

    def play(self, steps: list[Step]) -> Timeline:
        for step in steps:
            if self._ends and not isinstance(step, At):
                self._sleep_until(max(self._ends.values()))
            self._step(step)
        return Timeline(self._began, time.time(), self._faults, round(os.getloadavg()[0], 1))

    def _step(self, step: Step) -> None:
        match step:
            case Wait(duration):
                self._sleep_until(time.time() + duration / SECOND)
            case WaitUntil(condition, within) if condition == parse_condition("converged(ring)"):
                wait_until(self._cluster.has_converged, "equal replicas", within / SECOND)
            case Let(name, who):
                (self._names[name],) = names_in(self._choose((who,)))
            case RollingRestart((Some(Choice.ALL),)):
                for server in self._cluster.servers:
                    self._act(OnNodes("shut down", (Named(server),)))
                    self._act(OnNodes("restart", (Named(server),)))
                    wait_until(self._cluster.is_healthy, f"{server} to catch up")
            case At(at, actions):
                self._sleep_until(self._began + at / SECOND)
                self._step(Now(actions))
            case Now((StepAction(Ask() as request, lasts=0),)) if shutdown := as_node_shutdown(request):
                self._act(self._resolved(shutdown))
            case Now((StepAction(Ask() as request, lasts=0),)):
                self._ask(request)
            case Now((StepAction(command, lasts=lasts),)):
                self._act(self._resolved(command), lasts / SECOND)
            case _:
                raise _impossible(write_step(step))

    def _sleep_until(self, until: float) -> None:
        """Meanwhile, end the faults whose time is over."""
        for standing, end in sorted(self._ends.items(), key=lambda item: item[1]):
            if end <= until:
                time.sleep(max(0, end - time.time()))
                del self._ends[standing]
                self._apply(self._standing.take_back(standing))
        time.sleep(max(0, until - time.time()))

    # ------------------------------------------------------------ commands

    def _ask(self, request: Ask) -> None:
        verb, _, name = write_command(request).rpartition(" ")
        verb = verb.removesuffix(" on")
        name = self._names.get(name, name)
        actions = {
            "add consumer": self._cluster.add_consumer,
            "remove consumer": self._cluster.dismiss,
            "add node": self._add_node,
            "remove node": self._cluster.remove_node,
        }
        if verb not in actions:
            raise _impossible(write_command(request))
        self._faults.append(Fault(verb, name, time.time()))
        actions[verb](name)

    def _add_node(self, server: str) -> None:
        if server not in network.SERVERS:
            raise _impossible(f"add node {server}")
        self._cluster.add_node(server)
        self._nodes.append(server)

    def _act(self, command: Command, lasts: float = 0) -> None:
        standing = self._standing.add(command, self._nodes, at=0, is_timed=bool(lasts))
        self._apply([command])
        if isinstance(command, OnNodes) and command.fault == "shut down":
            self._await_exit(names_in(command.nodes))
        if lasts:
            self._ends[standing] = time.time() + lasts

    def _await_exit(self, nodes: tuple[str, ...]) -> None:
        deadline = time.time() + REAL_GRACE / SECOND
        while any(map(self._cluster.is_up, nodes)) and time.time() < deadline:
            self._sleep_until(time.time() + 0.01)
        for node in nodes:
            self._cluster.kill(node)
            self._faults.append(Fault("exit", node, time.time()))

    def _apply(self, commands: list[Command]) -> None:
        """All links change at once, so that no packet slips through a cut that is healed and restored."""
        before = self._dropped()
        for command in commands:
            if isinstance(command, OnNodes):
                self._signal(command)
            else:
                self._change_links(command)
        if self._dropped() != before:
            network.drop(self._dropped())

    def _signal(self, command: OnNodes) -> None:
        cluster = self._cluster
        actions = {
            "kill": cluster.kill,
            "shut down": cluster.terminate,
            "restart": cluster.restart,
            "pause": cluster.pause,
            "resume": cluster.resume,
            "disk wipe": cluster.wipe,
        }
        for node in names_in(command.nodes):
            # The application's log of requests would not survive a fault of its process.
            if command.fault not in actions or node not in cluster.processes or node == APPLICATION:
                raise _impossible(write_command(command))
            self._faults.append(Fault(command.fault, node, time.time()))
            actions[command.fault](node)

    def _change_links(self, command: Command) -> None:
        verb, _, links = write_command(command).partition(" ")
        self._faults.append(Fault(verb, links, time.time()))
        for fault in faults_of(command):
            match fault:
                case faults.Cut(source, target):
                    self._cuts.add((source, target))
                case faults.Lose(source, target, share):
                    self._losses[source, target] = share
                case faults.HealLink(source, target):
                    self._cuts.discard((source, target))
                    self._losses.pop((source, target), None)
                case faults.Heal():
                    self._cuts.clear()
                    self._losses.clear()
                case _:
                    raise _impossible(write_command(command))

    def _dropped(self) -> dict[network.Link, float]:
        return {link: share for link, share in self._losses.items() if share} | dict.fromkeys(self._cuts, 1.0)

    # ------------------------------------------------------------ selectors

    def _resolved(self, command: Command) -> Command:
        rest = (Some(Choice.REST),)
        match command:
            case OnNodes("isolate", nodes):
                return self._resolved(OnLinks("cut", nodes, rest, both=True))
            case OnNodes(_, nodes):
                return replace(command, nodes=self._choose(nodes))
            case OnLinks(_, sources, targets) if sources[0] in SEVERAL:
                targets = self._choose(targets)
                return replace(command, sources=self._choose(sources, targets), targets=targets)
            case OnLinks(_, sources, targets):
                sources = self._choose(sources)
                return replace(command, sources=sources, targets=self._choose(targets, sources))
        return command

    def _choose(self, group: Group, other_end: Group = ()) -> Group:
        chosen: list[Who] = []
        for who in group:
            candidates = [Named(node) for node in self._candidates(who)]
            if isinstance(who, Named) or who in (Some(Choice.ALL), Some(Choice.EVERYONE)):
                chosen += candidates
                continue
            free = [node for node in candidates if node not in (*chosen, *other_end)]
            if not free:
                raise Stuck(f"`{write_who(who)}` has found no node.")
            chosen += free if who in SEVERAL else [random.choice(free)]
        return tuple(chosen)

    def _candidates(self, who: Who) -> list[str]:
        match who:
            case Named(name) if name in (*self._names, *self._nodes):
                return [self._names.get(name, name)]
            case Some(Choice.RANDOM):
                return list(filter(self._cluster.is_up, self._cluster.servers))
            case Some(Choice.REST | Choice.ALL):
                return self._cluster.servers
            case Some(Choice.EVERYONE):
                return self._nodes
            case But(inner, without) if inner not in SEVERAL:
                excluded = self._candidates(without)
                return [node for node in self._candidates(inner) if node not in excluded]
            case InRole(selector, key) | PlaceSelector(selector, key):
                if self._faults:  # A cluster with faults may not say in time who has a role.
                    raise SystemExit(f"On a real system, name `{write_who(who)}` with `let` before the first fault.")
                return self._cluster.find(selector, key)
            case _:
                raise _impossible(write_who(who))


def _impossible(text: str) -> SystemExit:
    return SystemExit(f"`{text}` cannot be applied to a real system.")
