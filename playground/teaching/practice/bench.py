"""Machines whose messages and timers are in the caller's hands.

A world delivers messages at random times, and would need millions of runs to reach a state such as Raft's Figure 8. On
a bench, the caller says which message arrives and which timer runs out. It can do only what a network and a clock can:
delay, lose or repeat a message that was sent, and fire a timer that is set. Disks are instant, and nothing restarts.
"""

from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple

from algorithms.machine import (
    CancelTimer,
    Event,
    Machine,
    Note,
    Received,
    Record,
    Rule,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Words,
)
from playground.teaching.practice.draws import Draws

CLIENT = "client"
"""The sender of requests. It is no machine, so what is sent to it stays in `MachineHarness.replies`."""

RUN_TIMEOUT = 60_000_000
"""How long `MachineHarness.run_until` waits (us)."""


class Packet(NamedTuple):
    """A message that a machine has sent."""

    source: str
    target: str
    message: Record


class Noted(NamedTuple):
    """A machine's explanation of one of its decisions."""

    node: str
    words: Words

    @property
    def sentence(self) -> str:
        return self.words.sentence(self.node)


Filter = Callable[[Packet], bool]
"""Says whether a packet may arrive now."""


def every(packet: Packet) -> bool:
    """A network without faults."""
    return True


def among(nodes: Collection[str]) -> Filter:
    """A network in which only these nodes hear each other."""
    return lambda packet: packet.source in nodes and packet.target in nodes


class MachineHarness[M: Machine]:
    """The machines are started at once, with empty disks."""

    def __init__(self, machines: Mapping[str, M], draws: Draws) -> None:
        self.machines = dict(machines)
        """The machines that are up."""
        self.now = 0
        self.pending: list[Packet] = []
        """The packets that are under way, the oldest first."""
        self.replies: list[Record] = []
        self.notes: list[Noted] = []
        self._timers: dict[tuple[str, str], int] = {}
        """By node and timer: when it runs out (us)."""
        self._draws = draws
        for name in machines:
            self.turn(name, Started())

    def turn(self, node: str, event: Event) -> list[Packet]:
        """Let a machine handle an event. Returns what it has sent."""
        sent = []
        for effect in self.machines[node].handle(event, self.now):
            if type(effect) is Send and effect.target == CLIENT:
                self.replies.append(effect.message)
            elif type(effect) is Send:
                sent.append(Packet(node, effect.target, effect.message))
            elif type(effect) is SetTimer:
                self._timers[node, effect.name] = self.now + self._draws.between(effect.shortest, effect.longest)
            elif type(effect) is CancelTimer:
                self._timers.pop((node, effect.name), None)
            elif type(effect) is Note and effect.words is not None:
                self.notes.append(Noted(node, effect.words))
        self.pending += sent
        return sent

    def request(self, node: str, message: Record) -> list[Packet]:
        """A client's request arrives."""
        return self.turn(node, Received(CLIENT, message))

    def crash(self, node: str) -> None:
        """Stop a machine for good."""
        del self.machines[node]
        self._timers = {key: due for key, due in self._timers.items() if key[0] != node}

    def last_note(self, *rules: Rule) -> Noted | None:
        """The latest note with the sentence of one of these rules."""
        return next((note for note in reversed(self.notes) if note.words.rule in rules), None)

    # ------------------------------------------------------------ the network

    def deliver(self, packet: Packet) -> list[Packet]:
        """Let a packet arrive, or a duplicate of one that is no longer under way. Returns what its target has sent."""
        if packet in self.pending:
            self.pending.remove(packet)
        if packet.target not in self.machines:
            return []
        return self.turn(packet.target, Received(packet.source, packet.message))

    def exchange(self, may_arrive: Filter = every) -> None:
        """Deliver packets and their answers, the oldest first, until only those are left that must wait."""
        while packet := next(filter(may_arrive, self.pending), None):
            self.deliver(packet)

    def lose_all(self) -> None:
        """Lose every packet that is under way."""
        self.pending.clear()

    # ------------------------------------------------------------ time

    def fire(self, node: str, timer: str) -> list[Packet]:
        """Let a timer run out now, as on a node whose clock is fast. Returns what the machine has sent."""
        assert (node, timer) in self._timers, f"{node} has not set the timer {timer}"
        del self._timers[node, timer]
        return self.turn(node, TimerFired(timer))

    def run_until(self, is_done: Callable[[], object], may_arrive: Filter = every) -> None:
        """Let time pass, with every timer in its turn. Packets that may arrive take no time."""
        deadline = self.now + RUN_TIMEOUT
        self.exchange(may_arrive)
        while not is_done():
            node, timer = min(self._timers, key=self._timers.__getitem__)
            self.now = self._timers[node, timer]
            assert self.now < deadline, "The machines do not reach the state that a case needs."
            self.fire(node, timer)
            self.exchange(may_arrive)
