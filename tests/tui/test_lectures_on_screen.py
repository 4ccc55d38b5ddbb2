"""A script's questions and enlarged tiles are shown on the screen, and a note records the enlarged tile."""

from pathlib import Path

import pytest
from helpers.screen.piloting import answer, opened, press, shown
from helpers.screen.readers import reading

from playground.config.default_cluster import showcase
from playground.scripts.files.built_in import LECTURES, source_of
from playground.teaching.lessons import Stage
from playground.teaching.walkthroughs import WalkthroughSession, walkthrough_of
from tui.screens.lesson_keys import LessonControl

pytestmark = pytest.mark.slow

SMALL = 80, 24
BOTH = 'set services=["ring","raft"]\nset nodes=3\n'
QUESTION = "# ```predict\n# [b]Up?[/]\n# - Yes. {up(old)}\n#   why Not\n#     killed.\n# - No. {not up(old)}\n# ```\n"
ASKING = (
    f"{BOTH}let old = leader(raft)\n# zoom: raft\n# A crash.\n{QUESTION}kill old\nwait 20ms\n{QUESTION}restart old\n"
)


@pytest.fixture(autouse=True)
def _quick_keys(monkeypatch):
    monkeypatch.setattr(LessonControl, "reaction_time", 0.0)


def session_of(script):
    return WalkthroughSession(walkthrough_of(script, compares=False), "my.chaos")


async def test_a_question_takes_an_answer_and_the_run_judges_it():
    async with reading(session_of(ASKING), SMALL) as reader:
        await reader.press("enter", "enter")
        assert "[b]Up?[/]" in reader.sees
        await reader.press("1", "enter")
        assert "Not killed." in reader.sees


@pytest.mark.parametrize("tiles", ["raft", "raft broker"])
async def test_only_the_chosen_tiles_are_shown_and_back_leaves_the_ending(tiles):
    script = f'set services=["ring","raft","broker"]\n# tiles: {tiles}\n\n# A write.\nring: put x 1\nwait 10ms\n'
    async with reading(session_of(script), SMALL) as reader:
        for _ in range(2):
            screen = shown(reader.pilot.app)
            assert ("Raft like" in screen, "Hash ring" in screen) == (True, False)
            await reader.press("enter")
        assert reader.screen.lesson.player.stage is Stage.OVER
        assert ("Verdict" in reader.sees, "Hash ring" in shown(reader.pilot.app)) == (True, False)
        await reader.press("b")
        assert reader.screen.lesson.player.stage is Stage.READING
        assert "A write." in reader.sees


@pytest.mark.parametrize("name", LECTURES)
async def test_every_question_of_a_lecture_fits_a_small_screen(name):
    sitting = session_of(source_of(name))
    seen = 0
    async with reading(sitting, SMALL) as reader:
        player = reader.screen.lesson.player
        while player.stage is not Stage.OVER:
            if player.asked is not None and not reader.screen.lesson.view.slides_left:
                assert all(option.text in reader.sees for option in player.asked.options)
                seen += 1
                await reader.press("1")
            await reader.press("enter")
    assert seen == len(sitting.lesson.questions)


async def test_a_note_keeps_the_tile_that_was_enlarged():
    async with opened(spec=showcase()) as (app, pilot):
        await press(pilot, "v", "F")
        service = app.main.controls.viewpoint.service
        answer(app, "note Large.")
        await press(pilot, "escape", "escape")  # The first leaves the console.
        assert not app.main.controls.viewpoint.zoom
        answer(app, "note Small.")
        tiles = app.main.controls.viewpoint.tiles
        answer(app, "save mine.chaos")
    app.main.tools.saving.on_quitting()
    pages = walkthrough_of(Path("mine.chaos").read_text(encoding="utf-8")).lesson.pages
    assert service != tiles[0]
    assert [page.focus.tiles for page in pages[1:3]] == [(service,), tiles]
