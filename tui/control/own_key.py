"""Lets the user place a key of their own, and reports when it moves. Placing a key sends no request."""

from __future__ import annotations

from typing import Any

from textual.screen import Screen

from playground.text import as_sentence
from tui.control.clients import ClientControl
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.drawing.paper import clip
from tui.input.typed_key import TypedKey
from tui.live.key_text import cautions, moves_text, placement_wordings
from tui.live.responses import Responses

_KEY_IN_MESSAGE = 16
"""The columns to which a key is cut in a message, so that the news still fits."""


class OwnKeyControl:
    """Changes the key of the client panel, which `client` then writes and reads."""

    def __init__(
        self, screen: Screen[Any], playback: Playback, selection: Selection, voice: Voice, client: ClientControl
    ) -> None:
        self._screen = screen
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._client = client
        self._view = client.view
        self._panel = client.view.client_panel

    def action_client_key(self) -> None:
        """Open the client panel, and ask for a key."""
        self._voice.attempt(self._ask)

    def _ask(self) -> None:
        from tui.dialogs.own_key import OwnKeyWindow

        self._client.open()
        self._screen.app.push_screen(OwnKeyWindow(self._panel.own_key, self._describe, self._place))

    def _describe(self, key: str) -> list[str]:
        """Return a line for each visible service on where it puts the key, and then any cautions."""
        run = self._playback.run
        responses = Responses(run, key, self._panel.keys_sent)
        services = responses.with_columns(self._view.cost_table_services)
        lines = []
        for service in responses.able_to_store(services):
            if wordings := placement_wordings(responses, service):
                lines.append(as_sentence(f"in {run.monitor.title(service)}: {wordings[0]}"))
        return [*lines, *cautions(responses, services)]

    def _place(self, typed: TypedKey | None) -> None:
        """Make the panel use the typed key, or its default key again for None."""
        panel = self._panel
        panel.place(typed)
        self._selection.chosen.clear()  # A selected key or partition would hide the mark.

        responses = panel.responses(self._playback.run)
        services = responses.with_columns(self._view.cost_table_services)
        keys = self._view.keys
        if typed is None:
            self._voice.say(f"The mark is removed, and the panel uses the key {panel.key} again.")
        elif caution := " ".join(cautions(responses, services)):
            self._voice.warn(caution)
        else:
            requests = f"{keys['client_write']} writes your key, and {keys['client_read']} reads it"
            self._voice.say(f"{requests}. Add or kill a node to see if it moves.")
        self._voice.paint()

    def look(self) -> None:
        """Report the moves of the user's key since the last call, in the services that have a tile."""
        panel = self._panel
        if not panel.own_key:
            return
        responses = panel.responses(self._playback.run)
        if panel.moves.look(responses, self._view.tiles):
            key = clip(panel.own_key, _KEY_IN_MESSAGE)
            self._voice.announce(f"Key {key}: {moves_text(responses, panel.moves.latest)}.")
