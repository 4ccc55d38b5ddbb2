"""The files of commit cdfbf4b6 open as the tables of its README in tests/released say."""

import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import by_lesson, changed_practice_answers, fields_of, playground
from helpers.tiers import cases

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import read_stored
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from playground.teaching.practice.progress import PracticeStore

FOLDER = Path(__file__).parents[3] / "released" / "cdfbf4b6"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+)\.json .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = {name: digest for name, digest in RECORDINGS.items() if (FOLDER / f"{name}.chaos").exists()}
SCRIPTS["session"] = "970629ef51f1a0e9"
HALF_WAY = by_lesson((FOLDER / "half-way" / "progress.csv").read_text("utf-8"))
IN_CI = ("silence", "clocks-lie", "sloppy-quorums", "split-votes", "paxos-forgetting", "two-phase-commit")
LESSONS = cases(slow=IN_CI, long=[name for name in HALF_WAY if name not in IN_CI])


@pytest.fixture(autouse=True)
def _in_a_copy_with_its_stores(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    Path("cluster-playground").mkdir()
    for store in ("practice.json", "progress.sqlite"):
        shutil.copy(store, "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))


def test_the_readme_names_every_file():
    assert (len(RECORDINGS), len(SCRIPTS)) == (8, 7)
    unnamed = {file.stem for file in FOLDER.iterdir() if file.name not in README}
    assert unnamed - set(SCRIPTS) == {"README"}


@pytest.mark.slow
@pytest.mark.parametrize("name", RECORDINGS)
def test_a_recording_is_the_saved_run(name):
    stored = read_stored(f"{name}.json")
    assert (stored.origin.release.commit, stored.origin.digest[:16]) == (FOLDER.name, RECORDINGS[name])
    assert compare(stored) is None


@pytest.mark.slow
def test_the_share_line_replays_to_the_digest_of_its_recording():
    ran = playground("replay", Path("share.txt").read_text("utf-8").strip())
    assert ran.code == 0, ran.both
    assert RECORDINGS["tcp-raft"] in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("name", SCRIPTS)
def test_a_chaos_script_keeps_its_digest(name):
    """Two meet rules that later editions of production correct: TCP repeats lost packets, and tokens are allocated."""
    edition = ["--set", "production_edition=2"] if name in ("tcp-raft", "tcp-ring") else []
    ran = playground("run", f"{name}.chaos", *edition, "--json", "-")
    assert ran.code == 0, ran.both
    assert json.loads(ran.out)["digest"][:16] == SCRIPTS[name]


@pytest.mark.slow
def test_the_report_of_each_fault_keeps_its_exit_code_and_its_fields():
    ran = playground("run", "each-fault.chaos", "--each-fault", "--jobs", 1, "--json", "-")
    then = json.loads(Path("each-fault-report.json").read_bytes())
    assert ran.code == 1, ran.both
    assert set(fields_of(then)) - set(fields_of(json.loads(ran.out))) == set()


@pytest.mark.slow
def test_the_template_of_a_new_lesson_is_still_true():
    ran = playground("learn", "majority.md", "--check")
    assert ran.code == 0, ran.both


def test_the_progress_of_practice_is_listed_as_it_was():
    assert playground("practice", "--list").out == Path("practice-list.txt").read_text("utf-8")
    assert len(PracticeStore().standings()["raft-vote"].remaining) == 6


@pytest.mark.slow
def test_a_case_of_the_practice_sheet_keeps_its_answer():
    assert changed_practice_answers(FOLDER) == []


@pytest.mark.parametrize("learner", [".", "half-way", "finished"])
def test_the_progress_of_lessons_is_listed_as_it_was(learner, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(learner).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = by_lesson(Path(learner, "progress.csv").read_text("utf-8"))
    begun = {name: row for name, row in then.items() if row["page"] != "0"}
    assert begun
    assert {name: now[name] for name in begun} == begun


@pytest.mark.slow
@pytest.mark.parametrize(("name", "most"), [("raft-election", 7), ("paxos-for-one-value", 6)])
def test_a_lesson_in_plain_text_keeps_its_page_and_its_record_the_points(name, most):
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert player.number + 1 == 6
    assert f" 4 of {most} points; the record replays" in playground("grade", name, f"{name}.json").out


@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_that_was_left_half_way_goes_on_at_its_page_with_its_points(name, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path("half-way").absolute()))
    then = HALF_WAY[name]
    sitting = LessonSession(Course(), name, ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, len(sitting.lesson.pages)) == (int(then["page"]), int(then["pages"]))
        assert player.attempt.score(sitting.lesson).points == int(then["points"])
        assert player.broken_claims == []


@pytest.mark.parametrize("name", LESSONS)
def test_a_record_of_half_a_lesson_keeps_its_points(name):
    records = Path("half-way", "records.jsonl").read_text("utf-8").splitlines()
    Path("record.json").write_text(next(line for line in records if json.loads(line)["lesson"] == name), "utf-8")
    then = HALF_WAY[name]
    ran = playground("grade", name, "record.json")
    assert f" {then['points']} of {then['most']} points; the record replays" in ran.out
