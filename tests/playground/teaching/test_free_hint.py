"""After the two hours, a goal lists its commands only on request, and for free."""

import re

import pytest
from helpers.lesson_texts import AIM, source
from msgspec.structs import replace

from playground.teaching.lessons.parser import read_lesson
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
