"""`--json`, `--time` and `--set` are spelled alike in every command, and the released spellings still work."""

import json

import pytest

from playground.cli.main import _main


@pytest.mark.slow
@pytest.mark.parametrize("line", ["NAME --json", "--json NAME", "NAME --json -", "--json --seed 1 NAME"])
def test_json_needs_no_file(line, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert _main(["run", *line.replace("NAME", "paxos-value-adoption").split()]) == 0
    assert json.loads(capsys.readouterr().out)["verdict"] == "pass"
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("limit", "seconds"), [("--time 1min", 60), ("--time 500ms", 0.5), ("", None)])
def test_a_time_limit_reaches_the_command_in_seconds(limit, seconds, monkeypatch):
    given = {}
    monkeypatch.setattr("playground.cli.handlers.check.check_files", lambda **options: given.update(options))
    assert _main(["check", "h.jsonl", *limit.split()]) == 0
    assert given["timeout"] == seconds


@pytest.mark.parametrize("command", ["check h.jsonl", "explore synod", "shrink a", "museum shrink", "sweep a"])
def test_a_time_limit_needs_its_unit(command, capsys):
    assert _main([*command.split(), "--time", "10"]) == 2
    assert "expected a positive duration such as 90s" in capsys.readouterr().err


@pytest.mark.slow
def test_a_sweep_with_a_setting_is_repeated_with_it(capsys):
    _main(
        [
            "sweep",
            "raft-leader-crash",
            "--set",
            "raft.pre_vote=false",
            "--seeds",
            "1",
            "--jobs",
            "1",
            "--no-store",
            "--json",
        ]
    )
    [run] = json.loads(capsys.readouterr().out)["runs"]
    assert "--set raft.pre_vote=false" in run["repeat"]
    _main([*run["repeat"].split()[1:], "--json"])
    assert json.loads(capsys.readouterr().out)["digest"] == run["digest"]
