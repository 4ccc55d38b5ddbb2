"""The next key is offered where it is needed: in a node's menu, in the window for partitions, and in sentences."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.piloting import newcomer, opened, press, shown, texts

from playground.cluster.commands.topology import topology_of
from tui.config import Config
from tui.input.actions import add_machine

pytestmark = pytest.mark.slow


def topology(app):
    session = app.main.run.session
    return topology_of(session.world, session.spec.nodes, session.spec.clients)


async def test_the_menu_of_a_node_lists_what_is_possible_now_and_takes_those_keys():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "*")
        assert ("x  Kill n3" in shown(app), "Elect" in shown(app)) == (True, False)
        await press(pilot, "escape")
        await pilot.click(offset=(shown(app).splitlines()[1].index("n1"), 1), button=3)
        await press(pilot, "f2")
        assert "e  Elect n1 as the leader of Raft" in shown(app)
        assert app.screen.query_one("Part").region.offset == (shown(app).splitlines()[1].index("n1"), 2)
        await press(pilot, "J", "*", "enter", "*")
        assert [text.partition(" on ")[0] for text in texts(app)] == ["raft: members n2 n3 n4 n5", "kill n1"]
        assert ("x  Restart n1" in shown(app), "Pause node" in shown(app)) == (True, False)


async def test_one_link_is_a_choice_among_the_partitions():
    async with opened() as (app, pilot):
        await press(pilot, "p", "o", "enter", "p")
        assert texts(app) == ["cut n1 -- n2"]
        assert "Some cut links are not shown. Press h to heal them." in shown(app)


@pytest.mark.parametrize("fault", ["partition n4 n5 | rest", "cut n4 n5 -- n1 n2 n3", "isolate n4 n5"])
async def test_the_window_begins_with_the_sides_that_exist_and_moves_only_what_is_moved(fault):
    async with opened() as (app, pilot):
        app.main.run.do(fault)
        await press(pilot, "p")
        assert [side.servers for side in app.screen.sides.parts] == [side.servers for side in topology(app).sides]
        assert "Can reach all sides:  c1" in shown(app)
        await press(pilot, "5", "enter")
        assert [side.servers for side in topology(app).sides] == [("n1", "n2", "n3", "n5"), ("n4",)]
        assert (topology(app).shared, topology(app).cuts) == (("c1",), ())
        await press(pilot, "p", "4", "enter")
        assert topology(app).is_whole


async def test_healing_names_the_users_key_for_what_it_leaves():
    async with opened(config=Config(keys={"kill": "X"})) as (app, pilot):
        await press(pilot, "X", "H")
        assert app.main.status.plain.endswith("n1 is down: select it and press X to restart it. C ends all faults.")


def test_a_node_without_a_vote_is_offered_the_key_and_without_keys_the_command():
    with closing(Watched()) as board:
        board.do(*add_machine(board.run.session).commands, then=1_000_000)
        assert "n6 has no vote" in board.text("raft", (120, 20))
        assert 'until the command "raft: members' in board.text("story", (160, 40))
        assert "vote" not in board.text("prompt", (120, 1))
        board.view.keys = {"voter": "J"}
        assert "To let n6 vote, select it and press J" in board.text("prompt", (120, 1))
        assert "n6 has no vote. To give it one, select it and press J." in board.text("story", (120, 40))


@pytest.mark.slow
def test_a_node_that_replaces_a_dead_leader_is_offered_the_key_at_any_size():
    with closing(Watched()) as board:
        board.view.keys = {"voter": "J"}
        board.do("kill leader(raft)")
        board.do(*add_machine(board.run.session).commands, then=1_000_000)
        for width in (80, 120, 200):
            assert re.search(r"\bJ\b", board.text("prompt", (width, 1))), width


async def test_the_selected_tile_follows_the_tour():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x", "colon")
        app.main.console.enter("restart n3")
        await press(pilot, "f2")
        assert app.main.selection.service == "raft", "Typed requests keep going to one service."
        await press(pilot, "escape", "f2")
        assert ("┏ Broker" in shown(app), app.main.view.navigation.zoom_subject) == (True, "broker")
        await press(pilot, "v")
        assert app.main.selection.service != "broker"
        assert "┏ Broker" not in shown(app), "The user's own choice lasts until the tour speaks of another tile."
