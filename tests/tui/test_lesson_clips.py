"""The clips of a lesson's web page show what the terminal shows with the same captions."""

from __future__ import annotations

import math
import re
from functools import cache
from pathlib import Path

import pytest
from helpers.contrast import faint_cells
from helpers.lesson_pages import scenes_in, unpacked
from helpers.lesson_texts import ELECT
from helpers.screen.readers import reading, written
from helpers.tiers import cases
from textual.geometry import Region

from playground.teaching.first_steps import WHOLE_COURSE
from playground.teaching.lessons import Stage
from playground.teaching.lessons.catalogue import HOME
from playground.teaching.lessons.library import Course, load
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.web import web_page
from tui.dashboard import layout
from tui.filming import cells
from tui.frame.screen_time import ScreenTime
from tui.views import lesson_camera, lesson_frames

TERMINAL = lesson_frames.COLUMNS, 38
"""Below the header, this leaves a picture as many rows as a clip has, unless the caption is unusually long."""
IN_CI = ["modulo-and-ring", "raft-election", "paxos-for-one-value"]
SHAPES = {"a solid shape": "[▀-▟]{4}", "a dotted line": "[⠁-⣿]"}
"""Which of these characters a shape has depends on the size of the picture."""


@pytest.fixture(autouse=True)
def _own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def _nothing_is_news(monkeypatch: pytest.MonkeyPatch) -> None:
    """Some details stay for a few real seconds, and so depend on a pace that the reader of these tests skips."""
    monkeypatch.setattr(ScreenTime, "age", lambda *_: math.inf)


def built_in(name):
    return LessonSession(Course(None, "en"), name)


def contents(picture):
    """Return the words, numbers, symbols and shapes in a picture."""
    shapes = {name for name, pattern in SHAPES.items() if re.search(pattern, picture)}
    return shapes | set(re.findall(r"\w+|[^\s─-▟⠀-⣿]", picture))


async def pictures_in_terminal(sitting):
    """Read a lesson on the real screen without betting, and return the picture of each scene."""
    pictures = []
    async with reading(sitting, TERMINAL) as reader:
        player = reader.screen.lesson.view.player
        while player.stage is not Stage.OVER or reader.screen.lesson.view.slides_left:
            view = reader.screen.lesson.view  # Each cluster has its own.
            parts = [part for name, part in reader.screen.view.parts.items() if name != layout.HEADER]
            picture = "\n".join(part.plain for part in parts if part.display and part.size.area)
            if player.goal is not None and not view.slides_left:
                picture = re.sub("[►◄]", " ", picture)  # It marks the node on which keys act, and a page has none.
            pictures.append(picture)

            if view.slides_left:
                view.index += 1
            else:
                reader.screen.lesson._move(player.give_up if player.has_open_goal else player.advance)
            await reader.settle()
            await reader.settle()  # The first may only have switched to a new cluster.
    return pictures


_PICTURES = {}


async def pictures_of(name):
    """Return the terminal's pictures of a built-in lesson, which is read only once. Needs `_nothing_is_news`."""
    if name not in _PICTURES:
        _PICTURES[name] = await pictures_in_terminal(built_in(name))
    return _PICTURES[name]


@cache
def page_of(name):
    """Return the web page of a built-in lesson. Needs `_nothing_is_news`."""
    return web_page(load(name))


def omissions(page, pictures):
    """By caption: what the terminal draws, and the page's clip does not."""
    scenes = [scene for scene in scenes_in(page) if "bet" not in scene.marks]
    omitted = {}
    for scene, picture in zip(scenes, pictures, strict=True):
        if missing := contents(picture) - contents(scene.resting_frame):
            omitted[scene.caption] = missing
    return omitted


@pytest.mark.parametrize("name", cases(slow=IN_CI, long=[name for name in WHOLE_COURSE if name not in IN_CI]))
@pytest.mark.usefixtures("_nothing_is_news")
async def test_a_clip_omits_nothing_that_the_terminal_draws(name):
    assert omissions(page_of(name), await pictures_of(name)) == {}


@pytest.mark.slow
@pytest.mark.usefixtures("_nothing_is_news")
@pytest.mark.parametrize("show", ["pane events", "events vote", "pane diagram", "moment 100ms"])
async def test_a_clip_has_the_panes_that_only_a_teachers_lessons_use(show):
    sitting = written(f"{ELECT}```show\n{show}\n```\nLook.\n", "[cluster]\nnodes = 3\n")
    assert omissions(web_page(sitting.lesson), await pictures_in_terminal(sitting)) == {}


@pytest.mark.slow
def test_a_clip_has_the_inspector_with_the_state_of_the_node():
    """The terminal adds its keys, and marks what the node's last event has changed."""
    sitting = written(f"{ELECT}```show\npane inspect\n```\nLook.\n")
    assert re.search("voted for +n1", scenes_in(web_page(sitting.lesson))[-1].resting_frame)


@pytest.mark.slow
@pytest.mark.usefixtures("_nothing_is_news")
@pytest.mark.parametrize(("name", "subject"), [("modulo-and-ring", "a solid shape"), ("raft-election", "■")])
async def test_clips_of_the_dashboards_narrow_tile_are_found_to_omit_the_ring_and_the_votes(name, subject, monkeypatch):
    pictures = await pictures_of(name)
    monkeypatch.setattr(lesson_frames, "COLUMNS", 48)
    monkeypatch.setattr(lesson_frames, "ROWS", 21)
    monkeypatch.setattr(lesson_frames, "with_strip", lambda *_, **__: {layout.tile_id(0): Region(0, 1, 48, 21)})
    monkeypatch.setattr(lesson_camera, "staging_of", lambda *_, **__: None)
    omitted = omissions(web_page(load(name)), pictures)
    assert subject in set().union(*omitted.values())


@pytest.mark.slow
@pytest.mark.usefixtures("_nothing_is_news")
def test_the_picture_for_a_phone_is_narrower_but_keeps_the_ring():
    scenes = scenes_in(page_of("modulo-and-ring"))
    with_ring = [scene for scene in scenes if "a solid shape" in contents(scene.frames[0])]
    assert len(with_ring) > len(scenes) / 2
    assert all("a solid shape" in contents(scene.phone_frames[0]) for scene in with_ring)
    assert max(map(len, scenes[0].phone_frames[0].splitlines())) <= lesson_frames.PHONE_COLUMNS[0]


@pytest.mark.slow
def test_the_picture_for_a_phone_keeps_a_record_that_reads_like_another():
    scenes = scenes_in(web_page(load("partitions-and-order")))
    counts = [scene.frames[0].count("Sue buys") for scene in scenes]
    assert max(counts) > 1
    assert [scene.phone_frames[0].count("Sue buys") for scene in scenes] == counts


def test_no_caption_names_a_colour_that_swaps_between_the_themes():
    files = list(HOME.glob("*.md"))
    assert len(files) >= len(WHOLE_COURSE)
    assert [file.name for file in files if re.search(r"\b(white|black)\b", file.read_text("utf-8"))] == []


@pytest.mark.parametrize("name", cases(slow=["zab"], long=[name for name in WHOLE_COURSE if name != "zab"]))
def test_the_text_in_clips_has_the_contrast_of_level_aa(name):
    assert faint_cells(unpacked(web_page(load(name)), "data-clips")) == set()


@pytest.mark.slow
def test_the_terminals_own_colours_are_found_to_miss_level_aa(monkeypatch):
    lesson = written(f"{ELECT}Look.\n", "[cluster]\nnodes = 3\n").lesson
    assert not faint_cells(unpacked(web_page(lesson), "data-clips"))
    monkeypatch.setattr(cells, "legible", lambda color, ground: color)
    assert faint_cells(unpacked(web_page(lesson), "data-clips"))
