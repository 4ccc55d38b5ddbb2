"""A lesson that was merged into another leaves the list, and keeps its name, its number and its progress."""

import json
import re
from pathlib import Path

import pytest
from helpers.warm import run_python

from playground.model.catalogue import INTRODUCTIONS
from playground.teaching.first_steps import MERGED, UNLISTED
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.onward import offers_after
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from playground.teaching.lessons.text import list_text

COURSE = Course()
RECORDS = Path(__file__).parents[2] / "released" / "cdfbf4b6" / "lesson-records.jsonl"
"""One record for each lesson, in the order of that release's list."""


def test_a_released_number_opens_the_same_lesson_and_the_list_skips_the_unlisted_ones():
    lines = RECORDS.read_text("utf-8").splitlines()
    released = {str(number): json.loads(line)["lesson"] for number, line in enumerate(lines, 1)}
    assert {number: COURSE.key(number) for number in released} == released
    listed = re.findall(r"(?m)^  (\S+)", list_text(COURSE, {}))
    assert set(released.values()) - set(listed) == UNLISTED


def test_nothing_leads_to_a_merged_lesson():
    assert {each.lesson for each in INTRODUCTIONS.values()} <= {cover.name for cover in COURSE.covers} - MERGED.keys()
    reached = set(MERGED.values())
    for cover in COURSE.covers:
        reached |= {offer.cover.name for offer in offers_after(COURSE, cover.name)}
    assert reached <= {cover.name for cover in COURSE.listed.values()}


@pytest.mark.slow
def test_a_merged_lesson_keeps_its_progress_and_counts_once_it_is_begun(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    converse(LessonSession(COURSE, "3", ProgressStore()), ["", ""], lambda _: None)
    assert LessonSession(COURSE, "silence", ProgressStore()).attempt.page > 0
    table = run_python("-m", "playground", "learn", "--progress").stdout
    assert "silence" in table
    assert f"0 of {len(COURSE.listed) + 1} lessons finished" in table
