"""The example plug-ins of each release, unchanged, run today and are drawn on today's screen."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.tiers import cases

TESTS = Path(__file__).parents[1]
PROGRAM = """
import sys
from textual.geometry import Size
from playground.cli.main import _main
from playground.runs.scenarios.scenario import read_scenario
from tui.dashboard.board import Board, paint_board
from tui.dashboard.picture import Viewpoint
from tui.drawing.style import Look
from tui.filming.replay import Replay

name = sys.argv[1]
spec = read_scenario(f"title = 'Old'\\nsteps = 'wait 1s'\\n[cluster]\\nservices = ['{name}']", "old", "old").spec
run = Replay(spec, 1)
run.session.run_until(500_000)
print(run.log.displays[name].help, end="\\f")
for zoom in ("", "tile"):
    view = Viewpoint((name,), "n1", name, zoom=zoom)
    print(paint_board(Board().take(run, view), Size(120, 36), Look()).plain(), end="\\f")
sys.exit(_main(["run", sys.argv[2]]))
"""


@pytest.mark.parametrize("release", cases(slow=["49eb6c43", "28f93e45"]))
@pytest.mark.parametrize(
    ("folder", "name", "scenario"),
    [("counters", "counters", "counters/forgotten.toml"), ("package", "token_ring", "token-ring.toml")],
)
def test_a_released_plug_in_runs_and_is_drawn_as_a_tile_and_enlarged(release, folder, name, scenario):
    """In a process of its own, because today's plug-ins have modules of the same names."""
    plugins = TESTS / "released" / release / "plugins"
    environment = {**os.environ, "PYTHONPATH": str(plugins / folder), "PYTHONUTF8": "1"}
    command = [sys.executable, "-c", PROGRAM, name, plugins / scenario]
    printed = subprocess.check_output(command, env=environment, encoding="utf-8")
    about, tile, enlarged, report = printed.split("\f")
    assert about.startswith("Which server has")
    assert report.startswith("✓ ")
    for screen in (tile, enlarged):
        assert screen.count(" n3 ") >= 2
        assert not any(words in screen for words in ("degraded", "unavailable", "starting"))
    assert tile.count("healthy") == 0, "A healthy tile is quiet."
    assert "✓" in enlarged.splitlines()[1], "The tabs speak for the tiles that are out of sight."
