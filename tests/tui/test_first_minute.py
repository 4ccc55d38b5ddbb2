"""What a newcomer sees: who leads, what x does, and who takes over."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from helpers.screen.piloting import let_pass, newcomer, opened, press, shown

from playground.side_by_side import working
from playground.spec import Spec
from tui.drawing.glyphs import Kind
from tui.input.keys import KEYS, footer_keys
from tui.live.coach import Coach
from tui.live.pace import Pace
from tui.live.runs import fresh
from tui.widgets.cluster_map import MapPane
from tui.widgets.event_log import EventsPane

NAMES = {key.action: key.shown for key in KEYS}


@pytest.mark.parametrize("size", [(80, 24), (120, 36)])
async def test_the_coach_takes_three_steps_and_leaves(size: tuple[int, int]) -> None:
    app = newcomer()
    async with app.run_test(size=size) as pilot:
        await pilot.pause()
        assert "n3 leads Raft. Press x to kill it." in shown(app)
        footer = " ".join(shown(app).splitlines()[-2:]) + " "
        assert all(f" {key.shown} " in footer for key in footer_keys(120 if size[0] == 120 else 200))
        assert all(words in footer for words in ("w Why", "I Inspect", "o Overview"))
        await press(pilot, "x")
        assert "n3 is down. Nobody sends heartbeats; the first timer to run out (n5, 116 ms)" in shown(app)
        await let_pass(app, pilot, 140_000)
        assert "n5 leads term 2 after 126 ms without a leader." in shown(app)
        assert "raft n5 wins term 2 with 3 of 5 votes" in shown(app)
        await press(pilot, "x")
        assert app.main.controls.coaching.coach is None
        assert "n3 is back with what its disk holds: Raft has 5 of 5" in shown(app)


async def test_the_coach_waits_while_others_are_killed_and_leaves_with_escape() -> None:
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "tab", "x")
        assert "n4 was a follower: Raft still has 4 of 5" in shown(app)
        assert "n3 leads Raft. Select it with tab" in shown(app)
        await press(pilot, "tab", "x", "k", "k", "x")
        assert "n3 was the leader: Raft has only 2 of 5" in shown(app)
        assert "nobody can win" in shown(app)
        await press(pilot, "escape")
        assert app.main.controls.coaching.coach is None


@pytest.mark.parametrize("seed", range(8))
def test_the_node_that_the_coach_names_asks_first_and_on_time(seed: int) -> None:
    with closing(fresh(Spec(), seed, Pace(1.0), paused=True)) as run:
        run.run_to(1_000_000)
        coach = Coach(run, "raft", NAMES)
        run.do("kill leader(raft)")
        run.run_to(run.now + 5_000)  # Its last heartbeats arrive.
        [(node, left)] = re.findall(r"\((n\d), (\d+) ms\)", coach.advice(""))
        run.run_to(run.now + int(left) * 1_000 - 1)
        assert "will ask for votes" in coach.advice("")
        run.run_to(run.now + 1_001)
        assert node in coach.advice("").partition("has run out on")[2]


async def test_map_and_events_show_one_service_until_all_are_asked_for() -> None:
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await pilot.pause()
        one = app.main.query_one(MapPane).frame
        assert app.main.query_one(EventsPane).size == (120, 10)
        assert "1 in flight +1 of others" in shown(app)
        await press(pilot, "a")
        every = app.main.query_one(MapPane).frame
        assert [each.kind for each in one.packets] == [Kind.CLIENT]
        assert {each.service for each in one.happenings.lines} == {"raft"}
        assert len(every.packets) == 2
        assert {each.service for each in every.happenings.lines} >= {"raft", "paxos", "broker", "keeper"}


def test_events_are_filtered_by_node_service_and_rule_and_no_service_borrows_leaders() -> None:
    with closing(fresh(working(), 1, Pace(1.0), paused=True)) as run:
        run.run_to(1_000_000)
    assert [each.text for each in run.log.happenings("raft n3 wins term").lines] == ["wins term 1 with 3 of 5 votes"]
    assert {each.service for each in run.log.happenings("paxos, keeper").lines} == {"paxos", "keeper"}
    assert {each.rule for each in run.log.happenings("raft.5.3.learn_commit").lines} == {"raft.5.3.learn_commit"}
    assert not any("commit" in each.text for each in run.log.happenings("-commit").lines)
    assert run.log.reigns_of("ring") == ()


async def test_a_selected_event_stays_is_shown_whole_and_can_be_copied() -> None:
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "E", "up", "up", "y")
        picked = app.main.query_one(EventsPane).picked
        assert f"{picked.text} ({picked.source}, rule {picked.rule})" in app.clipboard
        app.main.playback.act("kill n1")
        await let_pass(app, pilot, 1_000)
        assert [each in shown(app) for each in (picked.rule, "scrolled back", "killed")] == [True, True, False]
        await press(pilot, "end")
        assert [each in shown(app) for each in (picked.rule, "following", "killed")] == [False, True, True]
