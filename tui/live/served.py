"""A run on the screen that real clients are connected to.

Its world is the only one that they can talk to, so it is never replaced. An earlier moment is shown as a copy, while
this run goes on out of sight.
"""

from __future__ import annotations

from math import inf
from time import perf_counter

from nodes.host import SteppingClock
from playground.model import Sort
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.serve import Binding, Limits, Ports, Server, warm_up
from tui.capture.log import ScreenLog
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.pump import Pump

REAL_TIME = Pace(1.0, hurry=1.0)

LONGEST_STALL = 0.05
"""Real seconds for which a keyframe, or a jump of the copy, may keep the clients waiting."""


class PlainPump(Pump):
    """Runs a world and its scenario without Trio. A thread has room for one Trio run, and the copy needs it."""

    def __init__(self, checked_run: Run, clock: SteppingClock) -> None:
        self._checked_run = checked_run
        self.clock = clock
        self.outcome = None

    def run(self, budget: float = inf) -> bool:
        self._checked_run.play_to(self.clock.horizon or 0)
        return True


class ServedRun(LiveRun):
    """Call `serve` every few milliseconds, and close `ports` in the end. Raises BadInput if a port is taken."""

    max_blocking_time = LONGEST_STALL

    def __init__(self, scenario: Scenario, binding: Binding) -> None:
        log = ScreenLog.of(scenario.spec, is_archived=True)
        self.checked_run = Run(scenario, observers=(log,))
        """The same run with all its checks, for the report in the end."""
        super().__init__(self.checked_run.session, log, REAL_TIME)
        warm_up(self.checked_run)
        self.catch_up()
        self.home = self.branches.current
        self.actor = "chaos" if scenario.chaos is not None else "step" if scenario.lines else ""
        self.is_shown = True
        self.ports = Ports(self.session, binding, Limits(), self._notice)
        self.server = Server(self.ports, self._serve_to)
        self._keyframe_seconds = 0.0

    def _new_pump(self) -> Pump:
        return PlainPump(self.checked_run, self.runner.clock)

    def _notice(self, sentence: str) -> None:
        self.log.say(self.now, Sort.TROUBLE, self.session.spec.gateways[0], sentence)

    def serve(self) -> None:
        """Exchange bytes with the clients. While there are any, this is what lets time pass, and not the frames."""
        had_clients = bool(self.ports.peers)
        if had_clients or not self.is_shown:
            self.server.step(0.0 if self.paused else min(1.0, self.pace.speed))
        else:
            self.server.idle()
        if self.ports.peers and not had_clients:
            self.pace = REAL_TIME
        if self.server.is_disturbed:
            self.actor = "chaos"

    def _serve_to(self, at: int) -> None:
        self._goal = at
        self.pacing.is_hurrying = False
        self._breaking = self._breaking and self.is_shown  # The breakpoints are those of the run on the screen.
        self.work(inf)

    def _next_goal(self, seconds: float) -> int | None:
        return self.horizon if self.ports.peers or self.server.is_held() else super()._next_goal(seconds)

    def _begin_keyframe(self) -> None:
        """Real clients wait for all of its steps, so it is made in one go, and only while that is quick."""
        if self._keyframe_seconds < LONGEST_STALL or not self.ports.peers:
            began = perf_counter()
            super()._begin_keyframe()
            while self.keyframe_saver.is_saving:
                self.keyframe_saver.take_step()
            self._keyframe_seconds = max(self._keyframe_seconds, perf_counter() - began)

    def close(self) -> None:
        """It goes on when another run takes its place on the screen."""
