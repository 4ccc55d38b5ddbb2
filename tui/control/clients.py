"""The keys of the client panel, with which the user writes a value to all visible systems and reads it back.

The requests are ordinary commands, so they are recorded, rewound and saved like typed ones.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from textual.actions import SkipAction

from tui.control.following import FollowControl
from tui.control.playback import Playback
from tui.control.voice import Voice
from tui.dashboard.client_requests import application_clients, readers, send, write_commands
from tui.dashboard.client_rows import selected_response, visible_rows
from tui.dashboard.layout import CLIENTS, COSTS, STORY
from tui.dashboard.picture import Viewpoint
from tui.dashboard.telling import has_room_for_panel, open_tab
from tui.input.key_commands import CannotNow
from tui.live.key_text import cautions
from tui.live.response_text import explanation
from tui.live.responses import Response, Responses, Row


class ClientControl:
    """Sends the panel's requests, and moves its selection. Keys that belong to other parts are passed on."""

    def __init__(
        self,
        playback: Playback,
        voice: Voice,
        following: FollowControl,
        view: Viewpoint | None = None,
        show_tiles: Callable[[], None] = lambda: None,
    ) -> None:
        """`view` has the panel's state, and `show_tiles` leaves a zoom that has no room for the panel."""
        self.view = view if view is not None else Viewpoint(tiles=())
        self.show_tiles = show_tiles
        self._playback = playback
        self._voice = voice
        self._following = following

    @property
    def _responses(self) -> Responses:
        return self.view.client_panel.responses(self._playback.run)

    @property
    def _services(self) -> list[str]:
        """The visible services that have a column."""
        return self._responses.with_columns(self.view.cost_table_services)

    # ------------------------------------------------------------ requests

    def action_client_write(self) -> None:
        """Write the next value to every visible system, from the current client."""
        self._voice.attempt(self._write)

    def _write(self) -> None:
        self.open()
        panel = self.view.client_panel
        commands = write_commands(self._responses, self._services, panel.acks, panel.value)
        has_captions = all(self._playback.run.log.displays[service].log is not None for service in commands)
        self._send({panel.client: commands}, is_shown=has_captions or not self.view.is_lecture)
        panel.value = ""

    def action_client_read(self) -> None:
        """Read the value from every visible system, on the current client and on one other."""
        self._voice.attempt(self._read)

    def _read(self) -> None:
        self.open()
        clients = readers(self._playback.run.session, self.view.client_panel.client)
        if self.view.is_lecture:  # Its status line has room for one response.
            clients = [self.view.client_panel.client]
        commands = {client: self._responses.read_commands(self._services, client) for client in clients}
        self._send(commands, is_shown=not self.view.is_lecture)

    def _send(self, commands: dict[str, dict[str, str]], is_shown: bool) -> None:
        """Send the commands, by client and service, of each client that is up. Raises CannotNow if there are none.

        Unless the response `is_shown` by the panel or by a caption, the status line reports it.
        """
        run = self._playback.run
        clients = list(commands)
        running = [client for client in clients if run.session.world.node(client).up]
        if not running:
            raise CannotNow(f"{clients[0]} is down. Press {self.view.keys['client_switch']} to use another client.")
        if not self._responses.able_to_store(self._services):
            raise CannotNow(" ".join(cautions(self._responses, self._services)))
        if not any(commands.values()):
            raise CannotNow("The visible systems cannot store a value now: the broker has no topic.")

        panel = self.view.client_panel
        with panel.sending(run):
            for client in running:
                send(run, commands[client], [client], is_shown)
        panel.selected = None
        self._voice.say("")

    def action_client_switch(self) -> None:
        """Make the next client the one that writes."""
        self._voice.attempt(self._switch_client)

    def _switch_client(self) -> None:
        self.open()
        panel = self.view.client_panel
        clients = application_clients(self._playback.run.session)
        if len(clients) == 1:
            raise CannotNow(f"{panel.client} is the only client of this cluster.")
        panel.client = clients[(clients.index(panel.client) + 1) % len(clients)]
        self._voice.say(f"{panel.client} now sends your requests." if self.view.is_lecture else "")

    def action_client_acks(self) -> None:
        """Switch the broker's next writes between acks=all and acks=1."""
        self._voice.attempt(self._switch_acks)

    def _switch_acks(self) -> None:
        self.open()
        if not any(self._responses.columns[service].has_acks for service in self._services):
            raise CannotNow("Only a broker has the setting acks, and none is visible.")
        panel = self.view.client_panel
        panel.acks = "1" if panel.acks == "all" else "all"
        self._voice.say(f"Your writes now use acks={panel.acks}." if self.view.is_lecture else "")

    def open(self) -> None:
        """Open the panel, with a valid client. Raises CannotNow if the cluster cannot use it."""
        clients = application_clients(self._playback.run.session)
        if not clients:
            raise CannotNow("This cluster has no simulated clients.")
        if not self._services:
            raise CannotNow("None of the visible systems stores values by key.")
        following = self._playback.run.following
        if following is not None and following.shown:
            raise CannotNow(f"Press {self.view.keys['out']} to stop following, and then use the client panel.")
        if not (has_room_for_panel(self.view) or self.view.is_lecture):
            self.show_tiles()

        open_tab(self.view, CLIENTS)
        if self.view.focus == COSTS:  # The impact table would stay in front of the panel.
            self.view.focus = STORY
        self.choose_client()

    def choose_client(self) -> None:
        """Give the panel a client of this cluster, unless it has one or there are none."""
        clients = application_clients(self._playback.run.session)
        panel = self.view.client_panel
        if clients and panel.client not in clients:
            # The ready-made partition puts the last client on the leader's side, where a lecture needs its write.
            panel.client = clients[-1] if self.view.is_lecture else clients[0]

    # ------------------------------------------------------------ the selected response

    def press(self, key: str, height: int) -> bool:
        """Handle a key for the visible panel, which has `height` rows. Return whether the key was used.

        Enter always replays the selected response. The arrows move the selection only while the panel has the focus.
        """
        if key != "enter" and self.view.focus != STORY:
            return False
        rows = self._responses.rows(self._services)
        selected = self._selected(rows, height)
        if selected is None:
            return False
        if key == "enter":
            self._voice.attempt(lambda: self._following.replay_request(selected.number, selected.sent_at))
            return True

        target = _neighbour(rows, selected, key)
        if target is not None:
            self.view.client_panel.selected = target.number
            self._voice.paint()
        return target is not None

    def _selected(self, rows: Sequence[Row], height: int) -> Response | None:
        from tui.dashboard.client_panel import own_key_rows, section_heights

        panel = self.view.client_panel
        room = section_heights(height, own_key_rows(panel, height)).requests
        return selected_response(visible_rows(rows, room, panel.selected), panel.selected)

    def action_out(self) -> None:
        """Close the panel, unless Escape has to leave a zoom or the focus first."""
        view = self.view
        if view.telling != CLIENTS or view.zoom or view.focus == STORY:
            raise SkipAction
        view.client_panel.is_open = False
        self._voice.paint()

    def read(self, text: str) -> str | None:
        """Respond to a bare `why` in the console, if the last command was a request for the panel's key.

        Return None for any other line, so that the console handles it as usual.
        """
        session = self._playback.run.session
        if text.strip() != "why" or not session.interventions or not session.interventions[-1].is_request:
            return None

        responses = self._responses
        latest = responses.of(tuple(responses.columns))
        if not latest or latest[-1].number != len(session.answers.requests) - 1:
            return None
        together = [response for response in latest if response.sent_at == latest[-1].sent_at]
        return "\n".join(f"{response.service}: {explanation(responses, response)}" for response in together)


def _neighbour(rows: Sequence[Row], selected: Response, key: str) -> Response | None:
    """Return the response to which a key moves the selection, or None for a key that does not move it."""
    row = next(row for row in rows if selected in row.responses.values())
    in_row = list(row.responses.values())
    in_column = [row.responses[selected.service] for row in rows if selected.service in row.responses]
    far = len(in_column)
    distances = {"left": -1, "right": 1, "up": -1, "down": 1, "home": -far, "end": far, "pageup": -4, "pagedown": 4}
    if key not in distances:
        return None
    line = in_row if key in ("left", "right") else in_column
    index = line.index(selected) + distances[key]
    return line[max(0, min(len(line) - 1, index))]
