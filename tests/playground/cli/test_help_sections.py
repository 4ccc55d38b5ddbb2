"""The help of the commands with many options begins with what most people need."""

import re

import pytest
from helpers.releases import playground

from playground.cli.main import app


@pytest.mark.parametrize("command", ["run", "test"])
def test_a_few_common_options_come_first_and_every_other_has_its_heading(command):
    parts = re.split(r"^(\w.*):\n", playground(command, "--help").out, flags=re.MULTILINE)
    flags = [re.findall(r"^  (?:-\w, )?(--[\w-]+)", part, re.MULTILINE) for part in parts[2::2]]
    assert (parts[1], len(flags[0]) <= 6, flags[-1]) == ("Common options", True, ["--help"])
    shown = [each for each in app.commands[command].params if each.param_type_name == "option" and not each.hidden]
    assert sum(map(len, flags[:-1])) == len(shown)


def test_the_help_of_run_fits_a_small_screen_up_to_its_last_common_option(monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    lines = playground("run", "--help").out.splitlines()
    end = lines.index("", lines.index("Common options:"))
    assert end < 24
    assert max(map(len, lines[:end])) <= 80


@pytest.mark.slow
def test_the_script_in_the_help_of_run_passes(tmp_path):
    script = tmp_path / "help.chaos"
    script.write_text(app.commands["run"].help.partition("\b")[2], encoding="utf-8")
    assert playground("run", str(script)).code == 0
