"""Breakpoints, loading, help, themes and other keys, as they are used on the screen."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from helpers.screen.piloting import answer, let_pass, opened, shown, texts, zoomed_in

from playground.cluster.recording import save
from playground.model.spec import Spec
from tui.config import Config
from tui.input.completion import instrument_completions
from tui.input.keys import KEYS

pytestmark = pytest.mark.slow


async def test_a_breakpoint_is_set_outlasts_a_travel_is_run_to_and_deleted() -> None:
    async with opened() as (app, pilot), asyncio.timeout(300):
        await pilot.press("r")
        assert "no breakpoints set; see" in app.main.status.plain
        await pilot.press("B", "l")
        answer(app, "go start")
        assert answer(app, "break") == "breakpoint 1: when leader(raft) changes"
        await pilot.press("r")
        while "by breakpoint 1" not in app.main.status.plain:
            await pilot.pause(0.02)
        assert app.main.run.now == app.main.run.session.timelines["raft"].leaderships[0].since
        await pilot.press("B", "1")
        assert answer(app, "break") == "no breakpoints set"


@pytest.mark.parametrize("name", ["mine.toml", "mine.json"])
async def test_what_was_saved_is_loaded_into_the_screen_of_another_cluster(name: str, tmp_path: Path) -> None:
    async with opened(spec=Spec(nodes=("a", "b", "c"))) as (app, pilot):
        await pilot.press("x")
        await let_pass(app, pilot, 400_000)
        answer(app, f"save {tmp_path / 'mine.toml'}")
        saved = app.main.run.session
        (tmp_path / "mine.json").write_bytes(save(saved.recording()))
    async with opened() as (app, pilot), asyncio.timeout(300):
        await pilot.press("x")
        assert "No such scenario or file" in answer(app, "load nothing.toml")
        answer(app, f"load {tmp_path / name}")
        while app.main.run.now != saved.world.now or not app.main.is_mounted:
            await pilot.pause(0.02)
        await pilot.pause()
        assert "The previous run is in" in shown(app)
        assert app.main.run.session.world.view("b", "raft") == saved.world.view("b", "raft")
        await pilot.press("x")
        assert texts(app) == ["kill a", "restart a"]


async def test_help_explains_a_command_in_the_console_and_themes_go_round() -> None:
    async with opened() as (app, pilot):
        assert answer(app, "help drop") == "drop #N: drop message N"
        assert "Did you mean `help partition`?" in answer(app, "help partiton")
        assert {"kill", "go", "break"} <= set(answer(app, "help all").split())
        for theme in ("playground-light", "playground-contrast", "playground"):
            await pilot.press("T")
            assert app.theme == theme


@pytest.mark.parametrize(
    ("text", "line"),
    [("bre", "break"), ("break when lea", "break when leader("), ("break when up(n1) c", "break when up(n1) changes")],
)
def test_breakpoints_are_completed(text: str, line: str) -> None:
    assert line in instrument_completions(text, Spec())


async def test_configured_keys_replace_the_usual_ones_everywhere() -> None:
    async with opened(config=Config(keys={"kill": "z", "freeze": "x", "console": ";"})) as (app, pilot):
        assert "z Kill" in shown(app)
        await pilot.press("x", "colon", "z", ";", "z")
        assert texts(app) == ["pause n1", "kill n1"]
        assert app.main.console.widget.prompt.value == "z"


async def test_a_configured_key_beats_the_default_of_another_action() -> None:
    async with opened(config=Config(keys={"freeze": "x", "kill": ":"})) as (app, pilot):
        assert "x Kill" not in shown(app)
        assert (app.main.controls.key_names["console"], app.main.controls.key_names["kill"]) == ("c", ":")
        await pilot.press("x", "colon", "c", "z")
        assert texts(app) == ["pause n1", "kill n1"]
        assert app.main.console.widget.prompt.value == "z"


async def test_every_key_changes_what_is_on_the_screen() -> None:
    app = zoomed_in()
    async with app.run_test(size=(80, 24)) as pilot:
        view = app.main.view.viewpoint
        # These change nothing here, or leave, or let time pass; other tests press them.
        for key in (each for each in KEYS if each.action not in ("out", "leave", "app.suspend_process", "pause")):
            app.main.status.say("")
            await pilot.pause()
            before = shown(app), app.main.view.viewpoint.focus
            await pilot.press(key.keys.split(",")[0])
            async with asyncio.timeout(300):
                while (shown(app), app.main.view.viewpoint.focus) == before:
                    await pilot.pause(0.02)
                while app.screen is not app.main or app.focused.id != "board-header" or view.focus != "tiles":
                    await pilot.press("escape")


@pytest.mark.parametrize("verb", ["quit", "exit"])
async def test_the_console_leaves_the_program(verb: str) -> None:
    async with opened() as (app, _):
        assert "kill n1" in answer(app, f"{verb} n1")
        assert (app.return_value, verb in answer(app, "help all").split()) == (None, True)
        answer(app, verb)
    assert app.return_value == 0
