"""A goal checks its task: it lists its commands, says when it is lost, and refuses wrong solutions."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.lesson_texts import AIM, ELECT, lesson, on_the_page
from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.language import parse_step
from playground.model.line import Line
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.catalogue import id_of, translated
from playground.teaching.lessons.check import prove
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.vocabulary import forms_in
from playground.teaching.lessons.web import web_page
from tui.input.key_commands import ACTION_OF_FORM

GUARDED = AIM.replace("hint First.", "lost n3 was down. {not up(n3)}")
LOST = "The goal can no longer be reached: n3 was down. R starts the page again."
DETOUR = "kill n3\nrestart n3\nkill n2\n"
WRONG = f"```wrong\nTake n3 down first.\n{DETOUR}```\n"


def forms(solution: str) -> tuple[str, ...]:
    return forms_in(tuple(Line(0, parse_step(each)) for each in solution.splitlines()))


# ---------------------------------------------------------------- what an attempt is told


def answers_to(body: str, *commands: str) -> list[str]:
    player = LessonPlayer(lesson(body))
    for command in commands:
        player.command(command)
        assert not any(line.startswith("Not yet") for line in on_the_page(player)), "The cluster has yet to react."
        player.run_on()
    return [line for line in on_the_page(player) if line.startswith(("Not yet", "The lesson goes on"))]


def test_an_attempt_that_has_ended_is_told_the_authors_reason_or_else_its_first_unmet_need() -> None:
    body = AIM.replace("hint First.", "not-yet n2 only sleeps. {paused(n2)}")
    assert answers_to(body) == []
    assert answers_to(body, "pause n2") == ["Not yet: n2 only sleeps."]
    assert answers_to(body, "kill n3") == ['Not yet: The goal still needs "n2 is down".']


def test_a_need_that_came_true_before_its_turn_is_not_called_missing() -> None:
    (answer,) = answers_to(AIM.replace("hint First.", "then-need {not up(n4)}"), "kill n4", "kill n2")
    assert '"n4 is down" counts only if it comes about after' in answer


def test_a_reached_goal_names_the_solution_that_the_next_page_relies_on() -> None:
    assert answers_to(f"{AIM}So.\n", "kill n2 n4") == ["The lesson goes on from its own solution: `kill n2`"]


# ---------------------------------------------------------------- lost


def test_a_lost_goal_stays_lost_although_its_needs_hold_until_the_page_is_started_again() -> None:
    player = LessonPlayer(lesson(GUARDED))
    for command in ("kill n3", "restart n3", "kill n2"):
        player.command(command)
    assert player.scene.meets(player.goal)
    assert (player.stage, player.attempt.mark(0).reached) == (Stage.TRYING, False)
    assert LOST in on_the_page(player)
    player.repeat()
    assert LOST not in on_the_page(player)
    player.command("kill n2")
    assert player.attempt.mark(0).reached


def test_a_goal_that_is_lost_and_met_at_once_is_lost() -> None:
    player = LessonPlayer(lesson(GUARDED.replace(" and up(n3)", "")))
    player.command("kill n2 n3")
    assert LOST in on_the_page(player)


def test_what_was_done_on_an_earlier_page_does_not_lose_a_goal() -> None:
    player = LessonPlayer(lesson(ELECT + GUARDED))
    player.command("kill n3")
    player.advance()
    player.run_on()
    player.command("kill n2")
    assert player.attempt.mark(1).reached


@pytest.mark.parametrize(("rule", "reason"), [("faults 1", "more faults than"), ("forbid pause", 'used "pause"')])
def test_a_step_that_breaks_a_rule_loses_the_goal(rule: str, reason: str) -> None:
    player = LessonPlayer(lesson(AIM.replace("hint First.", rule)))
    player.step("after 1ms pause n4 then kill n2")
    player.run_on()
    assert any("no longer be reached" in line and reason in line for line in on_the_page(player))


def test_a_spent_budget_does_not_lose_a_goal_that_a_repair_reaches() -> None:
    player = LessonPlayer(lesson(AIM.replace("hint First.", "faults 2")))
    player.command("kill n3")
    player.command("kill n2")
    assert not any("no longer" in line for line in on_the_page(player))
    player.command("restart n3")
    assert player.attempt.mark(0).reached


@pytest.mark.slow
def test_a_grade_says_why_the_goal_was_lost(tmp_path: Path) -> None:
    (tmp_path / "mine.txt").write_text(DETOUR)
    (item,) = grade(lesson(GUARDED), str(tmp_path / "mine.txt")).items
    assert (item.points, "n3 was down." in item.remark) == (0, True)


def test_the_reason_is_translated() -> None:
    player = LessonPlayer(translated(lesson(GUARDED), {id_of("n3 was down."): "n3 war aus."}))
    player.command("kill n3")
    assert any("n3 war aus." in line for line in on_the_page(player))


# ---------------------------------------------------------------- lessons that are older than lost and wrong


@pytest.mark.parametrize("line", ["lost for good.", "lost {n1, n2} too.", "lost like {n1, n2}", "lost {not up(n3)}"])
def test_a_task_may_still_have_a_line_that_begins_with_the_word_lost(line: str) -> None:
    goal = lesson(AIM.replace("Stop n2.", f"Stop n2, so that it is\n{line}")).pages[0].task
    assert (goal.text, goal.dead_ends) == (f"Stop n2, so that it is {line}", ())


@pytest.mark.parametrize(
    "text",
    [
        "A mistake:\n~~~wrong\nStop another one.\nkill n4\n~~~\nSee?",
        "- A mistake:\n  ```wrong\n  kill n4\n  ```",
        "> ```wrong\n> kill n4\n> ```",
        "````wrong\nkill n4\n````\n\n~~~wrong\nStop another one.\nkill n4\n~~~",
        "~~~wrong\nA typing error.\nkil n4\n~~~",
        "~~~wrongly\nkill n4\n~~~",
        "~~~ Wrong again! ~~~",
    ],
)
def test_a_fence_that_is_no_wrong_solution_is_displayed_as_it_is_written(text: str) -> None:
    first, second = lesson(f"{AIM}{text}\n").pages
    assert (first.task.wrong_solutions, second.text) == ((), text)


def test_a_wrong_solution_may_have_any_fence() -> None:
    (page,) = lesson(f"{GUARDED}\n{WRONG.replace('```', '~~~')}\n{WRONG.replace('```', '````')}").pages
    assert [each.text for each in page.task.wrong_solutions] == ["Take n3 down first."] * 2


@pytest.mark.parametrize(
    ("body", "told"),
    [
        (GUARDED.replace("n3 was down. ", ""), "tells the reader why"),
        (GUARDED.replace("not up(n3)", "not upp(n3)"), "upp"),
        (AIM + "~~~wrong\nA typing error.\nkil n2\n~~~\n", "kil"),
    ],
)
def test_a_mistake_that_makes_text_of_them_earns_advice_and_fails_a_built_in_lesson(body: str, told: str) -> None:
    own = prove(lesson(body), seeds=1)
    assert (own.ok, [told in each.sentence for each in own.advice]) == (True, [True])
    assert prove(replace(lesson(body), is_trusted=True), seeds=1).flaws == own.advice


# ---------------------------------------------------------------- wrong, and --check


@pytest.mark.slow
def test_a_wrong_solution_is_seen_refused_with_its_reason() -> None:
    proof = prove(lesson(GUARDED + WRONG + "```wrong\nStop another one.\nkill n4\n```\n"), seeds=1)
    assert (proof.flaws, proof.advice) == ([], [])
    assert proof.seen[1:] == [
        "Take n3 down first. -> The goal can no longer be reached: n3 was down.",
        'Stop another one. -> Not yet: The goal still needs "n2 is down".',
    ]


PLANTS = {
    "a wrong solution that is accepted": (AIM + WRONG, 'accepts the wrong solution "Take n3 down first."'),
    "one that is accepted on its way": (AIM + "```wrong\nA blink.\nkill n2 for 50ms\nwait 1s\n```\n", "accepts"),
    "one that is accepted later": (AIM + "```wrong\nLate.\nevery 2s for 2s kill n2\n```\n", "accepts"),
    "one that cannot be carried out": (
        AIM + "```wrong\nToo early.\nkill leader(raft)\n```\n",
        "currently has no leader",
    ),
    "a solution that loses its goal": (GUARDED.replace("kill n2", "kill n2 n3"), "loses it: n3 was down."),
    "a solution that loses it on its way": (GUARDED.replace("kill n2\n", DETOUR), "loses it: n3 was down."),
    "a dead end that is a constant": (GUARDED.replace("{not up(n3)}", "{1 == 2}"), "is a constant"),
}


@pytest.mark.parametrize("plant", PLANTS)
def test_the_checker_finds(plant: str) -> None:
    body, told = PLANTS[plant]
    proof = prove(lesson(body), seeds=1)
    assert (proof.ok, told in proof.report()) == (False, True), proof.report()


@pytest.mark.slow
def test_a_wrong_solution_must_be_refused_under_every_seed() -> None:
    bodies = (
        ELECT + AIM.replace("n2", f"n{number}").replace(" and up(n3)", "").replace("hint First.", "within 10ms")
        for number in range(1, 6)
    )
    lessons = [lesson(f"{body}```wrong\nKill whoever leads.\nkill leader(raft)\n```\n") for body in bodies]
    assert any(not prove(each).ok for each in lessons if prove(each, seeds=1).ok)


def test_a_dead_end_that_no_wrong_solution_reaches_earns_advice() -> None:
    proof = prove(lesson(GUARDED), seeds=1)
    assert (proof.ok, 'no wrong solution leads to "n3 was down."' in proof.report()) == (True, True)


@pytest.mark.parametrize(
    ("body", "told"),
    [
        (AIM + f"```wrong\n{DETOUR}```\n", "a first line in words"),
        (AIM + "```wrong\nOnly words.\n```\n", "a first line in words"),
        (AIM + "```wrong\nA typing error.\nkil n2\n```\n", "kil"),
        (AIM + "So.\n" + WRONG, "must directly follow its goal's solution"),
    ],
)
def test_a_mistake_in_these_blocks_is_refused_with_its_line(body: str, told: str) -> None:
    with pytest.raises(BadInput, match=f"line \\d+.*{told}"):
        lesson(body)


@pytest.mark.slow
def test_a_web_page_says_what_comes_of_a_wrong_solution() -> None:
    page = web_page(lesson(GUARDED + WRONG))
    assert all(each in page for each in ("<code>kill NODES</code>", "Take n3 down first.", "reached: n3 was down."))


# ---------------------------------------------------------------- the commands that it needs


@pytest.mark.parametrize(
    ("solution", "listed"),
    [
        ("let old = leader(raft)\nkill old\nkill n2\nwait 1s", ["kill NODES"]),
        ("restart n1\nwait until up(n1) within 1s\nheal", ["heal", "restart NODES", "wait TIME"]),
        ("heal n1", ["heal NODES"]),
        ("slow n1 -> n2 off", ["slow NODES -> NODES TIME|off"]),
        ('raft: put x "--w 1" on c1', ["SERVICE: put KEY VALUE on CLIENT"]),
        ("get /a --watch on c1", ["get PATH --watch on CLIENT"]),
        ("transaction commit on c1", ["transaction begin|commit|abort on CLIENT"]),
        ("disk n2 wipe", ["disk NODES wipe"]),
        ("after 1s kill n1 for 2s", ["FAULT for TIME", "after TIME COMMAND", "kill NODES"]),
    ],
)
def test_a_goal_lists_general_forms_in_alphabetical_order(solution: str, listed: list[str]) -> None:
    assert list(forms(solution)) == listed


def test_each_form_that_has_a_key_is_one_that_a_goal_can_list() -> None:
    for form in ACTION_OF_FORM:
        line = form.removesuffix(" ...").replace("NODES", "n1", 1).replace("NODES", "n2").replace("NODE", "n1")
        assert forms(line) == (form,)
