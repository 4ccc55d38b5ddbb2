"""Plays the way to a violation in a real cluster, where disks take time and timers run.

A model leaves things out, so its violation counts for the algorithm only once it is realised. Here no timer of an
untimed model runs out before its time; others are late meanwhile, as in a slow process. The result is a recording like
any other.
"""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress

from msgspec.structs import replace

from algorithms.machine import Event, Received, Record, Send, TimerFired
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import MachineFailed
from playground.cluster import Recording, Session
from playground.experiments.director import WHERE, Director
from playground.experiments.model_checking.model import Directions, Envelope, Model, Situation
from playground.experiments.model_checking.space import CRASH, CRASH_IN_TURN, TICK, Move
from playground.io import BadInput
from playground.language import parse_condition, parse_step
from playground.model import Line, Spec
from playground.scripts.conditions import evaluate
from playground.scripts.steps import Script

STEP = 3_000
"""Virtual microseconds between two moves: long enough for a disk to sync twice."""
HARMLESS = "the same steps do no harm in a cluster"


class Stage:
    """A cluster in which no message arrives and no server's timer runs out unless it is told to."""

    def __init__(self, model: Model, spec: Spec) -> None:
        self.model = model
        self.sent: dict[Envelope, None] = {}
        self.session = Session(spec, 1, (self._observe,))
        self._director = Director(self.session, model.machines)
        self._world = self.session.world
        self._service = spec.services[0].name
        self._due: dict[tuple[str, str, int], int] = {}
        """By node, name and the time at which it was set: when a postponed timer would have run out."""
        self._wanted: Counter[tuple[str, Event | None]] = Counter()
        """How often each node is still to get each event."""

    def _observe(self, seen: Observation) -> None:
        if isinstance(seen, Turn):
            self.sent |= {Envelope(seen.node, e.target, e.message): None for e in seen.effects if isinstance(e, Send)}

    def play(self, moves: Sequence[Move]) -> None:
        """Let the same happen here. Raises BadInput if it cannot."""
        self._wanted.update((move.node, move.event) for move in moves)
        for command in ("hold * -> *", *self.model.commands):
            self._director.do(command)
            self._wait(STEP)
        for move in moves:
            self._wanted[move.node, move.event] -= 1
            if isinstance(move.event, Received):
                number = self._number(move.event.source, move.node, move.event.message)
                self._director.deliver(number, self._wanted[move.node, move.event] > 0 and self.model.duplicating)
            elif isinstance(move.event, TimerFired):
                self._fire(move.node, move.event.name)
            if move.kind in (CRASH, CRASH_IN_TURN):
                self._crash(move.node)
            self._wait(self.model.tick if move.kind == TICK else STEP)

    def _wait(self, duration: int) -> None:
        """What a node sends to itself crosses no link, so each such message is held by its number."""
        world = self._world
        end = self._world.now + duration
        while world.now < end:
            for _, packet in world.in_flight():
                self._director.do(f"hold #{packet.number}")
            for node, name, timer in self._director.timers_due(end):
                self._due.setdefault((node, name, timer.set_at), timer.due)
                self._director.postpone(node, name, 2 * SECOND)
            self.session.run_until(min(world.next_at() or end, end))

    def _fire(self, node: str, name: str) -> None:
        timer = self._world.timer(node, self._service, name)
        if timer is None:
            raise BadInput(f"the timer {name} of {node} is not set then in a cluster")
        if not self.model.tick:  # Otherwise the ticks have let its time pass.
            self._wait(self._due.get((node, name, timer.set_at), timer.due) - self._world.now)
        self._director.fire(node, name)

    def _crash(self, node: str) -> None:
        self._director.do(f"power-loss {node}")
        for packet in [arrival for arrival in self._world.held if arrival.source == arrival.target == node]:
            self._director.do(f"drop #{packet.number}")
        self._director.do(f"restart {node}")

    def _number(self, source: str, target: str, message: Record) -> int:
        """A real client numbers its requests in its own way, so only their type has to fit."""
        for packet in self._world.held:
            is_request = source not in self.model.machines and type(packet.message) is type(message)
            if (packet.source, packet.target) == (source, target) and (is_request or packet.message == message):
                return packet.number
        raise BadInput(f"{source} has no such {type(message).__name__} under way to {target} in a cluster")

    def violation(self) -> str:
        """What the model says of this cluster."""
        machines = {name: self._world.machine(name, self._service) for name in self.model.machines}
        facts = {name: self.model.fact(machine) for name, machine in machines.items() if machine is not None}
        messages = tuple(envelope for envelope in self.sent if isinstance(envelope.message, self.model.watched))
        return self.model.violation(Situation(facts, messages, self.model.history))


def realised(model: Model, prelude: Sequence[Move], moves: Sequence[Move]) -> Recording:
    """The recording of a cluster in which these moves end in a violation. Raises BadInput if they do not."""
    assert model.spec is not None, "the model says which cluster it is a part of"
    spec = replace(model.spec(), quiet=True)
    if model.directions is not None:
        return _directed(spec, model.commands, model.directions, [*prelude, *moves])
    stage = Stage(model, spec)
    with suppress(MachineFailed):  # That is a violation too.
        stage.play([*prelude, *moves])
        if not stage.violation():
            raise BadInput(HARMLESS)
    return stage.session.recording()


def _directed(spec: Spec, first: Sequence[str], directions: Directions, moves: Sequence[Move]) -> Recording:
    steps = (*first, *(step for move in moves if move.event for step in directions.steps(move.node, move.event)))
    session = Session(spec, 1)
    with suppress(MachineFailed):
        Script(session, tuple(Line(0, parse_step(step, WHERE)) for step in steps), WHERE).play()
        if not evaluate(parse_condition(directions.harm), session, {}):
            raise BadInput(HARMLESS)
    return session.recording()
