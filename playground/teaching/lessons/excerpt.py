"""Replays a part of a recorded run in a lesson's scene."""

from __future__ import annotations

from collections import deque
from contextlib import suppress

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.model.line import Claim
from playground.teaching.lessons.lesson import RunExcerpt


class ExcerptPlayer:
    """Repeats the commands of an excerpt at their instants. It is driven like a `Script`."""

    def __init__(self, session: Session, excerpt: RunExcerpt) -> None:
        self._session = session
        self._remaining = deque(excerpt.commands)
        self._until = excerpt.until
        self._has_ended = False

    def next_at(self) -> int | None:
        """Return the virtual time at which to call `advance` next, or None if the excerpt has ended."""
        if self._remaining:
            return self._remaining[0].at
        return None if self._has_ended else self._until

    def advance(self) -> None:
        """Repeat the commands that are due."""
        now = self._session.world.now
        while self._remaining and self._remaining[0].at <= now:
            with suppress(BadInput):  # A command can fail after it was recorded, and the original run continued too.
                self._session.repeat(self._remaining.popleft(), "the walkthrough")
        self._has_ended = now >= self._until

    def checked_claims(self) -> list[Claim]:
        """Return no claims, because the original run has already evaluated the script's expectations."""
        return []
