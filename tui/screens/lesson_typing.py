"""Serves a reader who types commands where a lesson expects keys.

A command without the colon opens the console, since its letters would fire dashboard keys. The command of a key that
the slide waits for counts as that key.
"""

from __future__ import annotations

from contextlib import suppress

from textual import events
from textual.actions import SkipAction
from textual.timer import Timer

from playground.cluster import in_view
from tui.screens.lesson_keys import LessonControl
from tui.screens.main import MainScreen

AT_ONCE = ("grow", "branches", "leave")
"""The actions whose keys never wait for a second letter."""


class CommandTyping:
    """Sees each key before the bindings do. A letter that can begin a command waits a moment for the next one."""

    max_blocking_time = 0.5
    """Real seconds for which it waits."""

    def __init__(self, screen: MainScreen, lesson: LessonControl) -> None:
        self._lesson = lesson
        self._screen = screen
        self._actions = {name: key.action for key in screen.controls.keys for name in key.keys.split(",")}
        self._letter = ""
        """The last key, if it can begin a command."""
        self._timer: Timer | None = None
        screen.console.readers.insert(0, self._read_wanted_command)

    def _read_wanted_command(self, text: str) -> str | None:
        lesson = self._lesson
        meant = in_view(lesson.run.session, text, self._screen.controls.selection.service)
        if not (lesson.wanted_action and lesson.player.asks_for(meant)):
            return None
        self._screen.console.close_if_open()
        lesson.takes(lesson.wanted_action)
        return lesson.words("is-the-step")

    async def takes(self, event: events.Key) -> bool:
        """Whether the key is, or may be, the beginning of a command."""
        screen = self._screen
        lesson = self._lesson
        earlier = self._letter
        self._letter = ""
        letter = event.key if len(event.key) == 1 and event.key.islower() else ""
        if earlier and letter and self._begins_command(earlier + letter):
            self._stop_waiting()
            screen.console.action_console(earlier + letter)
            return True
        await self._press(earlier)
        action = self._actions.get(letter)
        if not (letter and self._begins_command(letter)):
            return False
        if action in (*AT_ONCE, lesson.wanted_action):
            return False
        self._letter = letter
        if self.max_blocking_time:
            self._timer = screen.app.set_timer(self.max_blocking_time, lambda: self._press(letter))
        return self._timer is not None

    def _begins_command(self, letters: str) -> bool:
        screen = self._screen
        is_in_a_line = screen.focused is not None and screen.focused.check_consume_key("a", "a")
        if is_in_a_line or not screen.is_active:
            return False
        return "wait".startswith(letters) or any(
            completion.startswith(letters) for completion in screen.console.offer(letters)
        )

    def _stop_waiting(self) -> None:
        if self._timer is not None:
            self._timer.stop()
        self._timer = None

    async def _press(self, letter: str) -> None:
        """The letter that has waited was meant as a key."""
        if self._timer is None:
            return
        self._stop_waiting()
        if letter in self._actions and self._screen.is_active:
            with suppress(SkipAction):
                await self._screen.action_perform(self._actions[letter])
            await self._screen.controls.mounts.settled()
