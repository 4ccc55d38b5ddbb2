"""A script that the dashboard saves has the events of the run that was on the screen."""

import json
from pathlib import Path
from random import Random

import pytest
from helpers.cheap_runs import bare
from helpers.screen.piloting import answer, opened, press
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cluster.digest import Digest
from playground.cluster.session import replay
from playground.config.default_cluster import named_cluster, showcase
from playground.config.variation import varied
from playground.debugger.sharing.script_checks import history_of
from playground.runner.run import Run
from playground.scripts.files.scenario import load, read_file
from tui.app import PlaygroundApp
from tui.config import Config
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run, scenario_run
from tui.screens.main import MainScreen

pytestmark = pytest.mark.slow

SERVICES = ("broker", "raft", "ring", "raft keeper", "ring raft", "raft broker", "ring raft broker")
KEYS = ("x", "z", "n", "N", "J", "e", "H", "C", "m", "M", "i", "g", "u", "U", "right", "v", "less_than_sign")
FAULTS = (
    "shut down {a} --whole", "shut down {a} --whole", "shut down {a}", "shut down {a} {b} --whole", "kill {a}",
    "kill random", "restart {a}", "restart all", "pause {a}", "resume all", "power-loss {a}", "isolate {a}",
    "partition {a} | *", "cut {a} -> {b}", "slow {a} -- * 20ms", "lose * -- * 10%", "disk {a} full", "disk {a} ok",
    "skew {a} +1s", "stop {service} on {a}", "start {service} on {a}", "when {a} sends Heartbeat kill it",
    "heal", "calm", "add node", "add 2 nodes", "remove node {a}", "add node {a}",
)  # fmt: skip
REQUESTS = {
    "raft": ("put x 1", "get x", "raft: members {a} {b}", "raft: shut down {a}", "transfer {a}", "kill leader(raft)"),
    "ring": ("ring: put x 1", "ring: get x", "ring: add node", "weight {a} 2", "repair", "ring: remove node {a}"),
    "keeper": ("create /a 1", "keeper: get /a", "keeper: delete /a", "kill leader(keeper)"),
    "broker": (
        "produce orders a 1", "add consumer", "add 2 consumers", "remove consumer", "broker: shut down {a}",
        "topic create clicks", "shut down c1 --whole",
    ),
}  # fmt: skip
JUMPS = ("go +1ms", "go +40ms", "go +300ms", "go +900ms", "go -30ms", "setting network.latency=2ms")
STEPS = (
    "rolling restart", "shut down n1 for 300ms", "kill n2 for 200ms", "isolate n3 for 400ms", "disk n1 full for 300ms",
    "every 200ms for 600ms pause random for 50ms", "at 300ms shut down n3", "add node", "wait 150ms",
    "expect up(n1) or up(n2)",
)  # fmt: skip
"""The steps that the console does not have come from a script, which runs while the user acts."""


def drawn_run(draw):
    """Return a paused run of a small cluster, which a script may drive."""
    preset = draw.choice(("dashboard", "production"))
    settings = [f"services={json.dumps(draw.choice(SERVICES).split())}", f"nodes={draw.choice((3, 4))}"]
    if preset == "dashboard" and draw.random() < 0.2:
        settings.append("real_timings=true")
    seed = draw.randrange(100)
    if draw.random() < 0.6:
        spec = varied(showcase() if preset == "dashboard" else named_cluster(preset, ""), settings)
        return new_cluster_run(spec, seed, Pace(1.0), paused=True)
    lines = (f"use {preset}", *(f"set {setting}" for setting in settings), "wait 600ms", *draw.sample(STEPS, 2))
    return scenario_run(read_file("\n".join((*lines, "wait 1s")), "a.chaos"), seed, Pace(1.0), paused=True)


def drawn_line(draw, session):
    service = draw.choice(session.spec.services).name
    a, b = draw.sample([name for name in session.world.names if name not in session.spec.clients], 2)
    return draw.choice(FAULTS if draw.random() < 0.6 else REQUESTS[service]).format(a=a, b=b, service=service)


def assert_repeats(path, shown):
    """Check that the file gives the commands and the events of the recording, up to its end."""
    text = Path(path).read_text(encoding="utf-8")
    digest = Digest()
    replay(shown, observers=(digest.observe,))
    run = Run(replace(load(path), is_measured=False))
    run.play_to(shown.until)
    assert history_of(run.session.interventions) == history_of(shown.interventions), text
    assert run.digest == digest.hexdigest(), text


@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 150)))
async def test_a_drawn_session_is_repeated_by_its_script_and_by_its_scenario(seed):
    draw = Random(seed)
    app = PlaygroundApp(MainScreen(drawn_run(draw), Config()))
    app.main.run.max_blocking_time = float("inf")
    async with app.run_test() as pilot:
        answer(app, f"go {draw.choice((0, 500, 700, 1100))}ms")
        for _ in range(draw.randint(3, 8)):
            if draw.random() < 0.25:
                await press(pilot, draw.choice(KEYS))
                while app.screen is not app.main:  # The key has opened a menu.
                    await press(pilot, "escape")
            else:
                answer(app, drawn_line(draw, app.main.run.session))
            if draw.random() < 0.5:
                answer(app, draw.choice(JUMPS))
        if draw.random() < 0.3:
            answer(app, "note A note.")
        answer(app, "save saved.chaos")
        answer(app, "save saved.toml")
        shown = app.main.run.session.recording()
    assert_repeats("saved.chaos", shown)
    assert_repeats("saved.toml", shown)


@pytest.mark.parametrize("path", ["saved.chaos", "saved.toml"])
async def test_a_saved_shutdown_delays_neither_the_next_command_nor_the_next_note(path):
    spec = varied(named_cluster("production", ""), ['services=["broker"]', "nodes=3"])
    async with opened(spec=spec, at=100_000) as (app, _):
        for line in ("shut down n2 --whole", "go +10ms", "note Stopping.", "go +10ms", "kill n3", f"save {path}"):
            answer(app, line)
        shown = app.main.run.session.recording()
        assert app.main.run.session.world.node("n2").is_shutting_down
    assert_repeats(path, shown)


@pytest.mark.parametrize(
    "script",
    [
        "set nodes=3\nwait until up(n1) within 1s\nat 50ms kill n1",
        # With a setting of one client, the saved script repeats the header, and does not list each timeout.
        "set nodes=3\nset broker.client.c1.max.poll.records=10\nset real_timings=true\nwait 1s",
    ],
    ids=["a check at time 0", "slow servers"],
)
async def test_a_saved_script_gets_no_wait_before_its_first_step(script):
    scenario = read_file(f'set services=["broker"]\n{script}\n', "a.chaos")
    app = PlaygroundApp(MainScreen(scenario_run(scenario, 1, Pace(1.0), paused=True), Config()))
    async with app.run_test():
        for line in ("go 100ms", "kill n2", "save saved.chaos"):
            answer(app, line)
        shown = app.main.run.session.recording()
    assert_repeats("saved.chaos", shown)


def test_a_script_that_an_earlier_release_saved_still_waits_for_its_shutdown():
    header = '# Written by playground 2.0.0\nuse production\nset services=["broker"]\nset nodes=3\n'
    run = Run(bare(read_file(f"{header}at 100ms shut down n2 --whole\nexpect not up(n2)\n", "a.chaos")))
    run.script.play()
    assert [claim.held for claim in run.script.claims] == [True]
