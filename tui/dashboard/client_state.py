"""The user's choices in the client panel. The requests themselves belong to the run (`tui.live.responses`)."""

from __future__ import annotations

from msgspec import Struct

from playground.session.plugin.client_panel import KEY, Acks
from tui.live.live import LiveRun
from tui.live.responses import Responses


class ClientPanel(Struct):
    """The state of the client panel, which the controller changes and the dashboard draws."""

    is_open: bool = False
    client: str = ""
    """The client that sends the next write."""
    acks: Acks = "all"
    selected: int | None = None
    """The number of the response that the user has selected; None to select the most notable one."""
    _responses: Responses | None = None
    key: str = KEY

    def responses(self, run: LiveRun) -> Responses:
        """Return the reader of the run's requests. Going back in time replaces the run, and with it the reader."""
        if self._responses is None or self._responses.run is not run or self._responses.key != self.key:
            self._responses = Responses(run, self.key)
        return self._responses
