"""The impact table names every action, marks the worst, and opens the report's lines for a selected cell."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone, watching
from helpers.screen.costs import latest_cell, table_of
from helpers.screen.hunting import MS, spec_of
from helpers.screen.piloting import answer, click_on, let_pass, looking_ahead, newcomer, opened, press, without_frames
from helpers.screen.started import showing

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.record.incidents.ranking import Weight
from playground.report.cost_cells import Fact
from tui.config import Config
from tui.dashboard import cell_report
from tui.dashboard.cost_rows import rows_so_far
from tui.dashboard.cost_table import BETWEEN_FACTS, WORST, fitted_facts
from tui.dashboard.layout import CELL_REPORT, COSTS, PANE, STORY
from tui.dashboard.regions import regions
from tui.dashboard.telling import open_tab
from tui.drawing.wrapping import packed
from tui.views import impact
from tui.widgets.part import PartScrolled

BOARDS = ((80, 23), (120, 35), (200, 59))


def table_lines(board, size):
    """Return the lines for actions, as a board of this size shows them."""
    open_tab(board.view, COSTS)
    lines = board.whole(size).splitlines()
    region = regions(*size, board.view)[PANE]
    return [line[region.x :] for line in lines[region.y + 2 : region.bottom - 1]]


def marked_action(lines):
    """Return the text of the row that is marked as the worst. Its name stands above the mark."""
    (place,) = (place for place, line in enumerate(lines) if WORST in line)
    return " ".join(lines[place - 1 : place + 1])


# ---------------------------------------------------------------- fitting


@pytest.mark.parametrize("lines", [1, 2])
@pytest.mark.parametrize("room", range(12, 60, 3))
def test_a_cell_keeps_to_its_room_and_starts_with_its_worst_fact(room, lines):
    facts = (Fact(Weight.OUTAGE, ("was down for 260 ms",)), Fact(Weight.ERRORS, ("7 requests failed", "7 failed")))
    texts = fitted_facts(facts, room, lines)
    assert len(packed(texts, room, BETWEEN_FACTS)) <= lines
    assert texts[0].startswith("was down")
    assert len(texts) == len(facts) or room * lines < len("was down for 260 ms; 7 failed") + room // 2


# ---------------------------------------------------------------- the rows


@pytest.mark.slow
def test_five_actions_are_named_and_the_worst_is_marked_at_every_size():
    with closing(watching()) as board:
        board.do("pause n2", then=1_500 * MS)
        for command in ("resume n2", "load 2", "cut n4 -- c1", "heal"):
            board.do(command, then=200 * MS)
        rows = rows_so_far(board.run, board.view.tiles)
        assert len(rows) == 5
        for size in BOARDS:
            marked = marked_action(table_lines(board, size))
            assert "paused n2" in marked[:20]
            assert any(word in marked for word in ("unavailable", "outage", " down "))
            text = ""
            for board.view.actions_back in reversed(range(len(rows))):
                text += "\n".join(table_lines(board, size))
            assert all(any(name in text for name in row.names) for row in rows), text


def test_the_first_action_keeps_its_impact_however_many_follow():
    with closing(Watched(spec_of("raft", ()))) as board:
        board.do("kill n1 n2 n3", then=600 * MS)
        board.do("calm", then=SECOND)
        for _ in range(4):
            for command in ("cut n1 -- n2", "heal"):
                board.do(command, then=150 * MS)
                board.frame((120, 35))
        marked = marked_action(table_lines(board, (120, 35)))
        assert "killed n1" in marked
        assert "was unavailable" in marked


@pytest.mark.slow
def test_a_cell_begins_with_all_the_partitions_that_went_down():
    with alone("broker") as board:
        board.do("partition n2 n5 | n1 n3 n4", then=2 * SECOND)
        periods = board.run.monitor.services["broker"].meter.figures(board.run.now).periods
        shards = {shard for period in periods for shard in period.shards}
        still_down = len(board.run.monitor.services["broker"].shards_down())
        assert len(shards) > still_down > 0
        assert re.search(rf"\b{still_down} still (down|unavailable)", latest_cell(board, "broker"))
        for width, _ in BOARDS:
            assert table_of(board, width).rows[0]["broker"].startswith(f"{len(shards)} ")


@pytest.mark.slow
def test_a_partition_keeps_the_effects_that_appear_after_unrelated_actions():
    with closing(watching("ring", "broker")) as board:
        board.do("partition n2 n5 | n1 n3 n4", then=600 * MS)
        board.do("load 0.9", then=5 * SECOND)
        table = table_of(board)
        partition, load = table.rows
        stale = board.run.monitor.services["ring"].harm.stale
        assert table.totals["ring"]["stale"] == stale > 0
        assert counted(stale, "stale read") in partition["ring"].split("; ")
        assert "lagging" in partition["broker"]
        assert "lagging" not in load["broker"]


@pytest.mark.slow
def test_a_blocked_rebalance_belongs_to_the_fault_that_blocked_the_group():
    with closing(watching("broker")) as board:
        board.do("kill n2", then=2_500 * MS)
        board.do("partition n2 n5 | n1 n3 n4", then=1_200 * MS)
        assert "unread" not in latest_cell(board, "broker")
        board.do("cut n3 -- n2", then=3_200 * MS)
        assert ["unread" in row["broker"] for row in table_of(board).rows] == [False, True, False]


@pytest.mark.slow
def test_an_overload_that_begins_after_a_repair_belongs_to_the_raised_load():
    with closing(watching("ring", "raft")) as board:
        board.do("partition n1 n2 | n3 n4 | n5", then=SECOND)
        board.do("load 3", then=300 * MS)
        board.do("heal", then=2 * SECOND)
        _, load, heal = (row["raft"] for row in table_of(board).rows)
        assert load.startswith("overloaded")
        assert heal.startswith("still overloaded")


@pytest.mark.slow
def test_an_overload_that_begins_just_after_an_unrelated_request_belongs_to_the_raised_load():
    with closing(watching("raft")) as board:
        board.do(then=500 * MS)
        board.do("load 3", then=400 * MS)
        board.do("raft: members n1 n3 n4 n5", then=5 * SECOND)
        load, _ = rows_so_far(board.run, ["raft"])
        assert load.cells["raft"][0].is_overload


# ---------------------------------------------------------------- with keys


async def act(app, pilot, *actions):
    """Perform actions, each of which is the keys to press and the milliseconds to wait afterwards."""
    for keys, wait in actions:
        await press(pilot, *keys.split())
        await let_pass(app, pilot, wait * MS)


def rows_of(app):
    return app.main.view.still().costs()


def cell_text(row, service):
    return "; ".join(fact.wordings[0] for fact in row.cells[service])


@pytest.mark.slow
async def test_the_removal_of_a_dead_node_counts_for_the_kill_and_not_for_a_later_join():
    app = looking_ahead("ring")
    async with app.run_test(size=(120, 36)) as pilot:
        await act(app, pilot, ("escape 3 x", 1_500), ("n", 6_000))
        monitor = app.main.run.monitor
        join, removal = (move.moved for move in monitor.recorder.services["ring"].balance.fields()["moves"])
        for row, moved in zip(rows_of(app), (removal, join), strict=True):
            assert re.search(rf"\b{moved} replicas moved", cell_text(row, "ring"))


@pytest.mark.slow
async def test_no_partition_stays_unassigned_in_the_table_once_the_group_is_stable():
    app = looking_ahead("ring", "broker")
    async with app.run_test(size=(120, 36)) as pilot:
        await act(app, pilot, ("escape m", 600), ("m", 1_000), ("n", 1_500))
        assert not any("unassigned" in cell_text(row, "broker") for row in rows_of(app))


@pytest.mark.slow
async def test_each_key_has_one_row_that_names_its_action_and_its_node():
    keys = {"1 e": "n1", "2 N": "n2", "m": "c3", "M": "c3", "4 J": "n4", "u": "3x", "p enter": "n5", "n": "n6"}
    app = looking_ahead()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        await act(app, pilot, *((key, 400) for key in keys))
        for row, subject in zip(rows_of(app), keys.values(), strict=True):
            assert subject in row.names[0]
            assert not any(sign in name for name in row.names for sign in (":", "+", '"', " on app"))


@pytest.mark.slow
async def test_the_arrows_reach_every_row_and_escape_returns_to_the_latest():
    app = looking_ahead()
    async with app.run_test(size=(80, 24)) as pilot:
        await act(app, pilot, ("escape 2 z", 1_200), ("z", 300), ("u", 300), ("U", 300))
        await press(pilot, "0")
        table = app.main.view.parts[PANE]
        before = table.plain
        await press(pilot, "pageup")
        for row in reversed(rows_of(app)):
            assert app.main.selection.cell[0] == row.time.start
            assert any(line[1:].startswith(row.names) and "▸" in line for line in table.plain.splitlines())
            await press(pilot, "up")
        await press(pilot, "escape", "escape")
        assert table.plain.replace("▸", " ") == before.replace("▸", " ")


@pytest.mark.slow
async def test_page_up_keeps_an_action_that_the_user_has_assigned_to_it():
    async with opened(config=Config(keys={"jump_back": "<,pageup"})) as (app, pilot):
        await act(app, pilot, ("x", 500))
        before = app.main.run.now
        await press(pilot, "pageup")
        app.main.run.arrive()
        assert app.main.run.now < before
        assert app.main.selection.cell is None


@pytest.mark.slow
async def test_the_wheel_scrolls_the_table_and_the_log():
    app = looking_ahead()
    async with app.run_test(size=(80, 24)) as pilot:
        await act(app, pilot, ("escape 2 z", 1_200), ("z", 300), ("u", 300), ("U", 300), ("u", 300), ("U", 300))
        view = app.main.view
        for tab in (COSTS, STORY):
            view.navigation.show_tab(tab)
            seen = set()
            for _ in range(4):
                seen.add(view.parts[PANE].plain)
                view.mouse.on_part_scrolled(PartScrolled(PANE, -1))
                await press(pilot, "f2")
            assert len(seen) > 2


@pytest.mark.slow
async def test_a_selected_cell_opens_its_report_once_and_a_replay_starts_from_it(monkeypatch):
    built = []
    monkeypatch.setattr(impact, "cell_lines", lambda *given: built.append(1) or cell_report.cell_lines(*given))
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(120, 36)) as pilot:
        killed_at = app.main.run.now
        await act(app, pilot, ("escape 3 x", 1_500), ("m 0", 600))
        await click_on(pilot, "partitions were unavailable")
        await press(pilot, "f2", "f2")
        report = app.main.view.parts[CELL_REPORT].plain
        assert "orders/" in report
        assert "is elected" not in report
        assert len(built) == 1

        await press(pilot, "left")
        assert "is elected" in app.main.view.parts[CELL_REPORT].plain
        await press(pilot, "right", "R")
        app.main.run.arrive()
        following = app.main.run.following
        assert (following.service, following.follower.began) == ("broker", killed_at)


@pytest.mark.slow
async def test_the_requests_of_the_client_panel_select_no_key_in_a_tile():
    app = looking_ahead()
    async with app.run_test(size=(120, 36)) as pilot:
        await act(app, pilot, ("escape i", 300), ("g", 300))
        assert not any(app.main.view.viewpoint.chosen.values())
        answer(app, "ring: get k1")
        await let_pass(app, pilot, 100 * MS)
        assert app.main.view.viewpoint.chosen["ring"] == "k1"
