"""The files of commit 0795f34c8 open as the tables of its README in tests/released say."""

import json
import re
import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import assert_same_marks, by_lesson, fields_of, playground
from helpers.tiers import cases

from playground.debug.travel.sharing import read_stored
from playground.teaching.lessons import library
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "0795f34c8"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+)\.json .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = RECORDINGS | {"session": "c299fba8f918e060", "counts": "83602625d215fd77"}
del SCRIPTS["dashboard"]  # It was saved from the dashboard, and has no source.
GENERATED = {"finished", "half-way", "hand-ins", "lesson-records", "random-faults"}
"""The output of tests/tools/release_files.py."""
HALF_WAY = by_lesson((FOLDER / "half-way" / "progress.csv").read_text("utf-8"))
IN_CI = ("first-look",)
LESSONS = cases(slow=IN_CI, long=[name for name in HALF_WAY if name not in IN_CI])


@pytest.fixture(autouse=True)
def _in_a_copy_with_its_store(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    Path("cluster-playground").mkdir()
    shutil.copy("progress.sqlite", "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    monkeypatch.setenv("XDG_STATE_HOME", str(Path.cwd()))


def missing_fields(name, report):
    released = json.loads(Path(f"{name}-report.json").read_bytes())
    return set(fields_of(released)) - set(fields_of(report))


def test_the_readme_names_every_file():
    assert len(RECORDINGS) == 8
    unnamed = {file.stem for file in FOLDER.iterdir() if file.name not in README}
    assert unnamed - set(SCRIPTS) - GENERATED == {"README"}


@pytest.mark.slow
@pytest.mark.parametrize("name", RECORDINGS)
def test_a_recording_is_the_saved_run(name):
    assert read_stored(f"{name}.json").origin.release.commit == FOLDER.name
    ran = playground("replay", f"{name}.json")
    assert ran.code == 0, ran.both
    assert RECORDINGS[name] in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("name", SCRIPTS)
def test_a_chaos_script_keeps_its_digest_and_the_fields_of_its_report(name):
    source = "spin.toml" if name == "spin" else f"{name}.chaos"
    ran = playground("run", source, "--json", "-")
    assert ran.code == 0, ran.both
    report = json.loads(ran.out)
    assert report["digest"][:16] == SCRIPTS[name]
    if name in ("counts", "load"):
        assert missing_fields(name, report) == set()


@pytest.mark.slow
def test_a_comparison_keeps_the_fields_of_its_report():
    ran = playground("run", "designs.chaos", "--seeds", 1, "--jobs", 1, "--json", "-")
    assert ran.code == 0, ran.both
    assert missing_fields("designs", json.loads(ran.out)) == set()


@pytest.mark.slow
def test_a_trio_program_runs_and_in_the_first_load_edition_prints_what_it_did():
    """Release 1.3.0 lists two corrections that affect it: transfers use capacity, and failures count for `ceiling`."""

    def output_of(program):
        command = [sys.executable, "-X", "utf8", "-c", program]
        return subprocess.run(command, capture_output=True, encoding="utf-8", check=True).stdout

    def without_ceiling(text):
        return re.sub(r"ceiling [\d.]+", "", text)

    program = Path("overload.py").read_text("utf-8")
    released = Path("overload.txt").read_text("utf-8")
    assert len(output_of(program).splitlines()) == len(released.splitlines())
    pinned = program.replace('"capacity": 40', '"capacity": 40, "load_edition": 1')
    assert without_ceiling(output_of(pinned)) == without_ceiling(released)


@pytest.mark.parametrize("learner", [".", "half-way", "finished"])
def test_the_progress_of_lessons_is_listed_as_it_was(learner, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(learner).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = by_lesson(Path(learner, "progress.csv").read_text("utf-8"))
    begun = {name: row for name, row in then.items() if row["page"] != "0"}
    assert begun
    assert {name: now[name] for name in begun} == begun


@pytest.mark.slow
@pytest.mark.parametrize(("name", "page"), [("keeper-tree", 10), ("modulo-and-ring", 7)])
def test_an_unfinished_lesson_opens_on_its_page(name, page):
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert player.number + 1 == page


@pytest.mark.slow
def test_a_lesson_record_is_verified():
    result = grade(library.load("first-look"), "first-look-record.json")
    assert (result.verified, result.points, result.most) == (True, 4, 5)


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--edition", "1.2.0")])
def test_a_class_keeps_its_columns_and_marks(options):
    assert_same_marks("first-look", *options)


def test_the_new_lesson_editions_are_archived():
    editions = re.findall(r"`([\w-]+)`\s+\(([0-9a-f]{16})\)", README)
    assert len(editions) == 6
    for name, edition in editions:
        assert library.released(name, edition).edition == edition


@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_that_was_left_half_way_goes_on_at_its_page_with_its_points(name, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path("half-way").absolute()))
    then = HALF_WAY[name]
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, len(sitting.lesson.pages)) == (int(then["page"]), int(then["pages"]))
        assert player.attempt.score(sitting.lesson).points == int(then["points"])
        assert player.broken_claims == []
