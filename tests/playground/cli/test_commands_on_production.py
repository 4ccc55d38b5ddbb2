"""Every command that takes a run works on `production`, whose servers boot before time 0."""

import asyncio
import io
import sys
from pathlib import Path

import click
import pytest
from helpers.tiers import cases

import tui.app
from playground.cli.main import _main, app

HEADER = 'use production\nset services=["raft"]\nset nodes=3\n'
PASSING = f"{HEADER}kill n1 for 100ms\nwait 100ms\n"
FAILING = f"{HEADER}kill n1 n2 n3\nwait 100ms\nexpect leader(raft)\n"

USES = {
    "run": (1, "fails.chaos", "--html", "out.html", "--markdown", "out.md"),
    "sweep": (0, "passes.chaos", "--seeds", "1", "--jobs", "1", "--no-store"),
    "coverage": (0, "passes.chaos", "--seeds", "1", "--jobs", "1"),
    "learn": (0, "passes.chaos", "--html"),
    "serve": (1, "passes.chaos", "--", sys.executable, "-c", ""),  # It fails because no client connects.
    "why": (0, "passes.chaos", "role(n2)"),
    "shrink": (0, "fails.chaos"),
    "blame": (0, "fails.chaos"),
    "trace": (0, "passes.chaos"),
    "diff": (0, "passes.chaos", "saved.json"),
    "replay": (0, "saved.json"),
    "share": (0, "passes.chaos"),
    "export": (0, "passes.chaos", "saved.json", "--html", "out.html"),
    "play": (0, "passes.chaos"),
    "open": (0, "saved.json"),
}
"""By command: its exit code, and its arguments."""
STARTS_ANOTHER = {"web"}
"""It only starts `play` for each browser tab."""
WITHOUT_A_RUN = {
    "list", "history", "explore", "museum", "practice", "lab", "grade", "placement", "test", "do", "ask", "maelstrom",
    "check", "events", "completion", "docs",
}  # fmt: skip


def test_each_command_is_tried_or_known_to_take_no_run():
    assert set(app.list_commands(click.Context(app))) == USES.keys() | STARTS_ANOTHER | WITHOUT_A_RUN


async def _show_one_frame(screen, *_):
    async with screen.run_test(size=(120, 36)) as pilot, asyncio.timeout(300):
        await pilot.pause()
    return 0


@pytest.mark.parametrize("command", cases(slow=USES))
def test_a_command_that_takes_a_run_works_on_production(command, tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO()))
    monkeypatch.setattr("playground.cli.handlers.screen._needs_terminal", lambda instead: None)
    monkeypatch.setattr(tui.app, "_show", _show_one_frame)
    Path("passes.chaos").write_text(PASSING)
    Path("fails.chaos").write_text(FAILING)
    exit_code, *arguments = USES[command]
    if "saved.json" in arguments:
        assert _main(["run", "passes.chaos", "--save", "saved.json"]) == 0

    assert _main([command, *arguments]) == exit_code, capfd.readouterr()
