"""The files of commit 2e3e60308 open as the tables of its README in tests/released say."""

import json
import pickle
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

FOLDER = Path(__file__).parents[3] / "released" / "2e3e60308"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+)\.json .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
FAILURES = {"leases": ("invoices.py", "invoices.py"), "sinks": ("ledger.py",)}
"""The saved failures, each with the programs that were tested."""
SCRIPTS = {name: digest for name, digest in RECORDINGS.items() if (FOLDER / f"{name}.chaos").exists()}
SCRIPTS["session"] = "12e8fe4fccc03067"
PHASES_DIGEST = "7b4e9bf992bc4ab1"
EDITIONS = dict(re.findall(r"`([\w-]+)`\s+\(([0-9a-f]{16})\)", README))
GENERATED = {"finished", "half-way", "hand-ins", "lesson-records", "random-faults"}
"""The output of tests/tools/release_files.py."""
HALF_WAY = by_lesson((FOLDER / "half-way" / "progress.csv").read_text("utf-8"))
IN_CI = ("retry-storm",)
LESSONS = cases(slow=IN_CI, long=[name for name in HALF_WAY if name not in IN_CI])


@pytest.fixture(autouse=True)
def _in_a_copy_with_its_store(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    Path("cluster-playground").mkdir()
    shutil.copy("progress.sqlite", "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    monkeypatch.setenv("XDG_STATE_HOME", str(Path.cwd()))


def released_report(name):
    return json.loads(Path(f"{name}-report.json").read_bytes())


def missing_fields(name, report):
    return set(fields_of(released_report(name))) - set(fields_of(report))


def test_the_readme_names_every_file():
    assert (len(RECORDINGS), len(SCRIPTS)) == (9, 7)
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
def test_a_chaos_script_keeps_its_digest(name):
    ran = playground("run", f"{name}.chaos", "--json", "-")
    assert ran.code == 0, ran.both
    assert json.loads(ran.out)["digest"][:16] == SCRIPTS[name]


@pytest.mark.slow
@pytest.mark.parametrize("name", FAILURES)
def test_a_saved_failure_keeps_its_digest(name):
    ran = playground("run", f"{name}.toml", "--json", "-")
    assert ran.code == 1, ran.both
    assert json.loads(ran.out)["digest"][:16] == RECORDINGS[name]


@pytest.mark.slow
def test_the_lock_without_fencing_still_fails():
    ran = playground("test", *FAILURES["leases"], "leases.toml")
    assert ran.code == 1, ran.both
    assert "at-most-once" in ran.out


@pytest.mark.slow
def test_the_consumer_that_commits_too_early_still_fails():
    ran = playground("test", *FAILURES["sinks"], "sinks.toml")
    assert ran.code == 1, ran.both
    assert "durable-output" in ran.out


@pytest.mark.slow
def test_the_report_of_a_failed_test_keeps_its_fields_and_its_check():
    ran = playground("test", "ledger.py", "--seed", 5, "--patience", "12s", "--to", "new.toml", "--json", "new.json")
    assert ran.code == 1, ran.both
    report = Path("new.json").read_text("utf-8")
    assert missing_fields("sinks", json.loads(report)) == set()
    assert '"durable-output"' in report


def measurements(report):
    """Return the numbers among the metrics of each service, and the request statistics of each phase."""
    found = {}
    for service, figures in report["figures"].items():
        found |= {(service, name): value for name, value in figures.items() if type(value) in (int, float)}
    for phase in report["report"]["phases"]:
        for row in phase["rows"]:
            scope = (phase["since"], row["service"], row["client"], row["kind"])
            found |= {(*scope, name): value for name, value in row["requests"].items()}
    return found


def amounts_in(text):
    """Return the numbers of a text, each with its unit of time if it has one."""
    return set(re.findall(r"\b\d+(?:\.\d+)?(?: m?s\b)?", text))


@pytest.mark.slow
def test_a_report_keeps_its_fields_and_its_numbers_in_json_and_in_markdown():
    ran = playground("run", "phases.chaos", "--json", "new.json", "--markdown", "new.md")
    assert ran.code == 0, ran.both
    report = json.loads(Path("new.json").read_bytes())
    assert report["digest"][:16] == PHASES_DIGEST
    assert missing_fields("phases", report) == set()

    then = measurements(released_report("phases"))
    now = measurements(report)
    assert {key: now.get(key) for key in then} == then

    # The layout may change, so this looks only for the amounts that the released table gives for each service.
    markdown = Path("phases-report.md").read_text("utf-8")
    phases = markdown.partition("| total of")[0]
    rows = re.findall(r"\| (?:ring|raft|broker) \| (\d.*)", phases)
    assert len(rows) == 12
    assert amounts_in(" ".join(rows)) - amounts_in(Path("new.md").read_text("utf-8")) == set()


@pytest.mark.slow
def test_a_trio_program_prints_what_it_did():
    command = [sys.executable, "-X", "utf8", "report_api.py"]
    ran = subprocess.run(command, capture_output=True, encoding="utf-8", check=True)
    assert ran.stdout == Path("report_api.txt").read_text("utf-8")


def test_a_pickled_result_of_a_run_with_a_capacity_loads():
    result = pickle.loads(Path("result.pickle").read_bytes())
    assert (result.verdict, result.digest[:16]) == ("pass", "ac7cbef9d1fa231f")


@pytest.mark.parametrize("learner", [".", "half-way", "finished"])
def test_the_progress_of_lessons_is_listed_as_it_was(learner, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(learner).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = by_lesson(Path(learner, "progress.csv").read_text("utf-8"))
    begun = {name: row for name, row in then.items() if row["page"] != "0"}
    assert begun
    assert {name: now[name] for name in begun} == begun


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in EDITIONS if name != "retry-storm"])
def test_an_unfinished_lesson_opens_on_its_page(name):
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert player.number + 1 == 4


@pytest.mark.slow
def test_a_lesson_record_is_verified():
    result = grade(library.load("retry-storm"), "retry-storm-record.json")
    assert (result.verified, result.points, result.most) == (True, 6, 9)


@pytest.mark.slow
def test_a_class_keeps_its_columns_and_marks():
    assert_same_marks("retry-storm", "--edition", "1.3.0")


@pytest.mark.slow
def test_the_grade_of_a_submission_with_a_mistyped_line_keeps_its_fields_and_points():
    report = json.loads(playground("grade", "retry-storm", "class/student-2.md", "--json", "--edition", "1.3.0").out)
    assert missing_fields("grade", report) == set()
    assert (report["points"], report["most"], len(report["ignored"])) == (8, 9, 1)


def test_the_new_lesson_editions_are_archived():
    assert len(EDITIONS) == 6
    for name, edition in EDITIONS.items():
        assert library.released(name, edition).edition == edition


@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_that_was_left_half_way_continues_at_its_page_with_its_points(name, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path("half-way").absolute()))
    then = HALF_WAY[name]
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, len(sitting.lesson.pages)) == (int(then["page"]), int(then["pages"]))
        assert player.attempt.score(sitting.lesson).points == int(then["points"])
        assert player.broken_claims == []
