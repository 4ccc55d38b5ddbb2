"""The files of commit 28f93e45 open as the tables of its README in tests/released say."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.releases import playground
from helpers.surface import fields

FOLDER = Path(__file__).parents[3] / "released" / "28f93e45"
README = (FOLDER / "README.md").read_text("utf-8")
DIGESTS = dict(re.findall(r"^\| (\S+\.json) .* \| ([0-9a-f]{16}) \|$", README, re.MULTILINE))
OTHERS = re.findall(r"\| `([^`]+)` \| (\d) \| (.*) \|$", README, re.MULTILINE)


@pytest.fixture(autouse=True)
def _in_a_copy(tmp_path, monkeypatch):
    folder = shutil.copytree(FOLDER, tmp_path / "copy")
    monkeypatch.chdir(folder)
    monkeypatch.setenv("XDG_DATA_HOME", str(folder / "data"))


def test_the_readme_has_a_row_for_every_file():
    assert (len(DIGESTS), len(OTHERS)) == (16, 7)
    assert [each.name for each in FOLDER.iterdir() if each.name not in README] == ["README.md"]


@pytest.mark.slow
@pytest.mark.parametrize("file", DIGESTS)
def test_a_recording_is_the_saved_run(file):
    ran = playground("replay", file)
    assert (ran.code, ran.out[:21]) == (0, "This is the saved run"), ran.both
    assert f"\ndigest {DIGESTS[file]}" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(("arguments", "code", "words"), OTHERS, ids=[each[0] for each in OTHERS])
def test_a_file_opens(arguments, code, words):
    ran = playground(*arguments.split())
    assert (ran.code, words in ran.both) == (int(code), True), ran.both


def shape_of(file):
    if file.endswith(".xml"):
        return {(each.tag, key) for each in ElementTree.parse(file).iter() for key in each.attrib}
    return set(fields(json.loads(Path(file).read_bytes()), ""))


@pytest.mark.slow
def test_the_reports_of_a_lab_keep_their_fields_and_the_mark():
    ran = playground(
        "grade", "echo-lab", "echo-lab", "--json", "--junit", "junit.xml", "--gradescope", "gradescope.json"
    )
    Path("report.json").write_text(ran.out, encoding="utf-8")
    assert (ran.code, json.loads(ran.out)["score"]) == (0, 100)
    for file in ("report.json", "junit.xml", "gradescope.json"):
        assert shape_of(file) >= shape_of(f"lab-{file}")
