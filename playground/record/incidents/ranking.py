"""Ranks impacts, so that "the worst" is the same service, action or outage in every view. Times are microseconds."""

from collections.abc import Iterable
from enum import IntEnum
from typing import NamedTuple

from algorithms.units import SECOND

COMMIT_DISCOUNT = 10
"""Divides the time in which a consumer group cannot commit, so that it ranks below an outage that stops writes."""
SUSTAINED_OVERLOAD = 2 * SECOND
"""An overload of at least this length ranks among the outages."""
OVERLOAD_DISCOUNT = 4
"""Divides the length of such an overload, because the service still serves most requests."""


class Weight(IntEnum):
    """How bad a fact is, from harmless to worst."""

    NOTHING = 0
    CHANGE = 1
    """Something has moved or was elected, which is no harm by itself."""
    DELAY = 2
    """Requests were slow, or consumers fell behind."""
    ERRORS = 3
    """Requests failed or were stale, or a single client was not served."""
    OUTAGE = 4
    STILL_DOWN = 5
    """This only emphasizes a fact. An outage ranks by its downtime, whether or not it has ended."""
    LOSS = 6


class Impact(NamedTuple):
    """The impact of an incident, of an action or of a whole run, in quantities that add up."""

    lost_writes: int = 0
    downtime: int = 0
    """The time of the outages, each weighted by the fraction of the shards that it affected."""
    overloaded_for: int = 0
    errors: int = 0
    """The number of failed requests and stale reads."""
    client_downtime: int = 0
    """The `downtime` of single clients while the others were served."""
    delayed: int = 0
    """The number of slow and pending requests."""
    lag: int = 0
    """The time for which consumers were behind, and for which the average partition had no reader."""
    duplicates: int = 0
    """The number of records that consumers received again."""
    stopped_members: int = 0
    """The number of times that a consumer stopped after a fatal error."""

    @property
    def weight(self) -> Weight:
        """The worst kind of impact."""
        if self.lost_writes:
            return Weight.LOSS
        if self._effective_downtime:
            return Weight.OUTAGE
        if self.errors or self.client_downtime or self.overloaded_for or self.stopped_members:
            return Weight.ERRORS
        return Weight.DELAY if self.delayed or self.lag or self.duplicates else Weight.NOTHING

    @property
    def severity(self) -> tuple[int, ...]:
        """A key by which the worst impact is the greatest. Its first item is the `weight`."""
        degraded_for = self.client_downtime + self.overloaded_for
        return (
            self.weight,
            self.lost_writes,
            self._effective_downtime,
            self.errors,
            degraded_for,
            self.stopped_members,
            self.lag,
            self.delayed,
            self.duplicates,
        )

    @property
    def _effective_downtime(self) -> int:
        if self.overloaded_for < SUSTAINED_OVERLOAD:
            return self.downtime
        return self.downtime + self.overloaded_for // OVERLOAD_DISCOUNT


def total_impact(impacts: Iterable[Impact]) -> Impact:
    """Add up impacts, field by field."""
    return Impact(*map(sum, zip(*impacts, strict=True)))
