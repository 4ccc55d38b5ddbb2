"""Recognises loops that plainly never end, so that nobody has to wait for the limit on a long computation."""

import ast
from collections.abc import Iterable

WAYS_OUT = (ast.Break, ast.Return, ast.Raise, ast.Assert, ast.Yield, ast.YieldFrom, ast.Await, ast.Call, ast.Subscript)
"""A call may do anything, and an index may raise on purpose."""


def is_in_endless_loop(source: bytes, line: int) -> bool:
    """Whether the line is in a `while` that has no way out, and changes nothing that its condition reads.

    False means that the loop may end. Other threads are not considered.
    """
    try:
        tree = ast.parse(source)
    except SyntaxError, ValueError, RecursionError:
        return False
    loops = (node for node in ast.walk(tree) if isinstance(node, ast.While))
    return any(loop.lineno <= line <= (loop.body[-1].end_lineno or 0) and _never_ends(loop) for loop in loops)


def _never_ends(loop: ast.While) -> bool:
    parts = [*ast.walk(loop)]
    if any(isinstance(part, WAYS_OUT) for part in parts):
        return False
    changed = (part for part in parts if isinstance(getattr(part, "ctx", None), ast.Store | ast.Del))
    return _variables(changed).isdisjoint(_variables(ast.walk(loop.test)))


def _variables(parts: Iterable[ast.AST]) -> set[str]:
    """All attributes count as one variable, because a property may read any other."""
    named = (part for part in parts if isinstance(part, ast.Name | ast.Attribute))
    return {part.id if isinstance(part, ast.Name) else "." for part in named}
