"""Plays an experiment in the simulator, and gives its figures the names that the real systems' have.

An outage of the whole service, unread time and lost writes are the report's own. What a report does not tell apart is
computed from a log of the requests, by the same functions as for the real clients.
"""

from __future__ import annotations

from collections import Counter

from msgspec.structs import replace

from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import Polled, ProduceRecord
from algorithms.machine import Answer, Failed, Invoke, Record, Unknown
from algorithms.ring.commands import Read
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import load
from playground.runs.steps.line import Line
from playground.session.language.steps import Wait
from playground.systems.broker.lookup import newest_image
from playground.systems.ring.lookup import servers
from real_systems import figures
from real_systems.cassandra import around_death
from real_systems.experiment import FOLDER
from real_systems.figures import OK, Fault, Figures, Request, Timeline
from real_systems.kafka import PARTITIONS, of_partitions
from real_systems.running import LONGEST_PHASE

APPLICATION = "app1"
PHASES = 5
KAFKAS_ERRORS = {"REQUEST_TIMED_OUT": "TimeoutException", "NOT_ENOUGH_REPLICAS": "NotEnoughReplicasException"}
"""By error code: what the Java client raises."""


class ClientLog:
    """Notes the application's requests, and how often consumers have got each record. Times are in seconds."""

    def __init__(self) -> None:
        self.requests: dict[int, Request] = {}
        self.reads: Counter[tuple[object, int]] = Counter()

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        at = seen.at / SECOND
        for effect in seen.effects:
            if type(effect) is Answer and type(effect.result) is Polled:
                self.reads.update((record.partition, record.offset) for record in effect.result.records)
            elif seen.node != APPLICATION:
                continue
            elif type(effect) is Invoke:
                self.requests[effect.request_id] = Request(str(effect.request_id), _shard_of(effect.command), at)
            elif type(effect) is Answer and (request := self.requests.get(effect.request_id)):
                self.requests[effect.request_id] = request._replace(ended=at, outcome=_outcome_of(effect.result))


def _shard_of(command: Record) -> str:
    if type(command) is ProduceRecord:
        return f"{command.topic}/{partition_of_key(command.key, PARTITIONS)}"
    return "read" if type(command) is Read else "write"


def _outcome_of(result: Record) -> str:
    if type(result) is not Failed and type(result) is not Unknown:
        return OK
    name, _, rest = result.reason.partition(": ")
    if name == "AllNodesFailedException":
        return f"{name}({rest.partition(':')[0]})"
    return KAFKAS_ERRORS.get(name, name)


def simulate(name: str, seed: int) -> Figures:
    log = ClientLog()
    scenario = load(str(FOLDER / f"{name}.chaos"))
    # As on the real systems, the fault comes at any moment between two heartbeats. The seeds cover them evenly.
    phase = Wait(round((seed % PHASES + 0.5) / PHASES * LONGEST_PHASE * SECOND))
    run = Run(replace(scenario, lines=(Line(0, phase), *scenario.lines)), seed, observers=(log.observe,))
    (service,) = (each.name for each in run.scenario.spec.services)
    replicas = _replicas(run) if service == "broker" else {}
    verdicts: dict[tuple[str, str], float] = {}
    for now in run.go_on():
        if service == "ring":
            verdicts = dict.fromkeys(_taken_for_dead(run), now / SECOND) | verdicts
    result = run.result()
    assert result.verdict == "pass", f"A check fails in: {result.repeat}"
    faults = [fault for command in (*result.faults, *result.requests) for fault in _faults_of(command.text, command.at)]
    timeline = Timeline(0, result.overview.until / SECOND, faults, load=0)
    requests = figures.during(timeline, log.requests.values())
    reported = result.figures[service]
    found: Figures = {
        "outage": reported.longest_outage / SECOND,
        "errors": figures.error_names(requests),
        "failed": reported.failed,
        "lost": reported.lost_writes,
    }
    if service == "broker":
        found["unread_for"] = reported.unread_for / SECOND
        found["read_twice"] = sum(count > 1 for count in log.reads.values())
        found |= of_partitions(requests, timeline, replicas)
    if service == "ring":
        fault = faults[0].at
        found |= around_death(requests, fault, [at - fault for at in verdicts.values()] or [None])
        found["caught_up_after_restart"] = timeline.ended - faults[-1].at
    return found


def _replicas(run: Run) -> dict[str, list[str]]:
    """The replicas of each partition, with its leader first."""
    records = newest_image(run.session.world, "broker").of_topic("orders")
    return {
        f"orders/{record.partition.partition}": sorted(record.replicas, key=lambda node: node != record.leader)
        for record in records
    }


def _taken_for_dead(run: Run) -> list[tuple[str, str]]:
    """Each node that runs, with each other one that it takes for dead."""
    world = run.session.world
    running = {name: state for name, state in servers(world, "ring").items() if not world.node(name).paused}
    return [(name, other) for name, state in running.items() for other in state.membership.dead]


def _faults_of(command: str, at: int) -> list[Fault]:
    verb, *words = command.split()
    return [Fault(verb, node, at / SECOND, at / SECOND) for node in words if node[1:].isdigit()]
