"""Moving in the inspector, and acting on the messages and timers that it lists."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from textual.actions import SkipAction

from tui.capture.tree import Row, message_entry
from tui.control.controls import Controls
from tui.dashboard.layout import NODE, TILE
from tui.dashboard.picture import Viewpoint
from tui.input.key_commands import Choice
from tui.live.last_turn import view_before
from tui.live.live import LiveRun
from tui.live.stepping import step_to_next

ACTION_KEYS = {"now": "n", "later": "l", "double": "2", "drop": "d", "hold": "h"}
"""The key for each of `Entry.commands`."""

MOVES = {"down": 1, "j": 1, "up": -1, "k": -1, "pagedown": 10, "pageup": -10, "home": -100_000, "end": 100_000}
"""Rows by which each key moves the cursor."""


class Inspector:
    """Keeps `view.inspector` up to date for the selected node. `zoom` is the view's."""

    def __init__(self, controls: Controls, view: Viewpoint, zoom: Callable[[str, str], None]) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._zoom = zoom
        self._view = view
        self._place = view.inspector
        self._turn: object = None
        """The turn that `NodePlace.before` belongs to."""
        self.held: tuple[str, bool] | None = None
        """While the key `inspect` holds time still: the zoom from before, and whether time stood.

        Only then do `ACTION_KEYS` beat the keys of the footer.
        """

    def update(self, run: LiveRun) -> None:
        """What the last turn changed is looked up only while time stands, since that repeats a piece of the run."""
        machine = self._selection.node, self._selection.service
        turn = run.log.last_turns.get(machine) if run.is_time_stopped else None
        if turn is not self._turn:
            self._turn = turn
            self._place.before = view_before(run, *machine) if turn else None

    def action_inspect(self) -> None:
        """Zoom into the selected node and hold time still, or go back."""
        run = self._controls.run
        if self.held is not None:
            self._zoom(self.held[0], "")
            return
        self.held = (self._view.zoom, run.paused)
        run.paused = True
        self._place.opened |= {("timers",): True, ("messages",): True}
        self._controls.playback.update_frame_timer()
        self._zoom(TILE, NODE)

    def release(self) -> None:
        """Let time go on if the key `inspect` has stopped it."""
        held = self.held
        self.held = None
        if held is not None and not held[1]:
            self._controls.run.paused = False
            self._controls.playback.update_frame_timer()

    def press(self, key: str) -> bool:
        """Returns False for a key that keeps its usual meaning."""
        row = self._place.row
        commands = {choice.key: choice.command for choice in _choices(row.commands)} if row and self.held else {}
        if key in MOVES:
            self._place.select(self._place.cursor + MOVES[key])
        elif key in commands:
            self._controls.playback.act(commands[key])
        elif key == "colon" and "l" in commands:
            self._controls.console.action_console(commands["l"])
        else:
            return False
        self._controls.voice.paint()
        return True

    def open_row(self) -> None:
        """Offer what can be done to a message or a timer. Unfold or fold any other row."""
        row = self._place.row
        controls = self._controls
        if row is not None and row.commands:
            controls.playback.stand_still()
            fields = (Choice("f", "show or hide its fields", ""),) if row.is_open is not None else ()
            controls.menus.open(
                row.words, (*_choices(row.commands), *fields), lambda choice: self._picked(row, choice.command)
            )
        elif row is not None:
            self._picked(row, "")

    def _picked(self, row: Row, command: str) -> None:
        if command:
            self._controls.playback.act(command)
        else:
            self._place.opened[row.path] = not row.is_open
            self._controls.voice.paint()

    def open_message(self, number: int) -> None:
        """Pause, and offer what can be done to a message that was clicked in a picture."""
        controls = self._controls
        world = self._controls.run.session.world
        controls.playback.stand_still()
        for due, packet in world.in_flight():
            if packet.number == number:
                entry = message_entry(controls.run.log, packet, due - world.now, is_own=True)
                choices = _choices(entry.commands)
                controls.menus.open(str(entry.words), choices, lambda choice: controls.playback.act(choice.command))
                return
        controls.voice.warn("That message is no longer in flight. Pause first, then click one.")

    def action_step(self) -> None:
        """Run until the machine has had another turn."""
        run = self._controls.run
        machine = (self._selection.node, self._selection.service)
        if self._view.focus != NODE or run.is_held:
            raise SkipAction
        is_running = run.session.world.machine(*machine) is not None
        had_turn = is_running and step_to_next(run, lambda: run.log.last_turns.get(machine))
        self._controls.voice.say("" if had_turn else f"{machine[0]} has not handled any events.")
        self._controls.playback.update_frame_timer()

    def action_why(self) -> None:
        """Explain the field or the message under the cursor."""
        row = self._place.row
        if self._view.focus != NODE or row is None or not (row.path[0] == "state" or "drop" in row.commands):
            raise SkipAction
        field = ".".join((self._selection.node, self._selection.service, *row.path[1:])).replace(" ", "_")
        subject = row.commands.get("drop", field).removeprefix("drop ")
        self._controls.voice.attempt(lambda: self._controls.travel.read(f"why {subject}"))


def _choices(commands: Mapping[str, str]) -> tuple[Choice, ...]:
    return tuple(Choice(ACTION_KEYS[name], line, line) for name, line in commands.items())
