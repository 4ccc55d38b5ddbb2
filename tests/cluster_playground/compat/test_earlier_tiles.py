"""The tile parts of release 1.1.0 still draw, beside their namesakes from 1.2.0."""

from contextlib import closing
from pathlib import Path

import pytest
from helpers.screen.boards import Watched
from helpers.screen.earlier_tiles import band, bands
from helpers.screen.pictures import SIZES, text_of

from tui.tiles.band import USUAL, Arc, Oval, cells_of
from tui.tiles.calm_consensus import draw_calmly
from tui.tiles.member import with_timers


def test_a_band_looks_as_it_did():
    assert bands() == Path(__file__).with_name("earlier_bands.txt").read_text("utf-8")


def test_positional_arguments_select_the_release():
    end, owner, stroke = Arc(0.5, "n1", USUAL)
    assert (end, owner, stroke) == (0.5, "n1", USUAL)
    assert Arc(0.5, "#56b4e9", True).is_thick
    assert Arc(0.5, "#56b4e9", 1).is_thick
    assert Oval(40, 20, 9.0, 9.0, 2.0).thickness == 2


def test_the_oval_of_the_ambiguous_call_works_with_both_releases():
    oval = Oval.within(30, 10, 4)
    assert oval == Oval.within(30, 10, columns=4)
    assert band(oval, {}).splitlines()[:-1] == band(Oval(*oval[:4]), {}).splitlines()[:-1]
    for cell in cells_of(oval):
        assert 0 <= cell.place <= 1
        assert bool(cell.dots[USUAL]) == bool(cell.usual)


@pytest.mark.slow
def test_a_plug_in_draws_a_replicated_log_with_timers(monkeypatch):
    timers = []

    def draw(canvas, scene, consensus):
        members = with_timers(scene, consensus.graph.members)
        timers.extend(member.timer for member in members if member.timer is not None)
        draw_calmly(canvas, scene, consensus.graph._replace(members=members), consensus.logs)

    monkeypatch.setattr("tui.systems.raft.tile.draw_consensus", draw)
    with closing(Watched()) as board:
        assert "copies of the log" in text_of(board, "raft")
        board.do("kill leader(raft)")
        for size in SIZES:
            board.do(then=150_000)
            assert "n5" in text_of(board, "raft", size)
    assert 0 <= min(timers) < max(timers) <= 1
