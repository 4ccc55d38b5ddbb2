"""The files of commit c06ae8ac open as the tables of its README in tests/released say."""

import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.surface import fields

from playground.debug.stored.comparing import compare
from playground.debug.travel.sharing import read_stored
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

FOLDER = Path(__file__).parents[3] / "released" / "c06ae8ac"
README = (FOLDER / "README.md").read_text("utf-8")
RECORDINGS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
SCRIPTS = dict(re.findall(r"^\| (\S+\.chaos[^|]*) \| .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(folder := shutil.copytree(FOLDER, tmp_path / "copy"))
    monkeypatch.setenv("XDG_DATA_HOME", str(folder / "data"))


def test_the_readme_names_every_file():
    assert (len(RECORDINGS), len(SCRIPTS)) == (5, 3)
    assert {file.name for file in FOLDER.iterdir() if file.name not in README} == {"README.md"}


@pytest.mark.slow
@pytest.mark.parametrize("file", RECORDINGS)
def test_a_recording_is_the_saved_run(file):
    stored = read_stored(file)
    assert (stored.origin.release.commit, stored.origin.digest[:16]) == (FOLDER.name, RECORDINGS[file])
    assert compare(stored) is None


@pytest.mark.slow
def test_a_saved_failure_that_was_due_to_the_order_of_setting_up_is_gone():
    shutil.copy(FOLDER.parents[1] / "playground/extras/hosts/maelstrom/programs/early_gossip.py", ".")
    ran = playground("test", "early_gossip.py", "early-gossip.json")
    assert ran.code == 0, ran.both


@pytest.mark.slow
@pytest.mark.parametrize("arguments", SCRIPTS)
def test_a_chaos_script_keeps_its_digest(arguments):
    ran = playground("run", *arguments.replace("`", "").split(), "--json", "now.json")
    report = json.loads(Path("now.json").read_bytes())
    has_lost_writes = any(figures["lost_writes"] for figures in report["figures"].values())
    assert ran.code == (1 if has_lost_writes else 0), ran.both
    assert report["digest"][:16] == SCRIPTS[arguments]


@pytest.mark.slow
def test_a_comparison_keeps_its_fields_designs_and_verdicts():
    ran = playground("run", "acks.chaos", "--seeds", 2, "--jobs", 1, "--json", "now.json")
    assert ran.code == 0, ran.both
    then, now = (json.loads(Path(name).read_bytes()) for name in ("comparison.json", "now.json"))
    assert sorted({*fields(then, "")} - {*fields(now, "")}) == []
    released, today = ([(each["settings"], each["verdict"]) for each in report["designs"]] for report in (then, now))
    assert (now["verdict"], today) == (then["verdict"], released)


def test_progress_is_listed_as_it_was():
    assert playground("learn", "raft-election", "--progress", "--csv").out == Path("progress.csv").read_text()


def test_a_lesson_that_was_left_in_a_walk_goes_on_at_its_page_with_its_bet():
    sitting = LessonSession(Course(), "raft-election", ProgressStore())
    with closing(LessonPlayer(sitting.lesson, sitting.attempt)) as player:
        assert (player.number + 1, player.attempt.score(sitting.lesson).points, player.broken_claims) == (3, 1, [])
        player.advance()
        player.run_on()
        assert (player.number + 1, player.attempt.marks[2].right) == (4, True)


def test_a_lesson_record_keeps_its_points():
    assert "1 of 11 points; the record replays" in playground("grade", "raft-election", "lesson-record.json").out
