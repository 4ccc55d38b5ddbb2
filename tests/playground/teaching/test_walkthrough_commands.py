"""`playground learn FILE.chaos` in the modes that need no terminal."""

import io
import json
import sys
from pathlib import Path

import pytest
from helpers.lesson_pages import scenes_in

from playground.cli.main import _main

RAFT = 'set services=["raft"]\nset nodes=3\n'
FAILING = RAFT + "# The leader dies.\nkill leader\n# Too early.\nexpect outage(raft) > 1s\n"
MARKUP = "<script>alert(1)</script> [red]x[/] **y** [z](http://example.invalid) ```run"

pytestmark = pytest.mark.slow


@pytest.fixture
def shell(tmp_path, monkeypatch, capsys):
    """Write a script to `my.chaos`, and run a command with many Enters as its input. Return its code and output."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))

    def run(line, script=None):
        if script is not None:
            Path("my.chaos").write_text(script, encoding="utf-8")
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"\n" * 20)))
        return _main(line.split()), "".join(capsys.readouterr())

    return run


def flat(text):
    return " ".join(text.split())


def test_it_ends_with_the_headline_of_the_run_and_stores_nothing(shell):
    _, report = shell("run my.chaos", RAFT + "kill leader\n")
    code, dialogue = shell("learn my.chaos --plain")
    first_sentence = flat(report.partition("\n")[2]).partition(". ")[0]
    assert code == 0
    assert first_sentence in dialogue
    assert "points" not in dialogue
    assert not Path("data").exists()


def test_a_failed_expectation_is_visible_and_fails_the_check(shell):
    _, dialogue = shell("learn my.chaos --plain", FAILING)
    after_caption = dialogue.partition("Too early.")[2].strip()
    assert "expect outage(raft) > 1s" in after_caption.splitlines()[0]

    code, output = shell("learn my.chaos --check --json")
    (proof,) = json.loads(output)["lessons"]
    assert (code, len(proof["flaws"]), [advice["line"] for advice in proof["advice"]]) == (1, 1, [5])
    assert shell("learn my.chaos --check", RAFT + "kill leader\n")[0] == 0


def test_a_comparison_names_the_value_that_plays_and_ends_with_the_table_of_the_run(shell):
    _, report = shell("run my.chaos", 'compare nodes=3,5\nset services=["raft"]\nkill n1 n2\nwait 1s\n')
    rows = [flat(line) for line in report.splitlines() if line.strip().startswith("raft ")]
    _, dialogue = shell("learn my.chaos --plain --set nodes=5")
    assert "with nodes=5" in dialogue
    assert "--set nodes=3" in dialogue
    assert rows
    assert all(row in flat(dialogue) for row in rows)


@pytest.mark.parametrize(
    ("script", "arguments"),
    [
        ("kil n1\n", "my.chaos"),
        ("# Only a comment.\n", "my.chaos"),
        ("wait 1s\nset nodes=3\n", "my.chaos"),
        ("compare nodes=3,0\nwait 1s\n", "my.chaos"),
        ("compare nodes=5,3\nkill n5\n", "my.chaos"),
        ("kill n5\n", "my.chaos --set nodes=3"),
        ("wait 1s\n", "my.chaos --set nodez=3"),
        ("wait 1s\n", "my.chaos --profile nope"),
        ("wait 1s\n", "missing.chaos"),
    ],
)
def test_invalid_input_gets_the_error_of_run(shell, script, arguments):
    expected = shell(f"run {arguments}", script)
    assert expected[0] == 2
    assert shell(f"learn {arguments} --plain") == expected


@pytest.mark.parametrize("line", ["learn my.chaos --record", "learn first-look --seed 2", "learn my.chaos silence"])
def test_options_for_lessons_and_for_scripts_do_not_mix(shell, line):
    assert shell(line, "wait 1s\n")[0] == 2


def test_a_caption_stays_text(shell):
    script = f"# {MARKUP}?\n{RAFT}# {MARKUP} \x1b[2J\nwait 100ms\n"
    _, dialogue = shell("learn my.chaos --plain", script)
    assert f"{MARKUP} \\x1b[2J" in dialogue

    _, page = shell("learn my.chaos --html")
    assert "<script>alert" not in page
    assert any(MARKUP in scene.caption for scene in scenes_in(page))


def test_a_saved_dashboard_run_shows_its_tiles_and_its_responses(shell):
    script = "use screen\n\nat 1s kill n1\n# One.\nat 1.2s raft: put fruit apple\n# Two.\nat 1.8s calm\nwait 1ms\n"
    _, page = shell("learn my.chaos --html", script)
    frames = {scene.caption: scene.resting_frame for scene in scenes_in(page)}
    assert frames["One."].count(" like ") == 3
    assert "impact of" in frames["One."]
    assert "put fruit=apple" in frames["Two."]
    assert "acked" in frames["Two."]


def test_an_example_opens_by_its_file_name_and_a_lesson_keeps_its_name(shell):
    assert "A walkthrough of" in shell("learn store-a-file.chaos --text")[1]
    assert "A walkthrough of" not in shell("learn virtual-nodes --text")[1]
