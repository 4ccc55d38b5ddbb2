"""The console prints the records that a typed `consume` receives."""

import pytest
from helpers.screen.boards import alone
from helpers.screen.hunting import MS
from helpers.screen.piloting import answer, let_pass, opened

from playground.cluster.subscriptions import received_by
from playground.config.default_cluster import showcase
from tui.live.received_lines import WORKLOAD_INTERVAL, ReceivedLines


def lines_during(board, received, milliseconds):
    lines = []
    for _ in range(milliseconds // 50):
        board.do(then=50 * MS)
        lines += [text for text, _ in received.pop_lines()]
    return lines


@pytest.mark.parametrize("command", ["consume orders", "consume orders --group mine --auto-store false"])
def test_a_produced_record_is_printed_once_and_the_workload_does_not_flood_the_console(command):
    with alone("broker") as board:
        received = ReceivedLines(board.run)
        board.do(command)
        assert len(lines_during(board, received, WORKLOAD_INTERVAL // MS // 2)) == 1
        board.do("produce orders k1 hello")
        (line,) = lines_during(board, received, 500)
        assert "k1 = hello" in line
        assert not list(ReceivedLines(board.run).pop_lines()), "A new screen repeats nothing."


def test_a_consumer_that_was_only_added_to_the_group_prints_nothing():
    with alone("broker") as board:
        received = ReceivedLines(board.run)
        request_id = board.run.do("add consumer").request_id
        assert not lines_during(board, received, 1_500)
        assert received_by(board.run.session, request_id).total


def test_a_subscription_gets_neither_other_reads_nor_the_records_of_its_successor():
    with alone("broker") as board:
        board.do("topic create news --partitions 1", then=300 * MS)
        first = board.run.do("consume news on c3").request_id
        board.do("produce news a 1", "produce news b 2", then=500 * MS)
        board.do("consume news/0 on c3", then=200 * MS)
        second = board.run.do("consume orders on c3").request_id
        board.do(then=500 * MS)
        assert received_by(board.run.session, first).text == "2 records: news/0:0 a = 1, news/0:1 b = 2"
        assert received_by(board.run.session, second).total


@pytest.mark.slow
async def test_the_status_line_shows_a_record_that_the_user_has_produced():
    async with opened(spec=showcase()) as (app, pilot):
        await let_pass(app, pilot, 500 * MS)
        answer(app, "consume orders")
        answer(app, "produce orders k1 hello")
        await let_pass(app, pilot, 1_000 * MS)
        assert "k1 = hello" in app.main.status.plain
