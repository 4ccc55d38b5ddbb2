"""Users' code gets the libraries of its project."""

from __future__ import annotations

import sys
import sysconfig
import venv
from pathlib import Path

import pytest
from helpers import own_nodes
from helpers.programs import printed

from playground.io import environments
from playground.io.environments import BORROWED, Environment, environment_of, split_interpreter, use_environment
from playground.io.errors import BadInput


@pytest.fixture(autouse=True)
def in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    monkeypatch.setenv(BORROWED, "")
    monkeypatch.delenv("VIRTUAL_ENV", raising=False)


def make_venv(name: str, library: str = "only_in_the_project") -> Environment:
    venv.create(name, symlinks=sys.platform != "win32")
    paths = sysconfig.get_paths("venv", {"base": str(Path(name).absolute())})
    Path(paths["purelib"], f"{library}.py").write_text(f"HOME = {name!r}")
    python = Path(paths["scripts"], "python.exe" if sys.platform == "win32" else "python")
    return Environment(str(python), [*sys.version_info[:2]], [paths["purelib"]])


@pytest.mark.parametrize(
    ("line", "interpreter", "rest"),
    [
        ("a.py -u", "", "a.py -u"),
        (".venv/bin/python3.12 -u -m app", ".venv/bin/python3.12", "-m app"),
        ("uv run --frozen python a.py 1", "uv", "a.py 1"),
        ("uv run celery worker", "uv", "celery worker"),
        ("python", "", "python"),
    ],
)
def test_the_interpreter_is_split_off_a_command(line, interpreter, rest):
    assert split_interpreter(line.split()) == (interpreter, rest.split())


@pytest.mark.slow
def test_the_named_python_comes_before_the_active_one_and_that_before_the_nearest(monkeypatch):
    named, active, nearest = (make_venv(name).python for name in ("named", "active", "app/.venv"))
    Path("app/pyproject.toml").touch()
    script = Path("app/src/main.py")
    assert environment_of(script).python == nearest
    monkeypatch.setenv("VIRTUAL_ENV", str(Path("active").absolute()))
    assert [environment_of(script, given).python for given in (named, "python3", "uv")] == [named, active, nearest]


@pytest.mark.slow
def test_a_program_gets_its_projects_version_of_a_library_that_we_have_too():
    make_venv(".venv", "rich")
    assert printed("import rich\nprint(rich.HOME)") == [".venv"]


@pytest.mark.slow
def test_a_class_imports_a_library_of_its_project():
    make_venv(".venv")
    source = own_nodes.subclass("Echo", "import only_in_the_project")
    assert own_nodes.failures(own_nodes.verdict(own_nodes.scenario("echo", source))) == {}
    assert sys.modules.pop("only_in_the_project").HOME == ".venv"


def test_another_version_of_python_matters_only_to_code_that_needs_its_libraries(monkeypatch):
    other = make_venv(".venv")._replace(version=[3, 99])
    monkeypatch.setattr(environments, "_asked", lambda python: other)
    (script := Path("main.py")).write_text("import json")
    use_environment(script)
    script.write_text("import only_in_the_project")
    with pytest.raises(BadInput, match=r"needs only_in_the_project.*Python 3\.99.*-m playground.*pip install"):
        use_environment(script)


def test_nobody_is_told_to_install_the_playground_for_an_older_python(monkeypatch):
    older = make_venv(".venv")._replace(version=[3, sys.version_info.minor - 1])
    monkeypatch.setattr(environments, "_asked", lambda python: older)
    (script := Path("main.py")).write_text("import only_in_the_project")
    with pytest.raises(BadInput, match="-m venv") as raised:
        use_environment(script)
    assert "pip install" not in str(raised.value)


@pytest.mark.slow
@pytest.mark.parametrize("is_ours_active", [False, True])
@pytest.mark.parametrize("source", ["x = = 1", "from typing import of_the_future"])
def test_what_only_the_projects_python_has_is_no_bug(monkeypatch, source, is_ours_active):
    newer = make_venv(".venv")._replace(version=[3, 99])
    monkeypatch.setattr(environments, "_asked", lambda python: newer if python == newer.python else None)
    monkeypatch.setenv("VIRTUAL_ENV", sys.prefix if is_ours_active else "")
    (script := Path("main.py")).write_text("import part")
    Path("part.py").write_text(source)
    use_environment(script)  # That Python fails too, so running it reports the error.
    monkeypatch.setattr(environments, "_succeeds", lambda python, code: python == newer.python)
    with pytest.raises(BadInput, match=r"part\.py is written for Python 3\.99.*runs on Python 3\.\d+.*-m playground"):
        use_environment(script)


def test_the_python_of_the_system_lends_its_libraries_only_if_ours_lack_one(monkeypatch):
    system = make_venv("system")
    monkeypatch.setattr(environments, "_asked", lambda python: system)
    for library, expected in (("rich", None), ("only_in_the_project", system)):
        Path("main.py").write_text(f"import {library}")
        assert environment_of(Path("main.py"), "usr/bin/python3") == expected
