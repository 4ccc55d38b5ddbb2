"""Lets a cluster that has just booted look as if it had run for long: time 0 falls anywhere in each period."""

from __future__ import annotations

from algorithms.machine import Effect, SetTimer

PREFERRED_LEADERS = "preferred leaders"
PERIODIC = (
    "heartbeat", "metadata heartbeat", "controller", "isr", "checkpoint", "retention", "transaction check",
    "consumer heartbeat", "consumer commit", "session age", PREFERRED_LEADERS,
)  # fmt: skip
"""The periodic tasks, by the names of their timers. The last one has none of its own."""


class Phases:
    """For each periodic task, one instant at which it is due (us). Machines keep to them `until` they have started."""

    def __init__(self, instants: dict[str, int], until: int) -> None:
        self.until = until
        self._instants = instants

    def wait(self, task: str, period: int, now: int) -> int:
        """The time until the task is due next, which is at most one period."""
        return period - (now - self._instants[task]) % period if period else 0

    def align(self, effects: list[Effect], now: int, tasks: tuple[str, ...] = PERIODIC) -> None:
        """Shorten the timers of these tasks among the effects."""
        for place, effect in enumerate(effects):
            if type(effect) is SetTimer and effect.name in tasks:
                wait = self.wait(effect.name, effect.shortest, now)
                effects[place] = SetTimer(effect.name, wait, wait)
