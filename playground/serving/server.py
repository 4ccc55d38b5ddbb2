"""A session that serves real clients in real time, and the verdict on it. The screen and the plain loop both use it."""

from __future__ import annotations

import time
from collections.abc import Callable

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.checks.search import never
from playground.runs.result import RunResult
from playground.runs.run import Run
from playground.serving.ports import Ports
from playground.serving.real_time import RealTime, marked

LONGEST_SLEEP = 10_000
"""Microseconds. Steps of a scenario, commands and clients that read slowly wait no longer than this."""

CHECKING = 60 * SECOND
"""Real time after which a check gives up. Real clients can leave histories that are far harder than a workload's."""

WARM_UP = 2 * SECOND
"""How long a cluster without a story runs before its ports open, so that the first client finds a leader."""


def real_now() -> int:
    """The monotonic clock, microseconds."""
    return time.monotonic_ns() // 1_000


def warm_up(run: Run) -> None:
    """Skip the start of a new run, unless its scenario has a story that the clients would miss."""
    if not run.scenario.lines and run.scenario.chaos is None:
        run.play_to(WARM_UP)


class Server:
    """Call `step` again and again. `run_to` runs the session of `ports`, with its story, up to an instant."""

    def __init__(self, ports: Ports, run_to: Callable[[int], None]) -> None:
        self.ports = ports
        self.run_to = run_to
        self.world = ports.session.world
        self.time = RealTime(real_now())

    def step(self, speed: float = 1.0) -> None:
        """Run the world for as long as has really passed, times `speed`, and exchange bytes with the clients."""
        lags = len(self.time.lags)
        self.run_to(self.world.now + self.time.stride(real_now(), self.world.now, self._shortest_timeout, speed))
        if len(self.time.lags) > lags:
            self.ports.notice(f"{self.time.lags[-1]}: a timeout now is the host's fault")
        self.ports.exchange()

    def idle(self) -> None:
        """Only look for new clients. Whatever time has done since the last step, nobody has waited for it."""
        self.time.real = real_now()
        self.ports.exchange()

    @property
    def leisure(self) -> float:
        """Seconds until the next step is due, unless a socket has something earlier."""
        next_at = self.world.next_at()
        ahead = LONGEST_SLEEP if next_at is None else min(next_at - self.world.now, LONGEST_SLEEP)
        return max(0, self.time.real + ahead - real_now()) / SECOND

    def time_left(self) -> int | None:
        """Microseconds until the first client has heard nothing for its session timeout; None if none has one."""
        now, timed = time.monotonic(), (each for each in self.ports.peers.values() if each.timeout)
        return min((max(0, each.timeout - round((now - each.sent_at) * SECOND)) for each in timed), default=None)

    def _shortest_timeout(self) -> int:
        return min(filter(None, (each.timeout for each in self.ports.peers.values())), default=0)

    def judge(self, run: Run, interrupted: Callable[[], bool] = never) -> RunResult:
        """End the run that has been served: heal everything, let it settle, and ask its judges."""
        run.finish()
        systems = [run.session.system(each.service) for each in self.ports.ports.values()]
        timed = [f"{each.name}.{check}" for each in systems for check in each.load_adapter().timed]
        end = real_now() + CHECKING
        result, lags = run.result(lambda: real_now() > end or interrupted()), self.time.lags
        checks = tuple(marked(each, timed, lags) for each in result.checks)
        warnings = (f"{each}: timeouts and expired sessions then are the host's fault" for each in lags)
        return replace(result, checks=checks, warnings=(*result.warnings, *warnings))
