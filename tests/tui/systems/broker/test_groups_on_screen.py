"""The tile, the event log and a what-if show the same record of a consumer group as a report does."""

from contextlib import closing

import pytest
from helpers.measured import MS, SECOND, scenario_of, script
from helpers.screen.boards import Watched, alone
from helpers.screen.pictures import SMALL_TILE, SMALL_ZOOM, TILE, ZOOM, text_of
from helpers.tiers import cases

from playground.cluster.session import play_again
from playground.config.variation import varied
from playground.live_report.so_far import groups_so_far
from playground.record.incidents.group_record import GroupIncidentKind, unread_times
from playground.report.lanes import BARS, Sign
from playground.systems.broker.rebalance_protocol import KEY, PROTOCOLS
from playground.text.phrases import lasting
from tui.dashboard.what_if import WIDTH, draw_answer, lane_panels
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import in_ascii
from tui.drawing.style import Look
from tui.filming.replay import Replay
from tui.live.answering import answer_to
from tui.live.last_fault import last_fault
from tui.live.pace import AUTOMATIC
from tui.live.runs import scenario_run
from tui.live.what_if import WhatIf, suggestions
from tui.systems.broker.group_news import JUST_AFTER, RECENT

BROKER = 'set services=["broker"]\n'
KAFKA = 'use production\nset services=["kafka"]\nset nodes=3\n'


def watching(text):
    return closing(Watched(run=scenario_run(scenario_of(text), 1, AUTOMATIC, paused=True)))


def reported(text):
    """Return the groups in the report of a script, by name."""
    _, result = script(text)
    return {group.name: group for group in result.overview.incidents["broker"].groups}


# ---------------------------------------------------------------- the tile


@pytest.mark.slow
def test_every_size_of_the_tile_has_the_unread_time_of_the_report_until_that_is_old():
    text = f"{BROKER}wait 1s\nadd consumer\nwait 3s\n"
    group = reported(text)["billing"]
    ended = max(pause.until for pause in group.pauses)
    time = lasting(group.longest_unread)
    with watching(f"{text}wait 11s\n") as board:
        board.run.run_to(ended + SECOND)
        for size in (SMALL_TILE, TILE, SMALL_ZOOM, ZOOM):
            picture = text_of(board, "broker", size)
            assert time in picture, picture
            assert (Sign.UNOWNED in picture) == (size in (SMALL_ZOOM, ZOOM)), picture

        board.run.run_to(ended + JUST_AFTER + 100 * MS)
        assert time in text_of(board, "broker")
        assert Sign.UNOWNED not in text_of(board, "broker")
        board.run.run_to(ended + RECENT + 100 * MS)
        assert time not in text_of(board, "broker")


@pytest.mark.slow
def test_the_healthy_group_has_a_line_beside_the_lanes_of_the_stalled_one():
    with watching(f"{BROKER}group audit add c3\nwait 2s\npause c3\nwait 1s\n") as board:
        board.run.run_to(3 * SECOND)
        for size in (SMALL_ZOOM, ZOOM):
            picture = text_of(board, "broker", size)
            assert "audit" in picture, picture
            assert "billing: no pauses" in picture, picture


@pytest.mark.slow
def test_skipped_records_appear_with_their_cause_and_are_no_catching_up():
    text = f"{KAFKA}set metadata.max.age.ms=6000\nwait 1s\nadd 3 partitions\nwait 9s\n"
    (incident,) = reported(text)["billing"].of_kind(GroupIncidentKind.SKIPPED)
    records = f"{incident.records} records"
    with watching(f"{text}wait 11s\n") as board:
        for at in (incident.until + SECOND, incident.until + RECENT + SECOND):
            board.run.run_to(at)
            assert f"{records} skipped" in text_of(board, "broker")
        assert board.run.monitor.services["broker"].totals().skipped == incident.records
        lines = [line.text for line in board.run.monitor.story]
    assert any(records in line and incident.cause in line for line in lines)
    assert not any("caught up" in line for line in lines)


@pytest.mark.parametrize("policy", cases(slow=["latest", "earliest"]))
def test_earlier_records_are_lag_only_for_a_new_group_that_will_read_them(policy):
    text = f"{KAFKA}set auto.offset.reset={policy}\nwait 3s\ngroup late add app1\nwait 5s\n"
    groups = reported(text)
    started = min(lane[0].since for lane in groups["late"].history.lanes.values())
    with watching(text) as board:
        board.run.run_to(started - 200 * MS)
        lag_in_tile = board.run.session.timelines["broker"].state().groups["late"].lag
    recorded_lag = groups["late"].history.lag.peak(range(started))
    assert bool(lag_in_tile) == bool(recorded_lag) == (policy == "earliest")


def test_the_signs_of_the_lanes_stay_distinct_in_ascii():
    assert len({in_ascii(sign) for sign in Sign}) == len(Sign)
    assert "?" not in map(in_ascii, (*Sign, *BARS))


# ---------------------------------------------------------------- what if


def offered(run):
    fault = last_fault(run.session.interventions, run.session.spec)
    return suggestions(run, WhatIf(run.session.spec), fault, ["broker"])


@pytest.mark.parametrize("protocol", cases(slow=PROTOCOLS))
@pytest.mark.parametrize("action", ["add consumer", "kill c1"])
def test_a_change_of_the_consumers_offers_both_other_protocols(protocol, action):
    with watching(f"{BROKER}set {KEY}={protocol}\nwait 1s\n{action}\nwait 1s\n") as board:
        board.run.run_to(2 * SECOND)
        settings = {setting for question in offered(board.run) for setting in question.settings}
    assert {f"broker.{KEY}={other}" for other in PROTOCOLS if other != protocol} <= settings


@pytest.mark.parametrize("action", cases(slow=["add consumer", "kill c1"], long=["pause c2", "remove consumer"]))
def test_an_answer_has_the_pauses_that_each_run_shows_when_it_is_watched_from_its_start(action):
    with alone("broker") as board:
        board.do(then=SECOND)
        board.do(action, then=100 * MS)
        run = board.run
        run.update_branch()
        question, *_ = offered(run)
        spec = varied(run.session.spec, question.settings)
        answer = answer_to(question, spec, run.session, run.branches, ["broker"])
        recordings = [branch.recording(run.session.seed) for branch in (answer.branch, answer.repetition.finish())]

    canvas = Canvas.blank(WIDTH, 30, Look(), {})
    assert draw_answer(canvas, answer) <= 24
    if action == "add consumer":  # A third consumer takes a third of the partitions.
        assert answer.sentence.startswith("2 of 6 partitions unread")
        assert "instead of all 6 unread" in answer.sentence
    for panel, recording, own in zip(lane_panels(answer), recordings, answer.runs, strict=True):
        replay = Replay(recording.spec, recording.seed)
        play_again(replay.session, recording, own.experience.history.until)
        (group,) = groups_so_far(replay.recorder, "broker", 0)
        assert unread_times(panel.pauses) == unread_times(group.pauses)
        assert panel.record.history.lag.peak(panel.time) == group.history.lag.peak(panel.time) > 0
        assert lasting(group.longest_unread) in answer.sentence
        assert lasting(group.longest_unread) in canvas.page.plain().split("p0")[1]
