"""The main screen: the view of the cluster, the tour's line and a footer.

It keeps no state of the cluster and has no actions of its own. Each key of `tui.input.keys` goes to the view or to the
controller (`tui.control`) that has its action.
"""

from __future__ import annotations

from collections.abc import Iterable
from importlib import import_module
from typing import ClassVar

from rich.cells import cell_len
from textual import events, on
from textual.actions import SkipAction
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.geometry import Size
from textual.keys import _character_to_key
from textual.message import Message
from textual.widget import Widget

from tui.config import Config
from tui.control.controls import Controls, deliver
from tui.control.touring import is_newcomer
from tui.dashboard.layout import NODE, TILE
from tui.dashboard.start_cue import waits_to_start
from tui.dialogs.steady import SteadyScreen
from tui.input.actions import takes_consumers
from tui.input.keys import BY_ACTION, FOOTER, KEYS, LONGEST_LABELS, OPTIONAL, SHORT_LABELS
from tui.input.layouts import in_latin, why_nothing
from tui.input.remedies import has_bad_links, remedy_for
from tui.live.live import LiveRun
from tui.live.runs import go_to_work
from tui.screens.inquiry import Inquiry
from tui.screens.restarting import Restarting, Shown
from tui.screens.tools import Tools
from tui.views.dashboard import DashboardView
from tui.widgets.keybar import AIRY, ONE_ROW, Button, KeyBar
from tui.widgets.part import Part

NARROW = (100, 30)
"""Columns and rows. Below these the screen has the class `narrow`."""

FIRST_GLANCE = 0.5
"""Real seconds after which the first picture is out, and few users have pressed a key."""


def _is_narrow(size: Size) -> bool:
    return size.width < NARROW[0] or size.height < NARROW[1]


def _share_with_diagram(buttons: dict[str, Button], key: str, columns: int, is_offered: bool) -> None:
    """Let the diagram take the place of healing while it `is_offered`, so that no other key moves or is renamed.

    Its label is the longer one. A full row has no columns to keep free for that, so there it also covers the links.
    """
    diagram = Button(key, BY_ACTION["diagram"].label, "diagram")
    is_tight = ONE_ROW <= columns < AIRY and "links" in buttons
    if not is_tight:
        buttons["heal"] = diagram if is_offered else buttons["heal"]._replace(room=len(diagram.label))
    elif is_offered:
        spare = buttons.pop("links").width + buttons["heal"].width - diagram.width
        buttons["heal"] = diagram._replace(room=len(diagram.label) + spare)


class MainScreen(SteadyScreen[None]):
    """`heading` says what is shown."""

    CSS_PATH = "main.tcss"
    BLANK = True
    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        *(key.first_binding() for key in KEYS if key.opens),
        *(key.binding() for key in KEYS),
    ]

    reads_keys = False
    """Whether the screen has an `on_key`, so that keys must bubble up to it before their bindings run."""

    def __init__(self, run: LiveRun, config: Config, heading: str = "") -> None:
        super().__init__()
        self.config = config
        self.controls = controls = Controls(self, run, config, heading, self.paint)
        self.playback = controls.playback
        self.selection = controls.selection
        self.console = controls.console
        self.status = controls.status
        self.inquiry = Inquiry(controls)
        self.tools = Tools(controls)
        self.restarting = Restarting(controls, self.tools, self.inquiry)
        controls.shared += [self.inquiry, self.tools, self.restarting]
        self.view = controls.view = DashboardView(controls)
        self._footer = KeyBar(id="keys")

    @property
    def run(self) -> LiveRun:
        return self.playback.run

    def start_when_ready(self, coached: bool) -> None:
        """Skip the start of a new cluster and select its leader. Call this before the screen is shown."""
        go_to_work(self.run)
        self.selection.look_at(self.selection.able("elect") or self.selection.service)
        self.selection.select_leader()
        if coached and is_newcomer():
            self.controls.touring.begin()

    @property
    def shown(self) -> Shown:
        """What it takes to show this run on another screen."""
        return Shown(self.run, self.controls.heading, self.restarting.what_if)

    def look_like(self, other: MainScreen) -> None:
        """Show the same tiles as another screen does, unless that has other services."""
        if tuple(other.run.log.services) != tuple(self.run.log.services):
            return  # Another run has taken its place while this one was starting.
        self.selection.look_at(other.selection.service)
        self.view.wanted = other.view.wanted
        if other.view.viewpoint.zoom == TILE and other.run.following is None:
            self.view.viewpoint.zoom = TILE

    def farewell(self) -> str:
        """What to print once the screen has closed."""
        return ""

    # ------------------------------------------------------------ what is on it

    def compose(self) -> ComposeResult:
        self.set_class(_is_narrow(self.app.size), "narrow", update=False)  # The first layout is then the right one.
        yield from self.banners()
        yield self.view.widget
        yield self.controls.touring.line
        self._footer.show(self._buttons())
        yield self._footer

    def banners(self) -> Iterable[Widget]:
        """Lines above the view."""
        return ()

    def on_mount(self) -> None:
        """Show the first frame, and start time."""
        self.playback.start(self)
        self.controls.travel.watch_class_file(self)
        self.view.take_focus()
        self.set_timer(FIRST_GLANCE, self.warm_up)
        self.call_after_refresh(self.paint)
        self.paint()

    def warm_up(self) -> None:
        """Load what the first action would wait for, while the user still looks at the first picture."""
        from playground.session.language import parse

        import_module("playground.runs.narration.console")
        parse("heal")

    def on_resize(self, event: events.Resize) -> None:
        self.set_class(_is_narrow(event.size), "narrow")
        self.call_after_refresh(self.paint)

    def on_screen_suspend(self) -> None:
        """Both messages may come late, so the stack decides."""
        self.playback.cover(not self.is_active)

    on_screen_resume = on_screen_suspend

    # ------------------------------------------------------------ showing

    def paint(self, everything: bool = True) -> None:
        """Show the world as it is; unless `everything`, only what moves. Raises the exception that ended the run."""
        if everything:
            self.playback.painted_whole_at = self.playback.frames
        self.playback.report()
        self.controls.concluding.look()
        self.controls.following.look()
        self.controls.presenting.look()
        self.show(everything)
        self.inquiry.report_violation()

    def show(self, everything: bool) -> None:
        """Update the view, and after a whole frame the lines below it."""
        view = self.view
        if everything:
            self.controls.touring.follow()
        view.show(everything)
        if everything:
            self._footer.show(self._buttons())

    def _buttons(self) -> tuple[Button, ...]:
        labels = self.labels()
        names = self.footer_names()
        useless = self._useless_actions()
        rounds = {action: number for number, action in enumerate(OPTIONAL, 1)}
        rounds["slower"] = rounds["faster"]  # Neither is shown without the other.
        buttons = {
            action: Button(
                shown=names[action],
                label=labels[action],
                action=action,
                gives_way=rounds.get(action, 0),
                room=cell_len(self.translated(LONGEST_LABELS.get(action, ""))),
                subject=self.selection.node if action == "kill" else "",
                is_dim=action in useless,
            )
            for action in FOOTER
            if action in names and labels[action]
        }
        if "diagram" in names and "heal" in buttons:
            is_offered = "heal" in useless and "diagram" not in useless
            _share_with_diagram(buttons, names["diagram"], self.app.size.width, is_offered)
        return tuple(buttons.values())

    def translated(self, label: str) -> str:
        """A key's label in the screen's language."""
        return label

    def footer_names(self) -> dict[str, str]:
        """What to press, for each action that has a key. Digits select a node, unless the user has rebound them."""
        names = {key.action: key.shown for key in self.controls.keys if key.keys}
        digits = "123456789"[: len(self.selection.numbered)]
        if all(names.get(f"select_node({digit})") == digit for digit in digits):
            names["forth"] = f"1-{digits[-1]}"
        return names

    def labels(self) -> dict[str, str]:
        """What the footer calls its keys now, by action. An empty name hides a key that this cluster never needs."""
        run = self.run
        labels = {action: SHORT_LABELS.get(action, BY_ACTION[action].label) for action in FOOTER}
        if not self.selection.able("grow"):
            labels["grow"] = ""
        if not takes_consumers(run.session):
            labels["add_consumer"] = ""
        labels["zoom"] = self._zoom_label()
        if run.standing:
            labels["pause"] = "Resume" if run.following is None or run.following.is_over else "Next"
        if waits_to_start(run):
            labels["pause"] = "Start"
        if not run.session.world.node(self.selection.node).up:
            labels["kill"] = "Restart"
        return labels

    def _useless_actions(self) -> list[str]:
        """The footer's actions that have nothing to act on now."""
        run = self.run
        world = run.session.world
        has_acted = run.monitor.episode.acted_at > 0
        is_of_use = {
            "heal": has_bad_links(world, world.names),
            "calm": remedy_for(world, world.names, self.selection.node) is not None,
            "diagram": has_acted and run.can_go_back,
            "repeat": has_acted and run.following is None and run.can_go_back,
        }
        return [action for action, is_so in is_of_use.items() if not is_so]

    def _zoom_label(self) -> str:
        view = self.view.viewpoint
        if view.line:
            return "Go"
        if view.focus == NODE:
            return "Open"
        return "Out" if view.is_full else "Zoom"

    def flush(self) -> None:
        """Send what the panes have painted to the terminal now. Textual's timer for that may wait behind a frame."""
        if self.is_active and not self.app._batch_count:
            panes = self._compositor.visible_widgets
            self._compositor.update_widgets({pane for pane in panes if isinstance(pane, Part)})
            self._compositor_refresh()

    # ------------------------------------------------------------ keys and messages

    def as_meant(self, event: events.Key) -> events.Key:
        """The key in this one's place, unless text is being typed. A capital without a meaning is its small letter."""
        typed = event.character or ""
        focused = self.app.focused
        if event.is_forwarded or not event.is_printable or (focused and focused.check_consume_key("a", "a")):
            return event
        meant = in_latin(typed)
        bound = self.app.active_bindings
        if self.is_active and meant not in bound:
            meant = meant.lower()
        key = event.key if meant == typed else "space" if meant == " " else _character_to_key(meant[0])
        if self.is_active and key not in bound and not meant.isdigit():
            self.controls.voice.warn(why_nothing(typed, self.controls.key_names["help"]))
        elif typed.isupper() and meant.islower():
            self.app.clear_notifications()
            self.notify("Is Caps Lock on? Keys are case-sensitive: P, N, M and F differ from p, n, m and f.")
        return event if meant == typed else events.Key(key, meant[0])

    async def intercepts(self, event: events.Key) -> bool:
        """Whether the screen has taken this key, so that no binding or widget gets it."""
        return False

    async def action_perform(self, action: str) -> None:
        """The binding of every key leads here."""
        if not await self.controls.perform(action):
            raise SkipAction

    action_at_once = action_perform

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """A widget that takes letters, such as a line that is being edited, gets them before `Key.first_binding`."""
        return action != "at_once" or self.focused is None or not self.focused.check_consume_key("a", "a")

    @on(Message)
    def _deliver(self, message: Message) -> None:
        """The messages of the playground's own widgets go the same way as keys."""
        if not type(message).__module__.startswith("textual."):
            deliver(self.controls.chain, message)
