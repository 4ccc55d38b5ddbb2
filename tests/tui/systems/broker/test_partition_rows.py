"""Each partition's row, and the line below the rows, are true to the machines."""

import random
import re
from collections import Counter
from contextlib import closing, suppress
from typing import NamedTuple

import pytest
from helpers.play import random_move
from helpers.screen.boards import Watched, alone
from helpers.screen.broker_claims import groups, is_short, is_stuck, lagging, leads_on
from helpers.screen.facts import Facts
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import drawn, played, text_of
from helpers.tiers import cases
from msgspec.structs import replace

from playground.health.state import WHOLE
from playground.io.errors import BadInput
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.service import BrokerState
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.input.key_commands import CannotNow
from tui.systems.broker import tile
from tui.systems.broker.hand_overs import NEWS
from tui.systems.broker.partitions import partitions_of

MS = 1_000
USUAL, SMALL, LOW = (36, 19), (24, 12), (36, 6)
"""The canvases at 120x36, at 80x24, and beside a scenario's result."""
WIDE = (55, 19)
"""No word is shortened here, and there are no logs yet."""

ROW = re.compile(r"(?:orders/|p)(\d+) +[-✕‖]?(n\d+|none) +((?:[-+!●○✕‖]n\d+ )*)(.*)")


class Row(NamedTuple):
    leader: str
    signs: dict[str, str]
    """By follower."""
    words: str
    """The rest of the row, and its second line."""
    reader: str
    is_red: bool


def rows_of(board, size=WIDE):
    """By the number of each partition of the topic orders."""
    canvas = drawn(board, "broker", size, is_calm=True)
    lines = [*canvas.page.plain().splitlines(), ""]
    rows = {}
    for y, line in enumerate(lines):
        if found := ROW.match(line):
            second = lines[y + 1] if lines[y + 1].startswith(" ") else ""
            signs = {each[1:]: each[0] for each in found[3].split()}
            is_red = canvas.page.styles[y][0].color.name == canvas.colors.vermilion
            reader = "".join(re.findall(r"c\d+", line[size[0] - 4 :]))
            rows[int(found[1])] = Row(found[2], signs, f"{found[4]} {second}", reader, is_red)
    return rows


def leaders(board):
    return {each.partition.partition: each.leader for each in board.run.session.state("broker").partitions}


def readers(board):
    views = {name: board.run.session.world.view(name, "broker") for name in board.run.session.spec.clients}
    return {each.partition.partition: name for name, view in views.items() for each in getattr(view, "consumed", ())}


# ---------------------------------------------------------------- what the words claim


def is_awaited(f, record, name):
    """A write with acks=all cannot reach this replica, or no controller can reach it or its leader."""
    return name in record.in_sync_replicas and not f.can_commit(record) and len(f.reach(name)) < len(f.servers)


def clients(f):
    return filter(None, (client_of(f.world, name, "broker") for name in f.session.spec.clients))


REASONS = {
    r"no leader": lambda f, record: not f.is_led(record),
    r"no controller": lambda f, record: is_stuck(f, record) and not any(map(f.has_majority, f.up)),
    r"too few in sync|only \d in sync": is_short,
    r"(?:waits for|needs) ((?:n\d+ ?)+)": lambda f, record, names: all(
        is_awaited(f, record, name) for name in names.split()
    ),
    r"leader (?:is )?paused": lambda f, record: f.world.node(record.leader).paused,
    r"leader (?:is )?cut off": lambda f, record: f.runs(record.leader) and not f.can_commit(record),
    r"leader (?:is )?shut down": lambda f, record: f.is_shut_down(record.leader),
    r"clients seek (?:the leader )?(n\d+)": lambda f, record, name: (
        name == record.leader and any(client.session.leader(record.partition) != name for client in clients(f))
    ),
    r"queue": lambda f, record: not is_stuck(f, record) and any(is_stuck(f, each) for each in f.partitions()),
    r"disk is full": lambda f, record: f.is_out_of_space(record.leader),
    r"(n\d+) is fenced": lambda f, record, name: leads_on(f, name, record),
}

OF_PARTITIONS = {
    r"work": lambda f, record: not is_stuck(f, record) and not lagging(record),
    r"(?:is|are) under-replicated": lambda f, record: bool(lagging(record)),
    r"waiting for|(?:is|are) stuck": is_stuck,
    r"ha(?:s|ve) no leader": lambda f, record: not record.leader,
    r"(?:is|are) below min\. ISR": is_short,
    r"cannot move|(?:is|are) moving": lambda f, record: bool(record.adding or record.removing),
}
"""What the line can say of so many partitions."""


def check_followers(f, record, row):
    assert {*row.signs} == {*record.replicas} - {record.leader}, row
    for name, sign in row.signs.items():
        is_in_sync = name in record.in_sync_replicas
        claims = {
            "●": is_in_sync and f.runs(name),
            "!": is_in_sync and f.world.node(name).up and not f.talk(record.leader, name),
            "○": not is_in_sync,
            "✕": not f.world.node(name).up,
            "‖": f.world.node(name).paused,
            "+": name in record.adding,
            "-": name in record.removing,
        }
        assert claims[sign], f"untrue: {sign}{name} in {record}"


def check_rows(f, board, seen):
    rows = rows_of(board)
    down = board.run.monitor.services["broker"].shards_down()
    reading = {name: each for name in f.session.spec.clients if (each := f.world.view(name, "broker"))}
    for record in f.image.of_topic("orders"):
        row = rows[record.partition.partition]
        assert row.leader == (record.leader or "none")
        assert row.is_red == (f"orders/{record.partition.partition}" in down or WHOLE in down), f"untrue: red in {row}"
        check_followers(f, record, row)
        reasons = {pattern: found for pattern in REASONS if (found := re.search(pattern, row.words))}
        for pattern, found in reasons.items():
            assert REASONS[pattern](f, record, *found.groups()), f"untrue: {found[0]} in {record}"
        assert reasons or not is_stuck(f, record), f"no reason: {row}"
        if name := row.reader:
            owns = name in reading and any(each.partition == record.partition for each in reading[name].consumed)
            is_assigned = any(record.partition in it.assignment for it in members_called(f, name))
            assert owns or is_assigned, f"untrue: {name} reads {record.partition}"
        seen.update([*reasons, *row.signs.values()])


def members_called(f, name):
    """While a group has no coordinator, the picture has its members from the group's log."""
    stored = f.session.state("broker").uncoordinated().values()
    return [each for group in (*groups(f), *stored) for each in group.members.values() if each.client == name]


def check_line(f, board, seen):
    watched = board.run.monitor.services["broker"]
    wordings = watched.narrator.response(watched.state(), None).wordings
    assert len(wordings[-1]) <= 22, wordings
    assert not any(each[0].isupper() or each.endswith(".") for each in wordings), wordings
    line = wordings[0]
    if found := re.match(r"(?:\d+ of|all) \d+ partitions (.*)", line):
        (holds,) = [holds for pattern, holds in OF_PARTITIONS.items() if re.match(pattern, found[1])]
        count = sum(bool(holds(f, record)) for record in f.partitions())
        total = len(f.partitions())
        subjects = (f"{count} of {total} ", *[f"all {total} "] * (count == total))
        assert line.startswith(subjects), f"untrue: {line}"
        seen["line"] += 1
    if re.match(r"\d+ partition moves? waits? for ", line):
        moving = [record for record in f.partitions() if record.adding or record.removing]
        targets = {name for record in moving for name in record.replicas if name not in record.removing}
        assert any(line.startswith(f"{count} ") for count in range(len(moving) + 1)), f"untrue: {line}"
        assert not any(re.search(rf"\b{name}\b", line) for name in {*f.world.names} - targets), f"untrue: {line}"
    if re.match(r"copying \d+ replica", line):
        assert line.startswith(f"copying {sum(len(record.adding) for record in f.partitions())} "), f"untrue: {line}"


def check(moves, waits=(20, 300, 700)):
    """Play the commands that `moves` gives for a session, and count the kinds of claim that were checked."""
    seen = Counter()
    with alone("broker") as board:
        facts = Facts(board.run.session, "broker")
        board.do(then=100 * MS)
        for commands in moves(board.run.session):
            with suppress(BadInput):
                board.do(*commands)
            for wait in waits:
                board.do(then=wait * MS)
                if facts.image.offset == board.run.session.state("broker").image.offset:
                    check_rows(facts, board, seen)
                    check_line(facts, board, seen)
    return seen


def drawn_moves(seed, count=5):
    def moves(session):
        chance = random.Random(f"rows {seed}")
        for _ in range(count):
            with suppress(CannotNow):
                yield random_move(chance, session)

    return moves


def given(*commands):
    return lambda _: [[each] for each in commands]


@pytest.mark.parametrize("seed", cases(slow=[2, 3], long=[1, *range(4, 30)]))
def test_rows_and_line_are_true_on_drawn_sequences(seed):
    assert check(drawn_moves(seed))


@pytest.mark.slow
def test_partitions_that_are_stuck_for_different_reasons_each_give_their_own():
    seen = check(given("pause n4", "isolate n2", "kill n5"))
    assert {"●", "!", "○", "‖", "line", "no leader"} <= {*seen}
    assert all(any(words in each for each in seen) for words in ("too few", "waits for", "paused", "cut off"))


def test_a_partition_that_only_a_controller_could_mend_says_that_there_is_none():
    assert check(given("kill n1 n2 n3"), waits=(20,))["no controller"]


@pytest.mark.slow
def test_a_partition_stays_down_while_a_producer_seeks_its_new_leader():
    assert any("clients seek" in each for each in check(given("kill n3"), waits=(700, *[50] * 6)))


def test_a_row_that_overlooks_a_dead_follower_is_noticed(monkeypatch):
    monkeypatch.setattr(BrokerState, "blocked", BrokerState.leaderless)
    with pytest.raises(AssertionError, match="no reason"):
        check(given("kill n3"), waits=(20,))


@pytest.mark.slow
def test_rows_that_take_down_from_the_servers_instead_of_the_meter_are_noticed(monkeypatch):
    def of_servers(state, with_internal, down):
        return partitions_of(state, with_internal, state.down_shards(is_read=False))

    monkeypatch.setattr(tile, "partitions_of", of_servers)
    with pytest.raises(AssertionError, match="untrue: red"):
        check(given("slow n4 -- n3 200ms", "isolate n2"), waits=(1_000,))


# ---------------------------------------------------------------- news


def marks(board, size, kind="n"):
    """By partition: the former and the present leader, or with the `kind` c the readers."""
    pair = re.compile(rf"({kind}\d+) ?→ ?({kind}\d+)")
    found = {number: pair.search(row.words) for number, row in rows_of(board, size).items()}
    return {number: each.groups() for number, each in found.items() if each}


def changes(before, after):
    return {number: (before[number], after[number]) for number in before if before[number] != after[number]}


@pytest.mark.slow
def test_a_second_line_is_connected_to_its_partition():
    with alone("broker") as board:
        board.do("partition n1 n2 n3 app1 c1 c2 | n4 n5 app2", then=1_500 * MS)
        lines = drawn(board, "broker", USUAL, is_calm=True).page.plain().splitlines()
        second_lines = [y for y, line in enumerate(lines) if "→" in line and not line.startswith("p")]
        assert second_lines
        assert all(lines[y - 1].startswith("p") and lines[y].startswith("└") for y in second_lines)


def test_the_rows_have_headed_columns_and_records_move_along_them():
    with alone("broker") as board:
        pictures = []
        for _ in range(5):
            board.do(then=40 * MS)
            pictures.append(drawn(board, "broker", USUAL, is_calm=True).page.plain())
        assert re.search("leader +followers +consumer", pictures[0])
        assert re.search(r"p0 +n1 +●n2 +●n3 .* c1", pictures[0])
        assert "→" not in pictures[0]
        assert len(set(pictures)) > 2


@pytest.mark.slow
def test_a_new_leader_is_marked_with_the_old_one_while_that_is_away():
    with alone("broker") as board:
        before = leaders(board)
        board.do("kill n3", then=1_500 * MS)
        expected = changes(before, leaders(board))
        assert expected
        for size in (USUAL, SMALL, LOW):
            assert marks(board, size) == expected, size
        board.do(then=NEWS)
        assert marks(board, USUAL) == expected
        board.do("restart n3", then=NEWS)
        assert "n3" not in [former for former, _ in marks(board, USUAL).values()]


@pytest.mark.slow
def test_a_leader_that_only_the_controller_misses_stays_marked_as_the_old_one():
    with alone("broker") as board:
        before = leaders(board)
        board.do("cut n1 -- n4", then=1_500 * MS + 2 * NEWS)
        assert marks(board, USUAL) == changes(before, leaders(board)) != {}


@pytest.mark.slow
def test_a_group_says_that_it_rebalances_and_then_marks_each_new_reader_with_the_old_one():
    with alone("broker") as board:
        before = readers(board)
        board.do("add consumer", then=600 * MS)
        assert all("rebalancing" in row.words for row in rows_of(board, USUAL).values())
        board.do(then=900 * MS)
        expected = changes(before, readers(board))
        assert "c3" in [present for _, present in expected.values()]
        assert marks(board, USUAL, "c") == marks(board, SMALL, "c") == expected


@pytest.mark.slow
def test_a_low_picture_keeps_the_rows_with_news_and_counts_the_others():
    spec = replace(spec_of("broker", ()), nodes=tuple(f"n{number}" for number in range(1, 13)))
    with closing(Watched(spec)) as board:
        board.do("topic alter orders --partitions 12", then=1_500 * MS)
        before = leaders(board)
        board.do("kill n10", then=1_500 * MS)
        expected = changes(before, leaders(board))
        assert expected
        for size in (USUAL, LOW):
            assert marks(board, size) == expected, size
        assert f"and {12 - len(rows_of(board, LOW))} more" in drawn(board, "broker", LOW, is_calm=True).page.plain()


@pytest.mark.slow
def test_the_bar_of_a_new_replica_is_as_full_as_its_log():
    with alone("broker") as board:
        board.do(then=4_000 * MS)
        board.do("kill app1 app2")  # The replication of new records would use up the quota.
        board.do("reassign orders/0 n1 n2 n4 --throttle 200B/s on c1")
        shares = set()
        for _ in range(4):
            board.do(then=500 * MS)
            state = board.run.session.state("broker")
            key = state.partitions[0].partition
            share = state.end_of(key, "n4") / state.end_of(key, "n1")
            row = rows_of(board)[0]
            assert (row.signs["n4"], row.signs["n3"]) == ("+", "-")
            bar = re.search(r"copying (\S+)", row.words)[1]
            assert bar.count("━") == int(share * len(bar))
            shares.add(share)
        assert len(shares) > 1


def test_even_one_unread_record_is_shown_while_its_reader_stands_still():
    with alone("broker") as board:
        board.do("kill app1 app2", then=300 * MS)
        board.do("pause c1", "produce orders k v --partition 0 on c3", then=100 * MS)
        assert "1 unread" in rows_of(board)[0].words


# ---------------------------------------------------------------- other sizes and looks


@pytest.mark.parametrize("size", [USUAL, SMALL, (62, 40), (76, 14), (116, 22)])
def test_every_size_says_why_each_partition_is_stuck(size):
    with alone("broker") as board:
        board.do("kill n3", then=20 * MS)
        text = drawn(board, "broker", size, is_calm=size[0] < 40).page.plain()
        assert (text.count("waits for n3"), text.count("no leader")) == (3, 1), "n3 leads one, and follows in three."


@pytest.mark.slow
@pytest.mark.parametrize("size", [USUAL, SMALL])
def test_the_key_explains_no_sign_that_the_rows_lack(size):
    with alone("broker") as board:
        board.do("partition n3 n5 | n1 n2 n4")
        for _ in range(4):
            board.do(then=300 * MS)
            text = drawn(board, "broker", size, is_calm=True).page.plain()
            rows = "".join(line for line in text.splitlines() if ROW.match(line) or line.startswith("   "))
            explained = re.findall(r"([!●○▮]) (?:away|in sync|out of|unread)", text)
            assert all(sign in rows for sign in explained), text


def test_without_colours_or_unicode_the_states_of_followers_and_partitions_still_differ():
    with alone("broker") as board:
        board.do("isolate n2", then=900 * MS)
        board.do("kill n4", then=400 * MS)
        canvas = drawn(board, "broker", WIDE, look=Look(glyphs=ASCII, monochrome=True), is_calm=True)
        text = "".join(map(in_ascii, canvas.page.plain()))
        in_sync, out_of_sync, dead = (re.search(rf"(\S){name}", text)[1] for name in ("n3", "n2", "n4"))
        assert len({in_sync, out_of_sync, dead}) == 3
        down = board.run.monitor.services["broker"].shards_down()
        assert {f"orders/{number}" for number in re.findall(r"p(\d)x", text)} == down != set()


@pytest.mark.slow
def test_a_wide_table_has_the_offsets_of_each_leader():
    with played("broker-slow-follower") as board:
        board.run.run_to(2_500 * MS)
        state = board.run.session.state("broker")
        text = text_of(board, "broker", (140, 24))
        assert re.search("end +watermark", text)
        for record in state.partitions:
            own = state.states[record.leader].replicas[record.partition]
            assert re.search(rf"p{record.partition.partition} .* {own.log.end_offset} +{own.high_watermark}\b", text)
