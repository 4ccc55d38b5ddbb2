"""What is played on the dashboard becomes a short script that repeats it."""

import re
import threading
from io import StringIO
from pathlib import Path

import pytest
from helpers.cheap_runs import replayed_digest, unmeasured
from helpers.play import random_play
from helpers.screen.piloting import answer, opened, press
from helpers.tiers import cases
from rich.console import Console

from playground.checks.verdict import CheckResult
from playground.cluster.commands.add_and_remove_nodes import behind_the_wall
from playground.cluster.recording import Recording
from playground.cluster.recording import load as load_recording
from playground.cluster.session import Session
from playground.config.default_cluster import CLUSTERS, named_cluster, showcase
from playground.config.variation import varied
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.sharing.as_script import MARKER, as_file, header_of, script_of_run
from playground.debugger.sharing.sharing import as_scenario
from playground.io.release import VERSION, writer_of
from playground.report.document import print_report
from playground.runner.background import in_background
from playground.runner.run import Run, played
from playground.scripts.files.built_in import question_of
from playground.scripts.files.scenario import load
from playground.scripts.files.script_comments import commentary_of
from tui.dashboard.sides import partition_command
from tui.dialogs.waiting import Waiting

pytestmark = pytest.mark.slow


def digest_of(path, until):
    running = Run.of(unmeasured(load(path)))
    running.play_to(until)
    return running.digest


async def test_each_key_becomes_a_line_and_the_script_has_the_same_digest():
    Path("session.chaos").write_text("mine")
    async with opened(spec=showcase()) as (app, pilot):
        await press(pilot, "x", "n", "n", "m")
        app.main.run.run_to(1_500_000)
        app.main.paint()
        await press(pilot, "S")
        script, _, recording = app.main.status.plain.removesuffix(")").partition(" (its recording: ")
        assert script == 'saved: playground run session-2.chaos, or "learn" for a walkthrough'
        assert Path(recording).is_file()
        answer(app, "save mine.toml")
        run = app.main.run.session.recording()
    steps = Path("session-2.chaos").read_text().partition("\n\n")[2].splitlines()
    assert steps == ["at 1s kill n1", "at 1s add node", "at 1s add node", "at 1s add consumer", "wait 500ms"]
    assert Path("session.chaos").read_text() == "mine"
    assert digest_of("session-2.chaos", run.until) == digest_of("mine.toml", run.until) == replayed_digest(run)


def test_other_settings_and_a_node_for_one_service_are_written_out():
    session = Session(varied(showcase(), ["nodes=3", "broker.min_insync_replicas=1", "network.latency=2ms"]), 5)
    session.run_until(600_000)
    session.do("add node")
    session.run_until(700_000)
    Path("a.chaos").write_text(script := script_of_run(session.recording()))
    assert {"set broker.min_insync_replicas=1", "at 600ms ring: add node n4 on app1"} <= {*script.splitlines()}
    assert digest_of("a.chaos", 700_000) == replayed_digest(session.recording())


@pytest.mark.parametrize(
    ("name", "settings"),
    [
        *((name, []) for name in CLUSTERS),
        ("production", ["nodes=3", "raft.pre_vote=false"]),
        ("production", ['services=["raft"]']),
        ("dashboard", ["nodes=7"]),
        ("dashboard", ["capacity=0"]),
        ("dashboard", ["regular_arrivals=false"]),
    ],
)
def test_a_script_names_the_cluster_and_the_settings_that_the_user_has_chosen(name, settings):
    header = header_of(Recording(varied(showcase(), [f"use={name}", *settings]), 1, (), 0))
    assert header.strip().splitlines() == [MARKER, f"use {name}", *(f"set {each}" for each in settings), "seed 1"]


@pytest.mark.parametrize("seed", cases(slow=[7], long=range(8, 20)))
def test_one_use_line_and_the_same_actions_repeat_random_play(seed):
    name = "production" if seed % 4 == 0 else "dashboard"
    run = random_play(named_cluster(name, "") if name == "production" else showcase(), seed, moves=1 + seed % 7)
    header, _, steps = script_of_run(run).partition("\n\n")
    assert [line for line in header.splitlines() if "may_fail" not in line] == [MARKER, f"use {name}", f"seed {seed}"]

    # On the dashboard's cluster, a person who types the same lines gets the same run.
    is_typed = seed % 2 == 1
    Path("a.chaos").write_text(f"use {name}\nseed {seed}\n{steps}" if is_typed else f"{header}\n{steps}")
    assert digest_of("a.chaos", run.until) == replayed_digest(run)


@pytest.mark.parametrize(("path", "settings"), [("a.toml", []), ("a.chaos", ["zones=3"]), ("a.toml", ["capacity=0"])])
def test_a_saved_file_names_its_release_and_has_its_cluster(path, settings):
    spec = varied(named_cluster("dashboard", "test"), settings)
    text = as_file(Recording(spec, 1, (), 1000), path)
    assert writer_of(text).version == VERSION
    Path(path).write_text(text)
    assert load(path).spec == spec


def test_the_marker_is_neither_a_caption_nor_part_of_the_description():
    script = "# Who leads?\n# A first look.\n" + script_of_run(Recording(showcase(), 1, (), 1000))
    assert question_of(script) == ("Who leads?", "A first look.")
    assert commentary_of(script) == (["A first look."], [], [])


def test_only_a_rejected_request_is_saved_as_refused():
    session = Session(showcase(), 1)
    session.run_until(600_000)
    session.do("keeper: delete /absent")
    session.run_until(800_000)
    write = session.do("raft: put x 1")
    session.run_until(801_000)
    session.do(f"kill {write.client}")
    session.run_until(900_000)
    run = session.recording()
    assert [bool(command.reason) for command in run.interventions] == [True, True, False]
    for text in (script_of_run(run), as_scenario(run, "title")):
        assert re.findall(r"(\w+): .* refused", text) == ["keeper"]


def report_of(result, verbose=False):
    console = Console(file=StringIO(), width=80)
    print_report(result, 0, console, verbose)
    return console.file.getvalue()


def test_a_saved_partition_and_its_report_name_only_what_the_screen_has_shown():
    session = Session(showcase(), 1)
    session.run_until(600_000)
    session.do(partition_command(session, {"n3", "n5", "app2"}))
    session.do("slow n1 -- * 5ms")
    for command in ("ring: add node n6", *behind_the_wall(session, "n6", "n3")):
        session.do(command)
    session.do(partition_command(session, {"n1"}, {"n6", "app1"}))
    session.run_until(900_000)
    Path("a.chaos").write_text(script := script_of_run(session.recording()))
    result = played(load("a.chaos")).result()
    assert not re.findall(r"\b(?:c[3-7]|paxos|keeper)\b", script + report_of(result)), script + report_of(result)
    assert "paxos" in report_of(result, verbose=True)
    assert digest_of("a.chaos", 900_000) == replayed_digest(session.recording())
    Path("a.chaos").write_text(script_of_run(session.recording(), seen=["paxos"]))
    assert in_background(load("a.chaos"), (), []) == ("keeper",)


@pytest.mark.parametrize(
    ("lines", "verdict"),
    [("kill leader(paxos)", "pass"), ("set workload.paxos.rate=9\nheal", "pass"), ("heal", "fail")],
)
def test_a_service_without_a_tile_is_reported_if_the_script_names_it_or_a_check_of_it_fails(lines, verdict):
    Path("a.chaos").write_text(f"use dashboard\n{lines}")
    assert in_background(load("a.chaos"), (), [CheckResult("a", verdict, "", service="paxos")]) == ("keeper",)


async def test_no_key_is_lost_while_a_run_is_being_saved(monkeypatch):
    typed = threading.Event()
    monkeypatch.setattr(Waiting, "after", 0.0)
    monkeypatch.setattr(
        "playground.debugger.saved_runs.origin_of", lambda *run, **how: typed.wait(60) and origin_of(*run, **how)
    )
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
