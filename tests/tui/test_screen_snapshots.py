"""Snapshots of each screen at the three sizes, during an election.

There is only one moment of each, because painters are tested by their text. Accept an intended change with `make
pictures`, after viewing the two images that the failure names.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from math import inf
from pathlib import Path

import msgspec
import pytest
from helpers.screen.own_raft import own_raft
from helpers.screen.piloting import main_screen, newcomer, press
from textual.pilot import Pilot

from playground.model.spec import Spec
from playground.model.workload import KvWorkload
from playground.scripts.files.scenario import load
from playground.serve.cluster import served_scenario
from playground.serve.ports import Binding
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession
from tui.app import PlaygroundApp, lesson_screen
from tui.config import Config
from tui.input.actions import add_machine
from tui.live.pace import AUTOMATIC, Pace
from tui.live.runs import new_cluster_run, scenario_run
from tui.live.served import ServedRun
from tui.screens.main import MainScreen
from tui.screens.serving import ServingScreen

SEED = 7
STORY = ((1_200_000, "cut n2 -- n5"), (1_300_000, "slow n1 -> n3 20ms"), (1_400_000, "kill leader(raft)"))
ELECTION = 1_629_500
"""A time during the election, microseconds."""
VOTING = 1_500
"""Microseconds after which some requests for votes have been answered."""


def paused() -> PlaygroundApp:
    """The default cluster with some load, paused in the middle of its scenario."""
    spec = msgspec.structs.replace(Spec(), workload=KvWorkload(rate=10, keys=3))
    run = new_cluster_run(spec, SEED, Pace(0.003), paused=True)
    for at, line in STORY:
        run.run_to(at)
        run.do(line)
    run.run_to(ELECTION)
    run.max_blocking_time = inf
    return PlaygroundApp(main_screen(run, Config()))


def after_the_first_kill(microseconds: int) -> PlaygroundApp:
    """The default cluster, this long after the first step of the tour."""
    app = newcomer()
    app.main.run.do(f"kill {app.main.selection.node}")
    app.main.run.run_to(app.main.run.now + microseconds)
    return app


def partitioned_while_a_node_joins() -> PlaygroundApp:
    """The ring is moving keys, and Raft's leader has just been cut off."""
    app = newcomer()
    run = app.main.run
    for line in add_machine(run.session).commands:
        run.do(line)
    run.run_to(run.now + 500_000)
    run.do("partition n3 n5 app2 | n1 n2 n4 n6 app1 c1 c2")
    run.run_to(run.now + 400_000)
    return app


def with_a_file_on_the_ring() -> PlaygroundApp:
    """A scene of the first hour, which the README shows."""
    sitting = LessonSession(Course(), "file-on-three-nodes")
    sitting.attempt.page = 1
    return PlaygroundApp(lesson_screen(sitting, Config()))


def after_a_stale_read() -> PlaygroundApp:
    """A lesson, taken up at a question."""
    sitting = LessonSession(Course(), "one-copy")
    sitting.attempt.page = 8
    return PlaygroundApp(lesson_screen(sitting, Config()))


def with_a_violation() -> PlaygroundApp:
    """A deposed leader has answered a read."""
    run = scenario_run(load("raft-deposed-leader-read"), 1, Pace(1.0), paused=True)
    run.run_to(2_000_000)
    return PlaygroundApp(main_screen(run, Config()))


def electing_in_own_code() -> PlaygroundApp:
    """A user's Raft, whose leader has been killed. The first votes for its successor are under way."""
    run = new_cluster_run(own_raft(), 1, AUTOMATIC, paused=True)
    run.run_to(1_000_000)
    run.do("kill leader(maelstrom)")
    while not run.session.state("maelstrom").in_role("candidate"):
        run.run_to(run.now + 1_000)
    run.run_to(run.now + VOTING)
    run.max_blocking_time = inf
    return PlaygroundApp(MainScreen(run, Config()))


def serving() -> PlaygroundApp:
    """A cluster that waits for real clients. Its ports are any that are free, but they show the usual numbers."""
    live = ServedRun(served_scenario(["raft"], None, (), print), Binding())
    live.paused = True
    for number, port in enumerate(live.ports.of("raft"), 6379):
        port.address = port.address[0], number
    app = PlaygroundApp(ServingScreen(live, Config()))
    app._until_closed.callback(live.ports.close)
    return app


SCREENS: dict[str, tuple[Callable[[], PlaygroundApp], tuple[str, ...]]] = {
    "dashboard": (lambda: after_the_first_kill(115_500), ()),
    "partition": (partitioned_while_a_node_joins, ("escape",)),
    "zoom": (paused, ()),
    "overview": (lambda: after_the_first_kill(1_400_000), ("o",)),
    "sides": (newcomer, ("p",)),
    "lesson": (with_a_file_on_the_ring, ()),
    "question": (after_a_stale_read, ("end", "1")),
    "events": (paused, ("E", "up")),
    "inspector": (paused, ("I",)),
    "menu": (paused, ("B",)),
    "help": (paused, ("?",)),
    "why": (paused, ("tab", "tab", "w")),
    "diagram": (paused, ("d",)),
    "comparison": (paused, ("<", "x", "V")),
    "palette": (paused, ("ctrl+p", *"kill")),
    "console": (paused, (":",)),
    "violation": (with_a_violation, ("!", "d")),
    "serving": (serving, ()),
    "own": (electing_in_own_code, ()),
}
"""How to get to each: an app, and keys."""


QUICK = ("dashboard", "zoom", "lesson", "why", "help")


def marks_of(screen: str, width: int) -> list[pytest.MarkDecorator]:
    """Only the first three screens change their layout with the size. CI has the largest picture of the first."""
    if width == 80:
        return [] if screen in QUICK else [pytest.mark.slow]
    in_ci = list(SCREENS)[: 3 if width == 120 else 1]
    return [pytest.mark.slow if screen in in_ci else pytest.mark.long]


CASES = [
    pytest.param(screen, size, id=f"{screen}-{size[0]}x{size[1]}", marks=marks_of(screen, size[0]))
    for screen in SCREENS
    for size in ((80, 24), (120, 36), (200, 60))
]


SNAPSHOTS = Path(__file__).with_name("snapshots")
RANDOM_ID = re.compile(r"(?<=\bterminal-)\d+-")
"""Rich puts it into the names of an image's styles."""
NUMBER_OF_CHECKS = re.compile(r"\d+(?=&#160;checks&#160;pass)")
"""Nearly every picture has that number in its header, so a new check would outdate them all."""


def screenshot(screen: str, size: tuple[int, int]) -> str:
    """Open a screen without a terminal, and return it as SVG."""
    new_app, keys = SCREENS[screen]
    app = new_app()
    images = []

    async def take(pilot: Pilot) -> None:
        await press(pilot, *keys)
        await pilot.pause()
        await pilot.wait_for_scheduled_animations()
        images.append(app.export_screenshot(simplify=True))
        app.exit()

    app.run(headless=True, auto_pilot=take, size=size)
    (image,) = images
    return RANDOM_ID.sub("", image)


@pytest.mark.parametrize(("screen", "size"), CASES)
def test_a_screen_looks_as_it_did(screen: str, size: tuple[int, int], tmp_path: Path, pytestconfig) -> None:
    stored = SNAPSHOTS / f"{screen}-{size[0]}x{size[1]}.svg"
    image = screenshot(screen, size)
    taken = stored if pytestconfig.getoption("accept") else tmp_path / stored.name
    taken.write_text(image, encoding="utf-8", newline="\n")
    is_same = NUMBER_OF_CHECKS.sub("", image) == NUMBER_OF_CHECKS.sub("", stored.read_text(encoding="utf-8"))
    assert is_same, f"{taken} differs from {stored}"
