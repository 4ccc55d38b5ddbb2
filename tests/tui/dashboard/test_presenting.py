"""The keys for a lecture: outcomes, dialogs that hold time, and the future in the strip."""

from math import inf

import pytest
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, without_frames
from helpers.screen.started import showing
from helpers.small_clusters import working

from playground.model.spec import Spec
from playground.scripts.files.scenario import load
from tui.app import STEADY, PlaygroundApp
from tui.dashboard.request_strip import ACTION
from tui.drawing.glyphs import UNICODE
from tui.live.pace import AUTOMATIC, UNLIMITED, Pace
from tui.live.runs import scenario_run_for_viewer
from tui.screens.main import MainScreen


def raft():
    return without_frames(newcomer(working(Spec())))


async def to_the_next_stop(app, pilot):
    """What the frames do. Returns the instant."""
    run = app.main.run
    for _ in range(5_000):
        if run.is_time_stopped:
            break
        run.advance(0.1)
        run.work(5.0)
    assert run.is_time_stopped
    app.main.playback.update_frame_timer()
    await pilot.pause()
    return run.now


def outcomes(app, after):
    return [line.at for line in app.main.run.monitor.story if line.is_outcome and line.at > after]


@pytest.mark.slow
@pytest.mark.parametrize("pace", [AUTOMATIC, Pace(UNLIMITED)], ids=["automatic", "full speed"])
async def test_a_presenter_stops_at_each_outcome_and_steps_between_them(pace):
    app = raft()
    async with app.run_test(size=(80, 24)) as pilot:
        app.main.run.pace, began = pace, app.main.run.now
        await press(pilot, "P", "x", "space")
        first = await to_the_next_stop(app, pilot)
        assert "wins term 2" in app.main.status.plain
        await press(pilot, "x", "space")
        second = await to_the_next_stop(app, pilot)
        assert outcomes(app, began) == [first, second]
        await press(pilot, "less_than_sign")
        assert app.main.run.now == first
        await press(pilot, "greater_than_sign")
        assert app.main.run.now == second
        await press(pilot, "less_than_sign", "space")
        assert await to_the_next_stop(app, pilot) == second, "The mode lasts after going back."
        await press(pilot, "P", "less_than_sign")
        assert app.main.run.now == app.main.run.branches.current.interventions[-1].at - 1, "Now it jumps by faults."


@pytest.mark.slow
async def test_a_scenario_stops_on_its_result_again_after_going_back():
    scenario = load("raft-leader-crash")
    app = without_frames(
        PlaygroundApp(MainScreen(scenario_run_for_viewer(scenario, 1, Pace(UNLIMITED), from_zero=True), STEADY))
    )
    app.main.run.max_blocking_time = inf
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "R")
        assert "nothing to replay yet" in shown(app)
        await press(pilot, "space")
        end = await to_the_next_stop(app, pilot)
        answer(app, "go -100ms")
        await press(pilot, "space")
        assert (await to_the_next_stop(app, pilot), app.main.run.is_at_the_end) == (end, True)


@pytest.mark.slow
async def test_time_stands_while_a_dialog_is_open_and_then_is_as_before():
    app = raft()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "p", "escape", "space")
        for key in ("p", "l", "question_mark", "L"):
            assert not app.main.run.is_time_stopped
            await press(pilot, key)
            assert app.main.run.is_time_stopped
            await press(pilot, "escape")
        assert not app.main.run.is_time_stopped


@pytest.mark.slow
async def test_going_back_leaves_the_future_in_the_strip():
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(120, 36)) as pilot:
        await let_pass(app, pilot, 900_000)
        await press(pilot, "x")
        await let_pass(app, pilot, 400_000)
        tile = app.main.view.parts["tile-1"]
        before = tile.plain.splitlines()[-1]
        answer(app, "go -1200ms")
        after = tile.plain.splitlines()[-1]
        assert "▂" in after
        assert (before.count(UNICODE.head), after.count(UNICODE.head)) == (0, 1), "It marks the moment shown."
        bars = slice(len("┗ served "), before.index("0–"))
        pairs = zip(before[bars], after[bars], strict=True)
        assert all(old in (new, ACTION) or new == UNICODE.head for old, new in pairs), (before, after)
        await press(pilot, "z")
        assert "▂" not in tile.plain.splitlines()[-1], "Another branch has another future."
