"""A record of an earlier release keeps marks that its replay cannot confirm. No other record does."""

import csv
import json
from contextlib import closing

import msgspec
import pytest
from helpers.lesson_texts import AIM, ASK, lesson, source
from helpers.releases import playground

from playground.io.release import this_release
from playground.teaching.lessons import LessonPlayer
from playground.teaching.lessons.grading import grade

QUIZ = "```quiz\nTwo and two?\n- three\n- four {right}\n```\n"
BODY = AIM + ASK + QUIZ
"""A goal, a prediction and a quiz, on the pages 0, 1 and 2."""
TODAY = msgspec.to_builtins(this_release())
EARLIER = TODAY | {"version": "1.4.0", "code": "b9a1b1f0"}


def honest_record(body=BODY):
    """Return the record of a student who reaches the goal, predicts correctly, and gets the quiz wrong: 4 points."""
    with closing(LessonPlayer(lesson(body))) as player:
        player.command("kill n2")
        player.run_on()
        player.advance()
        for answer in ("2", "1"):
            player.answer(answer)
            player.advance()
            player.run_on()
    return json.loads(msgspec.json.encode(player.attempt))


def missing_the_goal(release, body=BODY):
    """Return the honest record as that of a `release` in which killing n3 reached the goal."""
    record = honest_record(body)
    record["moves"][0][3] = "kill n3"
    return record | {"releases": [release], "ending": "another run"}


@pytest.fixture
def graded(tmp_path):
    def graded(record, body=BODY):
        (tmp_path / "record.json").write_text(json.dumps(record), "utf-8")
        return grade(lesson(body), str(tmp_path / "record.json"))

    return graded


@pytest.mark.parametrize("later", [[], [TODAY]], ids=["finished then", "resumed today"])
def test_only_the_marks_that_the_replay_does_not_earn_are_labelled(graded, later):
    result = graded(missing_the_goal(EARLIER) | {"releases": [EARLIER, *later]})
    assert (result.points, result.replayed, result.verified, result.unverified, result.code) == (4, 1, None, True, 3)
    assert [(item.points, item.unverified) for item in result.items] == [(3, True), (1, False), (0, False)]
    assert "unverified" in result.report().splitlines()[-1].lower()


def test_another_run_with_the_same_points_is_verified(graded):
    record = honest_record() | {"releases": [EARLIER], "ending": "another run"}
    record["marks"]["0"]["numbers"] = ["7"]
    result = graded(record)
    assert (result.points, result.verified, result.unverified, result.code) == (4, True, False, 0)


def test_a_goal_that_is_reached_a_little_later_today_is_verified(graded):
    body = BODY.replace("not up(n2) and up(n3)", "not up(n2) and leader(raft)")
    record = honest_record(body) | {"releases": [EARLIER]}
    record["moves"][1][1] //= 2  # The election was faster then, so the student left the goal sooner.
    assert graded(record, body).verified
    assert not graded(record | {"releases": [TODAY]}, body).verified


@pytest.mark.parametrize(
    "release",
    [TODAY, TODAY | {"code": "edited"}, TODAY | {"random": "edited"}, TODAY | {"version": "99.0.0"}],
    ids=["today's", "another build", "other random numbers", "a later one"],
)
def test_a_record_that_names_no_earlier_release_keeps_no_stored_marks(graded, release):
    result = graded(missing_the_goal(release))
    assert result.verified is not True
    assert (result.unverified, result.items[0].points) == (False, 0)


def test_a_record_without_a_release_keeps_no_stored_marks(graded):
    result = graded(missing_the_goal(EARLIER) | {"releases": []})
    assert (result.verified, result.unverified, result.items[0].points) == (False, False, 0)


def test_the_replay_decides_if_it_is_the_same_run(graded):
    record = honest_record() | {"releases": [EARLIER]}
    record["moves"][3][3] = "1"
    record["marks"]["1"]["answer"] = "1"  # The wrong prediction, which still claims to be right.
    result = graded(record)
    assert (result.verified, result.points, result.claimed) == (False, 3, 4)


def test_a_corrected_check_takes_no_mark_away_although_the_run_is_the_same(graded):
    body = BODY.replace("{up(n1)}", "{broken(election-safety)}")
    record = honest_record(body) | {"releases": [EARLIER]}
    record["moves"][3][3] = "1"
    record["marks"]["1"]["answer"] = "1"
    result = graded(record, body)
    assert (result.unverified, result.points, result.replayed) == (True, 4, 3)


@pytest.mark.parametrize(
    "marks",
    [
        pytest.param({"0": {"reached": True, "hints": -100}}, id="more than a goal is worth"),
        pytest.param({"1": {"reached": True}}, id="a goal's points for a question"),
        pytest.param({"99": {"reached": True}}, id="an unknown page"),
        pytest.param({"1": {"answer": "1", "right": True}}, id="an answer that was not given"),
        pytest.param({"2": {"answer": "1", "right": True}}, id="a wrong answer to a quiz"),
    ],
)
def test_marks_that_no_release_could_have_given_are_a_forgery(graded, marks):
    record = missing_the_goal(EARLIER)
    result = graded(record | {"marks": record["marks"] | marks})
    assert (result.verified, result.unverified, result.points, result.code) == (False, False, 1, 1)


def test_a_goal_without_any_command_is_a_forgery(graded):
    record = missing_the_goal(EARLIER)
    result = graded(record | {"moves": record["moves"][1:]})
    assert (result.verified, result.items[0].points) == (False, 0)


@pytest.mark.slow
def test_a_teacher_can_tell_unverified_marks_from_the_others(tmp_path):
    (tmp_path / "test.md").write_text(source(BODY), "utf-8")
    (tmp_path / "class").mkdir()
    records = {
        "ada": honest_record(),
        "bob": missing_the_goal(EARLIER),
        "eve": missing_the_goal(TODAY | {"code": "edited"}),
    }
    for student, record in records.items():
        (tmp_path / "class" / f"{student}.json").write_text(json.dumps(record), "utf-8")

    ran = playground("grade", tmp_path / "test.md", tmp_path / "class", "--csv", "--reports", tmp_path / "reports")
    rows = {row["student"]: (row["status"], row["score"]) for row in csv.DictReader(ran.out.splitlines())}
    assert rows == {"ada": ("graded", "4"), "bob": ("unverified", "4"), "eve": ("error", "")}

    alone = playground("grade", tmp_path / "test.md", tmp_path / "class" / "bob.json", "--json")
    assert json.loads(alone.out).items() >= {"points": 4, "replayed": 1, "unverified": True}.items()
