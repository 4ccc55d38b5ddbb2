"""A record keeps the marks that it earned under the lesson as it was."""

import json
import tarfile
from contextlib import closing
from functools import cache
from itertools import chain
from pathlib import Path

import msgspec
import pytest
from helpers.lesson_texts import ELECT, as_released, lesson
from helpers.tiers import cases

from playground.io.release import this_release
from playground.teaching.lessons import LessonPlayer, library
from playground.teaching.lessons.attempt import read_attempt
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.stored_marks import are_possible

load = cache(library.load)

RELEASED = Path(__file__).parents[2] / "released"
RECORDS = {
    (file.parent.name, json.loads(line)["lesson"]): line
    for file in sorted(RELEASED.glob("*/lesson-records.jsonl"))
    for line in file.read_text("utf-8").splitlines()
}
PREVOTE = json.loads((RELEASED / "28f93e45" / "prevote-record.json").read_bytes())


@pytest.fixture
def graded(tmp_path):
    def graded(record, lesson=None):
        (tmp_path / "record.json").write_text(json.dumps(record), "utf-8")
        return grade(library.load(lesson) if lesson else load(record["lesson"]), str(tmp_path / "record.json"))

    return graded


def one_for_each(*fields):
    """Of the records that agree in these fields, only the first. Most lessons are solved alike in every release."""
    found = {}
    for key, line in RECORDS.items():
        record = json.loads(line)
        found.setdefault(repr([record[field] for field in fields]), key)
    return list(found.values())


FORMATS = [key for key in RECORDS if key[1] == "first-look"]
SOLUTIONS = [key for key in one_for_each("lesson", "moves", "marks") if key not in FORMATS]
EDITIONS = [key for key in one_for_each("lesson", "moves", "marks", "edition") if key not in FORMATS + SOLUTIONS]


@pytest.mark.slow
def test_every_record_has_reached_all_goals_of_its_edition():
    for (release, name), line in RECORDS.items():
        attempt = read_attempt(line, name)
        score = attempt.score(library.released(name, attempt.edition))
        assert score.reached == score.goals, (release, name)


@pytest.mark.slow
def test_no_stored_record_is_taken_for_a_forgery_if_its_run_changes():
    unfinished = (file.read_text("utf-8").splitlines() for file in RELEASED.glob("*/half-way/records.jsonl"))
    for line in chain(RECORDS.values(), *unfinished):
        attempt = read_attempt(line, "record")
        assert are_possible(attempt, library.released(attempt.lesson, attempt.edition)), line


@pytest.mark.parametrize(("release", "name"), cases(slow=FORMATS + SOLUTIONS + EDITIONS))
def test_a_record_of_the_lessons_own_solution_keeps_its_marks(release, name, graded):
    record = json.loads(RECORDS[release, name])
    result = graded(record)
    then = read_attempt(RECORDS[release, name], name).score(library.released(name, record["edition"]))
    assert (result.verified, result.points, result.most) == (True, then.points, then.most), result.report()


@pytest.mark.slow
def test_a_goal_that_has_become_harder_takes_no_points_away(graded):
    result = graded(PREVOTE)
    assert result.report().endswith("6 of 9 points; the record replays")


@pytest.mark.slow
def test_a_record_whose_run_differs_today_keeps_its_marks(graded):
    result = graded(json.loads((RELEASED / "131a1471" / "long-delay-record.json").read_bytes()))
    assert result.diverges
    assert result.points == result.claimed > 0


def test_a_forged_record_of_a_released_edition_is_still_found_out(graded):
    result = graded(PREVOTE | {"marks": PREVOTE["marks"] | {"4": {"answer": "1", "right": True}}})
    assert (result.verified, result.points, result.claimed) == (False, 6, 7)


@pytest.mark.slow
def test_nobody_is_accused_if_the_text_of_the_edition_is_not_known(graded, tmp_path):
    later = as_released(PREVOTE["lesson"], "cdfbf4b6")  # It has the record's pages, and another goal.
    with tarfile.open(library.RELEASED) as archive:
        text = archive.extractfile(f"{later.name}/{later.edition}.md").read().decode()
    successor = text.replace("+++\n", f'+++\nreplaces = ["{PREVOTE["edition"]}"]\n', 1)
    successor = successor.replace("{value(x) and", "{value(y) and")  # The record never writes y.
    (tmp_path / "ours.md").write_text(successor, "utf-8")
    todays = [msgspec.to_builtins(this_release())]
    for releases, points in ((PREVOTE["releases"], 6), (todays, 3)):
        result = graded(PREVOTE | {"lesson": "ours", "releases": releases}, str(tmp_path / "ours.md"))
        assert (result.verified, result.claimed, result.replayed, result.code) == (None, 6, 3, 3)
        assert result.points == points


@pytest.mark.parametrize("is_on_screen", [False, True])
def test_a_run_that_ends_with_a_command_does_not_make_another_release_seem_to_act_otherwise(is_on_screen, tmp_path):
    taught = lesson(f"{ELECT}```run\npause n1\nwait 200ms\nresume n1\n```\nOne.\n```run\nwait 1ms\n```\nTwo.\n")
    with closing(LessonPlayer(taught)) as player:
        for _ in taught.pages:
            player.advance()
            player.run_on()
            if is_on_screen:
                player.scene.session.run_until(player.scene.now)
    player.attempt.releases = [msgspec.structs.replace(this_release(), version="0.0.1")]
    (tmp_path / "record.json").write_bytes(msgspec.json.encode(player.attempt))
    found = grade(taught, str(tmp_path / "record.json"))
    assert (found.verified, found.diverges) == (True, "")
