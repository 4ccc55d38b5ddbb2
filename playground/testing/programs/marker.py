"""The marker `simulated`: a plain test, async or blocking, runs as a program on a node of its own."""

import ast
import inspect
import os
import re
import shlex
import zlib
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from playground.cluster import keep_new
from playground.io import BadInput, nearest, state_folder, withheld_line, withholding
from playground.nemesis import PROFILES
from playground.testing.programs import function
from playground.testing.repeat_command import repeat_command
from playground.usercode.hosts.program import masked, replay_reminder
from playground.usercode.testing import NEVER_TRUE, PROMISES, Examination, Limits, Options, prepare
from playground.usercode.testing.report import failure_rows, file_rows, verdict_rows

USUAL_SEEDS = 20
LISTS = ("services", "topics", "input", "env", "allow", "spare", "never", "eventually", "sometimes", "progress")
OTHERS = {
    "server": str,
    "scenario": str,
    "record": str,
    "duration": str,
    "nodes": int,
    "restart": bool,
    "lossy": bool,
    "real_timings": bool,
}
OF_THE_SEARCH = ("seeds", "known", "profile")
KNOWN = tuple(dict.fromkeys((*OF_THE_SEARCH, *OTHERS, *LISTS, *PROMISES)))
TMP_PATH = "/tmp/simulated-test"
"""`tmp_path` on the node's own disk. pytest's folder has a new name each time, and a run must not depend on that."""


@withholding()
def call_as_program(item: pytest.Function, marker: pytest.Mark) -> None:
    """Run the test under each seed, and fail with the report on the first that breaks it."""
    option = item.config.option
    try:
        seeds = _seeds(marker.kwargs.get("seeds", USUAL_SEEDS), option)
        options = _options(item, marker)
        experiment = prepare(options, "programs")._replace(name=item.originalname)
        # The test's assertions are its properties, and one that fails is a crash.
        limits = Limits(seeds=seeds, shrink_time=option.chaos_shrink, known=options.known, crashes_only=True)
        examination = Examination(experiment, limits).run()
    except BadInput as error:
        raise pytest.fail.Exception(f"{item.originalname}: {error}", pytrace=False) from None
    if examination.is_interrupted:
        raise KeyboardInterrupt
    for failure in examination.failures[:1]:
        path = _save(item, failure.content(".toml"))
        rows = (*failure_rows(examination, failure), *file_rows(examination, failure, path))
        assert failure.seed is not None, "A program fails in a full simulation, which has a seed."
        again = repeat_command(item, failure.seed)
        lines = [row.text for row in rows]
        if failure.needed_variables and path:
            lines.append(replay_reminder(failure.needed_variables))
        text = masked("\n".join((*lines, f"Its seed:   {again}")), options.env)  # It may go into a JUnit report.
        pytest.fail(text.replace(f"{function.__name__} has failed", f"{item.originalname} has failed"), pytrace=False)
    decision = examination.decision
    # One chosen seed need not reach every `sometimes`.
    is_excused = option.chaos_seed is not None and {gap.kind for gap in decision.gaps} == {NEVER_TRUE}
    if decision.outcome != "pass" and not is_excused:
        pytest.fail("\n".join(row.text for row in verdict_rows(examination)), pytrace=False)


def _profile(given: object) -> str | None:
    known = [name for name, profile in PROFILES.items() if profile.is_for_programs]
    if given is None:
        return None
    if given in known:
        return str(given)
    raise BadInput(f'"profile" must be one of {", ".join(known)}')


def _seeds(given: object, option: Any) -> Sequence[int]:
    seeds = range(1, given + 1) if type(given) is int else given
    if not isinstance(seeds, range | list | tuple) or {*map(type, seeds)} != {int}:
        raise BadInput("write the seeds as in simulated(seeds=50) or simulated(seeds=[7, 19])")
    if option.chaos_seed is not None:
        return [option.chaos_seed]
    return range(1, option.chaos_seeds + 1) if option.chaos_seeds else seeds


def _options(item: pytest.Function, marker: pytest.Mark) -> Options:
    given = {key: _checked(key, value) for key, value in marker.kwargs.items() if key not in ("seeds", "profile")}
    if not all(isinstance(program, str | Path) for program in marker.args):
        raise BadInput('name the programs that run beside the test as in simulated("consumer.py")')
    for key in {"server", "scenario"} & {*given}:
        given[key] = _beside(item.path, given[key], is_line=key == "server")
    if "server" in given:
        given["servers"] = (withheld_line(given.pop("server")),)
    name = ".".join((*([item.cls.__qualname__] if item.cls else []), item.originalname))
    test = shlex.join(("-m", function.__name__, _shown(item.path), item.module.__name__, name, _arguments(item)))
    programs = (test, *(withheld_line(_beside(item.path, program)) for program in marker.args))
    return Options(programs=programs, test_file=str(item.path), profile=_profile(marker.kwargs.get("profile")), **given)


def _checked(key: str, value: Any) -> Any:
    if key not in KNOWN:
        raise BadInput(f'simulated has no setting "{key}"{nearest(key, KNOWN) or "; valid keys: " + ", ".join(KNOWN)}')
    if key == "env" and isinstance(value, dict):
        return tuple(f"{name}={text}" for name, text in value.items())
    if key in (*LISTS, "known", "output_files"):
        found = (value,) if isinstance(value, str) else value
        if not isinstance(found, list | tuple) or not all(isinstance(item, str) for item in found):
            raise BadInput(f'"{key}" must be a text or a list of texts')
        return tuple(found)
    if key in OTHERS and type(value) is not OTHERS[key]:
        kind = {str: "a text", int: "a whole number", bool: "True or False"}[OTHERS[key]]
        raise BadInput(f'"{key}" must be {kind}')
    return value


def _beside(file: Path, given: str | Path, is_line: bool = True) -> str:
    """The path or command line, in which a file next to the test is found from the working folder."""
    if (path := file.parent / given).is_file():
        return shlex.quote(_shown(path)) if is_line else _shown(path)
    script, _, rest = str(given).partition(" ")
    path = file.parent / script
    return f"{shlex.quote(_shown(path))} {rest}" if path.is_file() else str(given)


def _shown(path: Path) -> str:
    here = Path.cwd()
    return (path.relative_to(here) if path.is_relative_to(here) else path).as_posix()


def _arguments(item: pytest.Function) -> str:
    """The values of its fixtures and parameters. They must be plain, because the test runs in another process."""
    found: dict[str, object] = {}
    for name in (parameter for parameter in inspect.signature(item.obj).parameters if parameter in item.funcargs):
        value = item.funcargs[name]
        if isinstance(value, Path):
            found[name] = function.PATH, TMP_PATH if name == "tmp_path" else os.fspath(value)
            continue
        with suppress(ValueError, SyntaxError):
            if ast.literal_eval(repr(value)) == value:
                found[name] = value
                continue
        raise BadInput(
            f'"{name}" is of type {type(value).__name__}, and a simulated test runs in a process of its own; '
            "give it only texts, numbers, paths and collections of them, and create other things inside the test"
        )
    return quote(repr(found), safe="")  # Or `{node}` and `$HOME` in a value would be replaced.


def _save(item: pytest.Function, toml: bytes) -> str:
    """Save the scenario of a failure. Returns its path, or an empty text if the file cannot be written."""
    config = item.config
    name = re.sub(r"\W+", "-", item.name)[:100].strip("-")
    try:
        if config.option.chaos_reports:
            folder = Path(config.invocation_params.dir, config.option.chaos_reports)
        else:
            folder = config.cache.mkdir("chaos") if hasattr(config, "cache") else state_folder() / "chaos"
        path = keep_new(folder, f"{name}-{zlib.crc32(item.nodeid.encode()):08x}", ".toml", toml)
    except OSError, BadInput:
        return ""
    return _shown(path)
