"""Gives every test of the screen its own home folder, so that no settings or history of a person affect it.

Tests with Textual's pilot are asyncio coroutines. They are run here, because a plugin would also run the Trio tests.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from inspect import iscoroutinefunction
from pathlib import Path

import pytest
from textual.css.stylesheet import Stylesheet

from tui.control.background import Background
from tui.dialogs.waiting import Waiting
from tui.screens.lesson_keys import LessonControl


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for variable in ("XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_DATA_HOME"):
        monkeypatch.setenv(variable, str(tmp_path / variable.lower()))
    for variable in ("NO_COLOR", "PLAYGROUND_SPEED", "PLAYGROUND_GLYPHS"):
        monkeypatch.delenv(variable, raising=False)


@pytest.fixture(autouse=True)
def _nothing_depends_on_real_time(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the monkey, which expects no answer, gets the screen as people do."""
    if request.path.name != "test_monkey.py":
        monkeypatch.setattr(Waiting, "after", 600.0)
        monkeypatch.setattr(Background, "patience", 600.0)
        monkeypatch.setattr(LessonControl, "reaction_time", 0.0)


@pytest.fixture(autouse=True, scope="session")
def _styles_are_parsed_once() -> Iterator[None]:
    """Textual keeps parsed rules for one stylesheet only, and each app makes several from the same few texts."""
    parse, parsed = Stylesheet._parse_rules, {}

    def parse_once(stylesheet: Stylesheet, *source: object, **options: object) -> object:
        key = (source, tuple(options.items()), tuple(stylesheet._variables.items()))
        if key not in parsed:
            parsed[key] = parse(stylesheet, *source, **options)
        return parsed[key]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Stylesheet, "_parse_rules", parse_once)
        yield


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a coroutine of the screen's tests in its own event loop."""
    if not iscoroutinefunction(pyfuncitem.obj) or pyfuncitem.get_closest_marker("trio"):
        return None
    wanted = pyfuncitem._fixtureinfo.argnames
    asyncio.run(pyfuncitem.obj(**{name: pyfuncitem.funcargs[name] for name in wanted}))
    return True
