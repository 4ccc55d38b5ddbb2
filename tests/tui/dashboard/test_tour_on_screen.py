"""The tour is short, works with the mouse, is remembered, and names only what the screen shows."""

import re
from contextlib import closing

import pytest
from helpers.screen.piloting import click_on, let_pass, newcomer, press, shown, tour_text, without_frames

from algorithms.units import SECOND
from tui.control.touring import is_newcomer
from tui.dashboard.layout import PROMPT, tile_id

MOST_KEYS = 12
NAME = re.compile(r"\b(?:n|c|p|app)\d+\b")
EVIDENCE = {
    "ring": r"[╭┏] Hash ring",
    "Raft": r"[╭┏] Raft",
    "broker": r"[╭┏] Broker",
    "leader": r"leader|leads",
    "votes": r"term \d|\bt\d",
    "arcs": r"[▂▃▄▅▆▇█]{4}",
    "keys": r"keys?\b|replicas moved",
    "partitions": r"\bp0\b.*\bp5\b",
    "consumers?": r"\bc1\b",
    "majority side": r"majority",
    "saturated": r"saturated",
    "conflict": r"conflict",
    "panel": r"requests.*(put|get)",
    "table|row|gauge|bars?|logs?": r"(?!)",
}
"""What must be on the screen if a caption has these words. The last ones are not on the screen at every size."""


def missing_from_screen(app):
    """Return the names and the words in the tour's caption for which the rest of the screen shows nothing."""
    caption, _ = app.main.controls.touring.prompt
    prompt_rows = app.main.view.parts[PROMPT].region.line_range
    screen = " ".join(row for y, row in enumerate(shown(app).splitlines()) if y not in prompt_rows)
    missing = [name for name in NAME.findall(caption) if not re.search(rf"(?<![a-z]){name}(?!\d)", screen)]
    named = (words for words in EVIDENCE if re.search(rf"\b({words})\b", caption))
    return missing + [words for words in named if not re.search(EVIDENCE[words], screen)]


async def follow_prompts(app, pilot, give):
    """Do what the tour asks with `give`, up to its next ending. Return the keys, and check each caption on the way."""
    keys = []
    tour = app.main.controls.touring.tour
    while not (keys and tour.is_at_ending and app.main.is_active):
        _, prompt = app.main.controls.touring.prompt
        hint = prompt.partition(".")[0]
        keys.append(hint.partition(": ")[0])
        await give(hint)
        assert len(keys) <= MOST_KEYS, keys
        while app.main.is_active:
            assert not missing_from_screen(app), shown(app)
            if "Keep watching." not in tour_text(app):
                break
            await let_pass(app, pilot, SECOND // 4)
    return keys


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), (120, 36), (200, 60)])
async def test_each_part_takes_few_keys_and_its_captions_name_only_what_is_on_the_screen(size):
    app = without_frames(newcomer())
    async with app.run_test(size=size) as pilot:

        async def press_key(hint):
            key = hint.partition(": ")[0]
            await press(pilot, key.lower() if len(key) > 1 else key)

        await press(pilot, "space")
        tile = app.main.view.parts[tile_id(0)].region
        assert {"x", "n", "p", "H", "m"} <= {*await follow_prompts(app, pilot, press_key)}
        assert {"i", "g", "u"} <= {*await follow_prompts(app, pilot, press_key)}
        assert app.main.view.parts[tile_id(0)].region == tile
        assert not any(service.harm.lost for service in app.main.run.monitor.services.values())


@pytest.mark.slow
async def test_a_tour_that_is_completed_with_the_mouse_does_not_start_again():
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:

        async def click_hint(hint):
            await click_on(pilot, "Enter: apply this" if hint.startswith("Enter") else hint)

        await press(pilot, "space")
        assert is_newcomer()
        await follow_prompts(app, pilot, click_hint)
    with closing(again := newcomer()):
        assert again.main.controls.touring.tour is None
