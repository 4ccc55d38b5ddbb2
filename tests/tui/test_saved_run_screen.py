"""What the screen saves knows what it was, and what it opens is the saved run or says that it is not."""

from __future__ import annotations

import asyncio
import json

import pytest
from helpers.releases import other_random_numbers, playground
from helpers.screen.piloting import answer, opened, press, shown

import tui.app
from nodes import is_compiled
from playground.cluster.recording import read
from playground.config.default_cluster import named_cluster
from playground.config.variation import varied
from playground.debugger.sharing.sharing import read_line
from tui.screens.saved_run import SavedRun

pytestmark = pytest.mark.slow

patches_the_simulator = pytest.mark.skipif(is_compiled(), reason="compiled code cannot be patched")


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


async def test_the_key_s_and_share_keep_digests_and_what_was_typed(tmp_path):
    async with opened() as (app, pilot):
        answer(app, "kill leader(raft)")
        await press(pilot, "S", "S")
        answer(app, "share")
        line = app.clipboard.removeprefix("playground open ")
    (file,) = (tmp_path / "cluster-playground" / "saved").iterdir()
    recording, origin, _ = read(file.read_bytes(), "")
    assert recording.interventions[0].typed == "kill leader(raft)"
    assert b"leader" in origin.events.content("")
    assert read_line(line).origin.digest == origin.digest
    first, *_, last = playground("replay", file).out.splitlines()
    assert "its verdict: pass" in first
    assert last == f"digest {origin.digest}"


async def test_quitting_saves_the_whole_record_with_the_notes(tmp_path):
    spec = varied(named_cluster("dashboard", "test"), ['services=["raft"]', "nodes=3"])
    async with opened(spec=spec) as (app, _):
        answer(app, "kill n1")
        answer(app, "note n1 is down.")
    app.main.tools.saving.on_quitting()
    (file,) = (tmp_path / "cluster-playground" / "saved").glob("*.json")
    origin = read(file.read_bytes(), "").origin
    assert [(note.commands, note.text) for note in origin.notes] == [(1, "n1 is down.")]
    report = json.loads(origin.report.content(""))
    assert (report["verdict"], report["digest"]) == (origin.verdict, origin.digest)
    assert None not in (origin.history, origin.events)


@patches_the_simulator
async def test_a_loaded_run_that_diverges_shows_the_saved_one_first():
    playground("run", "raft-deposed-leader-read", "--save", "run.json")
    with other_random_numbers():
        async with opened() as (app, pilot), asyncio.timeout(300):
            answer(app, "load run.json")
            while not isinstance(app.screen, SavedRun) or "c2/0: get x 1 (ok)" not in shown(app):
                await pilot.pause(0.02)
            assert "This is not the saved run" in shown(app)
            assert "linearizable (an expected failure)" in shown(app)
            await press(pilot, "end")
            assert "This is not the saved run" in shown(app)
            assert "The operator asks client c1 to send `put settled" in shown(app)
            await press(pilot, "enter")
            assert app.screen is app.main
            assert "not the saved run" in shown(app)
            assert app.main.run.branches.diverges_at == 0


@patches_the_simulator
def test_open_passes_the_saved_run_and_its_bug_to_the_screen(monkeypatch):
    playground("run", "raft-deposed-leader-read-index", "--plant", "read-without-asking", "--save", "run.json")
    seen = []

    async def show(app, ending):
        async with app.run_test(size=(120, 36)) as pilot, asyncio.timeout(300):
            while "This is not the saved run" not in shown(app):
                await pilot.pause(0.02)
            seen.append((type(app.screen), app.main.run.session.plant))
        return 0

    monkeypatch.setattr("playground.cli.handlers.screen._needs_terminal", lambda instead: None)
    monkeypatch.setattr(tui.app, "_show", show)
    with other_random_numbers():
        assert playground("open", "run.json").code == 0
    assert seen == [(SavedRun, "read-without-asking")]


async def test_a_run_with_a_planted_bug_is_not_loaded_without_it():
    playground("run", "raft-deposed-leader-read-index", "--plant", "read-without-asking", "--save", "run.json")
    async with opened() as (app, _):
        assert 'has the planted bug "read-without-asking"' in answer(app, "load run.json")
