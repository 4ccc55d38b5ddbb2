"""The check of the single steps on which the proof of an algorithm rests.

The other checks wait for harm, and a broken rule does harm only after several coincidences: a forgotten vote needs two
more candidates in the same term. An invariant fails in the turn in which the rule is broken. In return it knows the
machine's state, so it cannot check other implementations.

Each system states its own invariants. Four are common to all that name a `cell`: a promise is saved in the turn that
makes it, a message that reports it waits for the disk, a killed server comes back with what it had, and a server can
boot after a crash between any two writes.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Generic, TypeVar

from algorithms.machine import Append, Erase, Received, Record, Save, Send, Started, Trim
from nodes.faults import FullDisk, PowerLoss, WipeDisk
from nodes.observation import Crashed, Injected, Observation, Turn
from nodes.world import World
from playground.checks.findings import Findings
from playground.checks.verdict import CheckResult
from playground.io.wording import difference

INVARIANTS = "lemmas"
PROMISE = "every turn of a server kept the rules on which the proof of the algorithm rests"

WRITES = frozenset((Append, Save, Trim, Erase))
TRIAL_BOOTS = 2
"""How many turns with the same types of writes are cut short on trial. A boot costs as much as a hundred turns."""

S = TypeVar("S")
M = TypeVar("M")


class ProtocolInvariants(Generic[S]):
    """A checker of the servers of one service, which are instances of `machine` and have a `state` of type `S`."""

    names = (INVARIANTS,)
    machine: type[Any]
    cell = ""
    """Where a server saves what `promised` returns."""

    def __init__(self, world: World, service: str) -> None:
        self.world, self.service = world, service
        self.states: dict[str, S] = {}
        """By server: the state of its latest life, which may have ended."""
        self.receiving: dict[type, Callable[[Turn, S, Any], None]] = {}
        """By type of message: what checks a turn that has received one."""
        self._promises: dict[str, Any] = {}
        self._may_forget: set[str] = set()
        self._tried = Counter[tuple[type, ...]]()
        self._findings = Findings(world)
        for name in world.names:
            self._begin(name)

    # ------------------------------------------------------------ what a system adds

    def state_of(self, machine: Any) -> Any:
        """The object that holds a server's state for all of its life."""
        return machine.state

    def promised(self, state: S) -> Any:
        """What the server has promised. It is compared after every turn; None is no promise."""

    def promise_in(self, saved: Any) -> object:
        """The same, from the record in its `cell`."""
        return saved

    def promise_changed(self, turn: Turn, state: S, before: Any) -> None:
        """Check a turn after which `promised` is no longer `before`."""

    def is_binding(self, message: Record, turn: Turn) -> bool:
        """Whether this message claims that what the turn writes is on disk."""
        return False

    def persistent(self, state: S) -> Mapping[str, object]:
        """What must survive a kill, by its name in a sentence."""
        return {}

    def turn(self, turn: Turn, state: S) -> None:
        """Check any turn of a server, except its boot."""

    def booted(self, name: str, state: S) -> None:
        """A server has begun a life."""

    def broken(self, node: str, what: str, source: str) -> None:
        """Report a finding. `what` continues a sentence that begins with the node."""
        self._findings.add(INVARIANTS, f"{node} {what} [{source}]", (node,))

    # ------------------------------------------------------------ as a checker

    def observe(self, seen: Observation) -> None:
        """Take one observation of the service."""
        if type(seen) is not Turn:
            self._note_data_loss(seen)
            return
        event, state = seen.event, self.states.get(seen.node)
        if type(event) is Started:
            self._begin(seen.node)
        elif state is not None:
            if type(event) is Received and (check := self.receiving.get(type(event.message))) is not None:
                check(seen, state, event.message)
            if self.cell:
                self._writes(seen, state)
            self.turn(seen, state)

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (self._findings.result(INVARIANTS, PROMISE),)

    def _note_data_loss(self, seen: Observation) -> None:
        if type(seen) is Crashed:
            self._may_forget.add(seen.node)
        elif type(seen) is Injected and isinstance(seen.fault, PowerLoss | FullDisk | WipeDisk):
            self._may_forget.add(seen.fault.node)

    def _begin(self, name: str) -> None:
        machine: Any = self.world.machine(name, self.service)
        if not isinstance(machine, self.machine):
            return
        state = self.state_of(machine)
        if name in self.states and name not in self._may_forget:
            has = self.persistent(state)
            for what, had in self.persistent(self.states[name]).items():
                if has.get(what) != had:
                    place, old, new = difference(had, has.get(what))
                    where = f"{what} at {place}" if place else what
                    self.broken(name, f"had {old} as {where}, and comes back with {new}", "stable storage")
        if not self.world.node(name).disk.full:
            self._may_forget.discard(name)
        self.states[name], self._promises[name] = state, self.promised(state)
        self.booted(name, state)

    def _writes(self, turn: Turn, state: S) -> None:
        before, now = self._promises[turn.node], self.promised(state)
        if now != before:
            self._promises[turn.node] = now
            if now is not None:
                self._must_be_saved(turn, now)
                self.promise_changed(turn, state, before)
        for effect in turn.effects:
            if type(effect) in WRITES:
                self._wrote(turn)
                return

    def _wrote(self, turn: Turn) -> None:
        writes: list[Any] = [each for each in turn.effects if type(each) in WRITES]
        for each in writes:
            if each.sync:
                self._must_wait(turn, each)
                break
        if len(writes) > 1:
            kinds = tuple(dict.fromkeys(type(getattr(each, "value", each)) for each in writes))
            self._tried[kinds] += 1
            if len(kinds) > 1 and self._tried[kinds] <= TRIAL_BOOTS and not self.world.node(turn.node).disk.full:
                self._must_boot(turn, writes)

    def _must_boot(self, turn: Turn, writes: list[Any]) -> None:
        """Boot a spare machine from each state that a power loss could leave (Pillai and others, OSDI 2014)."""
        node, service = self.world.node(turn.node), self.service
        image = node.disk.durable.copy()
        for owner, write in node.disk.unsynced():
            image.do(owner, write)
        for done, write in enumerate(writes[:-1][:4], 1):
            image.do(service, write)
            try:
                node.factories[service]().handle(Started(image.saved(service)), node.clock.read(turn.at))
            except Exception as error:
                what = f"could not boot after a crash that left {done} of these {len(writes)} writes: {error}"
                self.broken(turn.node, what, "stable storage")

    def _must_be_saved(self, turn: Turn, promise: object) -> None:
        saves = [each for each in turn.effects if type(each) is Save and each.cell == self.cell and each.sync]
        if not saves or self.promise_in(saves[-1].value) != promise:
            self.broken(turn.node, f'changes its promise without syncing "{self.cell}"', "stable storage")

    def _must_wait(self, turn: Turn, first_write: object) -> None:
        is_written = False
        for effect in turn.effects:
            if effect is first_write:
                is_written = True
            elif type(effect) is Send and (effect.at_once or not is_written) and self.is_binding(effect.message, turn):
                self.broken(turn.node, f"answers {effect.target} before its disk has synced", "stable storage")


def sent(turn: Turn, kind: type[M]) -> Iterator[M]:
    """The messages of this type that a turn sends."""
    return (each.message for each in turn.effects if type(each) is Send and type(each.message) is kind)


def source_of(turn: Turn) -> str:
    """Who sent the message that a turn has received."""
    assert type(turn.event) is Received, f"{turn.event} has no source."
    return turn.event.source
