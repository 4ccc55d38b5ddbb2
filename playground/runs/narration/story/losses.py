"""Tells in the story that a service has lost data or has served stale data, as soon as that is known."""

from __future__ import annotations

from collections import deque

from algorithms.machine import counted
from playground.checks.harm import Harm
from playground.status.story import Narrator
from playground.status.values import Health

GAP = 1_000_000
"""The least time between two lines on losses, and between two on stale reads (us)."""
MOST_MARKS = 200


class Losses:
    """Call `tell` now and then."""

    def __init__(self, harm: Harm, narrator: Narrator) -> None:
        self._harm, self._narrator = harm, narrator
        self.marks: deque[int] = deque(maxlen=MOST_MARKS)
        """The latest instants at which the harm has grown."""
        self._marked = 0
        self._lost = self._stale = self._regained = 0
        self._lost_at = self._stale_at = -GAP

    @property
    def has_news(self) -> bool:
        harm = self._harm
        return harm.lost + harm.regained + harm.stale > self._marked

    def tell(self, now: int) -> None:
        """Say what is new. The first line of each kind is an outcome, so that time stands on it."""
        harm, say = self._harm, self._narrator.say
        ever_lost = harm.lost + harm.regained
        if ever_lost + harm.stale > self._marked:
            self._marked = ever_lost + harm.stale
            self.marks.append(now)
        if ever_lost > self._lost and (now >= self._lost_at + GAP or harm.regained > self._regained):
            count = ever_lost - self._lost
            writes = counted(count, "more acknowledged write" if self._lost else "acknowledged write")
            why = ": " if harm.with_cause >= count else ", the latest because "
            text = f"{writes} {'is' if count == 1 else 'are'} lost{why}{harm.cause}."
            say(text, harm.nodes, Health.DOWN, not self._lost)
            self._lost, self._lost_at = ever_lost, now
        if count := harm.regained - self._regained:
            them = "it" if count == 1 else "them"
            say(f"{counted(count, 'lost write')} came back from a server that had kept {them}.")
            self._regained = harm.regained
        if harm.stale > self._stale and now >= self._stale_at + GAP:
            text = f"{harm.reader} has read stale data: it missed a write that was already acknowledged."
            if self._stale:
                text = f"That makes {counted(harm.stale, 'stale read')}, the last by {harm.reader}."
            say(text, (harm.reader,), Health.DOWN, not self._stale)
            self._stale, self._stale_at = harm.stale, now
