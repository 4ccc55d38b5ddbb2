"""A lesson's language reaches its picture and the library."""

import pytest
from helpers.screen.readers import reading

from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession


@pytest.mark.slow
async def test_the_picture_the_library_and_the_lesson_that_it_opens_are_in_chinese(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    async with reading(LessonSession(Course(language="zh"), "first-look"), (80, 24)) as reader:
        assert "客户端" in reader.picture
        reader.screen.tools.action_library()
        await reader.pilot.press("down")
        assert reader.pilot.app.screen.selected.line.startswith("哈希环")
        await reader.press("enter")
        assert "水果店" in reader.sees
