"""What a reader can do in a lesson, and what comes of it."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.lesson_texts import AIM, ASK, ELECT, lesson, on_the_page

from playground.io.errors import BadInput
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import function_of
from playground.teaching.lessons import LessonPlayer, Stage


def play(body: str, front: str = "", pages: int = 0) -> LessonPlayer:
    player = LessonPlayer(lesson(body, front))
    for _ in range(pages):
        go_on(player)
    return player


def go_on(player: LessonPlayer) -> None:
    player.advance()
    player.run_on()


def points(player: LessonPlayer) -> int:
    return player.attempt.score(player.lesson).points


def test_time_stands_still_while_the_reader_reads() -> None:
    player = play("Read.\n" + ELECT)
    assert (player.stage, player.wants_at) == (Stage.READING, None)


def test_a_run_acts_on_the_cluster_and_goes_on_by_itself() -> None:
    player = play(ELECT + "There is one.\n", pages=1)
    assert on_the_page(player) == ["There is one."]
    assert player.scene.session.leader("raft")


def test_question_and_bet_stay_while_it_runs_and_each_option_has_its_reason() -> None:
    player = play(ASK + "End.\n")
    player.answer("2")
    player.answer("1")
    player.advance()
    assert on_the_page(player)[-2:] == ["Will n1 be up?", "Your bet: yes"]
    player.run_on()
    wrong, truth = ["Wrong. You answered: yes", "Nobody restarts it."], ["What happened: no", "It was killed."]
    assert on_the_page(player) == ["Will n1 be up?", *wrong, *truth, "End."]


def test_a_skipped_question_is_explained_and_not_called_wrong() -> None:
    player = play(ASK, pages=1)
    assert on_the_page(player)[:3] == ["Will n1 be up?", "What happened: no", "It was killed."]
    assert on_the_page(player)[3:5] == ["Finished: 0 of 1 points", "Questions skipped: 1"]


def test_a_question_that_is_skipped_on_a_second_visit_does_not_repeat_the_first_mistake() -> None:
    player = play(ASK + "End.\n")
    player.answer("yes")
    go_on(player)
    player.turn_to(0)
    go_on(player)
    assert on_the_page(player) == ["Will n1 be up?", "What happened: no", "It was killed.", "End."]


@pytest.mark.parametrize(("typed", "meant"), [("2", "2"), ("Ye", "1"), ("?", "?"), ("0", "?")])
def test_an_answer_can_be_its_number_its_beginning_or_a_shrug(typed: str, meant: str) -> None:
    player = play(ASK)
    player.answer(typed)
    assert player.bets == {0: meant}


@pytest.mark.parametrize(("typed", "earned"), [("4", 1), ("4.9", 1), ("6", 0), ("nan", 0), ("?", 0)])
def test_a_typed_number_may_be_off_by_its_tolerance(typed: str, earned: int) -> None:
    player = play(
        "```predict\nHow many?\nanswer {count(follower(raft))}\ntolerance 25%\n```\n```run\nkill n1\nwait 1ms\n```\n"
    )
    player.answer(typed)
    go_on(player)
    assert points(player) == earned


def test_the_commands_beside_a_question_do_not_give_its_answer_away() -> None:
    player = play(ASK.replace("wait 10ms", "put x 1 refused\nexpect not up(n1)\nexpect up(n2) for 1s"))
    assert on_the_page(player)[1].split("\n") == ["    kill n1", "    put x 1", "    wait 1s"]


def test_only_the_first_bet_counts_even_if_its_run_is_broken_off() -> None:
    player = play(ASK)
    player.answer("1")
    player.advance()
    player.repeat()
    player.answer("2")
    go_on(player)
    assert (player.decided[0].is_right, points(player)) == (True, 0)


# ---------------------------------------------------------------- goals


def test_every_condition_is_ticked_while_it_holds_and_any_way_to_the_goal_counts() -> None:
    player = play(AIM)
    task = ["Now you.", "Your turn: Stop n2.", "Commands: `kill NODES`"]
    assert on_the_page(player) == [*task, "Not met: n2 is down", "Met: n3 is up"]
    player.command("kill n3")
    player.command("power-loss n2")
    assert on_the_page(player)[3:] == ["Met: n2 is down", "Not met: n3 is up"]
    player.command("restart n3")
    player.command("restart n2")
    assert (on_the_page(player)[1:4], points(player)) == (["Accepted: Stop n2.", "Met: n2 is down", "Met: n3 is up"], 3)


@pytest.mark.parametrize(
    ("condition", "words"),
    [
        ("broken(linearizable)", "the check linearizable fails"),
        ("faults() >= 2", "the number of faults is at least 2 (now 0)"),
        ("not faults() < 2", "the number of faults is at least 2"),
        ("paused(n1) or paused(n2)", "n1 is paused or n2 is paused"),
    ],
)
def test_a_condition_without_words_says_what_is_wanted(condition: str, words: str) -> None:
    assert on_the_page(play(AIM.replace("not up(n2) and up(n3)", condition)))[-1] == f"Not met: {words}"


def test_a_later_need_counts_only_if_it_comes_true_after_those_above_it() -> None:
    player = play(AIM.replace("{not up(n2) and up(n3)}", "need First {not up(n1)}\nthen-need Second {not up(n2)}"))
    player.command("kill n2")
    player.command("kill n1")
    assert on_the_page(player)[-2:] == ["Met: First", "Not met: Second"]
    player.command("restart n2")
    player.command("kill n2")
    assert points(player) == 3


def test_a_need_says_so_if_the_node_that_it_asks_about_is_down() -> None:
    player = play(AIM.replace("{not up(n2) and up(n3)}", "need Old {term(n1) > 5}"))
    player.command("kill n1")
    assert on_the_page(player)[-1] == "Not met: Old (cannot be checked while n1 is down)"


def test_a_goal_can_forbid_a_phrase() -> None:
    player = play(AIM.replace("hint First.", 'forbid "kill n1", pause'))
    with pytest.raises(BadInput, match='"kill n1" is not allowed'):
        player.command("kill n1")
    player.command("kill n2")
    assert player.scene.is_reached


def test_a_number_to_reach_is_shown_and_recorded() -> None:
    player = play(AIM.replace("{not up(n2) and up(n3)}", "need Two faults {faults() >= 2}"))
    player.command("kill n1")
    assert on_the_page(player)[-1] == "Not met: Two faults (now 1)"
    player.command("kill n2")
    assert player.attempt.marks[0].numbers == ("2",)


def test_hints_are_counted_and_cost_points() -> None:
    player = play(AIM)
    player.hint()
    assert on_the_page(player)[-1] == "Hint 1 of 2: First."
    player.hint()
    with pytest.raises(BadInput, match="no more hints"):
        player.hint()
    player.command("kill n2")
    assert points(player) == 1


def test_the_solution_works_whatever_the_reader_has_done_and_earns_nothing() -> None:
    player = play(AIM)
    player.command("kill n3")
    player.give_up()
    assert player.scene.is_reached
    player.repeat()
    player.command("kill n2")
    assert points(player) == 0


RULES = AIM.replace("hint First.", "faults 1\nforbid power-loss")


def test_a_command_against_the_rules_of_a_goal_is_refused() -> None:
    player = play(RULES)
    with pytest.raises(BadInput, match="not allowed"):
        player.command("power-loss n2")
    player.command("kill n1")
    player.command("restart n1")
    with pytest.raises(BadInput, match="budget"):
        player.command("kill n2")
    player.step("after 1ms kill n2")
    player.run_on()
    assert (player.stage, points(player)) == (Stage.TRYING, 0)


def test_a_wait_of_the_reader_that_is_in_vain_ends_and_says_so() -> None:
    player = play(AIM)
    player.step("wait until not up(n1) within 10ms")
    player.run_on()
    assert "fails (timed out after 10ms" in on_the_page(player)[-1]


@pytest.mark.parametrize("goal", [AIM, RULES])
def test_faults_of_an_earlier_page_do_not_reach_a_goal(goal: str) -> None:
    player = play(ELECT + goal)
    player.command("kill n2")
    go_on(player)
    assert "Not met: n2 is down" in on_the_page(player)


def test_a_bug_is_planted_only_while_its_cluster_is_there() -> None:
    function = function_of(planted_bug("vote-not-saved").mutation)
    usual = function.__code__
    with closing(play(ELECT + "```cluster\n```\nSound.\n", 'plant = "vote-not-saved"\n', pages=2)) as player:
        assert function.__code__ is usual
        player.turn_to(0)
        assert function.__code__ is not usual
    assert function.__code__ is usual


def test_a_page_that_was_not_reached_cannot_be_turned_to() -> None:
    with pytest.raises(BadInput, match="pages 1 to 1"):
        play(ASK + AIM).turn_to(1)


@pytest.mark.slow
@pytest.mark.parametrize("frame", [700, 16_000])
def test_random_faults_have_one_history_at_any_frame_rate_and_after_going_back(frame: int) -> None:
    player = play("```run\nwait 1s\n```\n" * 2 + "End.\n", '[workload]\n[chaos]\nstart = "100ms"\ngap = "200ms"\n')
    while player.number < 2:
        player.advance()
        player.run_until(player.scene.now + frame)
    first = player.scene.session
    player.repeat()
    assert first.interventions[-1].at > 1_000_000
    assert (player.scene.session.recording(), player.scene.session.world.turns) == (
        first.recording(),
        first.world.turns,
    )
