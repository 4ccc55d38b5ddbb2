"""A lesson's sequence diagram grows with the run, and has only what the lesson has chosen."""

from __future__ import annotations

import re
from contextlib import closing
from pathlib import Path

import pytest
from helpers.lesson_pages import scenes_in
from rich.cells import cell_len

from algorithms.balancer.messages import Finished, Job
from algorithms.broker.records import KeyValue, RecordBatch
from playground.debugger.sequence.selection import Selection
from playground.io.errors import BadInput
from playground.teaching.lessons.library import Course, load
from playground.teaching.lessons.parser import read_lesson
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from playground.teaching.lessons.scene import scene_at
from playground.teaching.lessons.web import web_page

FILE = Path(__file__).with_name("paying-twice.md")
SHOWN = "sequence c1 raft"
CHOSEN = f"{SHOWN}\ndraw Append: add {{value}}\ndraw replicated.6.2: waits\nbeside raft word: {{value(word)}}"


def lesson(show=SHOWN):
    return read_lesson(FILE.read_text().replace(SHOWN, show), FILE.stem, FILE.name)


def layout(scene, width=78):
    return scene.conversation.layout(scene.session.recording(), width)


def rows(scene):
    return list(layout(scene).sentences())


def rows_on(page, show=SHOWN):
    with closing(scene_at(lesson(show), page)) as scene:
        return rows(scene)


def test_an_answer_that_contains_its_question_has_its_own_words():
    selection = Selection({"Job": "Do {key}.", "Finished": "Done."})
    job = Job("id", 1, "x")
    assert selection.of_message(job) == "Do x."
    assert selection.of_message(Finished(job)) == "Done."


def test_a_batch_has_words_for_each_record_and_an_empty_one_is_not_drawn():
    selection = Selection({"KeyValue": "Buy {value}."})
    assert selection.of_message(RecordBatch((KeyValue("k", "tea"), KeyValue("k", "jam")))) == "Buy tea. Buy jam."
    assert selection.of_message(RecordBatch(())) is None


@pytest.mark.parametrize(("show", "is_drawn"), [(SHOWN, True), (CHOSEN, False)])
def test_a_fired_timer_is_left_out_once_the_lesson_names_what_to_draw(show, is_drawn):
    with closing(LessonPlayer(lesson(show))) as player:
        player.command("fire election on follower(raft)")
        assert any("timer" in each for each in rows(player.scene)) == is_drawn


def test_it_begins_empty_after_the_setup_and_grows_with_runs_and_commands():
    with closing(LessonPlayer(lesson())) as player:
        assert rows(player.scene) == []
        player.advance()
        player.run_on()
        first = rows(player.scene)
        player.command("put own 1")
        player.run_until(player.scene.now + 50_000)
        assert "<a>" in first[0]
        assert rows(player.scene)[:-1] == [*first, "c1 to raft: Set own to 1."]


def test_a_service_is_one_column_without_what_its_servers_say_to_each_other():
    assert [each.partition(":")[0] for each in rows_on(1)] == ["c1 to raft", "raft to c1"]
    assert any(each.startswith("n1 to n") for each in rows_on(1, "sequence"))


def test_another_sequence_line_begins_anew_and_off_ends_it():
    assert rows_on(3) == []
    with closing(scene_at(lesson(), 5)) as scene:
        assert scene.conversation is None


def test_only_what_is_named_is_drawn_and_a_value_follows_the_message_that_changes_it():
    told = [each for each in dict.fromkeys(rows_on(2, CHOSEN)) if each != "c1 to raft: add b"]
    assert told == ["c1 to raft: add <a>", "raft: word: <a>", "raft: word: <a>b", "c1: waits", "raft: word: <a>bb"]


def test_going_back_a_page_or_in_time_takes_later_rows_and_values_away():
    with closing(LessonPlayer(lesson(CHOSEN))) as player:
        player.advance()
        player.run_on()
        before, earlier = rows(player.scene), player.scene.session.recording()
        while player.number < 2:
            player.advance()
            player.run_on()
        assert len(rows(player.scene)) > len(before) > 0
        assert list(player.scene.conversation.layout(earlier, 78).sentences()) == before
        player.turn_to(1)
        assert rows(player.scene) == before


def test_a_lost_message_ends_in_a_cross_before_its_target():
    with closing(scene_at(lesson(), 2)) as scene:
        assert len(re.findall(r"│ +✕.*●", layout(scene).text())) == 1


@pytest.mark.parametrize("columns", [SHOWN, "sequence c1 n1 n2 n3", "sequence n1 c1\nclocks vector"])
@pytest.mark.parametrize("words", ["", "\ndraw Append: 一个很长很长很长很长很长很长很长的请求 {value}"])
def test_every_line_has_the_width_of_the_picture(columns, words):
    with closing(scene_at(lesson(columns + words), 2)) as scene:
        for width in (12, 30, 41, 78, 200):
            lines = [line for block in layout(scene, width).blocks() for line in block]
            assert {sum(cell_len(each.text) for each in line) for line in lines} == {width}


@pytest.mark.parametrize(
    ("kind", "clocks"),
    [
        ("lamport", "1 2 3 4 2 4 5 6"),
        ("vector", "[1,0,0] [1,1,0] [1,2,0] [1,2,1] [2,0,0] [2,3,0] [2,4,0] [2,4,2]"),
        ("wall", "100 110 110 70"),
    ],
)
def test_two_messages_along_a_chain_have_the_clocks_that_the_lesson_works_out(kind, clocks):
    causality = load("causality")
    last = causality.opening(len(causality.pages) - 1) - 1
    with closing(scene_at(causality, last)) as scene:
        scene.conversation = scene.conversation.selecting(scene.conversation.selection._replace(clocks=kind))
        assert " ".join(re.search(r"[][\d,]+", each)[0] for each in rows(scene)).startswith(clocks)


def test_the_tokens_in_the_captions_are_those_on_the_arrows():
    fencing = load("lock-and-fencing-token")
    named = [(number, token) for number, it in enumerate(fencing.pages) for token in re.findall(r"\d_\d", it.text)]
    assert named
    for number, token in named:
        with closing(scene_at(fencing, number)) as scene:
            assert re.findall(r"with token (\w+)", " ".join(rows(scene)))[-1] == token


@pytest.mark.slow
def test_plain_mode_tells_each_row_once(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    printed = []
    converse(LessonSession(Course(str(FILE.parent)), FILE.stem, ProgressStore()), ["", "", ""], printed.append)
    said = "\n".join(printed)
    expected = rows_on(2)
    assert [each for each in said.splitlines() if each in expected] == expected
    assert "●" not in said


@pytest.mark.slow
def test_the_web_page_draws_it_and_its_values_do_not_become_markup():
    page = web_page(lesson(CHOSEN))
    picture = "\n".join(frame for scene in scenes_in(page) for frame in scene.frames)
    assert re.search("●─+ add <a> ─+►", picture)
    assert "word: <a>bb" in picture
    assert "<a>" not in page


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("sequence c1 rafd", '"rafd".*raft'),
        ("sequence c1 c1", "at least two columns"),
        ("draw", "draw takes types of message"),
        ("draw Apend: add", '"Apend".*Append'),
        ("beside word {value(word)}", 'node or service.*"word"'),
        ("clocks lamprt", "lamport"),
    ],
)
def test_a_wrong_line_is_refused_with_its_place(line, problem):
    number = FILE.read_text().splitlines().index(SHOWN) + 1
    with pytest.raises(BadInput, match=rf"{FILE.name}\D+{number}\b.*{problem}"):
        lesson(line)
