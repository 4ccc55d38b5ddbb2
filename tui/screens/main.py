"""The main screen: its layout, its tools and its status line.

Every key of `tui.input.keys` has its action here or in a base class.
"""

from __future__ import annotations

from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import Horizontal, Vertical
from textual.widget import Widget
from textual.widgets import Input

from playground.errors import BadInput
from playground.outside.folders import state_folder
from playground.outside.saved_files import keep_picture, keep_recording
from tui.config import Config
from tui.drawing.glyphs import SETS
from tui.frame.frame import Frame
from tui.input.completion import completions, instrument_completions, travel_completions
from tui.input.history import TypedLines
from tui.input.key_commands import DEEDS
from tui.input.keys import KEYS
from tui.live.coach import Coach
from tui.live.live import LiveRun
from tui.live.runs import go_to_request, go_to_work
from tui.screens.help import Help
from tui.screens.inquiry import InquiryScreen
from tui.screens.palette import Palette
from tui.screens.panes import NARROW, WIDE
from tui.systems.registry import pane_of
from tui.widgets.brief import BriefPane
from tui.widgets.cells import CellWidget
from tui.widgets.cluster_map import MapPane
from tui.widgets.console import Console
from tui.widgets.event_log import EventsPane
from tui.widgets.inspector import InspectPane
from tui.widgets.keybar import CoachLine, KeyBar, StatusLine
from tui.widgets.overview_pane import OverviewPane
from tui.widgets.timeline import TimePane
from tui.widgets.top_bar import TopPane
from tui.widgets.typing_line import FilterLine


class Row(Horizontal):
    """Its panes cover it, so Textual need not draw it in every frame."""

    BLANK = True


class Column(Vertical):
    """As `Row`, from top to bottom."""

    BLANK = True


class MainScreen(InquiryScreen):
    """`heading` says what is shown. The widget `beside`, if given, shares the room of the panes."""

    CSS_PATH = "main.tcss"
    BLANK = True
    AUTO_FOCUS = "#map"
    BINDINGS: ClassVar[list[BindingType]] = [
        *(key.first_binding() for key in KEYS if key.opens),
        *(key.binding() for key in KEYS),
    ]

    def __init__(self, run: LiveRun, config: Config, heading: str = "", beside: Widget | None = None) -> None:
        super().__init__(run, config, heading)
        self.beside = beside
        self.coach: Coach | None = None
        self.update_classes(self.arrangement(), update=False)  # Once mounted, every widget would be styled again.

    def start_when_ready(self, coached: bool) -> None:
        """Skip the start of a new cluster and select its leader. Call this before the screen is shown."""
        go_to_work(self.run)
        go_to_request(self.run, self.service)
        self.select_leader()
        if coached and self.run.log.services[self.service].leader:
            self.coach = Coach(self.run, self.service, self.key_names)
            self.add_class("coached")

    # ------------------------------------------------------------ what is on it

    def compose(self) -> ComposeResult:
        glyphs = SETS[self.config.glyphs]
        yield TopPane(glyphs, id="top")
        with Row(id="body"):
            if self.beside is not None:
                yield self.beside
            with Column(id="left"):
                yield MapPane(glyphs, id="map")
                if len(self.run.session.spec.services) > 1:
                    yield OverviewPane(glyphs, id="overview")
            with Column(id="side"):
                for system in self.systems:
                    yield pane_of(system).widget(glyphs, id=system)
                if self.beside is not None:  # It needs the whole height, so the events cannot have the whole width.
                    yield EventsPane(glyphs, id="events")
                yield InspectPane(glyphs, id="inspect")
        yield BriefPane(glyphs, id="brief")
        with Column(id="below"):
            if self.beside is None:
                yield EventsPane(glyphs, id="events")
            yield Console(TypedLines(state_folder() / "console-history"), self._offer, id="console")
        yield TimePane(glyphs, id="time")
        yield FilterLine(id="filter")
        yield StatusLine(id="status")
        yield CoachLine(id="coach")
        yield KeyBar(self.keys, id="keys")

    def _offer(self, text: str) -> list[str]:
        session = self.run.session
        own = travel_completions(text, self.run.branches) + instrument_completions(text, session.spec, session.world)
        return completions(text, session.spec, session.world) + own

    @property
    def console(self) -> Console:
        """The console."""
        return self.query_one(Console)

    @property
    def status(self) -> StatusLine:
        """The status line."""
        return self.query_one(StatusLine)

    def on_mount(self) -> None:
        """Show the first frame. The base class starts time, in its own `on_mount`."""
        self.look_at(self.service)
        self.go_to("map")
        self.paint()

    def on_resize(self, event: events.Resize) -> None:
        """Choose one of three layouts; TCSS does the rest."""
        narrow = event.size.width < NARROW[0] or event.size.height < NARROW[1]
        self.update_classes({"narrow": narrow, "wide": event.size.width >= WIDE[0] and event.size.height >= WIDE[1]})
        self.call_after_refresh(self.paint)

    # ------------------------------------------------------------ showing

    def show_panes(self, frame: Frame) -> None:
        for pane in self.walk_children(CellWidget):
            if not isinstance(pane, MapPane):
                pane.show(frame)
        branch = f"branch {self.run.branches.current.name}; " if len(self.run.branches.all) > 1 else ""
        self.status.show_pace(branch + self.pace_in_words(), "$text-warning" if self.run.behind else "$text-muted")
        self.query_one(KeyBar).show(self.labels())
        if self.coach is not None:
            advice = self.coach.advice(self.selected)
            self.query_one(CoachLine).show(advice)
            if not advice or (self.coach.is_at_last_step and self.pane == "overview"):
                self._dismiss_coach()

    def flush(self) -> None:
        """Send what the panes have painted to the terminal now. Textual's timer for that may wait behind a frame."""
        if self.is_active and not self.app._batch_count:
            panes = self._compositor.visible_widgets
            self._compositor.update_widgets({each for each in panes if isinstance(each, CellWidget)})
            self._compositor_refresh()

    def _dismiss_coach(self) -> None:
        self.coach = None
        self.remove_class("coached")

    def action_out(self) -> None:
        """With nothing else to leave, dismiss the coach."""
        if self.pane == "map" and not self.has_class("full"):
            self._dismiss_coach()
        super().action_out()

    def pace_in_words(self) -> str:
        """How fast time passes, or why it does not."""
        run = self.run
        if run.paused:
            return f"paused: {self.key_names['pause']} continues, {self.key_names['step']} steps"
        if run.seeking:
            return "hurries to the next breakpoint"
        if run.rushing_to is not None:
            return f"hurries to {run.rushing_to / 1e6:.3f} s"
        if run.behind:
            return f"{run.pace.words()} (too much to do: {run.real_speed:.3g}x)"
        hurries = run.pace.waiting_speed() > run.pace.speed
        return run.pace.words() + (", faster while no message is under way" if hurries else "")

    def labels(self) -> dict[str, str]:
        """Current names for some keys. An empty name hides the key."""
        node = self.run.session.world.node(self.selected)
        several = len(self.run.session.spec.services) > 1
        named = {
            "pause": "Go on" if self.run.standing else "Pause",
            "kill": "Kill" if node.up else "Restart",
            "everything": "One" if self.everything else "All",
            "freeze": "Resume" if node.paused else "Freeze",
        }
        alone = () if several else ("service", "overview", "everything")
        hidden = [*(deed for deed in DEEDS if not self.able(deed)), *alone]
        return named | dict.fromkeys(hidden, "")

    def say(self, text: str, style: str = "$text") -> None:
        """Show the text in the status line."""
        self.status.say(text, style)

    def tell(self, text: str, good: bool) -> None:
        """Report the end of a request in the console and in the status line, since the console may be closed."""
        self.console.tell(text, good)
        self.say(text, "$text-success" if good else "$text-warning")

    # ------------------------------------------------------------ tools

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """While a line is being edited, it gets the keys first."""
        return action != "at_once" or not isinstance(self.focused, Input)

    async def action_at_once(self, action: str) -> None:
        """See `Key.first_binding`."""
        await self.run_action(action)

    def action_console(self, text: str = "") -> None:
        """Open the console, with `text` already typed."""
        self.add_class("typing")
        self.console.begin(text)

    def on_console_said(self, event: Console.Said) -> None:
        """Carry out the typed command, and show the answer or the mistake in the console."""
        self.attempt(lambda: self._do_typed(event.text))

    def _do_typed(self, text: str) -> None:
        try:
            answer = self.operate(text) or self.travel(text)
            self.console.reply(answer or f"{self.run.now / 1e6:.3f} s  {self.run.do(text).text}")
        except BadInput as mistake:
            self.console.complain(str(mistake))

    def on_console_left(self) -> None:
        """Close the console."""
        self.remove_class("typing")
        self.go_to("map")

    def action_help(self) -> None:
        """Open help for the focused pane."""
        self.app.push_screen(Help(self))

    def action_screenshot(self) -> None:
        """Save a picture of the screen as SVG."""
        self.attempt(self._screenshot)

    def _screenshot(self) -> None:
        path = keep_picture(self.app.export_screenshot(title="cluster playground"), self.run.session.recording())
        self.say(f"picture saved: {path}", "$text-success")

    def action_save(self) -> None:
        """Save the recording."""
        self.attempt(lambda: self.say(f"saved: {keep_recording(self.run.session.recording())}", "$text-success"))

    def action_leave(self) -> None:
        """Leave the program."""
        self.app.exit(0)

    def action_palette(self) -> None:
        """Open the palette."""
        self.app.push_screen(Palette(self))

    # ------------------------------------------------------------ keys of lessons, where there is none

    def farewell(self) -> str:
        """What to print once the screen has closed."""
        return ""

    def action_tutor(self) -> None:
        self.say("no lesson is open: `playground learn` lists them", "$text-warning")

    def action_lesson_hint(self) -> None:
        self.action_tutor()

    def action_lesson_solution(self) -> None:
        self.action_tutor()
