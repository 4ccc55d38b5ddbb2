"""What a lesson's page draws beside its text: nothing that it hides, and nothing that answers its question."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.lesson_texts import ELECT, lesson
from helpers.screen.piloting import shown
from helpers.screen.readers import SIZES, reading, written
from helpers.tiers import cases

from playground.io.errors import BadInput
from playground.teaching.lessons import Stage, names
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.sheet import question

QUIZ = "```quiz\nWhich?\n- The first. {right}\n- The second.\n- The third.\n```\n"


@pytest.fixture(autouse=True)
def _own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def hiding(words):
    return f"```show\nhide {words}\n```\n"


def test_details_stay_hidden_until_the_next_hide_line():
    taught = lesson(QUIZ + QUIZ.join((hiding("terms logs"), "", hiding("match"), hiding("nothing"), "End.")))
    assert [taught.hidden_on(page) for page in range(6)] == [set(), *[{"terms", "logs"}] * 2, {"match"}, set(), set()]


@pytest.mark.parametrize("words", ["", "term", "nothing terms"])
def test_a_word_that_cannot_be_hidden_is_refused_with_those_that_can(words):
    with pytest.raises(BadInput, match=r'^test.md, line 8: .*hide takes "nothing" alone, or some of terms, votes, '):
        lesson(hiding(words))


@pytest.mark.slow
async def test_no_sentence_of_the_picture_answers_an_open_question():
    ask = "```predict\nAnd now?\n- Blue. {chosen(synod) == blue}\n- Red. {otherwise}\n```\n"
    body = f"```run\npropose red at n1\nwait 100ms\n```\nLook.\n```run\nwait 1ms\n```\n{ask}"
    body += "Soon.\n```run\npropose blue at n5\nwait 100ms\n```\nThe end.\n"
    async with reading(written(body, '[cluster]\nservices = ["synod"]\n'), SIZES[2]) as reader:
        tile, told = reader.screen.view.parts["tile-0"], []
        for keys in ("n", "n", "2n", "n"):
            reader.screen.lesson.reaction_time = reader.screen.lesson._deaf_until = 0.0
            await reader.press(*keys)
            told.append("can only choose red" in tile.plain)
        assert told == [True, False, False, True]


@pytest.mark.slow
@pytest.mark.parametrize("is_asked", [False, True])
async def test_the_planned_steps_of_a_request_are_left_out_while_a_bet_is_undecided(is_asked):
    ask = "```predict\nStored?\n- Yes. {value(x) == 1}\n- No. {otherwise}\n```\n" * is_asked
    async with reading(written(f"{ELECT}```show\nfollow\n```\n{ask}```run\nput x 1\nwait 1s\n```\nEnd.\n")) as reader:
        reader.screen.lesson.reaction_time = 0.0
        await reader.press("n", *"1" * is_asked)
        await reader.pilot.press("n")
        reader.screen.run.run_to_next_step()
        await reader.pilot.press("t")
        reader.screen._refresh_layout()
        await reader.pilot.pause()
        steps = reader.screen.view.parts["pane"].plain
        assert ("c1 sends" in steps, "planned" in steps) == (True, not is_asked)


async def torn_questions(sitting):
    """The pages at 80x24 that show their question without the picture, or without all of its options."""
    torn = set()
    async with reading(sitting, SIZES[0]) as reader:
        player = reader.screen.lesson.player
        while player.stage is not Stage.OVER:
            parts, reader.screen.lesson.reaction_time = reader.screen.view.parts, 0.0  # A new cluster has a new screen.
            sees, asked = "".join(reader.sees.split()), player.asked
            passages = question(asked, player.say) if asked else ()
            seen = {"".join(f"{it.label}{it.text}".replace("`", "").split()) in sees for it in passages}
            is_torn = False in seen and (True in seen or not reader.screen.lesson.view.has_more)
            has_picture = any(each.size.height >= 9 for name, each in parts.items() if name != "story")
            if is_torn or (True in seen and not has_picture):
                torn.add(player.number + 1)
            if asked is not None and seen == {True} and player.number not in player.bets:
                reader.screen.lesson.action_answer("0" if asked.options else "?")
            await reader.press("enter")
    return sorted(torn)


@pytest.mark.slow
async def test_a_small_screen_has_the_picture_beside_a_whole_question():
    option = "This option has so many words that it needs four rows of the column. The answer is the "
    long_quiz = QUIZ.replace("The ", option)
    pages = (f"{'Some words. ' * words}\n\n{quiz}" for words, quiz in ((8, long_quiz), (38, QUIZ)))
    assert await torn_questions(written("".join(pages) + ELECT + "End.\n")) == []


@pytest.mark.slow
async def test_a_small_screen_has_the_picture_above_the_caption_during_a_run_and_the_goal_above_the_console():
    goal = "```goal\nStop n2.\n{not up(n2)}\nlost n3 is gone. {not up(n3)}\n```\n```solution\nkill n2\n```\n"
    async with reading(written(f"Watch this.\n{ELECT}{'Many words. ' * 60}\n{goal}"), SIZES[0]) as reader:
        await reader.pilot.press("n")
        assert all(each in shown(reader.pilot.app) for each in ("Watch this.", "enter Hurry", " n5 "))
        await reader.settle()
        await reader.press("end", "colon")
        assert all(each in shown(reader.pilot.app) for each in ("n2 is down", " n5 "))
        await reader.type("kill n3")
        assert "n3 is gone." in reader.sees
        await reader.press("escape")
        assert "n3 is gone." in reader.sees


@pytest.mark.parametrize("name", cases(slow=["split-votes"], long=names()[::5]))
async def test_each_question_of_the_course_is_whole_beside_its_picture_on_a_small_screen(name):
    assert await torn_questions(LessonSession(Course(None, "en"), name)) == []


@pytest.mark.slow
@pytest.mark.parametrize("hidden", ["brokers", "brokers table"])
async def test_a_partition_without_a_leader_is_unavailable_and_not_empty(hidden):
    setup = "wait 1s\ntopic create t --partitions 2\nwait 200ms\nproduce t k v --partition 0\nwait 200ms"
    body = f"```setup\n{setup}\n```\n{hiding(hidden)}Look.\n"
    async with reading(written(body, '[cluster]\nservices = ["broker"]\nnodes = 1\n')) as reader:
        assert (reader.picture.count("empty"), "unavailable" in reader.picture) == (1, False)
        await reader.type("kill n1")
        assert ("empty" in reader.picture, "unavailable" in reader.picture) == (False, True)


@pytest.mark.slow
async def test_a_short_client_panel_has_no_explanation_that_is_cut_off():
    writes = "".join(f"put seat {number}\nwait 100ms\n" for number in range(4))
    setup = f"wait 1s\n{writes}kill n1 n2 n3\nput seat 9 refused\nwait 5s"
    async with reading(
        written(f"```setup\n{setup}\n```\n```show\nbelow clients seat\n```\nLook.\n"), SIZES[0]
    ) as reader:
        rows = [strip.text.rstrip() for strip in reader.screen._compositor.render_strips()]
        assert any("seat=9" in row for row in rows)
        assert [row for row in rows if row.endswith("…")] == []
