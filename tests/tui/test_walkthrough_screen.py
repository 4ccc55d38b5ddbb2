"""A walkthrough on the screen, and the pane below a scene's tiles."""

import pytest
from helpers.screen.readers import SIZES, reading, written

from playground.teaching.lessons import Stage
from playground.teaching.walkthroughs import WalkthroughSession, walkthrough_of
from tui.screens.lesson_keys import LessonControl
from tui.views.lesson_layout import LOWER_PANE

pytestmark = pytest.mark.slow

MARKUP = "[bold]Now[/] **a** <b>write</b>"
SCRIPT = f"""set services=["ring","raft"]
# A crash.
kill n1
wait 500ms
# {MARKUP}
raft: put fruit apple
# The end.
wait 10ms
"""


@pytest.fixture(autouse=True)
def _own_folder_and_quick_keys(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(LessonControl, "reaction_time", 0.0)


def lower_pane(reader):
    part = reader.screen.view.parts[LOWER_PANE]
    return part.plain if part.region.area else ""


@pytest.mark.parametrize("size", SIZES)
async def test_the_pane_shows_the_outcome_of_the_latest_command(size):
    async with reading(WalkthroughSession(walkthrough_of(SCRIPT), "my.chaos"), size) as reader:
        await reader.press("enter")
        assert not lower_pane(reader)
        await reader.press("enter")
        assert "killed n1" in lower_pane(reader)
        assert MARKUP in reader.sees
        await reader.press("enter")
        assert "acked" in lower_pane(reader)

        await reader.press("b", "x", "b")
        assert "killed n1" in lower_pane(reader)
        assert len(reader.screen.run.session.interventions) == 1
        await reader.press(*["enter"] * 8)
        assert reader.screen.lesson.player.stage is Stage.OVER
        assert "points" not in reader.sees


async def test_a_lesson_keeps_its_pane_until_it_removes_it():
    body = "```show\nbelow impact\n```\nOne.\n```run\nkill n1\nwait 1s\n```\nTwo.\n```run\nwait 1ms\n```\n"
    async with reading(written(body + "```show\nbelow nothing\n```\nThree.\n")) as reader:
        await reader.press("enter")
        assert "killed n1" in lower_pane(reader)
        await reader.press("enter")
        assert not lower_pane(reader)
