"""Lessons as web pages."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.browser import chromium
from helpers.lesson_texts import ELECT, WRITE, lesson

from playground.teaching.lessons import load, names
from playground.teaching.lessons.web import web_page

COUNTER = "```counter\nif all die\nkill all\nwait 100ms\n```\n"


def test_html_in_a_lesson_is_only_text() -> None:
    page = web_page(lesson("<img src=x>\n" + WRITE.replace("yes", "<img src=y>")))
    assert ("<img" in page, "&lt;img src=y&gt;" in page) == (False, True)


def test_a_bet_on_a_phone_reveals_its_verdict_and_plays_what_happens(tmp_path: Path) -> None:
    file = tmp_path / "lesson.html"
    file.write_text(web_page(lesson(f"{ELECT}{WRITE.replace('1s', '100ms')}{COUNTER}The moral.\n")), encoding="utf-8")
    with chromium(tmp_path / "profile") as browser:
        browser.open(file.as_uri(), 390, 800, phone=True)
        browser.until(lambda: len(browser.texts(".player .timeline")) == 3)
        assert "The moral." not in browser.value("document.body.innerText")
        clock = "document.querySelectorAll('.clip .clock')[2].textContent"
        end, bet = browser.value(clock), """document.querySelector('button[value="2"]').click()"""
        assert browser.value(f"{bet}, {clock}") != end
        shown = browser.value("document.body.innerText")
        assert all(each in shown for each in ("What happened: yes", "comes true if all die", "The moral."))
        browser.until(lambda: browser.value(clock) == end)
        assert browser.value("document.documentElement.scrollWidth") == 390
        assert browser.reported("Runtime.exceptionThrown") == []


@pytest.mark.long
@pytest.mark.parametrize("name", names())
def test_the_page_of_a_lesson_is_smaller_than_a_megabyte(name: str) -> None:
    assert len(web_page(load(name)).encode()) < 1_000_000
