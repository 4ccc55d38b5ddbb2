"""Tracks the requests that the user has sent in a live run, until their responses have been shown."""

from __future__ import annotations

from algorithms.machine import Record
from playground.cluster import Session

BLOCKED = range(100_000, 30_000_000)
"""The ages at which a pending request of the client panel is fast-forwarded. Some clients never time out."""


class UserRequests:
    """The user's pending requests. The status line shows the responses, except to those of the client panel."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.awaited: dict[int, str] = {}
        """The text of each request whose response the status line has not shown yet, by request id."""
        self.from_panel: dict[int, int] = {}
        """When each request of the client panel was sent, by request id, until it has a response."""

    def assign_to_panel(self, request_id: int, is_shown: bool) -> None:
        """Record a request of the panel. If its response `is_shown` elsewhere, the status line omits it."""
        if is_shown:
            del self.awaited[request_id]
        self.from_panel[request_id] = self._session.world.now

    def awaits_timeout(self) -> bool:
        """Return whether a request of the client panel is blocked, and forget those that have a response."""
        for request_id in list(self.from_panel):
            # Taking an outcome removes it, so that of an awaited request is left to `pop_completed`.
            if request_id not in self.awaited and self._session.outcome(request_id) is not None:
                del self.from_panel[request_id]
        now = self._session.world.now
        return any(now - sent_at in BLOCKED for sent_at in self.from_panel.values())

    def pop_completed(self) -> list[tuple[int, str, Record]]:
        """Remove the completed requests from `awaited`, and return the id, text and outcome of each."""
        outcomes = {request_id: self._session.outcome(request_id) for request_id in self.awaited}
        return [
            (request_id, self._pop_text(request_id), outcome)
            for request_id, outcome in outcomes.items()
            if outcome is not None
        ]

    def _pop_text(self, request_id: int) -> str:
        """Remove a request from `awaited`, and return its command or, for a file read back, whether it matches."""
        command = self.awaited.pop(request_id)
        self.from_panel.pop(request_id, None)
        return self._session.remark(request_id) or command
