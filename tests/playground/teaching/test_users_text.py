"""A user's title, captions, keys and values stay as they were typed, and never become markup."""

from html import unescape
from pathlib import Path

import pytest
from helpers.lesson_pages import scenes_in
from hypothesis import given
from hypothesis import strategies as st
from markdown_it import MarkdownIt

from playground.cli.main import _main
from playground.io.escaping import brief, visible
from playground.teaching.lessons.passage import split_at_code
from playground.text.markdown import escaped_around_code

MARKDOWN = MarkdownIt("commonmark").enable(["table", "strikethrough"])
PERSIAN = "می\u200cخواهم \u200fصندلی"
FAMILY = "👨\u200d👩\u200d👧"
MARKUP = "<i>a</i> *b* _c_ [d](e) &amp; ~~f~~ | ``` \\ [/x]"


@pytest.fixture
def output_of(tmp_path, monkeypatch, capsys):
    """Run a command on a script whose title, caption, key and value have the given text. Return its output."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))

    def run(line, text):
        literal = text.replace("\\", "\\\\")
        script = f'# Title {text}?\nset services=["raft"]\n# Caption {text}\nput k "{literal}"\nget k\nshow answer()\n'
        Path("my.chaos").write_text(script, encoding="utf-8")
        assert _main(line.split()) == 0
        return capsys.readouterr().out

    return run


def prose_in(markdown):
    """Return the rendered text outside code blocks, and the kinds of its inline elements."""
    tokens = [child for token in MARKDOWN.parse(markdown) for child in token.children or ()]
    return "".join(token.content for token in tokens), {token.type for token in tokens}


@pytest.mark.slow
@pytest.mark.parametrize("text", [PERSIAN, FAMILY])
@pytest.mark.parametrize("line", ["run my.chaos", "learn my.chaos --text", "learn my.chaos --html"])
def test_joiners_and_directional_marks_stay(output_of, line, text):
    output = unescape(output_of(line, text))
    assert output.count(text) >= 2
    assert "\\u200" not in output


@pytest.mark.parametrize("character", "\x1b\x07\x9b\r\u2028\u202e\u2067")
def test_a_character_that_controls_the_terminal_or_reorders_text_is_escaped(character):
    assert character not in visible(PERSIAN + character)


def test_an_error_reveals_an_invisible_character_in_an_ascii_name():
    assert brief("nodes\u200b") == "nodes\\u200b"
    assert brief(PERSIAN) == PERSIAN


@pytest.mark.slow
def test_the_markdown_of_a_walkthrough_is_rendered_as_typed(output_of):
    prose, elements = prose_in(output_of("learn my.chaos --text", MARKUP))
    assert all(f"{place} {MARKUP}" in prose for place in ("Title", "Caption", "answer():"))
    assert elements <= {"text", "softbreak", "em_open", "em_close"}  # The subtitle is in italics.


@pytest.mark.slow
def test_backticks_mark_code_in_a_caption_but_not_in_a_value(output_of):
    captions = " ".join(scene.caption for scene in scenes_in(output_of("learn my.chaos --html", "a`b`c")))
    assert "Caption a`b`c" not in captions
    assert "answer(): a`b`c" in captions


@given(st.text("a1 .)`*_-+=#<>[]()!\\~|&;:", min_size=1).filter(str.strip))
def test_any_caption_is_one_paragraph_of_text_and_code(text):
    markdown = escaped_around_code(split_at_code(text))
    assert [token.type for token in MARKDOWN.parse(markdown)] == ["paragraph_open", "inline", "paragraph_close"]
    prose, elements = prose_in(markdown)
    assert elements <= {"text", "code_inline"}
    assert prose.replace("`", "").replace(" ", "") == text.replace("`", "").replace(" ", "")
