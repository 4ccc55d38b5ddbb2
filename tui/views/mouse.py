"""Clicks and the mouse wheel on the dashboard's parts, which arrive as their messages."""

from __future__ import annotations

from tui.control.controls import Controls
from tui.dashboard.layout import CELL_REPORT, CHARTS, CLIENTS, COSTS, EVENTS, NODE, PANE, STORY
from tui.dashboard.narrative import lines_of
from tui.drawing.canvas import Target
from tui.views.navigation import Navigation
from tui.views.part_keys import PartKeys
from tui.widgets.part import PartClicked, PartScrolled


class Mouse:
    """Turns a click or a turn of the wheel into what the equivalent keys do."""

    def __init__(self, controls: Controls, navigation: Navigation, keys: PartKeys) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._voice = controls.voice
        self._view = controls.viewpoint
        self._navigation = navigation
        self._keys = keys

    def on_part_clicked(self, event: PartClicked) -> None:
        """Select what is under the pointer. A double click also acts like Enter."""
        view = self._view
        selection = self._selection
        service = event.service
        target = event.target
        kind = target.kind if target is not None else ""

        if event.part == CELL_REPORT and kind != "key":
            return
        if event.part in (STORY, PANE) and event.is_double and view.line is not None:
            # The first click has scrolled the story, so another line may be under the pointer.
            self._navigation.action_zoom()
            return

        if kind != "key":  # A click on the hint for a key only presses that key.
            if view.focus != NODE:
                view.focus = EVENTS if event.part == EVENTS else self._navigation.main_part
                view.line = None
            if service or kind == "service":
                selection.pick_tile(service or selection.service)

        # The first click of a double click heals a link, and another link's line may then be under the pointer.
        would_heal_twice = event.is_double and kind == "broken link"
        if target is not None and kind == "cell":
            action_time, _, cell_service = target.value.partition(" ")
            selection.pick_cell(int(action_time), cell_service)
            view.clicked_cell = selection.cell
            self._keys.select_cell()
        elif target is not None and kind == "tab":
            self._navigation.show_tab(target.value)
        elif target is not None and kind == "response":
            view.focus = STORY
            view.client_panel.selected = int(target.value)
        elif target is not None and not would_heal_twice:
            self._click_target(target, service, event.x)

        is_zoomable = kind == "node" or (service and not view.zoom)
        if event.is_double and is_zoomable and view.focus != NODE:
            self._navigation.action_zoom()
        self._voice.paint()

    def _click_target(self, target: Target, service: str, x: int) -> None:
        """Act on a click on `target`, in the column `x`. `service` is the service of the clicked tile, if any.

        A target is a clickable area that a part has registered while drawing. Its `value` is a string whose meaning
        depends on its `kind`: a name, a number, a link's two ends, or a sentence preceded by its time.
        """
        controls = self._controls
        view = self._view
        value = target.value
        match target.kind:
            case "node" | "clients":
                self._selection.select(value)
            case "service":
                self._selection.select_service(value)
            case "item":
                is_selected = self._selection.chosen.get(service) == value
                self._keys.choose_item(service, "" if is_selected else value)
            case "link":
                controls.faults.open_link(*value.split())
            case "broken link":
                controls.playback.act(f"heal {value}")
            case "message":
                self._navigation.inspector.open_message(int(value))
            case "key":
                self._press_hinted_key(value)
            case "row":
                view.inspector.select(int(value))
                self._navigation.inspector.open_row()
            case "event":
                self._navigation.events.select(int(value))
            case "line":
                lines = lines_of(controls.run, view.watched)
                view.focus = STORY
                view.line = next((line for line in lines if f"{line.at} {line.text}" == value), None)
            case "instant":  # The timeline, whose value is the time that its full width represents.
                time_span = int(value)
                at = min(controls.run.end, time_span * (x - target.x) // target.width)
                self._voice.attempt(lambda: controls.travel.go_to_moment(at))

    def _press_hinted_key(self, key_name: str) -> None:
        """Press the key that a clicked hint names."""
        if key_name == "enter" and self._keys.press(key_name):
            return
        # Of two actions with the same key, the first is the dashboard's, and the second a lesson's.
        action_by_key = {key.shown: key.action for key in reversed(self._controls.keys)}
        action = action_by_key.get(key_name) or action_by_key.get(key_name.lower())
        if action:
            self._controls.press(action)
        elif key_name.endswith("PgDn"):
            self._keys.press("pagedown")
        elif key_name == "PgUp":
            self._keys.press("pageup")

    def on_part_scrolled(self, event: PartScrolled) -> None:
        """Scroll the part under the mouse wheel: a log, the pane's open tab, the inspector, the charts or a text."""
        view = self._view
        content = view.telling if event.part == PANE else event.part
        is_down = event.rows > 0
        if content == EVENTS:
            self._navigation.events.scroll_back(-event.rows)
        elif content == NODE:
            view.inspector.select(view.inspector.cursor + event.rows)
        elif content == COSTS and view.focus == COSTS:  # The table then scrolls with its selection.
            self._keys.select_cell(down=1 if is_down else -1)
        elif content == COSTS:
            view.actions_back = max(0, view.actions_back + (-1 if is_down else 1))
        elif content == CLIENTS:
            view.focus = STORY
            view.line = None
            self._keys.press("down" if is_down else "up")
        elif content == CELL_REPORT:
            view.scrolled += event.rows
        elif content == STORY and view.staging is None:
            self._scroll_story(steps_back=-1 if is_down else 1)
        elif event.part == PANE:
            view.rows_read += event.rows
        elif content == CHARTS:
            view.focus = event.part
            view.line = None
            view.scrolled += event.rows
        self._voice.paint()

    def _scroll_story(self, steps_back: int) -> None:
        """Scroll the story by moving its selection. It has the focus until it is scrolled past its latest sentence."""
        view = self._view
        if view.line is None:
            if steps_back > 0:
                self._navigation.focus(STORY)
                view.line = next(lines_of(self._controls.run, view.watched), None)  # Also beside the client panel.
        elif steps_back < 0 and view.line == next(lines_of(self._controls.run, view.watched), None):
            self._navigation.focus(self._navigation.main_part)
        else:
            self._keys.move_story_selection(steps_back)
