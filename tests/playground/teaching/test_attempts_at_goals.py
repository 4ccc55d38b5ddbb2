"""A lesson's goal accepts what its text asks, by any means, and answers every other attempt.

`attempts/LESSON.toml` has a table `goal` for each goal, in their order. Semicolons separate an attempt's commands.
`valid` attempts do what the text asks. Each `wrong` one has words of the sentence that must answer it, and each
`misspelt` command its right spelling.
"""

from __future__ import annotations

import re
import tomllib
from collections import defaultdict
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest
from helpers.lesson_texts import as_released, on_the_page

from playground.io.errors import BadInput
from playground.scripts.hints.for_the_console import advise_console
from playground.scripts.hints.situation import Situation
from playground.teaching.first_steps import FIRST_HOUR, HUNTS, SHORT_PATH
from playground.teaching.lessons import LessonPlayer, library
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.lesson import Goal
from playground.teaching.lessons.player import is_step
from playground.teaching.lessons.vocabulary import code

ATTEMPTS = {
    (file.stem, number): goal
    for file in sorted(Path(__file__).with_name("attempts").glob("*.toml"))
    for number, goal in enumerate(tomllib.loads(file.read_text("utf-8"))["goal"])
}
COSTLY = ("file-on-three-nodes", "groups-and-rebalancing", "paxos-for-one-value")
RACES = ("hunt-vanishing-write", "hunt-wrong-winner", "hunt-second-value")

load = cache(library.load)
known_races: dict[str, dict[int, bool]] = defaultdict(dict)
"""A player finds out whether a goal is a race by playing its solution. The players of a lesson share the result."""


def attempts(kind: str) -> list:
    """Of the deeper lessons and the costly ones, CI tries the first attempt of each kind."""
    found = []
    for (name, goal), table in ATTEMPTS.items():
        for place, commands in enumerate(table[kind]):
            if name in COSTLY or name not in SHORT_PATH:
                marks = [pytest.mark.long if place else pytest.mark.slow]
            else:
                marks = [] if name in FIRST_HOUR else [pytest.mark.slow]
            found.append(pytest.param(name, goal, commands, marks=marks))
    return found


def at_goal(name: str, goal: int) -> closing[LessonPlayer]:
    lesson = load(name)
    page = [number for number, each in enumerate(lesson.pages) if isinstance(each.task, Goal)][goal]
    player = LessonPlayer(lesson, Attempt(name, lesson.edition, page=page, furthest=page))
    player._races = known_races[name]
    return closing(player)


def type_in(player: LessonPlayer, commands: str) -> None:
    for command in commands.split("; "):
        assert player.has_open_goal, f"It was accepted before `{command}`."
        (player.step if is_step(command) else player.command)(command)
        player.run_on()


@pytest.mark.parametrize(("name", "goal", "commands"), attempts("valid"))
def test_a_valid_attempt_is_accepted(name, goal, commands):
    with at_goal(name, goal) as player:
        type_in(player, commands)
        assert player.attempt.mark(player.number).reached, on_the_page(player)


@pytest.mark.parametrize(("name", "goal", "commands"), attempts("wrong"))
def test_a_wrong_attempt_is_told_what_is_missing(name, goal, commands):
    with at_goal(name, goal) as player:
        type_in(player, commands)
        (answer,) = (line for line in on_the_page(player) if line.startswith(("Not yet:", "The goal can no longer")))
    assert ATTEMPTS[name, goal]["wrong"][commands] in answer


@pytest.mark.slow
def test_only_a_hunt_without_words_of_its_own_tells_success_in_the_checkers():
    name = "hunt-two-answers"
    for lesson, is_quoted in ((load(name), False), (as_released(name, "f579b7b6"), True)):
        with closing(LessonPlayer(lesson, Attempt(name, lesson.edition, page=1, furthest=1))) as player:
            player.give_up()
            player.run_on()
            assert player.scene.is_reached
            assert any(line.startswith("The check") for line in on_the_page(player)) == is_quoted


@pytest.mark.slow
@pytest.mark.parametrize("name", HUNTS)
def test_a_hunt_accepts_its_solution_from_when_all_hunts_had_manual_time(name):
    (released,) = as_released(name, "f579b7b6").goals.values()
    with at_goal(name, 0) as player:
        assert player.has_manual_time == (name in RACES)
        for line in (*code(released.solution).splitlines(), "wait 3s"):
            if player.has_open_goal:
                type_in(player, line)
        assert player.attempt.mark(player.number).reached


@pytest.mark.slow
@pytest.mark.parametrize(("name", "goal"), [(name, goal) for name, goal in ATTEMPTS if name not in RACES])
def test_no_goal_needs_wait_or_mentions_it_in_its_task_its_hints_or_its_solution(name, goal):
    with at_goal(name, goal) as player:
        assert not player.has_manual_time
        said = [*on_the_page(player), *player.goal.hints]
        player.give_up()
        assert [line for line in (*said, *on_the_page(player)) if re.search(r"wait (\d|TIME)", line)] == []


@pytest.mark.parametrize(("name", "goal"), [key for key, table in ATTEMPTS.items() if "misspelt" in table])
def test_a_misspelt_command_gets_its_right_spelling(name, goal):
    with at_goal(name, goal) as player:
        session = player.scene.session
        service = session.spec.services[0].name
        situation = Situation(session, service, session.world.names, [service])
        for typed, meant in ATTEMPTS[name, goal]["misspelt"].items():
            with pytest.raises(BadInput) as mistake:
                player.command(typed)
            assert f"`{meant}`" in advise_console(situation, typed, mistake.value)
