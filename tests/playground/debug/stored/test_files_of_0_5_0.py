"""The files of commit 32cb93d9 open as the tables of its README in tests/released say."""

import json
import re
import shlex
import shutil
from pathlib import Path

import pytest
from helpers.releases import assert_same_marks, playground
from helpers.surface import fields

FOLDER = Path(__file__).parents[3] / "released" / "32cb93d9"
README = (FOLDER / "README.md").read_text("utf-8")
DIGESTS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
REPORTS = re.findall(r"^\| (test-\S+) \| .* \| `(.*)` \| (\d) \|$", README, re.MULTILINE)


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")


def test_the_readme_names_every_file():
    assert (len(DIGESTS), len(REPORTS)) == (10, 5)
    assert [file.name for file in FOLDER.iterdir() if file.name not in README] == ["README.md"]


@pytest.mark.slow
@pytest.mark.parametrize("file", DIGESTS)
def test_a_recording_is_the_saved_run(file):
    ran = playground("replay", file)
    assert (ran.code, ran.out[:21]) == (0, "This is the saved run"), ran.both
    assert f"\ndigest {DIGESTS[file]}" in ran.out


@pytest.mark.slow
def test_the_failure_of_a_program_repeats():
    ran = playground("run", "tally-failure.toml")
    assert (ran.code, f"digest {DIGESTS['plain-program.json']}" in ran.out) == (1, True), ran.both


@pytest.mark.slow
@pytest.mark.parametrize(("file", "arguments", "code"), REPORTS, ids=[row[0] for row in REPORTS])
def test_the_report_of_a_test_keeps_its_fields(file, arguments, code):
    ran = playground("test", *shlex.split(arguments), "--jobs", 1, "--json", "now.json")
    assert ran.code == int(code), ran.both
    then, now = (set(fields(json.loads(Path(name).read_bytes()), "")) for name in (file, "now.json"))
    # The keys of `faults` are data: the kinds of fault that the seeds happened to draw.
    assert sorted(path for path in then - now if not path.startswith(".tried.faults.")) == []


@pytest.mark.slow
def test_a_lesson_record_keeps_its_points():
    assert "7 of 7 points; the record replays" in playground("grade", "first-look", "lesson-record.json").out


@pytest.mark.slow
def test_a_lab_with_rules_keeps_its_columns_and_marks():
    assert_same_marks("./bank-lab")
