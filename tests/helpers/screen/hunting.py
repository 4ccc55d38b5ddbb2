"""Strikes one service with faults, follows writes through them, and checks every sentence as it is said."""

import random
import re
from collections import Counter
from contextlib import suppress
from functools import cache

from msgspec.structs import replace

from helpers.play import random_fault
from helpers.screen import broker_claims, record_claims, ring_claims, small_claims, synod_claims
from helpers.screen.claims import COMMON, ELECTIONS
from helpers.screen.facts import Facts
from helpers.screen.patterns import NAME, SOME, names_in, verdicts
from helpers.screen.step_claims import STEPS, Write
from helpers.small_clusters import working
from nodes.observation import Watch
from playground.cluster.session import Session
from playground.config.default_cluster import unlimited_showcase
from playground.config.set_option import apply_set_options
from playground.io.errors import BadInput
from playground.meters.recorder.live import LiveRecorder
from playground.model.spec import Spec, service_of
from playground.narration.follow.follower import Follower
from playground.narration.live.monitor import Monitor

MS = 1_000
PACE_OF_SCRIPTS = ("broker.client.process_time=40ms", "workload.broker.start=300ms")
"""Without a capacity, only consumers that are this slow fall behind at the load 3."""
WRITES = {
    "broker": ("produce orders {} v --acks 1", "produce orders {} v --acks all", "produce orders {} v --acks 0"),
    "keeper": ("create /{}",),
    "synod": ("propose {}",),
    "balancer": ("get {}",),
}
TABLES = {
    **dict.fromkeys(("raft", "paxos", "keeper"), (ELECTIONS, COMMON)),
    **dict.fromkeys(("primary_backup", "redis_server"), (small_claims.PRIMARIES, COMMON)),
    "ring": (ring_claims.RING, COMMON),
    "broker": (broker_claims.BROKER, COMMON),
    "balancer": (small_claims.BALANCER, COMMON),
    "synod": (small_claims.SYNOD, COMMON),
}
STEP_TABLES = ring_claims.STEPS, record_claims.STEPS, small_claims.STEPS, synod_claims.STEPS, STEPS


@cache
def spec_of(kind, settings):
    """The service as the first screen has it, with its workload, or else with its own demonstration's."""
    whole = apply_set_options(unlimited_showcase(), PACE_OF_SCRIPTS)
    if service := next((each for each in whole.services if each.kind == kind), None):
        first = replace(whole.workload, service=whole.services[0].name)
        work = next(each for each in (first, *whole.workloads) if each.service == kind)
        spec = replace(whole, services=(service,), workload=replace(work, service=""), workloads=())
    else:
        spec = working(Spec(clients=("c1", "c2"), services=(service_of(kind),)), rate=8)
    service = spec.services[0]
    own = dict(settings)
    if client := own.pop("client", ()):
        special = tuple(replace(it, settings=replace(it.settings, **dict(client))) for it in service.special)
        service = replace(service, client=replace(service.client, **dict(client)), special=special)
    return replace(spec, services=(replace(service, settings=replace(service.settings, **own)),))


class Hunt:
    """`wrong` has the false sentences, and `claims` counts how often each pattern was checked."""

    def __init__(self, kind, seed=1, **settings):
        self.kind, self.chance = kind, random.Random(f"{kind} {seed}")
        self.session = Session(spec_of(kind, tuple(settings.items())), seed)
        self.world, self.facts = self.session.world, Facts(self.session, kind)
        self.monitor = Monitor(LiveRecorder.unchecked(self.session))
        self.claims, self.wrong = Counter(), []
        self.follower = self.write = self._standstill = None
        self._steps = self._writes = 0
        self.session.run_until(900 * MS)
        self._told = self.monitor.told
        self.world.add_observer(Watch(self._check_story, kind, after_faults=self._check_story))

    def _check(self, text, tables, facts):
        for name, verb, others in re.findall(rf"({NAME}) cannot (reach|hear) ({SOME})", text):
            ways = [(each, name) if verb == "reach" else (name, each) for each in names_in(others)]
            self._claim("a cut has its direction", not all(self.facts.hears(*way) for way in ways), text)
        for pattern, is_true in verdicts(text, tables, facts):
            self._claim(pattern or "a sentence that no pattern knows", is_true, text)

    def _claim(self, pattern, is_true, text):
        self.claims[pattern] += 1
        if not is_true:
            self.wrong.append(f"{self.world.now / 1e6:.3f} s: {text} [{pattern}]")

    def _check_story(self, _=None):
        if new := self.monitor.told - self._told:
            self._told += new
            for line in list(self.monitor.story)[-new:]:
                if line.service:
                    self._check(line.text, TABLES[self.kind], self.facts)
                else:
                    self._claim("names all sides", " more" not in line.text, line.text)

    def check_status(self):
        status = self.monitor.status(self.kind)
        for text in (status.headline, status.sentence):
            self._check(text, TABLES[self.kind], self.facts)
        self._check_standstill(status.sentence)
        latest = self.follower.followed().latest if self.follower is not None and self.follower.is_resting else None
        if latest is not None and self.world.now - latest.at > 1_200 * MS:
            self._check_step(latest)

    def _check_standstill(self, sentence):
        """No write that was sent since a tile began to say so may succeed while it does."""
        is_said = "nothing new" in sentence or "is still leader but has no working" in sentence
        if not is_said or self._standstill is None:
            self._standstill = self._writes if is_said else None
        elif self._writes > self._standstill:
            self._claim("no write succeeds", not self.write.has_succeeded, sentence)

    def _check_step(self, step):
        actions = (line.text for line in self.monitor.story if not line.service)
        if step.text.replace(" crashes: ", " crashed: ") not in actions:
            self.write.subject = "".join(re.findall(r"\bn\d+", step.text)[:1])
            self._check(step.text, STEP_TABLES, self.write)

    def _check_steps(self):
        follower, write = self.follower, self.write
        follower.look()
        new, self._steps = follower.steps[self._steps :], len(follower.steps)
        for step in new:
            self._check_step(step)
            if step.tone == "good" and "commits offset" not in step.text:
                self._claim("a tick is deserved", write.deserves_a_tick, step.text)
        if new and write.has_succeeded and follower.followed().holders and write.is_lost:
            is_corrected = "is lost: " in new[-1].text and all(each.tone != "good" for each in follower.steps)
            self._claim("a lost write is corrected", is_corrected, new[-1].text)

    def run(self, duration, until=None):
        """Let time pass, or until a new step has these words. A followed request is checked after each instant."""
        end = self.world.now + duration
        assert end < 60_000 * MS, "The test waits for something that does not come."
        while self.world.now < end:
            look = min(end, self.world.now + self.chance.choice((2, 10, 50, 150)) * MS)
            while self.follower is not None and not self.follower.is_over and self.world.now < look:
                known = self._steps
                self.session.run_until(min(look, self.world.next_at() or look))
                self._check_steps()
                if until is not None and any(until in each.text for each in self.follower.steps[known:]):
                    return
            self.session.run_until(look)
            self.check_status()

    def do(self, *commands, then=0):
        self.session.run_until(self.world.now)
        self._check_all()
        for command in commands:
            self.session.do(command)
            self._check_all()
        self.run(then)

    def _check_all(self):
        if self.follower is not None:
            self._check_steps()
        self.check_status()

    def follow(self, command=None):
        """Send a write whose key takes the place of `{}`."""
        if self.follower is not None:
            self.follower.close()
        self._writes, self._steps = self._writes + 1, 0
        token, command = f"zq{self._writes}z", command or self.chance.choice(WRITES.get(self.kind, ("put {} 1",)))
        request_id = self.session.do(command.format(token)).request_id
        self.follower, self.write = Follower(self.session, request_id), Write(self.facts, token, request_id)

    def random_fault(self, subtle):
        chance, servers = self.chance, self.facts.servers
        a, b, c, d, *rest = chance.sample(servers, len(servers))
        if self.follower is not None and chance.random() < 0.6:  # Aim at a server that has had a part in the request.
            involved = [name for step in self.follower.steps[-2:] for name in step.nodes if name in servers]
            a = chance.choice(involved or [a])
            b, c, d, *rest = chance.sample([name for name in servers if name != a], len(servers) - 1)
        return random_fault(chance, self.kind, (a, b, c, d, *rest), self.session.spec.clients, subtle)

    def at_random(self, rounds, subtle=False):
        """Each round has a fault or two, often in the middle of a followed write, and often a recovery."""
        chance = self.chance
        for _ in range(rounds):
            for _ in range(chance.choice((1, 1, 2))):
                if chance.random() < 0.7:
                    self.follow()
                    for _ in range(chance.randrange(8)):
                        self.run(30 * MS, until="")
                with suppress(BadInput):  # The fault may not be possible now.
                    self.do(self.random_fault(subtle))
                self.run(chance.choice((20, 300, 1_500, 3_000)) * MS)
            if chance.random() < 0.7:
                self.do("calm", then=chance.choice((50, 600, 2_000)) * MS)
        return self
