"""Keeps virtual time in step with the wall clock, by which real clients measure their timeouts.

Time that the host could not keep up with is lost, not made up for. To catch up, the servers would have to live through
seconds in which no client has said anything, and would expire their sessions. The clients still see a silent cluster,
so such stretches are remembered, and what goes wrong in them is put down to the host.
"""

from collections import deque
from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.checks import CheckResult, Finding
from playground.io import duration

LONGEST_STRIDE = 100_000
"""How far the world runs without a look at the sockets, microseconds."""

TOLERATED = 0.1
"""The share of the shortest session timeout by which virtual time may lag."""

GRAIN = 20_000
"""Smaller losses are counted together. A pause consists of a thousand each second."""

WINDOW = 2 * SECOND
"""The real time over which the speed is measured."""


class Lag(NamedTuple):
    """From `began` to `ended`, virtual time lagged by up to `lost`: too much for a session `timeout`. All in us."""

    began: int
    ended: int
    lost: int
    timeout: int

    def __str__(self) -> str:
        lost = duration(self.lost)
        timeout = duration(self.timeout)
        return f"simulated time lagged by {lost} at {self.began / SECOND:.3f} s, with a session timeout of {timeout}"

    def explains(self, at: int | None) -> bool:
        """Whether a timeout that ran out at this instant may have begun during the lag."""
        return at is not None and self.began <= at <= self.ended + self.timeout


class RealTime:
    """All times are microseconds. `real` is a monotonic clock, which the caller reads."""

    def __init__(self, real: int) -> None:
        self.lags: list[Lag] = []
        self.real = real
        """Up to when real time is accounted for."""
        self._uncounted = 0
        self._losses: deque[tuple[int, int]] = deque()
        """When time was lost, by the real clock, and how much."""

    def stride(self, real: int, now: int, timeout: Callable[[], int], speed: float = 1.0) -> int:
        """How far the world, which is at `now`, has to run. `timeout()` is the shortest of a session; 0 without one."""
        passed = real - self.real
        self.real = real
        stride = min(round(passed * speed), LONGEST_STRIDE)
        self._uncounted += passed - stride
        if self._uncounted >= GRAIN:
            self._count_loss(real, now, timeout())
        return stride

    def _count_loss(self, real: int, now: int, timeout: int) -> None:
        self._losses.append((real, self._uncounted))
        self._uncounted = 0
        while self._losses[0][0] < real - max(timeout, WINDOW):
            self._losses.popleft()
        if timeout and (lost := self._lost(timeout)) > TOLERATED * timeout:
            last = self.lags.pop() if self.lags and self.lags[-1].explains(now) else Lag(now, now, 0, timeout)
            self.lags.append(Lag(last.began, now, max(lost, last.lost), timeout))

    @property
    def speed(self) -> float:
        """Virtual seconds per real second, lately."""
        return max(0.0, 1 - self._lost(WINDOW) / WINDOW)

    def _lost(self, window: int) -> int:
        return sum(lost for at, lost in self._losses if at >= self.real - window)


def marked(check: CheckResult, timed: Collection[str], lags: Sequence[Lag]) -> CheckResult:
    """The result with the host as the cause of what a lag explains. `timed` are the rules that concern timeouts."""
    findings = tuple(_marked(finding, lags) for finding in check.findings)
    if check.rule not in timed or findings == check.findings:
        return check
    cause = next(new.cause for new, old in zip(findings, check.findings, strict=True) if new != old)
    return replace(check, findings=findings, detail=f"{check.detail} ({cause})")


def _marked(finding: Finding, lags: Sequence[Lag]) -> Finding:
    lag = next((lag for lag in lags if lag.explains(finding.at)), None)
    return finding if lag is None else replace(finding, cause=f"the host's fault: {lag}")
