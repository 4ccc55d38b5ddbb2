"""After the two hours, a goal lists its commands only on request, and for free."""

import re

import msgspec
import pytest
from helpers.lesson_texts import AIM, source
from helpers.screen.readers import reading
from msgspec.structs import replace

from playground.teaching.lessons.attempt import GOAL_POINTS, Attempt
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.parser import read_lesson
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.web import web_page


def one_goal(name, is_built_in=True):
    return replace(read_lesson(source(AIM), name, name), is_trusted=is_built_in)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "is_built_in", "is_folded"), [("repair", True, True), ("retries", True, False), ("repair", False, False)]
)
def test_a_web_page_folds_the_commands_only_after_the_two_hours(name, is_built_in, is_folded):
    page = web_page(one_goal(name, is_built_in))
    assert "Commands:" in page
    assert ("Commands:" not in re.sub(r"(?s)<details.*?</details>", "", page)) == is_folded


def deeper_sitting():
    sitting = LessonSession(Course(), "repair")
    sitting.lesson = one_goal("repair")
    sitting.attempt = Attempt("repair", sitting.lesson.edition)
    return sitting


@pytest.mark.parametrize(("asked", "counted"), [(0, 0), (1, 0), (2, 1)])
def test_the_first_hint_lists_the_commands_and_costs_nothing(asked, counted, tmp_path):
    sitting, said = deeper_sitting(), []
    converse(sitting, [*["hint"] * asked, "kill n2", ""], said.append)
    assert ("Commands:" in "".join(said)) == (asked > 0)
    assert sitting.attempt.marks[0].hints == counted
    record = tmp_path / "record.json"
    record.write_bytes(msgspec.json.encode(sitting.attempt))
    graded = grade(sitting.lesson, str(record))
    assert (graded.verified, graded.points) == (True, GOAL_POINTS - counted)


@pytest.mark.slow
async def test_the_screen_names_neither_the_command_nor_its_key_before_the_hint():
    async with reading(deeper_sitting()) as reader:
        await reader.press("n")
        assert "The first hint is free" in reader.sees
        assert ("Commands:" in reader.sees, "Kill" in reader.footer) == (False, False)
        assert "═►" not in reader.picture, "The arrow at the keys' node would look like a clue."
        await reader.press("i")
        assert ("Commands:" in reader.sees, "Kill" in reader.footer) == (True, True)
        assert "═►" in reader.picture
