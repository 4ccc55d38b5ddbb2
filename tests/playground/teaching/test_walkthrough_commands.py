"""`playground learn FILE.chaos` in the modes that need no terminal."""

import io
import json
import re
import sys
from pathlib import Path

import pytest
from helpers.lesson_pages import scenes_in

from playground.cli.main import _main
from playground.scripts.files.chaos_script import read_script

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


@pytest.mark.parametrize(("script", "label"), [(FAILING, "Failed:"), (RAFT + "kill n1\nwait 100ms\n", "Verdict:")])
def test_every_export_ends_with_the_verdict_and_warns_unless_the_script_passes(shell, script, label):
    _, dialogue = shell("learn my.chaos --plain", script)
    verdict = [line for line in dialogue.splitlines() if line.startswith(label)][-1]

    code, messages = shell("learn my.chaos --html page.html")
    assert (code, "does not pass" in messages) == (0, script == FAILING)
    *earlier, last = scenes_in(Path("page.html").read_text(encoding="utf-8"))
    assert last.caption.startswith(verdict)
    assert not any("Result:" in scene.caption for scene in earlier)

    text, _, messages = shell("learn my.chaos --text")[1].partition("playground: ")
    assert text.splitlines()[-1].replace("\\", "") == verdict
    assert ("does not pass" in messages) == (script == FAILING)
    assert ("does not pass" in shell("export my.chaos --html player.html")[1]) == (script == FAILING)


def test_the_page_is_written_to_the_file_that_follows_the_option_and_is_printed_without_one(shell):
    _, page = shell("learn my.chaos --html", RAFT + "wait 100ms\n")
    assert shell("learn --html my.chaos") == (0, page)
    for line in ("learn my.chaos --html page.html", "learn --html page.html my.chaos"):
        assert shell(line)[0] == 0
        assert scenes_in(Path("page.html").read_text(encoding="utf-8")) == scenes_in(page)


def test_the_page_replaces_another_file_only_with_force(shell):
    Path("page.html").write_text("mine", encoding="utf-8")
    assert shell("learn my.chaos --html page.html", RAFT + "wait 100ms\n")[0] == 2
    assert shell("learn --html my.chaos page.html --force")[0] == 2
    assert Path("page.html").read_text(encoding="utf-8") == "mine"
    assert shell("learn my.chaos --html page.html --force")[0] == 0


@pytest.mark.parametrize(
    "line", ["learn my.chaos --text a.md", "learn my.chaos --check --json a.json", "list --json a.json"]
)
def test_an_option_that_prints_explains_how_to_get_a_file(shell, line):
    *_, option, path = line.split()
    code, error = shell(line, "wait 1s\n")
    assert (code, f"{option} > {path}" in error) == (2, True)


def test_the_check_names_each_ignored_comment(shell):
    script = "# Why?\nseed 2\n# Three suffice.\n" + RAFT + "# heal the network\nwait 1s\nexpect leader(raft)\n"
    code, output = shell("learn my.chaos --check --json", script)
    (proof,) = json.loads(output)["lessons"]
    assert (code, [advice["line"] for advice in proof["advice"]]) == (0, [3, 6])
    assert "--check" in shell("learn my.chaos --text")[1]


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
    script = "use screen\n\nat 1s kill n1\n# One.\nat 1.1s raft: put fruit apple\n# Two.\nat 1.3s calm\nwait 1ms\n"
    _, page = shell("learn my.chaos --html", script)
    frames = {scene.caption: scene.resting_frame for scene in scenes_in(page)}
    assert frames["One."].count(" like ") == 3
    assert "killed n1" in frames["One."]
    assert "put fruit=apple" in frames["Two."]
    assert "acked" in frames["Two."]


def test_an_example_opens_by_its_file_name_and_a_lesson_keeps_its_name(shell):
    assert "A walkthrough of" in shell("learn store-a-file.chaos --text")[1]
    assert "A walkthrough of" not in shell("learn virtual-nodes --text")[1]


@pytest.mark.parametrize("mode", ["--plain", "--text", "--html"])
def test_a_response_stands_between_its_own_caption_and_the_next_text(shell, mode):
    script = RAFT + "# Booking.\nput seat Ada\nwait 500ms\n# Reading.\nget seat\nwait 500ms\n"
    _, output = shell(f"learn my.chaos {mode}", script)
    if mode == "--html":
        output = " ".join(scene.caption for scene in scenes_in(output))
    parts = ["Booking.", "At 1.0 s: put seat", "Reading.", "At 1.5 s: get seat", "Result:"]
    assert sorted(parts, key=output.index) == parts


def test_the_text_lists_commands_by_time_and_invents_no_wait(shell):
    _, text = shell("learn my.chaos --text", RAFT + "# Booking.\nput seat Ada\nwait 500ms\n")
    assert "1.000 s  raft: put seat" in text
    assert "wait" not in text
    assert "runs Raft on 3 servers." in text


def test_the_check_mentions_unverified_captions_and_names_the_file_once(shell):
    code, output = shell("learn my.chaos --check", RAFT + "# Nothing happens.\nwait 1s\n")
    assert (code, output.count("my.chaos"), "not verified" in output) == (0, 1, True)
    _, output = shell("learn my.chaos --check", RAFT + "# There is a leader.\nwait 1s\nexpect leader(raft)\n")
    assert "not verified" not in output


@pytest.mark.parametrize("line", ["title Seats", "title: Seats", "sett nodes=3", "// Seats"])
def test_an_invalid_line_above_the_header_is_blamed_itself(shell, line):
    code, output = shell("run my.chaos", f"{line}\n{RAFT}wait 1s\n")
    assert (code, "line 1" in output, "line 2" in output) == (2, True, False)
    assert ('ends in "?"' in output) == line.startswith("title")


@pytest.mark.parametrize("header", ["", RAFT, "use production\n"])
@pytest.mark.parametrize("attempt", ["workload.rate=0", "workload=off"])
def test_the_advice_on_turning_off_the_workload_works(shell, header, attempt):
    code, error = shell("run my.chaos", f"{header}set {attempt}\nwait 2s\n")
    settings = re.findall(r'"([\w.]+=1ms)"', error)
    assert code == 2
    assert settings

    spec = read_script(header + "wait 2s\n", "my.chaos", settings).spec
    workloads = [spec.work(service.name) for service in spec.services]
    assert {workload.until for workload in workloads if workload is not None} == {1000}


@pytest.mark.parametrize(("header", "tiles"), [(RAFT, 1), ("", 3)])
def test_a_phone_gets_every_tile_in_legible_cells(shell, header, tiles):
    _, page = shell("learn my.chaos --html", header + "# Crash.\nkill n1\nwait 20ms\n# Done.\n")
    (scene,) = (scene for scene in scenes_in(page) if scene.caption == "Done.")
    phone_pixels = 380
    assert phone_pixels / max(map(len, scene.phone_frames[0].splitlines())) >= 7
    if tiles > 1:
        assert all(name in scene.phone_frames[0].lower() for name in ("ring", "raft", "broker"))
