"""The screen as a person sees it: console, filter, lessons, and a clean end in every case."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress

import pytest
import trio
from helpers.screen.piloting import opened, shown
from textual.events import Key

from nodes.world import MachineFailed
from playground.io.errors import BUG, BadInput
from playground.model.spec import Spec
from tui.app import PlaygroundApp, pace, play
from tui.config import Config

SECOND = 1_000_000

NAMES = {" ": "space", ":": "colon"}


# ---------------------------------------------------------------- the console


@pytest.mark.slow
async def test_a_mistake_in_the_console_is_shown_in_the_console() -> None:
    async with opened() as (app, pilot):
        await pilot.press("colon", *"kil n3", "enter")
        await pilot.pause()
        assert "Did you mean `kill n3`?" in app.main.console.plain
        assert app.main.run.session.interventions == []
        assert app.main.console.widget.prompt.has_focus


@pytest.mark.slow
async def test_a_result_is_shown_when_it_arrives() -> None:
    async with opened() as (app, pilot):
        await pilot.press("colon", *"get x", "enter")
        assert 'Raft answers "get x": null' not in app.main.console.plain
        app.main.run.run_to(SECOND + 200_000)
        app.main.console.enter("put x 41")
        app.main.run.run_to(SECOND + 500_000)
        app.main.console.enter("get x")
        app.main.run.run_to(2 * SECOND)
        app.main.paint()
        assert 'Raft answers "get x": null' in app.main.console.plain
        assert 'Raft answers "put x 41": ok' in app.main.console.plain
        assert 'Raft answers "get x": 41' in app.main.console.plain


async def test_fast_typing_is_understood() -> None:
    async with opened() as (app, pilot):
        for key in (":", *"heal", "enter", *"kil", "tab", *" n2", "enter", *"ca"):
            app.post_message(Key(NAMES.get(key, key), key if len(key) == 1 else None))
        await pilot.pause(0.1)
        assert [each.text for each in app.main.run.session.interventions] == ["heal", "kill n2"]
        assert app.main.console.widget.prompt.value == "ca"


@pytest.mark.slow
async def test_letters_typed_into_the_console_are_no_keys() -> None:
    async with opened() as (app, pilot):
        await pilot.press("colon", *"xzHCqc:/")
        assert app.main.run.session.interventions == []
        assert app.main.console.widget.prompt.value == "xzHCqc:/"
        await pilot.press("escape")
        assert not app.main.console.widget.prompt.has_focus
        assert not app.main.has_class("typing")


@pytest.mark.slow
async def test_tab_completes_and_goes_round() -> None:
    async with opened() as (app, pilot):
        await pilot.press("colon", *"kil", "tab", "space", "tab")
        first = app.main.console.widget.prompt.value
        assert first == "kill n1"
        await pilot.press("tab")
        assert app.main.console.widget.prompt.value == "kill n2"
        await pilot.press("shift+tab")
        assert app.main.console.widget.prompt.value == first


@pytest.mark.slow
async def test_up_brings_back_what_was_typed_in_an_earlier_run() -> None:
    async with opened() as (_, pilot):
        await pilot.press("colon", *"isolate n2", "enter")
    async with opened() as (app, pilot):
        await pilot.press("colon", "up")
        assert app.main.console.widget.prompt.value == "isolate n2"


# ---------------------------------------------------------------- the filter, and plain terminals


@pytest.mark.slow
async def test_the_filter_narrows_the_events_with_every_letter() -> None:
    async with opened() as (app, pilot):
        await pilot.press("slash", *"wins", "enter")
        await pilot.pause()
        lines = app.main.view.viewpoint.events.shown.lines
        assert [line.text for line in lines] == ["wins the election for term 1 with 3 of 5 votes"]
        await pilot.press("slash", "escape")
        await pilot.pause()
        assert app.main.selection.filter == ""


@pytest.mark.slow
async def test_plain_glyphs_are_plain() -> None:
    async with opened(config=Config(glyphs="ascii")) as (app, pilot):
        for keys in (["colon"], ["escape", "l"], ["escape", "question_mark"]):
            await pilot.press(*keys)
            await pilot.pause()
            assert shown(app).isascii()


@pytest.mark.parametrize(("value", "is_grey"), [("1", True), ("", False)])
async def test_no_color_is_grey_unless_it_is_empty(value, is_grey, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NO_COLOR", value)
    async with opened() as (app, _):
        assert app.no_color == is_grey


# ---------------------------------------------------------------- lessons


async def test_no_lesson_is_a_sentence() -> None:
    async with opened() as (app, pilot):
        await pilot.press("n")
        assert "playground learn" in app.main.status.plain


# ---------------------------------------------------------------- the end


async def _nothing() -> None:
    await trio.lowlevel.checkpoint()


async def test_leaving_gives_the_thread_back() -> None:
    async with opened() as (app, pilot):
        await pilot.press("q")
    assert app.return_code == 0
    assert app.main.run.closed


def test_trio_runs_again_after_the_screen() -> None:
    async def open_and_quit() -> None:
        async with opened() as (_, pilot):
            # The screen's own Trio has the thread, so a second one cannot start yet.
            with pytest.raises(RuntimeError, match="from inside a run"):
                trio.run(_nothing)
            await pilot.press("q")

    asyncio.run(open_and_quit())
    trio.run(_nothing)


def fails(*_: object, **__: object) -> None:
    raise ValueError("planted")


async def ended_by(plant: Callable[[PlaygroundApp], None]) -> PlaygroundApp:
    """The app after a bug that appears once time passes. Textual's pilot raises it at the end."""
    with suppress(ValueError, MachineFailed):
        async with opened() as (app, pilot):
            plant(app)
            await pilot.press("space")
            while app.failure is None:
                await pilot.pause(0.01)
    return app


async def test_a_bug_in_a_machine_ends_the_program() -> None:
    app = await ended_by(lambda app: setattr(app.main.run.session.world.machine("n1", "raft"), "handle", fails))
    assert isinstance(app.failure, MachineFailed)
    assert app.return_code == BUG


@pytest.mark.parametrize("place", ["tui.dashboard.board.draw_tile", "tui.dashboard.board.Board.take"])
async def test_a_bug_in_a_part_or_a_picture_ends_the_program(place: str, monkeypatch: pytest.MonkeyPatch) -> None:
    app = await ended_by(lambda _: monkeypatch.setattr(place, fails))
    assert isinstance(app.failure, ValueError)
    assert app.return_code == BUG


async def test_a_bug_in_what_plays_between_two_frames_ends_the_program() -> None:
    app = await ended_by(lambda app: setattr(app.main.run, "story", Broken()))
    assert isinstance(app.failure, ValueError)
    assert app.return_code == BUG


async def test_a_bug_in_who_looks_on_ends_the_program() -> None:
    app = await ended_by(lambda app: app.main.run.session.world.add_observer(fails))
    assert isinstance(app.failure, ValueError)
    assert app.return_code == BUG


class Broken:
    """A scenario that cannot be played."""

    def due(self) -> int:
        return SECOND + 1

    play = fails

    def can_go_back(self) -> bool:
        return False

    def holds(self) -> bool:
        return False


def test_an_unknown_theme_is_answered_with_the_nearest_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PLAYGROUND_THEME", "playground-ligth")
    with pytest.raises(BadInput, match='did you mean "playground-light"'):
        play()


def test_the_usual_pace_lets_a_person_see_a_message() -> None:
    assert pace(Spec(), Config()).speed == 0.003
    assert pace(Spec(), Config(speed=2.0)).speed == 2.0
