"""Gives every test of the screen its own home folder, so that no settings or history of a person affect it.

Tests with Textual's pilot are asyncio coroutines. They are run here, because a plugin would also run the Trio tests.
"""

from __future__ import annotations

import asyncio
from inspect import iscoroutinefunction
from pathlib import Path

import pytest
from helpers.screen.idle import draw_later, until_idle, until_messages_are_handled
from textual.pilot import Pilot
from textual.screen import Screen

from tui.control.background import Background
from tui.dialogs.waiting import Waiting
from tui.drawing.stylesheet import QuickStylesheet
from tui.screens.lesson_keys import LessonControl
from tui.screens.lesson_typing import CommandTyping
from tui.screens.saving import Saving


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)  # The key S writes a script there.
    for variable in ("XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_DATA_HOME"):
        monkeypatch.setenv(variable, str(tmp_path / variable.lower()))
    for variable in ("NO_COLOR", "COLORFGBG", "PLAYGROUND_SPEED", "PLAYGROUND_GLYPHS"):
        monkeypatch.delenv(variable, raising=False)


@pytest.fixture(autouse=True)
def _nothing_depends_on_real_time(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the monkey, which expects no answer, gets the screen as people do."""
    if request.path.name != "test_monkey.py":
        monkeypatch.setattr(Waiting, "after", 600.0)
        monkeypatch.setattr(Saving, "max_trial_wait", 600.0)
        monkeypatch.setattr(Background, "max_blocking_time", 600.0)
        monkeypatch.setattr(LessonControl, "reaction_time", 0.0)
        monkeypatch.setattr(CommandTyping, "max_blocking_time", 0.0)
        monkeypatch.setattr("textual.constants.TEXTUAL_ANIMATIONS", "none")
        monkeypatch.setattr("textual.app.wait_for_idle", until_idle)
        monkeypatch.setattr("textual.pilot.wait_for_idle", until_idle)
        monkeypatch.setattr(Pilot, "_wait_for_screen", until_messages_are_handled)
        monkeypatch.setattr(Screen, "_compositor_refresh", draw_later)


@pytest.fixture(autouse=True)
def _small_apps_have_the_same_stylesheet(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("textual.app.Stylesheet", QuickStylesheet)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a coroutine of the screen's tests in its own event loop."""
    if not iscoroutinefunction(pyfuncitem.obj) or pyfuncitem.get_closest_marker("trio"):
        return None
    wanted = pyfuncitem._fixtureinfo.argnames
    asyncio.run(pyfuncitem.obj(**{name: pyfuncitem.funcargs[name] for name in wanted}))
    return True
