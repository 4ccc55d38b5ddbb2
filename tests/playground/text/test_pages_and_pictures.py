"""The one way to write HTML, and the one way to write SVG."""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.browser import chromium

import playground
from playground.text.pages import render
from playground.text.svg import element, picture

HOSTILE = "\"'></title></svg><script>&amp;"


def test_text_in_a_picture_stays_text():
    root = ElementTree.fromstring(picture(HOSTILE, (10, 2.25), element("text", HOSTILE, "\x1b\uffff", class_=HOSTILE)))
    assert (root.get("aria-label"), root.get("viewBox")) == (HOSTILE, "0 0 10 2.2")
    assert [(each.text, each.attrib) for each in root] == [(HOSTILE + "\\x1b\\uffff", {"class": HOSTILE})]


@pytest.mark.slow
def test_only_the_base_template_and_the_svg_writer_begin_a_document():
    root = Path(playground.__file__).parent
    files = [
        path for folder in (root, root.parent / "tui") for path in folder.rglob("*") if path.suffix in (".py", ".html")
    ]
    begin = [path.name for path in files if re.search("<html|<svg ", path.read_text(encoding="utf-8"))]
    assert begin == ["base.html", "index.html"]
    # The static site loads Python from its own folder, which the base template's policy forbids. It has its own.
    assert "default-src 'self'" in (root.parent / "tui/browser/page/index.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_a_page_runs_its_own_scripts_and_no_others(tmp_path):
    page = render("text/base.html", title=f"{HOSTILE}\u202e", scripts=["window.own = true"])
    (tmp_path / "page.html").write_text(page.replace("<body>", "<body><script>window.other = true</script>"), "utf-8")
    with chromium(tmp_path / "profile") as browser:
        browser.open((tmp_path / "page.html").as_uri())
        browser.until(lambda: browser.value("document.readyState") == "complete")
        assert browser.value("[document.title, window.own, 'other' in window]") == [f"{HOSTILE}\\u202e", True, False]
