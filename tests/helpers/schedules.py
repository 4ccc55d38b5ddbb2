"""A small world without clocks: servers, packets and disks, and a schedule that decides what happens to them.

A schedule is a string of bytes, two for each step: the first chooses what happens, the second to which server or
message. Packets arrive in any order and timers fire at any time, so leaders compete much more often than in a world
with clocks. Each algorithm adds its requests, its laws and how likely each step is.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence

from algorithms.machine import (
    Append,
    CancelTimer,
    Effect,
    Event,
    Machine,
    Received,
    Record,
    Save,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Trim,
)
from nodes.disk import Image

SERVICE = "service"
"""The owner of everything on the disks."""

Write = Save | Append | Trim
Packet = tuple[str, str, Record]
"""Source, target, message."""


class Broken(AssertionError):
    """A law of an algorithm does not hold. The message names it."""


class Server:
    """One server with its disk. `waiting` has the writes that are not synced, and the messages that wait for them."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.disk = Image()
        self.waiting: list[Write | Send] = []
        self.timers: list[str] = []
        self.machine: Machine | None = None

    @property
    def unsynced(self) -> list[Write]:
        return [effect for effect in self.waiting if not isinstance(effect, Send)]


class ScheduledWorld(ABC):
    """Runs one schedule. `make` makes a server's machine at each boot."""

    tick = 20_000
    """Microseconds that pass whenever a timer may fire."""
    rare_timers: tuple[str, ...] = ()
    """Those that depose a leader. If they fired as often as others, little would ever be committed."""
    repeats_own_messages = True
    """Whether a message that a server sends to itself may arrive twice."""

    def __init__(self, names: Sequence[str], make: Callable[[str], Machine]) -> None:
        self.make = make
        self.servers = [Server(name) for name in names]
        self.by_name = {server.name: server for server in self.servers}
        self.packets: list[Packet] = []
        self.apart: tuple[str, ...] = ()
        self.now = 0
        self.requests = 0
        for server in self.servers:
            self.boot(server)

    def run(self, schedule: bytes) -> None:
        for action, choice in zip(schedule[::2], schedule[1::2], strict=False):
            self.step(action, self.servers[choice % len(self.servers)], choice)

    @abstractmethod
    def step(self, action: int, server: Server, choice: int) -> None:
        """Let something happen. `server` is the one that `choice` stands for."""

    def turn(self, server: Server, event: Event) -> Sequence[Effect]:
        """Let the server handle an event if it is up, and carry out its effects."""
        effects = server.machine.handle(event, self.now) if server.machine is not None else ()
        for effect in effects:
            self.perform(server, effect)
        return effects

    def perform(self, server: Server, effect: Effect) -> None:
        kind = type(effect)
        if kind is Send and (effect.at_once or not server.waiting):
            self.send(server, effect.target, effect.message)
        elif kind is SetTimer or kind is CancelTimer:
            if effect.name in server.timers:
                server.timers.remove(effect.name)
            if kind is SetTimer:
                server.timers.append(effect.name)
        elif kind in (Send, Save, Append, Trim):
            server.waiting.append(effect)

    # ------------------------------------------------------------ the network

    def send(self, server: Server, target: str, message: Record) -> None:
        """Messages to clients are dropped."""
        if target in self.by_name:
            self.packets.append((server.name, target, message))

    def deliver(self, choice: int, keep: bool) -> None:
        """Deliver a message, more likely an old one. With `keep`, a copy stays and arrives again."""
        apart, near = self.apart, range(len(self.packets))
        if apart:
            near = [place for place, packet in enumerate(self.packets) if (packet[0] in apart) == (packet[1] in apart)]
        if near:
            place = near[choice * choice * len(near) // 65_536]
            source, target, message = self.packets[place]
            if not keep or (source == target and not self.repeats_own_messages):
                del self.packets[place]
            self.turn(self.by_name[target], Received(source, message))

    def split(self, choice: int) -> None:
        """Separate some servers from the others; one time in four, heal."""
        self.apart = tuple(name for place, name in enumerate(self.by_name) if choice % 4 and (choice >> 2 >> place) & 1)

    def lose(self, choice: int) -> None:
        """Lose the oldest messages, more of them if there are many, but none that a server sends to itself."""
        far = [packet for packet in self.packets if packet[0] != packet[1]]
        for packet in far[: 1 + choice * len(far) // 1024]:
            self.packets.remove(packet)

    # ------------------------------------------------------------ disks, timers and processes

    def sync(self, server: Server) -> None:
        """Make the writes durable. Then the messages that have waited for them leave."""
        self.store(server, server.unsynced)
        waiting, server.waiting = server.waiting, []
        for effect in waiting:
            if isinstance(effect, Send):
                self.send(server, effect.target, effect.message)

    def store(self, server: Server, writes: Sequence[Write]) -> None:
        for write in writes:
            server.disk.do(SERVICE, write)

    def fire(self, server: Server, choice: int) -> None:
        """Fire a timer, early or late. A server that is down restarts instead."""
        self.now += self.tick
        if server.machine is None:
            self.boot(server)
        elif server.timers and (timer := self.timer_to_fire(server.timers, choice)):
            server.timers.remove(timer)
            self.turn(server, TimerFired(timer))

    def timer_to_fire(self, timers: Sequence[str], choice: int) -> str | None:
        timer = timers[choice % len(timers)]
        return timer if timer not in self.rare_timers or choice % 4 == 0 else None

    def crash(self, server: Server, survivors: Sequence[Write]) -> None:
        """End the process with its unsent messages. Of its unsynced writes, `survivors` reach the disk."""
        server.machine, server.timers, server.waiting = None, [], []
        self.packets = [packet for packet in self.packets if packet[:2] != (server.name, server.name)]
        self.store(server, survivors)

    def boot(self, server: Server) -> None:
        server.machine = self.make(server.name)
        self.turn(server, Started(server.disk.saved(SERVICE)))

    def a_leader(self, choice: int) -> Server:
        """A server that thinks it leads; any server if there is none."""
        leaders = [each for each in self.servers if each.machine and each.machine.state.role == "leader"]
        return (leaders or self.servers)[choice % len(leaders or self.servers)]
