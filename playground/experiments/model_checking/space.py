"""The states of a model, and the moves between them.

A whole state is one integer. Its low bits number the context and each node's state; its high bits are the messages on
their way. The machines are pure, so what can happen to a node with a certain inbox is worked out once, and is then two
operations on that integer. There are far fewer states of nodes than states of the world.
"""

import pickle
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import (
    Append,
    CancelTimer,
    Effect,
    Erase,
    Event,
    Machine,
    Received,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Trim,
    type_name,
)
from nodes.disk import Image
from playground.experiments.model_checking.model import Envelope, Model, Situation
from playground.io import BadInput

State = int

WIDTH = 26
"""Bits of each number in a state: the context, then for each node its state and its fact."""
FIELD = (1 << WIDTH) - 1

TURN = "turn"
CRASH = "crash"
CRASH_IN_TURN = "crash in the turn"
TICK = "tick"


class Numbers[T: Hashable]:
    """Numbers values from 0 on, as they come."""

    def __init__(self) -> None:
        self.values: list[T] = []
        self._numbers: dict[T, int] = {}

    def of(self, value: T) -> int:
        """Equal values have the same number."""
        number = self._numbers.setdefault(value, len(self.values))
        if number == len(self.values):
            assert number <= FIELD, "memory ends long before the numbers do"
            self.values.append(value)
        return number


class Context(NamedTuple):
    """What belongs to no node."""

    history: Hashable
    crashes: int = 0
    timeouts: int = 0
    queue: tuple[int, ...] = ()
    """If links keep their order: the envelopes on their way, link by link, the oldest first."""


class PendingTimer(NamedTuple):
    """A timer that is set, with the ticks until it may fire and until it must."""

    name: str
    earliest: int
    latest: int


class NodeState(NamedTuple):
    """A node between two turns. `machine` is pickled, so that a turn cannot change it."""

    machine: bytes
    saved: Saved
    timers: tuple[PendingTimer, ...] = ()
    fact: int = 0
    is_within: bool = True


class Move(NamedTuple):
    """One thing that can happen next."""

    node: str
    kind: str
    event: Event | None = None
    target: int = 0
    """The number of the node's next state."""
    sent: tuple[int, ...] = ()
    """Numbers of envelopes, in order."""
    delivered: int = -1


Outcome = tuple[int, tuple[int, ...], tuple[int, ...]]
"""What a turn leads to: the number of the node's next state, the envelopes that it sends, and those among them that do
not wait for its disk."""


class Space:
    """Everything that was found out about a model so far."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.names = tuple(model.machines)
        self.node_states: list[NodeState] = []
        self.prelude: list[Move] = []
        self._places = {name: WIDTH * (1 + 2 * place) for place, name in enumerate(self.names)}
        self._network = WIDTH * (1 + 2 * len(self.names))
        self._lane = 1 if model.duplicating else 8
        """Bits of each message: a flag, or how many copies there are."""
        self._seen_by = {name: FIELD | FIELD << place for name, place in self._places.items()}
        """By node: the bits on which its moves depend."""
        self._checked_part = FIELD + sum(FIELD << place + WIDTH for place in self._places.values())
        """The bits on which a violation depends."""
        self._envelopes = Numbers[Envelope]()
        self._contexts = Numbers[Context]()
        self._keys = Numbers[Hashable]()
        self._facts = Numbers[tuple[Hashable, str]]()
        """Each with how the machine has raised, if it has."""
        self._changes: dict[str, dict[int, list[tuple[int, int]]]] = {name: {} for name in self.names}
        self._turns: dict[tuple[int, Event | int], Outcome] = {}
        self._boots: dict[int, tuple[int, tuple[int, ...]]] = {}
        self._older: dict[int, int] = {}
        self._verdicts: dict[int, str] = {}

    # ------------------------------------------------------------ whole states

    def first(self) -> State:
        """The state after every machine has booted, and after the prelude. Raises BadInput if that is impossible."""
        state = self._contexts.of(Context(self.model.history))
        sent = [*map(self._envelope, self.model.requests)]
        for name in self.names:
            number, more = self._boot(name, self.model.saved.get(name, Saved()))
            state += self._bits(name, number)
            sent += more
        flags, difference = self._traffic(state, Move("", TURN, sent=tuple(sent)))
        state = (state | flags) + difference
        for step in self.model.prelude:
            state = self._given(step, state)
        for number in list(self._numbers(state & ~self._checked_part)) if self.prelude else ():
            if self._envelopes.values[number].source in self.names:
                state &= ~self._lane_of(number)
        return state

    def _given(self, step: str, state: State) -> State:
        for move, after in self.next(state):
            if move.kind == TICK and after != state:
                self.prelude.append(move)
                return self._given(step, after)
            if move.kind == TURN and step == f"{move.node} {_words(move.event)}":
                self.prelude.append(move)
                return after
        raise BadInput(f'the model begins with the step "{step}", which these bounds and rules do not allow')

    def successors(self, state: State) -> list[State]:
        """The states of `next`. Nearly all the time of a search goes here."""
        found = []
        for name, known in self._changes.items():
            seen = state & self._seen_by[name]
            changes = known.get(seen)
            if changes is None:
                changes = known[seen] = list(dict.fromkeys(self._change(seen, e) for e in self._moves(name, seen)))
            for flags, difference in changes:
                found.append((state | flags) + difference)
        return [*found, *self._after_tick(state)] if self.model.tick else found

    def next(self, state: State) -> Iterator[tuple[Move, State]]:
        """Each thing that can happen next, with the state after it."""
        for name in self.names:
            for move in self._moves(name, state & self._seen_by[name]):
                flags, difference = self._change(state, move)
                yield move, (state | flags) + difference
        if self.model.tick:
            yield from ((Move("time", TICK), after) for after in self._after_tick(state))

    def violation(self, state: State) -> str:
        """What is wrong in this state; empty if nothing is."""
        checked_part = state & self._checked_part
        found = self._verdicts.get(checked_part)
        if found is None:
            found = self._verdicts[checked_part] = self._violation_in(checked_part)
        return found

    def _violation_in(self, checked_part: State) -> str:
        known = {
            name: self._facts.values[checked_part >> place + WIDTH & FIELD] for name, place in self._places.items()
        }
        facts = {name: fact for name, (fact, _) in known.items()}
        context = self._contexts.values[checked_part & FIELD]
        under_way = (self._envelopes.values[number] for number in (*self._numbers(checked_part), *context.queue))
        messages = tuple(envelope for envelope in under_way if isinstance(envelope.message, self.model.watched))
        raised = max(failure for _, failure in known.values())
        return raised or self.model.violation(Situation(facts, messages, context.history))

    def number_of(self, state: State, name: str) -> int:
        """The number of a node's state."""
        return state >> self._places[name] & FIELD

    def _bits(self, name: str, number: int) -> int:
        return (number | self.node_states[number].fact << WIDTH) << self._places[name]

    def _change(self, state: State, move: Move) -> tuple[int, int]:
        """What the move does to a state: the flags that it sets, and what it then adds."""
        flags, difference = self._traffic(state, move)
        before = self._bits(move.node, self.number_of(state, move.node))
        return flags, difference + self._bits(move.node, move.target) - before

    def _after_tick(self, state: State) -> Iterator[State]:
        """Time stands still while a timer must fire."""
        for name in self.names:
            number = self.number_of(state, name)
            node = self.node_states[number]
            if any(not timer.latest for timer in node.timers):
                return
            if number not in self._older:
                self.model.age(machine := pickle.loads(node.machine), self.model.tick)
                timers = tuple(PendingTimer(timer, max(0, first - 1), last - 1) for timer, first, last in node.timers)
                self._older[number] = self._node_state(name, machine, node.saved, timers)
            state += self._bits(name, self._older[number]) - self._bits(name, number)
        yield state

    # ------------------------------------------------------------ messages and the context

    def _traffic(self, state: State, move: Move) -> tuple[int, int]:
        """The part of `_change` that concerns no node."""
        difference = self._contexts.of(self._context(self._contexts.values[state & FIELD], move)) - (state & FIELD)
        if self.model.duplicating:
            return sum(map(self._one, set(move.sent))), difference
        if self.model.ordered:
            return 0, difference
        return 0, difference + sum(map(self._one, move.sent)) - (move.delivered >= 0 and self._one(move.delivered))

    def _context(self, before: Context, move: Move) -> Context:
        model = self.model
        envelopes = self._envelopes.values
        (history, crashes, timeouts, queue) = before
        if move.delivered >= 0:
            history = model.received(history, envelopes[move.delivered])
        for number in move.sent:
            history = model.sent(history, envelopes[number])
        if model.ordered:
            rest = [*queue, *move.sent]
            if move.delivered >= 0:
                rest.remove(move.delivered)
            queue = tuple(sorted(rest, key=lambda number: envelopes[number][:2]))
        timeouts += model.timeouts is not None and isinstance(move.event, TimerFired)
        return Context(history, crashes + (move.kind != TURN), timeouts, queue)

    def _one(self, number: int) -> int:
        return 1 << self._network + number * self._lane

    def _lane_of(self, number: int) -> int:
        return self._one(number + 1) - self._one(number)

    def _arrives(self, envelope: Envelope) -> bool:
        return envelope.target in self.names and self.model.may_arrive(envelope)

    def _matters(self, envelope: Envelope) -> bool:
        model = self.model
        return self._arrives(envelope) or isinstance(envelope.message, model.watched) or model.history is not None

    def _envelope(self, envelope: Envelope) -> int:
        number = self._envelopes.of(envelope)
        if self._arrives(envelope):
            self._seen_by[envelope.target] |= self._lane_of(number)
        if isinstance(envelope.message, self.model.watched):
            self._checked_part |= self._lane_of(number)
        return number

    def _numbers(self, state: State) -> Iterator[int]:
        """The envelopes in a state, in the order in which the search has met them."""
        while network := state >> self._network:
            number = ((network & -network).bit_length() - 1) // self._lane
            yield number
            state &= ~self._lane_of(number)

    # ------------------------------------------------------------ nodes

    def _moves(self, name: str, seen: State) -> Iterator[Move]:
        """What can happen to a node, given the bits of a state that it depends on."""
        model = self.model
        number = self.number_of(seen, name)
        context = self._contexts.values[seen & FIELD]
        node = self.node_states[number]
        envelopes = self._envelopes.values
        may_crash = context.crashes < model.crashes
        oldest = {
            envelopes[index].source: index for index in reversed(context.queue) if envelopes[index].target == name
        }
        for delivered in (*self._numbers(seen), *oldest.values()):
            source, _, message = envelopes[delivered]
            yield from self._turn_moves(name, number, Received(source, message), delivered, may_crash)
        for timer in node.timers if context.timeouts != model.timeouts else ():
            if not timer.earliest:
                yield from self._turn_moves(name, number, TimerFired(timer.name), -1, may_crash)
        if may_crash:
            target, sent = self._reboot(name, number)
            if (target != number or sent) and self.node_states[target].is_within:
                yield Move(name, CRASH, None, target, sent)

    def _turn_moves(self, name: str, number: int, event: Event, delivered: int, may_crash: bool) -> Iterator[Move]:
        key = (number, event if delivered < 0 else delivered)
        if key not in self._turns:
            self._turns[key] = self._turn(name, number, event)
        target, sent, at_once = self._turns[key]
        if not self.node_states[target].is_within:
            return
        if target != number or sent or self.model.ordered:
            yield Move(name, TURN, event, target, sent, delivered)
        if may_crash and at_once and self.node_states[target].saved != self.node_states[number].saved:
            booted, more = self._reboot(name, number)
            yield Move(name, CRASH_IN_TURN, event, booted, (*at_once, *more), delivered)

    def _reboot(self, name: str, number: int) -> tuple[int, tuple[int, ...]]:
        if number not in self._boots:
            self._boots[number] = self._boot(name, self.node_states[number].saved)
        return self._boots[number]

    def _boot(self, name: str, saved: Saved) -> tuple[int, tuple[int, ...]]:
        machine = self.model.machines[name]()
        effects = machine.handle(Started(saved), 0)
        return self._settle(name, machine, NodeState(b"", saved, ()), effects)[:2]

    def _turn(self, name: str, number: int, event: Event) -> Outcome:
        """A machine that raises stays as it was, and is a violation."""
        try:
            turn = self.replay(number, event)
        except Exception as error:
            node = self.node_states[number]
            failure = f"the machine of {name} raised {type(error).__name__} on {event}: {error}"
            return self._node_state(name, pickle.loads(node.machine), node.saved, (), failure), (), ()
        return self._settle(name, *turn)

    def replay(self, number: int, event: Event) -> tuple[Machine, NodeState, Sequence[Effect]]:
        """Take a turn in this state again. Returns the machine after it, the node before it, and the effects."""
        node = self.node_states[number]
        machine: Machine = pickle.loads(node.machine)
        if isinstance(event, TimerFired):
            node = node._replace(timers=tuple(timer for timer in node.timers if timer.name != event.name))
        return machine, node, machine.handle(event, 0)

    def _settle(self, name: str, machine: Machine, node: NodeState, effects: Sequence[Effect]) -> Outcome:
        """Perform the effects. Timers, disk and machine make the node's next state."""
        timers = {timer.name: timer for timer in node.timers}
        image = None
        sent = []
        at_once = []
        tick = self.model.tick
        is_fenced = False
        for effect in effects:
            match effect:
                case Send(target, message) if self._matters(Envelope(name, target, message)):
                    number = self._envelope(Envelope(name, target, message))
                    sent.append(number)
                    if effect.at_once or not is_fenced:
                        at_once.append(number)
                case SetTimer(timer, shortest, longest) if self.model.may_fire(name, timer):
                    timers[timer] = PendingTimer(timer, tick and -(-shortest // tick), tick and -(-longest // tick))
                case CancelTimer(timer):
                    timers.pop(timer, None)
                case Save() | Append() | Trim() | Erase():
                    image = image or _image(node.saved)
                    image.do("", effect)
                    is_fenced = is_fenced or effect.sync
        saved = image.saved("") if image is not None else node.saved
        return self._node_state(name, machine, saved, tuple(sorted(timers.values()))), tuple(sent), tuple(at_once)

    def _node_state(
        self, name: str, machine: Machine, saved: Saved, timers: tuple[PendingTimer, ...], failure: str = ""
    ) -> int:
        number = self._keys.of((name, self.model.fingerprint(machine), saved, timers, failure))
        if number == len(self.node_states):
            fact = self._facts.of((self.model.fact(machine), failure))
            self.node_states.append(NodeState(pickle.dumps(machine), saved, timers, fact, self.model.within(machine)))
        return number


def _words(event: Event | None) -> str:
    """An event as a prelude names it."""
    if isinstance(event, Received):
        return f"{type_name(event.message)} {event.source}"
    return event.name if isinstance(event, TimerFired) else ""


def _image(saved: Saved) -> Image:
    image = Image()
    for cell in saved.cells:
        image.do("", Save(cell.name, cell.value))
    for journal in saved.journals:
        image.do("", Append(journal.name, journal.first, journal.records))
    return image
