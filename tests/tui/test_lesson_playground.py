"""Every scene is a playground, and the keys at a question or a goal do what a newcomer means by them."""

from __future__ import annotations

from contextlib import closing
from random import Random

import pytest
from helpers.lesson_texts import AIM, ASK, ELECT
from helpers.screen.readers import SIZES, reading, written
from helpers.stray_play import history_of, scripted_history, stray_command, typed_solution
from helpers.tiers import cases

from playground.teaching.lessons import Stage, names
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession
from tui.live.lesson import LessonRun, LessonScript
from tui.live.pace import Pace
from tui.screens.lesson_typing import CommandTyping

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_the_history_does_not_depend_on_the_frames_between_two_commands():
    histories = []
    for frames in (0, 7, 150):
        with closing(LessonRun(LessonScript(written(AIM)), Pace(0.02))) as run:
            for line in ("kill n1", "put x 1", "kill n2"):
                run.do(line)
                for _ in range(frames):
                    run.advance(0.1)
                    run.work(600.0)
            histories.append(history_of(run.scene))
    assert histories[0] == histories[1] == histories[2]


async def test_a_key_outside_the_script_gets_a_caption_and_enter_goes_on():
    async with reading(written(f"One.\n\nTwo.\n{ELECT}"), SIZES[0]) as reader:
        await reader.press("x")
        assert f"{reader.screen.run.session.leader('raft')} is now the leader." in reader.sees
        await reader.press("colon", "enter")
        assert (reader.sees, reader.screen.run.now) == ("Two.", 0)


async def test_typing_the_command_of_the_wanted_key_is_the_step():
    body = "Press x.\n```show\npress x\n```\n```run\nkill n1\nwait 10ms\n```\nEnd.\n"
    async with reading(written(body), SIZES[0]) as reader:
        await reader.type("kill n1")
        assert reader.sees == "End."


async def test_a_walk_that_the_reader_has_broken_into_begins_again():
    body = f"{ELECT}Watch.\n```show\nfollow raft\n```\n```run\nkill leader\nwait 1s\n```\nEnd.\n"
    async with reading(written(body), SIZES[0]) as reader:
        await reader.press("enter")
        await reader.pilot.press("enter")
        first_step = reader.sees
        await reader.press("f")
        assert reader.screen.lesson.player.is_in_free_play
        await reader.pilot.press("enter")
        assert reader.sees == first_step


async def test_an_answer_stands_under_its_own_cluster_also_after_going_back():
    async with reading(written(f"{ASK}```setup\nrestart n1\n```\nNext.\n"), SIZES[0]) as reader:
        for keys in (("y", "n", "enter"), ("enter", "b")):
            await reader.press(*keys)
            assert "As you expected: no" in reader.sees
            assert not reader.screen.run.session.world.node("n1").up


@pytest.mark.parametrize(("keys", "answers"), [("n n", []), ("n enter", ["2"]), ("y n n", ["1"]), ("1 n", ["1"])])
async def test_paging_with_n_never_answers_no(keys, answers):
    async with reading(written(f"{ASK}Next.\n"), SIZES[0]) as reader:
        await reader.press(*keys.split())
        moves = reader.screen.lesson.player.attempt.moves
        assert [each.text for each in moves if each.verb == "answer"] == answers
        assert "next" in [each.verb for each in moves]


async def test_at_a_goal_a_single_letter_is_the_dashboards_key():
    async with reading(written(AIM), SIZES[0]) as reader:
        await reader.press("end", "p", "i")  # The window for partitions, and its choice "Isolate".
        assert reader.screen.run.session.world.network.blocked("n1", "n2")


async def test_at_a_goal_commands_need_no_colon_and_no_key_costs_points(monkeypatch):
    monkeypatch.setattr(CommandTyping, "max_blocking_time", 600.0)
    async with reading(written(AIM, '[cluster]\nservices = ["ring"]\n'), SIZES[0]) as reader:
        player = reader.screen.lesson.player
        await reader.press("end")
        assert "R Repeat" in reader.footer
        for word in ("iso", "pu"):
            await reader.press(*word)
            assert reader.screen.console.widget.prompt.value == word
            await reader.press("escape")
        await reader.press("n", "n")
        assert (player.hints, player.is_shown) == (0, False)
        assert "n6" in player.scene.session.world.names


@pytest.mark.parametrize(("name", "seed"), cases(slow=[("hunt-stutter", 0)], long=[(name, 1) for name in names()]))
async def test_enter_leads_from_a_stray_command_in_any_scene_to_the_scripted_one(name, seed):
    rng = Random(f"{name} {seed}")
    async with reading(LessonSession(Course(None, "en"), name), SIZES[0]) as reader:
        player = reader.screen.lesson.player
        while player.stage is not Stage.OVER and player.exercise is None:
            lesson = reader.screen.lesson
            if lesson.view.is_at_open_goal:
                for line in (*typed_solution(player), *["wait 5s"] * player.has_manual_time):
                    await reader.type(line)
                assert player.attempt.marks[player.number].reached
            elif player.asked is not None and not lesson.view.slides_left:
                lesson.action_answer("?")
            place = player.visits, lesson.view.index
            wanted = player.page.focus.press if lesson.wanted_action else ""
            if not player.asks_for(line := stray_command(player, rng)):
                await reader.type(line)
            if not player.is_in_free_play:
                await reader.type("pause all" if player.asks_for("kill all") else "kill all")
            assert player.say("free-play") in reader.sees
            await reader.press("enter", *wanted)
            assert (player.visits, reader.screen.lesson.view.index) > place
            if player.stage is not Stage.OVER:
                assert history_of(player.scene) == scripted_history(player)
