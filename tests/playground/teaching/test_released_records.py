"""A record keeps the marks that it earned under the lesson as it was."""

import json
from pathlib import Path

import msgspec
import pytest

from playground.io.release import this_release
from playground.teaching.lessons import library
from playground.teaching.lessons.attempt import read_attempt
from playground.teaching.lessons.grading import grade

RELEASED = Path(__file__).parents[2] / "released"
RECORDS = {
    f"{file.parent.name}-{json.loads(line)['lesson']}": line
    for file in sorted(RELEASED.glob("*/lesson-records.jsonl"))
    for line in file.read_text("utf-8").splitlines()
}
PREVOTE = json.loads((RELEASED / "28f93e45" / "prevote-record.json").read_bytes())


@pytest.fixture
def graded(tmp_path):
    def graded(record, lesson=None):
        (tmp_path / "record.json").write_text(json.dumps(record), "utf-8")
        return grade(library.load(lesson or record["lesson"]), str(tmp_path / "record.json"))

    return graded


@pytest.mark.slow
@pytest.mark.parametrize("name", RECORDS)
def test_a_record_of_the_lessons_own_solution_keeps_its_marks(name, graded):
    record = json.loads(RECORDS[name])
    result = graded(record)
    then = read_attempt(RECORDS[name], name).score(library.released(record["lesson"], record["edition"]))
    assert then.reached == then.goals
    assert (result.verified, result.points, result.most) == (True, then.points, then.most), result.report()


def test_a_goal_that_has_become_harder_takes_no_points_away(graded):
    result = graded(PREVOTE)
    assert result.report().endswith("6 of 9 points; the record replays")


def test_a_forged_record_of_a_released_edition_is_still_found_out(graded):
    result = graded(PREVOTE | {"marks": PREVOTE["marks"] | {"4": {"answer": "1", "right": True}}})
    assert (result.verified, result.points, result.claimed) == (False, 6, 7)


def test_nobody_is_accused_if_the_text_of_the_edition_is_not_known(graded, tmp_path):
    (tmp_path / "ours.md").write_bytes(library.Course().path(PREVOTE["lesson"]).read_bytes())
    for releases in (PREVOTE["releases"], [msgspec.to_builtins(this_release())]):
        result = graded(PREVOTE | {"lesson": "ours", "releases": releases}, str(tmp_path / "ours.md"))
        assert (result.verified, result.points, result.claimed, result.code) == (None, 3, 6, 3)
        assert "claims 6 of 9 points" in result.report()
        assert "earn 3" in result.report()
