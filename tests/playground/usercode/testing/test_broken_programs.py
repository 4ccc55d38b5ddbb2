"""No way of being broken gets a tick, however the code is written and tested. Unbroken code passes in every way."""

import shutil
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking

from playground.cli.main import _main
from playground.config.own_code import hosting

FLAWS = ("mute", "half-mute", "crashes-in-the-background", "stalls-early", "stalls-late", "never-connected")
FEW = ("--seeds", "1", "--jobs", "1")
STEPS = ("--steps", "500")
TERMINALS = ("terminal.py 0", "terminal.py 1", "terminal.py 2")
MAELSTROM = ("maelstrom", "test", "-w", "lin-kv", "--node-count", "3", "--time-limit", "12", "--with", "cas=0")
WAYS = {
    "test a class": ("test", "node_class.py", *STEPS, *FEW),
    "test a machine": ("test", "node_machine.py", *STEPS, *FEW),
    "test a program with threads": ("test", "node_threads.py", *STEPS, *FEW),
    "test a program with tasks": ("test", "node_asyncio.py", *STEPS, *FEW),
    "test three terminals": ("test", *TERMINALS, "--client", "terminal_client.py", *FEW),
    "test a client of Redis": ("test", "redis_worker.py", "--progress", "read", "--progress", "wrote", *FEW),
    "explore a class": ("explore", "node_class.py", "--steps", "1000", "--jobs", "1"),
    "explore a program": ("explore", "node_threads.py", "--steps", "500", "--jobs", "1"),
    "sweep a class": ("sweep", "node_class.py", "--no-store", *FEW),
    "sweep a program": ("sweep", "node_asyncio.py", "--no-store", *FEW),
    "run a class": ("run", "node_class.py", "--with", "cas=0"),
    "run a program": ("run", "node_threads.py", "--with", "cas=0"),
    "maelstrom test": (*MAELSTROM, "--bin", "node_threads.py"),
}
WITHOUT_A_STATED_PROPERTY = WAYS.keys() - {"test a client of Redis"}
UNDECIDED = {
    "mute": {"test three terminals", "explore a class", "explore a program"},
    "half-mute": WITHOUT_A_STATED_PROPERTY,
    "never-connected": WITHOUT_A_STATED_PROPERTY,
}
"""In these cells no check fails, and something was never seen to work. All others must fail."""
QUICK = {"test a class": ("none", "crashes-in-the-background"), "run a class": ("never-connected",)}
SLOW = {
    "test a class": FLAWS,
    "test a machine": ("none", "crashes-in-the-background"),
    "test a program with threads": ("stalls-late",),
    "test a program with tasks": ("none",),
    "test three terminals": ("never-connected",),
    "test a client of Redis": ("none",),
    "explore a class": ("none", *FLAWS),
    "explore a program": ("none",),
    "sweep a class": ("none", "never-connected"),
    "sweep a program": ("mute",),
    "run a class": ("none", *FLAWS),
    "run a program": ("none", "crashes-in-the-background"),
    "maelstrom test": ("none", "stalls-late"),
}
"""The flaws that each way meets in these tiers. All other cells are `long`."""
SAMPLED = {
    "test a program with tasks": ("half-mute",),
    "explore a program": ("stalls-early",),
    "sweep a program": ("mute",),
}
"""These costly ways meet only one flaw. "test a program with threads" meets all, with the same search and sweep."""
CELLS = [(flaw, way) for flaw in FLAWS for way in WAYS if flaw in SAMPLED.get(way, FLAWS)]


@pytest.fixture
def verdict(tmp_path, monkeypatch, capsys):
    """The exit code and the report of a command, on code with a flaw."""
    shutil.copytree(Path(__file__).with_name("broken"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "playground.experiments.sweeps.progress.LOG_EVERY", float("inf")
    )  # These lines go by the clock.
    skip_shrinking(monkeypatch)
    monkeypatch.setattr("playground.usercode.testing.sweep.LONG_RECOVERY_TIMEOUT", 30_000_000)  # No flaw ever heals.

    def of(way, flaw):
        flaws = tmp_path / "flaws.py"
        flaws.write_text(flaws.read_text().replace('FLAW = "none"', f'FLAW = "{flaw}"'))
        code = _main(list(WAYS[way]))
        return code, "".join(capsys.readouterr())

    yield of
    hosting().dismiss()


def marks(way, flaw):
    if flaw in QUICK.get(way, ()):
        return ()
    return pytest.mark.slow if flaw in SLOW[way] else pytest.mark.long


@pytest.mark.parametrize(("flaw", "way"), [pytest.param(flaw, way, marks=marks(way, flaw)) for flaw, way in CELLS])
def test_broken_code_gets_no_tick(verdict, way, flaw):
    code, report = verdict(way, flaw)
    assert code == (3 if way in UNDECIDED.get(flaw, ()) else 1), report
    assert not any(line.startswith("✓") for line in report.splitlines()), report


@pytest.mark.parametrize("way", [pytest.param(way, marks=marks(way, "none")) for way in WAYS])
def test_unbroken_code_passes(verdict, way):
    code, report = verdict(way, "none")
    assert code == 0, report
    if way.startswith(("test", "explore")):
        assert len(report.splitlines()) <= 8, report
