"""The quick stylesheet gives every widget what Textual's own gives it."""

import pytest
from helpers.screen.piloting import opened, press
from helpers.tiers import cases
from textual.css.stylesheet import Stylesheet

from tui.drawing.stylesheet import FLAGS


def styles(app):
    return [
        (repr(node), node.styles.base.css, [getattr(node, name) for name in FLAGS])
        for node in app.screen.walk_children(with_self=True)
    ]


@pytest.mark.parametrize("size", cases(slow=[pytest.param((80, 24))], long=[pytest.param((200, 60))]))
async def test_textuals_stylesheet_would_change_nothing(size):
    async with opened(size) as (app, pilot):
        for key in ("]", "E", "E", ":", "escape", "T", "B", "escape", "]"):
            await press(pilot, key)
            quick, usual = styles(app), Stylesheet(variables=app.get_css_variables())
            usual.source = app.stylesheet.source
            usual._parse_cache = app.stylesheet._parser._parse_cache
            usual.parse()
            usual.update(app.screen)
            assert styles(app) == quick, key
