"""Time runs after each command of the reader, and no play outside the script can spoil a lesson or its record."""

from __future__ import annotations

from contextlib import closing
from random import Random

import msgspec
import pytest
from helpers.lesson_texts import AIM, ASK, ELECT, WRITE, lesson, on_the_page
from helpers.stray_play import history_of, scripted_history, stray_command, typed_solution
from helpers.tiers import cases
from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.io.release import this_release
from playground.language import parse_condition
from playground.teaching.first_steps import SHORT_PATH
from playground.teaching.lessons import LessonPlayer, Stage, names
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.lesson import Goal
from playground.teaching.lessons.library import load
from playground.teaching.lessons.player import is_step
from playground.teaching.lessons.replay import RecordPlayer

RACE = """```goal
Crash a follower before the others have noticed that the leader is dead.
{faults() == 2 and count(follower(raft)) == 3}
```
```solution
kill leader
wait 1ms
kill follower
```
"""


def go_on(player):
    player.advance()
    player.run_on()


def enter(player, line):
    (player.step if is_step(line) else player.command)(line)


@pytest.mark.parametrize(
    "name", cases(slow=["file-on-three-nodes"], long=sorted({*SHORT_PATH} - {"file-on-three-nodes"}))
)
def test_a_goal_of_the_short_path_needs_no_wait_and_has_one_history_at_any_typing_speed(name):
    taught = load(name)
    page = next(at for at, each in enumerate(taught.pages) if isinstance(each.task, Goal))
    histories = []
    for pause in (0, 123_456):
        player = LessonPlayer(taught, Attempt(name, taught.edition, page, page))
        assert not player.has_manual_time
        for line in typed_solution(player):
            enter(player, line)
            player.run_until(player.scene.now + pause)
        player.run_on()
        assert player.scene.is_reached
        histories.append(history_of(player.scene))
    assert histories[0] == histories[1]


def test_a_goal_whose_solution_is_a_race_leaves_time_to_the_reader_and_says_so():
    player = LessonPlayer(lesson(ELECT + RACE))
    go_on(player)
    assert player.say("manual-time") in on_the_page(player)
    player.command("kill leader")
    player.command("kill follower")
    assert player.scene.is_reached


def test_a_fault_outside_the_script_plays_out():
    player = LessonPlayer(lesson(ELECT + "End.\n"))
    go_on(player)
    old = player.scene.session.leader("raft")
    player.command("kill leader")
    player.run_on()
    assert player.scene.session.leader("raft") not in (None, "", old)


def test_a_reaction_outlasts_a_long_countdown():
    slow = '[cluster]\nraft = { election_timeout_shortest = "4s", election_timeout_longest = "5s" }\n'
    player = LessonPlayer(lesson("```setup\nwait until leader(raft) within 20s\nwait 100ms\n```\nEnd.\n", slow))
    player.command("kill leader")
    player.run_on()
    assert player.scene.session.leader("raft")


def test_a_reaction_to_a_repair_outlasts_the_next_try_of_an_earlier_request():
    patient = '[cluster]\nraft.client = { try_timeout = "2500ms", request_timeout = "10s" }\n'
    setup = "wait until leader(raft) within 3s\nmute c1\nput x 1\nwait 10ms"
    player = LessonPlayer(lesson(f"```setup\n{setup}\n```\nEnd.\n", patient))
    player.command("calm")
    player.run_on()
    assert player.scene.holds(parse_condition("acknowledged(x) == 1"))


def test_going_on_during_a_run_is_no_move():
    player = LessonPlayer(lesson(ELECT))
    player.advance()
    player.advance()
    assert [each.verb for each in player.attempt.moves] == ["next"]


def test_a_refused_command_leaves_the_lesson_as_it_is():
    player = LessonPlayer(lesson(ELECT))
    with pytest.raises(BadInput):
        player.command("kill leader")
    assert (player.is_in_free_play, player.wants_at) == (False, None)


def test_the_page_after_a_goal_has_the_cluster_of_the_lessons_own_solution():
    player = LessonPlayer(lesson(AIM + "End.\n"))
    player.command("kill N1 and n2")
    go_on(player)
    assert player.scene.session.world.node("n1").up


def test_a_page_that_is_visited_again_explains_the_answer_again():
    player = LessonPlayer(lesson(ASK + ELECT + "End.\n"))
    player.answer("yes")
    go_on(player)
    first = on_the_page(player)
    go_on(player)
    player.back()
    assert on_the_page(player) == first


def test_an_older_record_is_held_up_once_on_a_spoilt_page_and_earns_nothing_there():
    player = RecordPlayer(lesson(WRITE + "End.\n"))
    player.command("kill n1 n2 n3")
    player.answer("no")
    go_on(player)
    assert (player.number, player.scene.now) == (0, 0)
    go_on(player)
    assert (player.number, player.attempt.marks[0].right) == (1, None)


def stray(player, rng):
    """Give a few commands, of which the last may still be playing."""
    for _ in range(rng.randint(1, 2)):
        try:
            enter(player, stray_command(player, rng))
        except BadInput:
            continue
        if player.is_in_free_play:
            player.run_until(player.scene.now + rng.randrange(500_000))


def reach_goal(player, rng):
    player.is_before_goal = True
    stray(player, rng)
    player.advance()
    assert history_of(player.scene) == scripted_history(player)
    player.is_before_goal = False
    for line in typed_solution(player):
        enter(player, line)
        player.run_on()
    if player.has_manual_time:
        player.run_until(player.scene.now + player.goal.within)
    assert player.attempt.marks[player.number].reached


@pytest.mark.parametrize(
    ("name", "seed"),
    cases(
        slow=[("first-look", 0), ("causality", 0), ("hunt-stutter", 0)],
        long=[(name, seed) for seed in (1, 2, 3) for name in names()],
    ),
)
def test_after_stray_commands_the_lesson_goes_on_as_scripted_and_its_record_replays(name, seed, tmp_path):
    rng = Random(f"{name} {seed}")
    with closing(LessonPlayer(load(name))) as player:
        player.stays_for_answers = True
        while player.stage is not Stage.OVER:
            if player.stage is Stage.TRYING:
                reach_goal(player, rng)
            elif player.stage is Stage.CODING:
                player.give_up()
                player.run_on()
            elif player.asked is not None:
                player.answer("1")
            stray(player, rng)
            player.advance()
            if player.is_running and rng.random() < 0.3:
                stray(player, rng)
                player.advance()
            player.run_on()
            if player.stage is not Stage.OVER and player.scene.code is None:
                assert history_of(player.scene) == scripted_history(player)
    player.attempt.releases = [replace(this_release(), code="00000000")]  # Only then are its digests compared.
    record = tmp_path / "record.json"
    record.write_bytes(msgspec.json.encode(player.attempt))
    graded = grade(player.lesson, str(record))
    assert (graded.verified, graded.diverges) == (True, "")
