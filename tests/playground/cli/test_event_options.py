"""`--events` and its relatives on the command line."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from playground.cli.main import _main

BAD = 'title = "Bad"\nsteps = """\nwait 500ms\nkill n1\nwait 500ms\nexpect value(x) == 5\n"""\n'


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder with a story that does not hold."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "bad.toml").write_text(BAD, encoding="utf-8")
    return tmp_path


def test_a_failed_run_shows_by_itself_what_led_to_the_failure(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml"]) == 1
    out = capsys.readouterr().out
    heading, _, rest = out.partition("what happened before 1.000 s, when the check `steps` failed")[2].partition("\n")
    assert "--events" in heading
    assert "0.500000  n1 is killed.  [kill n1]" in rest
    assert "[Raft 5.2]" in rest


def test_events_are_printed_before_the_report(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml", "--events", "--only", "n1,killed"]) == 1
    first, second, third, *_ = capsys.readouterr().out.splitlines()
    assert first == "   0.500000  n1 is killed.  [kill n1]"
    assert second.startswith("   1.000000  ✗ steps: bad.toml, line 6")
    assert third.startswith("✗ bad")


@pytest.mark.slow
def test_routine_and_ids_are_printed_only_on_request(capsys: pytest.CaptureFixture[str]) -> None:
    def printed(*options: str) -> tuple[bool, bool, bool]:
        _main(["run", "bad.toml", "--events", *options])
        events = capsys.readouterr().out.partition("✗ bad")[0]
        return "commits up to index" in events, "raft.5.2.win]  #" in events, "Add --routine" in events

    assert printed() == (False, False, True)
    assert printed("--routine") == printed("--only", "commits up to") == (True, False, False)
    assert printed("--ids") == (False, True, True)


def test_the_sentences_of_a_system_are_listed(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["events", "raft", "-v"]) == 0
    assert (
        "  n5 votes for n3 in term 2.\n    for several nodes: n5 and n6 vote for n3 in term 2.\n"
        in capsys.readouterr().out
    )
    assert _main(["events", "rafd"]) == 2


def test_events_are_saved_as_json_lines(folder: Path) -> None:
    assert _main(["run", "bad.toml", "--events-to", "events.jsonl", "--around", "100ms"]) == 1
    events = [json.loads(each) for each in (folder / "events.jsonl").read_text(encoding="utf-8").splitlines()]
    assert all(900_000 <= each["at"] <= 1_100_000 for each in events)
    assert [each["sort"] for each in events].count("wrong") == 1


def test_a_replay_has_the_same_events(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["run", "bad.toml", "--events", "--only", "vote", "--save", "bad.json"]) == 1
    told = [each for each in capsys.readouterr().out.splitlines() if "vote" in each]
    assert _main(["replay", "bad.json", "--events", "--only", "vote"]) == 0
    assert [each for each in capsys.readouterr().out.splitlines() if "vote" in each] == told != []


@pytest.mark.parametrize(
    ("options", "sentence"),
    [
        (["--only", "n1"], "--only requires --events or --events-to FILE"),
        (["--events", "--around", "-2s"], "--around must be a non-negative duration"),
        (["--events", "--around", "soon"], "soon"),
        (["--events", "--json", "-"], "--events and --json would write to standard output"),
    ],
)
def test_options_that_make_no_sense_get_one_sentence(
    options: list[str], sentence: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _main(["run", "bad.toml", *options]) == 2
    assert sentence in capsys.readouterr().err


def test_the_json_report_says_when_where_and_on_what_evidence_a_check_failed(folder: Path) -> None:
    assert _main(["run", "bad.toml", "--json", "report.json"]) == 1
    checks = json.loads((folder / "report.json").read_text(encoding="utf-8"))["checks"]
    (steps,) = (each for each in checks if each["verdict"] == "fail")
    assert (steps["name"], steps["at"], steps["rule"]) == ("steps", 1_000_000, "steps")
    assert {"at": 500_000, "nodes": ["n1"], "what": "killed", "why": "kill n1"}.items() <= steps["evidence"][-1].items()
