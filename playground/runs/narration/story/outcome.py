"""The outcome of an episode in one service: what its servers did, and what its clients paid.

An *action* is a fault, a repair, a new machine, or any other command but a client's usual request. An *episode* lasts
from an action until no fault is in force and all services have recovered, so further actions in that time belong to it.
Times are microseconds of true time.
"""

from __future__ import annotations

from copy import copy

from msgspec.structs import replace

from algorithms.machine import Record
from playground.checks.harm import Harm
from playground.figures.cost import Cost
from playground.figures.meter import ServiceMeter
from playground.status.response import Response, Stage


class Outcome(Record, frozen=True):
    """What a tile says about the latest episode."""

    response: Response
    cost: Cost | None
    """None if no client has ever asked."""
    is_suffering: bool
    """Whether clients wait or fail now."""
    cannot_recover: bool
    """Whether the service will not recover while the faults last."""

    @property
    def is_unwell(self) -> bool:
        return self.is_suffering or self.response.stage is Stage.STUCK


class Account:
    """The cost of one episode to one service. `before` is what its narrator has noted at the first action, if any."""

    def __init__(self, meter: ServiceMeter, harm: Harm, at: int, before: object = None) -> None:
        self._meter = meter
        self._harm = harm
        self._mark = meter.mark(at)
        self._earlier_harm = copy(harm)
        self.before = before
        self._final: Cost | None = None
        self._final_troubles = self._troubles()

    def cost(self, now: int) -> Cost:
        return self._final if self._final is not None and not self.has_grown else self._cost_until(now)

    def close(self, now: int) -> None:
        """Let the cost stay as it is now."""
        self._final = self._cost_until(now)
        self._final_troubles = self._troubles()

    def reopen(self) -> None:
        self._final = None

    @property
    def has_grown(self) -> bool:
        """Whether clients have suffered after `close`."""
        return self._troubles() != self._final_troubles

    def _troubles(self) -> tuple[int, ...]:
        return self._meter.troubled, self._harm.stale, self._harm.lost

    def _cost_until(self, now: int) -> Cost:
        meter = self._meter
        harm = self._harm
        stale = harm.stale - self._earlier_harm.stale
        counts_stale = meter.has_read and (harm.counts_reads or meter.has_written)
        lost = max(0, harm.lost - self._earlier_harm.lost)  # The loss of an earlier episode may have come back.
        cost = meter.cost(self._mark, now)
        figures = replace(cost.figures, stale_reads=stale if stale or counts_stale else None, lost_writes=lost)
        return replace(cost, figures=figures)
