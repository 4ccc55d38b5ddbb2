"""For the same time, every part of the screen has the figures, the words and the signs of `playground run`."""

from contextlib import closing

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.measured import figures_between, report, scenario_of
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.cluster.recording import read, save
from playground.debugger.saved_runs.saving import OriginRecorder, stored_run_of
from playground.debugger.time_travel.keyframes import Keyframes
from playground.live_report.conclusion import conclude
from playground.live_report.ending import Ending
from playground.live_report.so_far import overview_so_far
from playground.meters.recorder import live as live_recorder
from playground.report.figure_table import run_rows
from playground.report.results import results_of
from playground.report.strips import Strips
from playground.runner.run import played
from tui.filming.replay import Replay
from tui.live.pace import UNLIMITED, Pace
from tui.live.post_fault_run import PostFaultRun
from tui.live.runs import go_to_result, new_cluster_run, scenario_run_for_viewer
from tui.screens.comparison import Side

COUNTED = ("requests", "served", "failed", "waiting", "slow", "longest_outage", "total_outage", "peak")
BEFORE_HEALING = ("requests succeeded", "longest outage", "latency p50/p99")
"""The other rows of a report include its settle phase."""


def counted(figures):
    return {name: getattr(figures, name) for name in COUNTED}


def rows(overview):
    return [row for row in run_rows(overview) if row[0] in BEFORE_HEALING]


def picture(overview):
    return [line.plain for line in Strips(overview, 100).lines()]


def assert_same_overview(run, overview):
    live = overview_so_far(run.recorder, list(overview.figures))
    assert results_of(live, verbose=True).timeline == results_of(overview, verbose=True).timeline
    assert picture(live) == picture(overview)
    assert rows(live) == rows(overview)


def assert_same_on_tiles(run, overview):
    for name, experience in overview.experiences.items():
        watched = run.monitor.services[name]
        assert watched.recorder.measurement.history(run.now) == experience.history
        figures = overview.figures[name]
        assert watched.totals().failed == figures.failed
        assert (watched.totals().stale or 0) == (figures.stale_reads or 0)
        periods = [period for period in figures.periods if period.lasts and not period.client]
        assert bool(watched.outcome().down) == bool(periods)
        if periods and all(period.shards for period in periods):
            assert watched.outcome().down == {shard for period in periods for shard in period.shards}


def assert_same_in_what_if(run, overview):
    since = run.session.interventions[0].at
    again = PostFaultRun.of_branch(run.branches.current, run.session.seed, since, list(overview.figures))
    again.pass_fault(since)
    for name, own in again.record_after(run.now - since).overview.experiences.items():
        experience = overview.experiences[name]
        assert counted(own.figures) == counted(figures_between(experience, since, run.now + 1))
        assert own.history == experience.history


def assert_same_result(conclusion, result):
    assert conclusion.result.figures == result.figures
    assert conclusion.result.outcome == result.outcome
    if result.outcome == "pass":
        below_title = " ".join(report(result).partition("\n")[2].split())
        assert below_title.startswith(conclusion.sentence.text)
    is_down = any(period.lasts for figures in result.figures.values() for period in figures.periods)
    is_lost = any(figures.lost_writes for figures in result.figures.values())
    assert conclusion.sentence.tone != "good" or not (is_down or is_lost)


def assert_one_story(text):
    scenario = scenario_of(text)
    recorder = OriginRecorder(scenario.spec, whole=False)
    running = played(scenario, recorder.observers)
    result = running.result()
    with closing(scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED))) as run:
        run.run_to(result.overview.until)
        run.update_branch()
        assert_same_overview(run, result.overview)
        assert_same_on_tiles(run, result.overview)
        assert_same_in_what_if(run, result.overview)
    assert_same_result(conclude(run.finale.ending), result)
    saved = read(save(running.recording, recorder.origin(running, result)), "run.json")
    assert_same_result(conclude(Ending.of_recording(saved.recording, saved.origin)), result)


@pytest.mark.parametrize("seed", cases(slow=[1, 9], long=[*range(2, 9), *range(10, 21)]))
def test_tiles_overview_what_if_result_and_a_saved_run_agree_with_the_report(seed):
    assert_one_story(drawn_script(seed, is_production=seed % 7 == 2))


def test_a_saved_run_opens_before_its_final_healing_which_is_still_to_come():
    recording, origin, _ = stored_run_of(scenario_of('set services=["raft"]\nwait 1s\nkill n1 n2 n3\nwait 1s'))
    with closing(new_cluster_run(recording.spec, recording.seed, Pace(UNLIMITED))) as run:
        go_to_result(run, recording, origin)
        assert run.is_at_the_end
        assert run.monitor.services["raft"].outcome().is_down
        run.run_to(recording.until)
        assert run.session.recording() == recording


def test_the_overview_goes_on_from_a_keyframe_and_gives_no_count_of_requests_that_it_has_forgotten(monkeypatch):
    monkeypatch.setattr(live_recorder, "MAX_REQUESTS", 10)
    scenario = scenario_of('set services=["ring"]\nwait 1s\ndisk n1 fail\nwait 2s')
    first = Replay(scenario.spec, scenario.seed)
    first.session.run_until(SECOND)
    first.save_keyframe()
    run = Replay(scenario.spec, scenario.seed, start=first.branches.keyframes.kept[0])
    run.session.do("disk n1 fail")
    run.session.run_until(3 * SECOND)
    live = overview_so_far(run.recorder, ["ring"])
    whole = played(scenario).result().overview
    assert (picture(live), rows(live)) == (picture(whole), rows(whole))
    assert live.figures["ring"].recovery["hints"]
    assert "no longer available" in str(results_of(live, verbose=True).timeline)


@pytest.mark.slow
def test_a_tile_of_two_runs_side_by_side_has_its_stale_reads():
    running = played(scenario_of('set services=["ring"]\nwait 1s\npartition n1 n2 app2 | *\nwait 3s'))
    recording = running.recording_before_settling
    totals = Side("main", recording, Keyframes()).frame_at(recording.until, "ring").picture.totals("ring")
    assert totals.stale == len(running.experiences()["ring"].stale_at) > 0
