"""Runs and meters for the tests of the figures."""

import pickle
from collections import Counter
from functools import cache
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec.structs import replace
from rich.console import Console

from algorithms.kv import Get
from algorithms.machine import Answer, Invoke, Ok, TimerFired
from nodes.observation import Turn
from nodes.world import World
from playground.health.servers import Servers
from playground.health.state import ServiceState
from playground.health.timeline import Timeline
from playground.meters.meter import ServiceMeter
from playground.meters.outages.sampling import diagnose
from playground.model.spec import service_of
from playground.record.measured.summary import summary
from playground.report.document import print_report
from playground.runner.run import Run
from playground.scripts.files.scenario import load, read_scenario
from playground.scripts.files.what_if import edited

MS, SECOND = 1_000, 1_000_000


def scenario_of(text, *settings):
    with TemporaryDirectory() as folder:
        path = Path(folder, "t.chaos")
        path.write_text(text, encoding="utf-8")
        return edited(load(str(path)), settings)


@cache
def script(text, *settings, seed=1):
    """A chaos script's run and its record. The record has been saved and loaded, so no view can reach the run."""
    run = Run(scenario_of(text, *settings), seed).play()
    return run, pickle.loads(pickle.dumps(run.with_overview(run.result())))


def lean_scenario(text, *settings):
    """A chaos script whose runs have no digest and do not check the protocols' invariants."""
    return replace(scenario_of(text, *settings), is_lean=True)


@cache
def lean_script(text, *settings, seed=1):
    """Like `script`, for a test that is about neither the digest nor the protocols' invariants."""
    run = Run(lean_scenario(text, *settings), seed).play()
    return run, pickle.loads(pickle.dumps(run.with_overview(run.result())))


@cache
def unhealed(text, *settings, seed=1):
    """Like `lean_script`, but the run ends at its last step.

    Its requests and incidents are those of the whole run. It has no verdict, and lacks the harm that healing reveals.
    """
    run = Run(lean_scenario(text, *settings), seed)
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    run.hold()
    return run, pickle.loads(pickle.dumps(run.with_overview(run.result())))


def toml_scenario(steps, rest):
    return read_scenario(f'title = "T"\nsteps = """\n{steps}"""\n{rest}', "t", "t.toml")


def toml(steps, rest):
    return Run(toml_scenario(steps, rest)).play().result()


def figures_after(scenario, seed=None):
    """The figures by service at the last step. The cluster is not healed, so this takes much less than a whole run."""
    run = Run(scenario, seed)
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    return run.figures()


def figures_between(experience, since, until):
    """The counts and outages of a window of time. A request counts when it ends, or else when it becomes slow."""
    threshold = experience.slow_threshold
    requests = [it for it in experience.requests if since <= min(it.ended, it.began + threshold) < until]
    slow = sum(request.is_served and request.is_troubled(threshold) for request in requests)
    figures = summary(experience.log, since, until, Counter(request.end for request in requests), slow)
    stale_reads = sum(since <= at < until for at in experience.stale_at) if experience.has_read else None
    return replace(figures, stale_reads=stale_reads)


def report(result, verbose=False):
    console = Console(file=StringIO(), width=80)
    print_report(result, 1.0, console, verbose)
    return console.file.getvalue()


def flowing(result):
    """The report as one line, so that a test need not know where sentences are wrapped."""
    return " ".join(report(result).split())


# ---------------------------------------------------------------- a service that a test makes up

SHARDS = tuple("abcdz")


class Idle:
    """A machine that does nothing."""

    def handle(self, event, now):
        return ()

    def view(self):
        return Ok()


class MadeUp:
    """A service on n1 to n3 with the clients c1 to c3. Nothing runs: a test injects faults, and says what is down.

    Its requests are those of a key-value store, and the letters of a key are the shards that it needs. An append may
    block, a compare-and-set is background work, and a failure that begins with "no such" is a proper answer.
    """

    def __init__(self, *faults, is_sharded=False, leader=""):
        self.down_writes = {}
        self.down_reads = {}
        world = World(0)
        clients = ("c1", "c2", "c3")
        for name in ("n1", "n2", "n3", *clients):
            world.add_node(name, {"raft": Idle})
        world.start()
        for fault in faults:
            world.inject(fault)
        state = self._state_class(SHARDS if is_sharded else (), leader)
        self.timeline = Timeline(state, Servers(world, "raft", clients), service_of("raft"))

    def _state_class(self, all_shards, its_leader):
        service = self

        class MadeUpState(ServiceState):
            blocking = ("append",)
            background = ("cas",)
            refusals = ("no such",)
            shards = all_shards
            shard_noun = "shard" if all_shards else ""
            leader = its_leader
            has_leaders = bool(its_leader) and not all_shards

            @classmethod
            def shards_of(cls, timeline, client, request_id, command):
                return tuple(command.key) if all_shards else ()

            def down_shards(self, is_read):
                return service.down_reads if is_read else service.down_writes

        return MadeUpState

    def meter(self, workload=None):
        return ServiceMeter(self.timeline, workload)


def diagnosis(*faults, down=(), writes=None, reads=None, is_sharded=True, leader=""):
    """A look at a made-up service. The shards that are `down` serve nothing; `writes` and `reads` give each a cause."""
    service = MadeUp(*faults, is_sharded=is_sharded, leader=leader)
    service.down_writes = writes or dict.fromkeys(down, "no quorum")
    service.down_reads = reads or dict.fromkeys(down, "no quorum")
    return diagnose(service.timeline.state())


def turn(at, client, *effects, event=TimerFired("work")):  # noqa: B008
    """A client's turn at this time (ms)."""
    return Turn(at * MS, client, "raft", event, effects)


def feed(meter, requests):
    """Returns the requests that have ended.

    Each is (client, began, ended, result) in ms, and a command unless it is a read. `ended` is None if it stays open.
    """
    turns = []
    for number, (client, began, ended, result, *command) in enumerate(requests):
        turns.append(turn(began, client, Invoke(number, *command or [Get("x")])))
        if ended is not None:
            turns.append(turn(ended, client, Answer(number, result)))
    return [request for each in sorted(turns, key=lambda each: each.at) for request in meter.observe(each)]
