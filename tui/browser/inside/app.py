"""The app in a page: the terminal's, with the page's driver, clipboard, address and buttons."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, cast
from urllib.parse import urlencode

import msgspec
from textual.driver import Driver

from playground.io import BadInput, download, tell_page
from playground.scripts.files import Scenario
from tui.app import PlaygroundApp
from tui.browser.inside.driver import PageDriver
from tui.screens.restarting import Replaced
from tui.screens.tools import Loaded

if TYPE_CHECKING:
    from playground.teaching.lessons import LessonSession

LOOK = 0.25
"""Real seconds between two checks whether another lesson is open, and whether there are unsaved notes."""


class PageApp(PlaygroundApp):
    """It keeps the page's address on what is shown, so that a reload comes back to it."""

    _lesson = ""
    _has_unsaved_notes: bool | None = None

    def get_driver_class(self) -> type[Driver]:
        return PageDriver

    @property
    def driver(self) -> PageDriver | None:
        """None until the app has started."""
        return cast(PageDriver | None, self._driver)

    @property
    def sitting(self) -> LessonSession | None:
        """The lesson that is open."""
        control = getattr(self.main, "lesson", None)
        return control.sitting if control else None

    def on_mount(self) -> None:
        """Textual also calls the handlers of the base class."""
        self.set_interval(LOOK, self._follow_lesson)
        self.set_interval(LOOK, self._report_unsaved_notes)
        # The first refresh only gives the widgets their sizes.
        self.main.call_after_refresh(self.main.call_after_refresh, tell_page, "shown")

    def _report_unsaved_notes(self) -> None:
        unsaved = bool(self.main.run.branches.unsaved_notes)
        if unsaved != self._has_unsaved_notes:
            self._has_unsaved_notes = unsaved
            tell_page("notes", unsaved=unsaved)

    def _follow_lesson(self) -> None:
        sitting = self.sitting
        fields = {}
        if sitting is not None:
            fields["lesson"] = sitting.name
            if sitting.course.language != "en":
                fields["lang"] = sitting.course.language
        lesson = (sitting and sitting.fragment) or urlencode(fields)
        if lesson != self._lesson:
            self._lesson = lesson
            tell_page("address", fragment=lesson)

    async def on_loaded(self, event: Loaded) -> None:
        """Only a scenario from the library has a name that a link can give."""
        name = event.run.name if event.plays and isinstance(event.run, Scenario) else ""
        self._lesson = ""
        tell_page("address", fragment=urlencode({"scenario": name}) if name else "")

    async def on_replaced(self, event: Replaced) -> None:
        """No address names changed settings, or a run that was left. A shared link has both."""
        self._lesson = ""
        tell_page("address", fragment="")

    def copy_to_clipboard(self, text: str) -> None:
        tell_page("copy", text=text)

    def action_suspend_process(self) -> None:
        self.notify("Suspending is not available in a browser.")

    def attempt(self, action: Callable[[], str]) -> None:
        """Do what the page asks for, in the screen's turn, and show what that says or why it cannot be done."""
        voice = self.main.controls.voice
        self.main.call_later(voice.attempt, lambda: voice.say(action()))

    def share(self) -> str:
        """Copy a link to the lesson, or to the run up to this moment."""
        if self.sitting is None:
            return self.main.controls.travel.verbs["share"]("")
        tell_page("share")
        return f"The link opens this {'walkthrough' if self.sitting.fragment else 'lesson'}."

    def download_record(self) -> str:
        """The attempt at the lesson, for `playground grade`."""
        if (sitting := self.sitting) is None or not sitting.attempt.moves:
            raise BadInput("you have done nothing in this lesson yet, so there is no record")
        if sitting.has_skipped:
            raise BadInput("this link skipped the earlier scenes, so there is no record; reload the page to start")
        sitting.save()
        return download(f"{sitting.name}-record.json", msgspec.json.encode(sitting.attempt).decode())
