"""What `playground run` writes for people and for build servers."""

from __future__ import annotations

import re
from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest
from helpers.measured import SECOND, script

from playground.cli.main import _main
from playground.cluster.digest import Digest
from playground.cluster.session import replay
from playground.debugger.saved_runs.saving import origin_of, script_of, with_script
from playground.debugger.sharing.sharing import as_line, read_line
from playground.debugger.why.diagram import as_svg
from playground.export import trace
from playground.export.page import chapter
from playground.report.sentences import seconds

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
    assert re.findall(r"<h2>(\w+)", page) == ["Setup", "Events", "Assumptions", "Reproduce", *parts]
    assert "playground run primary-backup-lost-write --seed" in page
    assert "check failed, as the scenario expects. It verifies that some server" in page.partition("<h2>Checks")[2]
    assert "as it must here" not in page
    assert "cannot be placed" in page.partition("<h2>Operations")[2].partition("</svg>")[0]
    replay(read_line(re.findall("playground open (.*)</pre>", page)[0]).recording, observers=(digest.observe,))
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
    assert [each.get("name")[:14] for each in root.findall("*/testcase[failure]")] == ["line 6: expect"]
    assert root.find("*/testcase/failure").get("message").startswith("violation: hostile.toml, line 6")


# ---------------------------------------------------------------- long runs

TWO_KILLS = 'set services=["raft"]\nset nodes=3\nat 1s kill n1 for 500ms\nat 3s kill n2 for 500ms\nwait 500ms\n'


def timeline_of(page: str) -> list[str]:
    return re.findall(r'title="((?:leader|follower|candidate|down) from [^"]*)"', page)


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["", "expect not leader(raft)"])
def test_a_long_run_is_traced_only_around_its_moment_and_the_page_says_so(
    monkeypatch: pytest.MonkeyPatch, ending: str
) -> None:
    running, result = script(TWO_KILLS + ending)
    whole = chapter(running, result).html
    monkeypatch.setattr(trace, "STRETCH", result.turns // 12)
    draw = Mock(wraps=as_svg)
    monkeypatch.setattr("playground.export.page.as_svg", draw)
    excerpt = chapter(running, result).html

    assert "are left out" not in whole
    graph = draw.call_args.args[0].graph
    since, until = max(0, graph.since), graph.recording.until
    assert f"only from {seconds(since)} to {seconds(until)}" in excerpt
    assert since < (4 if ending else 1) * SECOND <= until
    assert until - since < result.virtual_time / 2
    assert timeline_of(excerpt) == timeline_of(whole) != []
    origin = origin_of(running.recording, result, whole=False)
    assert as_line(running.recording, with_script(origin, script_of(running), running.recording)) in excerpt


@pytest.mark.slow
def test_the_graph_of_a_long_run_has_a_bounded_number_of_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    running, result = script(TWO_KILLS)
    monkeypatch.setattr(trace, "STRETCH", result.turns // 12)
    for moment in (0, result.virtual_time // 2, result.virtual_time):
        graph = trace.Excerpt(running, (), "raft", moment, is_logged=False).graph
        assert graph.since <= moment <= graph.recording.until
        assert trace.STRETCH <= len(graph.points) < 4 * trace.STRETCH
