"""The course leads through its two hours first, and each lesson offers the deeper lesson and the hunt that need it."""

from pathlib import Path
from random import Random

import pytest
from helpers.lesson_texts import AIM, source
from helpers.screen.readers import reading
from helpers.warm import run_python

from playground.teaching.first_steps import DEEPER, FIRST_HOUR, HUNTS, SECOND_HOUR, SHORT_PATH, UNLISTED, WHOLE_COURSE
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.onward import next_to_take, offers_after
from playground.teaching.lessons.parser import read_lesson
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession

COURSE = Course()
PATH = list(SHORT_PATH)


@pytest.fixture(autouse=True)
def _own_progress(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def taken_after(*finished):
    """The lessons of somebody who takes each first offer. The list must name the same one after a break."""
    taken = list(finished)
    while offers := offers_after(COURSE, taken[-1], set(taken[:-1])):
        assert next_to_take(COURSE, set(taken)) == offers[0].cover
        taken.append(offers[0].cover.name)
    return taken


@pytest.mark.slow
def test_the_first_offers_lead_through_the_path_and_then_through_the_rest():
    assert taken_after(PATH[0]) == list(WHOLE_COURSE)


def test_each_file_has_one_place_in_the_course_or_is_unlisted():
    assert sorted([*WHOLE_COURSE, *UNLISTED]) == sorted(cover.name for cover in COURSE.covers)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_one_who_takes_any_offers_gets_each_lesson_once_and_after_its_prerequisites(seed):
    random = Random(seed)
    taken = [PATH[0]]
    while offers := offers_after(COURSE, taken[-1], set(taken[:-1])):
        cover = random.choice(offers).cover
        assert set(cover.requires) <= set(taken), cover.name
        taken.append(cover.name)
    assert sorted(taken) == sorted(WHOLE_COURSE)


@pytest.mark.slow
def test_each_hunt_is_offered_after_its_lesson():
    for hunt in (cover for cover in COURSE.covers if cover.name in HUNTS):
        assert hunt in [offer.cover for offer in offers_after(COURSE, hunt.requires[-1])]


def test_a_detour_returns_to_where_the_learner_left_the_course():
    assert offers_after(COURSE, "hunt-old-news", {"one-copy"})[0].cover.name == PATH[PATH.index("one-copy") + 1]


def test_a_teachers_course_keeps_its_order_even_with_our_names():
    for name in ("first-look", "silence", "zab"):
        Path(f"{name}.md").write_text(source(AIM))
    own = Course(".")
    assert [offer.cover.name for offer in LessonSession(own, "first-look").offers()] == ["silence"]


@pytest.mark.slow
def test_the_list_has_the_course_in_its_order_and_ends_with_the_next_lesson():
    lines = run_python("-m", "playground", "learn").stdout.splitlines()
    assert max(map(len, lines)) <= 80
    assert [line.split()[0] for line in lines if line.startswith(" ")] == list(WHOLE_COURSE)
    assert lines[-1] == f"Next: playground learn {PATH[0]}"


def one_page_of(name):
    sitting = LessonSession(COURSE, name)
    sitting.lesson = read_lesson(source("One page.\n"), name, name)
    return sitting


@pytest.mark.parametrize(
    ("hour", "lessons", "following"), [("first", FIRST_HOUR, "retries"), ("second", SECOND_HOUR, DEEPER[0])]
)
def test_the_last_lesson_of_an_hour_says_where_to_go_on(hour, lessons, following):
    said = []
    converse(one_page_of(list(lessons)[-1]), [""], said.append)
    (offer,) = (line for line in said if line.startswith(f"The {hour} hour ends here."))
    assert f"playground learn {following} " in offer


def test_the_last_puzzle_leads_to_the_labs():
    said = []
    converse(one_page_of(WHOLE_COURSE[-1]), [""], said.append)
    assert said[-1].endswith("playground lab")


@pytest.mark.slow
@pytest.mark.parametrize(("key", "name"), [("enter", "clocks-lie"), ("Y", "repair"), ("Z", "hunt-missing-copy")])
async def test_the_screen_has_a_key_for_each_offer(key, name):
    async with reading(one_page_of("quorums-and-hints"), (80, 24)) as reader:
        await reader.press("n")
        assert "enter Next lesson Y Deeper Z Puzzle" in reader.footer
        await reader.press(key)
        assert reader.screen.lesson.sitting.name == name
