"""The site's pages can be found and previewed."""

from __future__ import annotations

import re
import runpy
from html import unescape
from pathlib import Path

import pytest
from helpers.lesson_texts import AIM, lesson
from markdown_it import MarkdownIt

from playground.teaching.lessons.web import web_page

ROOT = Path(__file__).parents[1]
INDEXING = runpy.run_path(str(ROOT / "docs" / "indexing.py"))


def test_every_page_of_the_manual_has_a_description_of_its_own():
    pages = sorted((ROOT / "docs").rglob("*.md"))
    sources = [page.read_text("utf-8") for page in pages]
    descriptions = [INDEXING["description_of"](MarkdownIt().enable("table").render(source)) for source in sources]
    assert len(set(descriptions)) == len(pages)
    assert all(0 < len(description) <= INDEXING["LONGEST_DESCRIPTION"] for description in descriptions)


def test_a_description_is_whole_sentences_without_markup():
    html = f'<p><img src="a.svg"></p><p>Use <code>a &lt; b</code>.\nIt works. {"Long " * 50}.</p><p>Later.</p>'
    assert INDEXING["description_of"](html) == "Use a < b. It works."


def test_a_description_stays_text_in_its_tag():
    page = INDEXING["with_preview"]("<head></head>", "Title", 'Say "<b>".')
    assert unescape(re.search('og:description" content="([^"<]*)"', page)[1]) == 'Say "<b>".'


def test_the_search_gets_a_lessons_text_without_markup_and_without_its_solutions():
    entry = INDEXING["search_entry"](lesson(f"A *quorum* is <b>enough</b>.\n{AIM}"), "x.html")
    assert "A quorum is &lt;b&gt;enough" in entry["text"]
    assert "kill n2" not in entry["text"]


@pytest.mark.slow
def test_a_lessons_page_has_its_summary_as_its_description():
    taught = lesson("One.\n")
    found = re.findall('(?:name|property)="(?:og:)?description" content="([^"]+)"', web_page(taught))
    assert found == [taught.cover.about] * 2
