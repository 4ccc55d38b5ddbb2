"""The profile `rounds`: one short round of faults after another, each ending in the middle of the cluster's reaction.

Deep bugs need several faults in a row, each at the right step of the recovery from the one before. Figure 8 of the Raft
paper is an example. So a round sets a minority apart and watches the servers, and the next round begins after a random
number of unusual steps, without time to heal. The cluster is small and its load is light, so a round costs little.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from algorithms.machine import Send
from algorithms.units import MS, SECOND
from nodes.observation import Observation, Turn
from playground.runs.chaos.injector import ECHO, NETWORK, Injector, Lines
from playground.runs.chaos.read_back import read_own_write
from playground.runs.chaos.shapes import Shape, shape_of
from playground.runs.chaos.swarm import Names
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec

LATE = "late messages"
"""The name under which the injector knows the messages that are held back."""
RARE, UNUSUAL = 0.9, 0.7
"""A step is called so if it was missing from this share of the earlier rounds."""
WITHOUT_SERVICE = 8
"""After this many rounds in which no request has succeeded, the cluster is left in peace until one does."""


class Steps:
    """Counts the unusual steps of the servers in a round. Attach `observe` to the world.

    A step is the first turn of its shape in the round. It weighs less the more of the earlier rounds have had it.
    Steps of clients weigh nothing, because a client's trouble is no reason to end a round.
    """

    def __init__(self, spec: Spec) -> None:
        self._names = {each.name: system_of(each.kind).message_name for each in spec.services}
        self._clients = frozenset(spec.clients)
        self._rounds = 1
        self._rounds_with = Counter[Shape]()
        self._seen: set[Shape] = set()
        self.weight = 0.0
        self.latest: Turn | None = None
        self.asking = ""
        """A client that has just sent something in an unusual step. Whoever acts on that clears it."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn or not seen.effects:
            return
        if (shape := shape_of(seen, self._names[seen.service])) in self._seen:
            return
        self._seen.add(shape)
        rarity = 1 - self._rounds_with[shape] / self._rounds
        if seen.node not in self._clients:
            is_rare = rarity > RARE and self._rounds > 10
            self.weight, self.latest = self.weight + rarity * rarity * (4 if is_rare else 1), seen
        elif rarity > UNUSUAL and any(type(each) is Send for each in seen.effects):
            self.asking = seen.node

    def begin_round(self) -> None:
        self._rounds += 1
        self._rounds_with.update(self._seen)
        self._seen, self.weight, self.latest = set(), 0.0, None

    def sent(self) -> list[str]:
        """The kinds of the messages that the latest step has sent to other servers."""
        turn = self.latest
        sends = [each for each in turn.effects if type(each) is Send] if turn else []
        return [self._names[turn.service](each.message) for each in sends if turn and each.target not in self._clients]


class Rounds:
    """`play` is the sequence of one round. Each run has its own odds for the faults, and leaves some of them out."""

    def __init__(self, injector: Injector, spec: Spec, spares_majority: bool) -> None:
        self._injector, self._swarm, self._spares_majority = injector, injector.swarm, spares_majority
        self.steps = Steps(spec)
        odds, has_partitions = self._swarm.any, bool(injector.permits("partition"))
        # A restart also repairs whatever was wrong only in memory, so some runs have none.
        has_crashes = self._swarm.sometimes(0.6) or not has_partitions
        instead = 0 if has_partitions else 3
        ways: list[tuple[Callable[[Names], Lines], int]] = [
            (self._partition, has_partitions * odds((3, 6, 9))),
            (self._bridge, has_partitions * odds((0, 0, 1, 3))),
            (self._crash, has_crashes * odds((0, 2, 5)) + instead),
            (self._cut_the_power, (has_crashes and not spares_majority) * odds((0, 1, 3))),
            (self._freeze, odds((0, 0, 1, 3)) + instead),
            (self._leave_alone, 1),
        ]
        self._ways = [way for way, times in ways for _ in range(times)]
        self._restarts = has_crashes * odds((0.1, 0.3, 0.6))
        self._slow_disks = has_crashes * odds((0, 0, 0.5))
        self._late_messages = odds((0, 0, 0.4))
        self._echoes = odds((0, 0, 0, 0, 0, 60 * MS, 600 * MS))
        """How late the copies of packets may be (us); 0 if there are none."""
        self._lost_answers = odds((0, 0.1, 0.4))
        self._impatience = odds((0.2, 0.5))
        """The probability that an acknowledged write ends the round."""
        self._served = self._idle_rounds = 0
        self.core: Names = ()
        """A healthy majority that has served nobody during `core_time`. The run ends with that."""
        self.core_time = range(0)

    def play(self) -> Lines:
        """One round."""
        injector, swarm, activity = self._injector, self._swarm, self._injector.activity
        self._idle_rounds = 0 if activity.succeeded > self._served else self._idle_rounds + 1
        self._served = activity.succeeded
        if swarm.drawn.core and swarm.sometimes(0.25):
            yield from self._leave_a_core()
        elif self._idle_rounds > WITHOUT_SERVICE:
            yield from injector.end()
            yield from injector.wait_for(lambda: activity.succeeded, 5 * SECOND, 20 * MS)
        else:
            yield from self._begin()
            self.steps.begin_round()
            yield from self._wait_for_the_end()

    def _leave_a_core(self) -> Lines:
        """Whatever state the last rounds have left, any majority must be able to serve a client."""
        injector, began, limit = self._injector, self._injector.now, self._swarm.drawn.core
        outside = self._minority(self._swarm.leading())
        verbs = (*injector.permits("kill", "isolate"), *["deafen"] * len(injector.permits("cut")))
        if not (yield from injector.wait_with_a_core(outside, verbs, limit)):
            self.core = tuple(each for each in self._swarm.present() if each not in outside)
            self.core_time = range(began, began + limit)

    def _minority(self, *suspects: str) -> Names:
        """Mostly as many servers as a majority can do without. Each suspect is as likely as all others together."""
        swarm, servers = self._swarm, self._swarm.present()
        first = swarm.any((*filter(None, suspects), swarm.any(servers)))
        most = 1 if self._spares_majority else max(1, (len(servers) - 1) // 2)
        return tuple(
            sorted(swarm.shuffled(servers), key=lambda each: each != first)[: swarm.any((1, most, most, most))]
        )

    # ------------------------------------------------------------ what a round does

    def _begin(self) -> Lines:
        injector, swarm, servers = self._injector, self._swarm, self._swarm.present()
        actor, leader = self.steps.latest.node if self.steps.latest else swarm.any(servers), swarm.leading()
        way, apart = swarm.any(self._ways), self._minority(actor, leader, leader)
        keeps = [NETWORK] if way in (self._partition, self._bridge) else []
        if swarm.sometimes(self._restarts):
            yield from self._restart((swarm.any((actor, actor, swarm.any(servers))),))
        yield from injector.end_all_but([*keeps, ECHO, *[LATE] * swarm.sometimes(0.4)])
        yield from way(apart)
        if swarm.sometimes(self._late_messages) and (sent := self.steps.sent()):
            yield from injector.hold(LATE, (actor,), servers, swarm.any(sent))
        if swarm.sometimes(self._slow_disks):
            yield from injector.begin(
                "disk slow", (swarm.any((leader or actor, swarm.any(servers))),), swarm.scaled(10 * MS, 100 * MS)
            )
        if self._echoes:
            yield from injector.echo((*servers, *swarm.cut_clients), self._echoes)
        if swarm.sometimes(0.3):
            yield from injector.fault_of_a_service()

    def _restart(self, servers: Names) -> Lines:
        if verbs := self._injector.permits("restart", "power-loss", "power-loss"):
            yield from self._injector.begin(self._swarm.any(verbs), servers)
            yield from self._injector.end(servers)

    def _partition(self, apart: Names) -> Lines:
        yield from self._split(apart, tuple(each for each in self._swarm.present() if each not in apart))

    def _bridge(self, apart: Names) -> Lines:
        """One server hears both sides, so each side has a majority."""
        others = self._swarm.shuffled(tuple(each for each in self._swarm.present() if each not in apart))
        yield from self._split((*apart, *others[:1]), others)

    def _split(self, one: Names, other: Names) -> Lines:
        """A server that wrongly goes on alone does harm only if a client stays with it."""
        clients = self._swarm.shuffled(self._swarm.cut_clients)
        if len(clients) > 1 and self._swarm.sometimes(0.6):
            one, other = (*one, clients[0]), (*other, *clients[1:])
        yield from self._injector.partition(one, other)

    def _crash(self, apart: Names) -> Lines:
        if verbs := self._injector.permits("kill", "power-loss", "power-loss"):
            yield from self._injector.begin(self._swarm.any(verbs), apart)

    def _cut_the_power(self, apart: Names) -> Lines:
        """Of all servers, right after an acknowledgement and while disks are slow. Those `apart` stay down."""
        injector, swarm, servers = self._injector, self._swarm, self._swarm.present()
        slow = [each for each in servers if each not in apart or swarm.sometimes(0.5)]
        yield from injector.begin("disk slow", slow, swarm.scaled(20 * MS, 200 * MS))
        yield from injector.wait_for_a_write(SECOND)
        for verb in (injector.permits("power-loss") or injector.permits("kill"))[:1]:
            yield from injector.begin(verb, servers)
        yield from injector.end(each for each in servers if each not in apart)

    def _freeze(self, apart: Names) -> Lines:
        """What was meant for these servers, or what they have sent, arrives when the cluster has moved on."""
        if self._swarm.sometimes(0.5):
            yield from self._injector.begin("pause", apart)
        else:
            yield from self._injector.hold(apart[0], apart, self._swarm.present())

    def _leave_alone(self, apart: Names) -> Lines:
        yield from ()

    def _lose_an_answer(self) -> Lines:
        """A client that joins a group or opens a session must repeat any of its requests if the answer is lost."""
        injector, swarm, client = self._injector, self._swarm, self.steps.asking
        if client in swarm.cut_clients and swarm.sometimes(self._lost_answers):
            yield from injector.cut(client, swarm.present(), (client,))
            yield from injector.pause(5 * MS, 40 * MS)
            yield from injector.end((client,))
        self.steps.asking = ""

    # ------------------------------------------------------------ when it ends

    def _wait_for_the_end(self) -> Lines:
        injector, swarm, steps = self._injector, self._swarm, self.steps
        enough = swarm.dice.random() * swarm.any((3, 6, 12, 24))
        limit = min(injector.until, injector.now + swarm.scaled(injector.longest // 8, injector.longest // 2))
        acknowledged = injector.activity.acknowledged
        while steps.weight <= enough and injector.now < limit:
            yield from injector.wait_for_the_next_event(limit)
            if steps.asking:
                yield from self._lose_an_answer()
            if injector.activity.acknowledged > acknowledged:
                acknowledged = injector.activity.acknowledged
                if swarm.sometimes(self._impatience):
                    return
                yield from read_own_write(injector)
        # A step's messages leave only after its write. A moment later they are under way, and a cut lets them through.
        if swarm.sometimes(0.4):
            yield from injector.pause(MS // 2, 4 * MS)
