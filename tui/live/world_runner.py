"""Runs the world of a live run up to its *horizon*, in slices of real time, so that keys are still handled."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property
from time import perf_counter
from typing import TYPE_CHECKING

from nodes.world import World
from tui.live.stride import Stride

if TYPE_CHECKING:
    from nodes.host import SteppingClock
    from tui.live.pump import Pump


class WorldRunner:
    """A world, its horizon, and the pump that runs it. The pump is started, and Trio is imported, on first use."""

    def __init__(self, world: World, new_pump: Callable[[], Pump]) -> None:
        self._world = world
        self._new_pump = new_pump
        self._pump: Pump | None = None
        self.horizon = world.now
        """The instant up to which the world may run (microseconds)."""
        self.stride = Stride()
        """How far the horizon should be raised at once."""

    @cached_property
    def clock(self) -> SteppingClock:
        """Trio's clock, which stops at the horizon."""
        from nodes.host import SteppingClock

        return SteppingClock(horizon=self.horizon, guest=True)

    @property
    def pump(self) -> Pump:
        """The pump that runs the world."""
        if self._pump is None:
            self._pump = self._new_pump()
        return self._pump

    @property
    def has_started(self) -> bool:
        """Whether the pump has been started."""
        return self._pump is not None

    @property
    def has_ended(self) -> bool:
        """Whether the pump has been closed, or has failed."""
        return self._pump is not None and self._pump.outcome is not None

    @property
    def failure(self) -> BaseException | None:
        """The exception that ended the pump, if there was one."""
        return None if self._pump is None else self._pump.failure

    def raise_horizon(self, horizon: int) -> None:
        """Let the world run up to the instant `horizon`."""
        self.horizon = horizon
        if self._pump is not None:
            self.clock.horizon = horizon

    def run_slice(self, seconds: float, slice_seconds: float) -> tuple[bool, float]:
        """Run the world for up to `seconds`, which are what is left of a slice of `slice_seconds`.

        Return whether the world has reached its horizon, and the real time taken.
        """
        virtual_start = self._world.now
        real_start = perf_counter()
        is_at_horizon = self.pump.run(seconds)
        elapsed = perf_counter() - real_start

        self.stride.learn(self._world.now - virtual_start, elapsed, slice_seconds)
        return is_at_horizon, elapsed
