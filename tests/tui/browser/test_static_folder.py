"""What `playground web --static` refuses before it downloads anything."""

import re
from pathlib import Path

import pytest

from playground.io.errors import BadInput
from tui.browser.site import packages
from tui.browser.site.folder import course_files, write_site


def test_a_missing_npm_gets_one_sentence(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BadInput, match="--static needs npm"):
        write_site(str(tmp_path / "site"))


def test_a_folder_with_other_files_is_left_alone(tmp_path):
    (tmp_path / "index.html").write_text("mine")
    with pytest.raises(BadInput, match="name a new or empty folder"):
        write_site(str(tmp_path))


def test_a_download_with_another_hash_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(packages, "_download", lambda _, folder: Path(folder, "a.tgz").write_text("other"))
    with pytest.raises(BadInput, match="does not have the pinned hash"):
        packages.fetch(packages.pinned()[:1], tmp_path)


def test_only_lessons_and_scenarios_of_a_course_are_published(tmp_path):
    (tmp_path / "mine.toml").write_text('title = "Mine"\nsteps = "wait 1s"\n')
    (tmp_path / "grades.md").write_text("Ann: 5")
    assert list(course_files(str(tmp_path))) == ["/course/mine.toml"]


def test_the_wheels_are_the_tested_versions():
    lines = re.findall(r"^([\w-]+)==([\w.]+)", (Path(__file__).parents[3] / "constraints.txt").read_text(), re.M)
    tested = {name.lower().replace("-", "_"): version for name, version in lines}
    wheels = [each for each in packages.pinned() if each.registry == "pypi"]
    assert {each.name for each in wheels if each.version != tested[each.name]} == set()
