"""The files of commit 9145f9b33 open with the contents that its README in tests/released lists."""

import json
import pickle
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import by_lesson, fields_of, playground
from helpers.tiers import cases

from playground.debug.travel.sharing import read_stored
from playground.io.errors import ANOTHER_RUN
from playground.teaching.lessons import library
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "9145f9b33"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+)\.json .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SOURCES = sorted(file.name for pattern in ("*.chaos", "*.toml") for file in FOLDER.glob(pattern))
NOTES = re.findall(r"^\| [\d.]+ s \| `(.*)` \|$", README, re.MULTILINE)


def in_tiers(names, slow):
    """Each file is read in every run of the tests, but CI simulates only one of each kind."""
    return cases(slow=slow, long=[name for name in names if name not in slow])


@pytest.fixture(autouse=True)
def _in_a_copy_with_its_stores(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    Path("cluster-playground").mkdir()
    for store in ("progress.sqlite", "practice.json"):
        shutil.copy(store, "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(Path.cwd()))
    monkeypatch.setenv("XDG_STATE_HOME", str(Path.cwd()))


def text_of(name):
    return Path(name).read_text("utf-8").strip()


def test_the_readme_lists_every_recording():
    recordings = {file.stem for file in FOLDER.glob("*.json") if "interventions" in json.loads(file.read_bytes())}
    assert recordings == set(RECORDINGS)


@pytest.mark.parametrize("name", RECORDINGS)
def test_a_recording_has_its_verdict_history_and_events(name):
    origin = read_stored(f"{name}.json").origin
    assert origin.release.commit == FOLDER.name
    assert origin.digest.startswith(RECORDINGS[name])
    assert origin.verdict == ("undecided" if name == "dashboard" else "pass")
    assert origin.history.content("the history")
    assert origin.events.content("the events")


@pytest.mark.parametrize("name", in_tiers(RECORDINGS, slow=["topics", "dashboard", "seventh-etcd"]))
def test_a_replay_is_the_saved_run_or_reports_that_it_differs(name):
    ran = playground("replay", f"{name}.json")
    assert ran.code == (0 if f"digest {RECORDINGS[name]}" in ran.out else ANOTHER_RUN), ran.both


@pytest.mark.parametrize("name", in_tiers(SOURCES, slow=["session.chaos", "shorthands.toml"]))
def test_a_script_or_scenario_still_passes(name):
    ran = playground("run", name)
    assert ran.code == 0, ran.both


@pytest.mark.slow
def test_a_link_has_the_notes_of_its_session():
    ran = playground("learn", text_of("session-link.txt"), "--text")
    assert ran.code == 0, ran.both
    assert len(NOTES) == 3
    for note in NOTES:
        assert note.partition(":")[0] in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("command", ["run", "replay"])
def test_a_link_runs(command):
    ran = playground(command, text_of("link.txt"))
    assert ran.code == 0, ran.both


def test_a_share_line_has_the_run_of_its_recording():
    shared = read_stored(text_of("share-line.txt"))
    assert shared.recording == read_stored("topics.json").recording
    assert shared.origin.verdict == "pass"


@pytest.mark.slow
def test_a_json_report_keeps_its_fields():
    ran = playground("run", "topics.chaos", "--json", "-")
    assert set(fields_of(json.loads(text_of("topics-report.json")))) <= set(fields_of(json.loads(ran.out)))


@pytest.mark.slow
def test_the_json_report_of_a_sweep_keeps_its_fields():
    playground("sweep", "plain-consumer.chaos", "topics.chaos", "--seeds", 1, "--jobs", 1, "--json", "new.json")
    assert set(fields_of(json.loads(text_of("sweep-report.json")))) <= set(fields_of(json.loads(text_of("new.json"))))


def test_the_store_of_sweeps_lists_its_runs():
    listed = playground("history", "show", "--store", "sweeps.sqlite").out
    runs = json.loads(text_of("sweep-report.json"))["runs"]
    assert len(runs) == 4
    for run in runs:
        assert run["digest"][:16] in listed


def test_a_pickled_result_has_its_verdict_digest_and_metrics():
    result = pickle.loads(Path("result.pickle").read_bytes())
    assert (result.verdict, result.digest[:16]) == ("pass", RECORDINGS["topics"])
    assert (
        result.figures["broker"].requests == json.loads(text_of("topics-report.json"))["figures"]["broker"]["requests"]
    )


@pytest.mark.parametrize("learner", [".", "half-way", "finished"])
def test_the_progress_of_lessons_is_listed_as_it_was(learner, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(Path(learner).absolute()))
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    then = by_lesson(text_of(Path(learner, "progress.csv")))
    started = {name: row for name, row in then.items() if row["page"] != "0"}
    assert started
    assert {name: now[name] for name in started} == started


@pytest.mark.slow
def test_an_unfinished_lesson_opens_on_its_page():
    session = LessonSession(Course(), "one-cut-five-reactions", ProgressStore())
    with closing(LessonPlayer(session.lesson, session.attempt)) as player:
        assert player.number + 1 == 17


@pytest.mark.slow
def test_a_lesson_record_keeps_its_points():
    result = grade(library.load("consumer-protocol"), "consumer-protocol-record.json")
    assert (result.verified, result.points, result.most) == (True, 5, 8)


def test_practice_keeps_its_answers():
    assert re.search(r"^raft-vote .* 3 of 8", playground("practice", "--list").out, re.MULTILINE)
