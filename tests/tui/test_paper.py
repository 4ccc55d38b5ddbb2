"""Pages of cells contain what was written, and repaint only what has changed."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rich.cells import cell_len

from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.widgets.strips import strip_of

PLAIN, BOLD = ink("#ffffff", "#000000"), ink("#ffffff", "#000000", True)

texts = st.text(alphabet=st.sampled_from("ab ●═│あ漢\u0301\u200c\u200d\ufe0f\x07"), max_size=12)


def page_with(*writes: tuple[int, int, str]) -> Paper:
    page = Paper(10, 3, PLAIN)
    for x, y, text in writes:
        page.text(x, y, text, BOLD)
    return page


def test_a_later_text_covers_an_earlier_one() -> None:
    assert page_with((0, 0, "abcdef"), (2, 0, "XY")).plain() == "abXYef\n\n"


def test_what_falls_outside_is_cut_off() -> None:
    page = page_with((-2, 0, "abc"), (8, 1, "abc"), (0, 7, "abc"))
    assert page.plain() == "c\n        ab\n"


def test_a_text_ends_at_its_limit() -> None:
    page = Paper(10, 1, PLAIN)
    page.text(1, 0, "abcdef", PLAIN, until=4)
    assert page.plain() == " abc"


def test_a_wide_character_takes_two_cells_and_is_never_cut_in_two() -> None:
    assert page_with((0, 0, "漢a"), (9, 1, "漢")).chars[:2] == [["漢", "", "a", *" " * 7], [" "] * 10]


@pytest.mark.parametrize("text", ["می\u200cخواهم", "ที่นั่ง", "cafe\u0301"])
def test_marks_without_width_stay_with_their_letter(text: str) -> None:
    assert page_with((0, 0, text)).plain() == f"{text}\n\n"


def test_a_control_character_does_not_reach_the_terminal() -> None:
    assert page_with((0, 0, "a\x07\x1bb")).plain() == "a··b\n\n"


@pytest.mark.slow
@given(texts, st.integers(-3, 12), st.integers(0, 2))
def test_a_row_is_always_as_wide_as_the_page(text: str, x: int, y: int) -> None:
    page = page_with((x, y, text))
    for row in page.rows():
        assert len(row[0]) == len(row[1]) == 10
        assert cell_len("".join(row[0])) == 10
        assert strip_of(row).cell_length == 10


@given(st.text(alphabet="ab漢●", max_size=20), st.integers(1, 12))
def test_a_clipped_text_fits_and_says_that_it_was_clipped(text: str, width: int) -> None:
    clipped = clip(text, width)
    assert cell_len(clipped) <= width
    assert clipped == text or clipped.endswith("…")


@pytest.mark.parametrize(("rows", "seen"), [(2, "It is short."), (3, "It is short. This one needs two rows.")])
def test_a_sentence_is_shown_whole_or_not_at_all(rows, seen):
    canvas = Canvas.blank(16, rows, Look(), {})
    Flow(canvas).say("It is short.").line().say("This one").say("needs two rows.")
    assert canvas.page.plain().split() == seen.split()


def test_a_single_row_ends_with_a_whole_piece():
    canvas = Canvas.blank(20, 1, Look(), {})
    Flow(canvas).say("It has ended").say("and its client does not know")
    assert canvas.page.plain().strip() == "It has ended"
