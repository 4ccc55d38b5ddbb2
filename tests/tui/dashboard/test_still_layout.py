"""In the tour and after drawn actions, the tiles stay still, there is one prompt, and no cell hides its worst."""

import random
import re
from itertools import product

import pytest
from helpers.screen.costs import cells_in
from helpers.screen.piloting import let_pass, newcomer, press, shown, tour_text, without_frames
from helpers.tiers import cases

from algorithms.units import SECOND
from tui.dashboard import board, cost_table, layout, prompt, tile
from tui.dashboard.header import draw_header
from tui.dashboard.last_action import ARROW
from tui.dashboard.layout import COSTS, HEADER, LAST_ACTION, PANE, PROMPT

SMALL, MEDIUM, LARGE = SIZES = (80, 24), (120, 36), (200, 60)
TOUR = "x space x n p enter H m space p enter i i g H g space u U"
ACTIONS = ("{node} x", "{node} z", "{node} N", "{node} l {other} c", "p s", "H", "C", "n", "m", "u", "U", "i", "g")
LOOKS = ("0", "pageup", "right_square_bracket", "colon")
"""Keys that change only what the pane shows, or open the console."""

REQUEST_FOR_A_KEY = re.compile(r"(?:^|\s)(?:[Pp]ress \S+|(?:[A-Za-z]|[Ss]pace|[Ee]nter|[Ee]sc): [a-z])")
PROMPT_MARKS = ("leave the tour", prompt.SUGGESTION, "to start")


class Inspector:
    """Looks at the screen after each step, and collects the rules that it breaks."""

    def __init__(self, app, monkeypatch):
        self.app = app
        self.broken = {}
        self.cells_seen = 0
        self._sizes = {}
        draw_service = tile._draw_service

        def measured(canvas, picture, scene):
            self._expect_same((scene.spec.name, "picture"), (canvas.width, canvas.height))
            draw_service(canvas, picture, scene)

        monkeypatch.setattr(tile, "_draw_service", measured)

    def _expect_same(self, what, size):
        first = self._sizes.setdefault(what, size)
        if size != first:
            self.broken.setdefault("size", f"{what}: {first}, then {size}")

    def look(self):
        main = self.app.main
        for place, service in enumerate(main.view.viewpoint.tiles):
            self._expect_same((service, "tile"), main.view.parts[layout.tile_id(place)].region)
        picture = main.view.camera.current()
        raft = main.view.parts[layout.tile_id(main.view.viewpoint.tiles.index("raft"))]
        cards = {}
        for target in raft.marks.targets:
            if target.kind == "node" and target.value in picture.servers and target.y:  # The border has gauges.
                cards.setdefault(target.value, (target.x, target.y))
        self._expect_same(("Raft's cards", picture.topology.sides), cards)
        if main.is_active:
            self._count_prompts()
            self._read_cells()
            self._read_last_action()

    def _count_prompts(self):
        """A prompt is a highlighted request to press a key. The response to the latest key is none."""
        view = self.app.main.view
        gold = view.parts[PROMPT].look.palette.gold
        prompts = [mark for mark in PROMPT_MARKS if mark in " ".join(view.parts[PROMPT].plain.split())]
        for y, row in enumerate(self.app.screen._compositor.render_strips()):
            highlighted = [text for text, style, _ in row if style and style.bold and style.color.name == gold]
            asking = [text for text in highlighted if REQUEST_FOR_A_KEY.search(text)]
            if y not in view.parts[PROMPT].region.line_range:
                prompts += [text for text in asking if text.strip() not in view.viewpoint.message]
        if len(prompts) > 1:
            self.broken.setdefault("prompts", f"{prompts}\n{shown(self.app)}")

    def _read_cells(self):
        view = self.app.main.view
        pane = view.parts[PANE]
        if view.viewpoint.telling != COSTS or PANE not in view.arrangement.placed:
            return
        rows = {row.time.start: row for row in view.camera.current().costs()}
        for (at, service), text in cells_in(pane.plain.splitlines(), pane.marks.targets).items():
            self.cells_seen += 1
            facts = rows[at].cells[service]
            worst = [fact for fact in facts if fact.weight == max(other.weight for other in facts)]
            if not any(wording in text for fact in worst for wording in (*fact.wordings, *fact.terse)):
                self.broken.setdefault("cells", f"{text!r} lacks {worst[0].wordings}\n{shown(self.app)}")

    def _read_last_action(self):
        view = self.app.main.view
        commands = self.app.main.run.session.interventions
        if not commands or LAST_ACTION not in view.arrangement.placed:
            return
        line = view.parts[LAST_ACTION].plain
        names = ("write", "put", "read", *view.camera.current().costs()[-1].names) if view.viewpoint.actions else ("",)
        has_room_for_all = self.app.size.width >= MEDIUM[0] or "\n" in line
        systems = ("ring: ", "Raft: ", "broker: ") if has_room_for_all else (": ",)
        if view.viewpoint.actions and ": " not in line.partition(ARROW)[2]:
            row = view.camera.current().costs()[-1]
            verdicts = {facts[0].wordings[0] for facts in row.cells.values()}
            if len(verdicts) == 1 and not any(row.reactions.values()):  # No system is touched, which is one verdict.
                systems = verdicts
        if not (any(name in line for name in names) and all(system in line for system in systems)):
            self.broken.setdefault("last action", shown(self.app))


async def play_tour(size, monkeypatch, keys=TOUR):
    app = without_frames(newcomer())
    inspector = Inspector(app, monkeypatch)
    async with app.run_test(size=size) as pilot:
        await press(pilot, "space")
        for key in keys.split():
            await press(pilot, key)
            inspector.look()
            while "Keep watching." in tour_text(app):
                await let_pass(app, pilot, SECOND // 4)
                inspector.look()
            if app.main.is_active and not app.main.view.viewpoint.client_panel.is_open:
                await press(pilot, "pageup")
                inspector.look()
                if app.main.view.viewpoint.focus == COSTS:
                    await press(pilot, "escape")
        assert app.main.controls.touring.tour.is_at_ending == (keys == TOUR)
    return inspector


async def play_drawn(size, seed, monkeypatch):
    chance = random.Random(f"layout {seed}")
    app = without_frames(newcomer())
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


@pytest.mark.slow
@pytest.mark.parametrize("size", SIZES)
async def test_the_whole_tour_keeps_the_rules_of_the_layout(size, monkeypatch):
    inspector = await play_tour(size, monkeypatch)
    assert not inspector.broken, "\n".join(inspector.broken.values())
    assert inspector.cells_seen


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
    inspector = await play_tour(SMALL, monkeypatch, keys="x space")
    assert list(inspector.broken) == [rule]
