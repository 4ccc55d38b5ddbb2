"""The broker's picture agrees with the logs and the metadata."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import drawn, played
from helpers.screen.piloting import answer, let_pass, newcomer

from playground.scripts.files.scenario import read_scenario

MS = 1_000
pytestmark = pytest.mark.slow


def test_a_new_leader_is_never_none():
    with alone("broker") as board:
        board.do("kill n3", then=500 * MS)
        while board.run.session.state("broker").leaderless():
            board.do(then=200)
        assert "no leader" not in board.text("broker", (40, 16))


def test_a_record_of_a_transaction_is_readable_only_once_that_has_committed():
    text = 'title = "t"\n[cluster]\nservices = ["broker"]\nbroker.client.transactional_id = "bank"'
    with closing(Watched(read_scenario(text, "t", "t").spec)) as board:
        board.do(then=1_000 * MS)
        board.do("topic create money --partitions 1", then=300 * MS)
        seen = []
        for commands in (("begin", "produce"), ("abort",), ("begin", "produce", "commit")):
            for each in commands:
                board.do("produce money k v" if each == "produce" else f"transaction {each}", then=500 * MS)
            row = next(line for line in board.text("broker", (70, 16)).splitlines() if "leader, epoch" in line)
            seen.append("".join(re.findall("[?xAC■]", row)))
    assert seen == ["?", "xA", "xA■C"]


def test_records_that_a_replica_must_drop_do_not_make_it_less_behind():
    with played("two-designs-acks-all-and-acks-1") as board:
        board.do(then=3_450 * MS - board.run.now)
        state = board.run.session.state("acks_1")
        (record,) = state.partitions
        log = state.states[record.leader].replicas[record.partition].log
        since_the_fail_over = sum(len(each.records) for each in log.batches if each.partition_leader_epoch > 0)
        assert f"down, {since_the_fail_over} behind" in board.text("acks_1", (60, 16))


def test_a_consumer_of_hidden_partitions_stands_beside_none_of_the_others():
    with played("broker-rebalance-eager") as board:
        board.do(then=2_000 * MS - board.run.now)
        rows = [line for line in board.text("broker", (40, 12)).splitlines() if "c3" in line]
        (group,) = board.run.session.timelines["broker"].state().groups.values()
        (theirs,) = [len(each.assignment) for each in group.group.members.values() if each.client == "c3"]
        assert [f" more partitions; c3 has {theirs}" in each for each in rows] == [True]


def test_a_record_that_a_consumer_has_read_is_not_drawn_as_unreadable_when_its_leader_dies():
    with alone("broker") as board:
        board.do(then=1_000 * MS)
        board.do("kill n1", then=400 * MS)
        text = board.text("broker", (120, 24))
        row = next(line for line in text.splitlines() if "in sync" in line and "░" in line)
        assert f"c1 next: {row.count('░')}" in text


def test_a_leader_that_is_cut_off_is_down_only_for_producers_that_wait_for_all():
    with played("two-designs-acks-all-and-acks-1") as board:
        board.do(then=1_900 * MS - board.run.now)
        healths = [
            {health.value for at, health in board.run.monitor.lane(name) if at > 1_000 * MS}
            for name in ("acks_all", "acks_1")
        ]
        assert healths == [{"down"}, {"degraded"}]
        board.do(then=200 * MS)
        assert not re.search("n[23] .*□", board.text("acks_all", (60, 16)))


async def test_the_answer_to_a_new_consumer_is_no_bare_number():
    app = newcomer(spec_of("broker", ()))
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "add consumer")
        await let_pass(app, pilot, 1_250 * MS)
        assert '--group billing": ok' in app.main.console.plain


def test_brokers_are_down_if_no_partition_can_commit_whatever_the_causes():
    with alone("broker") as board:
        board.do("kill n1 n2", then=2_000 * MS)
        board.do("kill n4", then=500 * MS)
        assert "✕ 6 of 6 partitions are unavailable" in board.text("broker")


def test_a_consumer_outside_its_group_is_said_to_be_paused():
    with alone("broker") as board:
        board.do("pause c1", then=2_000 * MS)
        assert "c1 (paused) outside the group" in board.text("broker")


def test_the_key_has_no_sample_in_the_colour_of_a_node():
    with alone("broker") as board:
        canvas = drawn(board, "broker")
        y, line = next((y, line) for y, line in enumerate(canvas.page.plain().splitlines()) if "● in sync" in line)
        sample = canvas.page.styles[y][line.index("● in sync")]
        assert sample.color.name not in canvas.colors.nodes
