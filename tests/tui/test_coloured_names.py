"""Servers' names are coloured wherever a page has them."""

from rich.style import Style

from tui.drawing.names import color_names
from tui.drawing.paper import Paper
from tui.drawing.style import Look


def test_a_word_of_any_sentence_is_not_coloured_for_a_server_of_that_name():
    look = Look()
    plain = Style(color=look.palette.text)
    page = Paper(20, 1, plain)
    page.text(0, 0, "n2 is the leader", plain)
    color_names(page, ("n2", "the"), look)
    coloured = [char for char, style in zip(page.chars[0], page.styles[0], strict=True) if style != plain]
    assert "".join(coloured) == "n2"
