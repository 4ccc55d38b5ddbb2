"""Beside other tiles, each highlights one fact. Active faults and earlier outages stay on the screen."""

import random
import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, watching
from helpers.tiers import cases

from playground.report import Quantity
from tui.dashboard.cost_rows import rows_so_far
from tui.dashboard.earlier_actions import ACTIVE, LABEL
from tui.dashboard.layout import LAST_ACTION, STORY, TILE

MS = 1_000
TILE_SIZES = (26, 12), (40, 19), (66, 38)
"""Those of a tile at 80x24, 120x36 and 200x60."""
FAULTS = ("kill {}", "pause {}", "isolate {}", "partition {} app2 | *", "disk {} full", "slow {} -- * 80ms")


@pytest.fixture
def board():
    with closing(watching()) as watched:
        yield watched


def highlighted_rows(canvas):
    """Return the rows that have a word in a colour of trouble."""
    colors = LOOK.palette.gold, LOOK.palette.vermilion
    rows = []
    for y, (chars, styles) in enumerate(zip(canvas.page.chars, canvas.page.styles, strict=True)):
        cells = zip(chars, styles, strict=True)
        text = "".join(char if style.color.name in colors else " " for char, style in cells)
        if y and re.search(r"[a-z]{3}", text):  # The top border has the title.
            rows.append(y)
    return rows


def earlier(board, size=(78, 5)):
    first_row = board.tab(STORY, size).splitlines()[1]
    return first_row.partition(LABEL)[2]


@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 20)))
def test_only_the_status_line_of_a_tile_has_highlighted_words(board, seed):
    draws = random.Random(seed)
    board.do("partition n3 n5 app2 | *", then=1_200 * MS)
    highlighted = 0
    for node in draws.sample(["n1", "n2", "n4"], 2):
        for service in board.view.tiles:
            for width, height in TILE_SIZES:
                rows = highlighted_rows(board.canvas(service, (width, height)))
                assert rows in ([], [height - 2]), board.text(service, (width, height))
                highlighted += len(rows)
        board.do(draws.choice(FAULTS[:3]).format(node), then=draws.randrange(200, 1_500) * MS)
    assert highlighted

    board.view.zoom = TILE
    assert len(highlighted_rows(board.canvas("broker", (120, 30)))) > 1, "An enlarged tile keeps its colours."


@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 20)))
def test_a_fault_is_listed_for_as_long_as_it_is_active(board, seed):
    draws = random.Random(seed)
    node = draws.choice(board.run.session.spec.nodes)
    board.do(draws.choice(FAULTS).format(node), then=1_500 * MS)
    assert not earlier(board), "The line on the last action has it."
    for command in ("add consumer", "raft: put x 1"):
        board.do(command, then=1_500 * MS)
        assert node in earlier(board).partition(ACTIVE)[0]
        assert ACTIVE in earlier(board)
    board.do("calm", then=10 * MS)
    assert ACTIVE not in earlier(board)


@pytest.mark.slow
def test_an_earlier_outage_keeps_its_cause_and_its_length(board):
    leader = board.run.session.leader("raft")
    board.do(f"kill {leader}", then=2_000 * MS)
    board.do(f"restart {leader}", then=1_000 * MS)
    kill, _ = rows_so_far(board.run, board.view.tiles)
    outages = [fact for cell in kill.cells.values() for fact in cell if fact.quantity is Quantity.DOWNTIME]
    text = earlier(board, (118, 5))
    assert len(outages) == 2
    assert all(part in text for part in (leader, *(fact.wordings[-1] for fact in outages)))
    assert ACTIVE not in text


@pytest.mark.slow
def test_active_faults_that_do_not_fit_are_counted(board):
    for node in board.run.session.spec.nodes:
        board.do(f"slow {node} -- app1 20ms", then=400 * MS)
    board.do("add consumer", then=100 * MS)
    text = earlier(board)
    omitted = int(re.search(r"\+(\d+)\D*$", text)[1])
    assert text.count(ACTIVE) + omitted == 5


@pytest.mark.slow
def test_an_action_without_effect_is_one_fact(board):
    board.do("kill n1", then=500 * MS)
    board.do("heal", then=500 * MS)
    (verdict,) = {facts[0].wordings[0] for facts in rows_so_far(board.run, board.view.tiles)[-1].cells.values()}
    assert board.text(LAST_ACTION, (120, 1)).count(verdict) == 1
    assert f"n1{ACTIVE}" in earlier(board)


@pytest.mark.slow
def test_the_rings_hollow_squares_have_a_key(board):
    sign = LOOK.glyphs.open_block
    assert not any(sign in board.text("ring", size) for size in TILE_SIZES[:2])
    board.do("add node n6", then=1_200 * MS)
    assert all(re.search(f"{sign} [a-z]", board.text("ring", size)) for size in TILE_SIZES[:2])


@pytest.mark.slow
def test_a_groups_earlier_pause_does_not_pass_for_a_result_of_the_latest_action(board):
    board.do("add consumer", then=1_500 * MS)
    (pause,) = re.findall(r"\d+ ms", board.text("broker", TILE_SIZES[0]))
    board.do("slow n1 -- app1 1ms", then=100 * MS)
    assert pause not in board.text("broker", TILE_SIZES[0])


@pytest.mark.slow
def test_a_later_outage_counts_the_partitions_that_the_tile_has_in_addition(board):
    board.do("kill n1", then=1_500 * MS)
    board.do("kill n2", then=1_500 * MS)
    before = len(board.run.readings.of("broker").outcome.down)
    board.do("kill n4", then=1_000 * MS)
    after = len(board.run.readings.of("broker").outcome.down)
    assert 0 < before < after
    assert f"{after - before} more " in board.text(LAST_ACTION, (200, 1))
