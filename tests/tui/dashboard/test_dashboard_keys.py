"""The dashboard under keys and mouse, in the first picture and at the start of the tour."""

import re

import pytest
from helpers.screen.piloting import (
    answer,
    let_pass,
    looking_ahead,
    newcomer,
    press,
    shown,
    texts,
)
from helpers.screen.started import showing
from helpers.tiers import cases

from tui.live.pace import CALM
from tui.screens.causes import Causes
from tui.widgets.part import Part

SECOND = 1_000_000


async def click(pilot, part, kind, value=None):
    target = next(each for each in part.marks.targets if each.kind == kind and value in (None, each.value))
    await pilot.click(part, offset=(target.x, target.y))
    await pilot.pause()
    return target


@pytest.mark.parametrize(("size", "tiles"), cases(quick=[((80, 24), 3)], slow=[((120, 36), 3)], long=[((200, 60), 3)]))
async def test_the_first_picture_has_live_tiles_and_the_keys_that_matter(size, tiles):
    app = newcomer()
    async with app.run_test(size=size) as pilot:
        await press(pilot, "x")
        screen = shown(app)
        assert len(re.findall(r"0–\d s", screen)) == tiles
        assert all(words in screen for words in (" Hash ring ", " Raft ", " Broker ", "leader", "consumer"))
        footer = screen.splitlines()[-1]
        assert all(words in footer for words in ("x Restart", "p Partition", "d Diagram", "? Help", "q Quit"))


@pytest.mark.slow
async def test_the_tour_speaks_of_raft_although_paxos_was_selected():
    app = newcomer()
    async with app.run_test(size=(200, 60)) as pilot:
        await pilot.pause()
        controls, run = app.main.controls, app.main.run
        run.do(f"stop paxos on {run.session.leader('paxos')}")
        controls.selection.select_service("paxos")
        assert controls.touring.begin()
        assert controls.touring.tour.node_to_select(run) == run.session.state("raft").leader != ""


@pytest.mark.slow
async def test_time_runs_on_once_the_tour_is_left_at_an_outcome():
    app = looking_ahead()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "space", "x")
        await let_pass(app, pilot, SECOND // 2)
        assert app.main.run.paused
        await press(pilot, "t")
        await let_pass(app, pilot, SECOND)
        assert not app.main.run.paused


@pytest.mark.slow
async def test_leaving_the_tour_ends_slow_motion_until_the_next_action():
    app = looking_ahead()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "space", "x", "t")
        run = app.main.run

        def slowest_speed():
            speeds = []
            until = run.now + SECOND // 2
            while run.now < until:
                run.advance(0.03)
                run.work(1.0)
                speeds.append(run.pace.speed)
            return min(speeds)

        assert slowest_speed() == CALM
        run.do("kill leader")
        assert slowest_speed() < CALM


@pytest.mark.slow
async def test_digits_and_clicks_put_machines_on_sides_and_the_old_letters_still_work():
    app = newcomer()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape", "p", "2", "4", "5", "4")
        await click(pilot, app.screen.query_one(Part), "node", "app2")
        assert "minority: 2 of 5" in shown(app)
        await press(pilot, "enter", "H", "4", "p", "i", "p", "h", "p", "l", "H", "p", "b")
        assert texts(app) == [
            "partition n2 n5 app2 | n1 n3 n4 app1 c1 c2 c3 c4 c5 c6 c7", "heal", "cut n4 -- n1 n2 n3 n5",
            "heal", "cut n3 -- n1 n2 n4 n5", "heal", "cut n1 n2 -- n3 n5",
        ]  # fmt: skip


@pytest.mark.slow
async def test_the_user_chooses_tiles_a_consumer_to_kill_the_load_and_a_key():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await pilot.pause()
        view = app.main.view
        await click(pilot, view.parts["tile-2"], "node", "c2")
        await press(pilot, "x", "u", "M")
        assert texts(app)[:2] == ["kill c2", "load 3"]
        assert "c2 is down, so it cannot leave the group" in shown(app)
        await press(pilot, "v", "K")
        assert app.main.selection.service == "ring"
        assert f"◉ {app.main.selection.chosen['ring']} " in shown(app)
        await press(pilot, "O", "1", "O", "5")
        assert view.viewpoint.tiles == ("raft", "broker", "keeper")
        assert " Keeper " in shown(app).splitlines()[3]


@pytest.mark.slow
async def test_a_sentence_leads_to_its_moment_and_to_its_cause():
    app = newcomer(showing())
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x")
        await let_pass(app, pilot, 300_000)
        await press(pilot, "]", "up")
        line = app.main.view.viewpoint.line
        assert line == [each for each in app.main.run.monitor.story if each.service in ("ring", "raft", "broker")][-2]
        await press(pilot, "w")
        assert isinstance(app.screen, Causes)
        await press(pilot, "escape", "enter")
        assert (app.main.run.now, app.main.run.is_past) == (line.at, True)


@pytest.mark.slow
async def test_the_console_takes_what_people_type_first():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await pilot.pause()
        session = app.main.run.session
        app.main.selection.select_service("paxos")
        leader = session.leader("paxos")
        assert leader != session.leader("raft")
        for line in ("kill leader", "cut n1 n2", "add node"):
            answer(app, line)
        assert texts(app)[:3] == [f"kill {leader}", "cut n1 -- n2", "ring: add node n6 on app1"]
        assert {text.split()[1] for text in texts(app)[3:]} == {"reassign"}
