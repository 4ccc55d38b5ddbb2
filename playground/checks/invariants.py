"""The check of the single steps on which the proof of an algorithm rests.

The other checks wait for harm, and a broken rule does harm only after several coincidences: a forgotten vote needs two
more candidates in the same term. An invariant fails in the turn in which the rule is broken. In return it knows the
machine's state, so it cannot check other implementations.

Four invariants are general, and a system only declares what they mean for it:

- An acknowledgement claims only what its sender holds (`claims`).
- A server recovers from its disk what it has written there (`persistent`), and can boot after a crash between any two
  writes.
- A cache or other derived value equals a rebuild from its source (`derived`).
- A server that waits for something has a timer running (`timers`).

A system that names a `cell` gets a fifth: a promise is saved in the turn that makes it. It adds the steps of its own
proof through `receiving` and `turn`.

The declaration `claims` is checked at each message of a listed type. The others are mostly checked in *audits*, which
boot a spare copy of a server from its disk. Audits come about once in 500 turns, and less often as the disk grows, so a
value that is wrong only briefly can go unnoticed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, ClassVar, NamedTuple

from algorithms.machine import (
    Append,
    CancelTimer,
    Erase,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Trim,
)
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks.findings import Findings
from playground.checks.general.audits import Audits
from playground.checks.general.disks import BelievedDisk, Held
from playground.checks.verdict import CheckResult
from playground.text import difference

INVARIANTS = "lemmas"
GUARANTEE = "every step of every server preserves the protocol's invariants"

WRITES = frozenset((Append, Save, Trim, Erase))
TRIAL_BOOTS = 2
"""How many turns with the same types of writes are cut short on trial. A boot costs as much as a hundred turns."""


class Derived(NamedTuple):
    """A value that a server keeps although it follows from others."""

    name: str
    """Its name in a sentence: `size of the log`."""
    kept: object
    rebuilt: object


class ProtocolInvariants[S]:
    """A checker of the servers of one service, which are instances of `machine` and have a `state` of type `S`."""

    names = (INVARIANTS,)
    machine: type[Any]
    cell = ""
    """Where a server saves what `promised` returns."""
    claims: ClassVar[Mapping[Any, Any]] = {}
    """By type of acknowledgement: a function of the turn, the sender's state after it, its disk and the message.

    The disk is a `Held` with only what is certain to be synced when the message leaves. The function returns None or,
    if the message claims more, words that follow "n1 tells n2": `that it has entry 7, but has not synced that entry`.
    """
    acknowledges_unsynced = False
    """Whether a claim may rest on writes that are not synced, as in a system that relies on replicas instead."""

    def __init__(self, world: World, service: str) -> None:
        self.world = world
        self.service = service
        self.states: dict[str, S] = {}
        """By server: the state of its latest life, which may have ended."""
        self.receiving: dict[type, Callable[[Turn, S, Any], None]] = {}
        """By type of message: what checks a turn that has received one."""
        self._promises: dict[str, Any] = {}
        self._disks: dict[str, BelievedDisk] = {}
        self._has_binding = type(self).is_binding is not ProtocolInvariants.is_binding
        self._tried = Counter[tuple[type, ...]]()
        self._findings = Findings(world)
        for name in world.names:
            self._begin(name, None)
        self._audits = Audits(max((disk.size for disk in self._disks.values()), default=0))

    # ------------------------------------------------------------ what a system adds

    def state_of(self, machine: Any) -> Any:
        """The object that holds a server's state for all of its life."""
        return machine.state

    def persistent(self, state: S) -> Mapping[str, object]:
        """What must survive a kill, by its name in a sentence."""
        return {}

    def derived(self, state: S) -> Iterable[Derived]:
        """The server's caches, indexes and sums, each with a rebuild. This must change nothing, not even a cache."""
        return ()

    def timers(self, state: S) -> Iterable[str]:
        """The names of the timers that must be running in this state, or the server could wait for ever."""
        return ()

    def timer_stopped(self, node: str, name: str) -> None:
        """Note a timer that has fired or is cancelled. Until then, `timers` need not return a name a second time."""

    def promised(self, state: S) -> Any:
        """What the server has promised. It is compared after every turn; None is no promise."""

    def promise_in(self, saved: Any) -> object:
        """What `promised` returns, read from the record in its `cell`."""
        return saved

    def promise_changed(self, turn: Turn, state: S, before: Any) -> None:
        """Check a turn after which `promised` is no longer `before`."""

    def is_binding(self, message: Record, turn: Turn) -> bool:
        """Whether this message claims that what the turn writes is on disk. `claims` can check more."""
        return False

    def turn(self, turn: Turn, state: S) -> None:
        """Check any turn of a server, except its boot."""

    def booted(self, name: str, state: S) -> None:
        """A server has begun a life."""

    def promised_before(self, node: str) -> Any:
        """For the checks in `receiving`: what `promised` returned before this turn."""
        return self._promises[node]

    def broken(self, node: str, what: str, source: str, topic: str = "") -> None:
        """Report a finding. `what` continues a sentence that begins with the node."""
        self._findings.add(INVARIANTS, f"{node} {what} [{source}]", (node,), which=source, topic=topic)

    # ------------------------------------------------------------ as a checker

    def observe(self, seen: Observation) -> None:
        """Take one observation of the service."""
        if type(seen) is not Turn:
            return
        event = seen.event
        state = self.states.get(seen.node)
        if type(event) is Started:
            self._begin(seen.node, seen)
        elif state is not None:
            if type(event) is Received and (check := self.receiving.get(type(event.message))) is not None:
                check(seen, state, event.message)
            elif type(event) is TimerFired:
                self.timer_stopped(seen.node, event.name)
            if self.cell and (promise := self.promised(state)) != self._promises[seen.node]:
                self._promises_anew(seen, state, promise)
            is_unusual = self._follow(seen, state)
            self.turn(seen, state)
            if type(event) is TimerFired:
                self._must_keep_timers(seen, state)
            audits = self._audits
            audits.turns += 1
            if is_unusual or audits.turns >= audits.due:
                self._audit(seen, state)

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (self._findings.result(INVARIANTS, GUARANTEE),)

    def _begin(self, name: str, boot: Turn | None) -> None:
        """`boot` is None for a server that was up before the checking began."""
        machine: Any = self.world.machine(name, self.service)
        if not isinstance(machine, self.machine):
            return
        state = self.state_of(machine)
        saved = self.world.node(name).disk.saved(self.service)
        # A disk that has lost or refused a write does not have what the last life wrote.
        if name in self.states and self._disks[name].written() == saved:
            self._must_recover(name, self.states[name], state, "had {} as {}, and comes back with {}")
        self.states[name] = state
        self._promises[name] = self.promised(state)
        disk = self._disks[name] = BelievedDisk(saved, self.service)
        for write in _writes_of(boot) if boot is not None else ():
            disk.write(write, write.sync or self.acknowledges_unsynced)
        self.booted(name, state)

    # ------------------------------------------------------------ acknowledgements

    def _follow(self, turn: Turn, state: S) -> bool:
        """Take the turn's writes and check its claims, in their order. Returns whether the turn deserves an audit."""
        claims = self.claims
        writes = 0
        syncs = False
        drops = False
        truncates = False
        cancels = False
        effect: Any
        for effect in turn.effects:
            kind = type(effect)
            if kind is Send:
                if type(effect.message) in claims:
                    held = self._held_now(turn, syncs) if effect.at_once else self._disks[turn.node].synced
                    if untrue := claims[type(effect.message)](turn, state, held, effect.message):
                        listener = "itself" if effect.target == turn.node else effect.target
                        self.broken(turn.node, f"tells {listener} {untrue}", "acknowledgements")
            elif kind is CancelTimer:
                cancels = True
                self.timer_stopped(turn.node, effect.name)
            elif kind in WRITES:
                disk = self._disks[turn.node]
                if kind is Append:
                    truncates = truncates or disk.is_truncated_by(effect)
                elif kind is not Save:
                    drops = True
                disk.write(effect, effect.sync or self.acknowledges_unsynced)
                writes += 1
                if effect.sync and not syncs:
                    syncs = True
                    if self._has_binding:
                        self._must_wait(turn, effect)
        if cancels:
            self._must_keep_timers(turn, state)
        return (drops or truncates or writes > 1) and self._wrote_unusually(turn, truncates)

    def _held_now(self, turn: Turn, syncs: bool) -> Held:
        """What a message can rely on that does not wait for the disk. A lying disk is believed."""
        node = self.world.nodes[turn.node]
        is_syncing = syncs or bool(node.waiting[self.service])
        if is_syncing and not self.acknowledges_unsynced and not node.disk.lied_about():
            return Held(node.disk.durable, self.service)
        return self._disks[turn.node].synced

    def _promises_anew(self, turn: Turn, state: S, promise: object) -> None:
        before = self._promises[turn.node]
        self._promises[turn.node] = promise
        if promise is not None:
            self._must_be_saved(turn, promise)
            self.promise_changed(turn, state, before)

    def _must_be_saved(self, turn: Turn, promise: object) -> None:
        saves = [effect for effect in turn.effects if type(effect) is Save and effect.cell == self.cell and effect.sync]
        if not saves or self.promise_in(saves[-1].value) != promise:
            self.broken(turn.node, f'changes its promise without syncing "{self.cell}"', "stable storage")

    def _must_wait(self, turn: Turn, first_write: object) -> None:
        is_written = False
        for effect in turn.effects:
            if effect is first_write:
                is_written = True
            elif type(effect) is Send and (effect.at_once or not is_written) and self.is_binding(effect.message, turn):
                self.broken(turn.node, f"responds to {effect.target} before its disk has synced", "stable storage")

    # ------------------------------------------------------------ timers

    def _must_keep_timers(self, turn: Turn, state: S) -> None:
        """Observers see a turn before the node carries out its effects."""
        service = self.service
        running = self.world.nodes[turn.node].timers
        changed = {}
        for effect in turn.effects:
            if type(effect) is SetTimer or type(effect) is CancelTimer:
                changed[effect.name] = type(effect) is SetTimer
        for name in self.timers(state):
            if not changed.get(name, (service, name) in running):
                self.broken(turn.node, f'needs its timer "{name}", which is not running', "timers")

    # ------------------------------------------------------------ recovery and derived values

    def _wrote_unusually(self, turn: Turn, truncates: bool) -> bool:
        writes = _writes_of(turn)
        kinds = tuple(dict.fromkeys([type(getattr(write, "value", write)) for write in writes]))
        if self.cell and len(kinds) > 1:
            self._tried[kinds] += 1
            if self._tried[kinds] <= TRIAL_BOOTS and not self.world.node(turn.node).disk.full:
                self._must_boot(turn, writes)
        return self._audits.wants((kinds, truncates), truncates)  # type: ignore[arg-type]  # Classes are hashable.

    def _audit(self, turn: Turn, state: S) -> None:
        """Compare a server with its rebuilt values, and with a spare machine that boots from what it has written."""
        name = turn.node
        disk = self._disks[turn.node]
        self._audits.pay(disk.size)
        self._must_keep_timers(turn, state)
        for what, kept, rebuilt in self.derived(state):
            if kept != rebuilt:
                words = _differing("keeps {} as {}, but a rebuild gives {}", what, kept, rebuilt)
                self.broken(name, words, "derived values")
        if type(self).persistent is ProtocolInvariants.persistent:
            return
        try:
            spare = self._boot_spare(turn, disk.written())
        except Exception as error:
            self.broken(name, f"could not boot from what it has written: {error}", "stable storage")
        else:
            self._must_recover(name, state, self.state_of(spare), "has {} as {}, but a restart would leave it with {}")

    def _must_recover(self, name: str, before: S, after: S, sentence: str) -> None:
        recovered = self.persistent(after)
        for what, had in self.persistent(before).items():
            if recovered.get(what) != had:
                self.broken(name, _differing(sentence, what, had, recovered.get(what)), "stable storage")

    def _boot_spare(self, turn: Turn, saved: Saved) -> Any:
        node = self.world.node(turn.node)
        spare = node.factories[self.service]()
        spare.handle(Started(saved), node.clock.read(turn.at))
        return spare

    def _must_boot(self, turn: Turn, writes: list[Any]) -> None:
        """Boot a spare machine from each state that a power loss could leave (Pillai and others, OSDI 2014)."""
        node = self.world.node(turn.node)
        service = self.service
        image = node.disk.durable.copy()
        for owner, write in node.disk.unsynced():
            image.do(owner, write)
        for done, write in enumerate(writes[:-1][:4], 1):
            image.do(service, write)
            try:
                self._boot_spare(turn, image.saved(service))
            except Exception as error:
                what = f"could not boot after a crash that left {done} of these {len(writes)} writes: {error}"
                self.broken(turn.node, what, "stable storage")


def _writes_of(turn: Turn) -> list[Any]:
    return [effect for effect in turn.effects if type(effect) in WRITES]


def _differing(sentence: str, what: str, one: object, other: object) -> str:
    """Fill the three gaps of `sentence`: the first value, where the two differ, and the second value."""
    place, first, second = difference(one, other)
    return sentence.format(first, f"its {what} at {place}" if place else f"its {what}", second)


def sent[M](turn: Turn, kind: type[M]) -> Iterator[M]:
    """The messages of this type that a turn sends."""
    for effect in turn.effects:
        if type(effect) is Send and type(effect.message) is kind:
            yield effect.message


def source_of(turn: Turn) -> str:
    """Who sent the message that a turn has received."""
    assert type(turn.event) is Received, f"{turn.event} has no source."
    return turn.event.source
