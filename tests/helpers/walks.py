"""Walks through a service's reaction, for tests of each system's steps."""

import random
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Note
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.io.errors import BadInput
from playground.meters.recorder.live import LiveRecorder
from playground.model.spec import service_of
from playground.narration.follow.action import ActionFollower
from playground.narration.live.monitor import Monitor
from playground.system_api.registry import system_of

FAULTS = (
    "kill leader", "kill any 1 of all", "kill any 2 of all", "restart all", "restart any 1 of all", "isolate leader",
    "isolate any 1 of all", "heal", "partition n1 n2 | rest", "pause leader", "pause any 1 of all", "resume all",
    "cut n1 -- n2", "cut n3 -> n4", "calm", "lose n1 -- * 50%", "slow n2 -- * 80ms", "shut down leader",
)  # fmt: skip


def started(kind, seed=1, until=1_500_000, is_idle=False, **settings):
    """The dashboard's cluster with only this service, and its load unless it `is_idle`.

    Without a leader, the clients' retries make most of the instants at which a walk looks.
    """
    session = _session(kind, seed, is_idle, settings)
    session.run_until(until)
    return session


def monitored(kind, seed=1):
    """A `started` session, and the monitor that has watched it from its start."""
    session = _session(kind, seed, False, {})
    monitor = Monitor(LiveRecorder(session))
    session.run_until(1_500_000)
    return session, monitor


def _session(kind, seed, is_idle, settings):
    spec = showcase()
    service = next((each for each in spec.services if each.kind == kind), None) or service_of(kind)
    service = replace(service, settings=replace(service.settings, **settings))
    loads = (replace(spec.workload, service=spec.services[0].name), *spec.workloads)
    load = next((replace(each, service="") for each in loads if each.service == service.name), None)
    load = load or (spec.workload if "put" in system_of(kind).requests.verbs else None)
    return Session(replace(spec, services=(service,), workload=None if is_idle else load, workloads=()), seed)


class Cited(NamedTuple):
    at: int
    node: str
    note: Note


class Walk:
    """Follows the session's first service from now on, and keeps the notes of the run as evidence.

    `check(walk, step)` is called for each step at the instant at which the screen would stop for it.
    """

    def __init__(self, session, check=lambda walk, step: None, monitor=None):
        self.session, self.service = session, session.spec.services[0].name
        self.follower = ActionFollower(session, self.service, monitor=monitor)
        self.notes, self._check, self._checked = [], check, 0
        session.world.add_observer(self._keep_notes)

    def _keep_notes(self, seen):
        if type(seen) is Turn and seen.service == self.service:
            self.notes += [Cited(seen.at, seen.node, each) for each in seen.effects if type(each) is Note]

    @property
    def texts(self):
        return [each.text for each in self.follower.steps]

    def do(self, *commands):
        for command in commands:
            self.session.do(command)
        return self.run(0)

    def run(self, duration=20_000_000, until="", stops_at_end=True):
        """Run for this long, or until a new step has the words `until`, or by default until the walk ends."""
        world, follower = self.session.world, self.follower
        end, known = world.now + duration, len(follower.steps)
        while True:
            follower.look()
            for step in follower.steps[self._checked :]:
                self._check(self, step)
            self._checked = len(follower.steps)
            if until and any(until in each for each in self.texts[known:]):
                return self
            if world.now >= end or (follower.is_over and stops_at_end):
                assert not until, "\n".join(self.texts)
                return self
            self.session.run_until(min(end, world.next_at() or end))

    def under_random_faults(self, seed, faults=FAULTS, count=5, pauses=(2_000, 200_000, 400_000, 1_500_000)):
        """Strike at random, also in the middle of a reaction, then mend everything and let the walk end."""
        rng = random.Random(seed)
        for _ in range(count):
            with suppress(BadInput):
                self.do(rng.choice(faults))
            self.run(rng.choice(pauses), stops_at_end=False)
        return self.do("calm").run()

    def assert_told(self, *parts):
        """Each part is in a later step than the one before."""
        left = iter(self.texts)
        assert all(any(part in text for text in left) for part in parts), "\n".join(self.texts)
