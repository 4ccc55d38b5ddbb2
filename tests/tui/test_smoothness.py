"""The screen saves work only where nobody can tell, and is honest about its speed."""

from __future__ import annotations

from contextlib import closing
from types import SimpleNamespace

import pytest
from helpers.counted_work import counted_calls
from helpers.screen.boards import alone
from helpers.screen.piloting import newcomer, opened, press
from helpers.screen.started import only_forwards
from helpers.tiers import cases

from playground.model.spec import Spec
from tui.control import travel
from tui.control.playback import FRAMES_PER_FULL_REPAINT
from tui.dashboard.layout import TILE
from tui.live import driver, runs
from tui.live.health_cache import TICK
from tui.live.keyframe_saver import KeyframeSaver
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, Pace
from tui.live.runs import new_cluster_run, run_at_moment


@pytest.mark.parametrize("kind", cases(quick=["raft"], slow=["broker", "ring"]))
def test_a_kept_reading_has_the_words_that_a_fresh_one_would(kind):
    with alone(kind) as board:
        run = board.run
        readings = [run.readings.of(kind)]
        board.do("kill n3")
        assert run.readings.of(kind) is not readings[0]
        for _ in range(400):
            board.do(then=TICK // 4)
            readings.append(run.readings.of(kind))
            assert readings[-1].outcome.response == run.monitor.services[kind].outcome().response
        assert len(set(readings)) < len(readings)


@pytest.mark.parametrize(("pace", "words"), [(Pace(1.0), "real time asked, 0.5x reached"), (AUTOMATIC, "1/8 speed")])
def test_the_header_counts_the_time_in_which_the_screen_has_stalled(pace, words, monkeypatch):
    """Each frame takes twice as long as the world may make up for, so half of the speed is reached."""
    clock = SimpleNamespace(now=0.0, call_soon=lambda *call: None)
    monkeypatch.setattr(driver, "perf_counter", lambda: clock.now)
    with alone("raft") as board:
        run = board.run
        run.pace, run.paused = pace, False
        frames = driver.Driver(run, clock)
        for _ in range(driver.FIRST_FRAMES + 8):
            clock.now += 2 * driver.LONGEST_FRAME
            frames.frame()
            run.work(600)
        assert run.pace_words() == words


def test_only_a_second_step_back_waits_for_a_keyframe(monkeypatch):
    monkeypatch.setattr(runs, "FEWEST_TURNS", 1)
    run = new_cluster_run(Spec(), 1, Pace(1.0))
    run.keyframe_saver.postpone(600)
    run.run_to(100_000)
    run.save_keyframe()
    run.run_to(400_000)
    keyframes = run.branches.keyframes
    with closing(run_at_moment(run, run.now - 1)) as first:
        assert len(keyframes.kept) == 1
        with closing(run_at_moment(first, first.now - 1)):
            assert len(keyframes.kept) == 2


async def test_without_a_fault_the_key_for_going_back_replays_nothing(monkeypatch):
    monkeypatch.delattr(travel, "landmark")
    async with opened(at=100_000) as (app, pilot):
        await press(pilot, "less_than_sign")
        assert app.main.status.plain == "No fault found before this moment."


def simulated_frames(app, frames, between=lambda: None):
    """Play so many frames, and return how many of them have advanced the run."""
    playback = app.main.playback
    with counted_calls(LiveRun.advance) as calls:
        for _ in range(frames):
            playback._run_frame()
            playback.run.work(600)
            between()
    return calls[LiveRun.advance]


@pytest.mark.slow
async def test_a_calm_dashboard_simulates_only_as_often_as_it_paints():
    app = newcomer()
    async with app.run_test(size=(120, 36)):
        run = only_forwards(app.main.run)
        run.run_to(run.now + 1_000_000)
        run.paused = False  # The frame timer stays stopped, so the test plays every frame itself.
        simulated_frames(app, FRAMES_PER_FULL_REPAINT)
        assert simulated_frames(app, 4 * FRAMES_PER_FULL_REPAINT) == 4
        assert simulated_frames(app, 4 * FRAMES_PER_FULL_REPAINT, app.main.paint) == 4, "Keys do not stop time."

        app.main.view.viewpoint.zoom = TILE
        assert simulated_frames(app, 4) == 4
        app.main.view.viewpoint.zoom = ""
        run.do("kill leader(raft)")
        assert simulated_frames(app, 4) == 4


def test_calm_work_counts_less_towards_the_next_keyframe():
    def slices_until_due(is_calm):
        with alone("raft") as board:
            saver = KeyframeSaver(board.run.session, board.run.log, board.run.monitor)
            saver.postpone(1.0)
            slices = 0
            while not saver.pop_is_due():
                saver.count_work(0.125, is_calm)
                slices += 1
            return slices

    assert slices_until_due(is_calm=True) > slices_until_due(is_calm=False) == 8
