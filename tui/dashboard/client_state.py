"""The user's choices in the client panel. The requests themselves belong to the run (`tui.live.responses`)."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from msgspec import Struct, field

from playground.system_api import KEY, Acks
from tui.input.typed_key import TypedKey
from tui.live.key_moves import KeyMoves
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
    own_key: str = ""
    """The `key` if the user has typed it, in which case the tiles mark it; otherwise empty."""
    value: str = ""
    """The value that the user has typed for the next write; empty for one of the panel's own."""
    moves: KeyMoves = field(default_factory=KeyMoves)
    keys_sent: dict[tuple[int, int], str] = field(default_factory=dict)
    """The key of each request that the panel has sent, by the request's number and time."""

    def place(self, typed: TypedKey | None) -> None:
        """Switch to a key that the user has typed, or back to the default key for None."""
        own_key, self.value = typed or ("", "")
        if own_key != self.own_key:
            self.moves = KeyMoves()
            self.selected = None
        self.own_key = own_key
        self.key = own_key or KEY

    @contextmanager
    def sending(self, run: LiveRun) -> Iterator[None]:
        """Group the requests that are sent inside as one action, and record that they are for the current key."""
        with run.one_action():
            first = len(run.session.answers.requests)
            yield
            for number in range(first, len(run.session.answers.requests)):
                self.keys_sent[number, run.now] = self.key

    def responses(self, run: LiveRun) -> Responses:
        """Return the reader of the run's requests. Going back in time replaces the run, and with it the reader."""
        if self._responses is None or self._responses.run is not run or self._responses.key != self.key:
            self._responses = Responses(run, self.key, self.keys_sent)
        return self._responses
