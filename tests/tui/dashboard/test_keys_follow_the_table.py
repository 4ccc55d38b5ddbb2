"""The keys that look into a run take the action and the system from the table of costs, and guess neither."""

import re

import pytest
from helpers.screen.piloting import answer, click_on, let_pass, newcomer, press, shown, without_frames
from helpers.screen.started import showing

from algorithms.units import SECOND
from tui.dashboard.layout import PANE

pytestmark = pytest.mark.slow


async def drawn_by_d(pilot):
    """The service of the diagram that the key opens, and the instant at which it begins."""
    await press(pilot, "d")
    sheet = pilot.app.screen
    stretch = sheet._excerpt.stretch
    await press(pilot, "escape")
    return stretch.only, stretch.since


async def test_the_diagram_opens_on_the_worst_cell_unless_a_cell_or_a_tile_is_chosen():
    app = without_frames(newcomer(showing()))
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
        await press(pilot, "0")
        await click_on(pilot, "partitions were unavailable")
        lines = app.main.view.parts[PANE].plain.splitlines()
        assert "▸" in next(line for line in lines if "were unavailable" in line)
        assert await drawn_by_d(pilot) == ("broker", killed_at)

        await press(pilot, "shift+left")
        assert await drawn_by_d(pilot) == ("raft", restarted_at)


async def explained(pilot, node):
    """Return the heading of the page that the key "w" opens for a node, and the number of its diagram's rows."""
    pilot.app.main.selection.select(node)
    await press(pilot, "w")
    _title, _, page = pilot.app.screen.canvas.plain.partition("\n")
    await press(pilot, "escape")
    heading = " ".join(page.split())
    return heading, len(re.findall(r"^.\d+\.\d{3} ", page, re.MULTILINE))


async def test_why_begins_by_saying_that_no_action_has_affected_a_node_if_none_has():
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "m")
        await let_pass(app, pilot, SECOND)
        session = app.main.run.session
        for node in ("n1", session.leader("raft")):
            heading, rows = await explained(pilot, node)
            assert heading.startswith(f"No action has affected {node}. {node} has had the role ")
            assert rows > 1


async def test_why_begins_with_the_last_action_that_affected_the_node():
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "3", "x")
        await let_pass(app, pilot, 1_500_000)
        await press(pilot, "n")
        await let_pass(app, pilot, 2 * SECOND)
        for node, action in (("n3", "killed n3"), ("n6", "added node n6")):
            heading, rows = await explained(pilot, node)
            assert heading.startswith(f'The last action that affected {node} was "{action}"')
            assert rows > 1


async def test_the_overview_omits_a_system_whose_tile_is_hidden():
    app = without_frames(newcomer())
    async with app.run_test(size=(200, 60)) as pilot:
        await press(pilot, "escape")
        answer(app, "kill n4")
        await let_pass(app, pilot, 3 * SECOND)
        await press(pilot, "v", "v")
        assert "broker" not in app.main.view.viewpoint.tiles
        await press(pilot, "o")
        report = shown(app).partition("the run so far")[2].partition("what happened")[0]
        assert all(service in report for service in app.main.view.viewpoint.tiles)
        assert "broker" not in report
