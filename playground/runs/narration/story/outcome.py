"""The outcome of an episode in one service: what its servers did, and what its clients paid.

An *action* is a fault, a repair, a new machine, or any other command but a client's usual request. An *episode* lasts
from an action until no fault is in force and all services have recovered, so further actions in that time belong to it.
Times are microseconds of true time.
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from enum import Enum

from msgspec.structs import replace

from algorithms.machine import Record
from playground.checks.harm import Harm
from playground.figures.meter import ServiceMeter
from playground.figures.record import Cost, ServiceFigures
from playground.status.response import Response, Stage


class Sign(Enum):
    """How a service stands, at a glance."""

    WELL = "✓"
    AT_WORK = "…"
    TROUBLE = "!"
    FAILURE = "✕"


class Outcome(Record, frozen=True):
    """What a tile says about the latest episode. Its sign, its sentence and its advice all come from this."""

    response: Response
    cost: Cost | None
    """None if no client has ever asked."""
    is_suffering: bool
    """Whether clients wait or fail now."""
    cannot_recover: bool
    """Whether the service will not recover while the faults last."""
    is_unserved: bool = False
    """Whether requests wait or fail now. If not, those who suffer are consumers."""
    is_down: bool = False
    harm: str = ""
    """What the service has lost or falsified in this run, in a few words."""
    is_harm_earlier: bool = False
    """Whether some of that came before the episode, so that the cost has less."""

    @property
    def is_unwell(self) -> bool:
        return self.is_suffering or self.response.stage is Stage.STUCK

    @property
    def sign(self) -> Sign:
        """A service that has done its part is well, even if a node is down."""
        stage = self.response.stage
        if self.harm or (stage is Stage.STUCK and self.is_down):
            return Sign.FAILURE
        if stage is Stage.WORKING:
            return Sign.AT_WORK
        have_clients_paid = self.cost is not None and (self.is_suffering or self.cost.figures.stale_reads)
        return Sign.TROUBLE if stage is Stage.STUCK or have_clients_paid else Sign.WELL

    @property
    def wordings(self) -> tuple[str, ...]:
        """The sentence beside the `sign`, from long to short."""
        return self.worst_first(self.response.wordings)

    def worst_first(self, wordings: Sequence[str]) -> tuple[str, ...]:
        """These wordings about the servers, after the reason for the `sign` if that is another one."""
        if not (facts := self._worst_fact()):
            return tuple(wordings)
        return (*(f"{facts[0]} {wording}" for wording in wordings), *facts)

    def _worst_fact(self) -> tuple[str, ...]:
        """In wordings from long to short; none if the response is the worst, or the figures say who waits."""
        if self.harm and self.is_harm_earlier:
            return (f"In this run: {self.harm}.",)
        if self.harm:
            return (f"{self.harm[0].upper()}{self.harm[1:]}.",)
        if self.response.stage is not Stage.DONE or self.cost is None:
            return ()
        figures = self.cost.figures
        if self.is_unserved and not self.cost.still_waiting:
            return ("Requests have failed.",)
        if self.is_suffering and not self.is_unserved:
            return ("Consumers are behind.",)
        if not figures.stale_reads:
            return ()
        if figures.total_outage or figures.failed:
            return ("It gave old values.",)
        return "It stayed up, but gave old values.", "It gave old values."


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

    @property
    def has_earlier_alarm(self) -> bool:
        return bool(self._earlier_harm.alarm)

    def _troubles(self) -> tuple[int, ...]:
        return self._meter.troubled, self._harm.stale, self._harm.lost

    def _cost_until(self, now: int) -> Cost:
        cost = self._meter.cost(self._mark, now)
        return replace(cost, figures=with_harm(cost.figures, self._meter, self._harm, self._earlier_harm))


def with_harm(figures: ServiceFigures, meter: ServiceMeter, harm: Harm, earlier: Harm) -> ServiceFigures:
    """The figures with the lost writes and the stale reads that have come since the `earlier` count."""
    stale = harm.stale - earlier.stale
    counts_stale = meter.has_read and (harm.counts_reads or meter.has_written)
    lost = max(0, harm.lost - earlier.lost)  # An earlier loss may have come back.
    return replace(figures, stale_reads=stale if stale or counts_stale else None, lost_writes=lost)
