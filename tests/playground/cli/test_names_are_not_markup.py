"""Names that look like Rich markup or emoji codes are displayed literally."""

import math
import sys

import pytest
from rich.table import Table

from playground.cli.handlers import run_progress
from playground.io import checkpoint, progress
from playground.scripts.files.scenario import script_scenario
from playground.text.console import Report

pytestmark = pytest.mark.parametrize("name", ["kill[red].chaos", "a[/b]", "on:fire:.chaos"])


def test_the_progress_bar_shows_the_file_name(name, monkeypatch, capsys):
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setattr(progress, "QUIET", -math.inf)
    with run_progress.RunProgress(script_scenario("wait 1s", name, name)).shown():
        checkpoint(0)
    assert name in capsys.readouterr().err


def test_a_report_prints_strings_and_table_headings_literally(name, capsys):
    Report().print(name, Table(name))
    assert capsys.readouterr().out.count(name) == 2
