"""Following a request on the screen: time stops at each step, and the user may strike in between."""

import pytest
from helpers.screen.piloting import answer, newcomer, press, shown, texts

from tui.dashboard.layout import TILE


def to_next_step(run):
    """What the frames do after Space."""
    while not run.standing:
        run.advance(0.05)
        run.work(5.0)


async def walk(app, pilot, until):
    """Press Space until the newest step has these words. Returns the header at each step."""
    headers = []
    for _ in range(40):
        to_next_step(app.main.run)
        app.main.playback.go_or_stand()
        await pilot.pause()
        headers.append(shown(app).splitlines()[0])
        if until in app.main.run.following.followed.steps[-1].text:
            return headers
        await press(pilot, "space")
    raise AssertionError(shown(app))


@pytest.mark.slow
async def test_f_follows_a_write_step_by_step_and_g_reads_it_back():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "f")
        headers = await walk(app, pilot, "gets its answer")
        assert [each.rpartition("following a write: ")[2].strip() for each in headers] == [
            f"step {number}" for number in range(1, len(headers) + 1)
        ]
        assert texts(app) == ["raft: put x 5 on app1"]
        assert (app.main.view.viewpoint.zoom, "Now the write is safe" in shown(app)) == (TILE, True)
        await press(pilot, "G")
        await walk(app, pilot, "gets its answer")
        assert "x is 5" in shown(app)
        await press(pilot, "escape", "space")
        assert (app.main.run.following, app.main.view.viewpoint.zoom) == (None, "")


@pytest.mark.slow
async def test_escape_stops_following_even_before_the_first_step():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "pause app1")
        answer(app, "follow put x 1 on app1")
        assert app.main.run.following.followed is None
        await press(pilot, "escape")
        assert app.main.run.following is None


@pytest.mark.slow
async def test_the_story_goes_on_after_the_leader_is_killed_and_after_a_step_back():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        leader = app.main.run.session.leader("raft")
        await press(pilot, "1" if leader != "n1" else "2", "f")
        await walk(app, pilot, "to its disk")
        await press(pilot, "x")
        assert texts(app)[-1] == f"kill {leader}"
        assert f"x: restart {leader}" in shown(app)
        await walk(app, pilot, "gets its answer")
        steps = app.main.run.following.followed.steps
        assert any("wins the election" in each.text for each in steps)
        await press(pilot, "less_than_sign")
        assert app.main.run.following.followed.steps == tuple(step for step in steps if step.at < steps[3].at)
        assert steps[3].text == f"Killed {leader}."


@pytest.mark.slow
async def test_the_console_follows_any_request_and_refuses_anything_else():
    app = newcomer()
    async with app.run_test(size=(80, 24)) as pilot:
        assert "takes a request" in answer(app, "follow kill n1")
        assert "no command" in answer(app, "follow raft: lock /l")
        assert (texts(app), app.main.run.following) == ([], None)
        assert "following ring: put y 7" in answer(app, "follow ring: put y 7 --w 3")
        await walk(app, pilot, "W=3 is reached")
        assert "W=3 is reached" in shown(app)


async def test_the_key_that_kills_aims_at_the_leader_once_the_write_has_reached_it():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "follow keeper: create /x 5")
        await walk(app, pilot, "logs the write")
        first, *_ = app.main.run.following.followed.steps
        assert app.main.view.viewpoint.node == app.main.run.session.leader("keeper") not in first.nodes
