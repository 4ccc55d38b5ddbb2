"""Alternative drivers for the same machines: a bare heap, simpy, simloop and simloom.

They do the minimum that the machines need (latency, timers, waiting for the disk), so a comparison shows the cost of
everything else that a world does. There are no faults, observers or restarts.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from functools import partial
from heapq import heappop, heappush
from random import Random
from typing import Any

from algorithms.machine import (
    Append,
    CancelTimer,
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

SYNC = 1_000
"""The duration of a sync in microseconds, as in the world."""

Cluster = Mapping[str, Callable[[], Machine]]


def usual_latency(rng: Random) -> Callable[[Record], int]:
    """The latency of the world's links: 1 to 3 ms."""
    return lambda message: 1_000 + int(rng.random() * 2_001)


class Driver:
    """Runs machines on a schedule provided by a subclass. Times are microseconds."""

    def __init__(self, seed: int, latency: Callable[[Record], int] | None = None, sync: int = SYNC) -> None:
        self.now = 0
        self.turns = 0
        self.sync = sync
        self.latency = latency or usual_latency(Random(f"{seed}:network"))
        self.timer_rngs = Random(f"{seed}:timers")
        self.machines: dict[str, Machine] = {}
        self.timers: dict[tuple[str, str], int] = {}
        self.durable_at: dict[str, int] = {}
        self.timer_count = 0

    def start(self, cluster: Cluster) -> None:
        """Create every machine and give it its first turn."""
        for name, factory in cluster.items():
            self.machines[name] = factory()
            self.durable_at[name] = 0
        for name in cluster:
            self.turn(name, Started())

    def after(self, delay: int, action: Callable[..., None], *arguments: Any) -> None:
        """Call `action` with `arguments` after `delay`."""
        raise NotImplementedError

    def run(self, until: int) -> None:
        """Run until `until`."""
        raise NotImplementedError

    def turn(self, name: str, event: Event) -> None:
        """Handle one event and perform its effects, the most frequent kinds first."""
        self.turns += 1
        for effect in self.machines[name].handle(event, self.now):
            if isinstance(effect, Send):
                self.send(name, effect)
            elif isinstance(effect, SetTimer):
                self.set_timer(name, effect)
            elif isinstance(effect, CancelTimer):
                self.timers.pop((name, effect.name), None)
            elif isinstance(effect, Save | Append | Trim):
                self.durable_at[name] = self.now + self.sync

    def send(self, name: str, effect: Send) -> None:
        """Send a message, after earlier writes are durable."""
        delay = 0 if effect.target == name else self.latency(effect.message)
        if not effect.at_once and self.durable_at[name] > self.now:
            delay += self.durable_at[name] - self.now
        self.after(delay, self.arrive, effect.target, name, effect.message)

    def set_timer(self, name: str, effect: SetTimer) -> None:
        """Set a timer. This replaces an earlier setting."""
        self.timer_count = number = self.timer_count + 1
        self.timers[name, effect.name] = number
        delay = effect.shortest + int(self.timer_rngs.random() * (effect.longest - effect.shortest + 1))
        self.after(delay, self.ring, name, effect.name, number)

    def ring(self, name: str, timer: str, number: int) -> None:
        """Fire the timer, unless it was set again or cancelled."""
        if self.timers.get((name, timer)) == number:
            del self.timers[name, timer]
            self.turn(name, TimerFired(timer))

    def arrive(self, target: str, source: str, message: Record) -> None:
        """Deliver a message. It is lost if the target does not exist."""
        if target in self.machines:
            self.turn(target, Received(source, message))


class BareDriver(Driver):
    """A driver with a plain heap."""

    def __init__(self, seed: int, latency: Callable[[Record], int] | None = None, sync: int = SYNC) -> None:
        super().__init__(seed, latency, sync)
        self.heap: list[tuple[int, int, Callable[..., None], tuple[Any, ...]]] = []
        self.count = 0

    def after(self, delay: int, action: Callable[..., None], *arguments: Any) -> None:
        self.count += 1
        heappush(self.heap, (self.now + delay, self.count, action, arguments))

    def run(self, until: int) -> None:
        heap = self.heap
        while heap and heap[0][0] <= until:
            self.now, _, action, arguments = heappop(heap)
            action(*arguments)


class SimpyDriver(Driver):
    """A driver with simpy's events and one callback each, which is its fastest way."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        import simpy

        self.environment = simpy.Environment()

    def after(self, delay: int, action: Callable[..., None], *arguments: Any) -> None:
        self.environment.timeout(delay).callbacks.append(partial(self.call, action, arguments))

    def call(self, action: Callable[..., None], arguments: tuple[Any, ...], event: object) -> None:
        """The callback for simpy."""
        self.now = int(self.environment.now)
        action(*arguments)

    def run(self, until: int) -> None:
        self.environment.run(until=until)


class AsyncioDriver(Driver):
    """A driver with an asyncio loop in virtual time and `call_at`. A task for each message would be slower."""

    def __init__(self, seed: int, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(seed)
        self.loop = loop
        self.began = self.loop.time()

    def after(self, delay: int, action: Callable[..., None], *arguments: Any) -> None:
        at = self.now + delay
        self.loop.call_at(self.began + at / 1e6, self.call, at, action, arguments)

    def call(self, at: int, action: Callable[..., None], arguments: tuple[Any, ...]) -> None:
        """The callback for the loop. `at` is exact, while the loop's own time is a float."""
        self.now = at
        action(*arguments)

    def run(self, until: int) -> None:
        self.loop.run_until_complete(asyncio.sleep(self.began + until / 1e6 - self.loop.time()))


def on_simloop(seed: int) -> Driver:
    """A driver with simloop's loop."""
    from simloop import SimLoop

    return AsyncioDriver(seed, SimLoop(seed=seed))


def on_simloom(seed: int) -> Driver:
    """A driver with simloom's loop, without the garbage collections that it forces by default."""
    from simloom import SimLoop, Tape

    return AsyncioDriver(seed, SimLoop(Tape.generate(seed), gc_interval=0))


RIVALS: dict[str, Callable[[int], Driver]] = {"simpy": SimpyDriver, "simloop": on_simloop, "simloom": on_simloom}
"""By the name of the package."""
