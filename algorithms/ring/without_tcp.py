"""The driver of clusters without TCP, which imitates its connections."""

from __future__ import annotations

from algorithms.machine import Record, Saved, Send
from algorithms.ring.client import Request
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.driver import DriverPolicies
from algorithms.ring.messages import ClientPing
from algorithms.ring.settings import RingSettings
from algorithms.units import SECOND
from algorithms.without_tcp import ConnectionReset

LONGEST_SILENCE = 35 * SECOND
"""The driver closes a connection after so long without an answer: advanced.heartbeat's interval and timeout."""


class Driver(DriverPolicies):
    """The driver, which pings a closed or silent node until any message comes from it."""

    def __init__(
        self, name: str, servers: tuple[str, ...], settings: RingClientSettings, store: RingSettings | None = None
    ) -> None:
        super().__init__(name, servers, settings, store)
        self._orphans: dict[str, list[int]] = {}
        """By node: when each request was sent that has timed out since the last sign of the node."""

    def _start(self, saved: Saved) -> None:
        super()._start(saved)
        self._effects += [Send(server, ClientPing()) for server in self._servers]

    def _on_response(self, source: str, message: Record) -> None:
        if type(message) is ConnectionReset:
            self._close(source, "ClosedConnectionException")
            return
        self._closed.pop(source, None)
        self._orphans.pop(source, None)
        super()._on_response(source, message)

    def _ping(self, server: str) -> None:
        super()._ping(server)
        if server in self._orphans and self._now - self._orphans[server][0] >= LONGEST_SILENCE:
            self._close(server, "HeartbeatException")

    def _stop_using(self, server: str) -> None:
        self._closed[server] = None
        self._orphans.pop(server, None)
        self._mark_down(server)

    def _orphan(self, request: Request) -> None:
        if self._down.heard_from(request.server) == request.heard:
            self._orphans.setdefault(request.server, []).append(request.asked_at)
            self._mark_down(request.server)

    def _orphan_count(self, server: str) -> int:
        return len(self._orphans.get(server, ()))
