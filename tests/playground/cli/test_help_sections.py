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
