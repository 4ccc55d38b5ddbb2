"""A chaos script on the screen has no box for a description, and ends with the verdict of `playground run`."""

from contextlib import closing

import pytest
from helpers.play import random_play
from helpers.tiers import cases

from playground.config.default_cluster import showcase
from playground.debugger.sharing.as_script import script_of_run
from playground.live_report.conclusion import conclude
from playground.runner.run import played
from playground.scripts.files.scenario import script_scenario
from tui.dashboard.about import description_of
from tui.dashboard.layout import ABOUT, OPENING
from tui.dashboard.picture import Viewpoint
from tui.dashboard.telling import choose_telling
from tui.live.pace import UNLIMITED, Pace
from tui.live.runs import scenario_run_for_viewer

STALE = 'set services=["ring"]\npartition n1 n2 app2 | *\nwait 2s\n'
LOST = 'set services=["broker"]\nset broker.client.acks=1\npartition n1 app2 | *\nwait 2s\n'
ACCEPTED = f"{LOST}expect lost-writes(broker) > 0"
NEVER = 'set services=["raft"]\nwhen n1 sends InstallSnapshot kill n1\nwait 1s\n'


@pytest.mark.slow
def test_a_script_opens_on_its_cluster():
    scenario = script_scenario(STALE, "a.chaos", "a.chaos")
    view = Viewpoint(("ring",), description=description_of(scenario))
    with closing(scenario_run_for_viewer(scenario, 1, Pace(UNLIMITED))) as run:
        choose_telling(view, run, 120, 35)
    assert (view.telling, OPENING in view.tabs) == (ABOUT, False)


@pytest.mark.parametrize(
    "text_or_seed",
    cases(
        slow=[
            STALE,
            f"{STALE}expect stale-reads(ring) == 0",
            f"{LOST}expect lost-writes(broker) == 0",
            NEVER,
            ACCEPTED,
        ],
        long=[LOST, *range(1, 5)],
    ),
)
def test_the_screen_and_the_report_give_one_verdict(text_or_seed):
    is_seed = isinstance(text_or_seed, int)
    text = script_of_run(random_play(showcase(), text_or_seed, moves=4)) if is_seed else text_or_seed
    scenario = script_scenario(text, "a.chaos", "a.chaos")
    with closing(scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED))) as run:
        run.paused = False
        while not run.is_time_stopped:
            run.advance(0.03)
            run.work(5.0)
    outcome = played(scenario).result().outcome
    for ending in (run.finale.ending, run.finale.ending.without_point()):
        conclusion = conclude(ending)
        assert conclusion.result.outcome == outcome
        assert (conclusion.sentence.tone == "bad") == (outcome == "fail")
