"""Lets a user's code import the libraries of its project, although the playground is installed elsewhere.

The code always runs on the playground's Python, which has the simulation. It borrows the project's `site-packages`,
and compiled libraries allow that only if both have the same version of Python.
"""

import ast
import json
import os
import re
import shutil
import site
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache
from importlib import metadata
from importlib.machinery import PathFinder
from pathlib import Path
from typing import NamedTuple

from playground.io.errors import BadInput
from playground.io.escaping import as_command
from playground.io.python_sources import own_sources
from playground.io.python_syntax import parsed

INTERPRETER = re.compile(r"python(3(\.\d+)?)?(\.exe)?")
HARMLESS_OPTIONS = re.compile(r"-[uBq]+|--(frozen|locked|no-sync|offline|quiet|active|no-dev)?")
"""The options of Python and of `uv run` that change nothing here."""
BORROWED = "PLAYGROUND_LIBRARIES"
"""The folders that are in use. In the environment they reach workers."""
QUESTION = "import json, site, sys; print(json.dumps([sys.version_info[:2], site.getsitepackages()]))"


class Environment(NamedTuple):
    python: str
    version: list[int]
    folders: list[str]


def split_interpreter(words: Sequence[str]) -> tuple[str, list[str]]:
    """The Python with which a command begins, or `uv` for `uv run`, and the script with its arguments."""
    interpreter = ""
    rest = list(words)
    if rest[1:2] == ["run"] and Path(rest[0]).stem == "uv":
        interpreter = "uv"
        rest = _without_options(rest[2:])
    if rest and INTERPRETER.fullmatch(os.path.basename(rest[0])):
        interpreter = interpreter or os.path.expanduser(rest[0])
        rest = _without_options(rest[1:])
    return (interpreter, rest) if rest else ("", list(words))


def _without_options(words: list[str]) -> list[str]:
    return _without_options(words[1:]) if words and HARMLESS_OPTIONS.fullmatch(words[0]) else words


def borrowed_folders() -> list[str]:
    return [folder for folder in os.environ.get(BORROWED, "").split(os.pathsep) if folder]


def use_environment(script: Path, interpreter: str = "") -> None:
    """Make the project's libraries importable for this script, or for the module or command of this name.

    Raises BadInput if it needs a library or a syntax that only another version of Python has.
    """
    found = environment_of(script, interpreter)
    folders = borrowed_folders()
    if found and found.version == [*sys.version_info[:2]]:
        folders += [folder for folder in found.folders if folder not in folders]
        os.environ[BORROWED] = os.pathsep.join(folders)
    elif found and (library := _only_there(script, found)):
        raise BadInput(f"{script} needs {library}, which is installed for {_mismatch(found)}")
    elif found and (file := _for_newer_python(script, found)):
        raise BadInput(f"{file} is written for {_mismatch(found)}")
    for folder in folders:
        if folder not in sys.path:
            site.addsitedir(folder)


def environment_of(script: Path, interpreter: str = "") -> Environment | None:
    """That of a Python named by its path, else the active one, else the nearest `.venv`. None stands for ours."""
    if os.path.dirname(interpreter):
        named = _asked(os.path.abspath(interpreter))
        # `#!/usr/bin/python3` is a habit, and does not ask for the system's old libraries.
        return named if _python_in(Path(interpreter).parent.parent) else _if_needed(script, named)
    active = _python_in(Path(os.environ["VIRTUAL_ENV"])) if os.environ.get("VIRTUAL_ENV") else None
    if active and interpreter != "uv" and (found := _asked(active)):
        return found
    nearest = _nearest_python(script)
    found = _asked(nearest) if nearest else None
    # Whoever has activated our environment, as tox does, means its versions of the libraries.
    return _if_needed(script, found) if active and interpreter != "uv" else found


def interpreters_for(script: Path, interpreter: str = "") -> tuple[Path, ...]:
    """Return the Pythons that `environment_of` may start, other than the active one and ours. Nothing is run."""
    named = interpreter if os.path.dirname(interpreter) else None
    return tuple(Path(python) for python in (named, _nearest_python(script)) if python and not _is_ours(python))


def _nearest_python(script: Path) -> str | None:
    return next(filter(None, map(_python_in, _usual_places(script))), None)


def _is_ours(python: str) -> bool:
    return os.path.realpath(os.path.dirname(python)) == os.path.realpath(os.path.dirname(sys.executable))


def _if_needed(script: Path, environment: Environment | None) -> Environment | None:
    is_needed = environment and (_only_there(script, environment) or _for_newer_python(script, environment))
    return environment if is_needed else None


def _usual_places(script: Path) -> Iterator[Path]:
    """Beside the script, at the root of its project, and in the working folder."""
    parents = Path(os.path.abspath(script)).parents
    roots = [folder for folder in parents if any(os.path.exists(folder / mark) for mark in ("pyproject.toml", ".git"))]
    for folder in (*parents[:1], *roots, Path.cwd()):
        yield from (folder / ".venv", folder / "venv")


def _python_in(venv: Path) -> str | None:
    python = venv / ("Scripts/python.exe" if sys.platform == "win32" else "bin/python")
    if not (os.path.isfile(python) and os.path.isfile(venv / "pyvenv.cfg")):
        return None
    # In a shared folder such as /tmp, another user could have put it there to have it run.
    return str(python) if sys.platform == "win32" or venv.stat().st_uid in (0, os.getuid()) else None


@cache
def _asked(python: str) -> Environment | None:
    """None for our own Python, and for one that does not start."""
    if _is_ours(python):
        return None
    with suppress(OSError, ValueError, IndexError, subprocess.TimeoutExpired):
        answer = subprocess.run([python, "-I", "-c", QUESTION], input=b"", capture_output=True, timeout=30, check=False)
        return Environment(python, *json.loads(answer.stdout.splitlines()[-1]))
    return None


def _only_there(script: Path, environment: Environment) -> str:
    """A library that the script needs, which that environment has and ours lacks; empty if there is none."""
    needed = [name for source in own_sources([script]) for name in source.libraries] or [script.name]
    names = (name.partition(".")[0] for name in needed)
    lacking = (name for name in names if not PathFinder.find_spec(name))
    return next((name for name in lacking if PathFinder.find_spec(name, environment.folders)), "")


def _for_newer_python(script: Path, environment: Environment) -> Path | None:
    """One of the script's own files that needs the syntax or the standard library of that environment's Python."""
    if environment.version <= [*sys.version_info[:2]]:
        return None
    unparsed: list[Path] = []
    sources = own_sources([script], unparsed=unparsed)
    trials = [(file, f"compile(open({os.path.abspath(file)!r}, 'rb').read(), '', 'exec')") for file in unparsed]
    imports = ((source.path, _standard_imports(source.content)) for source in sources)
    trials += [(file, code) for file, code in imports if code and not _succeeds(sys.executable, code)]
    return next((file for file, code in trials if _succeeds(environment.python, code)), None)


def _standard_imports(source: bytes) -> str:
    """Its unconditional imports of names from the standard library, such as `from typing import override`."""
    imports = (node for node in parsed(source).body if isinstance(node, ast.ImportFrom) and not node.level)
    standard = (node for node in imports if (node.module or "").partition(".")[0] in sys.stdlib_module_names)
    return "\n".join(map(ast.unparse, standard))


@cache
def _succeeds(python: str, code: str) -> bool:
    with suppress(OSError, subprocess.TimeoutExpired):
        return not subprocess.run([python, "-I", "-c", code], capture_output=True, timeout=30, check=False).returncode
    return False


def _mismatch(environment: Environment) -> str:
    python = environment.python
    theirs, ours = ("{}.{}".format(*version) for version in (environment.version, sys.version_info))
    fact = f"Python {theirs} ({python}), but the playground runs on Python {ours}"
    if environment.version < [*sys.version_info[:2]]:  # The playground may not install there.
        create = as_command((sys.executable, "-m", "venv", "test-venv"))
        return f"{fact}; install your libraries into a newer environment, and activate it. To create one: {create}"
    install = ("uv", "pip", "install", "--python", python) if shutil.which("uv") else (python, "-m", "pip", "install")
    start = as_command((python, "-m", "playground"))
    return f'{fact}; use "{start}" instead of "playground", after running: {as_command((*install, _our_source()))}'


def _our_source() -> str:
    """Where the playground was installed from (PEP 610)."""
    with suppress(metadata.PackageNotFoundError, KeyError):
        origin = json.loads(metadata.distribution("cluster-playground").read_text("direct_url.json") or "{}")
        return f"{'git+' if 'vcs_info' in origin else ''}{origin['url']}"
    return "cluster-playground"
