"""Lessons as web pages."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest
from helpers.browser import Browser, chromium
from helpers.contrast import faint_texts
from helpers.lesson_texts import AIM, ELECT, WRITE, lesson
from helpers.tiers import cases

from playground.teaching.first_steps import FIRST_HOUR
from playground.teaching.lessons.library import load
from playground.teaching.lessons.slides import locate_scene
from playground.teaching.lessons.web import web_page

COUNTER = "```counter\nif all die\nkill all\nwait 100ms\n```\n"
OTHERS_OF_THE_FIRST_HOUR = [name for name in FIRST_HOUR if name != "modulo-and-ring"]


@pytest.fixture(scope="module")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with chromium(tmp_path_factory.mktemp("profile")) as found:
        yield found


@pytest.mark.slow
def test_html_in_a_lesson_is_only_text() -> None:
    page = web_page(lesson("<img src=x>\n" + WRITE.replace("yes", "<img src=y>")))
    assert ("<img" in page, "&lt;img src=y&gt;" in page) == (False, True)


@pytest.mark.slow
def test_a_goal_links_to_its_own_scene_of_the_live_lesson_only_if_the_site_has_one() -> None:
    taught = lesson(f"{ELECT}{WRITE.replace('1s', '100ms')}One.\n\nTwo.\n{AIM}The end.\n")
    (goal,) = taught.goals
    scenes = re.findall(r'href="play/#lesson=x&amp;scene=(\d+)"', web_page(taught, live="play/#lesson=x"))
    assert [locate_scene(taught, int(scene)) for scene in scenes] == [(goal, -2), (goal, -1)]

    alone = web_page(taught)
    assert ("href=" in alone, "playground learn" in alone) == (False, True)


@cache
def built_in_page(name: str) -> str:
    return web_page(load(name), [("All lessons", "course.html")])


def open_page(browser: Browser, file: Path, page: str, **device: int) -> None:
    file.write_text(page, encoding="utf-8")
    browser.open(file.as_uri(), **device)
    browser.until(lambda: browser.texts(".ready .progress"))


def caption(browser: Browser) -> str:
    return browser.value("document.querySelector('.captions').innerText")


def box(browser: Browser, selector: str) -> dict[str, float]:
    return browser.value(f"document.querySelector({selector!r}).getBoundingClientRect().toJSON()")


def scenes_shown(browser: Browser) -> Iterator[int]:
    """Open each scene that does not depend on a bet, and yield its number."""
    for number in range(1, len(browser.texts("section:not([data-of])")) + 1):
        browser.value(f"location.hash = {number}")
        browser.until(lambda: browser.texts(".progress")[0].split()[0] == str(number))  # noqa: B023
        yield number


@pytest.mark.slow
def test_a_wrong_bet_on_a_phone_plays_the_run_and_then_its_verdict_and_counter_run(
    browser: Browser, tmp_path: Path
) -> None:
    page = web_page(lesson(f"{ELECT}{WRITE.replace('1s', '100ms')}{COUNTER}The moral.\n"))
    open_page(browser, tmp_path / "lesson.html", page, width=390, phone=True)
    browser.until(lambda: browser.texts("section:not([hidden]) fieldset") or browser.press("Enter"))
    assert "What happened" not in caption(browser)

    first_frame = browser.texts("canvas")
    browser.value("""document.querySelector('button[value="2"]').click()""")
    browser.until(lambda: "Wrong. You answered: no" in caption(browser))
    assert "What happened: yes" in caption(browser)
    assert browser.texts("canvas") != first_frame
    browser.press("Enter")
    assert "comes true if all die" in caption(browser)
    browser.press("Enter")
    assert "The moral." in caption(browser)
    assert browser.reported("Runtime.exceptionThrown") == []


@pytest.mark.slow
def test_a_right_bet_by_its_number_skips_the_counter_run(browser: Browser, tmp_path: Path) -> None:
    page = web_page(lesson(f"{ELECT}{WRITE.replace('1s', '100ms')}{COUNTER}The moral.\n"))
    open_page(browser, tmp_path / "lesson.html", page)
    browser.until(lambda: browser.texts("section:not([hidden]) fieldset") or browser.press("ArrowRight"))
    browser.press("1")
    browser.until(lambda: "As you expected: yes" in caption(browser))
    browser.press("ArrowRight")
    assert "The moral." in caption(browser)
    browser.press("ArrowLeft")
    assert "As you expected: yes" in caption(browser)


@pytest.mark.slow
def test_the_key_that_a_caption_names_plays_its_run(browser: Browser, tmp_path: Path) -> None:
    text = "Press `x`.\n```show\npress x\n```\n```run\nkill n1\nwait 1ms\n```\nIt is down.\n"
    open_page(browser, tmp_path / "lesson.html", web_page(lesson(text)))
    assert "✕n1" not in browser.texts("canvas")[0]
    browser.press("x")
    browser.until(lambda: "It is down." in caption(browser))
    assert "✕n1" in browser.texts("canvas")[0]


@pytest.mark.parametrize("name", cases(slow=["modulo-and-ring"], long=OTHERS_OF_THE_FIRST_HOUR))
def test_on_a_laptop_each_caption_is_in_sight_beside_a_wide_clip(name: str, browser: Browser, tmp_path: Path) -> None:
    open_page(browser, tmp_path / "lesson.html", built_in_page(name), width=1280, height=800)
    for _ in scenes_shown(browser):
        text, clip = box(browser, "section:not([hidden])"), box(browser, "canvas")
        assert text["right"] < clip["left"]
        assert clip["width"] > 850
        assert max(clip["bottom"], box(browser, ".next")["bottom"]) <= 800
        assert text["bottom"] <= box(browser, ".captions")["bottom"], caption(browser)


@pytest.mark.parametrize("name", cases(slow=["modulo-and-ring"], long=OTHERS_OF_THE_FIRST_HOUR))
def test_on_a_phone_no_scene_is_wider_than_the_screen(name: str, browser: Browser, tmp_path: Path) -> None:
    open_page(browser, tmp_path / "lesson.html", built_in_page(name), width=390, height=800, phone=True)
    for _ in scenes_shown(browser):
        assert browser.value("document.documentElement.scrollWidth") == 390
        assert 300 < box(browser, "canvas")["width"] <= 390
        assert box(browser, ".back")["bottom"] <= 800


@pytest.mark.slow
def test_the_text_of_every_scene_has_the_contrast_of_level_aa_in_both_themes(browser: Browser, tmp_path: Path) -> None:
    open_page(browser, tmp_path / "lesson.html", built_in_page("first-look"))
    browser.value("document.querySelectorAll('[hidden]').forEach((element) => (element.hidden = false))")
    browser.value("document.querySelectorAll('details').forEach((element) => (element.open = true))")
    assert faint_texts(browser) == []
    browser.value("document.querySelector('h1').style.opacity = 0.3")
    assert [theme for theme, _ in faint_texts(browser)] == ["light", "dark"]


def test_a_goal_lists_its_conditions_before_and_after_the_solution() -> None:
    found = re.findall(r'aria-label="([^"]+)">(.)</b> (n\d is \w+)', web_page(lesson(AIM)))
    down, up = ("Met:", "☑", "n2 is down"), ("Met:", "☑", "n3 is up")
    assert found == [("Not met:", "☐", "n2 is down"), up, down, up]


@pytest.mark.slow
def test_a_typed_answer_is_called_right_or_wrong_and_an_empty_one_neither(browser: Browser, tmp_path: Path) -> None:
    ask = "```predict\nHow many?\nanswer {count(follower(raft))}\ntolerance 25%\n```\n```run\nkill n1\nwait 1ms\n```\n"
    verdicts = {
        "4": "As you expected: 4",
        "4.9": "Close: you said 4.9, and the answer is 4.",
        "3": "Close: you said 3, and the answer is 4.",
        "<b>6": "Wrong. You answered: <b>6",
        "": "What happened: 4",
    }
    open_page(browser, tmp_path / "lesson.html", web_page(lesson(ask)), width=390)
    for typed, verdict in verdicts.items():
        browser.value(f"document.querySelector('fieldset input').value = '{typed}'")
        browser.value("document.querySelector('button[value=typed]').click(), 0")
        browser.until(lambda: browser.texts("section:not([hidden]) aside"))
        assert browser.value("document.querySelector('aside:not([hidden])').children[1].innerText") == verdict
        browser.press("ArrowLeft")


@pytest.mark.parametrize("name", cases(slow=["first-look"], long=["one-cut-five-reactions", "your-own-server"]))
def test_the_page_of_a_lesson_is_smaller_than_a_megabyte(name: str) -> None:
    assert len(built_in_page(name).encode()) < 1_000_000
