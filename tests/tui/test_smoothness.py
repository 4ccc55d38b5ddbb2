"""The screen saves work only where nobody can tell, and is honest about its speed."""

from __future__ import annotations

from contextlib import closing
from math import ceil
from types import SimpleNamespace

import pytest
from helpers.counted_work import counted_calls
from helpers.screen.boards import alone
from helpers.screen.piloting import newcomer, opened, press
from helpers.screen.started import at_work, only_forwards
from helpers.tiers import cases

from playground.config.default_cluster import showcase
from playground.model.spec import Spec
from tui.control import travel
from tui.control.playback import CALM_FRAMES_PER_FULL_REPAINT, FAST_FORWARD_REPAINT, FRAMES_PER_CALM_PICTURE
from tui.dashboard.header import draw_header
from tui.dashboard.layout import TILE
from tui.dashboard.node_row import draw_node_row
from tui.dashboard.tile import draw_tile
from tui.live import driver, runs
from tui.live.health_cache import CALM_TICK, TICK
from tui.live.keyframe_saver import KeyframeSaver
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, UNLIMITED, Pace
from tui.live.runs import new_cluster_run, run_at_moment
from tui.screens.main import MainScreen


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
        simulated_frames(app, FRAMES_PER_CALM_PICTURE)
        assert simulated_frames(app, 4 * FRAMES_PER_CALM_PICTURE) == 4
        assert simulated_frames(app, 4 * FRAMES_PER_CALM_PICTURE, app.main.paint) == 4, "Keys do not stop time."

        app.main.view.viewpoint.zoom = TILE
        assert simulated_frames(app, 4) == 4
        app.main.view.viewpoint.zoom = ""
        run.do("kill leader(raft)")
        assert simulated_frames(app, 4) == 4


@pytest.mark.slow
async def test_each_calm_picture_has_the_clock_and_the_tiles_but_only_some_have_the_nodes():
    app = newcomer()
    async with app.run_test(size=(120, 36)):
        run = only_forwards(app.main.run)
        run.run_to(run.now + 1_000_000)
        run.paused = False
        simulated_frames(app, FRAMES_PER_CALM_PICTURE)
        with counted_calls(draw_header, draw_tile, draw_node_row) as calls:
            for _ in range(CALM_FRAMES_PER_FULL_REPAINT):  # `simulated_frames` has a counter of its own.
                app.main.playback._run_frame()
                run.work(600)
        pictures = CALM_FRAMES_PER_FULL_REPAINT // FRAMES_PER_CALM_PICTURE
        assert calls == {draw_header: pictures, draw_tile: 3 * pictures, draw_node_row: 1}


@pytest.mark.slow
def test_a_calm_reading_outlasts_routine_turns_but_not_a_fault():
    with closing(only_forwards(at_work(showcase(), paused=False, then=1_000_000))) as run:
        readings = set()
        ticks = set()
        for _ in range(8):
            run.advance(0.1)
            readings.add(run.readings.of("raft"))
            ticks.add(run.now // CALM_TICK)
            run.work(600)
        assert len(readings) == len(ticks) < 4

        run.do("kill leader(raft)")
        after_fault = run.readings.of("raft")
        assert after_fault not in readings
        run.run_to(run.now + TICK)
        assert run.readings.of("raft") is not after_fault


def rush(run):
    run.max_blocking_time = 0
    run.rush_to(60_000_000)


def seek(run):
    run.breakpoints.add("on violation", run.session, run.violation_count)
    run.seeking = True


def at_speed(speed):
    return lambda run: setattr(run, "pace", Pace(speed))


@pytest.mark.parametrize(
    ("start", "keeps_up", "expected"),
    [
        (rush, False, True),
        (seek, False, True),
        (at_speed(UNLIMITED), False, True),
        (at_speed(4.0), False, True),
        (at_speed(4.0), True, False),
        (at_speed(1.0), False, False),
    ],
)
def test_a_run_is_fast_forwarding_while_only_the_computer_limits_a_high_speed(start, keeps_up, expected):
    with closing(new_cluster_run(Spec(), 1, Pace(1.0))) as run:
        start(run)
        run.advance(0.03)
        if keeps_up:
            run.work(600)
        run.advance(0.03)
        assert run.is_fast_forwarding == expected

        run.paused = True
        run.advance(0.03)
        assert not run.is_fast_forwarding


@pytest.mark.slow
async def test_a_fast_forward_paints_only_its_progress_and_its_end():
    async with opened(at=100_000) as (app, _):
        playback = app.main.playback
        run = only_forwards(playback.run)
        run.max_blocking_time = 0
        run.rush_to(400_000)  # The frame timer stays stopped, so the test plays every frame itself.
        frames_per_picture = ceil(FAST_FORWARD_REPAINT * app.main.config.frames)
        with counted_calls(MainScreen.paint) as calls:
            for _ in range(2 * frames_per_picture):
                playback._run_frame()
            assert calls[MainScreen.paint] == 2

            run.work(600)
            playback._run_frame()
            assert (calls[MainScreen.paint], run.paused) == (3, True)


@pytest.mark.parametrize("state", ["is_calm", "is_fast_forwarding"])
def test_work_that_few_questions_are_about_counts_less_towards_the_next_keyframe(state):
    def slices_until_due(**states):
        with alone("raft") as board:
            saver = KeyframeSaver(board.run.session, board.run.log, board.run.monitor)
            saver.postpone(1.0)
            slices = 0
            while not saver.pop_is_due():
                saver.count_work(0.125, **states)
                slices += 1
            return slices

    assert slices_until_due(**{state: True}) > slices_until_due() == 8
