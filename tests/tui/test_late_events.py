"""Events that are handled after the window or its widgets have changed again."""

from __future__ import annotations

import asyncio

import pytest
from helpers.screen.piloting import main_screen, opened, press
from textual import events
from textual.geometry import Offset, Size
from textual.message import Message
from textual.selection import Selection
from textual.widgets import Static

from playground.model.spec import Spec
from tui.app import PlaygroundApp
from tui.config import Config
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run


def paused() -> PlaygroundApp:
    return PlaygroundApp(main_screen(new_cluster_run(Spec(), 1, Pace(1.0), paused=True), Config()))


@pytest.mark.parametrize("keys", [(), ("p",)], ids=["the main screen", "a menu"])
async def test_two_sizes_in_the_queue_do_not_chase_each_other(keys: tuple[str, ...]) -> None:
    app, sizes = paused(), []

    def count(message: Message) -> None:
        if isinstance(message, events.Resize) and message.size == Size(81, 25):
            sizes.append(message)
            if len(sizes) > 5:
                message.prevent_default().stop()  # A failure, and not a test that never ends.

    async with app.run_test(size=(120, 36), message_hook=count) as pilot:
        await pilot.press(*keys)
        for size in (Size(81, 25), app.size):
            app.screen.post_message(events.Resize(size, size))
            app.screen.call_later(lambda: None)  # Textual merges sizes that follow each other directly.
        await pilot.pause()
        await pilot.pause()
        assert (len(sizes), app.screen.size) == (1, (120, 36))


async def test_a_click_on_text_that_has_just_been_removed_selects_nothing() -> None:
    app, text = paused(), Static("a page of a lesson")
    async with app.run_test(size=(120, 36)) as pilot:
        await app.main.mount(text, before=0)
        await pilot.pause()
        x, y = text.region.offset
        text._detach()  # As between its removal and the next layout.
        try:
            app.main._forward_event(events.MouseDown(None, x, y, 0, 0, 1, False, False, False, screen_x=x, screen_y=y))
        finally:
            text._attach(app.main)
        assert app.main.get_selected_text() is None


async def test_a_selection_in_text_that_has_become_shorter_is_empty() -> None:
    app, text = paused(), Static("one\ntwo")
    async with app.run_test(size=(120, 36)):
        await app.main.mount(text, before=0)
        app.main.selections = {text: Selection(Offset(0, 1), None)}
        assert app.main.get_selected_text() == "two"
        text.update("one")
        assert app.main.get_selected_text() is None


async def test_a_resize_arrives_although_its_timer_never_fires() -> None:
    async with opened() as (app, pilot), asyncio.timeout(300):
        app._resize_timer = app.set_timer(1, pause=True)
        await pilot.resize_terminal(80, 24)
        while app.main.outer_size != (80, 24):
            await pilot.pause(0.02)


async def test_a_key_that_opens_something_does_not_overtake_the_keys_before_it() -> None:
    async with opened() as (app, pilot):
        for key in ("tab", "down", "l"):
            app.post_message(events.Key(key, None))
        await pilot.pause()
        assert app.screen._title == "cut a link from n3"


async def test_the_console_keeps_the_focus_that_the_key_before_it_has_moved() -> None:
    async with opened() as (app, pilot):
        for key in ("right_square_bracket", "c", "k"):
            app.post_message(events.Key(key, key[0]))
        await press(pilot, "i")
        assert (app.main.console.widget.prompt.value, app.main.console.widget.prompt._suggestion.strip()) == (
            "ki",
            "kill",
        )


async def test_of_a_copied_pane_only_the_first_line_is_pasted() -> None:
    async with opened() as (app, pilot):
        await press(pilot, "y", "slash", "ctrl+v")
        assert app.focused.value == app.clipboard.splitlines()[0]
