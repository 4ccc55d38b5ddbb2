"""Every built-in lesson is true, and can be read."""

from __future__ import annotations

import json
import re
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest
from helpers.lesson_texts import as_in_0_8, as_released
from helpers.tiers import cases

from playground.language import parse_condition, write_command
from playground.model.steps import commands_in
from playground.teaching.first_steps import DEEPER, FIRST_HOUR, MERGED, SECOND_HOUR, SHORT_PATH
from playground.teaching.lessons import library, names
from playground.teaching.lessons.catalogue import Phrases, drift, interface, paragraphs, translated_captions
from playground.teaching.lessons.check import prove
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.prediction import Bet
from playground.teaching.lessons.scene import scene_at
from playground.teaching.lessons.sheet import steps_of, verdict
from playground.teaching.lessons.slides import paragraphs_of
from playground.teaching.lessons.text import text_of
from playground.teaching.lessons.vocabulary import forms_in, preview

SHIPPED = names()
RELEASED = Path(__file__).parents[2] / "released"

load = cache(library.load)


@pytest.mark.slow
def test_a_goal_lists_each_command_and_flag_of_its_solution_and_no_name() -> None:
    goals = [page.task for name in SHIPPED for page in load(name).pages if isinstance(page.task, Goal)]
    for goal in (each for each in goals if each.exercise is None):
        listed = set(re.split(r"[ |]", " ".join(forms_in(goal.solution))))
        for command in (write_command(each) for line in goal.solution for each in commands_in(line.step)):
            verb, *words = re.sub(r'^[\w-]+: |".*"', "", command).split()
            flags = {each for each in words if re.fullmatch(r"--\w.*", each)}
            assert verb in listed, command
            assert flags <= listed or "FLAGS" in listed, command
        assert not any(re.search(r"[a-z]\d|\(", each) for each in listed), goal.text


@pytest.mark.slow
def test_the_reply_to_each_typed_answer_quotes_it_unless_it_is_exact():
    lessons = [*map(load, SHIPPED), *(as_released(name, "cdfbf4b6") for name in DEEPER)]
    questions = [page.question for lesson in lessons for page in lesson.pages if page.question]
    typed = [question for question in questions if not question.options]
    assert {bool(question.tolerance) for question in typed} == {True, False}
    for question in typed:
        exact, near = (
            " ".join(f"{each.label} {each.text}" for each in verdict(Bet(0, question, given, ("100",)), Phrases("en")))
            for given in ("100.0", "99")
        )
        assert "As you expected: 100" in exact
        close, wrong = "Close: you said 99, and the answer is 100.", "You answered: 99 What happened: 100"
        assert (close if question.tolerance else wrong) in near


@pytest.mark.slow
def test_no_lesson_needs_a_shell_because_its_reader_may_be_in_a_browser() -> None:
    assert [name for name in SHIPPED if re.search(r"`playground\s", text_of(load(name)))] == []


@pytest.mark.parametrize(
    ("name", "shown"),
    [
        ("first-look", "value(hats, n2) == 9"),
        ("modulo-and-ring", "keys(n1) == 0"),
        ("keeper-tree", "not znode(/job, n1)"),
    ],
)
def test_the_scene_after_a_goal_shows_its_effect_on_the_slower_servers_too(name: str, shown: str) -> None:
    with closing(scene_at(load(name), max(load(name).goals) + 1)) as scene:
        assert scene.holds(parse_condition(shown))


def tasks_of(lesson: Lesson) -> list[tuple[type, int, type]]:
    """What the marks and moves of an attempt refer to: each page's question, its options and its task."""
    return [(type(page.question), len(getattr(page.question, "options", ())), type(page.task)) for page in lesson.pages]


@pytest.mark.slow
@pytest.mark.parametrize("release", sorted(file.parent.name for file in RELEASED.glob("*/lesson-records.jsonl")))
def test_progress_in_a_released_lesson_still_counts(release: str) -> None:
    """If only the words of a lesson change, name its released edition in `replaces`. If its pages change, name none."""
    for record in map(json.loads, (RELEASED / release / "lesson-records.jsonl").read_text("utf-8").splitlines()):
        name, edition = record["lesson"], record["edition"]
        then, now = library.released(name, edition), library.continued(load(name), edition)
        assert None not in (then, now), name
        assert now.accepts(edition), name
        assert tasks_of(now) == tasks_of(then), name


@pytest.mark.slow
@pytest.mark.parametrize("name", ["sloppy-quorums", "why-a-majority", "multi-paxos"])
def test_a_released_lesson_still_follows_a_write(name: str) -> None:
    followed = next(page.task for page in as_released(name, "cdfbf4b6").pages if page.focus.follows)
    assert re.search(r"^(put|create|produce) ", preview(followed), re.MULTILINE)


@pytest.mark.slow
def test_every_run_of_a_chinese_lesson_is_told_in_chinese() -> None:
    told, shown = set(), set()
    translated = [name for name in SHIPPED if Course(language="zh").catalogue(name)]
    for lesson in (*map(load, translated), *(as_released(name, "cdfbf4b6") for name in SHIPPED[:8])):
        for number, page in enumerate(lesson.pages):
            if isinstance(page.task, Demonstration):
                own = steps_of(page.task, lesson.setup_of(number).spec, "en")
                counters = (steps_of(Demonstration(each.lines), each.setup.spec, "en") for each in page.task.counters)
                shown |= {step.text for steps in counters for step in steps}
                shown |= {step.text for step in own if "steps" not in lesson.hidden_on(number)}
                told |= {step.text for step in own}
    assert shown <= set(translated_captions("zh")) <= shown | told


def test_the_course_has_one_order_in_which_prerequisites_come_first() -> None:
    course = Course()
    assert SHIPPED[0] == "first-look"
    assert len({cover.order for cover in course.covers}) == len(SHIPPED)
    assert course.misplaced() == []


@pytest.mark.slow
@pytest.mark.parametrize("name", SHIPPED)
def test_a_lesson_asks_lets_one_try_and_is_true_as_the_reader_sees_it(name: str) -> None:
    lesson = load(name)
    assert any(page.question for page in lesson.pages)
    assert any(isinstance(page.task, Goal) for page in lesson.pages)
    assert text_of(lesson).startswith(f"# {lesson.cover.title}")
    proof = prove(lesson, seeds=1)
    assert proof.ok, proof.report()


@pytest.mark.parametrize("name", sorted({*SHIPPED[:8], *FIRST_HOUR}))
def test_the_first_lessons_are_in_chinese_as_they_are_now(name: str) -> None:
    assert drift(load(name), Course(language="zh").catalogue(name)) == []


def test_a_released_edition_is_still_wholly_in_chinese():
    original = as_in_0_8("first-look")
    chinese = Course(language="zh").in_language(original, "first-look")
    assert paragraphs(chinese).keys().isdisjoint(paragraphs(original))


def test_the_first_hour_needs_nothing_outside_itself_and_takes_about_an_hour():
    covers = [load(name).cover for name in FIRST_HOUR]
    for place, cover in enumerate(covers):
        assert set(cover.requires) <= {each.name for each in covers[:place]}, cover.name
    assert 50 <= sum(cover.minutes for cover in covers) <= 70


def test_the_second_hour_needs_only_the_first_and_takes_about_an_hour():
    covers = [load(name).cover for name in SECOND_HOUR]
    assert {each for cover in covers for each in cover.requires} <= FIRST_HOUR.keys()
    assert 50 <= sum(cover.minutes for cover in covers) <= 70


def test_a_deeper_lesson_takes_under_ten_minutes():
    assert [name for name in DEEPER if load(name).cover.minutes >= 10] == []


def test_no_listed_lesson_requires_or_names_a_merged_one():
    course = Course()
    for cover in course.listed.values():
        named = re.findall(r"`([\w-]+)`", course.path(cover.name).read_text("utf-8"))
        assert MERGED.keys().isdisjoint((*cover.requires, *named)), cover.name


@pytest.mark.parametrize("name", [*SHORT_PATH, *DEEPER])
def test_a_scene_has_about_25_words_and_at_most_one_new_term(name):
    captions = [each.subject for page in load(name).pages for each in paragraphs_of(page.text) if each.kind == "text"]
    assert [each for each in captions if len(each.split()) > 35 or each.count("*") > 2] == []


def test_the_chinese_interface_has_the_same_sentences_with_the_same_gaps() -> None:
    english, chinese = (
        {id: sorted(re.findall(r"\{\d", text)) for id, text in interface(each).items() if not id.startswith("label-")}
        for each in ("en", "zh")
    )
    assert chinese == english


@pytest.mark.parametrize("name", cases(slow=SHIPPED[:1], long=SHIPPED[1:]))
def test_a_lesson_is_proved_under_five_seeds(name: str) -> None:
    proof = prove(load(name))
    assert proof.ok, proof.report()
