"""Lets other threads run while one spins, as in `while not done: pass`.

Such a loop calls nothing of the runtime, so it would keep the baton for ever. A signal could interrupt it, but not
repeatably. So the program's own files get a call in each loop that can go round without doing anything.
"""

from __future__ import annotations

import ast
import builtins
import re
from importlib.machinery import SourceFileLoader
from types import CodeType

from playground.io import is_own
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, never
from playground.usercode.hosts.program.runtime.stand_ins import replace

HOOK = "__spin__"
ROUNDS = 1_000
"""After so many rounds at one instant, a loop sleeps."""
NAP = 0.01
"""The seconds that it sleeps."""
MAY_SPIN = re.compile(rb"\bwhile\b.*:(?:\s|#.*\n)*(?:pass|continue|if)\b")
"""It spares most files the parsing."""


class Rounds:
    def __init__(self) -> None:
        self._at = self._count = 0

    def count(self) -> None:
        """With only one thread, nobody could end the loop, and `compute_limit` reports it."""
        self._at, self._count = SCHEDULER.now, self._count + 1 if self._at == SCHEDULER.now else 0
        if self._count >= ROUNDS and len(SCHEDULER.strands) > 1 and SCHEDULER.may_switch:
            self._count = 0
            SCHEDULER.on_spin()
            SCHEDULER.wait(never, NAP, is_noted=True)


def _may_idle(body: list[ast.stmt]) -> bool:
    for statement in body:
        if isinstance(statement, ast.If) and any(isinstance(first, ast.Continue) for first in statement.body[:1]):
            return True
        is_skipped = isinstance(statement, ast.If) and (_may_idle(statement.body) or _may_idle(statement.orelse))
        if not is_skipped and not isinstance(statement, ast.Pass | ast.Continue):
            return False
    return True


def code_of(content: bytes, path: str) -> CodeType | None:
    """None if the file needs no change. Raises SyntaxError."""
    if HOOK not in vars(builtins) or not MAY_SPIN.search(content):
        return None
    tree = ast.parse(content, path)
    for loop in ast.walk(tree):
        if isinstance(loop, ast.While) and _may_idle(loop.body):
            call = ast.Expr(ast.Call(ast.Name(HOOK, ast.Load()), [], []))
            loop.body.insert(0, ast.fix_missing_locations(ast.copy_location(call, loop.test)))
    return compile(tree, path, "exec", dont_inherit=True)


def begin() -> None:
    cached = SourceFileLoader.get_code

    def get_code(loader: SourceFileLoader, name: str) -> CodeType | None:
        changed = code_of(loader.get_data(loader.path), loader.path) if is_own(loader.path) else None
        return changed or cached(loader, name)

    vars(builtins)[HOOK] = Rounds().count
    replace(SourceFileLoader, "get_code", get_code)
