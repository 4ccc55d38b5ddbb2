"""A picture's labels are translated in place, and nothing else in the picture changes."""

import pytest
from rich.cells import cell_len
from rich.style import Style

from playground.teaching.lessons.catalogue import translated_labels
from tui.dashboard.translation import translate_labels
from tui.drawing.paper import Paper

CHINESE = translated_labels("zh")


def page_with(text):
    page = Paper(len(text), 1, Style())
    page.text(0, 0, text, Style())
    return page


def test_each_translation_has_the_values_of_its_label_and_fits_between_its_borders():
    values = ("n1", "22", "x=3")
    for english, chinese in CHINESE:
        page = page_with(f"│{english.format(*values)}│")
        translate_labels(page, CHINESE)
        before, label, after = page.plain().split("│")
        assert (before, label.strip(), after) == ("", chinese.format(*values).strip(), "")
        assert cell_len(page.plain()) == page.width
        assert all(value in label for value in values[: english.count("{")])


@pytest.mark.parametrize("text", ["role=leader", '"down"', "/leader", "n1 is down", "leader of p0", "leaders"])
def test_data_and_parts_of_sentences_stay_as_they_are(text):
    page = page_with(text)
    translate_labels(page, CHINESE)
    assert page.plain() == text


def test_a_row_of_like_labels_is_no_sentence():
    page = page_with("offset 0 offset 1")
    translate_labels(page, CHINESE)
    assert page.plain() == "偏移量 0 偏移量 1"


def test_a_value_keeps_its_colour_when_it_changes_places():
    red = Style(color="red")
    page = page_with("accepted red in 2.n1")
    page.text(len("accepted "), 0, "red", red)
    translate_labels(page, CHINESE)
    assert [char for char, style in zip(page.chars[0], page.styles[0], strict=True) if style == red] == list("red")
