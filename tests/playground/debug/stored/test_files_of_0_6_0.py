"""The files of commit 6c4476b2 open as the tables of its README in tests/released say."""

import json
import re
import shlex
import shutil
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.surface import fields
from helpers.tiers import cases

from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "6c4476b2"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = dict(re.findall(r"^\| (\S+\.chaos) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCENARIOS = dict(re.findall(r"^\| (\S+\.toml) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
FAILURES = dict(re.findall(r"^\| (\S+) \| a [^|]* \| `(.*)` \|", README, re.MULTILINE))
IN_REAL_TIME = "failure-real-time.json"


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(folder := shutil.copytree(FOLDER, tmp_path / "copy"))
    monkeypatch.setenv("XDG_DATA_HOME", str(folder / "data"))
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")


def test_the_readme_names_every_file():
    assert [*map(len, (RECORDINGS, SCRIPTS, SCENARIOS, FAILURES))] == [11, 3, 2, 6]
    unnamed = {file.name for file in FOLDER.iterdir() if file.name not in README}
    assert unnamed == {"README.md", "ticker.py"}  # ticker.toml names it.


@pytest.mark.slow
@pytest.mark.parametrize("file", RECORDINGS)
def test_a_recording_is_the_saved_run(file):
    ran = playground("replay", file)
    assert (ran.code, ran.out[:21]) == (0, "This is the saved run"), ran.both
    assert f"\ndigest {RECORDINGS[file]}" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("file", SCRIPTS)
def test_a_chaos_script_keeps_its_digest(file):
    ran = playground("run", file)
    assert (ran.code, f"digest {SCRIPTS[file]}" in ran.out) == (0, True), ran.both


@pytest.mark.slow
@pytest.mark.parametrize("file", SCENARIOS)
def test_the_failure_of_plain_programs_repeats(file):
    ran = playground("run", file)
    assert (ran.code, f"digest {SCENARIOS[file]}" in ran.out) == (1, True), ran.both


@pytest.mark.parametrize("file", cases(slow=FAILURES))
def test_a_saved_failure_is_tried_again(file):
    if file == IN_REAL_TIME and sys.platform == "win32":
        pytest.skip("The program is a shell script.")
    ran = playground("test", *shlex.split(FAILURES[file]), file, "--jobs", 1, "--json", "now.json")
    assert (ran.code, json.loads(Path("now.json").read_bytes())["earlier_failure"]) == (1, "still-fails"), ran.both


def reports(file, *arguments):
    """The released report and today's, which has all of its fields with their types."""
    ran = playground(*arguments, "--json", "now.json")
    assert ran.code == 0, ran.both
    then, now = (json.loads(Path(name).read_bytes()) for name in (file, "now.json"))
    assert sorted({*fields(then, "")} - {*fields(now, "")}) == []
    return then, now


@pytest.mark.slow
def test_the_report_of_a_script_keeps_its_fields_and_verdicts():
    then, now = reports("run-report.json", "run", "overlap.chaos")
    assert (now["digest"], now["verdict"]) == (then["digest"], then["verdict"])
    released, today = ({(check["name"], check["verdict"]) for check in report["checks"]} for report in (then, now))
    assert released <= today


@pytest.mark.slow
def test_the_sweep_of_a_script_keeps_its_fields_and_verdicts():
    both = reports("sweep-report.json", "sweep", "overlap.chaos", "--seeds", 2, "--jobs", 1)
    released, today = ([(run["seed"], run["digest"], run["verdict"]) for run in report["runs"]] for report in both)
    assert today == released


def test_progress_is_listed_as_it_was():
    assert playground("learn", "raft-election", "--progress", "--csv").out == Path("progress.csv").read_text()


@pytest.mark.slow
def test_a_lesson_goes_on_where_its_reader_left_it():
    sitting = LessonSession(Course(), "raft-election", ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, player.attempt.score(sitting.lesson).points, player.broken_claims) == (5, 2, [])


@pytest.mark.slow
def test_a_lesson_record_keeps_its_points():
    assert "2 of 9 points; the record replays" in playground("grade", "raft-election", "lesson-record.json").out
