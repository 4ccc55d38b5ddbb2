"""Every file that a release wrote still opens. The files are in tests/released, and must never be changed."""

from __future__ import annotations

import json
import shutil
import sqlite3
import sys
from contextlib import closing
from io import BytesIO, TextIOWrapper
from pathlib import Path

import pytest
from helpers.releases import other_code, other_random_numbers, playground

from nodes import is_compiled
from playground.debug.stored.loading import playable
from playground.debug.travel.sharing import read_stored
from playground.io.errors import BadInput
from playground.io.release import RELEASE_0BE8155, this_release
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession, ProgressStore

RELEASED = Path(__file__).parents[3] / "released"
DIGESTS = {
    "recording-v1.json": "d927d32d139be4b5",
    "recording-v2.json": "f070dda3447b1b81",
    "recording-two-systems.json": "2e3ce23b27a95550",
    "recording-broker.json": "6a5e9d01c60967a8",
    "recording-keeper.json": "2d907412dcb43533",
    "recording-synod.json": "254e59aa2c13f43d",
    "recording-own-node.json": "401b44bedda11810",
    "recording-screen.json": "48101e5be5d8e6c7",
}

patches_the_simulator = pytest.mark.skipif(is_compiled(), reason="compiled code cannot be patched")


def files(release, pattern):
    return sorted(each.relative_to(RELEASED / release).as_posix() for each in (RELEASED / release).glob(pattern))


def enter(release, tmp_path, monkeypatch):
    """Work on a copy, because databases are written to."""
    folder = shutil.copytree(RELEASED / release, tmp_path / release)
    monkeypatch.chdir(folder)
    for name in ("config", "data", "state"):
        monkeypatch.setenv(f"XDG_{name.upper()}_HOME", str(folder / name))
    return folder


@pytest.fixture
def second(tmp_path, monkeypatch):
    return enter("0be8155", tmp_path, monkeypatch)


@pytest.fixture
def first(tmp_path, monkeypatch):
    return enter("f575810", tmp_path, monkeypatch)


def type_in(monkeypatch, lines):
    monkeypatch.setattr(sys, "stdin", TextIOWrapper(BytesIO("".join(f"{each}\n" for each in lines).encode())))


# ---------------------------------------------------------------- 0be8155


@pytest.mark.parametrize("file", files("0be8155", "recording-*.json"))
def test_a_recording_replays_to_its_digest(second, file):
    ran = playground("replay", file)
    assert ran.code == 0
    assert f"\ndigest {DIGESTS[file]}" in ran.out
    assert ran.out.startswith("This file holds no digest, so the run cannot be verified and may differ")
    assert "Commit 0be8155 shows the run as it was." in ran.out.splitlines()[0]


@pytest.mark.slow
def test_a_run_that_meets_a_corrected_bug_without_a_change_is_no_divergence(second):
    ran = playground("replay", "diverging/old-broker-false-divergence.json")
    assert (ran.code, "\ndigest 7831cb60723d563c" in ran.out) == (0, True)
    assert "Bugs have since been corrected in broker (duplicates of requests; " in ran.out.splitlines()[0]


@pytest.mark.slow
def test_a_command_that_no_longer_applies_ends_the_run(second):
    file = "diverging/old-ring-cannot-open.json"
    ran = playground("replay", file)
    assert (ran.code, "where a command no longer applies" in ran.out) == (3, True)
    run, saved_run = playable(file)
    assert 0 < len(run.interventions) < len(read_stored(file).recording.interventions)
    assert f"Today's run ends at {run.until / 1e6:.3f} s" in saved_run[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        ("replay explored.json --plant late-accept-taken", 0, "digest 92118eb2ba528ff4"),
        ("why explored.json", 3, "add --plant BUG if the run had one"),
        ("replay LINE", 0, "digest 6516a85da70697e0"),
        ("why LINE", 0, "`linearizable` failed at 1.465 s"),
        ("why recording-broker.json", 0, "lost-write"),
        ("run shrunk.toml", 1, "digest f070dda3447b1b81"),
        ("run branch.toml", 0, "✓ branch"),
        ("check history-raft.jsonl", 0, "Linearizable"),
        ("check history-ring.jsonl", 1, "Stale"),
        ("check history-broker.jsonl", None, "kafka"),
        ("history --store sweeps.sqlite", 0, "raft-leader-crash"),
        ("grade first-look lesson-record.json", 0, "7 of 7 points; the record replays"),
        ("learn --course course --check --seeds 2", 0, "1 of 1 lessons passed verification"),
    ],
)
def test_a_file_of_0be8155_opens(second, arguments, code, words):
    line = Path("share-line.txt").read_text()
    ran = playground(*(line if each == "LINE" else each for each in arguments.split()))
    assert words in ran.both
    assert ran.code == code or (code is None and ran.code in (1, 3))


@pytest.mark.slow
@patches_the_simulator
@pytest.mark.parametrize("run", ["recording-v1.json", "LINE"])
def test_a_file_without_digests_notices_other_random_numbers(second, run):
    with other_random_numbers():
        ran = playground("replay", Path("share-line.txt").read_text() if run == "LINE" else run)
    assert (ran.code, "(0.1.0+0be8155), whose random choices cannot be reproduced" in ran.out) == (3, True)


def fields(value, path=""):
    if isinstance(value, list):
        return {each for item in value for each in fields(item, path)}
    items = value.items() if isinstance(value, dict) else ()
    return {path, *(each for key, item in items for each in fields(item, f"{path}/{key}"))}


@pytest.mark.slow
@pytest.mark.parametrize(
    "file", ["0be8155/run-report.json", "f575810/report-raft-leader-crash.json", "49eb6c43/run-report.json"]
)
def test_a_report_still_has_every_field(file):
    today = json.loads(playground("run", "raft-leader-crash", "--json", "-").out)
    assert fields(json.loads((RELEASED / file).read_text(encoding="utf-8"))) <= fields(today)


# ---------------------------------------------------------------- progress and records


def version_of(database):
    with closing(sqlite3.connect(database)) as db:
        return db.execute("PRAGMA user_version").fetchone()[0]


def test_progress_is_read_without_a_change_and_migrated_by_the_first_save(second):
    progress = ProgressStore()
    before = progress.path.read_bytes()
    assert playground("learn", "first-look", "--progress", "--csv").out == Path("progress.csv").read_text()
    old = progress.attempt("first-look")
    assert (old.releases, old.done, len(old.moves)) == ([RELEASE_0BE8155], True, 12)
    assert progress.path.read_bytes() == before
    other = LessonSession(Course("course"), "majority")
    progress.save("other", other.lesson, other.attempt)
    assert (version_of(progress.path), progress.attempt("first-look")) == (2, old)


def test_progress_of_a_newer_release_is_left_alone(second):
    progress = ProgressStore()
    with closing(sqlite3.connect(progress.path)) as db:
        db.execute("PRAGMA user_version = 3")
    before, other = progress.path.read_bytes(), LessonSession(Course("course"), "majority")
    with pytest.raises(BadInput, match="was saved by a newer playground"):
        progress.save("other", other.lesson, other.attempt)
    assert progress.path.read_bytes() == before


@pytest.fixture
def record(second, monkeypatch):
    """A record of this release, with full marks."""
    type_in(monkeypatch, [*[""] * 5, "1", "2", "restart n2", "put hats 9", "wait 1s", "", ""])
    playground("learn", "first-look", "--plain", "--restart")
    Path("mine.json").write_text(playground("learn", "first-look", "--record").out)
    assert "5 of 5 points; the record replays" in playground("grade", "first-look", "mine.json").out
    return "mine.json"


@pytest.mark.slow
def test_a_record_can_carry_the_learners_name(record):
    Path(record).write_text(playground("learn", "first-look", "--record", "--name", "Ada L").out, encoding="utf-8")
    assert playground("grade", "first-look", record).out.startswith("The record of Ada L")


@pytest.mark.slow
def test_a_record_names_its_release(record):
    found = json.loads(Path(record).read_text())
    assert (found["version"], found["releases"][0]["code"]) == (3, this_release().code)
    assert len(found["checkpoints"]) == len(found["moves"])


@pytest.mark.slow
@patches_the_simulator
def test_an_honest_record_of_another_release_is_not_called_forged(record):
    for file in (record, "lesson-record.json"):
        with other_random_numbers():
            ran = playground("grade", "first-look", file)
        assert "made by another release" in ran.out
        assert "MARKS DO NOT MATCH" not in ran.out
        assert ran.code == (0 if "the record replays" in ran.out else 3)


@pytest.mark.slow
@patches_the_simulator
def test_a_record_says_where_other_code_plays_it_otherwise(record):
    with other_code():
        assert "another release" not in playground("grade", "first-look", record).out
    with other_code(late_from=0):
        assert "behaves differently; the runs differ on page" in playground("grade", "first-look", record).out


@pytest.mark.slow
@patches_the_simulator
def test_forged_marks_are_found_in_a_record_of_any_release(record):
    for file in (record, "lesson-record.json"):
        Path(file).write_text(Path(file).read_text().replace('"answer","1"', '"answer","2"'))
        with other_code():
            ran = playground("grade", "first-look", file)
        assert (ran.code, "THE RECORDED MARKS DO NOT MATCH" in ran.out) == (1, True)


def test_a_record_of_a_newer_format_is_refused(second):
    Path("new.json").write_text('{"version": 4}')
    assert "was saved by a newer playground" in playground("grade", "first-look", "new.json").err


# ---------------------------------------------------------------- f575810


@pytest.mark.slow
@pytest.mark.parametrize("file", files("f575810", "recording-*.json"))
def test_a_recording_of_f575810_says_that_it_cannot_be_reproduced(first, file):
    ran = playground("replay", file, *(("--until", "500ms") if "screen" in file else ()))
    assert ran.code == 3
    assert ran.out.startswith("This is not the saved run: it diverges from its start")
    assert "whose random choices cannot be reproduced" in ran.out


@pytest.mark.parametrize("file", files("f575810", "history-*.jsonl"))
def test_a_history_of_f575810_is_checked(first, file):
    codes = {"raft-leader-crash": (0,), "broker-acks-1-loss": (0, 1, 3)}
    assert playground("check", file).code in codes.get(file[len("history-") : -len(".jsonl")], (1,))


@pytest.mark.slow
@pytest.mark.parametrize("file", files("f575810", "**/[!c]*.toml"))
def test_a_scenario_of_f575810_runs_to_a_verdict(first, file):
    assert json.loads(playground("run", file, "--json", "-").out)["verdict"] in ("pass", "fail")


def test_the_scenario_of_the_first_readme_passes(first):
    assert playground("run", "cut-off.toml").code == 0


@pytest.mark.slow
@pytest.mark.parametrize("file", ["first-look.md", "losing-data-on-purpose.md"])
def test_a_lesson_of_f575810_plays_to_its_end(first, monkeypatch, file):
    type_in(monkeypatch, ["", "solution"] * 20)
    assert playground("learn", file, "--plain").code == 0
    assert json.loads(playground("learn", file, "--record").out)["done"]


# ---------------------------------------------------------------- the screen's files


@pytest.mark.parametrize("release", ["f575810", "0be8155", "49eb6c43"])
def test_the_settings_and_typed_lines_of_the_screen_are_read(release, tmp_path, monkeypatch):
    from tui import config
    from tui.input.history import TypedLines

    folder = enter(release, tmp_path, monkeypatch)
    assert config.load() != config.USUAL
    typed = folder / "state" / "cluster-playground" / "console-history"
    assert list(TypedLines(typed).lines) == typed.read_text().splitlines()
