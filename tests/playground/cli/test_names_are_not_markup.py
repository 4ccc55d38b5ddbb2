"""Names that look like Rich markup or emoji codes are displayed literally."""

from contextlib import closing

import pytest
from rich.table import Table

from playground.cli.handlers import run_progress
from playground.scripts.files.scenario import script_scenario
from playground.text.console import Report

pytestmark = pytest.mark.parametrize("name", ["kill[red].chaos", "a[/b]", "on:fire:.chaos"])


def test_the_progress_bar_shows_the_file_name(name, monkeypatch, capsys):
    monkeypatch.setenv("FORCE_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "120")
    monkeypatch.setattr(run_progress, "QUICK", -1)
    with closing(run_progress.RunProgress(script_scenario("wait 1s", name, name))) as progress:
        progress.move(0)
    assert name in capsys.readouterr().err


def test_a_report_prints_strings_and_table_headings_literally(name, capsys):
    Report().print(name, Table(name))
    assert capsys.readouterr().out.count(name) == 2
