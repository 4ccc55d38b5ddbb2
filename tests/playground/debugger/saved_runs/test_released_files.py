"""The special cases among the files of the first releases. `test_every_release.py` has the rules for all files."""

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
from playground.debugger.saved_runs.loading import playable
from playground.debugger.sharing.sharing import read_stored
from playground.io.errors import BadInput
from playground.io.release import RELEASE_0BE8155, this_release
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession, ProgressStore

RELEASED = Path(__file__).parents[3] / "released"

patches_the_simulator = pytest.mark.skipif(is_compiled(), reason="compiled code cannot be patched")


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


def test_a_recording_without_a_digest_is_not_called_the_saved_run(second):
    first_line = playground("replay", "recording-v1.json").out.splitlines()[0]
    assert first_line.startswith("This file holds no digest, so the run cannot be verified and may differ")
    assert "Commit 0be8155 shows the run as it was." in first_line


@pytest.mark.slow
def test_a_command_that_no_longer_applies_ends_the_run(second):
    file = "explored.json"  # Without its planted bug, it lacks a message that it delivers.
    ran = playground("replay", file)
    assert (ran.code, "where a command no longer applies" in ran.out) == (3, True)
    run, saved_run, _ = playable(file)
    assert 0 < len(run.interventions) < len(read_stored(file).recording.interventions)
    assert f"Today's run ends at {run.until / 1e6:.3f} s" in saved_run[0]


@pytest.mark.slow
@patches_the_simulator
@pytest.mark.parametrize("run", ["recording-v1.json", "LINE"])
def test_a_file_without_digests_notices_other_random_numbers(second, run):
    with other_random_numbers():
        ran = playground("replay", Path("share-line.txt").read_text() if run == "LINE" else run)
    assert (ran.code, "(0.1.0+0be8155), whose random choices cannot be reproduced" in ran.out) == (3, True)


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


def test_a_recording_of_f575810_says_that_it_cannot_be_reproduced(first):
    ran = playground("replay", "recording-raft-leader-crash.json")
    assert ran.out.startswith("This is not the saved run: it diverges from its start")
    assert "whose random choices cannot be reproduced" in ran.out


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
