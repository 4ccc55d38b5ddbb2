"""The dashboard opens the output of Kafka's tools as a cluster that the user controls, and can save as a script."""

from math import inf

import pytest
from helpers.cheap_runs import bare
from helpers.screen.kafka_output import DOWN, RUNNING, TOPICS, described, scenario_of, watched
from helpers.screen.monkey import Monkey, await_answer, settle
from helpers.screen.piloting import answer, without_frames
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.health import STALLED, Stage
from playground.io import BadInput
from playground.runner import played
from playground.scripts.files.scenario import read_file
from tui.app import STEADY, PlaygroundApp, _new_main_screen
from tui.dashboard.about import _background
from tui.dashboard.cost_rows import rows_so_far
from tui.input.remedies import healing
from tui.live.drafts import Draft

pytestmark = pytest.mark.slow

QUORUM = "LeaderId: 1\nCurrentVoters: [1,2,3]\nCurrentObservers: []\n"
"""The brokers are the controllers too."""
BELOW_MINIMUM = {"orders": (2, ["1,~2"]), "other": (1, ["2,3"])}


def screen_of(text):
    scenario = scenario_of(text)
    return _new_main_screen(scenario.spec, 1, STEADY, scenario, None, title="", from_zero=False)


def test_it_opens_running_with_the_down_brokers_down_and_neither_ends_nor_heals():
    with watched(described(DOWN, RUNNING)) as board:
        run = board.run
        assert not run.session.world.node("b3").up
        assert run.next_step() is None
        commands = len(run.session.interventions)
        while run.now < 5 * SECOND:
            run.advance(1.0)
            run.work(inf)
            assert not run.paused
        assert len(run.session.interventions) == commands


def test_a_fault_of_the_command_line_happens_on_screen_and_is_the_last_step():
    with watched(described(), "fault=kill b2") as board:
        assert board.run.session.world.node("b2").up
        board.do(then=2 * SECOND)
        assert not board.run.session.world.node("b2").up
        assert board.run.next_step() is None


def test_the_broker_that_most_partitions_depend_on_is_selected_and_not_a_controller():
    main = screen_of(described({"single": (1, ["1", "2", "2", "3"])}))
    main.run.close()
    assert main.selection.node == "b2"


@pytest.mark.parametrize("number", ["3", "103"])
def test_the_number_of_a_broker_suggests_its_name(number):
    script = scenario_of(described({"orders": (1, ["1,3,103"])})).script_text
    with pytest.raises(BadInput, match=rf"kill b{number}$"):
        read_file(f"{script}kill {number}\n", "my.chaos")


async def test_the_console_suggests_a_brokers_name_and_the_footer_offers_no_misleading_digits():
    app = without_frames(PlaygroundApp(screen_of(described({"orders": (1, ["1,3,103"])}))))
    async with app.run_test(size=(120, 36)):
        assert "kill b103" in answer(app, "kill 103")
        assert not app.main.footer_names()["forth"].startswith("1")


def test_a_replica_that_starts_out_of_sync_is_not_said_to_recover_until_it_is_healed():
    with watched(described(BELOW_MINIMUM)) as board:
        run = board.run
        world = run.session.world
        state = run.session.state("broker")
        (cause,) = state.why_down(is_read=False).values()
        assert [(absentee.node, absentee.state) for absentee in cause.missing] == [("b2", STALLED)]
        assert run.readings.of("broker").outcome.response.stage is Stage.STUCK
        assert healing(world, world.names) is not None

        board.do("heal", then=2 * SECOND)
        assert not run.session.state("broker").under_replicated()
        assert healing(world, world.names) is None
        board.do("heal", then=SECOND)
        assert [bool(row.reactions["broker"]) for row in rows_so_far(run, ["broker"])] == [True, False]


def test_a_cluster_that_is_under_replicated_from_the_start_is_not_shown_as_recovering():
    with watched(described()) as board:
        assert board.run.readings.of("broker").outcome.response.stage is not Stage.WORKING


def test_the_description_has_the_sum_of_the_topics_own_traffic():
    script = 'set services=["broker"]\nset topic.a.traffic=30\nset topic.b.traffic=7\nwait 1s\n'
    (sentence,) = _background(read_file(script, "my.chaos"))
    assert " 37 " in sentence


@pytest.mark.parametrize(
    ("topics", "appendix"), [(TOPICS, ""), (DOWN, RUNNING), (TOPICS, QUORUM)], ids=["sound", "down", "combined"]
)
def test_a_saved_script_repeats_the_run_without_the_file(topics, appendix):
    with watched(described(topics, appendix)) as board:
        board.do("kill b1", then=SECOND)
        board.do("heal", then=SECOND)
        shown = board.run.session.recording()
        script = Draft.of_screen(board.run, ("broker",)).completed().as_file().text
    again = played(bare(read_file(script, "saved.chaos"))).recording
    assert (again.spec, again.seed) == (shown.spec, shown.seed)
    assert again.interventions[: len(shown.interventions)] == shown.interventions


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 8)))
async def test_random_keys_and_clicks_raise_no_exception(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    app = PlaygroundApp(screen_of(described()))
    monkey = Monkey(app, str(seed))
    async with app.run_test(size=(120, 36)) as pilot:
        for _ in range(15):
            if app.is_running:  # The mouse may find "Quit".
                for _ in range(3):
                    monkey.act()
                await settle(app, pilot)
                await await_answer(app)
    assert app.failure is None
