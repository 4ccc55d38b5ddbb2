"""How one service is doing now, and the account of what the latest episode has cost its clients.

An *action* is a fault, a repair, a new machine, or any other command but a client's usual request. An *episode* lasts
from an action until no fault is in force and all services have recovered, so further actions in that time belong to it.
Times are microseconds of true time.
"""

from enum import Enum
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from playground.health import Response, Stage
from playground.meters import LiveService
from playground.record import Cost, PresentLoad
from playground.text import as_sentence


class Sign(Enum):
    """How a service stands, at a glance."""

    WELL = "✓"
    AT_WORK = "…"
    TROUBLE = "!"
    FAILURE = "✕"


class Totals(NamedTuple):
    """The harm of the whole run so far. A count is None if nothing measures it."""

    failed: int
    stale: int | None
    lost: int | None
    skipped: int | None = None
    """The records that consumer groups will never receive; None unless there are any."""


class Outcome(Record, frozen=True):
    """How a service is doing now. A tile's sign and its line, and the advice on a key, all come from this."""

    response: Response
    is_suffering: bool
    """Whether clients wait or fail now."""
    cannot_recover: bool
    """Whether the service will not recover while the faults last."""
    is_unserved: bool = False
    """Whether requests wait or fail now. If not, those who suffer are consumers."""
    is_down: bool = False
    harm: str = ""
    """What the service has lost or falsified in this run, in a few words."""
    down: frozenset[str] = frozenset()
    """The shards that the meter counts as down, and `WHOLE` for a service without shards."""
    count_down: tuple[str, ...] = ()
    """How many of its shards those are, in wordings from long to short; none without shards."""
    waiting: tuple[str, ...] = ()
    """Who waits although the servers have done their part, in wordings from long to short."""
    load: PresentLoad | None = None
    """None if the servers have no capacity."""
    fullness: tuple[str, ...] = ()
    """Who is full, or still has the queue from that, in wordings from long to short."""
    has_stale_reads: bool = False
    """Whether a client has recently received a stale value, even if the settings allow that."""

    @property
    def is_unwell(self) -> bool:
        return self.is_suffering or bool(self.fullness) or self.response.stage is Stage.STUCK

    @property
    def sign(self) -> Sign:
        """The sign in the service's tile. A service that is available but degraded does not count as well."""
        stage = self.response.stage
        if self.harm or (stage is Stage.STUCK and self.is_down):
            return Sign.FAILURE
        if stage is Stage.WORKING and not self.fullness:
            return Sign.AT_WORK
        is_degraded = self.response.is_degraded or self.has_stale_reads
        return Sign.TROUBLE if self.is_unwell or is_degraded else Sign.WELL

    @property
    def wordings(self) -> tuple[str, ...]:
        """The line beside the `sign`, from long to short. What the clients suffer outranks the servers' own view."""
        of_servers = self.response.wordings
        if self.count_down:
            present = self.count_down
        elif self.fullness and self.response.stage is Stage.DONE:
            present = self.fullness
        elif self.fullness:
            both = (f"{self.fullness[0]}; {wording}" for wording in of_servers)
            present = (*both, *(of_servers if self.is_down else self.fullness))
        elif self.waiting and self.is_unserved:
            present = (*(f"{wording}, but {self.waiting[0]}" for wording in of_servers), *self.waiting)
        else:
            present = self.waiting or of_servers
        warning = self.harm
        is_otherwise_well = self.response.stage is Stage.DONE and not (self.is_unwell or self.response.is_degraded)
        if self.has_stale_reads and is_otherwise_well and not warning:
            warning = "recent stale reads"  # Nothing else in the line would explain the sign.
        if not warning:
            return present
        return *(f"{warning}; {wording}" for wording in present), warning

    def after_harm(self, sentence: str) -> str:
        """A sentence about the servers, after one on the `harm` if there is any."""
        return f"{as_sentence(self.harm)} {sentence}" if self.harm else sentence


class Account:
    """The cost of one episode to one service. `before` is what its narrator has noted at the first action, if any."""

    def __init__(self, service: LiveService, at: int, before: object = None) -> None:
        self._service = service
        self._mark = service.meter.mark(at)
        self._earlier_stale = service.harm.stale
        self._earlier_lost = service.harm.lost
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
        service = self._service
        return service.meter.troubled, service.harm.stale, service.harm.lost

    def _cost_until(self, now: int) -> Cost:
        cost = self._service.meter.cost(self._mark, now)
        stale = self._service.stale_reads(self._earlier_stale)
        lost = max(0, self._service.harm.lost - self._earlier_lost)  # An earlier loss may have come back.
        return replace(cost, figures=replace(cost.figures, stale_reads=stale, lost_writes=lost))
