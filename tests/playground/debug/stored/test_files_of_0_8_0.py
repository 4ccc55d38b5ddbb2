"""The files of commit 828a549d open as the tables of its README in tests/released say."""

import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import by_lesson, changed_practice_answers, playground

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import read_stored
from playground.session.default_cluster import PRODUCTION, named_cluster
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "828a549d"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = dict(re.findall(r"^\| (\S+\.chaos) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
READERS = ("half-way", "finished")
LESSONS = sorted(path.stem for path in (FOLDER / "half-way").glob("*.json"))


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))


def released_progress(reader):
    return by_lesson(Path(reader, "progress.csv").read_text("utf-8"))


def test_the_readme_names_every_file():
    assert (len(RECORDINGS), len(SCRIPTS), len(LESSONS)) == (6, 6, 10)
    assert {file.name for file in FOLDER.iterdir() if file.name not in README} == {"README.md"}


def test_each_system_of_production_has_a_script_with_a_digest():
    services = named_cluster(PRODUCTION, "the test").services
    assert {f"production-{each.kind}.chaos" for each in services} <= set(SCRIPTS)


@pytest.mark.slow
@pytest.mark.parametrize("file", RECORDINGS)
def test_a_recording_is_the_saved_run(file):
    stored = read_stored(file)
    assert (stored.origin.release.commit, stored.origin.digest[:16]) == (FOLDER.name, RECORDINGS[file])
    assert compare(stored) is None


@pytest.mark.slow
@pytest.mark.parametrize("script", SCRIPTS)
def test_a_chaos_script_keeps_its_digest_and_tells_what_it_follows(script):
    as_released = ("--set", "production_edition=1") if script.startswith("production") else ()
    ran = playground("run", script, *as_released, "--json", "now.json")
    assert ran.code == 0, ran.both
    report = json.loads(Path("now.json").read_bytes())
    assert report["digest"][:16] == SCRIPTS[script]
    told = [each for each in report.get("shown", ()) if each["lines"]]
    assert len(told) == Path(script).read_text("utf-8").count("follow ")


def test_the_progress_of_practice_is_listed_as_it_was(monkeypatch):
    Path("cluster-playground").mkdir()
    shutil.copy("practice.json", "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))
    assert playground("practice", "--list").out == Path("practice-list.txt").read_text("utf-8")


@pytest.mark.slow
def test_a_case_of_the_practice_sheet_keeps_its_answer():
    assert changed_practice_answers(FOLDER) == []


@pytest.mark.parametrize("reader", READERS)
def test_the_progress_of_lessons_is_listed_as_it_was(reader, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(reader).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = released_progress(reader)
    assert [now[name] for name in LESSONS] == [then[name] for name in LESSONS]


@pytest.mark.slow
@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_that_was_left_half_way_goes_on_at_its_page_with_its_points(name, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path("half-way").absolute()))
    then = released_progress("half-way")[name]
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, len(sitting.lesson.pages)) == (int(then["page"]), int(then["pages"]))
        assert player.attempt.score(sitting.lesson).points == int(then["points"])
        assert player.broken_claims == []


@pytest.mark.slow
@pytest.mark.parametrize("name", LESSONS)
@pytest.mark.parametrize("reader", READERS)
def test_a_lesson_record_keeps_its_points(reader, name):
    then = released_progress(reader)[name]
    ran = playground("grade", name, f"{reader}/{name}.json")
    assert f" {then['points']} of {then['most']} points; the record replays" in ran.out
