"""The full inspector: one machine as a tree, with keys that act on its messages and timers.

Time stands still while it is open, since a message would be gone before it could be selected. As in a menu, the keys
are priority bindings, so they take effect in the order in which they were typed.
"""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Static

from playground.io.errors import BadInput
from playground.io.escaping import visible
from tui.capture.tree import Path, Row, machine_tree, rows_of
from tui.control.controls import Controls
from tui.dialogs.modal import Lines, Modal
from tui.drawing.glyphs import in_ascii
from tui.live.last_turn import LastTurn, view_before

DEEDS = {"now": "n", "later": "l", "double": "2", "drop": "d", "hold": "h"}
"""The key for each of `Entry.commands`."""

ACTIONS = {
    "escape,q,I": "leave", "down,j": "move(1)", "up,k": "move(-1)", "pagedown": "move(10)", "pageup": "move(-10)",
    "enter,space": "unfold", "right": "unfold(True)", "left": "unfold(False)", "full_stop": "turn", "tab": "node(1)",
    "shift+tab": "node(-1)", "v": "service", "y": "copy", "colon": "console", "w": "why",
    **{key: f"do('{deed}')" for deed, key in DEEDS.items()},
}  # fmt: skip

MAX_STEPS = 3_000
"""Events of other machines after which the wait for this one's next turn is given up."""

NAME = 24
"""Columns before the values."""


class Inspector(Modal[None]):
    """Shows the selected node in the selected service of `controls`."""

    BLANK = True
    DEFAULT_CSS = """
    #machine { background: $surface; border: round $primary; border-title-style: bold; padding: 0 1; }
    #machine OptionList { height: 1fr; max-height: 100%; background: $surface; text-wrap: nowrap; text-overflow: clip; }
    #machine Static { height: 2; text-wrap: nowrap; text-overflow: clip; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [Binding(keys, action, priority=True) for keys, action in ACTIONS.items()]

    def __init__(self, controls: Controls) -> None:
        super().__init__()
        self._controls = controls
        self._was_paused, controls.run.paused = controls.run.paused, True
        controls.playback.go_or_stand()
        self.rows: list[Row] = []
        self._opened: dict[Path, bool] = {}
        self._lines, self._foot = Lines(compact=True), Static()
        self._box = Vertical(self._lines, self._foot, id="machine")
        self._box.border_subtitle = "Enter: open  .: step  Tab: node  v: service  w: why  y: copy  Esc: close"
        self._said = ""
        self._last = self._follow()
        self._fill()

    def compose(self) -> ComposeResult:
        yield self._box

    def on_unmount(self) -> None:
        """Stop taking views."""
        self._last.close()

    def _follow(self) -> LastTurn:
        run, node, service = self._controls.run, self._controls.selection.node, self._controls.selection.service
        return LastTurn(run.session.world, node, service, view_before(run, node, service))

    # ------------------------------------------------------------ showing

    @property
    def row(self) -> Row:
        """The row with the cursor."""
        return self.rows[self._lines.highlighted or 0]

    def _fill(self, said: str = "") -> None:
        """Show the machine as it is now. The cursor stays on its entry, or goes to what contained it."""
        controls, path = self._controls, self.row.path if self.rows else ()
        tree = machine_tree(
            controls.run.session.world,
            controls.run.log,
            controls.selection.node,
            controls.selection.service,
            self._last.before,
        )
        self.rows, self._said = list(rows_of(tree, self._opened)), said
        self._box.border_title = (
            f"{controls.selection.node} in {controls.selection.service} at {controls.run.now / 1e6:.6f} s"
        )
        scrolled = self._lines.scroll_y
        self._lines.set_options([self._line(row) for row in self.rows])
        self._lines.scroll_y = scrolled
        places = (place for place, row in enumerate(self.rows) if row.path == path[: len(row.path)])
        self._lines.highlighted = max(places, default=0)
        self._show_foot()

    def _line(self, row: Row) -> Content:
        sign = {None: " ", True: "-", False: "+"}[row.is_open]
        name = f"{'*' if row.is_changed else ' '} {'  ' * (len(row.path) - 1)}{sign} {visible(row.path[-1])}"
        text = f"{name:<{NAME}}  {row.words}"
        line = Content("".join(map(in_ascii, text)) if self._controls.config.glyphs == "ascii" else text)
        if row.is_changed:
            return line.stylize("bold $text-accent")
        return line.stylize("bold" if len(row.path) == 1 else "$text-primary", 0, len(name))

    def _show_foot(self) -> None:
        """What can be done to the row, under the latest message."""
        keys = [
            Content.assemble((DEEDS[deed], "bold $accent"), f" {_label(deed, command)}  ")
            for deed, command in self.row.commands.items()
        ]
        offer = keys or [Content.styled("Select a message or a timer to act on it.", "$text-muted")]
        self._foot.update(Content.assemble(self._said or (self._changes(), "$text-muted"), "\n", *offer))

    def _changes(self) -> str:
        """The changed fields by name, since they may be out of sight."""
        if self._last.before is None:
            return "* will mark what the next turn changes"
        changed = [row.path[-1] for row in self.rows if row.is_changed and len(row.path) <= 2]
        return f"* the last turn changed: {', '.join(changed[1:] or changed) or 'nothing in the state'}"

    def on_option_list_option_highlighted(self) -> None:
        """Offer the keys for the row."""
        self._show_foot()

    def on_option_list_option_selected(self) -> None:
        """A click opens or closes its row."""
        self.action_unfold()

    # ------------------------------------------------------------ looking

    def action_move(self, by: int) -> None:
        """Move the cursor."""
        self._lines.highlighted = max(0, min(len(self.rows) - 1, (self._lines.highlighted or 0) + by))

    def action_unfold(self, wanted: bool | None = None) -> None:
        """Open or close the row; by default, whichever it is not."""
        self._opened[self.row.path] = not self.row.is_open if wanted is None else wanted
        self._fill()

    def action_node(self, by: int) -> None:
        """Show the next or the previous node."""
        (self._controls.selection.action_select_next if by > 0 else self._controls.selection.action_select_previous)()
        self._show_other()

    def action_service(self) -> None:
        """Show the next service."""
        self._controls.selection.action_service()
        self._show_other()

    def _show_other(self) -> None:
        self._last.close()
        self._last = self._follow()
        self._fill()

    def action_copy(self) -> None:
        """Copy the visible rows."""
        self.app.copy_to_clipboard("\n".join(self._line(row).plain.rstrip() for row in self.rows))
        self._fill("sent to the terminal's clipboard")

    def action_leave(self) -> None:
        """Go back to the map. Time continues if it ran before."""
        self.dismiss()
        self._controls.run.paused = self._was_paused
        self._controls.playback.go_or_stand()

    # ------------------------------------------------------------ acting

    def action_turn(self) -> None:
        """Run until the machine has had another turn."""
        run, machine = self._controls.run, (self._controls.selection.node, self._controls.selection.service)
        if run.story and run.story.holds():
            self._fill("time waits for the lesson")
            return
        last = run.log.last_turns.get(machine)
        for _ in range(MAX_STEPS if run.session.world.machine(*machine) else 0):
            if not run.step() or run.log.last_turns.get(machine) is not last:
                break
        self._fill(f"{machine[0]} has had no turn" if run.log.last_turns.get(machine) is last else "")

    def action_do(self, deed: str) -> None:
        """Act on the message or timer under the cursor."""
        if deed not in self.row.commands:
            self._fill(f"{DEEDS[deed]} does nothing to this line")
            return
        try:
            self._fill(self._controls.run.do(self.row.commands[deed], "inspector").text)
        except BadInput as mistake:
            self._fill(str(mistake))

    def action_why(self) -> None:
        """Explain the field or the message under the cursor; for any other row, what the machine did last."""
        controls, (section, *path) = self._controls, self.row.path
        field = ".".join((controls.selection.node, controls.selection.service, *path)).replace(" ", "_")
        message = self.row.commands.get("drop", "").removeprefix("drop ")
        self._was_paused = True
        self.action_leave()
        controls.voice.attempt(
            lambda: controls.travel.read(f"why {field if section == 'state' else message or controls.selection.node}")
        )

    def action_console(self) -> None:
        """Open the console with the command that delays this row, so that its time can be changed."""
        self._was_paused = True
        self.action_leave()
        self._controls.console.action_console(self.row.commands.get("later", ""))


def _label(deed: str, command: str) -> str:
    verb, *_, last = command.split()
    return {"now": f"{verb} now", "later": f"{verb} by {last} (: other)"}.get(deed, verb)
