"""The automatic pace: fast while only timers tick, slow while an episode exchanges messages, still on its outcome.

The pacer knows no system. It reads what the monitor says: which service has an episode, when its timer runs out, which
messages are part of it, and which lines of the story are outcomes. It is told how much real time has passed, and has no
clock. Speeds are virtual seconds per real second.

Services side by side react one after the other, and the last one would keep the viewer waiting for all the others. So
they share one allowance of real time, `LINGERING`, after which whatever is idle is skipped.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import islice
from math import inf
from typing import NamedTuple

from nodes.draws import typical
from nodes.world import World
from playground.health import Line, Status
from playground.narration import Monitor
from tui.live.health_cache import HealthCache
from tui.live.pace import CALM, speed_words

CROSSING = 0.6
"""Real seconds in which a message of an episode crosses a link."""

WAIT = 1.0
"""Real seconds in which an awaited timer runs out, as far as the speeds `DRAINING` and `FASTEST` allow.

It may follow a `HOLD`, and the two together must stay under two seconds.
"""
DRAINING = 0.1
FASTEST = 4.0

MOVE = 5.0
"""Real seconds in which data moves, as in a rebalance, as far as the speeds `MOVING` and `FASTEST` allow."""
MOVING = 0.03

HOLD = 0.8
"""Real seconds for which time stands on an outcome."""

LINGERING = 5.0
"""Real seconds after an action in which several services get their waits and holds. That is enough for one election."""

ATTENTION = 2.4
"""Real seconds of slow motion without news after which the speed begins to rise.

Some exchanges have thousands of messages, and some never come to an end.
"""
DOUBLING = 0.3
"""From then on, the speed doubles in this many real seconds."""

SPEED_DOUBLING_TIME = 1.2
"""While something is awaited whose time is unknown, the speed doubles in each such span of real seconds."""

GIVING_UP = 8.0
"""An episode that has waited this many real seconds without news no longer sets the pace."""

MEMORY = 2_000_000
"""A line is no news if it was told within this virtual time, with other numbers at most (us).

A group that cannot store its state rebalances again and again, and each round has an outcome.
"""
NUMBER = re.compile(r"\b\d[\d.,]*")


class Tempo(NamedTuple):
    """A speed, which is 0 during a hold, and the reason for it in words."""

    speed: float
    words: str

    def words_at(self, reached: float) -> str:
        """The words on a computer that reaches this speed. A reason holds at any."""
        return speed_words(reached) if self.speed and self.words == speed_words(self.speed) else self.words


class ServicePace:
    """The speed that suits one service, from how long the viewer has already watched it do the same thing."""

    def __init__(self, title: str, slow: float, calm: float) -> None:
        self._title = title
        self._slow = slow
        self._calm = calm
        self.exchange = ""
        """What the messages under way are part of; empty if there are none."""
        self.exchange_until = 0
        self._slowed = self._waited = self._moved = 0.0
        """Real seconds spent on messages, on waiting and on moving data."""
        self._timer = (0, 0.0)
        """When the awaited timer runs out, and the speed that was chosen for the wait."""
        self._moving_since = 0

    def refresh(self, with_messages: bool = True) -> None:
        """There is news of the service, so it is worth waiting for again, and perhaps worth more slow motion."""
        self._waited = 0.0
        if with_messages:
            self._slowed = 0.0

    @property
    def slow_speed(self) -> float:
        """The speed for its messages. Once that is the calm one, they are not listened to."""
        return min(self._calm, self._slow * _doubled((self._slowed - ATTENTION) / DOUBLING))

    def wanted_tempo(self, status: Status, now: int, is_late: bool) -> Tempo | None:
        """None if any speed suits the service. If it `is_late`, the service gets no time for waiting."""
        if status.progress is None:
            self._moved = 0.0
        if not self._moved:
            self._moving_since = now
        if self.exchange:
            return self._tempo(self.slow_speed, self.exchange)
        if not status.episode:
            self._waited = 0.0
        if not status.episode or self._waited > GIVING_UP:
            return None
        if status.is_countdown:
            return Tempo(1.0, speed_words(1.0))
        if status.progress is not None and self._moved < 1.5 * MOVE:
            # The time so far, and how much has moved in it, tell how long the whole move takes.
            whole = (now - self._moving_since) / 1e6 / max(status.progress, 0.05)
            return self._tempo(min(FASTEST, max(MOVING, whole / MOVE)), status.episode)
        speed = FASTEST if is_late else self._waiting_speed(status.due, now)
        if speed > self._calm:
            return Tempo(speed, "skipping ahead")
        return self._tempo(speed, status.episode)

    def _tempo(self, speed: float, episode: str) -> Tempo:
        if speed < 1:
            return Tempo(speed, f"slowed down for {self._title}'s {episode}")
        return Tempo(speed, f"showing {self._title}'s {episode}")

    def spend(self, seconds: float, status: Status) -> None:
        """A frame runs at the tempo that this service wants, or at least not in slow motion for another one."""
        if self.exchange:
            self._slowed += seconds
        elif status.progress is not None and self._moved < 1.5 * MOVE:
            self._moved += seconds
        else:
            self._waited += seconds

    def _waiting_speed(self, due: int, now: int) -> float:
        accelerated = min(FASTEST, self._calm * _doubled(self._waited / SPEED_DOUBLING_TIME))
        if due <= now:
            return accelerated
        if self._timer[0] != due:
            left = max(WAIT - self._waited, WAIT / 4)  # Timers that run out without news share one wait.
            self._timer = due, min(FASTEST, max(DRAINING, (due - now) / 1e6 / left))
        return self._timer[1] if self._waited < WAIT else max(self._timer[1], accelerated)


class Pacer:
    """Call `decide` once per frame, and `is_overtaken` after each `stride` of virtual time within the frame."""

    def __init__(self, monitor: Monitor, world: World) -> None:
        self._monitor = monitor
        self._world = world
        self.readings = HealthCache(monitor, world)
        self._latency = max(1, typical(world.network.usual))
        self._slow = min(1.0, max(0.001, self._latency / 1e6 / CROSSING))
        self._calm = max(CALM, self._slow)
        self._quiet_until: float = 0
        """The instant before which no service is expected to send the messages of an episode."""
        self.tempo = Tempo(self._calm, speed_words(self._calm))
        self._attention = {name: ServicePace(monitor.title(name), self._slow, self._calm) for name in monitor.services}
        self._read = monitor.told
        self._told: dict[tuple[str, str], int] = {}
        """When each service last told each line without its numbers, since something was last done to the cluster."""
        self._holding = self._idled = 0.0
        """Real seconds: what is left of a hold, and how long nothing has set the pace."""
        self._lingered = 0.0
        """Real seconds for which the services have been busy since the last action."""
        self._owes_hold = False
        """Whether the latest outcome was passed over. It is still the last one if the services go quiet without any."""

    def skip(self) -> None:
        """Do not dwell on what has happened so far. The user has done it, or has jumped over it."""
        self._read = self._monitor.told
        self._holding = 0.0
        self._idled = 0.0
        self._told = {}
        self._owes_hold = False
        self._lingered = 0.0
        for attention in self._attention.values():
            attention.refresh()

    def decide(self, seconds: float, watched: Sequence[str], awaits_step: bool, awaits_timeout: bool = False) -> Tempo:
        """Choose the tempo of a frame of `seconds`.

        With `awaits_step`, a scenario has more to come. With `awaits_timeout`, the user is waiting for a request that
        is blocked, so all idle time is skipped.
        """
        self._holding -= seconds
        self._lingered += seconds
        self._take_news(watched)
        if self._owes_hold and not any(self._status(name).episode for name in watched):
            self._owes_hold = False
            self._holding = HOLD
        if self._holding > 0:
            self.tempo = Tempo(0.0, "pausing briefly")
            return self.tempo
        statuses = {name: self._status(name) for name in watched}
        self._listen([name for name in watched if statuses[name].episode], len(watched) == 1)
        now = self._world.now
        is_late = awaits_timeout or self._is_late(watched)
        wanted = {name: self._attention[name].wanted_tempo(statuses[name], now, is_late) for name in watched}
        tempos = {name: tempo for name, tempo in wanted.items() if tempo is not None}
        self._quiet_until = min((self._quiet_end(name, statuses[name]) for name in tempos), default=inf)
        if tempos:
            self._idled = 0.0
        else:
            self._idled += seconds
            self._lingered = 0.0
        idle = Tempo(FASTEST, "fast-forward to the response") if awaits_timeout else self._idle(awaits_step)
        self.tempo = min(tempos.values(), default=idle)
        for name, tempo in tempos.items():
            if tempo is self.tempo or self.tempo.speed >= DRAINING:
                self._attention[name].spend(seconds, statuses[name])
        return self.tempo

    def _quiet_end(self, service: str, status: Status) -> int:
        """Return when the timer expires for which a service is only waiting, or 0 if it may act at any time."""
        is_busy = self._attention[service].exchange or status.progress is not None
        return 0 if is_busy else status.due

    @property
    def stride(self) -> int:
        """The virtual time between two calls of `is_overtaken` (us).

        During an episode it is so short that no message crosses a link unseen. Such strides take almost as much CPU
        time as the simulation itself, so the wait for a timer uses long ones.
        """
        long_stride = 2 * self._latency
        is_quiet = self._world.now + long_stride < self._quiet_until
        return max(long_stride if is_quiet else self._latency // 4, 100)

    def is_calm(self, watched: Sequence[str]) -> bool:
        """Whether time passes at the calm speed, without news, and none of these services has an episode."""
        if self.tempo.speed != self._calm or self._monitor.told != self._read:
            return False
        return not any(self._monitor.services[name].latest.episode or self.is_in_motion(name) for name in watched)

    def is_in_motion(self, service: str) -> bool:
        """Whether messages in slow motion, or data, move through the service's picture."""
        is_moving_data = self._monitor.services[service].latest.progress is not None
        return self.tempo.speed > 0 and (is_moving_data or bool(self._attention[service].exchange))

    def is_overtaken(self, watched: Sequence[str]) -> bool:
        """Whether something has happened that the frame must not run past."""
        if self._monitor.told != self._read:
            return True
        busy = [name for name in watched if self._monitor.services[name].latest.episode]
        return self.tempo.speed > self._slow and self._listen(busy, len(watched) == 1)

    def _status(self, service: str) -> Status:
        """Episodes begin with a fault or a cue, at which the monitor looks. So a calm service needs no look a frame."""
        latest = self._monitor.services[service].latest
        return self.readings.of(service).status if latest.episode else latest

    def _take_news(self, watched: Sequence[str]) -> None:
        monitor = self._monitor
        for line in reversed(list(islice(reversed(monitor.story), monitor.told - self._read))):
            if (line.service and line.service not in watched) or self._is_repeated(line):
                continue
            self._idled = 0.0
            if not line.service:
                self._take_action()
            elif line.is_outcome:
                self._take_outcome(self._attention[line.service], watched)
            else:
                # Beside other services, a second round of votes gets only the slow motion that the first has left.
                self._attention[line.service].refresh(with_messages=len(watched) == 1)
        self._read = monitor.told

    def _take_action(self) -> None:
        self._owes_hold = False
        self._holding = HOLD
        self._lingered = 0.0
        for attention in self._attention.values():
            attention.refresh()

    def _take_outcome(self, attention: ServicePace, watched: Sequence[str]) -> None:
        """Late, time stands only on the end of a slow motion, and on the last outcome."""
        self._owes_hold = self._is_late(watched) and not attention.exchange
        if not self._owes_hold:
            self._holding = HOLD
        attention.exchange = ""
        attention.refresh()

    def _is_late(self, watched: Sequence[str]) -> bool:
        return len(watched) > 1 and self._lingered > LINGERING

    def _is_repeated(self, line: Line) -> bool:
        gist = line.service, NUMBER.sub("", line.text)
        recent = {key: at for key, at in self._told.items() if line.service and at > line.at - MEMORY}
        self._told = recent | {gist: line.at}
        return gist in recent

    def _listen(self, busy: Sequence[str], with_details: bool) -> bool:
        """Find out which of these services have messages of an episode under way. Returns whether one has begun to."""
        now = self._world.now
        has_begun = False
        for attention in self._attention.values():
            if attention.exchange_until <= now or attention.slow_speed >= self._calm:
                attention.exchange = ""
        unheard = {name: self._attention[name] for name in busy if self._attention[name].slow_speed < self._calm}
        for packet in self._world.agenda.packets() if unheard else ():
            if packet.service in unheard and (noun := self._monitor.episode_of(packet, with_details)):
                attention = unheard.pop(packet.service)
                has_begun = has_begun or not attention.exchange
                # The exchange goes on while an answer waits for a disk.
                attention.exchange = noun
                attention.exchange_until = now + self._latency
        return has_begun

    def _idle(self, awaits_step: bool) -> Tempo:
        if awaits_step and self._idled > SPEED_DOUBLING_TIME / 2:
            speed = min(FASTEST, self._calm * _doubled(self._idled / SPEED_DOUBLING_TIME))
            return Tempo(speed, "fast-forward to the next step")
        return Tempo(self._calm, speed_words(self._calm))


def _doubled(times: float) -> float:
    """The factor after so many doublings. It is capped, since a screen may stay open for days."""
    return float(2 ** min(16.0, max(0.0, times)))
