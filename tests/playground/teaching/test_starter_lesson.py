"""The lesson that `learn --new` writes accepts every way to reach its goal, and a grade names what is not yet met."""

import pytest
from helpers.lesson_texts import AIM, lesson

from playground.teaching.lessons.catalogue import HOME
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.parser import read_lesson

STARTER = (HOME / "en" / "skeleton.md").read_text(encoding="utf-8")


def graded(taught, commands, directory):
    (directory / "mine.txt").write_text(f"goal 1\n{commands}\n")
    (item,) = grade(taught, str(directory / "mine.txt")).items
    return item


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "points"),
    [("pause leader", 3), ("pause follower", 3), ("kill leader", 3), ("isolate follower", 3), ("kill c1", 0)],
)
def test_a_fault_earns_the_points_if_it_leaves_no_majority(command, points, tmp_path):
    assert graded(read_lesson(STARTER, "starter", "starter.md"), command, tmp_path).points == points


@pytest.mark.slow
@pytest.mark.parametrize(
    ("need", "remark"),
    [
        ("need It is done. {not up(n4)}", 'The condition "It is done" is not yet met'),
        ("{not up(n4)}", 'The condition "n4 is down" is not yet met (n4 is up)'),
    ],
)
def test_a_grade_says_that_a_condition_is_not_yet_met(need, remark, tmp_path):
    assert graded(lesson(AIM.replace("hint First.", need)), "kill n2", tmp_path).remark == remark
