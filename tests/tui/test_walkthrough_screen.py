"""A walkthrough on the screen, and the pane below a scene's tiles."""

import pytest
from helpers.lesson_pages import scenes_in
from helpers.measured import scenario_of
from helpers.screen.piloting import click_on
from helpers.screen.readers import SIZES, reading, written
from helpers.tiers import cases

from playground.runner import Run
from playground.teaching.lessons import Stage
from playground.teaching.lessons.library import load
from playground.teaching.lessons.slides import slides_of
from playground.teaching.lessons.web import web_page
from playground.teaching.walkthroughs import WalkthroughSession, walkthrough_of
from tui.dialogs.menu import Menu
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.style import Look
from tui.drawing.theme import DARK
from tui.screens.lesson_keys import LessonControl
from tui.views.lesson_layout import LOWER_PANE
from tui.widgets.part import Part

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


@pytest.mark.parametrize("size", cases(slow=[pytest.param(SIZES[0])], long=map(pytest.param, SIZES[1:])))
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


def test_the_panel_of_the_cap_lesson_shows_each_reaction_to_its_own_key():
    scenes = scenes_in(web_page(load("one-cut-five-reactions")))
    frames = {scene.caption: scene.resting_frame for scene in scenes}
    for words, cell in (("The seat looks free", "free (stale)"), ("Raft turns Bob away", "failed")):
        (frame,) = (frame for caption, frame in frames.items() if caption.startswith(words))
        assert "put seat=Ada" in frame
        assert cell in frame


SEAT = 'set services=["raft"]\n# Booking.\nput seat Ada\nwait 500ms\n# Reading.\nget seat\nwait 500ms\n'


@pytest.mark.parametrize("size", SIZES)
async def test_results_precede_the_next_caption_and_leave_when_the_run_continues(size):
    async with reading(WalkthroughSession(walkthrough_of(SEAT), "my.chaos"), size) as reader:
        assert "Next" in reader.footer
        await reader.press("enter")
        assert "Play" in reader.footer
        await reader.press("enter")
        assert reader.sees.index("At 1.0 s: put seat") < reader.sees.index("Reading.")
        assert "store: seat=Ada" in reader.picture

        player = reader.screen.lesson.player
        player.advance()
        assert [passage.text for passage in slides_of(player)[0].passages] == ["Reading."]
        await reader.settle()
        assert reader.sees.index("At 1.5 s: get seat") < reader.sees.index("Result:")
        assert player.stage is Stage.OVER


async def test_the_footer_offers_enter_only_when_it_works(monkeypatch):
    monkeypatch.setattr(LessonControl, "reaction_time", 600.0)
    async with reading(WalkthroughSession(walkthrough_of(SEAT), "my.chaos")) as reader:
        timers = []
        monkeypatch.setattr(reader.screen, "set_timer", lambda delay, callback: timers.append((delay, callback)))
        await reader.press("enter", "enter")
        assert "enter" not in reader.footer

        (end_guard,) = (callback for delay, callback in timers if delay == LessonControl.reaction_time)
        end_guard()
        await reader.settle()
        assert "enter Play" in reader.footer
        await reader.press("enter")
        assert "Result:" in reader.sees


async def test_a_late_click_in_the_footer_does_nothing(monkeypatch):
    monkeypatch.setattr(LessonControl, "reaction_time", 600.0)
    async with reading(WalkthroughSession(walkthrough_of(SEAT), "my.chaos")) as reader:
        await reader.press("enter", "enter")
        player = reader.screen.lesson.player
        page = player.number
        await click_on(reader.pilot, "Back")
        assert player.number == page > 0


@pytest.mark.parametrize("size", [(44, 40), (80, 24)])
async def test_a_stop_offers_to_break_a_node_and_a_tap_on_one_lists_its_actions(size, monkeypatch):
    async with reading(WalkthroughSession(walkthrough_of(SEAT), "my.chaos"), size) as reader:
        await click_on(reader.pilot, "Break")
        assert isinstance(reader.pilot.app.screen, Menu)
        await reader.press("escape")
        monkeypatch.setattr(Part, "clicks_are_taps", True)
        await click_on(reader.pilot, "n2")
        await click_on(reader.pilot, "Kill n2")
        assert not reader.screen.run.session.world.node("n2").up


def test_holdings_are_listed_with_a_line_for_each():
    lesson = walkthrough_of("wait 1s\n# Who holds what?\nshow holdings\n").lesson
    passages = [passage for page in lesson.pages for passage in (*page.earlier_results, *page.results)]
    (block, *_) = Run(scenario_of("wait 1s\nshow holdings\n")).play().script.shown
    assert [passage.text.splitlines()[1:] for passage in passages] == [list(block.listing[1:])]
    assert len(block.listing) > 3


async def test_the_help_omits_the_keys_for_goals_and_further_lessons():
    async with reading(WalkthroughSession(walkthrough_of(SEAT), "my.chaos")) as reader:
        listed = {key.action: key.help for key in reader.screen.controls.keys if key.is_listed}
    assert listed.keys().isdisjoint({"lesson_hint", "lesson_solution", "deeper", "hunt"})
    assert not any("goal" in text for text in listed.values())


@pytest.mark.parametrize("width", range(8, 30))
def test_a_list_that_is_cut_ends_with_an_ellipsis(width):
    values = ["a=1", "bb=22", "ccc=333", "d=4"]
    canvas = Canvas.blank(width, 1, Look(DARK), {})
    Flow(canvas).listed(values, most=10)
    shown = canvas.page.plain().split()
    assert shown == values or shown == [*values[: len(shown) - 1], "…"]
