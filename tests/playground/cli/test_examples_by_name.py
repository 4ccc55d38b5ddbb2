"""The examples are listed first, are taken by their names, and can be copied."""

import json
import sys
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.tiers import cases

from playground.cli.main import _main
from playground.model.catalogue import INTRODUCTIONS
from playground.scripts.files.built_in import EXAMPLES, FOLDER, LECTURES, SCRIPTS, built_in_scenarios, source_of
from playground.scripts.files.scenario import load


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


def copy(name):
    Path("mine.chaos").write_text(playground("run", name, "--show-script").out, encoding="utf-8")
    return "mine.chaos"


def test_every_file_is_listed_and_no_scenario_has_its_name():
    assert sorted(each.stem for each in (FOLDER / "examples").iterdir()) == sorted(SCRIPTS)
    assert set(SCRIPTS).isdisjoint(built_in_scenarios())


@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_is_short_and_asks_a_question(name):
    lines = source_of(name).splitlines()
    assert len(lines) <= (70 if name in LECTURES else 12)
    assert max(map(len, lines)) <= 80
    assert lines[0] == f"# {load(name).question}"


@pytest.mark.parametrize("name", cases(quick=["acks"], slow=["paused-leader"], long=[*EXAMPLES, *built_in_scenarios()]))
def test_a_copy_has_the_same_cluster_seed_and_steps(name):
    ours, theirs = load(name), load(copy(name))
    for part in ("spec", "seed", "lines", "chaos", "expect", "source"):
        assert getattr(theirs, part) == getattr(ours, part)


@pytest.mark.parametrize("name", cases(quick=["raft-leader-crash"], slow=["store-a-file"]))
def test_a_copy_has_the_same_digest(name):
    ours, theirs = (json.loads(playground("run", each, "--json").out) for each in (name, copy(name)))
    assert theirs["digest"] == ours["digest"]


def test_a_file_wins_over_an_example_of_its_name():
    Path("acks").write_text("seed 7\nwait 1s\n", encoding="utf-8")
    assert load("acks").seed == 7


def test_a_terminal_lists_the_examples_and_groups_unless_all_are_asked_for(capsys, monkeypatch):
    def listed(*options):
        assert _main(["list", *options]) == 0
        return [line.split()[0] for line in capsys.readouterr().out.splitlines() if line.startswith("  ")]

    piped = listed()
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    assert piped[: len(EXAMPLES)] == list(EXAMPLES)
    assert listed() == [*EXAMPLES, *INTRODUCTIONS, "multi-system"]
    assert listed("--all") == piped


@pytest.mark.parametrize("options", cases(slow=["--nodes 3", "--seeds 1 --jobs 1"]))
def test_a_report_and_a_comparison_begin_with_the_question(options):
    first, second, *_ = playground("run", "three-or-five", *options.split()).out.splitlines()
    assert first.startswith("! three-or-five")  # Three servers do not survive two crashes.
    assert load("three-or-five").question in first + second


@pytest.mark.parametrize(
    "line",
    cases(
        slow=[
            "share three-or-five@2",
            "trace three-or-five",
            "export three-or-five --html page.html",
            "serve three-or-five --port 0 --time 100ms",
            "test hello.py --scenario three-or-five --seeds 1 --jobs 1",
        ]
    ),
)
def test_the_sister_commands_take_an_example(line):
    Path("hello.py").write_text("import redis\n\nredis.Redis().set('x', 1)\n", encoding="utf-8")
    ran = playground(*line.split())
    assert ran.code == 0, ran.both
