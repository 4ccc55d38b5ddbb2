"""The packages that each entry point may load. Imports are most of a start, so a new one here must be needed there."""

import subprocess
import sys
from pathlib import Path

import pytest
from helpers.contracts import is_extra

ROOT = Path(__file__).parents[1]


def packages(names: str) -> set[str]:
    return {f"playground.{name}" for name in names.split()}


COMMAND_LINE = packages("cli io model")
CLUSTER = COMMAND_LINE | packages(
    "checks cluster config health language meters migrations narration nemesis record scripts system_api systems text"
)
RUN = CLUSTER | packages("report runner")
SCREEN = CLUSTER | packages("debugger live_report") | {"asyncio", "textual"}
OF_A_RUN = {"lark", "msgspec", "rich"}
SLOW_LIBRARIES = OF_A_RUN | {"asyncio", "markdown_it", "multiprocessing", "pygments", "sqlite3", "textual", "trio"}
OF_LATER_KEYS = {f"tui.screens.{name}" for name in ("causes", "comparison", "help", "lesson", "library", "palette")}
BY_NEED = """cli.sweep cli.harness checks.histories.reader checks.histories.edn nemesis.injector
systems.broker.checks.invariants systems.keeper.checks.checker systems.ring.checks.invariants
systems.broker.state.lag_causes live_report.snapshot"""
"""Modules that only other commands, random faults, lagging consumers or the verdict on another system need."""


def modules_of(program: str) -> set[str]:
    command = [sys.executable, "-c", f"{program}; import sys; print(*sys.modules, file=sys.stderr)"]
    return set(subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stderr.decode().split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "allowed"),
    [
        ("import playground", set()),
        ("import playground.cli.main", COMMAND_LINE),
        ("from playground.cli.main import _main; assert not _main(['run', 'raft-leader-crash'])", RUN | OF_A_RUN),
        ("import playground.cli.handlers.screen, tui.app; tui.app.showcase()", SCREEN | OF_A_RUN),
    ],
    ids=["the API", "the command line", "run", "the screen"],
)
def test_an_entry_point_loads_only_its_own_packages(program: str, allowed: set[str]) -> None:
    loaded = modules_of(program)
    layers = {name for name in loaded if name.startswith("playground.") and name.count(".") == 1}
    assert layers | (loaded & (SLOW_LIBRARIES | OF_LATER_KEYS)) == allowed
    assert not loaded & packages(BY_NEED)
    assert list(filter(is_extra, loaded)) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        "run examples/outage.chaos",
        "run examples/outage.chaos --seeds 1",
        "run raft-leader-crash --compare raft.pre_vote=true,false --seeds 1 --jobs 1",
        "learn first-look --check",
    ],
)
def test_a_script_and_a_lesson_load_no_extra(command):
    """The import contract cannot see the modules that are looked up by name."""
    loaded = modules_of(f"from playground.cli.main import _main; assert not _main({command.split()})")
    assert list(filter(is_extra, loaded)) == []
