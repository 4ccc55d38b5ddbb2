"""The keys that look into a run take the action and the system from the table of costs, and guess neither."""

import pytest
from helpers.screen.piloting import answer, click_on, let_pass, newcomer, press, shown, without_frames

from algorithms.units import SECOND

pytestmark = pytest.mark.slow


async def drawn_by_d(pilot):
    """The service of the diagram that the key opens, and the instant at which it begins."""
    await press(pilot, "d")
    sheet = pilot.app.screen
    stretch = sheet._excerpt.stretch
    await press(pilot, "escape")
    return stretch.only, stretch.since


async def test_the_diagram_opens_on_the_worst_cell_unless_a_cell_or_a_tile_is_chosen():
    app = without_frames(newcomer())
    run = app.main.run
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        assert app.main.selection.service == "raft"
        follower = max({*run.session.spec.nodes} - {run.session.leader("raft")})
        killed_at = run.now
        answer(app, f"kill {follower}")
        await let_pass(app, pilot, 2 * SECOND)
        assert await drawn_by_d(pilot) == ("broker", killed_at)

        restarted_at = run.now
        answer(app, f"restart {follower}")
        await let_pass(app, pilot, SECOND)
        await click_on(pilot, "partitions were down")
        assert "▸" in next(line for line in shown(app).splitlines() if "partitions were down" in line)
        assert await drawn_by_d(pilot) == ("broker", killed_at)

        await press(pilot, "shift+left")
        assert await drawn_by_d(pilot) == ("raft", restarted_at)


async def test_why_begins_by_saying_that_a_new_consumer_has_changed_nothing_for_raft():
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "m")
        await let_pass(app, pilot, SECOND)
        for node in app.main.run.session.spec.nodes[:3]:
            app.main.selection.select(node)
            await press(pilot, "w")
            heading = app.screen.answer.heading
            assert heading.startswith(f"{node} has had the role ")
            assert " in Raft since " in heading
            assert 'That was before the last action, "added consumer' in heading
            await press(pilot, "escape")


async def test_the_overview_names_the_longest_outage_also_if_its_tile_is_hidden():
    app = without_frames(newcomer())
    async with app.run_test(size=(200, 60)) as pilot:
        await press(pilot, "escape")
        answer(app, "kill n4")
        await let_pass(app, pilot, 3 * SECOND)
        await press(pilot, "v", "v")
        assert "broker" not in app.main.view.viewpoint.tiles
        await press(pilot, "o")
        headline = shown(app).partition("the run so far")[2].splitlines()[1]
        assert "broker" in headline
