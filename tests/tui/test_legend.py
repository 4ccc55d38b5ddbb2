"""Help lists the signs that are on the screen, and scrolls by page."""

from __future__ import annotations

import pytest
from helpers.screen.piloting import let_pass, opened, press, shown
from helpers.small_clusters import working

from tui.config import Config
from tui.dialogs.modal import Lines
from tui.drawing.glyphs import UNICODE
from tui.screens.help import legend_of

GLYPHS = {*UNICODE.roles.values(), *UNICODE.kinds.values(), *UNICODE.sorts.values(), *"★☆◉▞▸◌‖░"} - {*"·◈@"}
"""The dot also separates words, and the diamond is the logo."""


def meanings(app):
    return {meaning: sign for sign, _, meaning in legend_of(app.main)}


@pytest.mark.slow
async def test_every_glyph_of_an_enlarged_part_is_explained_and_nothing_else():
    async with opened(spec=working()) as (app, pilot):
        await press(pilot, "x")
        app.main.playback.act("isolate n2")
        await let_pass(app, pilot, 1_200_000)
        for key in "vvvvvoE":
            await press(pilot, key)
            screen, signs = shown(app), meanings(app).values()
            assert GLYPHS.intersection(screen) - set("".join(signs)) == set(), screen
            assert [sign for sign in signs if sign not in screen] == [], screen


@pytest.mark.parametrize("glyphs", ["unicode", "ascii"])
async def test_a_sign_is_in_the_legend_while_it_is_on_the_screen(glyphs):
    async with opened(config=Config(glyphs=glyphs)) as (app, pilot):
        assert "a node that is down" not in meanings(app)
        await press(pilot, "x")
        assert meanings(app)["a node that is down"] == ("x" if glyphs == "ascii" else "✕")
        await press(pilot, "x")
        assert "a node that is down" not in meanings(app)


@pytest.mark.slow
async def test_help_has_the_legend_and_its_pages_leave_out_no_line():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "question_mark", "pagedown")
        assert "Symbols on the screen" in shown(app)
        await press(pilot, *"keys")
        lines = app.screen.query_one(Lines)
        rows = lines.scrollable_content_region.height
        for page in (1, 2):
            await press(pilot, "pagedown")
            assert lines.scroll_y == min(page * rows, lines.max_scroll_y)
        bottom = lines.scroll_y
        await press(pilot, "pageup")
        assert lines.scroll_y == max(0, bottom - rows)
