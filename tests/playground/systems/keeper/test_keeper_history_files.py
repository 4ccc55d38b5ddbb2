"""What `playground check` says of a history that a keeper's run has written."""

from __future__ import annotations

from playground.cli.main import _main


def test_it_is_refused_because_no_model_has_znodes(tmp_path, capsys):
    path = str(tmp_path / "history.jsonl")
    assert _main(["run", "keeper-stale-read-and-sync", "--history", path]) == 0
    assert _main(["check", path]) == 2
    assert "a history of znodes, as a keeper writes it, and there is no model for those" in capsys.readouterr().err
