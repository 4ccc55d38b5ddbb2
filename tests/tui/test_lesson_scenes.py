"""A lesson is a picture with a caption: the picture is ready, the caption points into it, and the reader acts."""

import re
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from helpers.lesson_texts import AIM, ASK, ELECT, lesson
from helpers.screen.readers import SIZES, reading, written

from playground.io.errors import BadInput
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.attempt import state_digest
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.sheet import what_runs
from playground.teaching.lessons.slides import LONGEST, paragraphs_of, slide_counts, slides_of
from tui.views.lesson_check import advice_on_pictures

READY = ELECT.replace("run", "setup")
PRESS = "Press `x`.\n```show\npress x\n```\n```run\nkill n3\nwait 5ms\n```\n"
QUIZ = "```quiz\nWhich?\n- This. {right}\n- That.\n```\n"
SYNOD = '[cluster]\nservices = ["synod"]\nnodes = 3\nnetwork.latency = "10ms"\n'


def test_a_setup_has_run_when_its_page_appears_however_the_reader_gets_there():
    with closing(LessonPlayer(lesson(f"{READY}One.\n{QUIZ}```setup\nkill n2\nwait 9ms\n```\nTwo.\n"))) as player:
        assert player.scene.session.leader("raft")
        player.advance()
        world = player.scene.session.world
        assert not world.node("n2").up
        player.turn_to(1)
        assert state_digest(player.scene.session.world) == state_digest(world)


def test_a_setup_in_another_fence_is_text_as_in_released_lessons():
    (page,) = lesson("~~~setup\nmake install\n~~~\n").pages
    assert (page.preparation, "make install" in page.text) == ((), True)


@pytest.mark.parametrize(
    ("body", "said"),
    [
        (PRESS.replace("press x", "press y"), "press takes one of the keys x, z"),
        (PRESS.replace("kill", "pause"), 'first command is "kill" or "restart"'),
        ("```show\ncase a | b\n```\n", "a case needs a question"),
        (f"```show\ncase a | b\ncase c\n```\n{QUIZ}", "as many cells as the first"),
    ],
)
def test_a_scene_that_cannot_be_staged_is_refused_with_its_line(body, said):
    with pytest.raises(BadInput, match=rf"^test.md, line \d+: .*{said}"):
        lesson(body)


def test_the_only_wait_that_is_told_is_the_length_of_a_fault():
    with closing(LessonPlayer(lesson("```run\nwait 1s\npause n1\nwait 2s\nresume n1\nwait 3s\n```\n"))) as player:
        assert [each.text for each in what_runs(player, True)[1:]] == ["Pause n1.", "Wait 2 s.", "Resume n1."]


def test_a_long_paragraph_is_divided_between_sentences_and_code_stays_whole():
    paragraph = " ".join(["It has *one. Or two* parts."] * 21)
    *parts, code = paragraphs_of(f"## Title\n\n{paragraph}\n\n```text\na\n\nb\n```")
    assert " ".join(each.subject for each in parts) == paragraph
    assert all(each.subject.endswith("parts.") and len(each.subject) <= LONGEST for each in parts)
    assert (parts[0].text[0].text, code.text[0].text) == ("## Title", "```text\na\n\nb\n```")


def test_the_progress_counts_the_slides_that_a_reader_sees():
    taught, seen = lesson(f"{ELECT}One.\n\nTwo.\n{QUIZ}{ASK}```cluster\n```\n{AIM}End.\n"), {}
    with closing(LessonPlayer(taught)) as player:
        while player.stage is not Stage.OVER:
            seen.setdefault(player.number, len(slides_of(player)))
            player.give_up() if player.has_open_goal else player.advance()
            player.run_on()
    assert list(seen.values()) == slide_counts(taught)


@pytest.mark.slow
async def test_enter_and_b_go_through_scenes_and_the_wanted_key_starts_the_run():
    sitting = written(f"{READY}One.\n\n{PRESS}Gone.\n")
    async with reading(sitting, SIZES[0]) as reader:
        assert (reader.sees, reader.footer) == ("One.", "enter Next ? Help q Quit")
        await reader.press("enter", "enter")
        assert (reader.footer[:6], reader.screen.lesson.player.number) == ("x Kill", 0)
        for _ in range(2):  # The second press comes during the run.
            await reader.screen.action_perform("kill")
        await reader.settle()
        assert (reader.sees, re.findall(r"✕(n\d)", reader.picture)) == ("Gone.", ["n3"])
        await reader.press("b")
        assert (reader.sees, "✕" in reader.picture) == ("Press x.", False)
        await reader.press("b", "b")
        assert reader.sees == "One."
    Path("record.json").write_bytes(msgspec.json.encode(sitting.attempt))
    assert grade(sitting.lesson, "record.json").verified


def test_plain_mode_takes_the_wanted_key():
    converse(sitting := written(f"{PRESS}Gone.\n"), ["x"], lambda _: None)
    assert sitting.attempt.page == 1


@pytest.mark.slow
async def test_a_caption_lights_its_node_and_quotes_its_message_and_a_question_has_its_own_case():
    setup = "```setup\npropose red at n1\nwait until accepted(n1) == red within 1s\nwait 3ms\n```\n"
    show = "```show\nhide table messages captions\ncase server | has\ncase n2 | green\n```\n"
    async with reading(written(f"{setup}{show}Quiet.\n\nn2 gets an Accept.\n{QUIZ}", SYNOD)) as reader:
        assert not re.search("»|Accept", reader.picture)
        await reader.press("enter")
        assert re.findall(r"» (n\d)", reader.picture) == ["n2"]
        assert reader.picture.count("Accept: red in 1.n1") == 2
        assert reader.sees == "Quiet. n2 gets an Accept."
        await reader.press("enter")
        assert reader.picture.split() == ["server", "has", "n2", "green"]


@pytest.mark.slow
async def test_a_topic_shows_the_records_that_nobody_has_read_and_the_check_misses_a_partition():
    steps = "wait 2s\ntopic create orders\nwait 200ms\n" + "produce orders k v\n" * 3 + "wait 200ms"
    body = f"```setup\n{steps}\n```\n```show\nhide brokers\n```\nSee p0 and partition 7.\n"
    sitting = written(body, '[cluster]\nservices = ["broker"]\nnodes = 1\n')
    async with reading(sitting, SIZES[0]) as reader:
        assert "p0 0 1 2 3 unread" in " ".join(reader.picture.split())
    assert ["names p7, which" in each.sentence for each in advice_on_pictures(sitting)] == [True]


@pytest.mark.parametrize(
    ("caption", "said"), [("c1 asks n1.", "names c1, which"), ("See x.", "names x, which"), ("so " * 200, "not fit")]
)
def test_the_check_notes_a_caption_that_the_picture_does_not_bear_out(caption, said):
    body = f"```setup\nput x 1\n```\n```show\nhide clients logs messages\n```\nSee n2.\n\n{caption}\n"
    assert [said in each.sentence for each in advice_on_pictures(written(body))] == [True]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["paxos-for-one-value", "groups-and-rebalancing"])
def test_a_lesson_that_is_written_as_scenes_shows_all_that_it_names(name):
    assert advice_on_pictures(LessonSession(Course(), name)) == []
