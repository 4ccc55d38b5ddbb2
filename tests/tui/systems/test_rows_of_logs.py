"""What a row of log entries says in a small tile."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import played, text_of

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
        assert re.search(rf"n2 down +1 \({behind} behind\)", board.text("raft", SHORT))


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
        assert "n1 paused  " in board.text("raft", SHORT)


def test_a_term_is_marked_only_where_it_begins_in_that_row():
    with played("raft-figure-7") as board:
        rows = [re.findall(r"\bt\d+", row) for row in text_of(board, "raft").splitlines()]
        assert ["t2", "t3"] in rows
        assert "logs t1" in text_of(board, "raft"), "All logs begin in this term, which is no server's."
        assert all(len(marks) == len(set(marks)) for marks in rows)


def test_a_chosen_value_stays_chosen_while_a_higher_ballot_replaces_it():
    with played("paxos-inherited-log") as board:
        seen = ""
        while not board.run.session.timelines["paxos"].committed:
            board.run.step()
            seen += text_of(board, "paxos")
        assert ("[x=1]" in seen, "(x=2)" in seen, "[x=2]" in seen) == (True, True, False)


def test_a_chosen_value_is_not_called_open_when_no_server_runs():
    with played("paxos-inherited-log") as board:
        board.do("kill n1 n2 n3")
        assert re.search("n2 +b2  x=2", text_of(board, "paxos"))


def test_no_row_is_called_uncommitted_just_because_it_has_room_for_the_word():
    with played("raft-figure-7") as board:
        board.do(then=50 * MS)
        assert not re.search(r"n\d .*t1 1 .*uncommitted", text_of(board, "raft"))


def test_a_committed_entry_is_quiet_unless_a_node_that_is_up_lacks_it():
    def kinds():
        return {meaning.partition("that is ")[2] for meaning in board.canvas("raft").marks.legend}

    with closing(Watched()) as board:
        board.do("kill n1", then=300_000)
        assert ("committed, and on every node that is up" in kinds(), "committed" in kinds()) == (True, False)
        board.do("isolate n2", then=300_000)
        assert "committed" in kinds()
