"""A link opens a lesson at a scene, without harming the reader's stored progress."""

import pytest
from helpers.screen.readers import reading

from playground.io.errors import BadInput
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from playground.teaching.lessons.slides import slide_counts


@pytest.fixture
def visit(tmp_path):
    return lambda: LessonSession(Course(), "first-look", ProgressStore(tmp_path / "progress.sqlite"))


def read_one_page(sitting):
    player = LessonPlayer(sitting.lesson, sitting.attempt)
    player.advance()
    player.run_on()
    sitting.save()
    player.close()


@pytest.mark.slow
@pytest.mark.parametrize("scene", [1, 2, 11])
async def test_the_screen_shows_the_scene_of_the_link(scene, visit):
    sitting = visit()
    sitting.open_at(scene)
    async with reading(sitting) as reader:
        assert f" {scene} of {sum(slide_counts(sitting.lesson))}" in reader.screen.view.parts["header"].plain


def test_skipping_ahead_leaves_the_stored_attempt_alone(visit):
    read_one_page(visit())
    stored = visit().attempt
    sitting = visit()
    sitting.open_at(11)
    read_one_page(sitting)
    assert visit().attempt == stored


def test_a_scene_that_the_reader_has_reached_continues_the_stored_attempt(visit):
    read_one_page(visit())
    sitting = visit()
    sitting.open_at(1)
    read_one_page(sitting)
    assert [move.verb for move in visit().attempt.moves] == ["next", "page", "next"]


def test_a_scene_after_the_last_is_rejected(visit):
    sitting = visit()
    last = sum(slide_counts(sitting.lesson))
    with pytest.raises(BadInput, match=f"1 to {last}$"):
        sitting.open_at(last + 1)
