"""Tells in the story that a service has lost data or served stale data, as soon as that is known."""

from collections import deque

from algorithms.machine import counted
from playground.checks import Harm
from playground.health import Health, LineKind, Narrator

GAP = 1_000_000
"""The least time between two lines on losses, and between two on stale reads (us)."""
ALLOWED_GAP = 5_000_000
"""The same for stale reads that the settings allow. They go on as long as a partition, and would fill the story."""
MOST_MARKS = 200
RECENT = 1_000_000
"""How long a stale read counts as recent (us)."""


class Losses:
    """Call `tell` now and then."""

    def __init__(self, harm: Harm, narrator: Narrator) -> None:
        self._harm = harm
        self._narrator = narrator
        self.marks: deque[int] = deque(maxlen=MOST_MARKS)
        """The latest instants at which there was a new cause for alarm."""
        self._seen = self._marked = 0
        self._lost = self._stale = self._regained = 0
        self._forbidden = 0
        """The stale reads that were told, and that the settings do not allow."""
        self._lost_at = self._stale_at = -GAP
        self._stale_count = 0
        """The number of stale reads so far, including those that have no line yet."""
        self._last_stale_read_at = -RECENT

    def has_recent_stale_read(self, now: int) -> bool:
        """Return whether a read was stale within the last `RECENT` microseconds."""
        return now < self._last_stale_read_at + RECENT

    @property
    def has_news(self) -> bool:
        harm = self._harm
        return harm.lost + harm.regained + harm.stale > self._seen

    def tell(self, now: int) -> None:
        """Say what is new. The first alarm of each kind is an outcome, so that time stands on it."""
        harm = self._harm
        say = self._narrator.say
        ever_lost = harm.lost + harm.regained
        self._seen = ever_lost + harm.stale
        if harm.stale > self._stale_count:
            self._stale_count = harm.stale
            self._last_stale_read_at = now
        if harm.alarms > self._marked:
            self._marked = harm.alarms
            self.marks.append(now)
        if ever_lost > self._lost and (now >= self._lost_at + GAP or harm.regained > self._regained):
            count = ever_lost - self._lost
            writes = counted(count, "more acknowledged write" if self._lost else "acknowledged write")
            why = ": " if harm.with_cause >= count else ", the latest because "
            text = f"{writes} {'is' if count == 1 else 'are'} lost{why}{harm.cause}."
            say(text, harm.nodes, Health.DOWN, not self._lost, kind=LineKind.DATA_LOST)
            self._lost = ever_lost
            self._lost_at = now
        if count := harm.regained - self._regained:
            them = "it" if count == 1 else "them"
            say(f"{counted(count, 'lost write')} reappeared from a server that had retained {them}.")
            self._regained = harm.regained
        if harm.stale > self._stale:
            self._tell_stale_reads(now)

    def _tell_stale_reads(self, now: int) -> None:
        harm = self._harm
        forbidden = harm.stale - harm.allowed_stale
        is_alarm = forbidden > self._forbidden
        if self._stale and now < self._stale_at + (GAP if is_alarm else ALLOWED_GAP):
            return
        text = f"{harm.reader} has read stale data: it missed a write that was already acknowledged."
        if self._stale:
            text = f"This run has had {counted(harm.stale, 'stale read')}, most recently by {harm.reader}."
        health = Health.DOWN if is_alarm else Health.DEGRADED
        self._narrator.say(text, (harm.reader,), health, is_outcome=is_alarm and not self._forbidden)
        self._stale = harm.stale
        self._forbidden = forbidden
        self._stale_at = now
