"""Where time stops by itself for an audience: at each outcome, and at given instants."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from playground.health import Line


class Stops:
    """The stops of one run. Call `is_reached` whenever the world has reached its horizon."""

    def __init__(self) -> None:
        self.at_outcomes = False
        self.instants: list[int] = []
        self.has_new_command = False
        """Whether the user has given a command. The screen clears it, and may resume time to show the effect."""
        self._looked_at: int | None = None

    def next_after(self, now: int) -> int | None:
        """The instant that the horizon must not pass."""
        return min((at for at in self.instants if at > now), default=None)

    def is_reached(self, now: int, results_since: Callable[[int], Sequence[Line]]) -> bool:
        """Whether a stop has come since the last call. What a command causes at once is none: the user is watching."""
        before = self._looked_at
        self._looked_at = now
        if before is None or before == now:
            return False
        if now in self.instants:
            return True
        return self.at_outcomes and bool(results_since(before + 1))
