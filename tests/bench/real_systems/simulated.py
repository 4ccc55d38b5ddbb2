"""Plays an experiment in the simulator, and gives its figures the names that the real systems' have.

The script runs as a user would run it, and its figures are the report's own. Only the chosen experiments also
compare details, which come from a log of the requests, by the same functions as for the real clients.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import ProduceRecord
from algorithms.broker.errors import Error
from algorithms.broker.messages import OffsetCommitResponse
from algorithms.keeper.commands import GetData
from algorithms.machine import Answer, Failed, Invoke, Received, Record, Unknown
from algorithms.ring.commands import Read
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from playground.language.validity import ADD_NODE, REMOVE_NODE
from playground.model.requests import verb_of
from playground.record.run_record import RunRecord
from playground.runner.run import Run
from playground.systems.broker.lookup import newest_image
from playground.systems.keeper.narration.report import KeeperFacts
from playground.systems.ring.lookup import servers
from real_systems import figures
from real_systems.cassandra import around_death
from real_systems.experiment import FOLDER, Experiment
from real_systems.figures import OK, UNSHARDED, Fault, Request, Timeline
from real_systems.kafka import PARTITIONS, of_partitions, stays_down

KAFKAS_ERRORS = {"REQUEST_TIMED_OUT": "TimeoutException", "NOT_ENOUGH_REPLICAS": "NotEnoughReplicasException"}
"""By error code: what the Java client raises."""


class ClientLog:
    """Notes the application's requests and the group's commits in a run, as real clients do. Times are in seconds."""

    def __init__(self, experiment: Experiment) -> None:
        self._senders = experiment.settings[f"workload.{experiment.service}.clients"]
        self.requests: dict[tuple[str, int], Request] = {}
        self.commits: list[float] = []

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        at = seen.at / SECOND
        match seen.event:
            case Received(message=OffsetCommitResponse(error=Error.NONE)):
                self.commits.append(at)
        if seen.node not in self._senders:
            return
        for effect in seen.effects:
            if type(effect) is Invoke:
                shard = _shard_of(effect.command)
                is_read = type(effect.command) in (Read, GetData)
                self.requests[seen.node, effect.request_id] = Request(str(effect.request_id), shard, is_read, at)
            elif type(effect) is Answer and (request := self.requests.get((seen.node, effect.request_id))):
                outcome = _outcome_of(effect.result)
                self.requests[seen.node, effect.request_id] = request._replace(ended=at, outcome=outcome)


def _shard_of(command: Record) -> str:
    if type(command) is ProduceRecord:
        return f"{command.topic}/{partition_of_key(command.key, PARTITIONS)}"
    return UNSHARDED


def _outcome_of(result: Record) -> str:
    if type(result) is not Failed and type(result) is not Unknown:
        return OK
    name, _, rest = result.reason.partition(": ")
    if name == "NODEEXISTS":  # Our clients race to create the znodes, and a report counts that answer as served.
        return OK
    if name == "AllNodesFailedException":
        return f"{name}({rest.partition(':')[0]})"
    return KAFKAS_ERRORS.get(name, name)


def simulate(experiment: Experiment, seeds: Iterable[int]) -> dict[str, list[Any]]:
    """By figure: its value with each seed. The verdicts and digests are among them."""
    play = _with_details if experiment.file.parent == FOLDER else _as_a_user
    runs = [play(experiment, seed) for seed in seeds]
    return {figure: [run[figure] for run in runs] for figure in runs[0]}


def _as_a_user(experiment: Experiment, seed: int) -> dict[str, Any]:
    run = Run(experiment.scenario(), seed).play()
    found = reported(run.result())
    if experiment.changes_members:
        found["answers"] = [*_answers_to_changes(run)]
    return found


def _answers_to_changes(run: Run) -> Iterator[str]:
    """Of a refusal only etcd's own error counts, and not the explanation that the simulator adds."""
    answers = run.session.answers
    for request_id, ask in answers.requests.items():
        verb = verb_of(ask.request)
        if verb not in (ADD_NODE, REMOVE_NODE):
            continue
        outcome = answers.outcome(request_id)
        if isinstance(outcome, Failed | Unknown):
            error = re.search("etcdserver: [^:]+", outcome.reason)
            yield f"{verb}: {error[0] if error else 'no answer'}"
        else:
            yield f"{verb}: {figures.DONE if outcome else 'no answer'}"


def reported(result: RunRecord) -> dict[str, Any]:
    """What the report of a run says, also if a check has failed."""
    (found,) = result.figures.values()
    expiries = (each.facts.sessions_expired for each in result.sections if isinstance(each.facts, KeeperFacts))
    times = {
        "outage": found.longest_outage,
        "full_outage": found.longest_full_outage,
        "p99": found.latency_p99,
        "unread_for": found.unread_for,
    }
    return {
        **{name: None if time is None else round(time / SECOND, 3) for name, time in times.items()},
        "failed": found.failed,
        "lost": found.lost_writes,
        "read_twice": found.read_twice,
        "sessions_expired": next(expiries, None),
        "verdict": result.verdict,
        "digest": result.digest,
    }


def timeline_of(result: RunRecord) -> Timeline:
    faults = [fault for command in (*result.faults, *result.requests) for fault in _faults_of(command.text, command.at)]
    return Timeline(0, result.overview.until / SECOND, faults, load=0)


def _with_details(experiment: Experiment, seed: int) -> dict[str, Any]:
    log = ClientLog(experiment)
    run = Run(experiment.scenario(), seed, observers=(log.observe,))
    service = experiment.service
    replicas = _replicas(run) if service == "broker" else {}
    verdicts: dict[tuple[str, str], float] = {}
    for now in run.go_on():
        if service == "ring":
            verdicts = dict.fromkeys(_taken_for_dead(run), now / SECOND) | verdicts
    result = run.result()
    timeline = timeline_of(result)
    faults = timeline.faults
    requests = figures.during(timeline, log.requests.values())
    found = reported(result) | {"errors": figures.error_names(requests)}
    if service == "broker":
        found |= of_partitions(requests, timeline, replicas)
        found["stays_down"] = stays_down(requests, log.commits, timeline)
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
    return [Fault(verb, node, at / SECOND) for node in words if node[1:].isdigit()]
