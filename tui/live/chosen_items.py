"""The item that each service's picture shows in detail: a key, a partition or a znode."""

from __future__ import annotations

from collections.abc import Collection

from playground.checks import TRACED_KEY
from tui.live.live import LiveRun


class ChosenItems:
    """The item of each service's latest request, unless another has been chosen since."""

    def __init__(self) -> None:
        self.chosen: dict[str, str] = {}
        self._times_asked: dict[str, int] = {}

    def of(self, run: LiveRun, panel_keys: Collection[str] = ()) -> dict[str, str]:
        """Return the items by service, after following the run's new requests.

        The client panel's requests, for its default key or for `panel_keys`, choose nothing. The details of the default
        key would crowd the tiles, and the user's own key has a mark that must not outlast it.
        """
        for name, log in run.log.services.items():
            if log.times_asked != self._times_asked.get(name, 0):
                self._times_asked[name] = log.times_asked
                if log.asked != TRACED_KEY and log.asked not in panel_keys:
                    self.chosen[name] = log.asked
        return dict(self.chosen)

    def choose(self, service: str, item: str, run: LiveRun) -> None:
        """Choose an item of a service, whatever has been requested in `run` so far."""
        self._times_asked[service] = run.log.services[service].times_asked
        self.chosen[service] = item
