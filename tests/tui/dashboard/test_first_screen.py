"""The first screen holds still, and shows one thing at a time."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import TILE, grid_of, health_of, text_of
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, texts

from playground.cluster.commands.add_and_remove_nodes import behind_the_wall
from playground.narration.follow.follower import sample
from tui.dashboard.picture import Spotlight
from tui.dashboard.sides import partition_command
from tui.drawing.style import Look
from tui.live.following import FIRST_VALUE, Following

MS = 1_000


def names_by_side(text):
    """The servers to the left and to the right of the wall, in the rows that it crosses."""
    rows = [row.partition("╳") for row in text.splitlines() if "╳" in row]
    return [{name for row in rows for name in re.findall(r"n\d", row[side])} for side in (0, 2)]


def test_the_pictures_agree_on_the_sides_even_when_the_larger_one_has_lost_its_majority():
    with closing(Watched()) as board:
        board.do(partition_command(board.run.session, {"n1", "n2"}), "kill n4", then=100 * MS)
        board.do("kill n5")
        for text in (board.text("machines", (120, 4)), board.text("raft")):
            assert names_by_side(text) == [{"n3", "n4", "n5"}, {"n1", "n2"}], text
        assert re.findall(r"(n\d) ■+ +\d+ cut off", board.text("ring")) == ["n1", "n2"]


@pytest.mark.parametrize("fault", ["partition n1 n2 n3 app1 | n4 n5 app2", "cut n4 n5 -- n1 n2 n3"])
def test_a_new_machine_joins_the_selected_side_and_no_side_moves(fault):
    with alone("ring") as board:
        board.do(fault)
        for new in ("n6", "n7"):
            board.do(f"add node {new}", *behind_the_wall(board.run.session, new, "n5"))
        assert names_by_side(board.text("machines", (160, 4))) == [{"n1", "n2", "n3"}, {"n4", "n5", "n6", "n7"}]


def test_a_column_of_the_logs_is_one_index_and_a_term_stands_at_its_node():
    with alone("raft") as board:
        board.do(then=500 * MS)
        board.do("kill n1", then=1_500 * MS)
        text = text_of(board, "raft", TILE)
        graph, _, logs = text.partition("index")
        grid = grid_of(text)
        assert (max(grid["n1"]) < max(grid["n2"]), len(grid["n2"]) > 5) == (True, True)
        assert ("⋯" in logs, "behind" in logs, "t1" in logs) == (True, True, False)
        assert re.search("n2 +term 1", graph)


@pytest.mark.slow
def test_a_planned_step_names_no_machine():
    with closing(Watched()) as board:
        for service in board.run.log.services:
            following = Following(board.run.session)
            board.do(sample(board.run.session, service, True, FIRST_VALUE))
            planned = set()
            for _ in range(40):
                following.show_all()
                planned |= set(following.followed.ahead)
                board.do(then=500)
            following.close()
            assert planned
            assert not re.search(r"\b(n|c|app)\d", " ".join(planned))


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["lose * -- * 99%", "slow * -- * 20s"])
def test_a_ring_that_serves_nobody_does_not_look_well_although_no_node_is_missing(fault):
    with alone("ring") as board:
        board.do(fault)
        for _ in range(4):
            board.do(then=200 * MS)
            assert health_of(board.text("ring", (100, 20))) != "✓"


@pytest.mark.slow
def test_records_flow_and_pile_up_in_a_rebalance_and_then_drain():
    with alone("broker") as board:
        board.do(then=500 * MS)
        assert re.search("─▮|▮─", text_of(board, "broker", TILE))
        board.do("add consumer")
        piles = []
        for _ in range(16):
            board.do(then=100 * MS)
            piles.append(sum(map(len, re.findall(r"(▮+) \d", text_of(board, "broker", TILE)))))
        assert (max(piles) >= 12, piles[-1] <= 3) == (True, True), piles


def test_the_small_ring_explains_its_walk_and_the_large_one_its_tokens_too():
    with alone("ring") as board:
        text = text_of(board, "ring", TILE)
        assert all(words in text for words in ("1st", "3rd", "◉ k1 walks clockwise to"))
        assert re.search(r"3 replicas.*\n.* each ", text)
        assert "2 tokens per node" in text_of(board, "ring", (62, 40))


def test_other_tiles_are_dimmed_and_without_colour_the_one_spoken_of_is_framed():
    with closing(Watched()) as board:
        plain = {name: board.canvas(name).page.styles for name in ("ring", "raft")}
        board.view.spotlight = Spotlight("raft")
        assert [board.canvas(name).page.styles == plain[name] for name in plain] == [False, True]
        assert ["╔" in board.text(name, look=Look(monochrome=True)) for name in plain] == [False, True]
        board.view.spotlight = Spotlight("raft", ("node", "n3"))
        assert re.search("► ?♛n3", board.text("raft"))


@pytest.mark.slow
async def test_the_arrows_follow_the_strip_and_the_pointer_is_always_in_it():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "p", "s", "n")
        strip = shown(app).splitlines()[1]
        names, pointed = re.findall(r"(?:n|c|app)\d", strip), []
        assert names[names.index("n3") :][:3] == ["n3", "n5", "n6"]
        for _ in names:
            await press(pilot, "right")
            pointed += re.findall(r"▸ ?(\w+) ?◂", shown(app).splitlines()[1])
        start = names.index("n3") + 1
        assert pointed == names[start:] + names[:start]


@pytest.mark.slow
async def test_a_tour_that_was_left_can_be_resumed_and_does_not_come_back_by_itself():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x", "x", "escape")
        assert ("Press t to resume it" in shown(app), "Tour, " in shown(app)) == (True, False)
        await press(pilot, "t")
        assert "Tour, 1 of 4: The tiles show the systems recovering" in shown(app)
    with closing(again := newcomer()):
        assert again.main.controls.touring.tour is None


@pytest.mark.slow
async def test_back_goes_to_just_before_each_action_and_says_which():
    app = newcomer(spec_of("raft", ()))
    async with app.run_test(size=(120, 36)) as pilot:
        for command in ("kill n1", "kill n2"):
            answer(app, command)
            await let_pass(app, pilot, 200 * MS)
        await press(pilot, "<")
        assert (texts(app), 'just before "Killed n2"' in shown(app)) == (["kill n1"], True)
        await press(pilot, "<")
        assert (texts(app), 'just before "Killed n1"' in shown(app)) == ([], True)


@pytest.mark.parametrize("selected", ["app2", "c1", "c2"])
def test_the_pointer_never_hides_that_a_client_is_dead(selected):
    with alone("broker") as board:
        board.do("kill c1")
        board.view.node = selected
        assert "✕c1" in board.text("machines", (120, 4))


def test_consumers_are_said_to_give_up_their_partitions_while_the_group_still_waits_for_them():
    with alone("broker") as board:
        board.do("add consumer", then=400 * MS)  # A heartbeat, and then the batch that is in progress.
        assert "released all partitions (an eager rebalance), and need 750 ms" in board.run.monitor.story[-1].text
        assert "is waiting for c1 and c2 to rejoin" in board.run.monitor.status("broker").sentence
