"""Programs that worked with a release keep working: what `tests/surface` lists for a release is still on offer."""

from __future__ import annotations

import ast
import inspect
import json
import re
import subprocess
import sys
import tomllib
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

import pytest
from helpers import surface
from helpers.tiers import cases

import playground
from cluster_playground import pytest_plugin
from playground.checks import retired
from playground.cli.main import STOPPED, _main, app
from playground.errors import BUG
from playground.language import parse_step, write_step
from playground.scenario import read_scenario
from playground.session.plugin.catalogue import BUILT_IN
from playground.systems.registry import GROUP, system_of
from tui.config import Config, from_environment
from tui.systems.registry import GROUP as PANES

ROOT = Path(__file__).parent.parent
FOLDER = ROOT / "tests" / "surface"
RELEASES = [json.loads(path.read_text(encoding="utf-8")) for path in sorted(FOLDER.glob("*.json"))]
TEXTS = {path.stem: path.read_text(encoding="utf-8") for path in sorted(FOLDER.glob("*.txt"))}
TEXT = TEXTS["0be8155"]


def released(part):
    return sorted({each for release in RELEASES for each in release.get(part, ())})


def section(heading, release="0be8155"):
    """The lines below this heading in the description of a release."""
    return TEXTS[release].split(f"\n## {heading}")[1].split("\n## ")[0].splitlines()[1:]


@pytest.mark.parametrize("part", cases(quick=[part for part in surface.PARTS if part != "reports"], slow=["reports"]))
def test_nothing_that_was_released_is_gone(part):
    assert released(part)
    assert sorted(set(released(part)) - set(surface.PARTS[part]())) == []


@pytest.mark.parametrize("release", TEXTS)
def test_every_command_takes_its_released_arguments_and_flags(release):
    command, positional = app, []
    for line in section("Commands and flags", release):
        words = line.replace(",", "").replace("(hidden)", "").split()
        if not line.startswith(" "):
            assert not any(each.required for each in positional), f"{command.name} needs a new argument"
            command = app
            for name in words[1:]:
                command = command.commands[name]
            positional = [each for each in command.params if each.param_type_name == "argument"]
        elif words[0].startswith("<"):
            argument = positional.pop(0)
            assert argument.nargs == -1 or "..." not in line, line
            assert not argument.required or "?" not in line, line
        else:
            (option,) = (each for each in command.params if words[0] in (*each.opts, *each.secondary_opts))
            if all(each.startswith("-") for each in words):
                assert option.is_flag or option.flag_value == "", line  # Its value may be optional.
            else:
                assert not option.is_flag, line
            assert option.multiple or "(many)" not in line, line


def test_every_import_of_the_docs_works():
    places = [line.split()[0].split(":") for line in section("Python names")]
    lines = [f"from {module} import {name}" for module, name in places] + section("Imports of the example")
    assert len(lines) == 22
    exec("\n".join(lines), {})
    members = section("Further Python")[0].split()[1:]
    assert [name for name in members if not hasattr(playground.Cluster, name)] == []


def found_at(path):
    module, name = path.split(":")
    exec(f"from {module} import {name} as found", scope := {})
    return scope["found"]


@pytest.mark.parametrize("line", section("docs/reference/api.md", "49eb6c43"), ids=lambda line: line.split()[0])
def test_every_name_of_the_api_page_keeps_both_paths_and_its_members(line):
    first, second, *members = re.findall(r"[\w.]+:\w+|(?<=members: ).*", line)
    found = found_at(first)
    assert found is found_at(second)
    attributes = re.findall(r"self\.(\w+)", inspect.getsource(found)) if members else []
    assert [each for each in " ".join(members).split() if not hasattr(found, each) and each not in attributes] == []


def test_every_name_that_the_guides_and_examples_of_0_2_0_import_works():
    *lines, promises = section("Python names", "49eb6c43")
    assert all(found_at(line.split()[0]) for line in lines)
    module, names = promises.split("   ")[0].split(": ")
    assert all(callable(found_at(f"{module}:{name}")) for name in names.split())


def test_every_released_module_can_be_imported():
    assert [name for name in released("modules") if find_spec(name) is None] == []


def test_the_entry_points_and_the_options_of_the_plugin_keep_their_names(request):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert "playground" in project["scripts"]
    assert project["entry-points"]["pytest11"] == {"cluster_playground": pytest_plugin.__name__}
    assert import_module("playground.testing.plugin") is pytest_plugin
    assert (GROUP, PANES) == ("cluster_playground.systems", "cluster_playground.panes")
    parser = pytest.Parser(_ispytest=True)
    pytest_plugin.pytest_addoption(parser, request.config.pluginmanager)
    options = {name for each in parser.getgroup("chaos").options for name in each.names()}
    assert options >= {*re.findall(r"--chaos-\w+", TEXT)} > set()
    assert [each.partition("(")[0] for each in pytest_plugin.MARKERS][:2] == ["cluster", "chaos"]


def test_the_released_variables_are_still_read():
    screen = {
        "SPEED": "2",
        "HURRY": "3",
        "GLYPHS": "ascii",
        "THEME": "nord",
        "FRAMES": "9",
        "PAUSED": "1",
        "COACH": "0",
    }
    others = dict.fromkeys(("DEBUG", "STORE", "LAB_SECRET", "RUN_PROGRAMS", "APPROVED_PROGRAMS"), "1")
    config = from_environment(Config(), {f"PLAYGROUND_{name}": text for name, text in (screen | others).items()})
    assert config == Config(speed=2, hurry=3, glyphs="ascii", theme="nord", frames=9, paused=True, coach=False)
    code = "".join(
        path.read_text(encoding="utf-8") for top in ("playground", "tui") for path in (ROOT / top).rglob("*.py")
    )
    names = [*(f"PLAYGROUND_{name}" for name in others), "_PLAYGROUND_COMPLETE", "GITHUB_ACTIONS", "GITHUB_WORKSPACE"]
    names += [f"XDG_{kind}_HOME" for kind in ("CONFIG", "STATE", "DATA")]
    assert [name for name in names if f'"{name}"' not in code] == []


def test_the_exit_codes_keep_their_meaning():
    """0, 1 and 3 are among the reports. The screen's tests send the signals that give 129 and 143."""
    assert (_main(["run", "no-such-scenario"]), BUG, STOPPED) == (2, 70, 130)


def test_every_released_line_of_the_language_is_read_and_written():
    for line in released("lines"):
        assert parse_step(write_step(parse_step(line))) == parse_step(line)


def test_every_released_check_exists_or_is_retired():
    pairs = [each.split() for each in released("checks")]
    assert [pair for pair in pairs if pair[1] not in (*system_of(pair[0]).checks, *retired.RETIRED)] == []


def test_a_scenario_may_name_a_check_that_was_merged_or_removed(monkeypatch):
    table = {"older": "old", "old": "same-store", "gone": "", "linearizable": ""}
    monkeypatch.setattr(retired, "RETIRED", table)
    source = 'title = "t"\n[expect]\nbecause = "b"\nfails = ["older", "gone"]\nmay_fail = ["gone", "linearizable"]'
    expect = read_scenario(source, "t", "t.toml").expect
    assert (expect.fails, expect.may_fail) == (("same-store",), ("linearizable",))
    assert retired.successors(["raft2:old", "raft2:gone"], ["raft2:same-store"]) == ("raft2:same-store",)


# ---------------------------------------------------------------- the exports of `playground`


def test_type_checkers_see_the_same_exports_as_programs():
    tree = ast.parse(Path(playground.__file__).read_text(encoding="utf-8"))
    (block,) = (each for each in tree.body if isinstance(each, ast.If))
    imports = (each for each in block.body if isinstance(each, ast.ImportFrom))
    typed = {name.asname or name.name: f"{each.module}:{name.name}" for each in imports for name in each.names}
    # The cluster is declared once more with its clients, and so is the function that returns it.
    cluster, opener = (each for each in block.body if not isinstance(each, ast.ImportFrom))
    clients = {each.target.id: getattr(playground, each.annotation.id) for each in cluster.body[1:]}
    modules = {name: system_of(name).typed_client for name in BUILT_IN}
    assert clients == {name: import_module(module).CLIENT for name, module in modules.items() if module}
    arguments = (*opener.args.args, *opener.args.kwonlyargs, opener.args.kwarg)
    assert [each.arg for each in arguments] == list(inspect.signature(playground.open_cluster).parameters)
    typed[cluster.name] = typed.pop(cluster.bases[0].id)
    typed[opener.name] = playground.STABLE[opener.name]
    del typed["AbstractAsyncContextManager"], typed["Path"]
    assert typed == playground.STABLE | playground.PROVISIONAL | playground.SUPPORTING
    assert sorted(playground.__all__) == sorted(typed)
    described = playground.STABLE | playground.PROVISIONAL
    assert [name for name in described if not getattr(playground, name).__doc__] == []


def test_no_export_has_the_name_of_a_submodule():
    """Importing the submodule would replace the export."""
    assert [name for name in playground.__all__ if name.islower() and find_spec(f"playground.{name}")] == []


def test_importing_the_package_loads_nothing_of_the_simulator():
    command = [sys.executable, "-c", "import sys, playground; print(*sys.modules)"]
    ran = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True)
    assert [
        each for each in ran.stdout.split() if each.startswith(("playground.", "nodes", "algorithms", "trio"))
    ] == []
