"""The files of commit 131a1471 open as the tables of its README in tests/released say."""

import json
import re
import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import by_lesson, fields_of, playground
from helpers.tiers import cases

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import read_stored
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "131a1471"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+)\.json .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = RECORDINGS | {"moves": "0d5f0a0bbb9927fc"}
HALF_WAY = by_lesson((FOLDER / "half-way" / "progress.csv").read_text("utf-8"))
IN_CI = ("first-look", "zab")
LESSONS = cases(slow=IN_CI, long=[name for name in HALF_WAY if name not in IN_CI])


@pytest.fixture(autouse=True)
def _in_a_copy_with_its_store(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    Path("cluster-playground").mkdir()
    shutil.copy("progress.sqlite", "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))
    monkeypatch.setenv("XDG_STATE_HOME", str(Path.cwd()))


def test_the_readme_names_every_file():
    assert len(RECORDINGS) == 3
    unnamed = {file.stem for file in FOLDER.iterdir() if file.name not in README}
    assert unnamed - set(SCRIPTS) == {"README"}


@pytest.mark.slow
@pytest.mark.parametrize("name", RECORDINGS)
def test_a_recording_is_the_saved_run(name):
    stored = read_stored(f"{name}.json")
    assert (stored.origin.release.commit, stored.origin.digest[:16]) == (FOLDER.name, RECORDINGS[name])
    assert compare(stored) is None


@pytest.mark.slow
@pytest.mark.parametrize("name", SCRIPTS)
def test_a_chaos_script_keeps_its_digest_and_the_fields_of_its_report(name):
    ran = playground("run", f"{name}.chaos", "--json", "-")
    assert ran.code == 0, ran.both
    report = json.loads(ran.out)
    assert report["digest"][:16] == SCRIPTS[name]
    if name == "moves":
        then = json.loads(Path("moves-report.json").read_bytes())
        assert set(fields_of(then)) - set(fields_of(report)) == set()


@pytest.mark.slow
def test_a_trio_program_prints_what_it_did():
    ran = subprocess.run([sys.executable, "-X", "utf8", "watch.py"], capture_output=True, encoding="utf-8", check=True)
    assert ran.stdout == Path("watch.txt").read_text("utf-8")


@pytest.mark.parametrize("learner", [".", "half-way", "finished"])
def test_the_progress_of_lessons_is_listed_as_it_was(learner, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(learner).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = by_lesson(Path(learner, "progress.csv").read_text("utf-8"))
    begun = {name: row for name, row in then.items() if row["page"] != "0"}
    assert begun
    assert {name: now[name] for name in begun} == begun


@pytest.mark.slow
@pytest.mark.parametrize("language", ["en", "zh"])
def test_a_lesson_that_was_begun_in_chinese_keeps_its_page_in_both_languages(language):
    sitting = LessonSession(Course(language=language), "first-look", ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert player.number + 1 == 8


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--edition", "1.1.0")])
def test_a_hand_in_keeps_its_points(options):
    assert " 6 of 6 points" in playground("grade", "zab", "zab.txt", *options).out


@pytest.mark.slow
def test_the_report_of_a_grade_keeps_its_fields():
    now = json.loads(playground("grade", "zab", "zab.txt", "--json").out)
    then = json.loads(Path("grade-report.json").read_bytes())
    assert set(fields_of(then)) - set(fields_of(now)) == set()


@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_that_was_left_half_way_goes_on_at_its_page_with_its_points(name, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path("half-way").absolute()))
    then = HALF_WAY[name]
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, len(sitting.lesson.pages)) == (int(then["page"]), int(then["pages"]))
        assert player.attempt.score(sitting.lesson).points == int(then["points"])
        assert player.broken_claims == []
