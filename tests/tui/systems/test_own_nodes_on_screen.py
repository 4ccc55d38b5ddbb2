"""The screen shows a person's class, and follows its file."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from helpers.own_nodes import subclass
from helpers.screen.piloting import main_screen

from playground.config.sandboxing import SANDBOX, SECRET
from playground.scripts.files.scenario import load
from tui.app import PlaygroundApp
from tui.config import Config, from_environment
from tui.live.pace import Pace
from tui.live.runs import scenario_run


def write(path: Path, mood: str) -> None:
    path.write_text(subclass("Proxy", f"def on_start(self): self.mood = {mood}"), encoding="utf-8")


@pytest.mark.slow
async def test_a_changed_file_makes_the_same_moment_anew_and_a_broken_one_changes_nothing(tmp_path: Path) -> None:
    write(path := tmp_path / "mine.py", "'gloomy'")
    app = PlaygroundApp(main_screen(scenario_run(load(str(path)), 1, Pace(1.0), paused=True), Config()))

    async def until_shown(words: str) -> None:
        async with asyncio.timeout(120):
            while not any(words in row.text for row in app.screen._compositor.render_strips()):
                await pilot.pause(0.1)

    async with app.run_test(size=(200, 50)) as pilot:
        app.main.run.run_to(100_000)
        app.main.playback.act("kill n2")
        await until_shown("n0 gloomy")
        write(path, "(")
        await until_shown("line 3")
        assert ("mood", "gloomy") in app.main.run.session.world.view("n0", "maelstrom").facts.items()
        write(path, "'cheerful'")
        await until_shown("n0 cheerful")
        app.main.run.run_to(100_000)
        assert [(each.at, each.text) for each in app.main.run.session.interventions] == [(100_000, "kill n2")]


def test_the_variables_of_labs_and_own_code_are_not_taken_for_misspelt_settings() -> None:
    assert from_environment(Config(), {SECRET: "a secret", SANDBOX: "1"}) == Config()
