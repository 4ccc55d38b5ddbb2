"""What earlier releases offered for users' programs and nodes, made from today's functions. `moved` points here."""

from __future__ import annotations

import ast
import os
import re

from cluster_playground.keywords import old_keywords
from nodes.world import World
from playground.checks.verdict import CheckResult
from playground.extras.own_code import failed_run as today
from playground.extras.own_code.programs.transcript import Printed
from playground.io.errors import BadInput
from playground.io.input_file import read_text
from playground.runs.playing.result import RunResult
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import Expectations
from playground.search import causes
from playground.session.plugin.registry import system_of
from playground.session.recording import Recording


@old_keywords(wanted="role")
def in_role(world: World, service: str, role: str) -> tuple[str, ...]:
    return system_of("maelstrom").inspection.in_role(world, service, role)


def failed_checks(result: RunResult) -> list[CheckResult]:
    return causes.failed_checks(result.checks)


class Failure(today.FailedRun):
    """A failure that is not given its result, and so plays the run again."""

    def __new__(cls, run: Recording, expect: Expectations, check: CheckResult, lines: list[Printed]) -> Failure:
        with Run.guarded(run, settle=expect.settle) as running:
            running.play().finish()
            return super().__new__(cls, run, expect, check, lines, running.result())


class ProgramShrinker:
    """The function `shrunk` as an object."""

    def __init__(self, failure: today.FailedRun, least_time: int, seconds: float) -> None:
        self.best = failure
        self._least_time = least_time
        self._seconds = seconds

    def shrink(self) -> today.FailedRun:
        self.best = today.shrunk(self.best, self._least_time, self._seconds)
        return self.best


def has_only_tests(path: str) -> bool:
    """Whether a Python file has tests for pytest, no server's class, and nothing to do when it runs as a program."""
    if not (re.fullmatch(r"test_.*\.py|.*_test\.py", os.path.basename(path)) and os.path.isfile(path)):
        return False
    try:
        module = ast.parse(read_text(path))
    except (BadInput, SyntaxError, ValueError, RecursionError, MemoryError):
        return False
    has_test = False
    for statement in module.body:
        match statement:
            case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                has_test = has_test or name.startswith("test")
            case ast.ClassDef(name=name) if name.startswith("Test"):
                has_test = True
            case ast.Import() | ast.ImportFrom() | ast.Assign() | ast.AnnAssign() | ast.Expr(value=ast.Constant()):
                pass
            case _:
                return False
    return has_test
