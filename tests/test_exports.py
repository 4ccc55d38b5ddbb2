"""What other programs rely on: the exports of `playground`, the entry points, the variables and the exit codes."""

from __future__ import annotations

import ast
import inspect
import subprocess
import sys
import tomllib
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

import playground
from cluster_playground import pytest_plugin
from playground.cli.main import _main
from playground.io.errors import BUG, EXIT_INTERRUPTED
from playground.model.catalogue import BUILT_IN, GROUP
from playground.system_api.registry import system_of
from tui.config import Config, from_environment
from tui.systems.registry import DISPLAYS

ROOT = Path(__file__).parent.parent


def test_the_entry_points_and_the_markers_keep_their_names():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert "playground" in project["scripts"]
    assert project["entry-points"]["pytest11"] == {"cluster_playground": pytest_plugin.__name__}
    assert (GROUP, DISPLAYS) == ("cluster_playground.systems", "cluster_playground.displays")
    assert [each.partition("(")[0] for each in pytest_plugin.MARKERS][:2] == ["cluster", "chaos"]


def test_the_documented_variables_are_read():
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
    """The tests of commands cover 0, 1 and 3. The screen's tests send the signals that give 129 and 143."""
    assert (_main(["run", "no-such-scenario"]), BUG, EXIT_INTERRUPTED) == (2, 70, 130)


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
