"""Practice on the screen: every case fits 80x24 whole, and the library and a lesson lead to it."""

import pytest
from helpers.practice import KINDS
from helpers.screen.piloting import opened, press, shown
from helpers.screen.readers import reading, written
from helpers.tiers import cases
from textual.geometry import Size

from playground.teaching.practice.case import CirclePicture, LogPicture
from playground.teaching.practice.progress import PracticeStore
from playground.teaching.practice.quiz import Quiz
from tui.config import Config
from tui.drawing.glyphs import UNICODE
from tui.drawing.style import Look
from tui.drawing.theme import DARK
from tui.live.signals import Ending
from tui.screens.practice import Practice
from tui.screens.practice_app import PracticeApp


@pytest.fixture(autouse=True)
def _own_progress(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def drawn(page):
    return page._paint("", Size(80, 24), Look(DARK, UNICODE)).page.plain()


def facts(picture):
    """What the screen must show of a picture, each as a text with single spaces."""
    if isinstance(picture, CirclePicture):
        return [f"{name}@{position}" for position, name in (*picture.tokens, *picture.joining, *picture.keys)]
    if isinstance(picture, LogPicture):
        return [" ".join([node, *(str(each or "■") for each in log), remark]) for node, log, remark in picture.rows]
    return [" ".join(row) for row in picture.rows]


@pytest.mark.parametrize("seeds", cases(slow=[range(4)], long=[range(4, 200)]))
@pytest.mark.parametrize("name", KINDS)
def test_a_case_and_its_explanation_fit_a_small_screen(name, seeds):
    for seed in seeds:
        quiz = Quiz([KINDS[name]], PracticeStore(), seed, restart=True)
        page = Practice(quiz, UNICODE)
        assert quiz.case.source not in drawn(page)
        page.press("?")
        screen = drawn(page)
        text = " ".join(screen.split())
        assert "Scroll" not in screen, screen
        wanted = [*facts(quiz.case.picture), quiz.case.question, quiz.case.reason, quiz.case.source]
        assert [each for each in wanted if each not in text] == [], screen


@pytest.mark.slow
async def test_an_answer_is_typed_marked_and_kept_and_a_tiny_screen_scrolls_to_it():
    quiz = Quiz([KINDS["ring-replicas"]], PracticeStore(), 1)
    app = PracticeApp(quiz, Config(), Ending())
    async with app.run_test(size=(44, 16)) as pilot:
        await pilot.press("x", "enter")
        assert "is no answer here" in shown(app)
        await pilot.press("backspace", *quiz.case.answer.text.upper(), "enter")
        assert "✓ Right" in shown(app)
        await pilot.press("pageup")
        assert "@" in shown(app)
        await pilot.press("enter", "escape")
    assert (app.return_code, PracticeStore().standings()["ring-replicas"].streak) == (0, 1)


@pytest.mark.slow
async def test_the_library_opens_practice_over_the_cluster():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "L", *"practice raft", "enter")
        assert "Raft: is the vote granted?" in shown(app)
        await press(pilot, "escape")
        assert app.screen is app.main


@pytest.mark.slow
async def test_a_lessons_last_page_offers_practice_on_its_own_system():
    async with reading(written("A ring.\n", '[cluster]\nservices = ["ring"]\n')) as reader:
        await reader.press("n")
        assert "Press Q to practise" in reader.sees
        await press(reader.pilot, "Q")
        assert "Ring: which nodes hold the key?" in shown(reader.pilot.app)
        await press(reader.pilot, "escape")
        assert reader.pilot.app.screen is reader.screen
