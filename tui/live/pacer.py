"""The automatic pace: fast while only timers tick, slow while an episode exchanges messages, still on its outcome.

The pacer knows no system. It reads what the monitor says: which service has an episode, when its timer runs out, which
messages are part of it, and which lines of the story are outcomes. It is told how much real time has passed, and has no
clock. Speeds are virtual seconds per real second.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice
from typing import NamedTuple

from nodes.draws import typical
from nodes.world import World
from playground.status.monitor import Monitor
from tui.live.pace import CALM, speed_words

CROSSING = 0.6
"""Real seconds that a message of an episode takes to cross a link."""

WAIT = 1.4
"""Real seconds that it takes for a timer to run out, within the speeds `DRAINING` and `FASTEST`."""
DRAINING, FASTEST = 0.1, 4.0

MOVE = 5.0
"""Real seconds that it takes to move data, as in a rebalance."""

HOLD = 0.8
"""Real seconds for which time stands on an outcome."""

ATTENTION, DOUBLING = 2.8, 0.3
"""After this many real seconds of slow motion without news, the speed doubles in each further `DOUBLING`.

Some exchanges have thousands of messages, and a minority campaigns for ever.
"""

IMPATIENCE = 1.2
"""While something is awaited whose time is unknown, the speed doubles in each such span of real seconds."""

GIVING_UP = 8.0
"""An episode without news for this many real seconds no longer sets the pace."""


class Tempo(NamedTuple):
    """A speed, which is 0 during a hold, and the reason for it in words."""

    speed: float
    words: str


class Pacer:
    """Call `decide` once per frame, and `is_overtaken` after each `stride` of virtual time within the frame."""

    def __init__(self, monitor: Monitor, world: World) -> None:
        self._monitor, self._world = monitor, world
        self._latency = max(1, typical(world.network.usual))
        self._slow = self._latency / 1e6 / CROSSING
        self._calm = max(CALM, self._slow)
        self.stride = max(self._latency // 4, 100)
        """So short that no message crosses a link unseen (us)."""
        self.tempo = Tempo(self._calm, speed_words(self._calm))
        self._read = monitor.told
        self._holding = 0.0
        self._since_news = dict.fromkeys(("", *monitor.services), 0.0)
        """By service: the real seconds since its last line. The empty name stands for any line."""
        self._slowed = dict.fromkeys(monitor.services, 0.0)
        """By service: the real seconds of slow motion that its messages have had since then."""
        self._talking: dict[str, tuple[int, str]] = {}
        """By service: until when it counts as exchanging messages, and what they are part of."""
        self._timers: dict[str, tuple[int, float]] = {}
        """By service: when the awaited timer runs out, and the speed that was chosen for the wait."""
        self._moving_since: dict[str, int] = {}

    def skip(self) -> None:
        """Do not dwell on what has happened so far. The user has done it, or has jumped over it."""
        self._take_news(tuple(self._monitor.services))
        self._holding = 0.0

    def decide(self, seconds: float, watched: Sequence[str], awaits_step: bool) -> Tempo:
        """The tempo of a frame of `seconds`. With `awaits_step`, a scenario has more to come."""
        for name in self._since_news:
            self._since_news[name] += seconds * (self.tempo.speed >= DRAINING)
        self._holding -= seconds
        self._take_news(watched)
        if self._holding > 0:
            self.tempo = Tempo(0.0, "holding for a moment")
            return self.tempo
        self._listen(watched)
        wishes = [(tempo, name) for name in watched if (tempo := self._wish(name)) is not None]
        self.tempo, service = min(wishes, default=(self._idle(awaits_step), ""))
        if service in self._talking:
            self._slowed[service] += seconds
        return self.tempo

    def is_overtaken(self, watched: Sequence[str]) -> bool:
        """Whether something has happened that the frame must not run past."""
        return self._monitor.told != self._read or (self.tempo.speed > self._slow and self._listen(watched))

    def _take_news(self, watched: Sequence[str]) -> None:
        monitor = self._monitor
        for line in islice(reversed(monitor.story), monitor.told - self._read):
            if line.service and line.service not in watched:
                continue
            self._since_news[""] = 0.0
            for name in (line.service,) if line.service else monitor.services:
                self._since_news[name] = self._slowed[name] = 0.0
            if line.is_outcome or not line.service:
                self._holding = HOLD
                self._talking.pop(line.service, None)
        self._read = monitor.told

    def _listen(self, watched: Sequence[str]) -> bool:
        """Find the services whose episodes have messages under way. Returns whether one has begun to."""
        now, services = self._world.now, self._monitor.services
        before = self._talking = {name: each for name, each in self._talking.items() if each[0] > now}
        busy = [name for name in watched if services[name].latest.episode and self._slow_speed(name) < self._calm]
        found = {}
        for packet in self._world.agenda.packets() if busy else ():
            name = packet.service
            if name in busy and name not in found and (noun := services[name].reporter.episode_of(packet)):
                found[name] = now + self._latency, noun  # The answer may have to wait for a disk.
        self._talking = before | found
        return len(self._talking) > len(before)

    def _slow_speed(self, service: str) -> float:
        return float(self._slow * 2 ** (max(0.0, self._slowed[service] - ATTENTION) / DOUBLING))

    def _wish(self, service: str) -> Tempo | None:
        """The tempo that suits this service; None if any does."""
        status, title = self._monitor.status(service), self._monitor.title(service)
        if status.progress is None:
            self._moving_since.pop(service, None)
        if service in self._talking:
            return Tempo(self._slow_speed(service), f"slowed down for {title}'s {self._talking[service][1]}")
        if not status.episode or self._since_news[service] > GIVING_UP:
            return None
        if status.progress is not None:
            speed = self._moving_speed(service, status.progress)
        elif status.due > self._world.now:
            speed = self._timer_speed(service, status.due)
        else:
            speed = self._impatient(service)
        how = "slowed down" if speed < self._calm else "waiting"
        return Tempo(speed, f"{how} for {title}'s {status.episode}")

    def _moving_speed(self, service: str, progress: float) -> float:
        """The time so far, and how much has moved in it, tell how long the whole move takes."""
        elapsed = self._world.now - self._moving_since.setdefault(service, self._world.now)
        return min(FASTEST, max(self._slow, elapsed / 1e6 / max(progress, 0.05) / MOVE))

    def _timer_speed(self, service: str, due: int) -> float:
        if self._timers.get(service, (0, 0.0))[0] != due:
            self._timers[service] = due, min(FASTEST, max(DRAINING, (due - self._world.now) / 1e6 / WAIT))
        speed = self._timers[service][1]
        return speed if self._since_news[service] < WAIT else max(speed, self._impatient(service))

    def _impatient(self, service: str) -> float:
        return float(min(FASTEST, self._calm * 2 ** min(10.0, self._since_news[service] / IMPATIENCE)))

    def _idle(self, awaits_step: bool) -> Tempo:
        if awaits_step and self._since_news[""] > IMPATIENCE / 2:
            return Tempo(self._impatient(""), "fast-forward to the next step")
        return Tempo(self._calm, speed_words(self._calm))
