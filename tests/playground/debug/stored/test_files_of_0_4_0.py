"""The files of commit eb81e2bd open as the tables of its README in tests/released say."""

import re
import shutil
from pathlib import Path

import pytest
from helpers.releases import assert_same_marks, playground

FOLDER = Path(__file__).parents[3] / "released" / "eb81e2bd"
README = (FOLDER / "README.md").read_text("utf-8")
DIGESTS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "copy"))


def test_the_readme_names_every_file():
    assert len(DIGESTS) == 18
    assert [file.name for file in FOLDER.iterdir() if file.name not in README] == ["README.md"]


@pytest.mark.slow
@pytest.mark.parametrize("file", DIGESTS)
def test_a_recording_is_the_saved_run(file):
    ran = playground("replay", file)
    assert (ran.code, ran.out[:21]) == (0, "This is the saved run"), ran.both
    assert f"\ndigest {DIGESTS[file]}" in ran.out


@pytest.mark.slow
def test_the_failure_of_a_program_repeats(monkeypatch):
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    ran = playground("run", "visits-failure.toml")
    assert (ran.code, "digest 61efb62c146c26a9" in ran.out) == (1, True), ran.both


@pytest.mark.slow
def test_a_class_keeps_its_columns_and_marks():
    assert_same_marks("echo-lab")
