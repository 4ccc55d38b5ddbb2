"""What is played on the dashboard becomes a short script that repeats it."""

import threading
from pathlib import Path

import pytest
from helpers.screen.piloting import answer, opened, press

from playground.debug.travel.as_script import as_script
from playground.runs.playing.run import Run, played
from playground.runs.scenarios.scenario import load
from playground.session.default_cluster import showcase
from playground.session.recording import load as load_recording
from playground.session.session import Session
from playground.session.variation import varied
from tui.dialogs.waiting import Waiting

pytestmark = pytest.mark.slow


def digest_of(path, until):
    running = Run.of(load(path))
    running.play_to(until)
    return running.digest


async def test_each_key_becomes_a_line_and_the_script_has_the_same_digest():
    Path("session.chaos").write_text("mine")
    async with opened(spec=showcase()) as (app, pilot):
        await press(pilot, "x", "n", "n", "m")
        app.main.run.run_to(1_500_000)
        app.main.paint()
        await press(pilot, "S")
        assert app.main.status.plain == "saved: playground run session-2.chaos"
        answer(app, "save mine.toml")
        run = app.main.run.session.recording()
    steps = Path("session-2.chaos").read_text().partition("\n\n")[2].splitlines()
    assert steps == ["at 1s kill n1", "at 1s add node", "at 1s add node", "at 1s add consumer", "wait 500ms"]
    assert Path("session.chaos").read_text() == "mine"
    assert digest_of("session-2.chaos", run.until) == digest_of("mine.toml", run.until) == played(run).digest


def test_other_settings_and_a_node_for_one_service_are_written_out():
    session = Session(varied(showcase(), ["nodes=3", "broker.min_insync_replicas=1", "network.latency=2ms"]), 5)
    session.run_until(600_000)
    session.do("add node")
    session.run_until(700_000)
    Path("a.chaos").write_text(script := as_script(session.recording()))
    assert {"set broker.min_insync_replicas=1", "at 600ms ring: add node n4 on app1"} <= {*script.splitlines()}
    assert digest_of("a.chaos", 700_000) == played(session.recording()).digest


async def test_no_key_is_lost_while_a_run_is_being_saved(monkeypatch):
    typed = threading.Event()
    monkeypatch.setattr(Waiting, "after", 0.0)
    monkeypatch.setattr("tui.screens.saving._with_origin", lambda run: typed.wait(60))
    async with opened() as (app, pilot):
        await press(pilot, "S", "colon", *"heal", "enter")
        typed.set()
        assert [each.text for each in app.main.run.session.interventions] == ["heal"]


async def test_quitting_keeps_a_run_in_which_something_was_done(tmp_path):
    async with opened() as (app, pilot):
        assert app.main.tools.saving.on_quitting() == ""
        await press(pilot, "x")
    words, (file,) = app.main.tools.saving.on_quitting(), tmp_path.rglob("seed-*.json")
    assert words.startswith("To continue this run: playground open ")
    assert file.name in words
    assert load_recording(file.read_bytes(), "") == app.main.run.session.recording()
