"""What a row of log entries says in a small tile."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import LESSON, SMALL_TILE, TILE, ZOOM, drawn, grid_of, played, step_until, text_of

from tui.drawing.theme import term_color

SMALL, SHORT = (40, 20), (40, 11)


def watched(kind="raft", **settings):
    """n3 leads Raft, and n4 Paxos."""
    return closing(Watched(spec_of(kind, tuple(settings.items()))))


def test_unsaved_entries_are_explained_while_there_are_any():
    with watched() as board:
        assert "italic" not in board.text("raft", SMALL)
        board.do("disk n1 full", then=300 * MS)
        assert all("italic: unsaved" in board.text("raft", size) for size in (SMALL, SHORT))


def test_a_short_row_says_in_words_how_far_its_log_is_behind():
    with watched() as board:
        board.do("kill n2", then=1_000 * MS)
        behind = board.run.session.world.machine("n3", "raft").state.log.last_index - 1
        assert re.search(rf"n2 +down +(1 +)?{behind} behind", board.text("raft", SHORT))


def test_nobody_is_behind_the_long_log_of_a_deposed_leader():
    with watched(check_quorum=False) as board:
        board.do("partition n3 app1 app2 c1 c2 c3 | n1 n2 n4 n5", *(f"put x {each}" for each in range(20)))
        board.do(then=400 * MS)
        text = board.text("raft", SMALL)
        assert ("old leader" in text, "behind" in text) == (True, False)


@pytest.mark.parametrize(("kind", "old", "keep"), [("raft", "n3", "keep_entries"), ("paxos", "n4", "keep_slots")])
def test_a_dead_leaders_last_entry_does_not_become_final_when_the_others_take_a_snapshot(kind, old, keep):
    with watched(kind, snapshot_after=4, **{keep: 1}) as board:
        board.do(f"cut {old} -> *", "put x 1", then=10 * MS)
        board.do(f"kill {old}", then=1_500 * MS)
        meanings = " ".join(board.canvas(kind, SMALL).marks.legend)
        assert "older than another node's snapshot" in meanings


def test_a_short_row_says_that_its_server_is_paused():
    with watched() as board:
        board.do("pause n1")
        assert re.search(r"n1 +t1 paused  ", board.text("raft", SHORT))


def terms_of(board, name):
    return [each.term for each in board.run.session.world.machine(name, "raft").state.log.entries]


def conflicts_in(text):
    found = {name: [index for index, cell in row.items() if "≠" in cell] for name, row in grid_of(text).items()}
    return {name: indexes for name, indexes in found.items() if indexes}


@pytest.mark.parametrize("size", [LESSON, ZOOM])
def test_figure_7_has_each_term_below_its_index_and_on_its_colour(size):
    with played("raft-figure-7") as board:
        canvas = drawn(board, "raft", size)
        grid = grid_of(canvas.page.plain())
        assert len(grid) == 7
        for name, row in grid.items():
            assert {index: int(cell.strip("≠┃")) for index, cell in row.items()} == dict(
                enumerate(terms_of(board, name), 1)
            )
        cells = (cell for row in canvas.page.rows() for cell in zip(*row, strict=True))
        coloured = {(int(char), style.bgcolor.name) for char, style in cells if char.isdigit() and style.underline}
        assert coloured == {(term, term_color(term)) for term in range(1, 8)}


def test_an_entry_conflicts_with_the_leaders_and_without_a_leader_with_the_most_common_one():
    with played("raft-figure-7") as board:
        assert conflicts_in(text_of(board, "raft")) == {"n4": [11], "n5": [11], "n6": [6, 7], "n7": [*range(4, 12)]}
    with watched(check_quorum=False) as board:
        board.do("partition n3 app1 app2 | rest", "put x 1", then=600 * MS)
        assert board.run.session.leader("raft") != "n3"
        assert list(conflicts_in(text_of(board, "raft", TILE))) == ["n3"]


def test_one_value_in_two_ballots_is_no_conflict():
    with played("paxos-inherited-log") as board:
        step_until(board, lambda: re.search("3 x=2", text_of(board, "paxos")))
        rows = [row for row in text_of(board, "paxos").splitlines() if "x=" in row]
        assert any("2 x=2" in row for row in rows)
        assert all(bool(re.search(r"≠.?\d x=", row)) == ("x=1" in row) for row in rows)


def test_a_transaction_that_the_keepers_leader_has_skipped_is_a_conflict():
    with watched("keeper") as board:
        old = board.run.session.leader("keeper")
        log = board.run.session.world.machine(old, "keeper").state.zab.state.log
        before = log.last_zxid
        step_until(board, lambda: log.last_zxid > before)
        board.do(f"isolate {old}", then=1_500 * MS)
        assert re.findall(r"(n\d) [\d ┃]+≠", text_of(board, "keeper", (150, 38))) == [old]


def test_the_smallest_tile_tells_a_live_follower_from_a_dead_one():
    with watched() as board:
        board.do("kill n2", then=1_000 * MS)
        for _ in range(10):
            board.do(then=7 * MS)
            text = text_of(board, "raft", SMALL_TILE)
            ends = {name: int(end) for name, end in re.findall(r"(?m)^.(n\d) .*?(-?\d+)$", text)}
            assert all(ends[name] == len(terms_of(board, name)) for name in ("n1", "n3", "n4", "n5")), text
            assert ends["n2"] < ends["n1"] - 1, "A log that is behind is visibly shorter."
            assert re.search(r"✕n2 .* down", text)


def test_the_smallest_tile_says_who_wins_and_with_how_many_votes():
    with watched() as board:
        board.do("kill n3")
        step_until(board, lambda: board.run.session.timelines["raft"].leader)
        winner = board.run.session.world.machine(board.run.session.timelines["raft"].leader, "raft").state
        text = text_of(board, "raft", SMALL_TILE)
        assert re.search(rf"♛{winner.name} +t{winner.current_term} leader", text)
        assert f"{winner.name} has {sum(winner.votes.values())} votes" in text


def test_a_chosen_value_stays_chosen_while_a_higher_ballot_replaces_it():
    with played("paxos-inherited-log") as board:
        seen = ""
        while not board.run.session.timelines["paxos"].committed:
            board.run.step()
            seen += text_of(board, "paxos")
        assert [bool(re.search(cell, seen)) for cell in (r"\[\d x=1]", r"\(\d x=2\)", r"\[\d x=2]")] == [
            True,
            True,
            False,
        ]


def test_a_chosen_value_is_not_called_open_when_no_server_runs():
    with played("paxos-inherited-log") as board:
        board.do("kill n1 n2 n3")
        assert re.search("n2 +2 x=2", text_of(board, "paxos"))


@pytest.mark.slow
def test_a_committed_entry_is_quiet_unless_a_node_that_is_up_lacks_it():
    def kinds():
        return {meaning.partition("that is ")[2] for meaning in board.canvas("raft").marks.legend}

    with alone("raft") as board:
        board.do("kill n1", then=300_000)
        assert ("committed, and on every node that is up" in kinds(), "committed" in kinds()) == (True, False)
        board.do("isolate n2", then=300_000)
        assert "committed" in kinds()
