"""A link keeps its address when a lesson is divided into pages and captions."""

import pytest

from playground.teaching.lessons.parser import read_lesson
from playground.teaching.lessons.slides import paragraphs_of
from tui.drawing.passages import caption_lines

FRONT = '+++\ntitle = "x"\nabout = "x"\norder = 1\nseed = 1\n+++\n'
END_OF_PAGE = "```run\nwait 1ms\n```"
ADDRESS = "https://example.org/a_(b)?c=1&d"
DEFINITION = f'[the  Paper]:\n  <{ADDRESS}> "A title"'


def shown(*parts: str) -> str:
    pages = read_lesson(FRONT + "\n\n".join(parts), "x", "x.md").pages
    passages = [each for page in pages for slide in paragraphs_of(page.text) for each in slide.text]
    return "\n".join(line.text for line in caption_lines(passages, 400))


@pytest.mark.parametrize("link", ["[the paper][THE PAPER]", "[the paper][]", "[the paper]"])
@pytest.mark.parametrize(
    "place", ["See {}.", "# {}", "- {}", "> {}", "| a |\n| - |\n| {} |", "Go on. " * 60 + "See {}."]
)
def test_a_reference_link_looks_like_an_inline_link_wherever_it_is_defined(link: str, place: str) -> None:
    inline = shown(place.format(f"[the paper](<{ADDRESS}>)")).split()
    assert f"({ADDRESS})" in " ".join(inline)
    text = place.format(link)
    assert shown(text, DEFINITION).split() == inline
    assert shown(text, END_OF_PAGE, DEFINITION).split() == inline
    assert shown(DEFINITION, END_OF_PAGE, text).split() == inline


@pytest.mark.parametrize("text", ["`[the paper]`", "```text\n[the paper]\n```", r"\[the paper]", "[another]"])
def test_brackets_that_are_no_link_stay(text: str) -> None:
    assert shown(text, DEFINITION) == shown(text)
