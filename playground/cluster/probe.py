"""A request that the settle phase repeats until a service answers it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.machine import Record

if TYPE_CHECKING:
    from playground.system_api import Running


class Probe:
    """Sends one request at a time through `session`, and waits `retry` microseconds between two."""

    def __init__(self, session: Running, service: str, retry: int) -> None:
        self._session = session
        self._service = service
        self._retry = retry
        self._request_id: int | None = None
        self.asked_at = self._due = 0

    @property
    def is_due(self) -> bool:
        """Whether the time between two requests has passed."""
        return self._session.world.now >= self._due

    def hurry(self) -> None:
        """Let the next request go without waiting."""
        self._due = 0

    def ask(self, request: str) -> Record | None:
        """Send the request, unless one is under way or it is too early. Returns the outcome of one that has ended."""
        session = self._session
        if self._request_id is None and self.is_due:
            self._request_id = session.do(f"{self._service}: {request}", "the settle phase").request_id
            self.asked_at = session.world.now
            self._due = session.world.now + self._retry
        outcome = session.outcome(self._request_id) if self._request_id is not None else None
        if outcome is not None:
            self._request_id = None
        return outcome
