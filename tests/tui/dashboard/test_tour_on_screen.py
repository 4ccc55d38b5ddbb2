"""The tour is short, stops at each outcome, names only what the screen shows, and works with the mouse."""

import re
from contextlib import closing

import pytest
from helpers.screen.layout_rules import Inspector
from helpers.screen.piloting import click_on, let_pass, looking_ahead, newcomer, press, shown, tour_text, without_frames
from helpers.screen.started import only_forwards, unsaved
from helpers.tiers import cases

from algorithms.units import SECOND
from tui.control.touring import is_newcomer
from tui.dashboard.layout import PROMPT, tile_id

SMALL, MEDIUM, LARGE = (80, 24), (120, 36), (200, 60)
MOST_KEYS = 12
FIRST_PART = (
    "x: kill", "Space: continue", "x: restart", "n: add", "p: cut off", "Enter:", "H: heal", "m: add", "Space: finish",
)  # fmt: skip
SECOND_PART = (
    "p: start", "Enter:", "i: write", "i: write", "g: read", "H: heal", "g: read", "Space: close", "u: raise",
    "U: lower",
)  # fmt: skip
STOPS = ("Space: ", "x: restart", "p: cut", "Enter:", "H: heal", "i: write", "g: read", "U: lower")
"""Time stands at the prompts that begin like this."""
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


async def watch(app, pilot, look=lambda: None):
    """Let time pass until the tour asks for a key, and check each caption on the way."""
    look()
    while app.main.is_active:
        assert not missing_from_screen(app), shown(app)
        if "Keep watching." not in tour_text(app):
            break
        assert (app.main.run.paused, "t: leave the tour" in shown(app)) == (False, True)
        await let_pass(app, pilot, SECOND // 4)
        look()


async def obey(app, pilot, asked):
    """Check that the tour asks for this and names the way out, and press the key."""
    _, prompt = app.main.controls.touring.prompt
    assert (prompt.startswith(asked), "t: leave the tour" in prompt) == (True, True), prompt
    assert app.main.run.is_time_stopped == asked.startswith(STOPS), asked
    key = asked.partition(":")[0]
    if key in ("n", "m", "i"):
        assert f" {key} " in shown(app).splitlines()[-1], "The footer shows the key that the tour suggests."
    await press(pilot, key.lower() if len(key) > 1 else key)


@pytest.mark.parametrize("size", cases(slow=[pytest.param(SMALL)], long=[pytest.param(MEDIUM), pytest.param(LARGE)]))
async def test_the_tour_takes_few_keys_stops_at_each_outcome_and_keeps_the_rules_of_captions_and_layout(
    size, monkeypatch
):
    app = without_frames(newcomer())
    run = only_forwards(unsaved(app.main.run))
    inspector = Inspector(app, monkeypatch)
    async with app.run_test(size=size) as pilot:
        await press(pilot, "space")
        tile = app.main.view.parts[tile_id(0)].region
        for part in (FIRST_PART, SECOND_PART):
            assert len(part) <= MOST_KEYS
            for asked in part:
                await obey(app, pilot, asked)
                await watch(app, pilot, inspector.look)
                await inspector.look_at_the_table(pilot)
            assert app.main.controls.touring.tour.is_at_ending
        assert not inspector.broken, "\n".join(inspector.broken.values())
        assert inspector.cells_seen
        assert app.main.view.parts[tile_id(0)].region == tile
        assert not any(service.harm.lost for service in run.monitor.services.values())

        await obey(app, pilot, "L: start the introductory")
        assert not app.main.view.viewpoint.client_panel.is_open
        verbs = [command.text.split()[0] for command in run.session.interventions if not command.is_request]
        assert verbs == ["kill", "restart", "partition", "heal", "partition", "heal", "load", "load"]
        assert app.main.controls.touring.tour is None
        rows = shown(app).splitlines()
        assert any(" lessons and scenarios " in row for row in (rows[1:2] if size == SMALL else rows))


@pytest.mark.slow
async def test_a_tour_that_is_completed_with_the_mouse_does_not_start_again():
    app = looking_ahead()
    async with app.run_test(size=SMALL) as pilot:
        await press(pilot, "space")
        assert is_newcomer()
        for _ in FIRST_PART:
            _, prompt = app.main.controls.touring.prompt
            hint = prompt.partition(".")[0]
            await click_on(pilot, "Enter: apply this" if hint.startswith("Enter") else hint)
            await watch(app, pilot)
        assert app.main.controls.touring.tour.is_at_ending
    with closing(again := newcomer()):
        assert again.main.controls.touring.tour is None
