"""What `playground run` writes for people and for build servers."""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from playground.cli.main import _main
from playground.debug.travel.sharing import from_line
from playground.session.digest import Digest
from playground.session.session import replay

HOSTILE = """
title = "<script>title</script>"
steps = '''
put "<script>" "</svg><script>"
wait 1s
expect value("<script>") == "<script>"
'''
"""


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("hostile.toml").write_text(HOSTILE, encoding="utf-8")


def page_of(line: str, code: int) -> str:
    assert _main([*line.split(), "--html", "out.html"]) == code
    return Path("out.html").read_text(encoding="utf-8")


def test_a_page_has_every_part_and_its_line_repeats_the_run() -> None:
    page, digest = page_of("run primary-backup-lost-write", 0), Digest()
    parts = ["Timeline", "Messages", "What", "Operations", "Checks", "Faults", "Settings", "Share"]
    assert re.findall(r"<h2>(\w+)", page) == parts
    assert "playground run primary-backup-lost-write --seed" in page
    assert "this check fails, as the scenario expects. It verifies that some server" in page.partition("<h2>Checks")[2]
    assert "as it must here" not in page
    assert "cannot be placed" in page.partition("<h2>Operations")[2].partition("</svg>")[0]
    replay(from_line(re.findall("playground open (.*)</pre>", page)[0]), observers=(digest.observe,))
    assert digest.hexdigest() in page


@pytest.mark.slow
@pytest.mark.parametrize("command", ["run", "sweep --seeds 1"])
def test_a_page_escapes_what_a_scenario_says_and_loads_nothing(command: str) -> None:
    page = page_of(f"{command} hostile.toml", 1)
    assert "&lt;script&gt;title" in page
    assert re.findall(r"<script|<link|src=|href=\"[^#]|@import", page) == []


def test_a_page_says_what_the_seed_has_drawn() -> None:
    Path("chaos.toml").write_text('title = "Chaos"\n[chaos]\nduration = "1s"\n', encoding="utf-8")
    page = page_of("run chaos.toml --profile calm --seed 3", 0)
    assert "Chosen at random" in page
    assert "playground run chaos.toml --profile calm --seed 3" in page


@pytest.mark.slow
def test_several_runs_share_a_page_and_a_junit_file(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    page_of("run hostile.toml", 1)
    assert "\n::error file=hostile.toml,line=6," in capsys.readouterr().out
    assert page_of("run hostile.toml primary-backup-lost-write --junit out.xml", 1).count("<article") == 2
    root = ElementTree.parse("out.xml").getroot()
    assert [each.get("failures") for each in root] == ["1", "0"]
    assert [each.get("name") for each in root.findall("*/testcase[failure]")] == ["steps"]
    assert root.find("*/testcase/failure").get("message").startswith("violation: hostile.toml, line 6")
