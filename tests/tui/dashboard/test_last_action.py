"""The line about the last action, the row of nodes, and the keys that the prompt and the footer offer."""

import re

import pytest
from helpers.screen.boards import alone
from helpers.screen.costs import table_of
from helpers.screen.hunting import MS
from helpers.screen.piloting import click_on, let_pass, looking_ahead, newcomer, press, shown, without_frames

from tui.dashboard.layout import CLIENTS, COSTS, LAST_ACTION, MACHINES, STORY
from tui.dashboard.narrative import lines_of

ROWS_OF_NODES = ((80, 1), (120, 2), (200, 4))


def test_the_line_has_the_worst_fact_of_the_latest_row_and_then_a_later_request():
    with alone("raft") as board:
        board.do("kill leader", then=800 * MS)
        assert re.search(r"killed n\d → Raft: was unavailable for \d+ ms", board.text(LAST_ACTION, (120, 1)))
        board.do("put x 7", then=100 * MS)
        assert re.search("x = 7 → Raft: ok", board.text(LAST_ACTION, (120, 1)))


def test_the_line_states_for_how_long_a_rebalance_left_partitions_unread():
    with alone("broker") as board:
        board.do("add consumer", then=2_000 * MS)
        assert re.search(r"c3 → broker: .*6 partitions were unread for", board.text(LAST_ACTION, (120, 1)))


def test_a_fault_that_no_client_notices_is_reported_as_lost_redundancy_and_its_repair_as_a_recovery():
    with alone("raft") as board:
        follower = next(name for name in ("n1", "n2") if name != board.run.session.leader("raft"))
        board.do(f"kill {follower}", then=1_000 * MS)
        assert "4 of 5 voters" in board.text(LAST_ACTION, (120, 1))
        board.do(f"restart {follower}", then=1_000 * MS)
        assert f"{follower} caught up, fully healthy" in board.text(LAST_ACTION, (120, 1))


def test_a_repair_that_leaves_another_node_down_is_not_called_a_full_recovery():
    with alone("raft") as board:
        first, second, *_ = (name for name in ("n1", "n2", "n3") if name != board.run.session.leader("raft"))
        board.do(f"kill {first} {second}", then=1_000 * MS)
        board.do(f"restart {first}", then=1_000 * MS)
        text = board.text(LAST_ACTION, (120, 1))
        assert "4 of 5 voters" in text
        assert "healthy" not in text


def test_a_change_of_members_is_not_blamed_for_a_voter_that_an_earlier_fault_has_stopped():
    with alone("raft") as board:
        board.do("kill n1", then=1_000 * MS)
        board.do("members n1 n2 n3 n4", then=10 * MS)
        assert "voters" not in board.text(LAST_ACTION, (200, 1))


def test_pausing_a_node_that_is_already_cut_off_is_not_blamed_for_the_blocked_commits():
    with alone("broker") as board:
        board.do("partition n2 n5 | n1 n3 n4", then=1_800 * MS)
        board.do("pause n2", then=2_400 * MS)
        partition, pause = table_of(board, 300).rows
        assert "commits" in partition["broker"]
        assert "commits" not in pause["broker"]


def test_the_voters_that_elect_a_controller_do_not_describe_the_broker():
    with alone("broker") as board:
        board.do("kill n3", then=3_000 * MS)
        board.do("slow n1 -- n2 1ms", then=1_000 * MS)
        text = board.text(LAST_ACTION, (160, 1))
        assert "under-replicated" in text
        assert "voters" not in text


@pytest.mark.slow
@pytest.mark.parametrize(("keys", "count"), [("n", 1), ("1N", 1), ("1N2N", 2), ("i", 1), ("ii", 2), ("g", 2)])
async def test_the_event_log_has_one_line_for_each_change_and_for_each_request_of_a_client(keys, count):
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "t", *keys)
        assert len(app.main.run.session.interventions) > count
        lines = [line.text for line in lines_of(app.main.run, ())]
        assert len(lines) == count, lines


def test_a_node_without_its_vote_is_said_to_have_left_at_every_size():
    with alone("raft") as board:
        assert not any("left" in board.text(MACHINES, size) for size in ROWS_OF_NODES)
        board.do("members n1 n2 n3 n4", then=500 * MS)
        assert all("left Raft" in board.text(MACHINES, size) for size in ROWS_OF_NODES)


def test_every_cut_link_is_named_at_every_size():
    with alone("raft") as board:
        board.do("cut n1 -- n3", "cut n2 -- n4", "cut n3 -- n5", then=10 * MS)
        for size in ROWS_OF_NODES:
            text = board.text(MACHINES, size)
            assert all(link in text for link in ("n1–n3", "n2–n4", "n3–n5")), text


@pytest.mark.slow
async def test_a_removed_node_names_the_systems_that_it_has_left_and_is_the_last_action():
    app = looking_ahead()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "t", "1", "N")
        await let_pass(app, pilot, 500 * MS)
        parts = app.main.view.parts
        assert "leaving" in parts[MACHINES].plain
        await let_pass(app, pilot, 3_000 * MS)
        assert re.search("left (the )?ring(,| and the) broker", parts[MACHINES].plain)
        assert re.search("remov(e|al of) n1", parts[LAST_ACTION].plain)


@pytest.mark.slow
async def test_a_key_or_a_click_switches_the_tab_and_page_up_works_from_each():
    app = without_frames(newcomer())
    view = app.main.view.viewpoint
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "t", "x")
        await let_pass(app, pilot, 300 * MS)
        for tab in (COSTS, CLIENTS, STORY):
            await press(pilot, "0", "pageup")
            assert (view.telling, view.focus) == (COSTS, COSTS)
            await press(pilot, "escape")
            assert view.telling == tab
        await click_on(pilot, "Your requests")
        assert view.telling == CLIENTS


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), (160, 40), (180, 40), (200, 60)])
async def test_the_lessons_and_the_hidden_systems_are_offered_by_name(size):
    app = without_frames(newcomer())
    async with app.run_test(size=size) as pilot:
        await press(pilot, "t", "0")
        bottom = " ".join(shown(app).splitlines()[-2:])
        assert re.search("L:? [Ll]essons", bottom), bottom
        assert re.search("O:? .*Paxos.*ZooKeeper", bottom), bottom
