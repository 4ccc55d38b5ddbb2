"""Lessons as web pages."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from helpers.browser import chromium
from helpers.lesson_texts import AIM, ELECT, WRITE, lesson
from helpers.tiers import cases

from playground.teaching.lessons import load
from playground.teaching.lessons.web import web_page

COUNTER = "```counter\nif all die\nkill all\nwait 100ms\n```\n"


@pytest.mark.slow
def test_html_in_a_lesson_is_only_text() -> None:
    page = web_page(lesson("<img src=x>\n" + WRITE.replace("yes", "<img src=y>")))
    assert ("<img" in page, "&lt;img src=y&gt;" in page) == (False, True)


@pytest.mark.slow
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
        assert all(
            each in shown
            for each in ("Wrong. You answered: no", "What happened: yes", "comes true if all die", "The moral.")
        )
        browser.until(lambda: browser.value(clock) == end)
        assert browser.value("document.documentElement.scrollWidth") == 390
        assert browser.reported("Runtime.exceptionThrown") == []


def test_a_goal_lists_its_conditions_before_and_after_the_solution() -> None:
    found = re.findall(r'aria-label="([^"]+)">(.)</b> (n\d is \w+)', web_page(lesson(AIM)))
    down, up = ("Met:", "☑", "n2 is down"), ("Met:", "☑", "n3 is up")
    assert found == [("Not met:", "☐", "n2 is down"), up, down, up]


@pytest.mark.slow
def test_a_typed_answer_is_called_right_or_wrong_and_an_empty_one_neither(tmp_path: Path) -> None:
    ask = "```predict\nHow many?\nanswer {count(follower(raft))}\ntolerance 25%\n```\n```run\nkill n1\nwait 1ms\n```\n"
    file = tmp_path / "lesson.html"
    file.write_text(web_page(lesson(ask)), encoding="utf-8")
    verdicts = {
        "4": "As you expected: 4",
        "4.9": "Close: you said 4.9, and the answer is 4.",
        "3": "Close: you said 3, and the answer is 4.",
        "<b>6": "Wrong. You answered: <b>6",
        "": "What happened: 4",
    }
    with chromium(tmp_path / "profile") as browser:
        browser.open(file.as_uri(), 390, 800)
        browser.until(lambda: browser.texts(".player .timeline"))
        for typed, verdict in verdicts.items():
            browser.value(f"document.querySelector('fieldset input').value = '{typed}'")
            browser.value("document.querySelector('button[value=typed]').click(), 0")
            assert browser.value("document.querySelector('[data-of]:not([hidden])').children[1].innerText") == verdict


@pytest.mark.parametrize("name", cases(slow=["first-look"], long=["one-cut-five-reactions", "your-own-server"]))
def test_the_page_of_a_lesson_is_smaller_than_a_megabyte(name: str) -> None:
    assert len(web_page(load(name)).encode()) < 1_000_000
