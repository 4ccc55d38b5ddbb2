"""The command line: one report on standard output, one sentence for an error, and meaningful exit codes."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.platforms import needs_unix
from helpers.tiers import cases

from playground.cli.event_options import EventOptions
from playground.cli.main import _main
from playground.io.errors import BUG, DEBUG
from playground.model.spec import Spec
from playground.runner.expectations import check_names
from playground.scripts.files.built_in import all_names

ROOT = Path(__file__).parents[3]
COMMAND = [sys.executable, "-m", "playground"]

GOOD = 'title = "Good"\nsteps = """\nwait until leader(raft) within 2s\nput x 1\n"""\n'
BAD = 'title = "Bad"\nsteps = """\nwait 1s\nexpect value(x) == 5\n"""\n'


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty working folder with one scenario that holds and one that fails."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    (tmp_path / "good.toml").write_text(GOOD, encoding="utf-8")
    (tmp_path / "bad.toml").write_text(BAD, encoding="utf-8")
    return tmp_path


# ---------------------------------------------------------------- run


def test_a_scenario_that_holds_exits_0(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "good.toml"]) == 0
    captured = capsys.readouterr()
    assert captured.out.startswith("✓ good: Good\n")
    assert captured.err == ""


def test_a_scenario_that_does_not_hold_exits_1(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml"]) == 1
    assert "✗ line 4: expect value(x) == 5 at" in " ".join(capsys.readouterr().out.split())


def test_the_report_ends_with_the_line_that_does_it_again(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "good.toml", "--seed", "9"]) == 0
    assert capsys.readouterr().out.splitlines()[-1] == "  repeat: playground run good.toml --seed 9"


def test_two_options_for_one_lesson_are_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["learn", "first-look", "--text", "--check"]) == 2
    assert "--text and --check" in capsys.readouterr().err


def test_several_scenarios_are_all_run_and_the_worst_counts(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml", "good.toml"]) == 1
    out = capsys.readouterr().out
    assert "✗ bad" in out
    assert "✓ good" in out


def test_json_to_standard_output_is_exactly_one_object(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml", "--json", "-", "--seed", "8"]) == 1
    report = json.loads(capsys.readouterr().out)
    assert (report["scenario"], report["seed"], report["verdict"]) == ("bad", 8, "fail")
    assert [check["name"] for check in report["checks"]] == list(check_names(Spec()))


def test_json_to_a_file_leaves_the_report_on_the_screen(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "good.toml", "--json", "report.json"]) == 0
    report = json.loads((folder / "report.json").read_text(encoding="utf-8"))
    assert f"digest {report['digest']}" in capsys.readouterr().out


@pytest.mark.slow
def test_verifying_determinism_runs_twice_and_compares(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "good.toml", "--verify-determinism", "--json", "-"]) == 0
    captured = capsys.readouterr()
    json.loads(captured.out)
    assert "the same digest" in captured.err


@pytest.mark.slow
def test_a_run_that_is_not_deterministic_exits_1(
    folder: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The planted bug: every world has a different seed."""
    from playground.cluster import session

    usual, count = session.build_world, iter(range(100))
    monkeypatch.setattr(session, "build_world", lambda spec, seed, *more: usual(spec, next(count), *more))
    assert _main(["run", "good.toml", "--verify-determinism"]) == 1
    assert "a different digest: " in capsys.readouterr().err


def test_the_history_of_a_run_can_be_checked_by_itself(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "raft-leader-crash", "--history", "history.jsonl"]) == 0
    assert _main(["check", "--model", "kv", "history.jsonl"]) == 0


@pytest.mark.slow
def test_a_saved_run_can_be_replayed_up_to_a_time(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    _main(["run", "raft-leader-crash", "--save", "run.json"])
    capsys.readouterr()
    assert _main(["replay", "run.json", "--until", "100ms"]) == 0
    assert "0 commands, 0.100000 s" in capsys.readouterr().out


# ---------------------------------------------------------------- list and sweep


def test_the_list_names_every_built_in_scenario(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["list"]) == 0
    rows = [line for line in capsys.readouterr().out.splitlines() if line.startswith("  ")]
    assert sorted(row.split()[0] for row in rows) == sorted(all_names())


@pytest.mark.slow
def test_the_list_can_be_json(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["list", "--json"]) == 0
    listed = json.loads(capsys.readouterr().out)
    assert [each["name"] for each in listed] == sorted(all_names())
    assert all(each["title"] for each in listed)


@pytest.mark.parametrize("jobs", cases(quick=["1"], slow=["2"]))
def test_a_sweep_tells_every_failing_seed_with_the_line_that_repeats_it(
    folder: Path, capsys: pytest.CaptureFixture[str], jobs: str
) -> None:
    assert _main(["sweep", "bad.toml", "--seeds", "3", "--from", "7", "--jobs", jobs]) == 1
    out = capsys.readouterr().out
    assert sorted(line.strip() for line in out.splitlines() if "repeat:" in line) == [
        f"repeat: playground run bad.toml --seed {seed}" for seed in (7, 8, 9)
    ]
    assert "bad.toml: 0 of 3 seeds passed" in out


@pytest.mark.slow
def test_a_sweep_that_passes_exits_0(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["sweep", "good.toml", "--seeds", "5"]) == 0
    assert "good.toml: 5 of 5 seeds passed" in capsys.readouterr().out


# ---------------------------------------------------------------- mistakes

MISTAKES = [
    (["rnu"], 'unknown command "rnu"', "run"),
    (["sweeep", "good.toml"], 'unknown command "sweeep"', "sweep"),
    (["xyzzy"], 'unknown command "xyzzy"', "playground --help"),
    (["run"], "Missing argument", ""),
    (["replay"], "Missing argument", ""),
    (["run", "good.toml", "--sed", "5"], "No such option", "--seed"),
    (["run", "good.toml", "--seed", "x"], "Invalid value for '--seed'", ""),
    (["run", "raft-leader-cras"], 'no such scenario or file "raft-leader-cras"', "raft-leader-crash"),
    (["run", "none.toml"], 'no such scenario or file "none.toml"', ""),
    (["run", "wrong.toml"], "wrong.toml, line 3, column 1", "kill"),
    (["run", "no.toml"], "no.toml is not valid TOML", ""),
    (["run", "good.toml", "bad.toml", "--json", "-"], "one scenario only", ""),
    (["run", "good.toml", "--json", "nowhere/report.json"], "nowhere/report.json cannot be written", ""),
    (["sweep", "raft-leader-cras"], 'no such scenario or file "raft-leader-cras"', "raft-leader-crash"),
    (["sweep", "good.toml", "--seeds", "0"], 'invalid --seeds "0"; expected a positive number', ""),
    (["replay", "none.json"], "none.json cannot be read", ""),
    (["replay", "good.toml"], "good.toml is a TOML file, not a recording", ""),
    (["check", "none.jsonl"], "none.jsonl cannot be read", ""),
    (["learn", "raft-electoin"], 'unknown lesson "raft-electoin"', "raft-election"),
    (["play"], "the interactive UI needs a terminal", "playground run raft-leader-crash"),
]


@pytest.mark.parametrize(("arguments", "sentence", "nearest"), MISTAKES, ids=[" ".join(each[0]) for each in MISTAKES])
def test_a_mistake_is_one_sentence_and_exits_2(
    folder: Path, capsys: pytest.CaptureFixture[str], arguments: list[str], sentence: str, nearest: str
) -> None:
    (folder / "wrong.toml").write_text('title = "W"\nsteps = """\nkil n1\n"""\n', encoding="utf-8")
    (folder / "no.toml").write_text("title = ", encoding="utf-8")
    assert _main(arguments) == 2
    captured = capsys.readouterr()
    assert captured.err.startswith("playground: ")
    assert captured.err.count("\n") == 1
    assert sentence in captured.err
    assert nearest in captured.err
    assert captured.out == ""


def test_a_bug_of_ours_is_a_sentence_with_the_line_that_repeats_it(
    folder: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("playground.cli.handlers.run.load_argument", lambda *arguments: {}["planted"])
    assert _main(["run", "a b.toml"]) == BUG
    error = capsys.readouterr().err
    assert "KeyError: 'planted'" in error
    assert error.endswith("PLAYGROUND_DEBUG=1 playground run 'a b.toml'\n")
    assert "Traceback" not in error
    monkeypatch.setenv(DEBUG, "1")
    assert _main(["run", "a b.toml"]) == BUG
    assert "Traceback" in capsys.readouterr().err


# ---------------------------------------------------------------- the program itself


@pytest.mark.slow
def test_without_a_terminal_the_bare_command_runs_the_leader_crash(tmp_path: Path) -> None:
    ran = subprocess.run(
        COMMAND, cwd=tmp_path, env={**os.environ, "PYTHONPATH": str(ROOT)}, capture_output=True, text=True
    )
    assert (ran.returncode, ran.stderr) == (0, "")
    assert ran.stdout.startswith("✓ raft-leader-crash: ")


@pytest.mark.slow
@needs_unix
def test_a_reader_that_goes_away_is_no_crash() -> None:
    """As in `playground list | head -1`."""
    script = f"{sys.executable} -m playground list | head -1"
    ran = subprocess.run(["sh", "-c", script], cwd=ROOT, capture_output=True, text=True)
    assert ran.stderr == ""
    assert ran.stdout.count("\n") == 1


@pytest.mark.slow
def test_the_command_line_itself_loads_nothing_heavy() -> None:
    heavy = {"rich", "lark", "trio", "textual", "msgspec", "asyncio"}
    script = "import sys, playground.cli.main; print(*sys.modules)"
    ran = subprocess.run([sys.executable, "-c", script], cwd=ROOT, capture_output=True, text=True, check=True)
    assert not heavy & set(ran.stdout.split())
    assert {name for name in ran.stdout.split() if name.startswith("algorithms.")} <= {"algorithms.units"}


@pytest.mark.slow
def test_a_scripted_run_loads_only_what_it_uses() -> None:
    """Imports are most of a short run's time, which tests/bench/startup.py measures."""
    command = [sys.executable, "-X", "importtime", "-m", "playground", "run", "raft-leader-crash"]
    ran = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True)
    loaded = {line.rpartition("|")[2].strip() for line in ran.stderr.splitlines()}
    others = {f"algorithms.{name}" for name in ("paxos", "synod", "ring", "broker", "keeper")}
    assert "algorithms.raft" in loaded
    assert not loaded & {"trio", "textual", "tui", "asyncio", "multiprocessing", "sqlite3", *others}


# ---------------------------------------------------------------- rings and files

KEEPING = '''title = "Keeping"
steps = """
file put input as story
wait until answer() == done within 10s
file get story
wait until file(story) == whole within 10s
show holdings
"""
[cluster]
services = ["ring"]
'''


@pytest.fixture
def keeping(folder: Path) -> Path:
    """A folder with a scenario that stores a file on a ring, and a file for it."""
    (folder / "keeping.toml").write_text(KEEPING, encoding="utf-8")
    (folder / "my report.bin").write_bytes(bytes(range(256)) * 50)
    return folder


@pytest.mark.slow
def test_a_run_takes_a_file(keeping: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "keeping.toml", "--input", "my report.bin"]) == 0
    out = capsys.readouterr().out
    assert "  file story: 4 chunks, 12.8 kB, came back whole, SHA-256 " in out
    assert out.endswith("repeat: playground run keeping.toml --seed 1 --input 'my report.bin'\n")


@pytest.mark.slow
def test_without_a_file_one_is_made(keeping: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "keeping.toml", "--json", "-"]) == 0
    report = json.loads(capsys.readouterr().out)
    assert report["files"][0].startswith("story: 37 chunks, 300 kB, came back whole")
    assert report["services"]["ring"]["members"] == 5
    assert report["shown"][0]["label"] == "holdings of ring"


@pytest.mark.slow
def test_a_run_with_a_file_is_verified_and_replayed(keeping, capsys, monkeypatch) -> None:
    monkeypatch.setenv("PLAYGROUND_READ_FILES", "1")
    requests = ["--input", "my report.bin", "--save", "run.json", "--verify-determinism", "--json", "-"]
    assert _main(["run", "keeping.toml", *requests]) == 0
    captured = capsys.readouterr()
    assert "the same digest" in captured.err
    assert _main(["replay", "run.json"]) == 0
    out = capsys.readouterr().out
    assert json.loads(captured.out)["digest"] in out
    assert "  n1: " in out
    assert _main(["replay", "run.json", "--until", "-1s"]) == 2
    assert "a run starts at 0s, so it cannot stop at -1s" in capsys.readouterr().err
    (keeping / "my report.bin").write_bytes(b"other")
    assert _main(["replay", "run.json"]) == 3
    assert "my report.bin has changed since it was stored" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        (f"sweep raft-leader-crash --from {2**63 - 1} --seeds 2", f"2 seeds starting at {2**63 - 1} would exceed"),
        ("learn --text", "--text requires a lesson name"),
    ],
)
def test_options_that_would_do_something_else_are_refused(
    line: str, sentence: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _main(line.split()) == 2
    assert sentence in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["keeping.toml", "--input", "nothing.bin"], "nothing.bin cannot be read: No such file or directory"),
        (["keeping.toml", "--input", "."], ". is a directory"),
        (["keeping.toml", "--input", ""], "--input requires a non-empty file path"),
        (["good.toml", "--input", "my report.bin"], "good does not store a file; --input is for scenarios with"),
        (
            ["good.toml", "keeping.toml", "--input", "x"],
            "--json, --history, --save, --events-to and --input work with",
        ),
    ],
)
def test_an_input_that_cannot_be_used_is_one_sentence(
    keeping: Path, capsys: pytest.CaptureFixture[str], arguments: list[str], sentence: str
) -> None:
    assert _main(["run", *arguments]) == 2
    captured = capsys.readouterr()
    assert captured.err.startswith(f"playground: {sentence}")
    assert (captured.out, captured.err.count("\n")) == ("", 1)


@pytest.mark.parametrize(
    ("value", "meant"),
    [
        ("", EventOptions(shown=True)),
        ("raft.5.4.1,orders/0", EventOptions(shown=True, only="raft.5.4.1,orders/0")),
        ("events.jsonl", EventOptions(file="events.jsonl")),
        ("./events", EventOptions(file="./events")),
    ],
)
def test_the_value_of_events_is_a_filter_or_a_file(value: str, meant: EventOptions) -> None:
    assert EventOptions.typed(value, None, None, None) == meant
