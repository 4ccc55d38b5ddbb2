"""After drawn actions, the tiles stay still, there is one prompt, and no cell hides its worst."""

import random
from itertools import product

import pytest
from helpers.screen.layout_rules import Inspector
from helpers.screen.piloting import let_pass, looking_ahead, press, tour_text
from helpers.tiers import cases

from algorithms.units import SECOND
from tui.dashboard import board, cost_table, tile
from tui.dashboard.header import draw_header
from tui.dashboard.layout import HEADER

SMALL, MEDIUM, LARGE = SIZES = (80, 24), (120, 36), (200, 60)
ACTIONS = ("{node} x", "{node} z", "{node} N", "{node} l {other} c", "p s", "H", "C", "n", "m", "u", "U", "i", "g")
LOOKS = ("0", "pageup", "right_square_bracket", "colon")
"""Keys that change only what the pane shows, or open the console."""


async def play_first_step_of_tour(monkeypatch):
    app = looking_ahead()
    inspector = Inspector(app, monkeypatch)
    async with app.run_test(size=SMALL) as pilot:
        await press(pilot, "space")
        for key in ("x", "space"):
            await press(pilot, key)
            inspector.look()
            while "Keep watching." in tour_text(app):
                await let_pass(app, pilot, SECOND // 4)
                inspector.look()
            await inspector.look_at_the_table(pilot)
    return inspector


async def play_drawn(size, seed, monkeypatch):
    chance = random.Random(f"layout {seed}")
    app = looking_ahead()
    inspector = Inspector(app, monkeypatch)
    async with app.run_test(size=size) as pilot:
        await press(pilot, "t")
        for _ in range(5):
            node, other = chance.sample("12345", 2)
            await press(pilot, *chance.choice(ACTIONS).format(node=node, other=other).split())
            while not app.main.is_active:  # A menu has no such choice now.
                await press(pilot, "escape")
            for wait in (SECOND // 10, chance.randrange(SECOND // 2, 2 * SECOND)):
                await let_pass(app, pilot, wait)
                inspector.look()
            await press(pilot, key := chance.choice(LOOKS))
            inspector.look()
            if key != "0":
                await press(pilot, "escape")

        await press(pilot, "pageup")
        for _ in range(app.main.view.viewpoint.actions):
            inspector.look()
            await press(pilot, "up")
    return inspector


@pytest.mark.parametrize(
    ("size", "seed"), cases(slow=[(SMALL, 1), (MEDIUM, 2), (LARGE, 3)], long=product(SIZES, range(4, 14)))
)
async def test_drawn_actions_keep_the_rules_of_the_layout(size, seed, monkeypatch):
    inspector = await play_drawn(size, seed, monkeypatch)
    assert not inspector.broken, "\n".join(inspector.broken.values())
    assert inspector.cells_seen


def plant_a_caption_that_wraps(monkeypatch):
    draw_line = tile.draw_line

    def wrapping(canvas, picture, service):
        return draw_line(canvas, picture, service) + int(picture.outcome(service).is_unwell)

    monkeypatch.setattr(tile, "draw_line", wrapping)


def plant_a_prompt_in_the_header(monkeypatch):
    def with_remedy(canvas, picture):
        draw_header(canvas, picture)
        canvas.text(24, 0, "press C: end all faults", canvas.colors.gold, bold=True)

    monkeypatch.setitem(board.PAINTERS, HEADER, with_remedy)


def plant_cells_that_start_with_their_mildest_fact(monkeypatch):
    draw_facts = cost_table._draw_facts
    monkeypatch.setattr(cost_table, "_draw_facts", lambda cell, facts: draw_facts(cell, facts[::-1]))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("plant", "rule"),
    [
        (plant_a_caption_that_wraps, "size"),
        (plant_a_prompt_in_the_header, "prompts"),
        (plant_cells_that_start_with_their_mildest_fact, "cells"),
    ],
)
async def test_each_planted_bug_breaks_its_rule(plant, rule, monkeypatch):
    plant(monkeypatch)
    inspector = await play_first_step_of_tour(monkeypatch)
    assert list(inspector.broken) == [rule]
