"""A calm ring, and a rebalance with its sources, its receivers and its end, against the messages and the disks."""

import re
from collections import Counter
from dataclasses import replace

import pytest
from helpers.screen.boards import LOOK, alone
from helpers.tiers import cases

from algorithms.machine import Received, Save
from algorithms.ring.messages import KeysFetched
from playground.systems.ring.movement import shares_of
from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.input.actions import add_machine
from tui.systems.ring.transfer import AFTERWARDS

MS = 1_000
SMALL, USUAL, LARGE = (24, 10), (36, 19), (62, 39)
"""The ring's canvas at 80x24, 120x36 and 200x60. Only the last is not calm."""
ROW = re.compile(r"(?:((?:n\d+ )+)▸|to|\d nodes ▸) (n\d+)\s+▆+ +(\d+) of +(\d+)")
QUICK = {"remove_dead_after": 100 * MS, "suspicion_time": 200 * MS}


class Film:
    """Consecutive frames of the ring's picture."""

    def __init__(self, board):
        self.board = board
        self._frames = Board()

    def canvas(self, size, look=LOOK, seconds=0.15):
        picture = self._frames.take(self.board.run, self.board.view, seconds)
        canvas = Canvas.blank(*size, look, picture.machines)
        self.board.run.log.displays["ring"].picture(canvas, replace(picture.scene("ring"), is_calm=size != LARGE))
        return canvas

    def text(self, size):
        return self.canvas(size).page.plain()


def state_of(board):
    return board.run.session.state("ring")


def keys_of(board):
    return {name: set(each.storage.keys) for name, each in state_of(board).states.items()}


def run_until(board, condition):
    for _ in range(500):
        if condition(state_of(board)):
            return
        board.do(then=20 * MS)
    raise AssertionError("The condition never held.")


def bars(text):
    """By receiver: its sources, the copies that have arrived, and all that must."""
    return {name: (sources.split(), int(arrived), int(total)) for sources, name, arrived, total in ROW.findall(text)}


def watch_senders(board):
    """The set of (source, receiver, key) that grows whenever a node stores a key from another's `KeysFetched`."""
    sent = set()

    def observe(seen):
        event = getattr(seen, "event", None)
        if isinstance(event, Received) and isinstance(event.message, KeysFetched):
            cells = (each.cell for each in seen.effects if isinstance(each, Save))
            sent.update((event.source, seen.node, cell.rpartition("/")[2]) for cell in cells)

    board.run.session.world.add_observer(observe)
    return sent


def test_a_calm_ring_has_its_nodes_its_counts_and_a_write_that_moves():
    with alone("ring") as board:
        film, places = Film(board), set()
        for _ in range(30):
            board.do(then=30 * MS)
            text = film.text(USUAL)
            assert set(re.findall(r"[a-z]\w*|\d+", text)) <= {
                *keys_of(board),
                "240",
                "keys",
                "3",
                "copies",
                "each",
                "write",
            }
            places.add(text.find("•"))
        assert len(places) > 5
        for size in (SMALL, USUAL, (36, 10)):
            text = film.text(size)
            assert all(words in text for words in ("240 keys", "3 copies each")), text
            assert Counter(re.findall(r"n\d", text)) == dict.fromkeys(keys_of(board), 2)
        board.view.chosen = {"ring": "k7"}
        assert all(words in film.text(USUAL) for words in ("1st", "k7 walks"))


CHANGES = cases(
    quick=["add node n6"], slow=["kill n3", "add node n6; add node n7"], long=["remove node n2", "weight n1 2"]
)


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("size", cases(quick=[USUAL], long=[(LARGE,)]))
def test_each_bar_counts_the_copies_on_its_nodes_disk_names_their_senders_and_only_grows(change, size):
    with alone("ring", **QUICK) as board:
        film, before, sent = Film(board), keys_of(board), watch_senders(board)
        board.do(*change.split("; "))
        run_until(board, lambda state: state.ring.coming)
        board.do(then=100 * MS)
        latest = {}
        while state_of(board).ring.coming:
            canvas, state = film.canvas(size), state_of(board)
            text = canvas.page.plain()
            shown = bars(text)
            moves = state.timeline.memory.movement.moves
            for name, (sources, arrived, total) in shown.items():
                due = {key for key, node in moves if node == name}
                assert (arrived, total) == (len(due & keys_of(board)[name]), len(due)), text
                assert not due & before.get(name, set())
                senders = {source for source, receiver, key in sent if receiver == name and key in due}
                assert set(sources) == senders or f"{len(senders)} nodes ▸ {name}" in text, text
                assert arrived >= latest.get((state.ring.epoch, name), 0)
                latest[state.ring.epoch, name] = arrived
            assert tuple(sum(each[column] for each in shown.values()) for column in (1, 2)) == state.copies, text
            assert re.search("[►▼◄▲]", text)
            board.do(then=40 * MS)
        assert latest
        assert re.search("▸ n.*\n?.*▆", film.text(size)), "it still shows where the keys went"
        board.do(then=AFTERWARDS)
        assert not re.search("[▆►▼◄▲]", film.text(USUAL))


def test_each_line_of_a_join_leads_to_the_new_node_and_copies_move_along_it():
    with alone("ring") as board:
        film, places = Film(board), set()
        board.do("add node n6")
        for _ in range(10):
            board.do(then=30 * MS)
            canvas = film.canvas(USUAL)
            cells = [(x, y, char) for y, row in enumerate(canvas.page.chars) for x, char in enumerate(row)]
            places |= {(x, y) for x, y, char in cells if char == "●"}
        names = [each for each in canvas.marks.targets if each.kind == "node" and each.y < USUAL[1] - 2]
        heads = [(x, y) for x, y, char in cells if char in "►▼◄▲"]
        nearest = {min(names, key=lambda it: abs(it.x + it.width / 2 - x) + 2 * abs(it.y - y)).value for x, y in heads}
        assert nearest == {"n6"}
        assert len(places) > 10
        board.do("kill n6")
        assert not re.search("[●►▼◄▲]", film.text(USUAL))


@pytest.mark.slow
def test_the_names_on_a_calm_ring_stay_in_place_when_a_node_joins():
    def names(board):
        rows = Film(board).text(USUAL).splitlines()[: USUAL[1] - 2]
        return {(name[0], name.start(), y) for y, row in enumerate(rows) for name in re.finditer("n[1-5]", row)}

    with alone("ring") as board:
        before = names(board)
        board.do(*add_machine(board.run.session).commands)
        for _ in range(4):
            board.do(then=500 * MS)
            assert names(board) == before
        assert len(before) == 10


def test_after_a_join_the_copies_that_former_replicas_still_hold_are_counted_apart():
    with alone("ring") as board:
        board.do("add node n6", then=100 * MS)
        run_until(board, lambda state: not state.ring.coming)
        extra = sum(map(len, keys_of(board).values())) - 720
        assert extra > 0
        for size in (SMALL, USUAL, LARGE):
            text = Film(board).text(size)
            assert re.search(rf"(?s)720 copies.* {extra} (more )?to delete", text), text
        board.do("kill n1")
        assert "▆" not in Film(board).text(USUAL), "the bars would pass for the answer to the kill"


@pytest.mark.slow
def test_twelve_nodes_get_fair_shares_and_a_small_tile_counts_their_copies_together():
    with alone("ring") as board:
        for _ in range(7):
            board.do(*add_machine(board.run.session).commands)
        run_until(board, lambda state: len(state.ring.coming) == 12)
        board.do(then=100 * MS)
        arrived, total = state_of(board).copies
        assert re.search(rf"to 7 nodes ▆+ +{arrived} of {total}", Film(board).text(SMALL))
        assert re.findall(r"to (n\d+) +▆", Film(board).text(USUAL)) == [f"n{number}" for number in range(6, 13)]
        for width in range(16, 70, 9):
            for height in range(3, 24, 4):
                text = Film(board).canvas((width, height), Look(glyphs=ASCII)).page.plain()
                assert "?" not in map(in_ascii, text)
        run_until(board, lambda state: not state.ring.coming)
        assert min(shares_of(state_of(board).states["n1"].hash_ring).values()) > 0.5 / 12


def test_the_row_of_machines_does_not_cover_a_ring_beside_narrow_figures():
    with alone("ring") as board:
        canvas = board.canvas("ring", (60, 20))
        row = next(each.y for each in canvas.marks.targets if each.value == "app1")
        assert all(each.y < row for each in canvas.marks.targets if each.kind == "item")
