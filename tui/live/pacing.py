"""Decides how much virtual time a frame of a live run covers, and measures the speed that was reached.

Instants are in virtual microseconds, and parameters named `seconds` in real seconds.
"""

from __future__ import annotations

from dataclasses import replace

from nodes.world import World
from playground.narration import Monitor
from tui.capture.log import ScreenLog
from tui.live.pace import Pace, SlowdownDetector, speed_words
from tui.live.pacer import Pacer


class Pacing:
    """The speed of a live run: the user's fixed `pace`, or at the automatic pace whatever `pacer` chooses."""

    def __init__(self, world: World, log: ScreenLog, monitor: Monitor, pace: Pace) -> None:
        self._world = world
        self._log = log
        self.pace = pace
        self.pacer = Pacer(monitor, world)
        """Chooses the speed at the automatic pace. After its `skip`, it does not slow down for earlier events."""
        self.allows_slow_motion = True
        """Whether the automatic pace slows down for a reaction. Each command sets this again."""
        self.is_hurrying = False
        """Whether the current frame must end early if something happens that is worth watching."""
        self.frame_began_at = world.now
        self.real_speed = 0.0
        """Virtual seconds per real second, over the last frame."""
        self._slowdown = SlowdownDetector()

    @property
    def is_waiting(self) -> bool:
        """Whether only periodic messages are in flight, so that there is nothing to watch."""
        is_quiet = self._log.is_quiet
        in_flight = (packet for packet in self._world.agenda.packets() if packet.source != packet.target)
        return all(is_quiet(packet.service, packet.message) for packet in in_flight)

    def fixed_distance(self, seconds: float) -> int | None:
        """Return the virtual time that a frame covers at a fixed pace, or None for no limit."""
        is_waiting = self.is_waiting
        self.is_hurrying = is_waiting and self.pace.waiting_speed() > self.pace.speed
        return self.pace.distance(seconds, is_waiting)

    def automatic_distance(
        self, seconds: float, watched: tuple[str, ...], awaits_step: bool, awaits_timeout: bool
    ) -> int:
        """Adopt the speed that the pacer chooses, and return the virtual time that a frame covers at it."""
        speed = self.pacer.decide(seconds, self._paced(watched), awaits_step, awaits_timeout).speed
        self.is_hurrying = True
        if speed and speed != self.pace.speed:
            self.pace = replace(self.pace, speed=speed)  # So + and - continue from what the user sees.
        return round(seconds * speed * 1e6)

    def must_end_frame(self, watched: tuple[str, ...]) -> bool:
        """Return whether something has started that calls for a slower pace than this frame's."""
        if not self.is_hurrying:
            return False
        if self.pace.automatic:
            return self.pacer.is_overtaken(self._paced(watched))
        return not self.is_waiting

    def _paced(self, watched: tuple[str, ...]) -> tuple[str, ...]:
        """Return the services for which the automatic pace slows down."""
        return watched if self.allows_slow_motion else ()

    def measure_frame(self, seconds: float, has_target_speed: bool) -> None:
        """Record the speed of the frame that has just ended. `seconds` is its real duration, including stalls."""
        virtual_time = self._world.now - self.frame_began_at
        self.real_speed = virtual_time / (seconds * 1e6) if seconds > 0 else 0.0

        if not has_target_speed:
            target_speed = 0.0
        elif self.pace.automatic:
            target_speed = self.pacer.tempo.speed
        else:
            target_speed = self.pace.speed
        self._slowdown.note(target_speed, self.real_speed, seconds)

    def describe(self) -> str:
        """Describe the speed, such as "1/4 speed" or "slowed down for Raft's election"."""
        if self.pace.automatic:
            return self.pacer.tempo.words_at(self._slowdown.speed(self.pacer.tempo.speed))
        return speed_words(self.pace.speed) + self._slowdown.words(self.pace.speed)
