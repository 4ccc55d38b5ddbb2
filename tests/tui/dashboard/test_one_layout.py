"""A scenario keeps one layout from its start to its result, and no jump in time skips that result."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.piloting import answer, press, shown

from playground.scripts.files.scenario import read_scenario
from tui.app import PlaygroundApp
from tui.config import Config
from tui.dashboard import layout
from tui.dashboard.about import description_of
from tui.dashboard.regions import regions
from tui.live.pace import UNLIMITED, Pace
from tui.live.runs import scenario_run_for_viewer
from tui.screens.main import MainScreen

STORY = f"First words. {'It goes on. ' * 50}Finally."
STEPS = "wait 500ms\nput x 1\nwait 100ms\nkill leader(raft)\nwait 400ms"
END = 1_000_000
SCENARIO = read_scenario(f'title = "t"\nstory = "{STORY}"\nsteps = """{STEPS}"""', "t", "t.toml")


@pytest.mark.parametrize("zoom", ["", layout.TILE])
@pytest.mark.parametrize("size", [(80, 23), (90, 40), (120, 35), (200, 59)])
def test_no_part_moves_and_the_tile_keeps_its_width_and_its_figures(size, zoom):
    with closing(Watched(run=scenario_run_for_viewer(SCENARIO, 1, Pace(UNLIMITED)))) as board:
        view = board.view
        view.description = description_of(SCENARIO)
        view.zoom = zoom
        board.whole(size)
        placed = {view.telling: regions(*size, view)}
        for at in (END - 1, END):
            board.run.run_to(at)
            assert re.search(r"0–\d s", board.whole(size))
            placed[view.telling] = regions(*size, view)
        assert re.search(r"0 failed, (0 stale, )?0 lost", board.tab(layout.COSTS, (size[0], 7)))
    assert placed[layout.OPENING] == placed[layout.ABOUT] == placed[layout.RESULT]
    tile = placed[layout.ABOUT][layout.tile_id(0)]
    assert (tile.width, tile.bottom) == (size[0], placed[layout.ABOUT][layout.PANE].y)


def on_screen():
    return PlaygroundApp(MainScreen(scenario_run_for_viewer(SCENARIO, 1, Pace(UNLIMITED)), Config(), SCENARIO.title))


@pytest.mark.slow
async def test_a_long_description_scrolls_and_the_result_begins_at_its_top():
    app = on_screen()
    async with app.run_test(size=(80, 24)) as pilot:
        await pilot.pause()
        assert ("First words." in shown(app), "Finally." in shown(app)) == (True, False)
        await press(pilot, "end")
        assert ("First words." in shown(app), "Finally." in shown(app)) == (False, True)
        answer(app, "go 1s")
        await press(pilot, "1")
        assert app.main.view.viewpoint.rows_read == 0


@pytest.mark.slow
async def test_a_jump_past_the_end_stops_on_the_result_and_the_next_one_goes_on():
    app = on_screen()
    async with app.run_test(size=(120, 36)) as pilot:
        await pilot.pause()
        for place, at in (("2s", END), ("700ms", 700_000), ("+2s", END), ("2s", 2_000_000)):
            answer(app, f"go {place}")
            await press(pilot, "1")
            assert (app.main.run.now, " Result " in shown(app)) == (at, at == END)


def test_a_jump_that_takes_several_frames_stops_on_the_result_too():
    with closing(scenario_run_for_viewer(SCENARIO, 1, Pace(1.0))) as run:
        run.max_blocking_time = 0.0
        run.rush_to(2 * END)
        while not run.is_time_stopped:
            run.advance(0.03)
            run.work(5.0)
        assert (run.is_at_the_end, run.rushing_to) == (True, None)
